import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../../common/testing/waiting.ts';
import { MonitorFolder } from '../../../monitor/testing/monitor-child.ts';
import { browserOf, missingBrowser, openPage, screens } from '../browser.ts';
import { shows } from '../testing/page-checks.ts';
import { watchCdn } from '../testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: missing data in a browser: ${missingBrowser}`);

const skip = missingBrowser ?? false;

const tabShows = (page: Page, level: string, title: RegExp): Promise<void> =>
  until(`the tab is ${level}, with the title ${title}`, async () => {
    const icon = await page.locator('#icon').getAttribute('data-level');
    return icon === level && title.test(await page.title());
  });

test('a monitor that never got a configuration shows that', { skip }, async (t) => {
  const folder = await MonitorFolder.create(t, null);
  folder.start(t);
  await until('it listens', async () => (await folder.statusOf('/healthz')) === 200);
  const browser = await browserOf(t);
  for (const [device, screen] of screens) {
    await t.test(device, async () => {
      const { page, errors } = await openPage(
        browser,
        `http://127.0.0.1:${folder.port}/`,
        screen,
        '#notice-unconfigured',
      );
      await shows(page, '#notice-unconfigured', /no configuration.*ECONNREFUSED/);
      await shows(page, '#tile-caches', /– of –\s*no configuration/);
      await shows(page, '#tile-services', /– of –\s*no configuration/);
      await tabShows(page, 'unknown', /^no configuration/);
      assert.equal(await page.locator('.tile[data-level="good"], #live[data-live="true"]').count(), 0);
      assert.equal(await page.locator('.notice:visible').count(), 1);
      assert.doesNotMatch((await page.locator('.notices').textContent()) ?? '', /API 4/);
      assert.deepEqual(errors, []);
      await page.close();
    });
  }
});

test('the web UI never looks better than the CDN is', { skip }, async (t) => {
  const { cdn, monitor, folder, url } = await watchCdn(t, {
    world: { edges: 12, mids: 0, cachegroups: 2, intervals: { health: 500 } },
  });
  const name = cdn.world.caches[0]?.name ?? assert.fail();
  const browser = await browserOf(t);

  for (const [device, screen] of screens) {
    await t.test(`${device}: "live" turns off when a monitor hangs with open connections`, async () => {
      const { page } = await openPage(browser, url, screen);
      await page.locator('#live[data-live="true"]').waitFor();
      await tabShows(page, 'good', /^demo-cdn/);
      monitor.signal('SIGSTOP');
      await page.locator('#live[data-live="false"]').waitFor();
      await tabShows(page, 'unknown', /^not answering/);
      monitor.signal('SIGCONT');
      await page.locator('#live[data-live="true"]').waitFor();
      await page.close();
    });

    await t.test(`${device}: a lost uplink shows, although routers still get states`, async () => {
      const { page } = await openPage(browser, url, screen);
      const overview = JSON.parse((await folder.get('/api/overview')).text);
      const json = { ...overview, uplinkProblem: 'this monitor seems cut off' };
      await page.route('**/api/overview', (route) => route.fulfill({ json }));
      await shows(page, '#notice-uplink', /old states of some caches: this monitor seems cut off/);
      await tabShows(page, 'bad', /^cut off/);
      await page.close();
    });

    await t.test(
      `${device}: "live" turns off when the monitor responds but has stopped polling`,
      async () => {
        const { page } = await openPage(browser, url, screen);
        const overview = JSON.parse((await folder.get('/api/overview')).text);
        const json = { ...overview, lastResultAgeMs: 60_000 };
        await page.route('**/api/overview', (route) => route.fulfill({ json }));
        await shows(page, '#notice-stalled', 'no poll result');
        await page.locator('#live[data-live="false"]').waitFor();
        await tabShows(page, 'unknown', /^no new polls/);
        await page.close();
      },
    );

    await t.test(
      `${device}: a background tab keeps its title and icon current, with few requests`,
      async () => {
        const { page } = await openPage(browser, url, screen);
        await page.clock.install();
        await page.reload();
        await tabShows(page, 'good', /^demo-cdn/);
        await page.evaluate(() => {
          Object.defineProperty(document, 'hidden', { value: true });
          document.dispatchEvent(new Event('visibilitychange'));
        });
        const requested = new Set<string>();
        page.on('request', (request) => requested.add(new URL(request.url()).pathname));
        await cdn.farm.update(name, { loadAverage: 40 });
        await until('the monitor knows', async () => (await folder.states())[name]?.isAvailable === false);
        await until('the title shows it', async () => {
          await page.clock.fastForward(30_000);
          return (await page.title()).startsWith('1 down');
        });
        await tabShows(page, 'bad', /^1 down · demo-cdn/);
        assert.deepEqual([...requested].sort(), [
          '/api/delivery-services',
          '/api/monitor-groups',
          '/api/overview',
        ]);
        await cdn.farm.update(name, { loadAverage: 0.2 });
        await page.close();
      },
    );
  }
});
