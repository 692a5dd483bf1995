import type { CacheName } from '../ids.ts';
import { concatenated, finish, mapped, type Work } from '../work.ts';
import { pollingProblem } from './cache-probes.ts';
import { Fields } from './fields.ts';
import { GzippedDocument } from './gzipped-document.ts';
import { parseDocument } from './json-document.ts';
import { type CacheServer, type CrConfig, type MonitoringConfig, statusOf } from './monitoring.ts';
import type { PollingProtocol } from './polling-protocol.ts';

/** Where a new snapshot gives statuses. */
interface StatusSource {
  readonly monitoring: Pick<MonitoringConfig, 'caches'>;
  readonly crConfig: Pick<CrConfig, 'caches'>;
}

/**
 * The status of a cache in a new snapshot. Traffic Ops omits OFFLINE caches from the monitoring config, but
 * the CDN snapshot may have them. If neither has a status, the old one stays.
 */
export const newStatusOf = (
  { name, status }: Pick<CacheServer, 'name' | 'status'>,
  { monitoring, crConfig }: StatusSource,
): string => monitoring.caches.get(name)?.status || crConfig.caches.get(name) || status;

/**
 * The caches in force whose status is another one in a new snapshot, with that status. A cache that can be
 * polled only with the whole new snapshot keeps its status: it would be down.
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

/** A monitoring config with other statuses of some caches. Everything else in it stays. */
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
