import assert from 'node:assert/strict';
import { test } from 'node:test';
import { healthy } from '../../sim/simulated-cache.ts';
import { launchBrowser, missingBrowser, openPage } from './browser.ts';
import { shows } from './testing/page-checks.ts';
import { onBothScreens, startTwoGroups } from './testing/two-groups.ts';
import { watchCdn } from './testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: nothing looks well that is not: ${missingBrowser}`);

const skip = missingBrowser ?? false;

test('nothing looks well in a total outage of distributed mode', { skip }, async (t) => {
  const { cdn, urlOf } = await startTwoGroups(t, { membersEach: 2 });
  const setAll = (behaviour: typeof healthy) =>
    Promise.all(cdn.world.caches.map(({ name }) => cdn.farm.update(name, { behaviour })));
  await setAll({ kind: 'refused' });

  await onBothScreens(t, 'the tiles have no verdicts, and no peer is lost', urlOf('emea'), async (page) => {
    await shows(page, '#tile-caches[data-level="bad"]', /\? of \d+\s+no verdicts · \d+ unconfirmed/);
    await shows(page, '#tile-services:not([data-level="good"])', /\? of \d+\s+no verdicts/);
    await shows(page, '#peers-text', '1 of 1 peer not ready');
    assert.doesNotMatch(
      (await page.locator('.notices, .tiles').allInnerTexts()).join(),
      /\blost\b(?<!none lost)|none down/,
    );
    await page.keyboard.press('m');
    await page.locator('#map-dots:not(:has([data-mark="up"])) a').first().waitFor();
  });

  await setAll(healthy);
  await onBothScreens(t, 'all is well again', urlOf('emea'), (page) =>
    shows(page, '#tile-caches[data-level="good"]', 'none down'),
  );
});

test('a lone monitor shows what is not well', { skip }, async (t) => {
  const { cdn, url } = await watchCdn(t, {
    world: {
      ...{ edges: 4, mids: 0, cachegroups: 2, intervals: { health: 400 } },
      profile: { connectionTimeoutMs: 30_000, parameters: { 'health.min.available.percent': 100 } },
    },
  });
  const browser = await launchBrowser();
  t.after(() => browser.close());
  const { page } = await openPage(browser, `${url}#cachegroups`, undefined, '#cachegroups-rows tr');

  await t.test('a cachegroup with a cache kept at load 900 does not have room', async () => {
    const last = cdn.world.caches.find(({ cachegroup }) => cachegroup === 'new-york');
    assert.ok(last !== undefined);
    await cdn.farm.update(last.name, { loadAverage: 900 });
    await shows(page, '#cachegroups-rows tr:first-child[data-level="bad"]', /^!Kept upnew-york/);
    await shows(page, '#cachegroups-rows tr:last-child', /^✓Has roomlondon/);
  });

  for (const [route, view, part, stale] of [
    ['delivery-services', 'caches', 'the delivery services', ['tile-services', 'view-services']],
    ['outages?*', 'outages', 'the outages', ['view-outages']],
  ] as const)
    await t.test(`a failure of /api/${route} greys out only ${part}`, async () => {
      await page.route(`**/api/${route}`, (one) => one.fulfill({ status: 500 }));
      await page.locator(`#tab-${view}`).click();
      await shows(page, '#notice-failing', new RegExp(`no update since .* UTC: ${part}\\.`));
      await shows(page, '#live', 'partly live');
      assert.deepEqual(await page.locator('.stale').evaluateAll((all) => all.map(({ id }) => id)), stale);
      assert.equal(await page.locator('#notice-silent').isVisible(), false);
      await page.unrouteAll();
      await page.locator('body:not(:has(.stale)) #live[data-live="true"]').waitFor();
      assert.equal(await page.locator('#notice-failing').isVisible(), false);
    });
});
