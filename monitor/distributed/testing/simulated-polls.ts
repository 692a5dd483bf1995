import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import type { ParsedPoll } from '../../health/parsed-poll.ts';
import { UNMEASURED } from '../../health/status-text.ts';
import { failedPoll, goodPoll, sampleOf } from '../../health/testing/builders.ts';
import type { Response } from '../../pipeline/poll-review.ts';
import type { SimulatedCache, World, WorldMonitor } from './world.ts';

export interface SimulatedResult {
  readonly result: 'healthy' | 'overloaded' | 'full' | 'error' | 'unmeasured';
  readonly response: Response;
  readonly durationMs: number;
}

const UNHEALTHY = { ...sampleOf(), notAvailable: true };
const SAMPLES = { healthy: sampleOf(), overloaded: UNHEALTHY, full: UNHEALTHY };

export function parsedPoll(
  { name: cache, sample }: SimulatedCache,
  family: Family,
  { result, durationMs }: SimulatedResult,
  endMs: number,
): ParsedPoll {
  const poll = { cache, family, endMs, durationMs };
  if (result === 'error') return failedPoll(poll);
  if (result === 'unmeasured') return failedPoll(poll, `${UNMEASURED}bad HTTP status: 503`);
  return goodPoll(poll, (result === 'healthy' && sample?.()) || SAMPLES[result]);
}

/** Polls one cache as `RetryingConnection` does. A request that meets a silent path is lost for good. */
export class SimulatedConnection {
  readonly #cdn: World;
  readonly #monitor: WorldMonitor;
  readonly #cache: SimulatedCache;
  readonly #family: Family;
  #isOpen = false;

  constructor(cdn: World, monitor: WorldMonitor, cache: SimulatedCache, family: Family) {
    this.#cdn = cdn;
    this.#monitor = monitor;
    this.#cache = cache;
    this.#family = family;
  }

  /** @param retries whether a silent request is retried after half the timeout; a refused one is unless `never`
   *   or `if-silent` */
  fetch(
    retries: 'always' | 'if-open' | 'if-silent' | 'never',
    onRetry: () => void,
    done: (result: SimulatedResult) => void,
  ): void {
    const { timeoutMs, clock } = this.#cdn;
    const startMs = clock.nowMs;
    const hasPayload =
      this.#cache.state === 'hanging' &&
      this.#cdn.pathOf(this.#monitor, this.#cache, this.#family) === 'open';
    const finish = (result: SimulatedResult | null): void => {
      this.#isOpen = result?.response === 'some';
      const durationMs = clock.nowMs - startMs;
      const response = hasPayload ? 'partial' : 'none';
      done(result?.response === 'some' ? result : { result: 'error', response, durationMs });
    };
    const wait = (result: SimulatedResult | null, limitMs: number): void =>
      this.#monitor.after(Math.min(result?.durationMs ?? limitMs, limitMs), () =>
        finish((result?.durationMs ?? 0) > limitMs ? null : result),
      );
    const first = this.#send(this.#isOpen);
    const isRetried =
      retries !== 'never' &&
      (first === null
        ? retries === 'always' || this.#isOpen
        : first.response === 'none' && retries !== 'if-silent');
    if (!isRetried) wait(first, timeoutMs);
    else
      this.#monitor.after(timeoutMs / 2, () => {
        onRetry();
        const second = this.#send(false);
        wait(first === null && second?.response === 'none' ? null : second, timeoutMs / 2);
      });
  }

  /** Returns null if nothing comes back. */
  #send(isOpen: boolean): SimulatedResult | null {
    const { site } = this.#cache;
    const state = this.#cache.state === 'hanging' ? 'silent' : this.#cache.state;
    const path = this.#cdn.pathOf(this.#monitor, this.#cache, this.#family);
    if (path === 'silent' || (state === 'silent' && path !== 'refused')) return null;
    const roundTripMs = this.#cdn.roundTripMs(this.#monitor.group, site);
    if (path === 'refused' || state === 'refusing')
      return { result: 'error', response: 'none', durationMs: roundTripMs };
    const durationMs = (isOpen ? 1 : 2) * roundTripMs + 1 + Math.round(20 * this.#cdn.random());
    const isUsable = path === 'open' && state !== 'silent' && state !== 'erroring';
    if (isUsable && this.#cache.lacksPayload?.(this.#monitor, this.#family))
      return { result: 'unmeasured', response: 'some', durationMs };
    if (isUsable) this.#monitor.answeredMs.set(this.#cache.cachegroup, this.#cdn.clock.nowMs);
    return { result: isUsable ? state : 'error', response: 'some', durationMs };
  }
}
