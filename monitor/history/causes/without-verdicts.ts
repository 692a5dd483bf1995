import type { NewChange } from '../change.ts';
import { durationText } from './texts.ts';

/** A start that takes longer than this counts as a time without verdicts. */
const NORMAL_START_MS = 15_000;

/** An entry waits this long for polls that have not timed out yet. */
const POLL_WAIT_MS = 15_000;

type Entry = Pick<NewChange, 'timeMs' | 'kind' | 'reason'>;

/** Writes the timeline's entries about the times in which a running monitor has no verdicts for routers. */
export class TimeWithoutVerdicts {
  readonly #add: (entry: Entry) => void;
  readonly #failedPolls: () => string | null;
  /** The monotonic time from which the monitor should have verdicts, or null before the first `record`. */
  #expectedMs: number | null = null;
  /** `fromMs` is monotonic. `entry` is null once it is written. */
  #current: { readonly fromMs: number; entry: Entry | null } | null = null;

  /** @param failedPolls returns what the monitor's polls return, if all of them fail */
  constructor(add: (entry: Entry) => void, failedPolls: () => string | null) {
    this.#add = add;
    this.#failedPolls = failedPolls;
  }

  get isOngoing(): boolean {
    return this.#current !== null;
  }

  /** The entry that still waits for the polls, if any. */
  get unwritten(): Entry | null {
    return this.#current?.entry ?? null;
  }

  /** @param problem the reason why routers get no verdicts, or null if they do */
  record(problem: string | null, nowMs: number, monotonicNowMs: number): void {
    this.#expectedMs ??= monotonicNowMs + NORMAL_START_MS;
    if (problem === null) this.#expectedMs = monotonicNowMs;
    else if (monotonicNowMs >= this.#expectedMs)
      this.#current ??= {
        fromMs: monotonicNowMs,
        entry: { timeMs: nowMs, kind: 'no-verdicts', reason: problem },
      };
    const current = this.#current;
    if (current === null) return;
    const [{ entry }, lastedMs] = [current, monotonicNowMs - current.fromMs];
    const polls = entry && this.#failedPolls();
    if (entry !== null && (polls !== null || problem === null || lastedMs >= POLL_WAIT_MS)) {
      this.#add(polls === null ? entry : { ...entry, reason: `${polls}; ${entry.reason}` });
      current.entry = null;
    }
    if (problem !== null) return;
    this.#add({ timeMs: nowMs, kind: 'resumed', reason: `after ${durationText(lastedMs)} without verdicts` });
    this.#current = null;
  }
}
