import { monitorName } from '../common/ids.ts';
import type { PollIntervals } from '../sim/monitoring-document.ts';
import { buildWorld, type World } from '../sim/world.ts';
import type { PolledProfile } from './poll-cost.ts';

export interface LargeCdnOptions {
  readonly caches: number;
  readonly cachePort: number;
  readonly intervals: Partial<PollIntervals>;
  /** Defaults to astats. */
  readonly format?: PolledProfile['format'];
  /** The port of a peer monitor, if there is one. */
  readonly peerPort?: number;
}

const CACHES_PER_CACHEGROUP = 20;
const CACHES_PER_SERVICE = 4;
const TOPOLOGIES = 10;
/** Delivery services that are assigned to each edge by name. */
const ASSIGNED = 50;

/** Keeps the sockets of 20,000 caches below a limit of 20,000 open files. */
const ONLINE_EVERY = 40;

/** The assumed limit on open files. Above it, stat polls run without keep-alive. */
const OPEN_FILES = 20_000;

/** Returns how many of the caches are polled. */
export const polledCaches = (caches: number): number => caches - Math.ceil(caches / ONLINE_EVERY);

/**
 * A CDN with a cachegroup for every 20 caches, and a delivery service for every 4. Half of the services are on
 * ten topologies, each with a tenth of the cachegroups; of the others, 50 are assigned to each cache.
 *
 * @param revision each one adds a service to every topology, and takes another hundredth of the caches down
 */
export function largeCdn(options: LargeCdnOptions, revision = 0): World {
  const { caches, cachePort, intervals, format = 'astats', peerPort } = options;
  const cachegroups = Math.ceil(caches / CACHES_PER_CACHEGROUP);
  const small = buildWorld({
    cachePort,
    edges: caches,
    cachegroups,
    intervals,
    formats: [format],
    date: 1_700_000_000 + revision,
  });
  const { monitoring, snapshot } = small;
  const named = Math.ceil(caches / CACHES_PER_SERVICE / 2);
  const count = 2 * named - monitoring.deliveryServices.length + revision * TOPOLOGIES;
  const services = Array.from({ length: count }, (_, index) => ({
    xmlId: `ds-${index}`,
    totalTpsThreshold: 0,
    totalKbpsThreshold: 0,
    status: 'REPORTED',
    type: 'HTTP',
    topology: index < named ? '' : `part-${index % TOPOLOGIES}`,
    hostRegexes: [`.*\\.ds-${index}\\..*`],
  }));
  const topologies = Array.from({ length: TOPOLOGIES }, (_, part) => [
    `part-${part}`,
    {
      nodes: monitoring.cacheGroups.filter((_, index) => index % TOPOLOGIES === part).map(({ name }) => name),
    },
  ]);
  const trafficServers = monitoring.trafficServers.map((server, index) => {
    const assigned = Array.from({ length: ASSIGNED }, (_, place) => ({
      xmlId: `ds-${((index % cachegroups) * 7 + place) % named}`,
    }));
    const status =
      index % ONLINE_EVERY === 0 ? 'ONLINE' : (index + revision) % 100 === 1 ? 'ADMIN_DOWN' : 'REPORTED';
    return { ...server, status, deliveryServices: [...(server.deliveryServices ?? []), ...assigned] };
  });
  const contentServers = trafficServers.map(({ hostname, status, deliveryServices }) => {
    const hosts = deliveryServices.map(({ xmlId }) => [xmlId, [`${hostname}.${xmlId}.${small.domain}`]]);
    const known = snapshot.contentServers[hostname] as object;
    return [hostname, { ...known, status, deliveryServices: Object.fromEntries(hosts) }];
  });
  const [routed] = Object.values(snapshot.deliveryServices);
  const peers = monitoring.trafficMonitors.flatMap((monitor) =>
    peerPort === undefined
      ? []
      : [{ ...monitor, hostname: monitorName('tm-02'), fqdn: '127.0.0.1', port: peerPort }],
  );
  return {
    ...small,
    monitoring: {
      ...monitoring,
      trafficServers,
      trafficMonitors: [...monitoring.trafficMonitors, ...peers],
      deliveryServices: [...monitoring.deliveryServices, ...services],
      topologies: { ...monitoring.topologies, ...Object.fromEntries(topologies) },
      config: { ...monitoring.config, 'stat.polling.keepalive': String(2 * caches < OPEN_FILES) },
    },
    snapshot: {
      ...snapshot,
      contentServers: Object.fromEntries(contentServers),
      deliveryServices: {
        ...snapshot.deliveryServices,
        ...Object.fromEntries(services.map(({ xmlId }) => [xmlId, routed])),
      },
    },
  };
}
