import { type CacheName, cacheName } from '../ids.ts';
import { parseDocument } from '../json/document.ts';
import { FieldError, Fields, isJsonObject, type JsonObject, keysOf } from '../json/fields.ts';
import { messageOf } from '../log.ts';
import type { CrConfig, CrConfigStats, MonitoringConfig, Snapshot } from './monitoring.ts';

/** The CDN snapshot cannot be used. */
export class CrConfigError extends Error {
  override readonly name = 'CrConfigError';
}

/** Drops everything except `stats` and the caches' statuses and HTTPS ports while the document is parsed. */
function condense([top, ...below]: readonly string[], value: unknown): unknown {
  if (top === undefined || top.toLowerCase() === 'stats') return value;
  if (top.toLowerCase() !== 'contentservers' || below.length > 1) return null;
  return below.length === 0 ? { status: statusIn(value), httpsPort: httpsPortIn(value) } : value;
}

const statusIn = (server: unknown): unknown =>
  typeof server === 'object' && server !== null && 'status' in server ? server.status : '';

/** Returns null for the default port, and for a missing or invalid one. */
function httpsPortIn(server: unknown): number | null {
  const port = isJsonObject(server) ? server['httpsPort'] : null;
  return typeof port === 'number' && Number.isInteger(port) && port > 0 && port < 65_536 && port !== 443
    ? port
    : null;
}

/** Returns the monitoring config with the HTTPS ports, which Traffic Ops puts only into the CDN snapshot. */
export function withHttpsPorts({
  monitoring,
  crConfig,
}: Pick<Snapshot, 'monitoring' | 'crConfig'>): MonitoringConfig {
  if (crConfig.httpsPorts === undefined) return monitoring;
  const caches = new Map(monitoring.caches);
  for (const [name, httpsPort] of crConfig.httpsPorts) {
    const server = caches.get(name);
    if (server?.httpsPort === 0) caches.set(name, { ...server, httpsPort });
  }
  return { ...monitoring, caches };
}

/**
 * Decodes the few fields of a CDN snapshot that a monitor needs.
 *
 * @throws CrConfigError if it is not a JSON object, or a field of `stats` has the wrong type
 */
export function decodeCrConfig(bytes: Buffer): Omit<CrConfig, 'document'> {
  try {
    const value = parseDocument(bytes, condense);
    const fields = new Fields(value, 'CRConfig');
    const stats = decodeStats(fields.object('stats'));
    const servers = fields.dictionary('contentServers');
    const ports = keysOf(servers).flatMap((name) => {
      const port = httpsPortIn(servers[name]);
      return port === null ? [] : [[cacheName(name), port] as const];
    });
    return {
      stats,
      caches: decodeStatuses(servers),
      ...(ports.length > 0 && { httpsPorts: new Map(ports) }),
    };
  } catch (error) {
    if (error instanceof FieldError) throw new CrConfigError(`invalid CRConfig: ${error.message}`);
    throw new CrConfigError(`invalid CRConfig: not JSON: ${messageOf(error)}`);
  }
}

/** A status of the wrong type becomes empty instead of an error, because a monitor can do without it. */
function decodeStatuses(servers: JsonObject): Map<CacheName, string> {
  const entries = keysOf(servers).map((name) => {
    const status = statusIn(servers[name]);
    return [cacheName(name), typeof status === 'string' ? status : ''] as const;
  });
  return new Map(entries);
}

function decodeStats(stats: Fields): CrConfigStats {
  const text = (key: keyof CrConfigStats) => {
    const value = stats.optionalString(key);
    return value === undefined ? {} : { [key]: value };
  };
  const date = stats.optionalInteger('date');
  return {
    ...text('CDN_name'),
    ...(date === undefined ? {} : { date }),
    ...text('tm_host'),
    ...text('tm_path'),
    ...text('tm_user'),
    ...text('tm_version'),
  };
}

/** The last accepted snapshot of the same CDN. */
export interface PreviousCrConfig {
  /** The name in the request to Traffic Ops. */
  readonly cdn: string;
  readonly stats: CrConfigStats;
  /** Milliseconds since 1970. */
  readonly acceptedAt: number;
}

/** Returns a snapshot's date in ms since 1970, or null if it has none. Traffic Ops gives seconds. */
export const dateMsOf = ({ date }: CrConfigStats): number | null => (date === undefined ? null : date * 1000);

const MAX_CLOCK_SKEW_MS = 300_000;

/** Returns true if a snapshot's date, in seconds, is in the future and therefore a mistake. */
export const isAhead = (date: number, nowMs: number): boolean => date * 1000 > nowMs + MAX_CLOCK_SKEW_MS;

/**
 * Returns the reason why a snapshot must not replace the previous one, or undefined if it may. An equal date is
 * allowed. A previous date in the future was a mistake, so it does not block older snapshots.
 */
export function crConfigProblem(
  stats: CrConfigStats,
  previous: PreviousCrConfig | undefined,
  nowMs: number,
): string | undefined {
  const invalid = 'invalid CRConfig: CRConfig.Stats';
  if (stats.CDN_name === undefined) return `${invalid}.CDN missing`;
  if (stats.date === undefined) return `${invalid}.Date missing`;
  if (previous === undefined) return undefined;
  const received = `received at ${new Date(previous.acceptedAt).toISOString()}`;
  const { CDN_name: lastCdn, date: lastDate } = previous.stats;
  // A renamed CDN keeps its old name in the snapshot until the next snapshot is taken.
  if (lastCdn !== undefined && stats.CDN_name !== lastCdn && stats.CDN_name !== previous.cdn) {
    return `${invalid}.CDN ${stats.CDN_name} different than last received CRConfig.Stats.CDNName ${lastCdn} ${received}`;
  }
  if (lastDate !== undefined && stats.date < lastDate && !isAhead(lastDate, nowMs)) {
    return `${invalid}.Date ${stats.date} older than last received CRConfig.Stats.Date ${lastDate} ${received}`;
  }
  return undefined;
}
