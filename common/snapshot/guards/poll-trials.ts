import { type PollChanges, pollSettingsHash } from './poll-changes.ts';
import type { TrialFailure } from './shrink-guard.ts';

/** `pending`: there is no result yet. */
export type TrialResult = TrialFailure | 'passed' | 'pending';

/**
 * Tries the new poll settings of a snapshot. Monitors poll samples and share the results; the operator asks them.
 *
 * @param signal is aborted when a snapshot is accepted, or the feed stops
 */
export type Trial = (changes: PollChanges, signal: AbortSignal) => Promise<TrialResult>;

/** The latest poll settings that a process has tried or uses. */
export interface TriedSettings {
  /** See `pollSettingsHash`. */
  readonly hash: string;
  /** Null if they may be used. */
  readonly failure: TrialFailure | null;
}

/** The trials since the last snapshot was accepted. The same settings have only one at a time. */
export class PollTrials {
  #last: TriedSettings | null = null;
  #running: { readonly hash: string; readonly ended: Promise<void> } | null = null;
  #abort: AbortController | null = null;

  /** Null until a trial has had a result. */
  get last(): TriedSettings | null {
    return this.#last;
  }

  /** Returns the latest result for the settings of these changes. */
  resultOf({ fresh }: PollChanges): TrialResult {
    return this.#last?.hash === pollSettingsHash(fresh) ? (this.#last.failure ?? 'passed') : 'pending';
  }

  /** Starts a trial unless one is running for these settings, and resolves when that has ended. */
  run(changes: PollChanges, trial: Trial): Promise<void> {
    const hash = pollSettingsHash(changes.fresh);
    if (this.#running?.hash === hash) return this.#running.ended;
    this.#abort ??= new AbortController();
    const isCurrent = (): boolean => this.#running?.ended === ended;
    const ended: Promise<void> = trial(changes, this.#abort.signal)
      .then((result) => {
        if (result !== 'pending' && isCurrent())
          this.#last = { hash, failure: result === 'passed' ? null : result };
      })
      .finally(() => {
        if (isCurrent()) this.#running = null;
      });
    this.#running = { hash, ended };
    return ended;
  }

  /** Ends the running trial, and forgets the last result. */
  reset(): void {
    this.#abort?.abort();
    this.#last = this.#running = this.#abort = null;
  }
}
