import { type CacheType, cacheTypeOf } from '../../../common/traffic-ops/monitoring.ts';
import { type DeliveryServiceType, typeOf } from '../../stats/snapshot-regexes.ts';
import { type Query, queryProblem } from '../http/url.ts';

/** Which statistics an answer holds. */
export interface NameFilter {
  /** Names asked for; null: not restricted. */
  readonly names: ReadonlySet<string> | null;
  /** A name matches if it contains one of those asked for. */
  readonly wildcard: boolean;
}

/** The filters of CacheStats, CacheStatsNew and StatSummary: reference 9.6. */
export interface CacheFilter {
  /** Values of each statistic; Infinity: all. */
  readonly historyCount: number;
  readonly stats: NameFilter;
  /** Interface statistics, by name (D54); never with wildcards. */
  readonly interfaceStats: NameFilter;
  /** null: all. */
  readonly type: CacheType | null;
  /** null: all. */
  readonly hosts: ReadonlySet<string> | null;
}

/** The filters of DsStats: reference 9.9. */
export interface ServiceFilter {
  readonly stats: NameFilter;
  /** null: all. */
  readonly type: DeliveryServiceType | null;
  /** null: all. */
  readonly names: ReadonlySet<string> | null;
}

/** The filters of PeerStates and DistributedPeerStates: reference 9.11. */
export interface PeerFilter {
  /** Names of caches. */
  readonly caches: NameFilter;
  /** null: all. */
  readonly type: CacheType | null;
  /** null: all. */
  readonly peers: ReadonlySet<string> | null;
}

/** Why a query cannot be answered. */
export interface FilterProblem {
  readonly problem: string;
}

const cacheKeys = ['hc', 'stats', 'interfaceStats', 'wildcard', 'type', 'hosts', 'cache'];
const peerKeys = ['hc', 'stats', 'wildcard', 'type', 'peers'];
const serviceKeys = ['hc', 'stats', 'wildcard', 'type', 'deliveryservices'];

/** @param argument the part of the path after the route: one more host */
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
    hosts: subjectNames(query, ['hosts', 'cache'], argument),
  };
}

/** @param argument the part of the path after the route: one more peer. `hc` has no effect. */
export function peerFilter(query: Query, argument: string): PeerFilter | FilterProblem {
  const problem = queryProblem(query, peerKeys, peerKeys.length) ?? wildcardProblem(query);
  if (problem !== null) return { problem };
  const type = cacheTypeFilter(query);
  if (type !== null && typeof type === 'object') return type;
  return { caches: nameFilter(query), type, peers: subjectNames(query, ['peers'], argument) };
}

/** @param argument the part of the path after the route: one more delivery service */
export function serviceFilter(query: Query, argument: string): ServiceFilter | FilterProblem {
  const problem = queryProblem(query, serviceKeys, serviceKeys.length) ?? wildcardProblem(query);
  if (problem !== null) return { problem };
  const text = first(query, 'type');
  const type = text === undefined ? null : typeOf(text);
  if (type === null && text !== undefined) return { problem: typeProblem(text, 'http, dns') };
  return { stats: nameFilter(query), type, names: subjectNames(query, ['deliveryservices'], argument) };
}

/**
 * The query that requests the same from another monitor, for its share of the caches.
 *
 * @param caches to request; they are named only if the filter names caches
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

/** Whether a statistic of this name is requested. */
export function passes({ names, wildcard }: NameFilter, name: string): boolean {
  if (names === null || names.has(name)) return true;
  if (wildcard) for (const part of names) if (name.includes(part)) return true;
  return false;
}

/** A list of names. A comma stands for one empty name, because an empty value has another meaning (D55). */
const joined = (names: ReadonlySet<string>): string => [...names].join() || ',';

const first = (query: Query, key: string): string | undefined => query.get(key)?.[0];

const list = (query: Query, key: string): readonly string[] => first(query, key)?.split(',') ?? [];

/** Each wildcard is compared with every name of every cache. */
const MOST_WILDCARDS = 200;

function wildcardProblem(query: Query): string | null {
  const isTooMany = goBoolean(first(query, 'wildcard') ?? '') && list(query, 'stats').length > MOST_WILDCARDS;
  return isTooMany ? `invalid query parameter stats - at most ${MOST_WILDCARDS} names with wildcard` : null;
}

const nameFilter = (query: Query): NameFilter => ({
  names: setOrNull(list(query, 'stats')),
  wildcard: goBoolean(first(query, 'wildcard') ?? ''),
});

/**
 * The hosts, peers or delivery services of the query; null: all. As in Go, a parameter with an empty value
 * also adds its own name (D55). So `stats=`, which Traffic Stats sends if it has no names, selects nothing:
 * it could not parse an answer with everything.
 */
function subjectNames(query: Query, keys: readonly string[], argument: string): ReadonlySet<string> | null {
  const names = keys.flatMap((key) => list(query, key));
  if (argument !== '') names.push(argument);
  for (const [key, values] of query) if (values.length === 1 && values[0] === '') names.push(key);
  return setOrNull(names);
}

/** null: all types. */
function cacheTypeFilter(query: Query): CacheType | null | FilterProblem {
  const text = first(query, 'type');
  if (text === undefined) return null;
  const type = cacheTypeOf(text);
  return type === 'invalid' ? { problem: typeProblem(text, 'edge, mid') } : type;
}

const typeProblem = (type: string, valid: string): string =>
  `invalid query parameter type '${type}' - valid types are: {${valid}}`;

const setOrNull = (names: readonly string[]): ReadonlySet<string> | null =>
  names.length === 0 ? null : new Set(names);

/** 0 means all; text that is not a uint64 means 1. */
function historyCount(text: string): number {
  const count = /^\d+$/.test(text) ? Number(text) : 1;
  if (count >= 2 ** 64) return 1;
  return count === 0 ? Number.POSITIVE_INFINITY : count;
}

/** The values that Go's `strconv.ParseBool` takes as true. */
const goBoolean = (text: string): boolean => ['1', 't', 'T', 'TRUE', 'true', 'True'].includes(text);
