/** Shorter failures are not reported. */
const LASTING_MS = 60_000;

/**
 * Reports a failure to other programs once it has lasted for a minute. They act on each change, so the text changes
 * at most once a minute, even if each attempt fails for another reason.
 */
export class LastingProblem {
  #failingSinceMs: number | null = null;
  #reported: { readonly text: string; readonly atMs: number } | null = null;

  /** The reported problem, or null if there is none. */
  get text(): string | null {
    return this.#reported?.text ?? null;
  }

  /** @param problem the error of the last attempt, or null if it succeeded */
  observe(problem: string | null, nowMs: number): void {
    if (problem === null) {
      this.#failingSinceMs = null;
      this.#reported = null;
      return;
    }
    this.#failingSinceMs ??= nowMs;
    // Use the absolute value, because the system clock may be set back.
    const sinceMs = this.#reported?.atMs ?? this.#failingSinceMs;
    if (Math.abs(nowMs - sinceMs) >= LASTING_MS) this.#reported = { text: problem, atMs: nowMs };
  }
}
