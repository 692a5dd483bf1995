import assert from 'node:assert/strict';
import { test } from 'node:test';
import { monitorName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { httpServer } from '../../monitor/testing/servers.ts';
import { browserOf, missingBrowser, openPage } from './browser.ts';
import { shows } from './testing/page-checks.ts';
import { onBothScreens } from './testing/two-groups.ts';
import { watchCdn, withPeerAt } from './testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: nothing looks well that is not: ${missingBrowser}`);

const skip = missingBrowser ?? false;

test('a lone monitor shows what is not well', { skip }, async (t) => {
  const { cdn, folder, url } = await watchCdn(t, {
    world: {
      ...{ edges: 4, mids: 0, cachegroups: 2, intervals: { health: 400 } },
      profile: { connectionTimeoutMs: 30_000, parameters: { 'health.min.available.percent': 100 } },
    },
  });
  const browser = await browserOf(t);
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

  await t.test(
    'notices name the monitors that have another CDN file, and the problems of host names',
    async () => {
      assert.equal(await page.locator('#notice-files').isVisible(), false);
      assert.equal(await page.locator('#notice-names').isVisible(), false);
      const problems = { differingFiles: ['tm-2', '<b>'], nameProblems: ['DNS has other addresses for <i>'] };
      const json = { ...JSON.parse((await folder.get('/api/overview')).text), ...problems };
      await page.route('**/api/overview', (route) => route.fulfill({ json }));
      await page.locator('#notice-files', { hasText: 'differs from the copy on tm-2, <b>.' }).waitFor();
      await page
        .locator('#notice-names', { hasText: 'Host names: DNS has other addresses for <i>.' })
        .waitFor();
    },
  );
});

test('a lost quorum is in Outages, and a peer that answers 503 is not called lost', { skip }, async (t) => {
  let status = 200;
  const peer = await httpServer(t, (request, response) => {
    response
      .writeHead(request.url?.startsWith('/publish/') ? status : 404)
      .end('{"caches":{},"deliveryServices":{}}');
  });
  const two = withPeerAt(peer.port);
  const monitors = [...two, ...two.slice(1).map((one) => ({ ...one, name: monitorName('tm-03') }))];
  const { folder, url } = await watchCdn(
    t,
    { world: { edges: 3, mids: 0, monitors, intervals: { health: 500, peers: 500 } } },
    { peer_optimistic_quorum_min: 1 },
  );
  const read = async (route: string) => JSON.parse((await folder.get(route)).text);
  await until('both peers answer', async () => (await read('/api/changes?q=peer+reachable')).count >= 2);
  await until('the history has begun', async () => (await read('/api/outages')).historyFromMs !== null);
  status = 503;
  await until('routers get no verdicts', async () => (await folder.statusOf('/publish/CrStates')) === 503);
  const ready = '#outages-unknown li';
  await onBothScreens(
    t,
    'while it lasts',
    `${url}#outages`,
    async (page) => {
      await shows(page, ready, /tm-01 has had no verdicts for routers since .*optimistic peer quorum/);
      await page.locator('#tab-events').click();
      await shows(page, '#events-all .event', /not ready: bad HTTP status: 503/);
    },
    { ready },
  );
});
