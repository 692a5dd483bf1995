import { type PollChanges, pollSettingsHash } from './poll-changes.ts';
import type { TrialFailure } from './shrink-guard.ts';

/** `silent`: no cache answers with either settings. `pending`: there is no result yet. */
export type TrialResult = TrialFailure | 'passed' | 'silent' | 'pending';

/** Tries the new poll settings of a snapshot. Monitors poll a sample; the operator asks the monitors. */
export type Trial = (changes: PollChanges, signal: AbortSignal) => Promise<TrialResult>;

/** The latest poll settings that a process has tried or uses. */
export interface TriedSettings {
  /** See `pollSettingsHash`. */
  readonly hash: string;
  /** Null if they may be used. */
  readonly failure: TrialFailure | null;
}

/** The trials since the last snapshot was accepted. Only one runs at a time. */
export class PollTrials {
  #last: TriedSettings | null = null;
  #running: Promise<void> | null = null;

  /** Null until a trial has had a result. */
  get last(): TriedSettings | null {
    return this.#last;
  }

  /** Returns true if the settings of these changes have passed. */
  hasPassed({ fresh }: PollChanges): boolean {
    return this.#last?.failure === null && this.#last.hash === pollSettingsHash(fresh);
  }

  /** Starts a trial unless one is running, and resolves when that has ended. */
  run(changes: PollChanges, trial: Trial, signal: AbortSignal): Promise<void> {
    this.#running ??= trial(changes, signal)
      .then((result) => {
        if (result === 'pending' || signal.aborted) return;
        // An outage of the caches must not release settings that have failed.
        const before = result === 'silent' ? (this.#last?.failure ?? null) : null;
        const failure = typeof result === 'string' ? before : result;
        this.#last = { hash: pollSettingsHash(changes.fresh), failure };
      })
      .finally(() => {
        this.#running = null;
      });
    return this.#running;
  }
}
