import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { type CacheState, healthy } from '../../sim/simulated-cache.ts';
import { missingBrowser } from './browser.ts';
import { axeFindings, replaceCells, savedCsv, shows } from './testing/page-checks.ts';
import { onBothScreens, startTwoGroups } from './testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the questions on call: ${missingBrowser}`);

const GBPS = 1_000_000;

test('the web UI answers the person on call', { skip: missingBrowser ?? false }, async (t) => {
  // The caches have links of 10 Gbps, and go down at 4 Gbps.
  const thresholds = { loadavg: '25.0', availableBandwidthInKbps: `>${6 * GBPS}` };
  const { cdn, fleet, monitorOf, urlOf, cachesOf, cachegroupsOf } = await startTwoGroups(t, {
    cdn: { state: { speedMbps: 10_000, kbps: GBPS }, world: { profile: { thresholds } } },
  });
  const [emea, amer, url] = [monitorOf('emea'), monitorOf('amer'), urlOf('emea')];
  const read = async (route: string) => JSON.parse((await emea.folder.get(route)).text);
  const update = async (state: Partial<CacheState>, cachegroup?: string) => {
    for (const cache of cdn.world.caches)
      if (cache.cachegroup === (cachegroup ?? cache.cachegroup)) await cdn.farm.update(cache.name, state);
  };
  const [steady = '', once, often] = cachesOf('amer');
  assert.ok(once && often);

  for (const cache of [once, often, often])
    for (const loadAverage of [500, 0.5]) {
      await cdn.farm.update(cache, { loadAverage });
      await until(
        `a verdict on ${cache}`,
        async () => (await read(`/api/cache?name=${cache}`)).isAvailable === loadAverage < 1,
      );
    }
  await onBothScreens(t, 'which caches failed most', url, async (page) => {
    await page.locator('#tab-outages').click();
    await shows(page, '#outages-rows tr:first-child', new RegExp(`^${often}.*2 outages.*loadavg too high`));
    await shows(page, '#outages-rows tr:last-child', new RegExp(`^${once}.*1 outage`));
    assert.equal((await savedCsv(page, 'outages')).length, 3);
    assert.deepEqual(await axeFindings(page), []);
    assert.ok(await page.locator('.tabs').evaluate((tabs) => tabs.scrollWidth <= tabs.clientWidth));
    await page.getByRole('link', { name: often }).click();
    await shows(page, '.availability', /7 days.*2 outages/);
  });

  const router = setInterval(() => void amer.folder.get('/publish/CrStates').catch(() => {}), 500);
  t.after(() => clearInterval(router));
  await onBothScreens(t, 'routers ask, even if they ask another monitor', url, async (page) => {
    await shows(page, '#tile-routers[data-level="good"]', /asking\s*at amer-0/);
  });
  await onBothScreens(t, 'the monitor that they ask has their addresses', urlOf('amer'), async (page) => {
    await page.locator('#tile-routers', { hasText: '1 router here' }).click();
    await shows(page, '#about-routers', 'Routers ask amer-0 from 127.0.0.1.');
  });
  clearInterval(router);
  await onBothScreens(t, 'routers have stopped asking', url, async (page) => {
    const overview = await read('/api/overview');
    const json = { ...overview, routers: { ...overview.routers, ageMs: 600_000 } };
    await page.route('**/api/overview', (route) => route.fulfill({ json }));
    await shows(page, '#tile-routers[data-level="bad"]', /not asking\s*last 10 min ago/);
    await until('the title', async () => (await page.title()).includes('routers not asking'));
  });

  await onBothScreens(t, 'a reason cannot reverse the text around it', url, async (page) => {
    await replaceCells(page, { state: 'down', reason: 'REPORTED - \u202eelbaliava' });
    await shows(page, '.c-reason', '\\u202eelbaliava');
    assert.doesNotMatch(await page.content(), /\u202e/);
  });

  await update({ behaviour: { kind: 'close' } });
  await onBothScreens(t, 'a total outage is not blamed on this monitor', url, async (page) => {
    await shows(page, '#notice-polls', /^Total outage: .* amer\..*connection closed \(EOF\) \(6 caches\)/);
    await shows(page, '#notice-starting', 'no answer from this monitor until a cache answers again');
  });
  const day = async () => (await read(`/api/cache-history?cache=${steady}`)).availability.day;
  await until('some unknown time', async () => (await day()).unknownMs > 5000);
  await update({ behaviour: healthy });
  await fleet.untilOpen();
  await onBothScreens(t, 'the total outage stays in the history, as unknown', url, async (page) => {
    await page.locator('#tab-events').click();
    await shows(page, '#events-all .event', /emea-0.*no verdicts: connection closed.*either all are down/);
    await shows(page, '#events-all .event', /emea-0.*resumed: after/);
    await page.goto(`${url}#caches?cache=${steady}`);
    await shows(page, '.availability', /24 hours\s*[\d.]+–[\d.]+ %.*unknown for \d+/);
  });

  const [full = ''] = cachegroupsOf('amer');
  await update({ kbps: 3.5 * GBPS }, full);
  await onBothScreens(t, 'a cachegroup is nearly full close to its threshold', url, async (page) => {
    await shows(page, '#notice-full', new RegExp(`${full} at [89]\\d %`));
    await page.locator('#tile-bandwidth').click();
    await shows(page, '#cachegroups-rows tr', new RegExp(`[Ff]ull${full}3 of 3.*12\\.0 Gbps[89]\\d %`));
    await page.locator('#cachegroups-rows').getByRole('link', { name: full }).click();
    await shows(page, '#scope', /[89]\d % of 12\.0 Gbps used/);
  });

  amer.child.signal('SIGINT');
  await amer.child.ended;
  await onBothScreens(t, 'a clean stop is not called a loss', url, async (page) => {
    await page.locator('#tab-groups').click();
    await shows(page, '.card[data-health="dead"]', /stopped for/);
    await page.locator('#tab-events').click();
    await shows(page, '#events-all .event', /amer-0.*stopped/);
    const { changes } = await read('/api/changes?q=amer');
    const stop = changes.find(({ kind }: { kind: string }) => kind === 'stopped');
    const { changes: later } = await read(`/api/changes?only=down&q=group&from=${stop.timeMs}`);
    assert.deepEqual(later, []);
  });
});
