import type { CacheName } from '../../../common/ids.ts';
import { type CacheType, parseServerStatus } from '../../../common/snapshot/monitoring.ts';
import { findServiceAddresses } from '../../../common/snapshot/service-addresses.ts';
import { STEP_ITEMS, type Work } from '../../../common/work.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import type { CacheHistory } from '../../stats/history/cache-history.ts';
import type { ComputedContext } from '../../stats/history/computed-stats.ts';
import type { StatHistory } from '../../stats/history/stat-history.ts';
import { commonDate } from '../http/json-text.ts';
import { TextPieces } from '../http/pieces.ts';
import { badRequest, json, type Reply } from '../http/reply.ts';
import { type Query, queryText } from '../http/url.ts';
import { type Frame, mergedLines, mergedPieces, type RemoteMonitor } from './merged-pieces.ts';
import { type CacheFilter, cacheFilter, type NameFilter, passes } from './stat-filters.ts';

/** A cache of the combined states, as the statistics routes show it. */
export interface ServedCache {
  readonly name: CacheName;
  readonly type: CacheType;
  /** The interface that has its service address, or null if there is none. */
  readonly serviceInterface: string | null;
  readonly context: ComputedContext;
}

/** @param isAvailable the combined verdict */
export const servedCache = ({ monitored }: CacheView, isAvailable: boolean): ServedCache =>
  new LazyServedCache(monitored, isAvailable);

/** Computes values lazily: each request goes through all caches, but often needs only one. */
class LazyServedCache implements ServedCache {
  readonly #monitored: MonitoredCache;
  readonly #isAvailable: boolean;

  constructor(monitored: MonitoredCache, isAvailable: boolean) {
    this.#monitored = monitored;
    this.#isAvailable = isAvailable;
  }

  get name(): CacheName {
    return this.#monitored.name;
  }

  get type(): CacheType {
    return this.#monitored.type;
  }

  get serviceInterface(): string | null {
    const { interfaceName } = findServiceAddresses(this.#monitored.server);
    return interfaceName === '' ? null : interfaceName;
  }

  get context(): ComputedContext {
    const { pollingUrl, server } = this.#monitored;
    const isAvailable = this.#isAvailable;
    return {
      stateUrl: pollingUrl ?? '',
      status: server.status,
      isAvailable,
      isHealthy: isAvailable || parseServerStatus(server.status) === 'ADMIN_DOWN',
    };
  }
}

/** A route with data about each cache: CacheStats, CacheStatsNew, StatSummary. */
export interface CacheDocument {
  readonly path: string;
  /** The position of `pp` and `date` in the document. */
  readonly commonPlace: 'first' | 'last';
  includes(cache: ServedCache, history: StatHistory): boolean;
  /** Adds the JSON of a cache to `text`, and yields each full piece. */
  write(text: TextPieces, cache: ServedCache, history: StatHistory, filter: CacheFilter): Generator<string>;
}

/** A request, with the data to answer it. */
export interface CacheRequest {
  readonly query: Query;
  /** The path segment after the route. */
  readonly argument: string;
  /** Sorted by name. */
  readonly caches: readonly ServedCache[];
  readonly history: StatHistory;
  readonly nowMs: number;
  /** Returns the other monitors that have statistics of these caches; none in legacy mode. */
  readonly others: (
    document: CacheDocument,
    caches: readonly ServedCache[],
    filter: CacheFilter,
  ) => readonly RemoteMonitor[];
}

/** Serves the document, or responds 400 if the filter is invalid. */
export function cacheDocument(document: CacheDocument, request: CacheRequest): Reply {
  const filter = cacheFilter(request.query, request.argument);
  if ('problem' in filter) return badRequest(filter.problem);
  const caches = request.caches.filter((cache) => isRequested(cache, filter));
  const others = request.others(document, caches, filter);
  const frame = frameOf(document, request);
  const pieces =
    others.length === 0
      ? framed(frame, cacheMembers(document, { ...request, caches }, filter))
      : mergedPieces(frame, others, (names) => {
          const own = caches.filter(({ name }) => !names.has(name));
          return cacheMembers(document, { ...request, caches: own }, filter);
        });
  return json({ pieces });
}

/**
 * Serves another monitor, which merges the result into its own response: one line per requested cache that is
 * polled here, or by one of `others`. A cache that the document leaves out is null, so that it does not count as missing.
 */
export function cacheLines(document: CacheDocument, request: CacheRequest): Reply {
  const filter = cacheFilter(request.query, request.argument);
  if ('problem' in filter) return badRequest(filter.problem);
  const { history } = request;
  const requested = request.caches.filter((cache) => isRequested(cache, filter));
  const others = request.others(document, requested, filter);
  const caches = requested.filter(
    ({ name }) => history.hasResults(name) && !others.some((one) => one.caches.has(name)),
  );
  const members = cacheMembers(document, { caches, history }, filter, { separator: '}\n{', leftOut: 'null' });
  const pieces = others.length === 0 ? linesOf(members) : mergedLines(others, linesOf(members));
  return { status: 200, contentType: 'application/x-ndjson', body: { pieces } };
}

function* linesOf(members: Iterable<string>): Generator<string> {
  let hasStarted = false;
  for (const piece of members) {
    yield hasStarted || piece === '' ? piece : `{${piece}`;
    if (piece !== '') hasStarted = true;
  }
  if (hasStarted) yield '}\n';
}

function frameOf({ commonPlace }: CacheDocument, { query, nowMs }: CacheRequest): Frame {
  const common = `"pp":${JSON.stringify(queryText(query))},"date":"${commonDate(nowMs)}"`;
  return commonPlace === 'first'
    ? { head: `{${common},"caches":{`, tail: '}' }
    : { head: '{"caches":{', tail: `},${common}` };
}

function* framed({ head, tail }: Frame, members: Iterable<string>): Generator<string> {
  yield head;
  yield* members;
  yield `${tail}}`;
}

interface MemberStyle {
  /** The text between two members. */
  readonly separator: string;
  /** The value for caches that the document leaves out, or null to omit them. */
  readonly leftOut: 'null' | null;
}

/**
 * Writes a member `"name":{…}` for each cache. Yields after each cache, even without text, because searching
 * many statistics takes time too.
 */
function* cacheMembers(
  document: CacheDocument,
  { caches, history }: Pick<CacheRequest, 'caches' | 'history'>,
  filter: CacheFilter,
  { separator, leftOut }: MemberStyle = { separator: ',', leftOut: null },
): Generator<string> {
  const text = new TextPieces();
  let before = '';
  for (const cache of caches) {
    const isIncluded = document.includes(cache, history);
    if (!isIncluded && leftOut === null) continue;
    text.add(`${before}${JSON.stringify(cache.name)}:`);
    before = separator;
    if (isIncluded) yield* document.write(text, cache, history, filter);
    else text.add('null');
    yield text.isFull ? text.flush() : '';
  }
  yield text.flush();
}

const isRequested = ({ name, type }: ServedCache, { hosts, type: wanted }: CacheFilter): boolean =>
  (hosts === null || hosts.has(name)) && (wanted === null || wanted === type);

/**
 * Yields the slots of the requested statistics in name order, and `PAUSE` while it searches. A new payload
 * may arrive between two slots, so each slot refers to the layout that is current when it is yielded.
 *
 * @param prefix the prefix of published names
 */
export function* requestedSlots(
  stats: CacheHistory,
  { names, wildcard }: NameFilter,
  prefix: string,
): Generator<number> {
  if (names !== null && !wildcard && names.size <= FEW_NAMES) {
    for (const name of [...names].sort()) {
      const slot = name.startsWith(prefix) ? stats.slotOf(name.slice(prefix.length)) : -1;
      if (slot >= 0) yield slot;
    }
    return;
  }
  const { layout } = stats;
  const search: Work<Iterable<number>> =
    names === null
      ? layout.sorted()
      : layout.sortedWhere((name) => passes({ names, wildcard }, prefix + name));
  let step = search.next();
  for (; step.done !== true; step = search.next()) yield PAUSE;
  let later = { layout, slots: new Map<string, number>() };
  for (const planned of step.value) {
    while (stats.layout !== layout && stats.layout !== later.layout) {
      const slots = new Map<string, number>();
      later = { layout: stats.layout, slots };
      for (const name of later.layout.names)
        if (slots.set(name, slots.size).size % STEP_ITEMS === 0) yield PAUSE;
    }
    const slot = stats.layout === layout ? planned : later.slots.get(layout.names[planned] ?? '');
    if (slot !== undefined) yield slot;
  }
}

/** Yielded in place of a slot to let other work run. */
export const PAUSE = -1;

/** Looking up this many names is faster than scanning all. */
const FEW_NAMES = 16;
