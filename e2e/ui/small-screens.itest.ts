import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../common/testing/waiting.ts';
import { viewKeys, views } from '../../monitor/ui/page/page-state.ts';
import { browserOf, desktop, missingBrowser, openPage, phone } from './browser.ts';
import { rows } from './testing/page-checks.ts';
import { watchCdn } from './testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the web UI on small screens: ${missingBrowser}`);

const scrollsSideways = (page: Page): Promise<boolean> =>
  page.evaluate(() => document.documentElement.scrollWidth > innerWidth);

test('the web UI on small screens', { skip: missingBrowser ?? false }, async (t) => {
  const { url } = await watchCdn(t, {
    world: { edges: 24, mids: 3, cachegroups: 6, intervals: { health: 2000 } },
  });
  const browser = await browserOf(t);
  const open = (screen = phone) => openPage(browser, url, screen);

  await t.test('fits a phone: nothing scrolls sideways', async () => {
    const { page } = await open();
    for (const view of views) {
      // A lone monitor has no tabs for groups.
      await page.keyboard.press(viewKeys[view]);
      await page.locator(`#view-${view}`).waitFor();
      assert.equal(await scrollsSideways(page), false, view);
      const widths = await page
        .locator(`#view-${view} [tabindex="0"]`)
        .evaluate(({ clientWidth, scrollWidth }) => [clientWidth, scrollWidth]);
      assert.deepEqual(widths, [phone.width, phone.width], view);
    }
    await page.locator('#tab-caches').click();
    const fontSize = await page.locator('#search').evaluate((node) => getComputedStyle(node).fontSize);
    assert.ok(Number.parseFloat(fontSize) >= 16, 'an iPhone zooms in on fields with smaller letters');
    await rows(page).first().click();
    await page.locator('#drawer-body .opinions').waitFor();
    assert.equal(await scrollsSideways(page), false, 'details');
    assert.equal((await page.locator('#drawer').boundingBox())?.width, phone.width);
    await page.locator('#drawer-close').click();
    await page.locator('#drawer').waitFor({ state: 'hidden' });
    await page.close();
  });

  await t.test('Back closes the details, and then returns to the previous view', async () => {
    const { page } = await open();
    const shows = (fragment: string) => until(fragment, async () => new URL(page.url()).hash === fragment);
    const drawer = page.locator('#drawer');
    await page.locator('#tab-events').click();
    await page.locator('#tab-caches').click();
    await rows(page).first().click();
    await drawer.waitFor();
    await page.goBack();
    await drawer.waitFor({ state: 'hidden' });
    await page.goBack();
    await shows('#events');
    await page.goForward();
    await shows('#caches');

    await rows(page).first().click();
    await drawer.waitFor();
    await page.keyboard.press('d');
    await page.keyboard.press('Escape');
    await drawer.waitFor({ state: 'hidden' });
    // The new filter stays, and closing the details has removed their history entry.
    await shows('#caches?state=down');
    await page.goBack();
    await shows('#events');
    await page.close();
  });

  await t.test('has room for caches in a small window, as with a zoom of 200 %', async () => {
    const { page } = await open({ width: desktop.width / 2, height: desktop.height / 2 });
    await page.locator('#tab-caches').click();
    assert.ok(((await page.locator('#caches-grid').boundingBox())?.height ?? 0) > 100);
    await rows(page).first().click();
    await page.locator('#drawer-body .opinions').waitFor();
    await page.close();
  });
});
