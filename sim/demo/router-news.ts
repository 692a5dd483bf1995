import type { CachegroupName, CacheName } from '../../common/ids.ts';
import type { CachegroupTraffic } from '../router/traffic-model.ts';

/** One line covers this much time. */
const PERIOD_MS = 15_000;
/** A smaller change of the carried share, in percentage points, is not worth a line. */
const MIN_CHANGE = 5;

interface Period {
  readonly start: CachegroupTraffic;
  readonly startMs: number;
  /** The numbers of available caches that were seen. */
  readonly available: Set<number>;
  isProtected: boolean;
}

/** Sums up what a router sees, and leaves out what it has just said. */
export class RouterNews {
  readonly #statusOf: (cache: CacheName) => string;
  readonly #periods = new Map<CachegroupName, Period>();
  readonly #printed = new Map<CachegroupName, { readonly state: string; readonly share: number }>();

  constructor(statusOf: (cache: CacheName) => string) {
    this.#statusOf = statusOf;
  }

  /** Starts new periods, so that no line mixes the times before and after a step. */
  restart(): void {
    this.#periods.clear();
  }

  /** Returns a line at the end of a period that differs from the last one printed. */
  about(traffic: CachegroupTraffic, nowMs: number): string[] {
    const { cachegroup, caches, carriedBits, demandBits } = traffic;
    const period = this.#periods.get(cachegroup) ?? {
      start: traffic,
      startMs: nowMs,
      available: new Set(),
      isProtected: false,
    };
    this.#periods.set(cachegroup, period);
    period.available.add(caches.filter(({ isAvailable }) => isAvailable).length);
    period.isProtected ||= caches.some(({ name }) => this.#statusOf(name).includes('kept available'));
    if (nowMs - period.startMs < PERIOD_MS) return [];
    this.#periods.delete(cachegroup);
    const range = new Set([Math.min(...period.available), Math.max(...period.available)]);
    const kept = period.isProtected ? ' (overloaded ones are kept in service)' : '';
    const state = `${[...range].join(' to ')} of ${caches.length} caches available${kept}`;
    const share = percent(carriedBits - period.start.carriedBits, demandBits - period.start.demandBits);
    const last = this.#printed.get(cachegroup);
    if (last?.state === state && Math.abs(last.share - share) < MIN_CHANGE) return [];
    this.#printed.set(cachegroup, { state, share });
    return [`${cachegroup}: ${state}, ${share} % of the demand carried`];
  }

  summary({ cachegroup, caches, carriedBits, demandBits }: CachegroupTraffic): string {
    const changes = caches.reduce((sum, cache) => sum + cache.changes, 0);
    return `${cachegroup}: ${percent(carriedBits, demandBits)} % of the demand carried, ${changes} state ${changes === 1 ? 'change' : 'changes'}`;
  }
}

const percent = (part: number, whole: number): number => (whole > 0 ? Math.round((100 * part) / whole) : 100);
