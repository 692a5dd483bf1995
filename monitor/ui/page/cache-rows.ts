/** Reads the rows of `/api/caches`, for the web UI and for `status`. */

import type { Cache, CacheRow, CacheTableDocument, Condition } from './types.ts';

/** Fills the columns that an earlier release lacks. */
const EMPTY_ROW: CacheRow = {
  name: '',
  cachegroup: 0,
  state: 'unknown',
  type: '',
  status: '',
  own: null,
  isUnconfirmed: false,
  upFrom: null,
  keptBy: null,
  heldFor: null,
  errorShare: null,
  typicalErrorShare: null,
  sinceMs: null,
  isLonger: false,
  ipv4: null,
  ipv6: null,
  loadAverage: null,
  kbps: null,
  capacityKbps: 0,
  limitKbps: null,
  connections: null,
  healthMs: 0,
  lastPollMs: null,
  reason: '',
  peerReason: null,
  downFamily: null,
  familyFailure: null,
};

export function readRows({ fields, rows }: CacheTableDocument): CacheRow[] {
  const columns = Object.keys(EMPTY_ROW).map((field) => ({ field, at: fields.indexOf(field) }));
  return rows.map((cells) => {
    const row: Record<string, unknown> & CacheRow = { ...EMPTY_ROW };
    for (const { field, at } of columns) row[field] = cells[at] ?? row[field];
    return row;
  });
}

export function conditionOf(state: string, status: string): Condition {
  if (state === 'available') return 'available';
  if (status !== 'REPORTED' && status !== 'ONLINE') return 'out';
  return state === 'down' ? 'down' : 'waiting';
}

/** @param isDisputed true if the table lists the cache as disputed */
export function cacheOf(row: CacheRow, cachegroup = '', isDisputed = false): Cache {
  const { name, state, status, own, keptBy } = row;
  const condition = conditionOf(state, status);
  const isOverruled = keptBy === null && own !== null && own !== (condition === 'available');
  return {
    ...row,
    cachegroup,
    condition,
    isDisputed: isDisputed || isOverruled,
    isUnconfirmed: row.isUnconfirmed && status === 'REPORTED' && condition !== 'waiting',
    upFrom: condition === 'available' ? row.upFrom : null,
    searched: name.toLowerCase(),
    changedMs: 0,
  };
}

export const newCache = (name: string): Cache => ({
  ...cacheOf({ ...EMPTY_ROW, name }),
  condition: 'waiting',
});
