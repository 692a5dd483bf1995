import { STEP_ITEMS } from '../../../common/work.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { Since } from '../../peers/combined-states.ts';
import { statusText } from '../cache-statuses.ts';
import { batchedArrayParts } from '../http/text-pieces.ts';
import { upFromOf } from '../lost-paths.ts';
import { newestVitals } from '../newest-vitals.ts';

/** Columns of `/api/caches`, in their order. */
export const cacheTableFields = [
  'name',
  'cachegroup',
  'type',
  'status',
  'state',
  'own',
  'sinceMs',
  'isLonger',
  'ipv4',
  'ipv6',
  'loadAverage',
  'kbps',
  'capacityKbps',
  'connections',
  'healthMs',
  'lastPollMs',
  'reason',
  'upFrom',
] as const;

/** The state that routers get. `unknown`: no monitor has polled the cache yet, or it is OFFLINE. */
export type TableState = 'available' | 'down' | 'unknown';

export interface CacheTableSource {
  readonly caches: readonly CacheState[];
  /** As routers get it. */
  readonly isAvailable: (state: CacheState) => boolean;
  /** Since when routers get this verdict; null: there is none yet. */
  readonly sinceOf: (state: CacheState) => Since | null;
  /** Whether this monitor and its peers disagree about the cache; absent: never. */
  readonly isDisputed?: (state: CacheState) => boolean;
  readonly capacityKbps: (state: CacheState) => number;
  /** Outgoing traffic that other monitors report for the cache; null: they report none. */
  readonly kbpsElsewhere: (state: CacheState) => number | null;
}

/**
 * `/api/caches`: a row for every cache of the config, sorted by name. Not in Go, never gated. Rows are
 * arrays, with the cachegroup as an index into a list. So 5,000 caches take half a megabyte, and a browser
 * reads them in milliseconds.
 */
export function* cacheTableParts(source: CacheTableSource): Generator<string> {
  const { caches, isAvailable, sinceOf, isDisputed, capacityKbps, kbpsElsewhere } = source;
  const disputed: string[] = [];
  const cachegroups = new Map<string, number>();
  // A new snapshot may move a cache while the rows are made.
  const places: (number | undefined)[] = [];
  for (const { subject } of caches) {
    const { cachegroup } = subject.server;
    if (!cachegroups.has(cachegroup)) cachegroups.set(cachegroup, cachegroups.size);
    if (places.push(cachegroups.get(cachegroup)) % STEP_ITEMS === 0) yield '';
  }
  yield `{"fields":${JSON.stringify(cacheTableFields)},"cachegroups":${JSON.stringify([...cachegroups.keys()])},"rows":`;
  yield* batchedArrayParts(caches, (state, index) => {
    const { subject, health, verdict } = state;
    const vitals = newestVitals(state);
    const since = sinceOf(state);
    if (isDisputed?.(state)) disputed.push(subject.name);
    return [
      subject.name,
      places[index],
      subject.server.type,
      subject.server.status,
      tableState(state, isAvailable(state)),
      // The verdict of this monitor without its peers; null: there is none yet.
      verdict?.isAvailable ?? null,
      since?.timeMs ?? null,
      since?.isLonger ?? false,
      // null: it has no such address.
      subject.hasIpv4 ? (verdict?.ipv4Available ?? false) : null,
      subject.hasIpv6 ? (verdict?.ipv6Available ?? false) : null,
      vitals?.loadAverage ?? null,
      state.isDirect ? (vitals?.kbpsOut ?? null) : kbpsElsewhere(state),
      capacityKbps(state),
      vitals === null ? null : state.connections,
      Math.round(health.goodDurationMs),
      state.lastPollMs,
      statusText(state),
      // The group that reaches the cache while its own group cannot; null: that is not so.
      upFromOf(state),
    ];
  });
  yield `,"disputed":${JSON.stringify(disputed)}}`;
}

export const cacheTable = (source: CacheTableSource): string => [...cacheTableParts(source)].join('');

function tableState({ verdict }: CacheState, isAvailable: boolean): TableState {
  if (isAvailable) return 'available';
  return verdict === null ? 'unknown' : 'down';
}
