import { cacheName, type DeliveryServiceId } from '../../../common/ids.ts';
import { monotonicNow } from '../../../common/time.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { Change, ChangeLog } from '../../history/change-log.ts';
import { type ChangeFilter, findChanges, groupIntoIncidents, hasWords } from '../../history/incidents.ts';
import { type CacheValues, CDN_STEP_MS, cacheStepMs, type Trends } from '../../history/trends.ts';
import type { CombinedCache } from '../../peers/combined-states.ts';
import { currentVitals } from '../cache-statuses.ts';
import { arrayParts, coalesced } from '../http/pieces.ts';
import { json, type Reply, textError } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import type { Served } from '../served.ts';
import { reportedKbps, sharedValues } from '../totals.ts';

const DEFAULT_INCIDENTS = 100;
const MAX_INCIDENTS = 2000;
const MAX_WORDS = 20;
/** Searching this many changes for `MAX_WORDS` words takes about a millisecond. */
const SEARCHED_PER_PIECE = 500;

const onlyValues: readonly ChangeFilter['only'][] = ['', 'down', 'disputes', 'all'];

/** `/api/incidents`: the latest incidents that pass the filter of the query, newest first. */
export const incidentsReply = (query: Query, log: ChangeLog): Reply =>
  listReply(query, log, 'incidents', (changes, limit) => {
    const { count, incidents } = groupIntoIncidents(
      changes,
      Math.min(limit ?? DEFAULT_INCIDENTS, MAX_INCIDENTS),
    );
    return { count, items: incidents };
  });

/** Writes `/api/incidents` without parameters, which every open web UI requests. */
export const latestIncidents = (log: ChangeLog): string =>
  JSON.stringify(groupIntoIncidents(log.changes.toReversed(), DEFAULT_INCIDENTS));

/** `/api/changes`: the individual changes that pass the filter of the query, newest first. */
export const changesReply = (query: Query, log: ChangeLog): Reply =>
  listReply(query, log, 'changes', (changes, limit) => ({
    count: changes.length,
    items: changes.slice(0, limit ?? changes.length),
  }));

/** `/api/trends`: the points of the whole CDN, oldest first. */
export const trendsText = ({ points }: Trends): string => JSON.stringify({ stepMs: CDN_STEP_MS, points });

interface ListQuery {
  readonly filter: ChangeFilter;
  readonly words: readonly string[];
  readonly limit: number | null;
}

/** Searches and writes the list while streaming it, so the limits for large responses apply. */
function listReply(
  query: Query,
  log: ChangeLog,
  name: string,
  list: (changes: readonly Change[], limit: number | null) => { count: number; items: readonly unknown[] },
): Reply {
  const parsed = readQuery(query);
  if (typeof parsed === 'string') return textError(400, parsed);
  const { filter, words, limit } = parsed;
  function* pieces(): Generator<string> {
    const changes: Change[] = [];
    for (const [index, change] of findChanges(log, filter).entries()) {
      if (hasWords(change, words)) changes.push(change);
      if (index % SEARCHED_PER_PIECE === 0) yield '';
    }
    const { count, items } = list(changes, limit);
    yield `{"count":${count},"${name}":`;
    yield* coalesced(arrayParts(items, (item) => item));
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
    filter: { only, cache: text('cache'), cachegroup: text('cachegroup'), incident: text('incident') },
    words,
    limit: text('limit') === '' ? null : Number(text('limit')),
  };
}

const TICK_MS = 1000;

/** Adds the parts of the history that no event reports: the trends, and changes of delivery services. */
export class HistoryRecorder {
  readonly #served: Served;
  readonly #timer: NodeJS.Timeout;
  /** Due times on the monotonic clock. */
  readonly #dueMs = { cdn: Number.NEGATIVE_INFINITY, caches: Number.NEGATIVE_INFINITY };

  constructor(served: Served, onFault: (error: unknown) => void) {
    this.#served = served;
    this.#timer = setInterval(() => {
      try {
        this.record(Date.now(), monotonicNow());
      } catch (error) {
        onFault(error);
      }
    }, TICK_MS).unref();
  }

  /** Records what is due. */
  record(nowMs: number, monotonicNowMs: number): void {
    const { cdnHistory, combined, gateClosedReason } = this.#served;
    // A monitor that is starting or cut off does not know the state of the CDN. The trends get a gap.
    if (gateClosedReason() !== null) return;
    cdnHistory.recordServices(combined.deliveryServices, (id) => this.#whyDown(id), nowMs);
    if (monotonicNowMs < this.#dueMs.cdn) return;
    this.#dueMs.cdn = monotonicNowMs + CDN_STEP_MS - TICK_MS / 2;
    const values = sharedValues(this.#served);
    const totals = { kbps: Number(values.bandwidthKbps()), capacityKbps: values.capacityKbps() };
    cdnHistory.trends.addCdnPoint(combined.sorted, totals, nowMs);
    if (monotonicNowMs < this.#dueMs.caches) return;
    this.#dueMs.caches = monotonicNowMs + cacheStepMs(combined.sorted.length) - TICK_MS / 2;
    cdnHistory.trends.addCachePoints(combined.sorted, (cache) => this.#valuesOf(cache), nowMs);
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
      kbps: isPolledLocally(state) ? (vitals?.kbpsOut ?? null) : reportedKbps(this.#served, state),
      loadAverage: vitals?.loadAverage ?? null,
    };
  }
}
