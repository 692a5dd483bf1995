import type { Length, Stage } from './stage.ts';

/** The unavoidable request failures: those sent to a monitor that has just died. */
export interface Allowed {
  /** Share of the requests that may get no answer, 0 to 1. */
  readonly share: number;
  /** The time after the start of the fault in which failures are allowed. */
  readonly withinMs: number;
}

export const noFailures: Allowed = { share: 0, withinMs: 0 };

/** A disruption of the monitors, the operator, Traffic Ops or the cluster. */
export interface Fault {
  readonly name: string;
  /** Describes the fault and its recovery for the report. Empty if it only repeats another fault. */
  readonly about: string;
  /** Monitors stop during the fault, so the others must connect to them again. */
  readonly stopsMonitors?: true;
  /** Restricts the fault to the short or the full run. */
  readonly only?: Length;
  /** Injects the fault and reverts it, even after an error. Returns the failures that are allowed. */
  run(stage: Stage, length: Length): Promise<Allowed>;
}
