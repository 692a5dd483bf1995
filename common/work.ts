/**
 * A computation that can pause at each `yield`; a `Slicer` decides when it does. It is only for input whose size
 * outsiders control: large cache payloads and large responses. A step should take about a millisecond.
 */
export type Work<Result = void> = Generator<void, Result, void>;

/** Runs the work to completion without pausing. */
export function finish<Result>(work: Work<Result>): Result {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}

/** Wraps a short action as `Work`. */
// biome-ignore lint/correctness/useYield: it has a single step
export function* oneStep<Result>(action: () => Result): Work<Result> {
  return action();
}

/** The number of items that a cheap loop handles between two yields. */
export const STEP_ITEMS = 256;
