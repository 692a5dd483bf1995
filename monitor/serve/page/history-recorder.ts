import { cacheName, type DeliveryServiceId } from '../../../common/ids.ts';
import { monotonicNow } from '../../../common/monotonic-clock.ts';
import { Slicer } from '../../../common/slicer.ts';
import type { Work } from '../../../common/work.ts';
import { type CacheValues, CDN_STEP_MS, cacheStepMs } from '../../history/trends.ts';
import type { CombinedCache } from '../../peers/combined-states.ts';
import { newestVitals } from '../newest-vitals.ts';
import type { Served } from '../served.ts';
import { kbpsElsewhere, sharedFigures, totalsOf } from './shared-figures.ts';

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
