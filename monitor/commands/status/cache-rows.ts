/** Interprets the rows of `/api/caches`. */
import { shortError } from '../../health/parse-status-text.ts';
import { applyRow, newCache, readRows } from '../../ui/page/cache-rows.ts';
import { reasonOf as causeOf } from '../../ui/page/cache-texts.ts';
import { loadsByCachegroup, NEARLY_FULL, useOf } from '../../ui/page/capacity.ts';
import type { CacheDetail, CacheRow, CacheTableDocument, Since } from '../../ui/page/types.ts';

/** In the order of the list. `out` is out of service by its status, and `unknown` has no verdict yet. */
export const STATES = ['down', 'unknown', 'available', 'out'] as const;

/** Returns a state as people see it. The web UI calls `unknown` "Waiting". */
export const wordFor = (state: State): string => (state === 'unknown' ? 'waiting' : state);

/** See docs/operations/status-command.md. */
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

/** The flags that the history has. */
export const RECORDED_FLAGS: readonly Flag[] = ['kept', 'path-lost', 'unconfirmed'];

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
  /** The status text, as routers get it. */
  readonly reason: string;
  /** The same in the words of the web UI. */
  readonly cause: string;
}

/** Such a cache is available only by its last known state, so it does not count as up. */
export const isUnconfirmed = ({ state, flags }: CacheStatus): boolean =>
  state === 'available' && flags.includes('unconfirmed');

/**
 * Returns the caches of the table, in its order.
 *
 * @param failures those of a single cache that the caller wants. Its row has them only if this monitor polls it
 */
export function readCaches(
  document: CacheTableDocument,
  failures?: CacheDetail['familyFailures'],
): readonly CacheStatus[] {
  const disputed = new Set(document.disputed);
  return readRows(document).map((listed) => {
    const failure = failures && listed.downFamily ? failures[listed.downFamily] : listed.familyFailure;
    const row = {
      ...listed,
      familyFailure: failure && { shortError: shortError(failure.error), ...failure },
    };
    const { name, type, status } = row;
    const state = stateOf(row);
    const has: Readonly<Record<Flag, boolean>> = {
      held: row.heldFor === 'overload',
      ejected: row.heldFor === 'errors',
      kept: Boolean(row.keptBy),
      'ipv4-down': row.downFamily === 'ipv4',
      'ipv6-down': row.downFamily === 'ipv6',
      'path-lost': Boolean(row.upFrom),
      errors: state === 'available' && typeof row.typicalErrorShare === 'number',
      disputed: disputed.has(name),
      unconfirmed: row.isUnconfirmed && state !== 'unknown',
    };
    const flags = FLAGS.filter((flag) => has[flag]);
    const since = sinceOf(row);
    const reason = reasonOf(row, state, has.errors);
    const cachegroup = document.cachegroups[row.cachegroup] ?? '';
    const cause = causeOf(applyRow(newCache(name), row, cachegroup, has.disputed));
    return { name, cachegroup, type, status, state, flags, since, reason, cause };
  });
}

export interface CachegroupUse {
  readonly name: string;
  /** Traffic as a share of capacity. It can exceed 1. */
  readonly use: number;
}

/** Returns the cachegroups that are at least nearly full, the fullest first. */
export function readFullCachegroups(document: CacheTableDocument): readonly CachegroupUse[] {
  const caches = readRows(document).map((row) =>
    applyRow(newCache(row.name), row, document.cachegroups[row.cachegroup]),
  );
  return loadsByCachegroup(caches)
    .map((load) => ({ name: load.name, use: useOf(load) ?? 0 }))
    .filter(({ use }) => use >= NEARLY_FULL)
    .sort((a, b) => b.use - a.use);
}

function stateOf({ state, status }: CacheRow): State {
  return state === 'available' || /^(REPORTED|ONLINE)$/i.test(status) ? state : 'out';
}

/** For an available cache with a flag, this is the start of that, and not of its availability. */
function sinceOf({
  sinceMs,
  isLonger,
  downFamily,
  familyFailure,
  keptBy,
  troubleSince,
}: CacheRow): Since | null {
  if (downFamily && !keptBy)
    return familyFailure ? { timeMs: familyFailure.timeMs, isLonger: familyFailure.isLonger } : null;
  return troubleSince ?? (sinceMs === null ? null : { timeMs: sinceMs, isLonger });
}

const FAMILY_NAMES = { ipv4: 'IPv4', ipv6: 'IPv6' } as const;

function reasonOf(row: CacheRow, state: State, hasErrors: boolean): string {
  const { status, downFamily, familyFailure, keptBy, errorShare, typicalErrorShare } = row;
  // The reason is that of the last poll, which is the failing family's only half of the time.
  const reason = familyFailure && !keptBy ? `${status} - available` : (row.peerReason ?? row.reason);
  if (reason === '') return WITHOUT_REASON[state];
  const percent = (share?: number | null): string => `${Number((100 * (share ?? 0)).toFixed(2))} %`;
  return [
    reason,
    ...(hasErrors ? [`share of 5xx ${percent(errorShare)}, cachegroup ${percent(typicalErrorShare)}`] : []),
    ...(downFamily
      ? [`down over ${FAMILY_NAMES[downFamily]}${familyFailure ? `: ${familyFailure.error}` : ''}`]
      : []),
  ].join('; ');
}

const WITHOUT_REASON: Readonly<Record<State, string>> = {
  out: 'not polled',
  unknown: 'no verdict yet',
  available: 'reported by another monitor',
  down: 'reported by another monitor',
};
