import { type CacheName, cacheName } from '../ids.ts';
import { keysOf } from '../large-json.ts';
import { messageOf } from '../message-of.ts';
import { StringInterner } from '../string-interner.ts';
import { finish, mapOf, type Work } from '../work.ts';
import { documentSlicer } from './answer-body.ts';
import { FieldError, Fields } from './fields.ts';
import type { GzippedDocument } from './gzipped-document.ts';
import { parseDocument } from './json-document.ts';
import type { CrConfig, CrConfigStats } from './monitoring.ts';

/** The CDN snapshot cannot be used. */
export class CrConfigError extends Error {
  override readonly name = 'CrConfigError';
}

/**
 * Decodes the few fields that a monitor needs of a CDN snapshot and keeps the document as it is (reference D14).
 *
 * @throws CrConfigError if it is no JSON object, or a field of `stats` has the wrong type
 */
export const decodeCrConfig = (document: GzippedDocument): CrConfig =>
  finish(decode(document, document.unpack()));

/** The same, without blocking the event loop. */
export const loadCrConfig = async (document: GzippedDocument): Promise<CrConfig> =>
  documentSlicer.run(decode(document, await document.unpackAside()));

/** Drops all but `stats` and the statuses of caches while the document is parsed. */
function condense([top, ...below]: readonly string[], value: unknown): unknown {
  if (top === undefined || top.toLowerCase() === 'stats') return value;
  if (top.toLowerCase() !== 'contentservers' || below.length > 1) return null;
  return below.length === 0 ? { status: statusIn(value) } : value;
}

const statusIn = (server: unknown): unknown =>
  typeof server === 'object' && server !== null && 'status' in server ? server.status : '';

function* decode(document: GzippedDocument, bytes: Buffer): Work<CrConfig> {
  try {
    const value = yield* parseDocument(bytes, condense);
    const fields = new Fields(value, 'CRConfig');
    const stats = decodeStats(fields.object('stats'));
    return {
      document,
      stats,
      caches: yield* decodeStatuses(fields.dictionary('contentServers')),
    };
  } catch (error) {
    if (error instanceof FieldError) throw new CrConfigError(`invalid CRConfig: ${error.message}`);
    throw new CrConfigError(`invalid CRConfig: not JSON: ${messageOf(error)}`);
  }
}

/** A status of a wrong type is left out: a monitor needs none here. */
function decodeStatuses(servers: Readonly<Record<string, unknown>>): Work<Map<CacheName, string>> {
  const shared = new StringInterner();
  return mapOf(keysOf(servers), (name) => {
    const status = statusIn(servers[name]);
    return [cacheName(name), typeof status === 'string' ? shared.text(status) : ''];
  });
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

/** Clocks do not differ by more than this. */
const AHEAD_MS = 300_000;

/**
 * Why a snapshot must not replace the previous one; undefined: it may. An equal date is allowed. Rule:
 * reference 2.6, D18. A previous date in the future was a mistake, so it does not block older snapshots.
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
  // After a CDN was renamed, its snapshot has the old name until somebody takes a new snapshot.
  if (lastCdn !== undefined && stats.CDN_name !== lastCdn && stats.CDN_name !== previous.cdn) {
    return `${invalid}.CDN ${stats.CDN_name} different than last received CRConfig.Stats.CDNName ${lastCdn} ${received}`;
  }
  const isAhead = (lastDate ?? 0) * 1000 > nowMs + AHEAD_MS;
  if (lastDate !== undefined && stats.date < lastDate && !isAhead) {
    return `${invalid}.Date ${stats.date} older than last received CRConfig.Stats.Date ${lastDate} ${received}`;
  }
  return undefined;
}
