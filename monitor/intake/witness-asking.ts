import type { CacheName } from '../../common/ids.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import type { IsolationDetector } from '../health/isolation-detector.ts';
import { CacheConnection, type ConnectionOptions } from '../poll/cache-connection.ts';
import { isSilence } from '../poll/fetch-failure.ts';
import type { PollTarget, Probe } from '../poll/poll-targets.ts';

export interface WitnessAskingOptions {
  readonly userAgent: string;
  readonly secureContext?: ConnectionOptions['secureContext'];
  readonly contact: IsolationDetector;
  /** Whether any poll is under way. */
  readonly isPolling: () => boolean;
  /** Whether a cache is reported as available; unavailable ones are asked last. */
  readonly isAvailable: (cache: CacheName) => boolean;
}

/** Which caches to ask, and how. */
export interface Witnesses {
  /** Caches that are polled here, and others. One of each is asked: perhaps only one circle is cut off. */
  readonly circles: readonly (readonly PollTarget[])[];
  readonly accept: string;
  readonly maxBodyBytes: number;
}

/** At most this many caches of a circle are checked to find one that is available. */
const MOST_TRIED = 50;

/** At most `MOST_TRIED` targets, spread over the whole list. */
export const someOf = (targets: readonly PollTarget[]): readonly PollTarget[] =>
  targets.filter((_, index) => index % Math.ceil(targets.length / MOST_TRIED) === 0);

/** Sends extra polls while a poll waits and no cache answers: `Contact` says when and why. */
export class WitnessAsking {
  readonly #options: WitnessAskingOptions;
  readonly #running = new Set<CacheConnection>();
  #witnesses: Witnesses = { circles: [], accept: '', maxBodyBytes: 0 };
  /** How many of each circle were asked or skipped. */
  readonly #turns: number[] = [];
  #timer: NodeJS.Timeout | null = null;
  #everyMs: number | null = null;

  constructor(options: WitnessAskingOptions) {
    this.#options = options;
  }

  apply(witnesses: Witnesses): void {
    this.#witnesses = witnesses;
    const { contact, isPolling } = this.#options;
    const everyMs = contact.lookEveryMs;
    if (everyMs === this.#everyMs) return;
    this.stop();
    this.#everyMs = everyMs;
    if (everyMs === null) return;
    this.#timer = setInterval(() => {
      if (!contact.needsWitness(monotonicNow(), isPolling)) return;
      for (const number of this.#witnesses.circles.keys()) {
        const target = this.#nextOf(number);
        // A monitor that polls nothing tries both families, because it may have no IPv4.
        const probes = target?.probes.slice(0, isPolling() ? 1 : 2) ?? [];
        for (const probe of probes) this.#ask(target, probe);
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

  /** The next available cache; if there is none, the next cache. */
  #nextOf(number: number): PollTarget | undefined {
    const circle = this.#witnesses.circles[number] ?? [];
    // A random start, so that monitors ask different caches.
    const first = this.#turns[number] ?? Math.trunc(Math.random() * 1000);
    this.#turns[number] = first + 1;
    for (let tried = 0; tried < Math.min(MOST_TRIED, circle.length); tried++) {
      const target = circle[(first + tried) % circle.length];
      if (target === undefined || !this.#options.isAvailable(target.cache)) continue;
      this.#turns[number] = first + tried + 1;
      return target;
    }
    return circle[first % circle.length];
  }

  #ask(target: PollTarget | undefined, probe: Probe): void {
    if (target === undefined || probe.kind !== 'http') return;
    const { accept, maxBodyBytes } = this.#witnesses;
    const { userAgent, secureContext, contact } = this.#options;
    const { fqdn, timeoutMs } = target;
    const connection = new CacheConnection({
      ...{ url: probe.url, fqdn, accept, userAgent, timeoutMs, maxBodyBytes, secureContext },
      keepAlive: false,
      idleMs: timeoutMs,
    });
    this.#running.add(connection);
    connection.fetch((outcome) => {
      this.#running.delete(connection);
      connection.close();
      if (outcome.kind === 'answer' || !isSilence(outcome.failure)) contact.witnessHeard(monotonicNow());
    });
  }
}
