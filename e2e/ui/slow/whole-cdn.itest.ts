import assert from 'node:assert/strict';
import { request as send } from 'node:http';
import { type TestContext, test } from 'node:test';
import { httpServer } from '../../../monitor/testing/servers.ts';
import { missingBrowser } from '../browser.ts';
import { shows } from '../testing/page-checks.ts';
import { onBothScreens, startTwoGroups } from '../testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the whole CDN in the web UI: ${missingBrowser}`);

const GBPS = 1_000_000;
const PREFIX = '/cdn/monitor/';

/** On a busy host, a monitor may briefly count as cut off from the caches. */
const NOT_READY = /status of 503/;

/** Serves one monitor under a path prefix, like an Ingress. Returns the address of its web UI. */
async function startProxy(t: TestContext, monitorPort: number): Promise<string> {
  const { port } = await httpServer(t, ({ url = '', headers }, response) => {
    if (!url.startsWith(PREFIX)) return void response.writeHead(404).end();
    const target = { host: '127.0.0.1', port: monitorPort, path: url.slice(PREFIX.length - 1), headers };
    const upstream = send(target, (answer) => {
      response.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders();
      answer.pipe(response);
    });
    upstream.on('error', () => response.destroy()).end();
    response.on('close', () => upstream.destroy());
  });
  return `http://127.0.0.1:${port}${PREFIX}`;
}

test("a monitor behind a proxy shows another group's caches", {
  skip: missingBrowser ?? false,
}, async (t) => {
  // With links of 100 Gbps, a cache at 95 % is still within its bandwidth threshold.
  const groups = await startTwoGroups(t, {
    cdn: { world: { intervals: { health: 2000 } }, state: { speedMbps: 100_000, kbps: 5 * GBPS } },
    monitorCfg: { group_failover_ms: 0 },
  });
  const { cdn, fleet } = groups;
  const [full = ''] = groups.cachegroupsOf('emea');
  const caches = cdn.world.caches.filter(({ cachegroup }) => cachegroup === full);
  for (const { name } of caches) await cdn.farm.update(name, { kbps: 95 * GBPS, loadAverage: 7.5 });
  const url = await startProxy(t, groups.monitorOf('amer').folder.port);
  const detailsUrl = `${url}#caches?cache=${caches[0]?.name}`;

  await onBothScreens(t, 'tiles and rows', `${url}#caches?cachegroup=${full}`, async (page) => {
    await shows(page, '#tile-bandwidth[data-level="bad"]', new RegExp(`of 1\\.18 Tbps.* 9\\d % in ${full}`));
    for (const at of caches.keys()) {
      const row = `#caches-grid .rows .row:not([hidden]) >> nth=${at} >>`;
      await shows(page, `${row} .c-kbps`, /^9\d\.\d Gbps/);
      // Narrow screens hide some columns.
      const cells = { load: /^7\.50$/, use: /^9\d(\.\d)? %/, conns: /^–$/, poll: /\d ms/ };
      for (const [column, hasText] of Object.entries(cells))
        await page.locator(`${row} .c-${column}`, { hasText }).waitFor({ state: 'attached' });
    }
  });

  await onBothScreens(
    t,
    'details and polls, without links to other monitors',
    detailsUrl,
    async (page) => {
      await shows(page, '#drawer .limits li', /loadavg7\.5 · limit/);
      await shows(page, '#drawer', /Polled by emea-0/);
      await shows(page, '#drawer .figure', /Load average7\.50/);
      await shows(page, '#drawer .figure', /Sending9\d\.\d Gbps/);
      const assertOwnLinks = async (): Promise<void> => {
        const links = await page
          .locator('a[href]')
          .evaluateAll((all) => all.map((a) => (a as HTMLAnchorElement).href));
        assert.deepEqual(
          links.filter((link) => !link.startsWith(url)),
          [],
        );
      };
      await assertOwnLinks();
      await page.goto(`${url}#groups`);
      await shows(page, '#view-groups', /emea-0/);
      await assertOwnLinks();
    },
    { expectedErrors: NOT_READY },
  );

  await fleet.kill(groups.monitorOf('emea'));
  await onBothScreens(
    t,
    'the values of a silent group become unknown',
    detailsUrl,
    async (page) => {
      await shows(page, '#drawer .note', /cannot get the details from group emea: /);
      await shows(page, '#tile-bandwidth', /partial/);
      assert.doesNotMatch(await page.locator('#drawer .limits').innerText(), /7\.5/);
    },
    { expectedErrors: NOT_READY },
  );
});
