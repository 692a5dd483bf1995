import type { CacheName } from '../../../common/ids.ts';
import { type CacheType, statusOf } from '../../../common/traffic-ops/monitoring.ts';
import { serviceAddressesOf } from '../../../common/traffic-ops/service-addresses.ts';
import { STEP_ITEMS, type Work } from '../../../common/work.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import type { CacheHistory } from '../../stats/cache-history.ts';
import type { ComputedContext } from '../../stats/computed-texts.ts';
import type { StatHistory } from '../../stats/stat-history.ts';
import { commonDate } from '../http/json-text.ts';
import { TextPieces } from '../http/pieces.ts';
import { badRequest, json, type Reply } from '../http/reply.ts';
import { type Query, queryText } from '../http/url.ts';
import { type AskedMonitor, type Frame, mergedPieces } from './merged-pieces.ts';
import { type CacheFilter, cacheFilter, type NameFilter, passes } from './stat-filters.ts';

/** A cache of the combined states, as the statistics routes show it. */
export interface ServedCache {
  readonly name: CacheName;
  readonly type: CacheType;
  /** The interface with its service address; null: it has none. */
  readonly serviceInterface: string | null;
  readonly context: ComputedContext;
}

/** @param isAvailable by the combined states */
export const servedCache = ({ subject }: CacheState, isAvailable: boolean): ServedCache =>
  new SubjectServed(subject, isAvailable);

/** Computes values when they are read: each request goes through all caches, but often needs only one. */
class SubjectServed implements ServedCache {
  readonly #subject: MonitoredCache;
  readonly #isAvailable: boolean;

  constructor(subject: MonitoredCache, isAvailable: boolean) {
    this.#subject = subject;
    this.#isAvailable = isAvailable;
  }

  get name(): CacheName {
    return this.#subject.name;
  }

  get type(): CacheType {
    return this.#subject.type;
  }

  get serviceInterface(): string | null {
    const { interfaceName } = serviceAddressesOf(this.#subject.server);
    return interfaceName === '' ? null : interfaceName;
  }

  get context(): ComputedContext {
    const { pollingUrl, server } = this.#subject;
    const isAvailable = this.#isAvailable;
    return {
      stateUrl: pollingUrl ?? '',
      status: server.status,
      isAvailable,
      isHealthy: isAvailable || statusOf(server.status) === 'ADMIN_DOWN',
    };
  }
}

/** A route with data about each cache: CacheStats, CacheStatsNew, StatSummary. */
export interface CacheDocument {
  readonly path: string;
  /** Where the document has `pp` and `date`. */
  readonly commonPlace: 'first' | 'last';
  tellsOf(cache: ServedCache, history: StatHistory): boolean;
  /** Adds the JSON of a cache to `text`, and yields each full piece. */
  write(text: TextPieces, cache: ServedCache, history: StatHistory, filter: CacheFilter): Generator<string>;
}

/** What an answer is made from. */
export interface CacheQuestion {
  readonly query: Query;
  /** The part of the path after the route. */
  readonly argument: string;
  /** Sorted by name. */
  readonly caches: readonly ServedCache[];
  readonly history: StatHistory;
  readonly nowMs: number;
  /** Which other monitors to ask, and for which of these caches; none in legacy mode. */
  readonly others: (
    document: CacheDocument,
    caches: readonly ServedCache[],
    filter: CacheFilter,
  ) => readonly AskedMonitor[];
}

/** Answers the request; 400 if the filter cannot be parsed. */
export function cacheDocument(document: CacheDocument, question: CacheQuestion): Reply {
  const filter = cacheFilter(question.query, question.argument);
  if ('problem' in filter) return badRequest(filter.problem);
  const caches = question.caches.filter((cache) => isAskedFor(cache, filter));
  const others = question.others(document, caches, filter);
  const frame = frameOf(document, question);
  const pieces =
    others.length === 0
      ? framed(frame, cacheMembers(document, { ...question, caches }, filter))
      : mergedPieces(frame, others, (names) => {
          const own = caches.filter(({ name }) => !names.has(name));
          return cacheMembers(document, { ...question, caches: own }, filter);
        });
  return json({ pieces });
}

/**
 * The same for another monitor, which merges it into its own answer: a line for each requested cache that
 * this monitor polls. A cache that the document leaves out is null, so that the other monitor does not take
 * it for missing.
 */
export function cacheLines(document: CacheDocument, question: CacheQuestion): Reply {
  const filter = cacheFilter(question.query, question.argument);
  if ('problem' in filter) return badRequest(filter.problem);
  const { history } = question;
  const caches = question.caches.filter((cache) => isAskedFor(cache, filter) && history.knows(cache.name));
  const members = cacheMembers(document, { caches, history }, filter, { separator: '}\n{', leftOut: 'null' });
  return { status: 200, contentType: 'application/x-ndjson', body: { pieces: linesOf(members) } };
}

function* linesOf(members: Iterable<string>): Generator<string> {
  let isBegun = false;
  for (const piece of members) {
    yield isBegun || piece === '' ? piece : `{${piece}`;
    if (piece !== '') isBegun = true;
  }
  if (isBegun) yield '}\n';
}

function frameOf({ commonPlace }: CacheDocument, { query, nowMs }: CacheQuestion): Frame {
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
  /** Between two members. */
  readonly separator: string;
  /** The value of caches that the document leaves out; null: they have no member. */
  readonly leftOut: 'null' | null;
}

/**
 * The members of the caches, `"name":{…}`, in pieces. There is a piece after each cache, even if it is empty:
 * searching many statistics takes time too, and other requests need their turn.
 */
export function* cacheMembers(
  document: CacheDocument,
  { caches, history }: Pick<CacheQuestion, 'caches' | 'history'>,
  filter: CacheFilter,
  { separator, leftOut }: MemberStyle = { separator: ',', leftOut: null },
): Generator<string> {
  const text = new TextPieces();
  let before = '';
  for (const cache of caches) {
    const isTold = document.tellsOf(cache, history);
    if (!isTold && leftOut === null) continue;
    text.add(`${before}${JSON.stringify(cache.name)}:`);
    before = separator;
    if (isTold) yield* document.write(text, cache, history, filter);
    else text.add('null');
    yield text.isFull ? text.take() : '';
  }
  yield text.take();
}

export const isAskedFor = ({ name, type }: ServedCache, { hosts, type: wanted }: CacheFilter): boolean =>
  (hosts === null || hosts.has(name)) && (wanted === null || wanted === type);

/**
 * Slots of the requested statistics, sorted by name. A new payload may arrive between two of them, so each
 * slot is one of the present layout.
 *
 * @param prefix of published names
 * @returns also `PAUSE`, while it searches
 */
export function* slotsAskedFor(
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

/** Instead of a slot: other work may have its turn now. */
export const PAUSE = -1;

/** To look up this many names is faster than to check all. */
const FEW_NAMES = 16;
