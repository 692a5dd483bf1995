import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { browserOf, missingBrowser, openPage, screens } from './browser.ts';
import { axeFindings, namesInOrder, rows, savedCsv, shows, sortBy } from './testing/page-checks.ts';
import { watchCdn } from './testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: an outage in a browser: ${missingBrowser}`);

const ALERTMANAGER = 'https://alerts.example.net/am';

const matchersOf = (href: string | null): string | null =>
  new URLSearchParams(href?.replace(`${ALERTMANAGER}/#/silences/new`, '')).get('filter');

test('the web UI answers the questions about an outage', { skip: missingBrowser ?? false }, async (t) => {
  const { cdn, folder, url } = await watchCdn(
    t,
    { world: { edges: 72, mids: 0, cachegroups: 6, intervals: { health: 1500 } } },
    { alertmanager_url: ALERTMANAGER, max_events: 5, http_timeout_ms: 60_000 },
  );
  const api = async (route: string) => JSON.parse((await folder.get(route)).text);
  await until('the history has begun', async () => (await api('/api/trends')).points.length > 0);

  // All caches fail except those of one cachegroup, which takes down one region's delivery service.
  const { caches, deliveryServices } = cdn.world;
  const failed = caches.filter(({ cachegroup }) => cachegroup !== 'tokyo');
  const [first] = failed;
  const spared = caches.find(({ cachegroup }) => cachegroup === 'tokyo');
  const lost = deliveryServices.find(({ cachegroups }) => !cachegroups.some((name) => name === 'tokyo'));
  assert.ok(first !== undefined && spared !== undefined && lost !== undefined && failed.length === 60);
  await Promise.all(failed.map(({ name }) => cdn.farm.update(name, { notAvailable: true })));
  await until('the monitor knows', async () => {
    const { changes } = await api('/api/changes?only=down');
    return (
      changes.some(({ name }: { name: string }) => name === lost.xmlId) &&
      (await api('/api/overview')).caches.down === 60
    );
  });
  const browser = await browserOf(t);

  for (const [device, screen] of screens) {
    const { page, errors, foreignRequests } = await openPage(browser, url, screen);
    const go = (fragment: string) => page.goto(`${url}${fragment}`);
    const counts = (number: number) => shows(page, '#caches-count', new RegExp(`^${number} of 72$`));

    await t.test(`${device}: since when is it down?`, async () => {
      await shows(page, '.row[data-condition="down"] .c-since', /^\d+ (s|min)$/);
      await sortBy(page, '#sort', 'since', 'For');
      await go('#caches?sort=since&order=down');
      await until('the oldest state is first', async () => (await namesInOrder(page))[0] === spared.name);
      await shows(page, '.row[data-condition="available"] .c-since', /^> \d+ (s|min)$/);
      await go('#services');
      await shows(page, '#services-rows [data-condition="down"] .c-since', /^\d+ (s|min)$/);
      await shows(page, '#services-rows [data-condition="available"] .c-since', /^> \d+ (s|min)$/);
    });

    await t.test(`${device}: what changed?`, async () => {
      await page.locator('#tab-events').click();
      await page.getByRole('button', { name: 'Down only' }).click();
      const incident = page.locator('#events-all > li', { hasText: '60 caches' });
      assert.match((await incident.locator('time').textContent()) ?? '', /^\d\d \w{3} \d\d:\d\d:\d\d$/);
      const members = incident.locator('.incident-members .event');
      await incident.locator('> .event').click();
      await until('it lists all', async () => (await members.count()) === 60);
      await page.reload();
      await until('the URL has the open incident', async () => (await members.count()) === 60);
      assert.deepEqual(await axeFindings(page), []);
      await page.goBack();
      await until('Back closes it', async () => (await members.count()) === 0);
      await page.locator('#events-group').selectOption(first.cachegroup);
      await shows(page, '#events-all .event', '12 caches');
      const saved = await savedCsv(page, 'events');
      assert.equal(saved.length, 1 + 12);
      await page.locator('#events-cache').fill(first.name);
      await page.locator('#events-all .event b').getByText(first.name).click();
      // The event log holds five entries, so it dropped this event long ago.
      await shows(page, '#drawer-body .events-short li', 'down: system.notAvailable');
      await page.locator('#drawer-close').click();
      await page.waitForURL((address) => !address.hash.includes('&cache='));
    });

    await t.test(`${device}: which caches affect a delivery service?`, async () => {
      await go('#services');
      const names = () => page.locator('#services-rows th').allTextContents();
      await sortBy(page, '#services-sort', 'name', 'Delivery service');
      await until('they are sorted', async () => (await names())[0] === 'api');
      assert.deepEqual(await names(), deliveryServices.map(({ xmlId }) => xmlId).sort());
      await page.locator('#services-rows').getByRole('link', { name: lost.xmlId, exact: true }).click();
      await shows(page, '#scope', new RegExp(`${lost.xmlId}Down for \\d+ (s|min)0 of`));
      await counts(caches.filter(({ cachegroup }) => lost.cachegroups.includes(cachegroup)).length);
      await page.goBack();
      await page.locator('#services-rows').getByRole('link', { name: 'live', exact: true }).click();
      await counts(72);
      await until('the worst come first', async () =>
        (await namesInOrder(page)).every((name) => failed.some((cache) => cache.name === name)),
      );
    });

    await t.test(`${device}: how do I silence it?`, async () => {
      const link = (name: string) =>
        page.getByRole('link', { name, exact: true }).first().getAttribute('href');
      await go(`#caches?ds=${lost.xmlId}`);
      assert.equal(
        matchersOf(await link('Silence delivery service')),
        `{cdn="demo-cdn", delivery_service="${lost.xmlId}"}`,
      );
      await go(`#caches?cachegroup=${first.cachegroup}`);
      assert.equal(
        matchersOf(await link('Silence cachegroup')),
        `{cdn="demo-cdn", cachegroup="${first.cachegroup}"}`,
      );
      await go(`#caches?cache=${first.name}`);
      assert.equal(matchersOf(await link('Silence cache')), `{cdn="demo-cdn", cache="${first.name}"}`);
      await go(`#caches?cachegroup=tokyo&cache=${spared.name}`);
      await shows(page, '#drawer-body .verdict', 'Up');
      assert.equal(await page.locator('.silence:visible').count(), 0);
    });

    await t.test(`${device}: how were the last hours?`, async () => {
      await shows(page, '#drawer-body .chart', 'no outage recorded since');
      await go('#trends');
      await shows(page, '#trends-charts .chart', /^Caches available12 · min 12 · max 72/);
      await shows(page, '#trends-charts .chart', /^Sending[\d.]+ [GM]bps/);
      await shows(page, '#trends-charts .axis text', /^\d\d:\d\d$/);
      assert.match(
        (await savedCsv(page, 'trends')).at(-1) ?? '',
        /,1440000000,12,60,240000000,\d+,219000000$/,
      );
    });

    await t.test(`${device}: where is this cache?`, async () => {
      await go('#caches');
      const last = caches.at(-1);
      assert.ok(last !== undefined);
      const search = page.locator('#search');
      for (const text of [last.address, last.fqdn.toUpperCase()]) {
        await search.fill('nothing-has-this');
        await counts(0);
        await search.fill(text);
        await until(text, async () => (await namesInOrder(page)).join() === last.name);
      }
      await search.fill(`${lost.xmlId} ${lost.cachegroups[0]}`);
      await counts(12);
      assert.equal((await savedCsv(page, 'caches')).length, 1 + 12);
      await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
      await page.locator('#copy-link').click();
      await shows(page, '#copy-link', 'Copied');
      const copied = await page.evaluate(() => navigator.clipboard.readText());
      assert.equal(copied, `${url}#caches?q=${lost.xmlId}+${lost.cachegroups[0]}`);
      for (const control of ['#filter-group', '[data-show="waiting"]', '[data-show="out"]'])
        assert.ok(await page.locator(control).isVisible(), control);
      await rows(page).first().waitFor();
    });

    assert.deepEqual([errors, foreignRequests], [[], []]);
    await page.close();
  }
});
