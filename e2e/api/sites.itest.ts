import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import type { CacheName } from '../../common/ids.ts';
import type { SiteStatus } from '../../common/sites/site-status.ts';
import { reportTime } from '../../common/testing/timings.ts';
import { until } from '../../common/testing/waiting.ts';
import { ask } from '../../monitor/testing/asking.ts';
import type { TrafficMonitorGroupStatus } from '../../operator/api/v1alpha1/trafficmonitorgroup.ts';
import { hasOpenssl, SiteAuthority, type SiteCertificate } from '../../sim/sites/certificates.ts';
import { Sampler } from '../distributed/testing/sampler.ts';
import { programSets } from '../tools/programs.ts';
import { whyMissing } from '../tools/tools.ts';
import { PollGaps } from './poll-gaps.ts';
import { HTTP_PORT, SITES, SiteGround, type SiteName } from './site-ground.ts';

const title = 'two clusters and a site of plain servers, 150 ms apart:';
const missing = whyMissing(programSets.api) ?? (hasOpenssl() ? null : 'openssl is missing');
if (missing !== null) console.log(`SKIPPED: ${title} ${missing}`);

/** The default of `site_failover_ms`. A shorter gap in the polls shows that no takeover was needed to end it. */
const FAILOVER_MS = 15_000;
const LIMIT_MS = 180_000;

/** The edge cachegroups that are nearest to each of the three sites. */
const SHARES: Readonly<Record<SiteName, readonly string[]>> = {
  london: ['frankfurt', 'johannesburg', 'london', 'madrid'],
  'new-york': ['denver', 'mexico-city', 'new-york', 'sao-paulo'],
  tokyo: ['mumbai', 'singapore', 'sydney', 'tokyo'],
};

interface View {
  readonly site: SiteStatus | null;
  readonly caches: Readonly<Record<string, { readonly cachegroup: string; readonly direct: boolean }>>;
}

const get = (host: string, path: string) => ask({ host, port: HTTP_PORT, path, timeoutMs: 30_000 });
/** The cache of a site that the tests break. All others always work. */
const probeOf = (site: SiteName) => `edge-${site}-01` as CacheName;

describe(title, { skip: missing ?? false, timeout: 1_800_000 }, () => {
  let sites: SiteGround;
  let sampler: Sampler;
  let gaps: PollGaps;
  let authority: SiteAuthority;

  const hostsOf = (...names: readonly SiteName[]) => names.flatMap((name) => sites.hosts.get(name) ?? []);

  /** Waits until this holds for all these monitors. One that does not answer yet counts as false. */
  const untilAll = (what: string, hosts: readonly string[], holds: (host: string) => Promise<boolean>) =>
    until(
      what,
      async () => (await Promise.all(hosts.map((host) => holds(host).catch(() => false)))).every(Boolean),
      LIMIT_MS,
    );

  const viewOf = async (host: string): Promise<View> =>
    JSON.parse((await get(host, '/api/monitor-groups')).text);

  /** Waits until a site's monitors are ready, and reads their CrStates from then on. */
  async function sample(site: SiteName): Promise<void> {
    await untilAll(
      `${site} to be ready`,
      hostsOf(site),
      async (host) => (await get(host, '/readyz')).status === 200,
    );
    for (const host of hostsOf(site)) {
      const explain = async (cache: CacheName) => (await get(host, `/api/cache?name=${cache}`)).text;
      sampler.add({ name: `${site} at ${host}`, read: () => get(host, '/publish/CrStates'), explain });
    }
  }

  async function polledBy(site: SiteName): Promise<readonly string[]> {
    const caches = (await Promise.all(hostsOf(site).map(viewOf))).flatMap((view) =>
      Object.values(view.caches),
    );
    return [...new Set(caches.filter(({ direct }) => direct).map(({ cachegroup }) => cachegroup))].sort();
  }

  async function untilOwnShares(): Promise<void> {
    for (const site of SITES)
      await until(
        `${site} to poll its share`,
        async () => `${await polledBy(site)}` === `${SHARES[site]}`,
        LIMIT_MS,
      );
  }

  /** Waits until these sites together poll each cachegroup once. */
  const untilSharedBy = (...names: readonly SiteName[]) =>
    until(
      `${names} to share the CDN`,
      async () =>
        `${(await Promise.all(names.map(polledBy))).flat().sort()}` ===
        `${Object.values(SHARES).flat().sort()}`,
      LIMIT_MS,
    );

  const untilVerdict = (cache: CacheName, isAvailable: boolean, hosts: readonly string[]) =>
    untilAll(`${hosts} to report ${cache} ${isAvailable ? 'up' : 'down'}`, hosts, async (host) => {
      const { caches } = JSON.parse((await get(host, '/publish/CrStates')).text);
      return caches[cache].isAvailable === isAvailable;
    });

  /** Breaks a site's cache until these sites report it, and restores it. Returns the ms until they have reported it. */
  async function breakCache(of: SiteName, ...seenBy: readonly SiteName[]): Promise<number> {
    const startMs = performance.now();
    await sites.cdn.farm.update(probeOf(of), { httpStatus: 500 });
    await untilVerdict(probeOf(of), false, hostsOf(...seenBy));
    const ms = performance.now() - startMs;
    await sites.cdn.farm.update(probeOf(of), { httpStatus: 200 });
    await untilVerdict(probeOf(of), true, hostsOf(...seenBy));
    return ms;
  }

  const statusOf = async (site: SiteName) =>
    (await sites.cluster(site).ground.group('main'))?.['status'] as TrafficMonitorGroupStatus;

  /** Waits for the reason of `SitesReachable` and the other sites' states, and returns the message. The group is ready. */
  async function untilSites(site: SiteName, reason: string, others: string): Promise<string> {
    const { ground } = sites.cluster(site);
    const states = async () =>
      (await statusOf(site)).site?.others
        .map(({ name, state, silent }) => `${name} ${state}${silent ? ' silent' : ''}`)
        .join(', ');
    await until(`${site} to report ${others}`, async () => (await states()) === others, LIMIT_MS);
    const message = await ground.untilReason('main', 'SitesReachable', reason, LIMIT_MS);
    await ground.untilReady('main');
    return message;
  }

  async function untilAllReachable(): Promise<void> {
    await untilSites('london', 'AllReachable', 'new-york reachable, tokyo reachable');
    await untilSites('new-york', 'AllReachable', 'london reachable, tokyo reachable');
    await untilOwnShares();
  }

  /** Gives each site a certificate with this many days left, and waits until all its monitors use it. */
  async function rotate(days: number, certificateOf: (site: SiteName) => SiteCertificate): Promise<void> {
    for (const site of SITES) {
      const certificate = certificateOf(site);
      const expiresMs = Date.parse(new X509Certificate(certificate.cert).validTo);
      sites.setCertificate(site, certificate);
      await untilAll(`${site} to use the certificate for ${days} days`, hostsOf(site), async (host) => {
        return Date.parse((await viewOf(host)).site?.certificate.expires ?? '') === expiresMs;
      });
      if (site === 'tokyo') continue;
      const shownMs = async () => Date.parse((await statusOf(site)).site?.certificateExpiry ?? '');
      await until(`the status of ${site} to show it`, async () => (await shownMs()) === expiresMs, LIMIT_MS);
    }
  }

  /** A step during which no healthy cache may be reported down, and every cache is polled. */
  const step = (what: string, work: () => Promise<void>, maxGapMs = FAILOVER_MS): void =>
    void test(what, async () => {
      gaps.takeLongestMs();
      try {
        await work();
        const gapMs = gaps.takeLongestMs();
        reportTime(`${what}: longest time without a poll (every 1 s)`, gapMs);
        assert.deepEqual(sampler.falseDowns.splice(0), []);
        assert.deepEqual(
          [...sampler.refusals.keys()].filter((one) => !one.endsWith('no answer')),
          [],
        );
        assert.ok(gapMs < maxGapMs, `a cache was not polled for ${gapMs} ms`);
      } catch (error) {
        sites.printLogs();
        throw error;
      } finally {
        sampler.refusals.clear();
      }
    });

  before(async () => {
    authority = new SiteAuthority();
    sites = await SiteGround.open();
    const probes = SITES.map(probeOf);
    sampler = new Sampler({
      monitors: [],
      truth: { brokenForMs: () => null, workingForMs: () => Number.POSITIVE_INFINITY },
      caches: sites.cdn.world.caches.map(({ name }) => name).filter((name) => !probes.includes(name)),
      recoveredAfterMs: 0,
      pollTimeoutMs: 10_000,
    });
    sampler.start();
    sites.list(['london']);
    await sites.startCluster('london', authority.issue('london'), { main: 1, second: 1 });
    await sample('london');
    gaps = new PollGaps(sites.cdn.farm);
  });

  after(async () => {
    gaps?.stop();
    await sampler?.stop();
    console.log(`${sampler?.answers} answers with ${sampler?.verdicts} verdicts were checked`);
    await sites?.close();
  });

  step(
    "a cluster that is not listed yet gets ready even if cut off, then serves the first one's verdicts",
    async () => {
      await untilSites('london', 'OnlySite', '');
      sites.setCut('new-york', true);
      await sites.startCluster('new-york', authority.issue('new-york'), { main: 2 });
      await sample('new-york');
      await untilSites('new-york', 'Unreachable', 'london unreachable silent');
      sites.setCut('new-york', false);
      await untilSites('new-york', 'NotListed', 'london reachable');
      const { site, cachegroups } = await statusOf('new-york');
      assert.deepEqual([site?.listed, site?.cachegroupCount, cachegroups], [false, 0, []]);
      await breakCache('new-york', 'london', 'new-york');
    },
  );

  step('a snapshot adds it, and sites with different snapshots say so', async () => {
    sites.list(['london', 'new-york'], ['new-york']);
    assert.match(await untilSites('new-york', 'SplitDiffers', 'london reachable'), /differs at site london/);
    assert.deepEqual((await statusOf('new-york')).site?.disagreeing, ['london']);
    await breakCache('new-york', 'london', 'new-york');
    sites.list(['london', 'new-york']);
    await untilSites('london', 'AllReachable', 'new-york reachable');
    await untilSites('new-york', 'AllReachable', 'london reachable');
    await untilSharedBy('london', 'new-york');
  });

  step(
    'a site that is listed before it runs takes nothing away, and gets its share when it starts',
    async () => {
      sites.list(SITES);
      await untilSites('london', 'Unreachable', 'new-york reachable, tokyo unreachable silent');
      await breakCache('tokyo', 'london', 'new-york');
      await sites.startServers(authority.issue('tokyo'));
      await sample('tokyo');
      await untilAllReachable();
      const [london, newYork] = [await statusOf('london'), await statusOf('new-york')];
      assert.deepEqual([london.site?.split, london.site?.cachegroupCount], [newYork.site?.split, 4]);
      assert.deepEqual(
        [...(await sites.cluster('london').ground.owners('main')).keys()].sort(),
        SHARES.london,
      );
    },
  );

  step('verdicts cross the sites', async () => {
    for (const site of SITES) {
      const timesMs: number[] = [];
      for (const httpStatus of [500, 200, 500, 200, 500, 200]) {
        await sites.cdn.farm.update(probeOf(site), { httpStatus });
        const seenMs = await Promise.all(
          hostsOf(...SITES).map((host) =>
            untilVerdict(probeOf(site), httpStatus === 200, [host]).then(() => performance.now()),
          ),
        );
        timesMs.push(Math.max(...seenMs) - Math.min(...seenMs));
      }
      reportTime(
        `from the first monitor's verdict on a cache of ${site} to the last one's, slowest of six`,
        Math.max(...timesMs),
      );
    }
  });

  step('in a partition each side takes over, and gives the caches back afterwards', async () => {
    sites.setCut('new-york', true);
    const timesMs = await Promise.all([
      breakCache('new-york', 'london', 'tokyo'),
      breakCache('london', 'new-york'),
    ]);
    reportTime('from a partition until each side reports a failure on the other', Math.max(...timesMs));
    assert.match(
      await untilSites('london', 'Unreachable', 'new-york unreachable silent, tokyo reachable'),
      /the nearest sites poll the caches of site new-york/,
    );
    await untilSites('new-york', 'Unreachable', 'london unreachable silent, tokyo unreachable silent');
    const startMs = performance.now();
    sites.setCut('new-york', false);
    await untilOwnShares();
    reportTime(
      'from the end of a partition until each site polls only its share',
      performance.now() - startMs,
    );
    await untilAllReachable();
  });

  step('the CA and all certificates are replaced without a restart', async () => {
    const next = new SiteAuthority('next');
    const ca = authority.cert + next.cert;
    await rotate(100, (site) => ({ ...authority.issue(site, { days: 100 }), ca }));
    await rotate(110, (site) => ({ ...next.issue(site, { days: 110 }), ca }));
    await rotate(120, (site) => next.issue(site, { days: 120 }));
    authority = next;
    await untilAllReachable();
    await breakCache('tokyo', ...SITES);
  });

  step('an expired certificate is named as such on both sides', async () => {
    // Monitors would not replace a valid certificate with an expired one.
    sites.setCertificate('new-york', authority.issue('new-york', { days: 20 / 86_400 }));
    const own = await sites
      .cluster('new-york')
      .ground.untilReason('main', 'SitesReachable', 'CertificateInvalid', LIMIT_MS);
    assert.match(own, /expired/);
    // Open connections outlast a certificate, but not its replacement.
    sites.setCertificate('new-york', authority.issue('new-york', { days: -1 }));
    const other = await untilSites(
      'london',
      'CertificateRefused',
      'new-york certificate silent, tokyo reachable',
    );
    assert.match(other, /the network works.*expired/);
    sites.setCertificate('new-york', authority.issue('new-york'));
    await untilAllReachable();
  });

  step(
    'the nearest site takes over for a dead cluster',
    async () => {
      const { ground, pods } = sites.cluster('new-york');
      // Like machines without power, which refuse no connection.
      sites.setCut('new-york', true);
      for (const operator of ground.operators) operator.kill();
      for (const { name } of pods.all) pods.kill(name);
      reportTime(
        'from the death of a site until the others report a failure there',
        await breakCache('new-york', 'london', 'tokyo'),
      );
      await untilSharedBy('london', 'tokyo');
      await untilSites('london', 'Unreachable', 'new-york unreachable silent, tokyo reachable');
    },
    4 * FAILOVER_MS,
  );

  step('a snapshot removes the dead site and a live one, which can then be stopped', async () => {
    sites.list(['london']);
    await untilSites('london', 'OnlySite', '');
    await untilSharedBy('london');
    await until('tokyo to poll nothing', async () => (await polledBy('tokyo')).length === 0, LIMIT_MS);
    await sampler.stop();
    await sites.stopServers();
    await breakCache('tokyo', 'london');
  });
});
