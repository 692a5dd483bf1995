import { readFile } from 'node:fs/promises';
import axe from 'axe-core';
import type { Locator, Page } from 'playwright-core';
import { explainText } from '../../../monitor/health/parse-status-text.ts';
import { momentText } from '../../../monitor/ui/page/time-filter.ts';

export const rows = (page: Page): Locator => page.locator('#caches-grid .rows .row:not([hidden])');

/** Returns the cache names in screen order, which differs from DOM order. */
export const namesInOrder = (page: Page): Promise<string[]> =>
  rows(page).evaluateAll((nodes) =>
    nodes
      .map((node) => ({
        top: node.getBoundingClientRect().top,
        name: node.querySelector('.c-name')?.textContent,
      }))
      .sort((a, b) => a.top - b.top)
      .map(({ name }) => name ?? ''),
  );

/** Waits until an element has this text. */
export const shows = (page: Page, selector: string, hasText: string | RegExp): Promise<void> =>
  page.locator(selector, { hasText }).first().waitFor();

/** Sorts by a column's title, or by the list that replaces the titles on a phone. */
export async function sortBy(page: Page, list: string, key: string, title: string): Promise<void> {
  if (await page.locator(list).isVisible()) await page.locator(list).selectOption(key);
  else await page.getByRole('button', { name: title, exact: true }).click();
}

/** Downloads a view's CSV file and returns its lines. */
export async function savedCsv(page: Page, view: string): Promise<string[]> {
  const [download] = await Promise.all([page.waitForEvent('download'), page.locator(`#csv-${view}`).click()]);
  return (await readFile(await download.path(), 'utf8')).trimEnd().split('\r\n');
}

/** Returns the violations that the axe accessibility checker finds. */
export async function axeFindings(page: Page): Promise<string[]> {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate<axe.AxeResults>('axe.run({ resultTypes: ["violations"] })');
  return violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`);
}

/** Overrides these cells of `/api/caches` for the last two caches. A `reason` brings a `cause`, unless that is given. */
export async function replaceCells(page: Page, cells: Readonly<Record<string, unknown>>): Promise<void> {
  const { reason } = cells;
  const all = typeof reason === 'string' ? { cause: explainText(reason), ...cells } : cells;
  await page.route('**/api/caches', async (route) => {
    const response = await route.fetch();
    const json = await response.json();
    for (const row of json.rows.slice(-2))
      for (const [field, value] of Object.entries(all)) row[json.fields.indexOf(field)] = value;
    await route.fulfill({ response, json });
  });
}

/** Text with too little contrast to its background. */
export interface FaintText {
  readonly text: string;
  readonly ratio: number;
  readonly color: string;
  readonly background: string;
}

/** Returns all visible text with a contrast below `minRatio`. WCAG AA requires 4.5 for small text. */
export function faintTexts(page: Page, minRatio: number): Promise<readonly FaintText[]> {
  return page.evaluate((limit) => {
    type Rgba = [red: number, green: number, blue: number, alpha: number];
    const canvas = document.createElement('canvas').getContext('2d', { willReadFrequently: true });
    if (canvas === null) throw new Error('no canvas');
    // Let the browser parse the colour, since it knows every syntax.
    const parse = (color: string): Rgba => {
      canvas.clearRect(0, 0, 1, 1);
      canvas.fillStyle = color;
      canvas.fillRect(0, 0, 1, 1);
      const [red = 0, green = 0, blue = 0, alpha = 0] = canvas.getImageData(0, 0, 1, 1).data;
      return [red, green, blue, alpha / 255];
    };
    const over = ([r, g, b, a]: Rgba, [x, y, z]: Rgba): Rgba => [
      r * a + x * (1 - a),
      g * a + y * (1 - a),
      b * a + z * (1 - a),
      1,
    ];
    const behind = (element: Element | null): Rgba => {
      if (element === null) return [255, 255, 255, 1];
      const color = parse(getComputedStyle(element).backgroundColor);
      return color[3] === 1 ? color : over(color, behind(element.parentElement));
    };
    const luminance = (color: Rgba): number => {
      const [r = 0, g = 0, b = 0] = color.slice(0, 3).map((channel) => {
        const share = channel / 255;
        return share <= 0.03928 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4;
      });
      return 0.2126 * r + 0.7152 * g + 0.0722 * b;
    };
    const faint: { text: string; ratio: number; color: string; background: string }[] = [];
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
      const element = node.parentElement;
      const text = node.textContent?.trim() ?? '';
      if (element === null || text === '' || !element.checkVisibility()) continue;
      const background = behind(element);
      const color = over(parse(getComputedStyle(element).color), background);
      const [dark = 0, light = 0] = [luminance(background), luminance(color)].sort((a, b) => a - b);
      const ratio = (light + 0.05) / (dark + 0.05);
      if (ratio < limit)
        faint.push({ text: text.slice(0, 40), ratio, color: String(color), background: String(background) });
    }
    return faint;
  }, minRatio);
}

/** Returns the HTML of the controls that have no accessible name. */
export function namelessControls(page: Page): Promise<readonly string[]> {
  return page.evaluate(() =>
    [
      ...document.querySelectorAll(
        'a, button, input, select, [role="grid"], [role="list"], [role="img"], nav, aside, dialog',
      ),
    ]
      .filter((element) => {
        const labelledBy = element.getAttribute('aria-labelledby');
        const name =
          element.getAttribute('aria-label') ??
          (labelledBy === null ? null : document.getElementById(labelledBy)?.textContent) ??
          element.textContent;
        return (name ?? '').trim() === '';
      })
      .map((element) => element.outerHTML.slice(0, 120)),
  );
}

/** The browser refuses a time that ends in zero seconds. */
export const pickMoment = (page: Page, atMs: number): Promise<void> =>
  page.locator('#moment').fill(momentText(atMs).replace(/:00$/, ''));

export const greenParts = (page: Page): Promise<number> =>
  page.locator(':is(.tile[data-level="good"], .rows .row[data-condition="available"]):visible').count();
