import type { CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { PollerName } from '../health/parsed-poll.ts';

/** The interval at which a warning about the same cache and topic is repeated. */
const WARN_AGAIN_MS = 3_600_000;
const MAX_WARNINGS_A_MINUTE = 100;

/** Warns of caches whose answers are too large, without flooding the log. */
export class AnswerWarnings {
  readonly #onWarning: (message: string) => void;
  readonly #warnedMs = new Map<CacheName, Map<string, number>>();
  #minute = { startMs: Number.NEGATIVE_INFINITY, warnings: 0 };

  constructor(onWarning: (message: string) => void) {
    this.#onWarning = onWarning;
  }

  /**
   * Logs a poll that failed because of its size. `isEvicted` means that all bodies together were too
   * large.
   */
  warnOfSize(cache: CacheName, poller: PollerName, reason: string, isEvicted: boolean, nowMs: number): void {
    const hint = isEvicted
      ? '; if this affects many caches, the monitor needs more CPU or longer intervals'
      : '';
    this.warn(cache, `${poller} size`, `a ${poller} poll failed: ${reason}${hint}`, nowMs);
  }

  /** Logs a problem with the answers of a cache, unless the same topic was logged recently. */
  warn(cache: CacheName, topic: string, problem: string, nowMs: number): void {
    const warned = this.#warnedMs.get(cache) ?? new Map<string, number>();
    if (nowMs - (warned.get(topic) ?? Number.NEGATIVE_INFINITY) < WARN_AGAIN_MS) return;
    if (nowMs - this.#minute.startMs >= 60_000) this.#minute = { startMs: nowMs, warnings: 0 };
    if (this.#minute.warnings++ >= MAX_WARNINGS_A_MINUTE) return;
    this.#warnedMs.set(cache, warned.set(topic, nowMs));
    this.#onWarning(`cache ${cache}: ${problem}; check what its statistics plugin reports`);
  }

  /** Forgets all other caches. */
  keepOnly(caches: ReadonlySet<CacheName>): void {
    keepOnly(this.#warnedMs, caches);
  }
}
