import type { MonitorName } from '../../../common/ids.ts';
import type { MonitoringConfig, MonitorServer } from '../../../common/snapshot/monitoring.ts';

/** Another monitor, and its base URL. */
export interface PeerTarget {
  readonly peer: MonitorName;
  readonly url: string;
}

export interface PeerPlan {
  readonly peers: readonly PeerTarget[];
  /** Explains why there are no peers, or fewer than Traffic Ops has monitors. */
  readonly warnings: readonly string[];
}

/**
 * Returns the peers of the monitor `own` in legacy mode: all other monitors with the same status. A monitor
 * that Traffic Ops does not list has no peers and works alone; the Go monitor rejects the whole config in
 * that case.
 */
export function planPeers({ monitors }: Pick<MonitoringConfig, 'monitors'>, own: MonitorName): PeerPlan {
  const status = monitors.get(own)?.status ?? '';
  if (status === '') return { peers: [], warnings: [monitors.has(own) ? noStatus(own) : notListed(own)] };
  const others = [...monitors.values()].filter(
    ({ name, ...other }) => name !== own && other.status === status,
  );
  const peers: PeerTarget[] = [];
  const warnings: string[] = [];
  for (const monitor of others) {
    const url = monitorUrl(monitor.fqdn, monitor.port);
    if (url === null) warnings.push(noAddress(monitor));
    else peers.push({ peer: monitor.name, url });
  }
  return { peers, warnings };
}

/**
 * Returns a monitor's base URL, or null if the address is invalid. As in the Go monitor, it is always plain HTTP.
 *
 * @param host a name or an address, IPv6 without brackets
 */
export function monitorUrl(host: string, port: number): string | null {
  const url = `http://${host.includes(':') ? `[${host}]` : host}:${port}`;
  return host !== '' && port > 0 && URL.canParse(url) ? url : null;
}

const notListed = (own: MonitorName): string =>
  `this monitor, "${own}", is not among the trafficMonitors of the monitoring config: it polls all caches, but has no peers; add it in Traffic Ops and take a snapshot, or in the CDN file, or set short_hostname_override to its name there`;

const noStatus = (own: MonitorName): string =>
  `this monitor, "${own}", has no status in the monitoring config: it polls all caches, but has no peers; set its status in Traffic Ops`;

const noAddress = ({ name, fqdn, port }: MonitorServer): string =>
  `monitor "${name}" cannot be a peer: "${fqdn}:${port}" is not a valid address; correct it in Traffic Ops`;
