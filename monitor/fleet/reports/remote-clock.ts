import { NEVER } from '../verdicts/timing.ts';

/** Two clocks drift apart by less than this share of the time. */
const MAX_DRIFT = 0.001;

/**
 * Dates the reports of one monitor. On a busy one a request waits for seconds, so by the time of the request its
 * failures would seem older than the answers before them. Earlier, quicker requests show how its clock relates to this one.
 */
export class RemoteClock {
  #last = { remoteMs: 0, localMs: NEVER };

  /** Returns the earliest local time at which the monitor can have written a report, whose own time is `remoteMs`. */
  date(remoteMs: number, sentMs: number, arrivedMs: number): number {
    const passedMs = remoteMs - this.#last.remoteMs;
    const boundMs = this.#last.localMs + passedMs - MAX_DRIFT * Math.abs(passedMs);
    // After a restart, the other clock may be anywhere.
    const localMs = boundMs > arrivedMs ? sentMs : Math.max(sentMs, boundMs);
    this.#last = { remoteMs, localMs };
    return localMs;
  }
}
