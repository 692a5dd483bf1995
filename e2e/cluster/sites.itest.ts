import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { SITE_PREFIX } from '../../common/snapshot/parameters.ts';
import { reportTime } from '../../common/testing/timings.ts';
import { ask } from '../../monitor/testing/asking.ts';
import type { TrafficMonitorGroupStatus } from '../../operator/api/v1alpha1/trafficmonitorgroup.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { hasOpenssl, SiteAuthority } from '../../sim/sites/certificates.ts';
import { PollGaps } from '../api/poll-gaps.ts';
import { chartFolder } from '../chart/helm.ts';
import { CacheFaults } from '../distributed/testing/cache-faults.ts';
import { imageValues } from './image-name.ts';
import { whyNoCluster } from './requirements.ts';
import { raisePriority } from './testing/cpu-scheduling.ts';
import { RouterView } from './testing/faults/router-view.ts';
import { type HttpGet, LocalCluster } from './testing/local-cluster.ts';
import { intervals } from './testing/workload.ts';

const title = 'two releases as sites on different nodes, while a router reads london:';
const skip = whyNoCluster() ?? (hasOpenssl() ? false : 'openssl is missing');

/** Each site is a namespace on one node. This machine reaches Services through the first. */
const nodes = { london: 'node-1', 'new-york': 'node-2' } as const;
type Site = keyof typeof nodes;

const hostOf = (site: Site): string => `site-my-cdn.${site}.svc`;
/** The only cache that the tests break. It is nearest to new-york. */
const probe = cacheName('edge-new-york-01');
/** Long enough that simulated caches never time out while pods start. */
const POLL_TIMEOUT_MS = 10_000;
const LIMIT_MS = 240_000;

describe(title, { skip, timeout: 3_000_000 }, () => {
  let cluster: LocalCluster;
  let cdn: SimulatedCdn;
  let authority: SiteAuthority;
  let router: HttpGet;
  let view: RouterView;
  let gaps: PollGaps;
  let isUnfinished = false;

  /** Installs or upgrades a release, and waits until its group is ready. */
  const release = (site: Site, { isSite = true } = {}): Promise<string> => {
    const nodeSelector = { 'kubernetes.io/hostname': nodes[site] };
    return cluster.helm.run(['upgrade', '--install', 'tm', chartFolder, '--namespace', site, '--wait'], {
      cdn: 'my-cdn',
      trafficOps: {
        url: cdn.trafficOps.url,
        username: cdn.trafficOps.username,
        password: cdn.trafficOps.password,
      },
      image: { ...imageValues(cluster.image.name), pullPolicy: cluster.image.pullPolicy },
      crds: { enabled: site === 'london' },
      operator: { replicas: 1, nodeSelector },
      groups: { main: { location: site, podTemplate: { spec: { nodeSelector } } } },
      networkPolicy: { enabled: true, monitorSources: [{ ipBlock: { cidr: '198.18.0.0/24' } }] },
      wait: { enabled: true },
      ...(isSite ? { site: { name: site, tlsSecret: 'site-tls', service: { type: 'ClusterIP' } } } : {}),
    });
  };

  async function issue(site: Site, days = 90): Promise<void> {
    const { cert, key, ca } = authority.issue(site, { names: `DNS:${hostOf(site)}`, days });
    await cluster.admin.apply(`/api/v1/namespaces/${site}/secrets/site-tls`, {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'site-tls' },
      type: 'kubernetes.io/tls',
      stringData: { 'tls.crt': cert, 'tls.key': key, 'ca.crt': ca },
    });
  }

  function list(...sites: readonly Site[]): void {
    const { monitoring } = cdn.world;
    const urls = Object.fromEntries(
      sites.map((site) => [`${SITE_PREFIX}${site}`, `https://${hostOf(site)}`]),
    );
    cdn.trafficOps.replace({
      ...cdn.world,
      monitoring: { ...monitoring, config: { ...monitoring.config, ...urls } },
    });
  }

  async function statusOf(site: Site): Promise<TrafficMonitorGroupStatus> {
    const group = await cluster.admin.get(
      `/apis/trafficcontrol.cdn/v1alpha1/namespaces/${site}/trafficmonitorgroups/main`,
    );
    return group?.['status'] as TrafficMonitorGroupStatus;
  }

  /** Waits until `SitesReachable` has this reason, and the group is ready. */
  const untilReason = (site: Site, reason: string): Promise<void> =>
    cluster.until(
      `${site} to be ready, with SitesReachable ${reason}`,
      async () => {
        const { conditions = [] } = await statusOf(site);
        const of = (wanted: string) => conditions.find(({ type }) => type === wanted);
        return of('SitesReachable')?.reason === reason && of('Ready')?.status === 'True';
      },
      LIMIT_MS,
    );

  const londonPods = (jsonpath: string): Promise<string> =>
    cluster.kubectl(
      'get',
      'pods',
      '--namespace=london',
      '--selector=app.kubernetes.io/component=monitor',
      `--output=jsonpath=${jsonpath}`,
    );

  /** Waits for every monitor, because each ends a handover by itself. */
  async function untilLondonPolls(isPolled: boolean): Promise<void> {
    for (const host of (await londonPods('{.items[*].status.podIP}')).trim().split(' ')) {
      const isReached = async (): Promise<boolean> => {
        const { text } = await ask({ host, port: 8080, path: '/api/monitor-groups', timeoutMs: 10_000 });
        return JSON.parse(text).caches[probe].direct === isPolled;
      };
      await cluster.until(`${host} ${isPolled ? 'to poll' : 'to give back'} ${probe}`, isReached, LIMIT_MS);
    }
  }

  /** Breaks a cache until the router sees it, and restores it. Returns the ms until the router has seen it. */
  async function breakCache(): Promise<number> {
    const untilSeen = async (httpStatus: number): Promise<void> => {
      const changedMs = Date.now();
      await cdn.farm.update(probe, { httpStatus });
      await cluster.until(
        `the router to see status ${httpStatus} of ${probe}`,
        async () => {
          const { caches } = JSON.parse((await router('/publish/CrStates', 10_000)).text);
          // Another monitor behind the Service may still have the verdict from before the previous change.
          const { isAvailable, lastPoll } = caches[probe];
          return isAvailable === (httpStatus === 200) && Date.parse(lastPoll) >= changedMs;
        },
        LIMIT_MS,
      );
    };
    const startMs = performance.now();
    await untilSeen(500);
    const ms = performance.now() - startMs;
    await untilSeen(200);
    return ms;
  }

  /** A step during which the router is never refused, and sees no healthy cache down. */
  const step = (what: string, work: () => Promise<void>): void =>
    void test(what, async () => {
      view.begin();
      gaps.takeLongestMs();
      assert.ok(!isUnfinished, 'an earlier step has failed');
      isUnfinished = true;
      await work();
      isUnfinished = false;
      const { samples, refusals, falseDownExamples } = view.observations();
      // A busy machine causes timeouts too.
      const errors = refusals.filter((refusal) => !/timeout|timed out|abort/i.test(refusal.what));
      console.log(`${what}: ${samples} requests, ${refusals.length - errors.length} timeouts`);
      reportTime(`${what}: longest time without a poll (every ${intervals.health} ms)`, gaps.takeLongestMs());
      assert.deepEqual([errors, falseDownExamples], [[], []]);
    });

  before(async () => {
    authority = new SiteAuthority();
    cluster = await LocalCluster.open();
    raisePriority();
    cdn = await SimulatedCdn.start({
      address: cluster.hostAddress,
      world: {
        cdn: 'my-cdn',
        edges: 36,
        cachegroups: 12,
        intervals,
        profile: { connectionTimeoutMs: POLL_TIMEOUT_MS, thresholds: { loadavg: '25.0' } },
      },
    });
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    for (const name of Object.keys(nodes))
      await cluster.admin.create('/api/v1/namespaces', { metadata: { name, labels } });
    await release('london', { isSite: false });
    const host = await cluster.kubectl(
      'get',
      'service',
      'traffic-monitor-my-cdn',
      '--namespace=london',
      '--output=jsonpath={.spec.clusterIP}',
    );
    router = (path, timeoutMs) => ask({ host, port: 80, path, timeoutMs });
    await breakCache();
    const caches = cdn.world.caches.map(({ name }) => name).filter((name) => name !== probe);
    view = new RouterView({
      ask: router,
      truth: new CacheFaults(cdn),
      caches,
      recoveredAfterMs: 0,
      pollTimeoutMs: POLL_TIMEOUT_MS,
    });
    view.start();
    gaps = new PollGaps(cdn.farm);
  });

  after(async () => {
    gaps?.stop();
    await view?.stop();
    await cdn?.close();
    await cluster?.close();
  });

  step('an upgrade to a site fails with the cause while its Secret is missing', async () => {
    await assert.rejects(release('london'), /PodCannotStart: .*secret \S*site-tls\S* not found/);
    await issue('london');
    await untilReason('london', 'NotListed');
    await release('london');
    list('london');
    await untilReason('london', 'OnlySite');
  });

  step('a second release gets ready before it is listed, and its share with the next snapshot', async () => {
    await issue('new-york');
    await release('new-york');
    await untilReason('new-york', 'NotListed');
    list('london', 'new-york');
    await untilReason('london', 'AllReachable');
    await untilReason('new-york', 'AllReachable');
    await untilLondonPolls(false);
    reportTime('from a failure in new-york until the router sees it', await breakCache());
  });

  step('london takes over while the other node is unplugged', async () => {
    await cluster.local.cutOff(nodes['new-york']);
    try {
      reportTime('from unplugging a site until the router sees a failure there', await breakCache());
      await untilLondonPolls(true);
      await untilReason('london', 'Unreachable');
    } finally {
      await cluster.local.join(nodes['new-york']);
    }
    const startMs = performance.now();
    await untilLondonPolls(false);
    reportTime('from plugging it in until it has its caches back', performance.now() - startMs);
    await untilReason('london', 'AllReachable');
    await untilReason('new-york', 'AllReachable');
  });

  step('monitors load a renewed Secret without a restart', async () => {
    const pods = () => londonPods('{..metadata.uid} {..restartCount}');
    const expiry = async () => (await statusOf('london')).site?.certificateExpiry ?? '';
    const [podsBefore, expiryBefore] = [await pods(), await expiry()];
    const startMs = performance.now();
    await issue('london', 180);
    await cluster.until('the new certificate', async () => (await expiry()) > expiryBefore, LIMIT_MS);
    reportTime('from renewing the Secret until all monitors use it', performance.now() - startMs);
    assert.equal(await pods(), podsBefore);
    await untilReason('new-york', 'AllReachable');
  });

  step('an upgrade turns the site off, and the release polls the whole CDN again', async () => {
    await release('london', { isSite: false });
    await untilLondonPolls(true);
    const { site, cachegroupCount } = await statusOf('london');
    assert.deepEqual([site, cachegroupCount], [undefined, 12]);
    await untilReason('new-york', 'Unreachable');
  });
});
