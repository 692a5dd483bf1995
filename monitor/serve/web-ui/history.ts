import { cacheName, type DeliveryServiceId } from '../../../common/ids.ts';
import { Slicer } from '../../../common/slicer.ts';
import { monotonicNow } from '../../../common/time.ts';
import type { Work } from '../../../common/work.ts';
import type { ChangeLog } from '../../history/change-log.ts';
import { type ChangeFilter, findChanges, incidentsOf } from '../../history/incidents.ts';
import { type CacheValues, CDN_STEP_MS, cacheStepMs, type Trends } from '../../history/trends.ts';
import type { CombinedCache } from '../../peers/combined-states.ts';
import { currentVitals } from '../cache-statuses.ts';
import { arrayParts, coalesced } from '../http/pieces.ts';
import { json, type Reply, textError } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import type { Served } from '../served.ts';
import { reportedKbps, sharedValues, totalsOf } from '../totals.ts';

const DEFAULT_INCIDENTS = 100;
const MAX_INCIDENTS = 2000;
const MAX_WORDS = 20;

const onlyValues: readonly ChangeFilter['only'][] = ['', 'down', 'disputes', 'all'];

/** `/api/incidents`: the latest incidents that pass the filter of the query, newest first. */
export const incidentsReply = (query: Query, log: ChangeLog): Reply =>
  listReply(query, 'incidents', function* ({ filter, limit }) {
    const changes = yield* findChanges(log, filter);
    const { count, incidents } = yield* incidentsOf(
      changes,
      Math.min(limit ?? DEFAULT_INCIDENTS, MAX_INCIDENTS),
    );
    return { count, items: incidents };
  });

/** Builds the body of `/api/incidents` without parameters, which every open web UI requests. */
export function* latestIncidents(log: ChangeLog): Work<Buffer> {
  const { count, incidents } = yield* incidentsOf(log.changes.toReversed(), DEFAULT_INCIDENTS);
  return Buffer.from(JSON.stringify({ count, incidents }));
}

/** `/api/changes`: the individual changes that pass the filter of the query, newest first. */
export const changesReply = (query: Query, log: ChangeLog): Reply =>
  listReply(query, 'changes', function* ({ filter, limit }) {
    const changes = yield* findChanges(log, filter);
    return { count: changes.length, items: changes.slice(0, limit ?? changes.length) };
  });

/** `/api/trends`: the points of the whole CDN, oldest first. */
export const trendsText = ({ points }: Trends): string => JSON.stringify({ stepMs: CDN_STEP_MS, points });

interface ListQuery {
  readonly filter: ChangeFilter;
  readonly limit: number | null;
}

/** Searches and writes the list while streaming it, so the limits for large responses apply. */
function listReply(
  query: Query,
  name: string,
  find: (parsed: ListQuery) => Work<{ count: number; items: readonly unknown[] }>,
): Reply {
  const parsed = readQuery(query);
  if (typeof parsed === 'string') return textError(400, parsed);
  const work = find(parsed);
  function* pieces(): Generator<string> {
    let step = work.next();
    for (; step.done !== true; step = work.next()) yield '';
    yield `{"count":${step.value.count},"${name}":`;
    yield* coalesced(arrayParts(step.value.items, (item) => item));
    yield '}';
  }
  return json({ pieces: pieces() });
}

/** Returns the parsed query, or an error message. */
function readQuery(query: Query): ListQuery | string {
  const text = (key: string): string => query.get(key)?.[0] ?? '';
  const only = onlyValues.find((value) => value === text('only'));
  if (only === undefined) return '"only" must be "down", "disputes" or "all"';
  if (!/^\d*$/.test(text('limit'))) return '"limit" must be a whole number';
  const words = text('q').toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length > MAX_WORDS) return `"q" must have ${MAX_WORDS} words at most`;
  return {
    filter: { only, cache: text('cache'), cachegroup: text('cachegroup'), incident: text('incident'), words },
    limit: text('limit') === '' ? null : Number(text('limit')),
  };
}

const TICK_MS = 1000;

/** Adds the parts of the history that no event reports: the trends, and changes of delivery services. */
export class HistoryRecorder {
  readonly #served: Served;
  readonly #slicer = new Slicer();
  readonly #timer: NodeJS.Timeout;
  /** Due times on the monotonic clock. */
  readonly #dueMs = { cdn: Number.NEGATIVE_INFINITY, caches: Number.NEGATIVE_INFINITY };

  constructor(served: Served, onFault: (error: unknown) => void) {
    this.#served = served;
    this.#timer = setInterval(() => {
      if (this.#slicer.size === 0) this.#slicer.run(this.record(Date.now(), monotonicNow())).catch(onFault);
    }, TICK_MS).unref();
  }

  /** Records what is due. */
  *record(nowMs: number, monotonicNowMs: number): Work {
    const { cdnHistory, combined, gateClosedReason } = this.#served;
    // A monitor that is starting or cut off does not know the state of the CDN. The trends get a gap.
    if (gateClosedReason() !== null) return;
    yield* cdnHistory.recordServices(combined.deliveryServices, (id) => this.#whyDown(id), nowMs);
    if (monotonicNowMs < this.#dueMs.cdn) return;
    this.#dueMs.cdn = monotonicNowMs + CDN_STEP_MS - TICK_MS / 2;
    yield* cdnHistory.trends.sampleCdn(combined.sorted, yield* totalsOf(sharedValues(this.#served)), nowMs);
    if (monotonicNowMs < this.#dueMs.caches) return;
    this.#dueMs.caches = monotonicNowMs + cacheStepMs(combined.sorted.length) - TICK_MS / 2;
    yield* cdnHistory.trends.sampleCaches(combined.sorted, (cache) => this.#valuesOf(cache), nowMs);
    cdnHistory.keepOnly({ has: (name) => combined.get(cacheName(name)) !== undefined });
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #whyDown(id: DeliveryServiceId): string {
    return this.#served.statistics.services.get(id)?.error || 'no cache is available';
  }

  #valuesOf({ state }: CombinedCache): CacheValues {
    const vitals = currentVitals(state);
    return {
      kbps: state.isDirect ? (vitals?.kbpsOut ?? null) : reportedKbps(this.#served, state),
      loadAverage: vitals?.loadAverage ?? null,
    };
  }
}
