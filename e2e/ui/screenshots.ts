/**
 * Creates the images in docs/screenshots: `npm run screenshots`. Needs Chromium, fonts-inter and pngquant.
 */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Browser, Page } from 'playwright-core';
import { browserOf, launchBrowser, missingBrowser, openPage, type Screen } from './browser.ts';
import { RunningDemo } from './running-demo.ts';
import { shrink } from './shrink.ts';
import { startTwoGroups } from './testing/two-groups.ts';

const FOLDER = join(import.meta.dirname, '..', '..', 'docs', 'screenshots');
const wide: Screen = { width: 1360, height: 800 };
const phone: Screen = { width: 390, height: 760 };

/** Together with the earlier screenshots, these steps fill the shortest time axis. An odd number ends on a repair. */
const TRENDS = { steps: 9, stepMs: 24_000 };

interface Picture {
  readonly name: string;
  readonly hash: string;
  readonly screen: Screen;
  /** The element to wait for before the picture is taken. */
  readonly ready: string;
}

async function capture(browser: Browser, url: string, { name, hash, screen, ready }: Picture): Promise<void> {
  const { page } = await openPage(browser, `${url}${hash}`, screen, ready);
  await page.locator('#live[data-live="true"]').waitFor();
  // Wait for some data in the traffic graph and the history.
  await sleep(12_000);
  // A busy machine can cause a notice for a moment.
  const calm = 'body:not(:has(.notices .notice:not([hidden])))';
  await page.locator(`${calm} ${ready}`).first().waitFor({ timeout: 180_000 });
  await save(page, name);
  await page.close();
}

async function save(page: Page, name: string): Promise<void> {
  const file = join(FOLDER, `${name}.png`);
  await page.screenshot({ path: file });
  shrink(file);
  console.log(file);
}

async function main(): Promise<void> {
  if (missingBrowser !== null) throw new Error(missingBrowser);
  mkdirSync(FOLDER, { recursive: true });
  const demo = await RunningDemo.start([]);
  const browser = await launchBrowser();
  try {
    const [url = ''] = demo.pages.get('amer') ?? [];
    // The monitors exchange their histories first, and the traffic graph gets some points.
    await sleep(30_000);
    // The demo is paused, so each fault lasts. First a site loses power, and then a cachegroup fails.
    await demo.nextStep();
    await capture(browser, url, {
      name: 'map',
      hash: '#map',
      screen: wide,
      ready: '#map [data-mark="down"]',
    });
    await demo.nextStep();
    await sleep(TRENDS.stepMs);
    const [, cachegroup = ''] = (await demo.nextStep()).split(' ');
    const rows = '#caches-grid .rows .row[data-condition="down"]';
    await capture(browser, url, {
      name: 'caches',
      hash: '',
      screen: wide,
      ready: '#troubled-groups :has-text("5 of 5")',
    });
    await capture(browser, url, {
      name: 'details',
      hash: `#caches?cache=edge-${cachegroup}-02`,
      screen: { ...wide, colorScheme: 'dark' },
      ready: '#drawer-body .band .silent',
    });
    await capture(browser, url, { name: 'phone', hash: '', screen: phone, ready: rows });
    const { page: events } = await openPage(browser, `${url}#events?only=down`, wide, '#events-all .event');
    await events
      .locator('#events-all [aria-expanded]', { hasText: /[45] caches/ })
      .first()
      .click();
    await sleep(2000);
    await save(events, 'events');
    await events.close();
    await capture(browser, url, {
      name: 'cachegroups',
      hash: '#cachegroups',
      screen: wide,
      ready: '#cachegroups-rows tr',
    });
    for (let step = 0; step < TRENDS.steps; step++) {
      await demo.nextStep();
      await sleep(TRENDS.stepMs);
    }
    await capture(browser, url, { name: 'trends', hash: '#trends', screen: wide, ready: '.chart' });
    await capture(browser, url, {
      name: 'outages',
      hash: '#outages',
      screen: wide,
      ready: '#outages-rows tr',
    });
    await demo.ask('kill');
    await capture(browser, url, {
      name: 'groups',
      hash: '#groups',
      screen: { ...wide, colorScheme: 'dark' },
      ready: '.card[data-health="dead"]',
    });
  } finally {
    await browser.close();
    await demo.stop();
  }
}

async function captureCutPath(t: TestContext): Promise<void> {
  const cdn = { world: { edges: 40, cachegroups: 8, date: Math.floor(Date.now() / 1000) } };
  const { network, cachegroupsOf, urlOf } = await startTwoGroups(t, { cdn, hasOwnNetwork: true });
  for (const cachegroup of cachegroupsOf('emea').slice(0, 1)) network?.set(cachegroup, 'reset');
  const browser = await browserOf(t);
  const { page } = await openPage(browser, `${urlOf('amer')}#reach`, wide, '#reach [data-reach="no"]');
  await sleep(12_000);
  await save(page, 'reach');
}

await main();
// The demo cuts no path to a cachegroup, and the helpers that do need a test to end with.
await test('the screenshot of a cut path', captureCutPath);
