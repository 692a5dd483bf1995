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
  /** Due times on the monotonic clock. */
  readonly #dueMs = { cdn: Number.NEGATIVE_INFINITY, caches: Number.NEGATIVE_INFINITY };

  constructor(served: Served) {
    this.#served = served;
  }

  /** Records what is due. Call it every `TICK_MS`. */
  record(nowMs: number, monotonicNowMs: number): void {
    const { cdnHistory, combined, gateClosedReason } = this.#served;
    // A monitor that is starting or cut off does not know the state of the CDN. The history gets a gap.
    if (gateClosedReason() !== null) {
      cdnHistory.pause();
      this.#dueMs.cdn = Number.NEGATIVE_INFINITY;
      return;
    }
    cdnHistory.watched.watch(nowMs);
    cdnHistory.recordServices(combined.deliveryServices, (id) => this.#whyDown(id), nowMs);
    if (monotonicNowMs < this.#dueMs.cdn) return;
    this.#dueMs.cdn = monotonicNowMs + CDN_STEP_MS - TICK_MS / 2;
    const valuesOf = ({ state }: CombinedCache) => shownValues(this.#served, state);
    cdnHistory.trends.addCdnPoint(combined.sorted, usageOf(this.#served), nowMs);
    cdnHistory.recordUptime(combined, valuesOf, nowMs);
    if (monotonicNowMs < this.#dueMs.caches) return;
    this.#dueMs.caches = monotonicNowMs + cacheStepMs(combined.sorted.length) - TICK_MS / 2;
    cdnHistory.trends.addCachePoints(combined.sorted, valuesOf, nowMs);
    cdnHistory.expire(combined, nowMs);
  }

  #whyDown(id: DeliveryServiceId): string {
    return this.#served.statistics.services.get(id)?.error || 'no cache is available';
  }
}
