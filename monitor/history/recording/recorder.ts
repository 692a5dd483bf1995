import type { DeliveryServiceId } from '../../../common/ids.ts';
import type { Log } from '../../../common/log.ts';
import type { Usage } from '../../api/web-ui-routes.ts';
import type { NetworkState } from '../../fleet/mode.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { CombinedCache, CombinedStates } from '../../peers/combined-states.ts';
import { Recount } from '../../peers/recount.ts';
import type { Statistics } from '../../stats/statistics.ts';
import type { CacheValues } from '../cache-columns.ts';
import { dateText } from '../causes/texts.ts';
import { TimeWithoutVerdicts } from '../causes/without-verdicts.ts';
import type { CdnHistory } from '../cdn-history.ts';
import type { NewChange } from '../change.ts';
import { CDN_STEP_MS, cacheStepMs } from '../trends.ts';
import { MAX_STEP_MS } from '../watched-time.ts';

export const TICK_MS = 1000;

export interface RecorderSource {
  readonly cdnHistory: CdnHistory;
  readonly states: Pick<CacheStates, 'changeRevision' | 'polledLocally'>;
  readonly combined: CombinedStates;
  readonly statistics: Statistics;
  readonly network: Pick<NetworkState, 'refusal' | 'isUnknown'>;
  readonly monitorName: () => string;
  readonly gateClosedReason: () => string | null;
  /** Returns why routers get no answer, or null if they get one. */
  readonly refusalReason: () => string | null;
  readonly healthIntervalMs: () => number;
  /** Returns the time in which the values of other monitors' caches are replaced, or 0 if there are none. */
  readonly valuesIntervalMs: () => number;
  readonly failedPolls: () => string | null;
  readonly valuesOf: (cache: CombinedCache) => CacheValues;
  readonly usage: () => Usage;
  /** Returns the use of each cachegroup that is at least nearly full. `usage` names only the first few. */
  readonly fullCachegroups: (usage: Usage) => ReadonlyMap<string, number>;
}

/**
 * Adds the parts of the history that no event reports: trends, uptime, full cachegroups, changes of delivery
 * services, and the times without verdicts.
 */
export class HistoryRecorder {
  readonly #source: RecorderSource;
  readonly #log: Log;
  /** Due times on the monotonic clock, or null while the monitor is not watching. */
  #dueMs: Record<'uptime' | 'cdn' | 'caches', number> | null = null;
  /** The next count of unknown time, on the monotonic clock. */
  #unknownDueMs = 0;
  readonly #withoutVerdicts: TimeWithoutVerdicts;
  readonly #recounts: Readonly<Record<'own' | 'uptime' | 'cdn', Recount>>;

  constructor(source: RecorderSource, log: Log) {
    this.#source = source;
    this.#log = log;
    const roundMs = (): number => Math.max(source.healthIntervalMs(), source.valuesIntervalMs());
    this.#recounts = {
      own: new Recount(source, source.healthIntervalMs),
      // The uptime would mistake a longer step for a jump of the clock.
      uptime: new Recount(source, () => Math.min(roundMs(), MAX_STEP_MS - 2 * CDN_STEP_MS)),
      cdn: new Recount(source, roundMs),
    };
    this.#withoutVerdicts = new TimeWithoutVerdicts(
      (entry) => source.cdnHistory.log.add(this.#ownChange(entry)),
      source.failedPolls,
    );
  }

  /** Records what is due. Call it every `TICK_MS`. */
  record(nowMs: number, monotonicNowMs: number): void {
    const { cdnHistory, combined, network, gateClosedReason, refusalReason } = this.#source;
    const [closed, { watched }] = [gateClosedReason() ?? network.refusal, cdnHistory];
    const hasJumped = watched.hasJumped(nowMs);
    if (hasJumped)
      this.#log.warning(
        `the clock jumped from ${dateText(watched.lastMs)} to ${dateText(nowMs)}, or the process was paused; the history keeps all entries with the times that they were given`,
      );
    // A monitor that is starting or cut off does not know the state of the CDN. The history gets a gap.
    if (closed !== null || hasJumped) {
      cdnHistory.pause();
      this.#dueMs = null;
      for (const recount of Object.values(this.#recounts)) recount.reset();
    } else this.#watch(nowMs, monotonicNowMs);
    this.#withoutVerdicts.record(refusalReason(), nowMs, monotonicNowMs);
    const { unwritten } = this.#withoutVerdicts;
    cdnHistory.unloggedRefusal = unwritten && this.#ownChange(unwritten);
    if (closed === null || !this.#withoutVerdicts.isOngoing || monotonicNowMs < this.#unknownDueMs) return;
    this.#unknownDueMs = monotonicNowMs + CDN_STEP_MS;
    cdnHistory.recordUptime(combined, () => null, nowMs);
  }

  #watch(nowMs: number, monotonicNowMs: number): void {
    const { cdnHistory, combined, healthIntervalMs, valuesOf } = this.#source;
    this.#unknownDueMs = 0;
    // Traffic is a rate, so the first polls have none.
    const firstPointMs = monotonicNowMs + Math.min(CDN_STEP_MS, 2 * healthIntervalMs());
    this.#dueMs ??= { uptime: monotonicNowMs, cdn: firstPointMs, caches: firstPointMs };
    const dueMs = this.#dueMs;
    const isDue = (part: keyof typeof dueMs, stepMs: number): boolean => {
      if (monotonicNowMs < dueMs[part]) return false;
      dueMs[part] = monotonicNowMs + stepMs - TICK_MS / 2;
      return true;
    };
    cdnHistory.watched.watch(nowMs);
    cdnHistory.recordServices(combined.deliveryServices, (id) => this.#whyDown(id), nowMs);
    if (isDue('uptime', CDN_STEP_MS)) this.#recordUptime(nowMs, monotonicNowMs);
    if (isDue('cdn', CDN_STEP_MS)) this.#recordUsage(nowMs, monotonicNowMs);
    if (!isDue('caches', cacheStepMs(combined.sorted.length))) return;
    cdnHistory.trends.addCachePoints(combined.sorted, valuesOf, nowMs);
    cdnHistory.expire(combined, nowMs);
  }

  #recordUsage(nowMs: number, monotonicNowMs: number): void {
    const { cdnHistory, combined, usage, fullCachegroups } = this.#source;
    const current = this.#recounts.cdn.isDue(monotonicNowMs) ? usage() : undefined;
    if (current === undefined) cdnHistory.trends.repeatCdnPoint(nowMs);
    else cdnHistory.trends.addCdnPoint(combined.sorted, current, nowMs);
    cdnHistory.periods.full.record(nowMs, current && fullCachegroups(current));
  }

  /** The caches that this monitor polls may have new peaks sooner than the others. */
  #recordUptime(nowMs: number, monotonicNowMs: number): void {
    const { cdnHistory, states, combined, network, valuesOf } = this.#source;
    const isOwnDue = this.#recounts.own.isDue(monotonicNowMs);
    const isAllDue = this.#recounts.uptime.isDue(monotonicNowMs);
    if (!isOwnDue && !isAllDue) return;
    const sorted = isAllDue
      ? combined.sorted
      : states.polledLocally.flatMap(({ monitored }) => combined.get(monitored.name) ?? []);
    const unconfirmed = new Map<string, number>();
    const knownValues = (cache: CombinedCache): CacheValues | null => {
      if (!network.isUnknown(cache.monitored.name)) return valuesOf(cache);
      const { cachegroup, status } = cache.monitored.server;
      if (status === 'REPORTED') unconfirmed.set(cachegroup, (unconfirmed.get(cachegroup) ?? 0) + 1);
      // It may be confirmed again without a new verdict.
      this.#recounts.uptime.reset();
      return null;
    };
    cdnHistory.recordUptime({ sorted, get: (name) => combined.get(name) }, knownValues, nowMs);
    cdnHistory.periods.unconfirmed.record(nowMs, unconfirmed);
  }

  #ownChange(entry: Pick<NewChange, 'timeMs' | 'kind' | 'reason'>): NewChange {
    return { ...entry, subject: 'monitor', name: this.#source.monitorName(), cachegroup: null };
  }

  #whyDown(id: DeliveryServiceId): string {
    return this.#source.statistics.services.get(id)?.error || 'no cache is available';
  }
}
