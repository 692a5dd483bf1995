import type { DeliveryServiceId } from '../../../common/ids.ts';
import { CDN_STEP_MS, cacheStepMs } from '../../history/trends.ts';
import type { CombinedCache } from '../../peers/combined-states.ts';
import { shownValues } from '../cache-values.ts';
import type { Served } from '../served.ts';
import { usageOf } from '../web-ui/usage.ts';

export const TICK_MS = 1000;

/** Adds the parts of the history that no event reports: trends, uptime, and changes of delivery services. */
export class HistoryRecorder {
  readonly #served: Served;
  /** Due times on the monotonic clock, or null while the monitor is not watching. */
  #dueMs: Record<'uptime' | 'cdn' | 'caches', number> | null = null;

  constructor(served: Served) {
    this.#served = served;
  }

  /** Records what is due. Call it every `TICK_MS`. */
  record(nowMs: number, monotonicNowMs: number): void {
    const { cdnHistory, combined, groups, gateClosedReason, healthIntervalMs } = this.#served;
    // A monitor that is starting or cut off does not know the state of the CDN. The history gets a gap.
    if (gateClosedReason() !== null) {
      cdnHistory.pause();
      this.#dueMs = null;
      return;
    }
    // Traffic is a rate, so the first polls have none.
    const firstPointMs = monotonicNowMs + Math.min(CDN_STEP_MS, 2 * healthIntervalMs());
    this.#dueMs ??= { uptime: monotonicNowMs, cdn: firstPointMs, caches: firstPointMs };
    const dueMs = this.#dueMs;
    const isDue = (part: keyof typeof dueMs, stepMs: number): boolean => {
      if (monotonicNowMs < dueMs[part]) return false;
      dueMs[part] = monotonicNowMs + stepMs - TICK_MS / 2;
      return true;
    };
    const valuesOf = ({ state }: CombinedCache) => shownValues(this.#served, state);
    cdnHistory.watched.watch(nowMs);
    cdnHistory.recordServices(combined.deliveryServices, (id) => this.#whyDown(id), nowMs);
    if (isDue('uptime', CDN_STEP_MS))
      cdnHistory.recordUptime(
        combined,
        (cache) => (groups?.isUnknown(cache.monitored.name) ? null : valuesOf(cache)),
        nowMs,
      );
    if (isDue('cdn', CDN_STEP_MS))
      cdnHistory.trends.addCdnPoint(combined.sorted, usageOf(this.#served), nowMs);
    if (!isDue('caches', cacheStepMs(combined.sorted.length))) return;
    cdnHistory.trends.addCachePoints(combined.sorted, valuesOf, nowMs);
    cdnHistory.expire(combined, nowMs);
  }

  #whyDown(id: DeliveryServiceId): string {
    return this.#served.statistics.services.get(id)?.error || 'no cache is available';
  }
}
