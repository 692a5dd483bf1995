import type { MonitoringParts } from './monitoring-document.ts';

/** A server as returned by `GET /api/5.0/servers`, reduced to the fields that a monitor reads. */
export interface ServerRecord {
  readonly id: number;
  readonly hostName: string;
  readonly domainName: string;
  readonly cdn: string;
  readonly cdnID: number;
  readonly cacheGroup: string;
  readonly profiles: readonly string[];
  readonly status: string;
  readonly tcpPort: number;
  readonly type: string;
}

/** Every server of the CDN, OFFLINE ones included. */
export function buildServerList(
  parts: MonitoringParts & { readonly cdn: string; readonly domain: string },
): ServerRecord[] {
  const shared = { domainName: parts.domain, cdn: parts.cdn, cdnID: 2 };
  const servers = [
    ...parts.monitors.map((monitor) => ({ ...monitor, type: 'RASCAL', profile: 'RASCAL_MONITOR' })),
    ...parts.caches,
  ];
  return servers.map(({ name, cachegroup, profile, status, port, type }, index) => ({
    id: index + 1,
    hostName: name,
    ...shared,
    cacheGroup: cachegroup,
    profiles: [profile],
    status,
    tcpPort: port,
    type,
  }));
}

/** Returns the servers of this name, or all for null, with the keys of an API version. */
export function findServers(
  servers: readonly Partial<ServerRecord>[],
  hostName: string | null,
  version: string,
): object[] {
  const found = servers.filter((server) => hostName === null || server.hostName === hostName);
  return version.startsWith('4') ? found.map(inVersion4) : found;
}

function inVersion4({ cdn, cdnID, cacheGroup, profiles, ...rest }: Partial<ServerRecord>): object {
  return { ...rest, cdnName: cdn, cdnId: cdnID, cachegroup: cacheGroup, profileNames: profiles };
}
