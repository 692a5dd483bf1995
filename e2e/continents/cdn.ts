import type { ChildProcess } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { projectFolder } from '../../common/program-info.ts';
import { buildCrConfig } from '../../sim/crconfig-document.ts';
import {
  buildWorld,
  CacheFarm,
  monitorName,
  SimulatedTrafficOps,
  writeMonitorFiles,
} from '../../sim/index.ts';
import { spawnMonitor } from '../../sim/monitor-process.ts';
import { buildMonitoring } from '../../sim/monitoring-document.ts';
import { buildServerList } from '../../sim/server-list.ts';
import { SiteAuthority, writeSiteCertificate } from '../../sim/sites/certificates.ts';
import {
  at,
  caches,
  type Host,
  MONITOR_PORT,
  monitors,
  type Site,
  sites,
  TRAFFIC_OPS_ADDRESS,
} from './layout.ts';

/** Makes a full answer about 59 KB. `stats_over_http` sends it for health polls too. */
const EXTRA_STATS = 1075;

/** With `SITES=yes`, the groups are sites that talk over mutual TLS, with one URL for each monitor. */
const authority = process.env['SITES'] === 'yes' ? new SiteAuthority() : null;
const SITE_PORT = 8443;

const siteName = (site: Site): string | undefined => caches.find((cache) => cache.site === site)?.cachegroup;

const siteParameters = sites.map((site) => [
  `distributed_polling.site.${siteName(site)}`,
  String(at(site, monitors).map(({ address }) => `https://${address}:${SITE_PORT}`)),
]);

/** Starts the caches, each on its address, and a Traffic Ops that every site reaches without delay. */
export async function startCdn(): Promise<SimulatedTrafficOps> {
  const farm = await CacheFarm.start();
  const world = buildWorld({
    cachePort: farm.port,
    cachegroups: new Set(caches.map(({ cachegroup }) => cachegroup)).size,
    edges: caches.length,
    formats: ['stats_over_http', 'astats', 'astats'],
  });
  const placed = await Promise.all(
    world.caches.map(async (cache) => {
      const address = caches.find(({ name }) => name === cache.name)?.address;
      if (address === undefined) throw new Error(`layout.ts has no cache ${cache.name}`);
      const port = await farm.add(
        { ...cache, address },
        { ownPort: true, state: { extraStats: EXTRA_STATS } },
      );
      return { ...cache, address, port };
    }),
  );
  const parts = { ...world, caches: placed };
  const monitoring = buildMonitoring(parts, { connectionTimeoutMs: 2000 }, { health: 3000, peers: 3000 });
  const config = { ...monitoring.config, ...(authority && Object.fromEntries(siteParameters)) };
  const content = {
    cdn: world.cdn,
    monitoring: { ...monitoring, config },
    snapshot: buildCrConfig(parts, world.snapshot.stats.date),
    servers: buildServerList(parts),
  };
  return SimulatedTrafficOps.start(content, { address: TRAFFIC_OPS_ADDRESS });
}

const groups = sites.map((site) => ({
  name: site,
  cachegroups: [...new Set(caches.filter((cache) => cache.site === site).map((cache) => cache.cachegroup))],
  members: at(site, monitors).map(({ name, address }) => ({ name, host: address, port: MONITOR_PORT })),
}));

/** Starts a monitor in its site's namespace. Its files and `NAME.log` go into `folder`. */
export async function startMonitor(
  { name, site, address }: Host,
  trafficOps: SimulatedTrafficOps,
  folder: string,
): Promise<ChildProcess> {
  const assignment = path.join(folder, name, 'assignment.json');
  const listener = { name: monitorName(name), ip: address, port: MONITOR_PORT };
  const files = await writeMonitorFiles(path.dirname(assignment), trafficOps, listener, {
    assignment_file: assignment,
    ...(authority && {
      ...{ site: siteName(site), site_listener: `${address}:${SITE_PORT}` },
      ...writeSiteCertificate(path.dirname(assignment), authority.issue(name, { names: `IP:${address}` })),
    }),
    log_location_event: 'stdout',
    log_location_info: 'stdout',
    // Restores the monitor's defaults, which the simulator shortens.
    health_flush_interval_ms: undefined,
    stat_flush_interval_ms: undefined,
    monitor_config_polling_interval_ms: undefined,
  });
  const { cdn } = trafficOps.content;
  const listed = groups.filter((group) => authority === null || group.name === site);
  const document = { version: 1, revision: 1, cdn, group: site, redundancy: 'All', groups: listed };
  fs.writeFileSync(assignment, JSON.stringify(document));

  const { OTHER_CHECKOUT, OTHER_SITE } = process.env;
  const checkout = (site === (OTHER_SITE || 'b') && OTHER_CHECKOUT) || projectFolder;
  return spawnMonitor(path.resolve(checkout, 'monitor/main.ts'), files, {
    wrapper: ['ip', 'netns', 'exec', site],
    output: fs.openSync(path.join(folder, `${name}.log`), 'w'),
  });
}
