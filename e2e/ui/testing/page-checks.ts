import { readFile } from 'node:fs/promises';
import axe from 'axe-core';
import type { Locator, Page } from 'playwright-core';

export const rows = (page: Page): Locator => page.locator('#caches-grid .rows .row:not([hidden])');

/** The visible order of the rows differs from the order of their elements. */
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

/** The lines of the CSV file of a view. */
export async function savedCsv(page: Page, view: string): Promise<string[]> {
  const [download] = await Promise.all([page.waitForEvent('download'), page.locator(`#csv-${view}`).click()]);
  return (await readFile(await download.path(), 'utf8')).trimEnd().split('\r\n');
}

/** What axe, an accessibility checker, finds wrong in the page. */
export async function axeFindings(page: Page): Promise<string[]> {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate<axe.AxeResults>('axe.run({ resultTypes: ["violations"] })');
  return violations.map(({ id, nodes }) => `${id}: ${nodes[0]?.html}`);
}
