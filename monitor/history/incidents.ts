import { type Change, type ChangeKind, type ChangeLog, isDispute, type SubjectKind } from './change-log.ts';

/** Selects the changes to show. An empty string matches everything. */
export interface ChangeFilter {
  /** Disputes are left out unless this is `disputes` or `all`. */
  readonly only: '' | 'down' | 'disputes' | 'all';
  readonly cache: string;
  readonly cachegroup: string;
  readonly incident: string;
}

/** Changes of the same kind that happened together. */
export interface Incident {
  readonly id: string;
  readonly subject: SubjectKind;
  readonly kind: ChangeKind;
  /** The times of the first and the last change, in ms since the epoch. */
  readonly timeMs: number;
  readonly lastMs: number;
  readonly count: number;
  readonly cachegroups: { readonly count: number; readonly first: readonly string[] };
  /** The first changes. */
  readonly first: readonly Change[];
}

/** The maximum number of changes and cachegroups listed per incident. */
const MAX_LISTED = 5;

/** Returns the changes that pass the filter, newest first. */
export function findChanges(log: ChangeLog, filter: ChangeFilter): Change[] {
  const { only, cache } = filter;
  const candidates = [
    ...(only === 'disputes' ? [] : log.changes),
    ...(only === 'disputes' || only === 'all' ? log.disputes : []),
  ];
  const own = cache === '' ? [] : log.ofCache(cache).filter((change) => passes(change, filter));
  const found = candidates.filter((change) => passes(change, filter) && !own.includes(change));
  // The list is nearly in order already, so sorting it is quick.
  return [...found, ...own].sort((a, b) => a.timeMs - b.timeMs).reverse();
}

function passes(change: Change, { only, cache, cachegroup, incident }: ChangeFilter): boolean {
  const { subject, name, kind } = change;
  if (only === 'down' && kind !== 'down' && kind !== 'already-down') return false;
  if (only !== 'all' && isDispute(kind) !== (only === 'disputes')) return false;
  if (cache !== '' && (subject !== 'cache' || name !== cache)) return false;
  if (cachegroup !== '' && change.cachegroup !== cachegroup) return false;
  return incident === '' || change.incident === incident;
}

/** Returns true if each of the lowercase words occurs in the name, cachegroup, kind or reason. */
export function hasWords(
  { subject, name, cachegroup, kind, reason }: Change,
  words: readonly string[],
): boolean {
  if (words.length === 0) return true;
  const text = `${name} ${cachegroup ?? subject} ${kind} ${reason}`.toLowerCase();
  return words.every((word) => text.includes(word));
}

/** Groups `changes` (newest first) into incidents. Returns the latest `limit` of them and the total count. */
export function groupIntoIncidents(
  changes: readonly Change[],
  limit: number,
): { readonly count: number; readonly incidents: readonly Incident[] } {
  const ids = new Set<string>();
  const members = new Map<string, Change[]>();
  for (const change of changes) {
    ids.add(change.incident);
    const known = members.get(change.incident);
    if (known !== undefined) known.push(change);
    else if (members.size < limit) members.set(change.incident, [change]);
  }
  const incidents = [...members.values()].flatMap((list) => summaryOf(list.reverse()));
  return { count: ids.size, incidents: incidents.sort((a, b) => b.timeMs - a.timeMs) };
}

function summaryOf(changes: readonly Change[]): Incident[] {
  const [first, last] = [changes[0], changes.at(-1)];
  if (first === undefined || last === undefined) return [];
  const { incident: id, subject, kind, timeMs } = first;
  const names = [...new Set(changes.map(({ cachegroup }) => cachegroup))].filter((name) => name !== null);
  const cachegroups = { count: names.length, first: names.slice(0, MAX_LISTED) };
  const count = changes.length;
  return [
    {
      id,
      subject,
      kind,
      timeMs,
      lastMs: last.timeMs,
      count,
      cachegroups,
      first: changes.slice(0, MAX_LISTED),
    },
  ];
}
