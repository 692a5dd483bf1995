import type { CacheName } from '../ids.ts';
import { concatenated, finish, mapped, type Work } from '../work.ts';
import { pollingProblem } from './cache-probes.ts';
import { Fields } from './fields.ts';
import { GzippedDocument } from './gzipped-document.ts';
import { parseDocument } from './json-document.ts';
import { type CacheServer, type CrConfig, type MonitoringConfig, statusOf } from './monitoring.ts';
import type { PollingProtocol } from './polling-protocol.ts';

/** The parts of a new snapshot that contain statuses. */
interface StatusSource {
  readonly monitoring: Pick<MonitoringConfig, 'caches'>;
  readonly crConfig: Pick<CrConfig, 'caches'>;
}

/**
 * Returns a cache's status in a new snapshot. Traffic Ops omits OFFLINE caches from the monitoring config,
 * but the CDN snapshot may have them. If neither has a status, the old one stays.
 */
export const newStatusOf = (
  { name, status }: Pick<CacheServer, 'name' | 'status'>,
  { monitoring, crConfig }: StatusSource,
): string => monitoring.caches.get(name)?.status || crConfig.caches.get(name) || status;

/**
 * Returns the new status of each current cache whose status has changed. A cache that is only pollable with
 * the rest of the new snapshot keeps its status, because it would be reported down.
 */
export const changedStatuses = (
  ...args: Parameters<typeof changedStatusesInSteps>
): ReadonlyMap<CacheName, string> => finish(changedStatusesInSteps(...args));

export function* changedStatusesInSteps(
  inForce: Pick<MonitoringConfig, 'caches' | 'profiles'>,
  fresh: StatusSource,
  protocol: PollingProtocol,
): Work<ReadonlyMap<CacheName, string>> {
  const changed = new Map<CacheName, string>();
  for (const server of inForce.caches.values()) {
    yield;
    const status = newStatusOf(server, fresh);
    if (status === server.status) continue;
    const isPollable = pollingProblem(server, inForce.profiles.get(server.profile), protocol) === null;
    if (isPollable || statusOf(status) !== 'REPORTED') changed.set(server.name, status);
  }
  return changed;
}

/** Returns the monitoring config with these statuses replaced and everything else unchanged. */
export const withStatuses = (
  document: GzippedDocument,
  statuses: ReadonlyMap<CacheName, string>,
): GzippedDocument => new GzippedDocument(finish(bytesWithStatuses(document.unpack(), statuses)));

export function* bytesWithStatuses(bytes: Buffer, statuses: ReadonlyMap<CacheName, string>): Work<Buffer> {
  const parts: Buffer[] = [];
  const add = (text: string): number => parts.push(Buffer.from(text));
  for (const [key, value] of Object.entries((yield* parseDocument(bytes)) as object)) {
    add(`${parts.length === 0 ? '{' : ','}${JSON.stringify(key)}:`);
    if (key.toLowerCase() !== 'trafficservers' || !Array.isArray(value)) add(JSON.stringify(value));
    else {
      add('[');
      yield* mapped(value, (server, index) =>
        add(`${index === 0 ? '' : ','}${JSON.stringify(withStatus(server, statuses))}`),
      );
      add(']');
    }
    yield;
  }
  add(parts.length === 0 ? '{}' : '}');
  return yield* concatenated(parts);
}

function withStatus(server: unknown, statuses: ReadonlyMap<string, string>): unknown {
  const status = statuses.get(new Fields(server, '').string('hostName'));
  if (status === undefined || typeof server !== 'object') return server;
  const others = Object.entries(server ?? {}).filter(([key]) => key.toLowerCase() !== 'status');
  return Object.fromEntries([...others, ['status', status]]);
}
