/** Reads the rows of `/api/caches`, for the web UI and for `status`. */

import type { Cache, CacheRow, CacheTableDocument, Condition } from './types.ts';

/** The table of a past moment lacks some columns. */
const cell = <T>(cells: readonly unknown[], at: number | undefined, fallback: T): T =>
  at === undefined ? fallback : ((cells[at] as T) ?? fallback);

/** A literal is several times faster than a loop over the columns. */
const rowOf = (cells: readonly unknown[], at: { [Field in keyof CacheRow]?: number }): CacheRow => ({
  name: cell(cells, at.name, ''),
  cachegroup: cell(cells, at.cachegroup, 0),
  state: cell(cells, at.state, 'unknown'),
  type: cell(cells, at.type, ''),
  status: cell(cells, at.status, ''),
  own: cell(cells, at.own, null),
  isUnconfirmed: cell(cells, at.isUnconfirmed, false),
  upFrom: cell(cells, at.upFrom, null),
  keptBy: cell(cells, at.keptBy, null),
  heldFor: cell(cells, at.heldFor, null),
  errorShare: cell(cells, at.errorShare, null),
  typicalErrorShare: cell(cells, at.typicalErrorShare, null),
  sinceMs: cell(cells, at.sinceMs, null),
  isLonger: cell(cells, at.isLonger, false),
  ipv4: cell(cells, at.ipv4, null),
  ipv6: cell(cells, at.ipv6, null),
  loadAverage: cell(cells, at.loadAverage, null),
  kbps: cell(cells, at.kbps, null),
  capacityKbps: cell(cells, at.capacityKbps, 0),
  limitKbps: cell(cells, at.limitKbps, null),
  connections: cell(cells, at.connections, null),
  healthMs: cell(cells, at.healthMs, 0),
  lastPollMs: cell(cells, at.lastPollMs, null),
  reason: cell(cells, at.reason, ''),
  peerReason: cell(cells, at.peerReason, null),
  downFamily: cell(cells, at.downFamily, null),
  familyFailure: cell(cells, at.familyFailure, null),
  cause: cell(cells, at.cause, null),
  peerCause: cell(cells, at.peerCause, null),
  troubleSince: cell(cells, at.troubleSince, null),
  responseMs: cell(cells, at.responseMs, 0) || null,
});

export function readRows({ fields, rows }: CacheTableDocument): CacheRow[] {
  const at = Object.fromEntries(fields.map((field, index) => [field, index]));
  return rows.map((cells) => rowOf(cells, at));
}

export function conditionOf(state: string, status: string, isUnconfirmed = false): Condition {
  if (state === 'available') return isUnconfirmed ? 'unconfirmed' : 'available';
  if (status !== 'REPORTED' && status !== 'ONLINE') return 'out';
  return state === 'down' ? 'down' : 'waiting';
}

/**
 * Writes a row into a cache, and returns that cache.
 * @param isDisputed true if the table lists the cache as disputed
 */
export function applyRow(cache: Cache, row: CacheRow, cachegroup = '', isDisputed = false): Cache {
  const { state, status, own, keptBy } = row;
  const condition = conditionOf(state, status, row.isUnconfirmed);
  const isOverruled = keptBy === null && own !== null && own !== (state === 'available');
  return Object.assign(cache, row as Omit<CacheRow, 'cachegroup'>, {
    cachegroup,
    condition,
    isDisputed: isDisputed || isOverruled,
    isUnconfirmed: condition === 'unconfirmed' || (row.isUnconfirmed && condition === 'down'),
    upFrom: state === 'available' ? row.upFrom : null,
  });
}

export const newCache = (name: string): Cache => ({
  ...rowOf([], {}),
  name,
  cachegroup: '',
  isDisputed: false,
  changedMs: 0,
  condition: 'waiting',
});
