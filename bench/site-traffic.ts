import { setTimeout as sleep } from 'node:timers/promises';
import { cachegroupName, monitorName } from '../common/ids.ts';
import { temporaryFolder } from '../common/testing/folders.ts';
import { freePort } from '../sim/listening.ts';
import { SiteBalancer } from '../sim/sites/balancer.ts';
import { SiteAuthority, writeSiteCertificate } from '../sim/sites/certificates.ts';
import { buildWorld } from '../sim/world.ts';
import { MonitorUnderTest } from './monitor-under-test.ts';
import type { NginxCaches } from './nginx-caches.ts';

const SITES = ['new-york', 'london', 'tokyo'];

/** Monitors exchange their histories and lists of caches once, after the start. */
const WARMUP_MS = 60_000;

/** Values without readers refresh once a minute. */
const MEASURE_MS = 60_000;

export interface SiteTrafficOptions {
  readonly caches: number;
  readonly deadCaches: number;
  readonly monitorsPerSite: number;
  readonly nginx: NginxCaches;
}

export interface SiteTraffic {
  readonly site: string;
  /** The caches that the site polls. */
  readonly caches: number;
  /** Between the site and one monitor of another: TLS records in both directions, without TCP and IP headers. */
  readonly bytesPerSecond: number;
}

/** Runs three sites of plain servers, 150 ms apart, and counts the bytes at their load balancers. */
export async function measureSiteTraffic(options: SiteTrafficOptions): Promise<SiteTraffic[]> {
  using folder = temporaryFolder();
  const files = writeSiteCertificate(folder.path, new SiteAuthority().issue('sites'));
  const monitors: { name: string; site: string; port: number; sitePort: number }[] = [];
  const balancers = new Map<string, SiteBalancer>();
  for (const site of SITES) {
    for (let number = 0; number < options.monitorsPerSite; number++)
      monitors.push({
        name: `tm-${site}-${number}`,
        site,
        port: await freePort(),
        sitePort: await freePort(),
      });
    const backends = monitors
      .filter((one) => one.site === site)
      .map(({ sitePort: port }) => ({ host: '127.0.0.1', port }));
    balancers.set(site, await SiteBalancer.start({ backends: () => backends, roundTripMs: 150 }));
  }
  const world = await worldOf(options, monitors, balancers);
  const started = await Promise.allSettled(
    monitors.map(({ name, site, port, sitePort }) => {
      const own = { short_hostname_override: name, site, site_listener: `127.0.0.1:${sitePort}` };
      return MonitorUnderTest.startOn(world, port, { settings: { stat_polling: false, ...own, ...files } });
    }),
  );
  try {
    for (const result of started) if (result.status === 'rejected') throw result.reason;
    await sleep(WARMUP_MS);
    for (const balancer of balancers.values()) balancer.bytes = 0;
    await sleep(MEASURE_MS);
    const readerSeconds = ((monitors.length - options.monitorsPerSite) * MEASURE_MS) / 1000;
    return await Promise.all(
      [...balancers].map(async ([site, { bytes }]) => {
        const metrics = await fetch(
          `http://127.0.0.1:${monitors.find((one) => one.site === site)?.port}/metrics`,
        );
        const caches = Number(/^tm_caches_polled_here (\S+)$/m.exec(await metrics.text())?.[1]);
        return { site, caches, bytesPerSecond: bytes / readerSeconds };
      }),
    );
  } finally {
    for (const result of started) if (result.status === 'fulfilled') await result.value.stop();
    for (const balancer of balancers.values()) await balancer.close();
  }
}

async function worldOf(
  { caches, deadCaches, nginx }: SiteTrafficOptions,
  monitors: readonly { name: string; site: string; port: number }[],
  balancers: ReadonlyMap<string, SiteBalancer>,
) {
  const layout = {
    ...{ cachePort: nginx.port, edges: caches, cachegroups: Math.ceil(caches / 20), deliveryServices: 1 },
    intervals: { health: 6000, peers: 3000, trafficOps: 300_000 },
    monitors: monitors.map(({ name, site, port }) => ({
      ...{ name: monitorName(name), fqdn: '127.0.0.1', ip: '127.0.0.1', port },
      ...{ cachegroup: cachegroupName(site), status: 'ONLINE' },
    })),
  };
  const closedPort = await freePort();
  const dead = buildWorld(layout).caches.slice(0, deadCaches);
  const world = buildWorld({ ...layout, ports: new Map(dead.map(({ name }) => [name, closedPort])) });
  const listed = [...balancers].map(([site, { url }]) => [`distributed_polling.site.${site}`, url]);
  const config = { ...world.monitoring.config, ...Object.fromEntries(listed) };
  return { ...world, monitoring: { ...world.monitoring, config } };
}
