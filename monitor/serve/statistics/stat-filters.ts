import { type CacheType, parseCacheType } from '../../../common/snapshot/monitoring.ts';
import { type DeliveryServiceType, parseServiceType } from '../../stats/delivery-service-lookup.ts';
import { type Query, queryProblem } from '../http/url.ts';

/** Selects the statistics in a response. */
export interface NameFilter {
  /** The requested names, or null for all. */
  readonly names: ReadonlySet<string> | null;
  /** If true, a name matches if it contains one of the requested names. */
  readonly wildcard: boolean;
}

/** The filters of CacheStats, CacheStatsNew and StatSummary. Null means all. */
export interface CacheFilter {
  /** The number of values per statistic, or Infinity for all. */
  readonly historyCount: number;
  readonly stats: NameFilter;
  /** Selects interface statistics. Wildcards do not apply. */
  readonly interfaceStats: NameFilter;
  readonly type: CacheType | null;
  readonly hosts: ReadonlySet<string> | null;
}

/** The filters of DsStats. Null means all. */
export interface ServiceFilter {
  readonly stats: NameFilter;
  readonly type: DeliveryServiceType | null;
  readonly names: ReadonlySet<string> | null;
}

/** The filters of PeerStates and DistributedPeerStates. Null means all. */
export interface PeerFilter {
  /** Names of caches. */
  readonly caches: NameFilter;
  readonly type: CacheType | null;
  readonly peers: ReadonlySet<string> | null;
}

/** The error message for an invalid query. */
export interface FilterProblem {
  readonly problem: string;
}

const cacheKeys = ['hc', 'stats', 'interfaceStats', 'wildcard', 'type', 'hosts', 'cache'];
const peerKeys = ['hc', 'stats', 'wildcard', 'type', 'peers'];
const serviceKeys = ['hc', 'stats', 'wildcard', 'type', 'deliveryservices'];

/** @param argument the path segment after the route, which names one more host */
export function cacheFilter(query: Query, argument: string): CacheFilter | FilterProblem {
  const problem = queryProblem(query, cacheKeys, cacheKeys.length) ?? wildcardProblem(query);
  if (problem !== null) return { problem };
  const type = cacheTypeFilter(query);
  if (type !== null && typeof type === 'object') return type;
  return {
    historyCount: historyCount(first(query, 'hc') ?? ''),
    stats: nameFilter(query),
    interfaceStats: { names: setOrNull(list(query, 'interfaceStats')), wildcard: false },
    type,
    hosts: selectedNames(query, ['hosts', 'cache'], argument),
  };
}

/** @param argument the path segment after the route, which names one more peer. `hc` has no effect. */
export function peerFilter(query: Query, argument: string): PeerFilter | FilterProblem {
  const problem = queryProblem(query, peerKeys, peerKeys.length) ?? wildcardProblem(query);
  if (problem !== null) return { problem };
  const type = cacheTypeFilter(query);
  if (type !== null && typeof type === 'object') return type;
  return { caches: nameFilter(query), type, peers: selectedNames(query, ['peers'], argument) };
}

/** @param argument the path segment after the route, which names one more delivery service */
export function serviceFilter(query: Query, argument: string): ServiceFilter | FilterProblem {
  const problem = queryProblem(query, serviceKeys, serviceKeys.length) ?? wildcardProblem(query);
  if (problem !== null) return { problem };
  const text = first(query, 'type');
  const type = text === undefined ? null : parseServiceType(text);
  if (type === null && text !== undefined) return { problem: typeProblem(text, 'http, dns') };
  return { stats: nameFilter(query), type, names: selectedNames(query, ['deliveryservices'], argument) };
}

/**
 * Returns the query that requests the same statistics from another monitor.
 *
 * @param caches its share of the caches; named only if the filter names caches
 */
export function filterQuery(filter: CacheFilter, caches: Iterable<string>): string {
  const { historyCount, stats, interfaceStats, type, hosts } = filter;
  const query = new URLSearchParams();
  query.set('hc', Number.isFinite(historyCount) ? String(historyCount) : '0');
  if (stats.names !== null) query.set('stats', joined(stats.names));
  if (stats.wildcard) query.set('wildcard', '1');
  if (interfaceStats.names !== null) query.set('interfaceStats', joined(interfaceStats.names));
  if (type !== null) query.set('type', type.toLowerCase());
  if (hosts !== null) query.set('hosts', [...caches].join());
  return query.toString();
}

/** Returns true if the filter selects this name. */
export function passes({ names, wildcard }: NameFilter, name: string): boolean {
  if (names === null || names.has(name)) return true;
  if (wildcard) for (const part of names) if (name.includes(part)) return true;
  return false;
}

/** Joins the names. A single empty name becomes a comma, because an empty value means something else. */
const joined = (names: ReadonlySet<string>): string => [...names].join() || ',';

const first = (query: Query, key: string): string | undefined => query.get(key)?.[0];

/** Splits at commas, except within the labels of a Prometheus series: `a{b="1",c="2"}`. */
function list(query: Query, key: string): readonly string[] {
  const names: string[] = [];
  let isInLabels = false;
  for (const part of first(query, key)?.split(',') ?? []) {
    names.push(isInLabels ? `${names.pop()},${part}` : part);
    isInLabels = (isInLabels || /\{\w+="/.test(part)) && !part.endsWith('"}');
  }
  return names;
}

/** Each wildcard is compared with every name of every cache. */
const MAX_WILDCARDS = 200;

function wildcardProblem(query: Query): string | null {
  const isTooMany = goBoolean(first(query, 'wildcard') ?? '') && list(query, 'stats').length > MAX_WILDCARDS;
  return isTooMany ? `invalid query parameter stats - at most ${MAX_WILDCARDS} names with wildcard` : null;
}

const nameFilter = (query: Query): NameFilter => ({
  names: setOrNull(list(query, 'stats')),
  wildcard: goBoolean(first(query, 'wildcard') ?? ''),
});

/**
 * Returns the requested hosts, peers or delivery services, or null for all. As in Go, a parameter with an
 * empty value adds its own name. So `stats=` selects nothing. Traffic Stats relies on that: it sends it when
 * it has no names, and could not parse a full response.
 */
function selectedNames(query: Query, keys: readonly string[], argument: string): ReadonlySet<string> | null {
  const names = keys.flatMap((key) => list(query, key));
  if (argument !== '') names.push(argument);
  for (const [key, values] of query) if (values.length === 1 && values[0] === '') names.push(key);
  return setOrNull(names);
}

/** Returns null for all types. */
function cacheTypeFilter(query: Query): CacheType | null | FilterProblem {
  const text = first(query, 'type');
  if (text === undefined) return null;
  const type = parseCacheType(text);
  return type === 'invalid' ? { problem: typeProblem(text, 'edge, mid') } : type;
}

const typeProblem = (type: string, valid: string): string =>
  `invalid query parameter type '${type}' - valid types are: {${valid}}`;

const setOrNull = (names: readonly string[]): ReadonlySet<string> | null =>
  names.length === 0 ? null : new Set(names);

/** Parses `hc`: 0 means all, and anything that is not a uint64 means 1. */
function historyCount(text: string): number {
  const count = /^\d+$/.test(text) ? Number(text) : 1;
  if (count >= 2 ** 64) return 1;
  return count === 0 ? Number.POSITIVE_INFINITY : count;
}

/** Returns true for the same values as Go's `strconv.ParseBool`. */
const goBoolean = (text: string): boolean => ['1', 't', 'T', 'TRUE', 'true', 'True'].includes(text);
