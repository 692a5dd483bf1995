/** Interprets the rows of `/api/caches`. */
import type { CacheTableDocument, MonitorEvent, Since } from '../ui/types.ts';

/** In the order of the list. `out` is out of service in Traffic Ops, and `unknown` has no verdict yet. */
export const STATES = ['down', 'unknown', 'available', 'out'] as const;

/** See docs/status.md. */
export const FLAGS = [
  'held',
  'ejected',
  'kept',
  'ipv4-down',
  'ipv6-down',
  'path-lost',
  'errors',
  'disputed',
  'unconfirmed',
] as const;

export type State = (typeof STATES)[number];
export type Flag = (typeof FLAGS)[number];

/** A cache as routers get it. `--json` prints these members, so they are public. */
export interface CacheStatus {
  readonly name: string;
  readonly cachegroup: string;
  readonly type: string;
  /** The status in Traffic Ops. */
  readonly status: string;
  readonly state: State;
  readonly flags: readonly Flag[];
  readonly since: Since | null;
  readonly reason: string;
}

/** The columns that this command reads. Earlier releases lack the optional ones. */
interface Row {
  readonly name: string;
  readonly cachegroup: number;
  readonly type: string;
  readonly status: string;
  readonly state: 'available' | 'down' | 'unknown';
  readonly reason: string;
  readonly sinceMs?: number | null;
  readonly isLonger?: boolean;
  readonly upFrom?: string | null;
  readonly keptBy?: string | null;
  readonly heldFor?: 'overload' | 'errors' | null;
  readonly errorShare?: number | null;
  readonly typicalErrorShare?: number | null;
  readonly downFamily?: 'ipv4' | 'ipv6' | null;
  readonly isUnconfirmed?: boolean;
  readonly peerReason?: string | null;
}

/** Returns the caches of the table, in its order. */
export function readCaches({
  fields,
  cachegroups,
  rows,
  disputed,
}: CacheTableDocument): readonly CacheStatus[] {
  const disputedNames = new Set(disputed);
  return rows.map((cells) => {
    const row = Object.fromEntries(fields.map((field, index) => [field, cells[index]])) as unknown as Row;
    const { name, type, status, sinceMs = null, isLonger = false } = row;
    const state = stateOf(row);
    const has: Readonly<Record<Flag, boolean>> = {
      held: row.heldFor === 'overload',
      ejected: row.heldFor === 'errors',
      kept: Boolean(row.keptBy),
      'ipv4-down': row.downFamily === 'ipv4',
      'ipv6-down': row.downFamily === 'ipv6',
      'path-lost': Boolean(row.upFrom),
      errors: state === 'available' && typeof row.typicalErrorShare === 'number',
      disputed: disputedNames.has(name),
      unconfirmed: row.isUnconfirmed === true && state !== 'unknown',
    };
    const flags = FLAGS.filter((flag) => has[flag]);
    // `sinceMs` is the start of the availability, which says nothing about the start of a failing family.
    const since = sinceMs === null || (row.downFamily && !has.kept) ? null : { timeMs: sinceMs, isLonger };
    const reason = reasonOf(row, state, has.errors);
    return { name, cachegroup: cachegroups[row.cachegroup] ?? '', type, status, state, flags, since, reason };
  });
}

function stateOf({ state, status }: Row): State {
  return state === 'available' || /^(REPORTED|ONLINE)$/i.test(status) ? state : 'out';
}

const FAMILY_NAMES = { ipv4: 'IPv4', ipv6: 'IPv6' } as const;

function reasonOf(row: Row, state: State, hasErrors: boolean): string {
  const reason = row.peerReason ?? row.reason;
  if (reason === '')
    return state === 'out'
      ? `${row.status} - not polled`
      : state === 'unknown'
        ? 'no verdict yet'
        : 'reported by a peer';
  const percent = (share?: number | null): string => `${Number((100 * (share ?? 0)).toFixed(2))} %`;
  return [
    reason,
    ...(row.downFamily ? [`down over ${FAMILY_NAMES[row.downFamily]}`] : []),
    ...(hasErrors
      ? [`share of 5xx ${percent(row.errorShare)}, cachegroup ${percent(row.typicalErrorShare)}`]
      : []),
  ].join('; ');
}

/** Returns true if the cache is available over only one of its IP families. */
export const hasLostFamily = ({ flags }: CacheStatus): boolean =>
  flags.includes('ipv4-down') || flags.includes('ipv6-down');

export type LoggedEvent = MonitorEvent & Readonly<Record<`${keyof typeof FAMILY_NAMES}Available`, boolean>>;

/**
 * Adds the time and the reason of a lost IP family from `/publish/EventLog`, whose newest event comes first. The
 * table has only the reason of the last poll, which may have used the other family.
 */
export function withFamilyLosses(
  caches: readonly CacheStatus[],
  events: readonly LoggedEvent[],
): readonly CacheStatus[] {
  const newest = new Map(events.toReversed().map((event) => [event.name, event]));
  return caches.map((cache) => {
    const event = newest.get(cache.name);
    if (event === undefined || !hasLostFamily(cache) || cache.flags.includes('kept')) return cache;
    const family = cache.flags.includes('ipv4-down') ? 'ipv4' : 'ipv6';
    const [, name, text] = /^Protocol \((IPv[46])\) \w+ - (.*) \(\w+\) $/s.exec(event.description) ?? [];
    if (name !== FAMILY_NAMES[family] || event[`${family}Available`] || !event.isAvailable) return cache;
    return {
      ...cache,
      since: { timeMs: event.time * 1000, isLonger: false },
      reason: `${cache.status} - down over ${name}: ${text}`,
    };
  });
}
