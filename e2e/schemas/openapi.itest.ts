/** Checks the responses of real monitors against the description that they serve. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { cachegroupName, monitorName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import type { OpenApiDocument } from '../../monitor/api/document.ts';
import { FINDINGS_HEADER } from '../../monitor/api/paths.ts';
import { reportPath } from '../../monitor/fleet/reports/report-format.ts';
import type { ObservedCache } from '../../monitor/fleet/verdicts/address.ts';
import { Layout } from '../../monitor/fleet/verdicts/layout.ts';
import { API_DESCRIPTION_FILE } from '../../monitor/serve/api-description.ts';
import { readStaticPages } from '../../monitor/serve/http/static-pages.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { readProjectFile } from '../../scripts/project-files.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { hasOpenssl, SiteAuthority } from '../../sim/sites/certificates.ts';
import { SiteFleet } from '../distributed/testing/site-fleet.ts';
import { get, type Port, urlsOf } from './requests.ts';
import { ResponseChecker } from './response-checker.ts';
import { storedMoments, storeTotalOutage } from './stored-outage.ts';

const options = { skip: !hasOpenssl() && 'openssl is missing: apt-get install openssl' };

const document: OpenApiDocument = JSON.parse(readProjectFile(API_DESCRIPTION_FILE));

/** The parts of the description that would take long to bring about, or appear only for a moment. */
const NOT_PROVOKED: readonly RegExp[] = [
  // Overload.
  /^\/(metrics|api\/(monitor-groups|openapi.json|overview|delivery-services|incidents|changes|trends|outages|availability|moment|events)) 503$/,
  /^\/api\/(caches?|cache-(index|history)|places|reach|verdict-news|group-statistics.*|history) 503$/,
  /\.busyAgeMs$/,
  // Always empty, or not part of a response.
  /^Observations.summaries\[\].observation.sinceAgeMs$/,
  /^(DeliveryServiceState.disabledLocations\[|DsStatValue.value\[|ObservationsRequest)/,
  // Long runs, which need many caches and a group with several members.
  /\.runsHash$/,
  // IPv6, several interfaces, and other caches than Traffic Server.
  /\.(ipv6|downFamily|familyFailure|monitoredKbps|health.service.host)$|\.interfaceLimitKbps/,
  // These monitors use Traffic Ops, and no host names.
  /^Overview.(cdnFile$|differingFiles\[|nameProblems\[)|^SnapshotState.(files|addresses)/,
  // No snapshot changes the polls.
  /^SnapshotState.trial/,
  // A Go monitor in a group, which the simulation has.
  /^Observations.olderMembers/,
  // A member that is cut off, which the simulation has too.
  /^Observations.isCutOff/,
  // A host that lacks an IP family, which the simulation has.
  /^CrStates.uplink.lacks$/,
  // Traffic Ops 8 does not send it.
  /^SnapshotFetch.stats.tm_path$/,
  // Holds, relapses of a minimum, and outliers.
  /^(CacheDetail.hold|CacheRow.heldFor|Stay\.)|\.(stays|typicalErrorShare)/,
  // More peers or groups, other paths to the caches, or an expired certificate.
  /\.(quorumProblem|uplinkProblem|peerReason|upFrom|handovers\[|unreachableCachegroups\[|cachegroupsWithoutBackup\[)/,
  /\.(failingAgeMs|certificate.problem)$|\.uplink.sharedWith/,
  // Findings of such faults, and of full or trickling caches.
  /\.findings\.(overloadedOn|needs|hold.errors|isTooSlow|isOnlySlow|isDenied|isLastState)/,
  // Causes of those faults, and of a peer that sends garbage.
  /^Cause.isLastState|\.(peerCause|isUnreadable)$|^FamilyFailure.shortError/,
  // Faults that the tests in e2e/ui cause: all polls fail, and a monitor stops.
  /\.(failedPolls|othersFailing\[\]|isStopped)$/,
  // A monitor that is behind, which e2e/ui/monitors.itest.ts has.
  /^MonitorFacts.snapshot.lag/,
  // It appears half a minute after a site is lost.
  /^VerdictSource.unknown$/,
  // A full history, or one from another monitor.
  /^HistoryLine.(cacheChanges|omitted)|\.seenBy$/,
];

/** Stands for the time of each request. */
const NOW = 'NOW';

const PROTECTION = {
  'health.min.available.percent': 90,
  'health.fall': 1,
  'health.rise': 1,
  'health.hold.max.ms': 300_000,
  'health.errors.max.percent': 50,
};

/**
 * Starts a monitor in legacy mode and two sites. The far site's monitor is also the first one's peer, which saves
 * a process. Traffic Ops refuses them all, so they are not ready.
 */
async function startMonitors(t: TestContext) {
  const cdn = await SimulatedCdn.start({
    world: {
      edges: 12,
      cachegroups: 2,
      deliveryServices: 4,
      intervals: { health: 500, stat: 500, peers: 500, trafficOps: 500 },
      profile: {
        connectionTimeoutMs: 30_000,
        thresholds: { loadavg: '25.0' },
        parameters: {
          ...PROTECTION,
          'health.service.url': 'http://${hostname}/_astats?application=system',
          'health.service.status': '200',
          'health.service.body': 'proc.loadavg',
        },
      },
    },
    state: { kbps: 19_000_000 },
    trafficOps: { mode: 'refuse' },
  });
  t.after(() => cdn.close());
  const common = { stat_polling: true, http_timeout_ms: 10_000, alertmanager_url: 'http://127.0.0.1:9' };
  const fleet = new SiteFleet(t, cdn);
  const sites = cdn.world.cachegroups.map(({ cachegroup }) => cachegroup);
  for (const site of sites)
    await fleet.add(site, { main: [site] }, { ...common, site_failover_ms: 0, uplink: site });
  const [near = assert.fail(), far = assert.fail()] = fleet.monitors;
  for (const file of ['index.html', 'script.js', 'style.css'])
    writeFileSync(join(near.folder.path, file), '');
  near.folder.write({ monitor: { static_file_dir: near.folder.path } });
  const legacy = await MonitorFolder.create(t, cdn);
  // Statistics have an ETag only while they are cached.
  legacy.write({
    ops: { cdnName: cdn.world.cdn },
    monitor: { ...common, stat_flush_interval_ms: 600_000, uplink: 'london' },
  });
  await storeTotalOutage(legacy.path, cdn);
  const monitors = [legacy, far.folder].map(({ port }, at) => ({
    name: monitorName(`tm-0${at + 1}`),
    fqdn: '127.0.0.1',
    ip: '127.0.0.1',
    port,
    cachegroup: cachegroupName('london'),
    status: 'ONLINE',
  }));
  await cdn.relay({ monitors });
  fleet.list(sites);
  const folders = [legacy, near.folder, far.folder];
  const children = folders.map((folder) => folder.start(t));
  await until('all monitors listen', async () => {
    for (const { running, stdout, stderr } of children) assert.ok(running, stdout + stderr);
    const statuses = await Promise.all(folders.map((folder) => folder.statusOf('/healthz')));
    return statuses.every((status) => status === 200);
  });
  return { cdn, fleet, legacy, near, folders, children };
}

/** Fills the members of the caches that the simulator leaves empty. */
function fillServers({ trafficOps }: SimulatedCdn): void {
  const { monitoring } = trafficOps.content;
  const trafficServers = monitoring.trafficServers.map((server) => ({
    ...server,
    httpsPort: 443,
    interfaces: server.interfaces.map((one) => ({
      ...one,
      maxBandwidth: 100_000_000,
      ipAddresses: one.ipAddresses.map((address) => ({ ...address, gateway: '127.0.0.1' })),
    })),
  }));
  trafficOps.replace({ ...trafficOps.content, monitoring: { ...monitoring, trafficServers } });
}

/** Returns the hash with which a request gets summaries. */
function layoutOf({ world }: SimulatedCdn): string {
  const caches = world.caches.map((cache) => ({ ...cache })).sort((a, b) => (a.name < b.name ? -1 : 1));
  const byCachegroup = Map.groupBy(caches as unknown as ObservedCache[], ({ cachegroup }) => cachegroup);
  return new Layout(byCachegroup.values()).hash;
}

test('every response matches the OpenAPI description, and they confirm all of it', options, async (t) => {
  const { cdn, fleet, legacy, near, folders, children } = await startMonitors(t);
  assert.deepEqual(JSON.parse((await near.folder.get('/api/openapi.json')).text), document);
  const checker = new ResponseChecker(document);
  const caches = cdn.world.caches.map(({ name }) => name);
  const service = cdn.world.deliveryServices[0]?.xmlId ?? '';
  const urls = [
    ...urlsOf(document, { caches: caches.slice(0, 4), service, site: near.site }),
    reportPath({ group: 'other', layout: layoutOf(cdn), relay: fleet.monitors.map(({ site }) => site) }),
    reportPath({ group: 'main', endpoints: 'other' }),
    ...[layoutOf(cdn), 'other'].map((layout) => reportPath({ group: 'other', layout, values: 'idle' })),
    '/api/history?missing=0-1',
    ...[...storedMoments, NOW].map((at) => `/api/moment?at=${at}`),
  ];
  const sitePort = { port: near.sitePort, pem: fleet.authority.issue(near.site) };
  const isOnSitePort = (url: string): boolean => checker.operationOf(url)['x-site-port'] === true;

  const check = async (port: Port, url: string): Promise<void> => {
    const response = await get(port, url.replace(NOW, String(Date.now())), { [FINDINGS_HEADER]: '1' });
    checker.check(url, response);
    if (response.etag === undefined) return;
    assert.ok(checker.operationOf(url).responses[304], `${url} has an ETag`);
    if (checker.unseen.has(`${checker.pathOf(url)} 304`))
      checker.check(url, await get(port, url, { 'If-None-Match': '*' }));
  };
  const missing = (wanted: RegExp): readonly string[] =>
    [...checker.unseen].filter((place) => wanted.test(place) && !NOT_PROVOKED.some((one) => one.test(place)));
  /** Checks the chosen URLs on all three ports, again and again until the wanted places have been seen. */
  const untilSeen = (wanted: RegExp, chosen = /./): Promise<void> =>
    until('responses that confirm the description', async () => {
      const requested = urls.filter((url) => chosen.test(url));
      await Promise.all([
        ...[legacy, near.folder].flatMap((port) => requested.map((url) => check(port, url))),
        ...requested.filter(isOnSitePort).map((url) => check(sitePort, url)),
      ]);
      return missing(wanted).length === 0;
    }).catch((error: Error) => assert.fail(`${error.message}\nnot seen:\n${missing(wanted).join('\n')}`));

  await t.test('before the monitors are ready', () => untilSeen(/^\/publish\/.* 503$/));

  await t.test('every data route and page of the monitor is described', async () => {
    const routes =
      (await legacy.get('/metrics')).text.match(/(?<=^tm_requests_total\{route=")[^"?]+/gm) ?? [];
    assert.ok(routes.length > 0);
    for (const route of [...routes, ...(await readStaticPages(null, assert.fail)).keys()])
      checker.pathOf(route === '/api/cache-health' ? `${route}/NAME` : route);
  });

  await t.test('the site port serves only the marked routes, and only to sites', async () => {
    for (const path of Object.keys(document.paths).filter((one) => !isOnSitePort(one)))
      assert.equal((await get(sitePort, path)).status, 404, path);
    const { cert, key } = new SiteAuthority().issue(near.site);
    const stranger = { port: near.sitePort, pem: { ...sitePort.pem, cert, key } };
    for (const path of Object.keys(document.paths).filter(isOnSitePort)) await check(stranger, path);
  });

  await t.test('with overloaded and failing caches', async () => {
    await cdn.trafficOps.setMode('up');
    await Promise.all(folders.map((folder, at) => folder.untilOpen(children[at] ?? assert.fail())));
    fillServers(cdn);
    // The caches alternate between the sites. In each, one fails and the minimum keeps an overloaded one.
    for (const cache of caches.slice(0, 2)) await cdn.farm.update(cache, { httpStatus: 500 });
    for (const cache of caches.slice(2, 4)) await cdn.farm.update(cache, { loadAverage: 60 });
    await untilSeen(/^(CacheRow|CdnPoint\.|Usage.full)/, /^.api.(caches|trends|overview)$/);
    // Everything that needs the far site must be seen now.
    await untilSeen(
      /^(CacheDetail(?!.pollerError)|CacheHistory.polledBy|PeerStates|Observations(?!.heldBack|.unreached)|OtherSite.split|Group.monitors)/,
      /^.api.(cache\?|cache-history|observations|monitor-groups)|PeerStates$/,
    );
    await untilSeen(
      /^(Limit|Poll|CacheValues|CachePolls|GroupStatistics|ServiceCounters|CacheStatsEntry|DsStats|Change\.)/,
    );
  });

  await t.test('with a lost peer and a lost site', async () => {
    // A paused peer's last answer counts until its next poll times out, so these caches are disputed.
    children[2]?.signal('SIGSTOP');
    const disputed = caches.slice(4, 6);
    for (const cache of disputed) await cdn.farm.update(cache, { httpStatus: 500 });
    await untilSeen(/^CacheTable.disputed/, /^.api.caches$/);
    for (const cache of disputed) await cdn.farm.update(cache, { httpStatus: 200 });
    children[2]?.signal('SIGKILL');
    await untilSeen(
      /incomplete|pollerError/,
      /^.publish.(CacheStats|CacheStatsNew|StatSummary)$|^.api.(cache\?|cache-history)/,
    );
  });

  await t.test('with a failover, a refused assignment and rejected snapshots', async () => {
    near.folder.write({ monitor: { site_failover_ms: 1 } });
    children[1]?.signal('SIGHUP');
    const file = join(near.folder.path, 'assignment.json');
    writeFileSync(file, readFileSync(file, 'utf8').replace('"All"', '"Wrong"'));
    await cdn.relay({ edges: 2 });
    await untilSeen(
      /^(Overview.held|Usage.failed|MonitorGroups|Observations)/,
      /^.api.(overview$|monitor-groups$|observations)/,
    );
    const { content } = cdn.trafficOps;
    const stats = { ...content.snapshot.stats, CDN_name: 'another' };
    cdn.trafficOps.replace({ ...content, snapshot: { ...content.snapshot, stats } });
    await untilSeen(/^Overview.refused/, /^.api.overview$/);
    await untilSeen(/./);
  });
});
