import { cacheName, type DeliveryServiceId } from '../../../common/ids.ts';
import { monotonicNow } from '../../../common/monotonic-clock.ts';
import { Slicer } from '../../../common/slicer.ts';
import type { Work } from '../../../common/work.ts';
import type { ChangeLog } from '../../history/change-log.ts';
import { type ChangeFilter, findChanges, incidentsOf } from '../../history/incidents.ts';
import { type CacheValues, CDN_STEP_MS, cacheStepMs, type Trends } from '../../history/trends.ts';
import type { CombinedCache } from '../../peers/combined-states.ts';
import { newestVitals } from '../cache-statuses.ts';
import { arrayParts, gathered } from '../http/pieces.ts';
import { json, type Reply, refusal } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import type { Served } from '../served.ts';
import { kbpsElsewhere, sharedFigures, totalsOf } from '../totals.ts';

const USUAL_INCIDENTS = 100;
const MOST_INCIDENTS = 2000;
const MOST_WORDS = 20;

const onlyValues: readonly ChangeFilter['only'][] = ['', 'down', 'disputes', 'all'];

/** `/api/incidents`: the latest incidents that pass the filter of the query, newest first. */
export const incidentsReply = (query: Query, log: ChangeLog): Reply =>
  listReply(query, 'incidents', function* ({ filter, limit }) {
    const changes = yield* findChanges(log, filter);
    const { count, incidents } = yield* incidentsOf(
      changes,
      Math.min(limit ?? USUAL_INCIDENTS, MOST_INCIDENTS),
    );
    return { count, items: incidents };
  });

/** The body of `/api/incidents` without parameters. Every open page requests it. */
export function* latestIncidents(log: ChangeLog): Work<Buffer> {
  const { count, incidents } = yield* incidentsOf(log.changes.toReversed(), USUAL_INCIDENTS);
  return Buffer.from(JSON.stringify({ count, incidents }));
}

/** `/api/changes`: the single changes that pass the filter of the query, newest first. */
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

/** The list is found and written while it is sent, under the limits for large answers. */
function listReply(
  query: Query,
  name: string,
  find: (asked: ListQuery) => Work<{ count: number; items: readonly unknown[] }>,
): Reply {
  const asked = readQuery(query);
  if (typeof asked === 'string') return refusal(400, asked);
  const work = find(asked);
  function* pieces(): Generator<string> {
    let step = work.next();
    for (; step.done !== true; step = work.next()) yield '';
    yield `{"count":${step.value.count},"${name}":`;
    yield* gathered(arrayParts(step.value.items, (item) => item));
    yield '}';
  }
  return json({ pieces: pieces() });
}

/** @returns a string if the query is wrong: what is wrong */
function readQuery(query: Query): ListQuery | string {
  const text = (key: string): string => query.get(key)?.[0] ?? '';
  const only = onlyValues.find((value) => value === text('only'));
  if (only === undefined) return '"only" must be "down", "disputes" or "all"';
  if (!/^\d*$/.test(text('limit'))) return '"limit" must be a whole number';
  const words = text('q').toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length > MOST_WORDS) return `"q" must have ${MOST_WORDS} words at most`;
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
  /** By the steady clock. */
  readonly #dueMs = { cdn: Number.NEGATIVE_INFINITY, caches: Number.NEGATIVE_INFINITY };

  constructor(served: Served, onFault: (error: unknown) => void) {
    this.#served = served;
    this.#timer = setInterval(() => {
      if (this.#slicer.size === 0) this.#slicer.run(this.record(Date.now(), monotonicNow())).catch(onFault);
    }, TICK_MS).unref();
  }

  /** Records what is due. */
  *record(nowMs: number, steadyNowMs: number): Work {
    const { cdnHistory, combined, closedBecause } = this.#served;
    // A monitor that is starting or cut off does not know the state of the CDN. The trends get a gap.
    if (closedBecause() !== null) return;
    yield* cdnHistory.followServices(combined.deliveryServices, (id) => this.#whyDown(id), nowMs);
    if (steadyNowMs < this.#dueMs.cdn) return;
    this.#dueMs.cdn = steadyNowMs + CDN_STEP_MS - TICK_MS / 2;
    yield* cdnHistory.trends.sampleCdn(combined.sorted, yield* totalsOf(sharedFigures(this.#served)), nowMs);
    if (steadyNowMs < this.#dueMs.caches) return;
    this.#dueMs.caches = steadyNowMs + cacheStepMs(combined.sorted.length) - TICK_MS / 2;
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
    const vitals = newestVitals(state);
    return {
      kbps: state.isDirect ? (vitals?.kbpsOut ?? null) : kbpsElsewhere(this.#served, state),
      loadAverage: vitals?.loadAverage ?? null,
    };
  }
}
