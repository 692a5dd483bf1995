/** Reads the filters of `/api/caches` and `/api/targets`. The OpenAPI description has their rules. */
import { bareName } from '../../common/final-dot.ts';
import type { CacheView } from '../peers/cache-view.ts';
import { type Query, quoted } from './http/url.ts';

export const CACHE_FILTERS = ['state', 'cachegroup', 'name'] as const;

const STATES = ['available', 'down', 'unknown'] as const;

/** The state that routers get. `unknown`: no monitor has polled the cache yet, or it is OFFLINE. */
export type TableState = (typeof STATES)[number];

export function tableState({ verdict }: CacheView, isAvailable: boolean): TableState {
  if (isAvailable) return 'available';
  return verdict === null ? 'unknown' : 'down';
}

/** Returns true if any filter has a value. */
export const hasFilter = (query: Query): boolean =>
  CACHE_FILTERS.some((key) => valuesOf(query, key).length > 0);

/** Returns a test for caches that have one of the values of each filter, or an error message. */
export function cacheFilter(
  query: Query,
  stateOf: (cache: CacheView) => TableState,
): ((cache: CacheView) => boolean) | string {
  const unknown = valuesOf(query, 'state').find(
    (value) => !STATES.some((one) => one === value.toLowerCase()),
  );
  if (unknown !== undefined) return `unknown state ${quoted(unknown)}; the states are ${STATES.join(', ')}`;
  const matcher = (key: string, keyOf = (text: string) => text.toLowerCase()) => {
    const wanted = new Set(valuesOf(query, key).map(keyOf));
    return (text: string): boolean => wanted.size === 0 || wanted.has(keyOf(text));
  };
  const [hasState, hasCachegroup, hasName] = [
    matcher('state'),
    matcher('cachegroup'),
    matcher('name', bareName),
  ];
  return (cache) =>
    hasName(cache.monitored.name) &&
    hasCachegroup(cache.monitored.server.cachegroup) &&
    hasState(stateOf(cache));
}

const valuesOf = (query: Query, key: string): readonly string[] =>
  (query.get(key) ?? [])
    .flatMap((list) => list.split(','))
    .map((value) => value.trim())
    .filter(Boolean);
