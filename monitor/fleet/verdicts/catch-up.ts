import { NEVER } from './observation.ts';
import type { VerdictRules } from './timing.ts';

/** Returns true if a wait for checks that began by this time still keeps a last state. */
export type AwaitsChecks = (beganByMs: number) => boolean;

/** After an outage of its network, a monitor serves no verdicts until it has asked all its caches and all groups again. */
export class CatchUp {
  readonly #awaitsChecks: AwaitsChecks;
  #untilMs = NEVER;

  constructor(awaitsChecks: AwaitsChecks) {
    this.#awaitsChecks = awaitsChecks;
  }

  restart(rules: Pick<VerdictRules, 'intervalMs' | 'peerIntervalMs'>, nowMs: number): void {
    this.#untilMs = nowMs + rules.intervalMs + Math.min(rules.peerIntervalMs, rules.intervalMs);
  }

  /** It also waits for the checks of last states, which may be from before the outage. Once over, it stays over. */
  isRunning(nowMs: number): boolean {
    const untilMs = this.#untilMs;
    if (untilMs > NEVER && nowMs >= untilMs && !this.#awaitsChecks(untilMs)) this.#untilMs = NEVER;
    return this.#untilMs > NEVER;
  }
}
