/** Interprets the rows of `/api/caches`. */
import type { FailedPolls } from '../../health/local-polls.ts';
import { CacheTable } from '../../ui/page/cache-table.ts';
import { reasonOf as causeOf } from '../../ui/page/cache-texts.ts';
import type { CacheTableDocument, Since } from '../../ui/types.ts';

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
  /** The status text, as routers get it. */
  readonly reason: string;
  /** The same in the words of the web UI. */
  readonly cause: string;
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
  readonly familyFailure?: FailedPolls | null;
}

export type FamilyFailures = Readonly<Record<'ipv4' | 'ipv6', FailedPolls | null>>;

/**
 * Returns the caches of the table, in its order.
 *
 * @param failures those of a single cache that the caller wants. Its row has them only if this monitor polls it.
 */
export function readCaches(document: CacheTableDocument, failures?: FamilyFailures): readonly CacheStatus[] {
  const { fields, cachegroups, rows, disputed } = document;
  const [disputedNames, table] = [new Set(disputed), new CacheTable()];
  table.update(document, 0);
  return rows.map((cells) => {
    const listed = Object.fromEntries(fields.map((field, index) => [field, cells[index]])) as unknown as Row;
    const row =
      failures && listed.downFamily ? { ...listed, familyFailure: failures[listed.downFamily] } : listed;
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
      disputed: disputedNames.has(name),
      unconfirmed: row.isUnconfirmed === true && state !== 'unknown',
    };
    const flags = FLAGS.filter((flag) => has[flag]);
    const since = sinceOf(row);
    const reason = reasonOf(row, state, has.errors);
    const shown = table.get(name);
    const cause = shown ? causeOf({ ...shown, familyError: row.familyFailure?.error ?? null }) : reason;
    return {
      name,
      cachegroup: cachegroups[row.cachegroup] ?? '',
      type,
      status,
      state,
      flags,
      since,
      reason,
      cause,
    };
  });
}

function stateOf({ state, status }: Row): State {
  return state === 'available' || /^(REPORTED|ONLINE)$/i.test(status) ? state : 'out';
}

/** For a cache that is only down over one family, this is the start of that, and not of its availability. */
function sinceOf({ sinceMs = null, isLonger = false, downFamily, familyFailure, keptBy }: Row): Since | null {
  if (downFamily && !keptBy)
    return familyFailure ? { timeMs: familyFailure.timeMs, isLonger: familyFailure.isLonger } : null;
  return sinceMs === null ? null : { timeMs: sinceMs, isLonger };
}

const FAMILY_NAMES = { ipv4: 'IPv4', ipv6: 'IPv6' } as const;

function reasonOf(row: Row, state: State, hasErrors: boolean): string {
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
