import type { CacheName } from '../../../common/ids.ts';
import { monotonicNow } from '../../../common/time.ts';
import { CacheConnection, type ConnectionOptions } from '../../poll/cache-connection.ts';
import { isNoResponse } from '../../poll/fetch-failure.ts';
import type { PollTarget, Probe } from '../../poll/poll-targets.ts';
import type { IsolationDetector } from './isolation-detector.ts';

export interface ReferencePollsOptions {
  readonly userAgent: string;
  readonly secureContext?: ConnectionOptions['secureContext'];
  readonly isolation: IsolationDetector;
  /** Returns true if a cache is reported as available. Unavailable ones are polled last. */
  readonly isAvailable: (cache: CacheName) => boolean;
}

export interface ReferenceCaches {
  /**
   * This monitor's caches and other caches. One of each pool is polled, because only one may be unreachable.
   */
  readonly pools: readonly (readonly PollTarget[])[];
  readonly accept: string;
  readonly maxBodyBytes: number;
  /** Returns true while any regular poll is in flight. */
  readonly isPolling: () => boolean;
}

/** The maximum number of caches of a pool that are checked to find an available one. */
const MAX_TRIED = 50;

/** Returns at most `MAX_TRIED` targets, spread over the whole list. */
export const sampleOf = (targets: readonly PollTarget[]): readonly PollTarget[] =>
  targets.filter((_, index) => index % Math.ceil(targets.length / MAX_TRIED) === 0);

/**
 * Polls extra caches while a poll waits and no cache answers, so that `IsolationDetector` can test the
 * network.
 */
export class ReferencePolls {
  readonly #options: ReferencePollsOptions;
  readonly #running = new Set<CacheConnection>();
  #caches: ReferenceCaches = { pools: [], accept: '', maxBodyBytes: 0, isPolling: () => false };
  /** The position in each pool. */
  readonly #turns: number[] = [];
  #timer: NodeJS.Timeout | null = null;
  #everyMs: number | null = null;

  constructor(options: ReferencePollsOptions) {
    this.#options = options;
  }

  apply(caches: ReferenceCaches): void {
    this.#caches = caches;
    const { isolation } = this.#options;
    const everyMs = isolation.probeCheckIntervalMs;
    if (everyMs === this.#everyMs) return;
    this.stop();
    this.#everyMs = everyMs;
    if (everyMs === null) return;
    this.#timer = setInterval(() => {
      const { isPolling } = this.#caches;
      if (!isolation.checkSilence(monotonicNow(), isPolling)) return;
      for (const index of this.#caches.pools.keys()) {
        const target = this.#nextOf(index);
        // A monitor that polls nothing tries both families, because it may have no IPv4.
        const probes = target?.probes.slice(0, isPolling() ? 1 : 2) ?? [];
        for (const probe of probes) this.#poll(target, probe);
      }
    }, everyMs);
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
    this.#everyMs = null;
    for (const connection of this.#running) connection.close();
    this.#running.clear();
  }

  /** Returns the next available cache of a pool, or simply the next one if none is available. */
  #nextOf(index: number): PollTarget | undefined {
    const pool = this.#caches.pools[index] ?? [];
    // The start is random, so that monitors poll different caches.
    const first = this.#turns[index] ?? Math.trunc(Math.random() * 1000);
    this.#turns[index] = first + 1;
    for (let tried = 0; tried < Math.min(MAX_TRIED, pool.length); tried++) {
      const target = pool[(first + tried) % pool.length];
      if (target === undefined || !this.#options.isAvailable(target.cache)) continue;
      this.#turns[index] = first + tried + 1;
      return target;
    }
    return pool[first % pool.length];
  }

  #poll(target: PollTarget | undefined, probe: Probe): void {
    if (target === undefined || probe.kind !== 'http') return;
    const { accept, maxBodyBytes } = this.#caches;
    const { userAgent, secureContext, isolation } = this.#options;
    const { fqdn, authorization, timeoutMs } = target;
    const connection = new CacheConnection({
      ...{ url: probe.url, fqdn, authorization, accept, userAgent, timeoutMs, maxBodyBytes, secureContext },
      keepAlive: false,
      idleMs: timeoutMs,
    });
    this.#running.add(connection);
    connection.fetch((outcome) => {
      this.#running.delete(connection);
      connection.close();
      if (outcome.kind === 'answer' || !isNoResponse(outcome.failure))
        isolation.recordProbeResponse(monotonicNow());
    });
  }
}
