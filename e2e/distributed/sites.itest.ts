import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { disagreeingSites } from '../../common/sites/site-status.ts';
import { reportTime } from '../../common/testing/timings.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorClients } from '../../monitor/fleet/links/site-client.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { hasOpenssl, SiteAuthority } from '../../sim/sites/certificates.ts';
import { SimulatedTrafficOps } from '../../sim/traffic-ops.ts';
import { downAt } from './testing/down-at.ts';
import { assertAgreement, EDGES } from './testing/same-statistics.ts';
import { SiteFleet, type SiteMonitor, viewOf } from './testing/site-fleet.ts';

const options = { skip: !hasOpenssl() && 'openssl is missing: apt-get install openssl' };

const SITES = ['new-york', 'london', 'tokyo'];
const SHARES = { 'new-york': 'new-york sao-paulo', london: 'frankfurt london', tokyo: 'sydney tokyo' };

/** Two sites have the same group and monitor names, one has a group named like a site, and one is plain servers. */
async function threeSites(t: TestContext, { peers = 1000, servers = 1, monitorCfg = {} }) {
  const cdn = await SimulatedCdn.start({
    world: {
      ...{ edges: EDGES, cachegroups: 6, deliveryServices: 4 },
      intervals: { health: 1000, stat: 1000, peers, trafficOps: 500 },
      // Simulated caches must not count as slow on a busy host.
      profile: { connectionTimeoutMs: 30_000, thresholds: { loadavg: '25.0' } },
    },
  });
  t.after(() => cdn.close());
  const fleet = new SiteFleet(t, cdn);
  await fleet.add('new-york', { main: ['new-york'], tokyo: ['sao-paulo'] }, monitorCfg);
  await fleet.add('london', { main: ['london', 'frankfurt'] }, monitorCfg);
  await fleet.add('tokyo', servers, monitorCfg);
  const [newYork, london, tokyo] = SITES.map((site) => fleet.of(site)[0]) as [
    SiteMonitor,
    SiteMonitor,
    SiteMonitor,
  ];
  return { cdn, fleet, newYork, london, tokyo };
}

const statesAt = async (monitor: SiteMonitor): Promise<string> =>
  (await viewOf(monitor)).site.others.map(({ name, state }) => `${name} ${state}`).join(', ');

/** Asserts that even a client with a good certificate gets only the routes for sites. */
async function assertSitePort(t: TestContext, fleet: SiteFleet, { sitePort }: SiteMonitor): Promise<void> {
  const pem = fleet.authority.issue('london');
  const clients = new MonitorClients({}, () => pem);
  t.after(() => clients.close());
  const closed = ['/', '/metrics', '/publish/CrStates', '/publish/ConfigDoc', '/api/second-opinion'];
  for (const path of ['/api/observations', ...closed]) {
    const url = `https://127.0.0.1:${sitePort}${path}`;
    const { statusCode, body } = await clients.for(url).get(url, { signal: t.signal });
    await body.dump();
    assert.equal(statusCode, closed.includes(path) ? 404 : 200, path);
  }
}

/** Gives a delivery service a limit that only the traffic of both running sites together exceeds. */
async function assertSharedLimit(cdn: SimulatedCdn, fleet: SiteFleet, legacy: MonitorFolder): Promise<void> {
  const { content } = cdn.trafficOps;
  const [first, ...others] = content.monitoring.deliveryServices;
  assert.ok(first !== undefined);
  const stats = JSON.parse((await legacy.get('/publish/DsStats')).text).deliveryService[first.xmlId];
  const limited = { ...first, totalKbpsThreshold: Math.round(0.8 * Number(stats['total.kbps'][0].value)) };
  const untilAll = async (isAvailable: boolean): Promise<void> => {
    for (const { name, folder } of fleet.running) {
      await until(`${name} to report ${first.xmlId} with isAvailable ${isAvailable}`, async () => {
        const { status, text } = await folder.get('/publish/CrStates');
        return status === 200 && JSON.parse(text).deliveryServices[first.xmlId].isAvailable === isAvailable;
      });
    }
  };
  await untilAll(true);
  cdn.trafficOps.replace({
    ...content,
    monitoring: { ...content.monitoring, deliveryServices: [limited, ...others] },
  });
  await untilAll(false);
}

it('three sites share a CDN, serve all of it, and replace a site that dies', options, async (t) => {
  const monitorCfg = {
    stat_polling: true,
    stat_flush_interval_ms: 20,
    site_failover_ms: 3000,
    http_timeout_ms: 10_000,
  };
  const { cdn, fleet, newYork } = await threeSites(t, { monitorCfg });
  fleet.list(SITES);
  const legacy = await MonitorFolder.create(t, cdn);
  legacy.write({ ops: { cdnName: cdn.world.cdn }, monitor: { stat_polling: true } });
  await Promise.all([fleet.start(fleet.monitors), legacy.untilOpen(legacy.start(t))]);
  await fleet.untilPolled(SHARES);
  const { groups } = await viewOf(newYork);
  assert.deepEqual(
    groups.map(({ name, site }) => [name, site]),
    [
      ['main', undefined],
      ['tokyo', undefined],
      ['london', true],
      ['tokyo (site)', true],
    ],
  );
  await assertSitePort(t, fleet, newYork);
  await assertAgreement(t, fleet.monitors, legacy);

  const cache = cacheName('edge-sao-paulo-01');
  for (const [loadAverage, down] of [
    [500, [cache]],
    [0.1, []],
  ] as const) {
    await cdn.farm.update(cache, { loadAverage });
    for (const { name, folder } of fleet.monitors)
      await until(
        `${name} to report [${down}] down`,
        async () => String(await downAt(folder)) === String(down),
      );
  }

  await fleet.kill(fleet.of('tokyo'));
  await fleet.untilPolled({ 'new-york': 'new-york sao-paulo sydney', london: 'frankfurt london tokyo' });
  await fleet.untilEqual('london reachable, tokyo unreachable', () => statesAt(newYork));
  await assertAgreement(t, fleet.running, legacy);
  await assertSharedLimit(cdn, fleet, legacy);
});

it('sites are added and removed, disagree, and lose a path or a monitor', options, async (t) => {
  const { cdn, fleet, newYork, london, tokyo } = await threeSites(t, { servers: 2, peers: 3000 });
  const own = await SimulatedTrafficOps.start(cdn.world);
  t.after(() => own.close());
  london.folder.write({ ops: { url: own.url } });
  const list = (sites: readonly string[], more = {}): void => {
    for (const trafficOps of [own, cdn.trafficOps]) fleet.list(sites, more, trafficOps);
  };
  const withoutTokyo = { 'new-york': 'new-york sao-paulo sydney', london: 'frankfurt london tokyo' };

  await t.test('a listed site that does not run takes nothing away', async () => {
    list(SITES);
    await fleet.start(fleet.of('new-york', 'london'));
    await fleet.untilPolled(withoutTokyo);
    assert.deepEqual((await viewOf(london)).site.takenOver, ['tokyo']);
    await fleet.start(fleet.of('tokyo'));
    await fleet.untilPolled(SHARES);
  });

  await t.test('a verdict crosses sites', async () => {
    const cache = cacheName('edge-sao-paulo-01');
    const times: number[] = [];
    for (let round = 0; round < 6; round++) {
      const down = round % 2 === 0 ? [cache] : [];
      await cdn.farm.update(cache, { loadAverage: down.length > 0 ? 500 : 0.1 });
      const seenMs = await Promise.all(
        fleet.monitors.map(async ({ folder }) => {
          await until(`[${down}] to be down`, async () => String(await downAt(folder)) === String(down));
          return performance.now();
        }),
      );
      times.push(Math.max(...seenMs) - Math.min(...seenMs));
    }
    reportTime('a verdict reaches all monitors of three sites, the slowest of 6', Math.max(...times));
  });

  await t.test('a site polls what the others think is its own, and the other way round', async () => {
    fleet.list(SITES, { 'distributed_polling.cachegroups.TOKYO': 'Frankfurt' }, own);
    await fleet.kill([london]);
    await fleet.start([london]);
    await fleet.untilPolled({
      ...SHARES,
      'new-york': 'frankfurt new-york sao-paulo',
      london: 'frankfurt london',
    });
    assert.deepEqual(disagreeingSites((await viewOf(london)).site), ['new-york', 'tokyo']);
    assert.deepEqual(disagreeingSites((await viewOf(tokyo)).site), ['london']);
    list(SITES, { 'distributed_polling.cachegroups.TOKYO': 'Frankfurt' });
    await fleet.untilPolled({ ...SHARES, london: 'london', tokyo: 'frankfurt sydney tokyo' });
    list(SITES);
    await fleet.untilPolled(SHARES);
  });

  await t.test('a dead monitor behind the balancer does not make its site unreachable', async () => {
    for (const monitor of fleet.of('tokyo')) {
      await fleet.kill([monitor]);
      await fleet.start([monitor]);
      assert.equal(await statesAt(newYork), 'london reachable, tokyo reachable');
    }
  });

  await t.test('a site that nobody can connect to is replaced, and gets its caches back', async () => {
    const balancer = fleet.balancers.get('tokyo');
    assert.ok(balancer !== undefined);
    const cutMs = performance.now();
    balancer.isCut = true;
    await fleet.untilPolled({ ...SHARES, ...withoutTokyo });
    reportTime('the takeover of a silent site', performance.now() - cutMs);
    balancer.isCut = false;
    await fleet.untilPolled(SHARES);
  });

  await t.test('a URL that leads to another site is named', async () => {
    list(SITES, { 'distributed_polling.site.tokyo': `https://127.0.0.1:${london.sitePort}` });
    await fleet.untilEqual('london reachable, tokyo unreachable', () => statesAt(newYork));
    const { others } = (await viewOf(newYork)).site;
    assert.match(others[1]?.error ?? '', /this is the URL of site "london", not of "tokyo"/);
  });

  await t.test('a site that is no longer listed hands over, and goes on serving', async () => {
    list(['new-york', 'london']);
    await fleet.untilPolled({ ...withoutTokyo, tokyo: '' });
    assert.equal((await viewOf(tokyo)).site.listed, false);
    assert.equal(Object.keys(await tokyo.folder.states()).length, EDGES);
  });
});

it('certificates are renewed without a restart, and bad ones are named', options, async (t) => {
  const { fleet, london, tokyo } = await threeSites(t, {});
  const both = ['london', 'tokyo'];
  fleet.list(both);
  await fleet.start([london, tokyo]);
  const untilErrors = (...expected: readonly (string | null)[]) =>
    fleet.untilEqual(expected, async () =>
      (await Promise.all([london, tokyo].map(viewOf))).map(({ site: { others } }) =>
        others[0]?.state === 'reachable'
          ? null
          : `${others[0]?.state}: ${others[0]?.error?.replace(/^Get .*?": /, '')}`,
      ),
    );
  await untilErrors(null, null);

  fleet.install('tokyo', fleet.authority.issue('tokyo', { days: -1 }));
  await until('the refusal', () =>
    /expired on .* stays in use/.test(`${tokyo.child?.stdout}${tokyo.child?.stderr}`),
  );
  await untilErrors(null, null);
  await fleet.kill([tokyo]);
  await fleet.start([tokyo]);
  await untilErrors(
    'certificate: its certificate has expired, or its CA has',
    "certificate: it refuses this site's certificate, which has expired, or its CA has",
  );
  assert.match((await viewOf(tokyo)).site.certificate.problem ?? '', /^it expired on 2/);
  await until('the log to name it', () =>
    /other sites will refuse .* expired/.test(`${tokyo.child?.stdout}${tokyo.child?.stderr}`),
  );

  // Tokyo moves to a new CA before London trusts it.
  const next = new SiteAuthority('next');
  const ca = fleet.authority.cert + next.cert;
  fleet.install('tokyo', { ...next.issue('tokyo'), ca });
  const untrusted = 'is untrusted: no CA in site_ca_file has signed it';
  await untilErrors(
    `certificate: its certificate ${untrusted}`,
    `certificate: it refuses this site's certificate, which ${untrusted}`,
  );
  fleet.install('london', next.issue('london'));
  await untilErrors(null, null);
});
