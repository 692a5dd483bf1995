import { monotonicNow } from '../../../common/time.ts';
import type { MonitorStarts } from '../causes/monitor-starts.ts';
import { RouterActivity } from '../router-activity.ts';

/**
 * What monitors pass on to each other only for the person on call: the last request of a router, and clean stops.
 * It travels in `/api/verdict-news`, and has no effect on verdicts.
 */
export class MonitorNews {
  readonly routers: RouterActivity;
  readonly #starts: MonitorStarts;

  constructor(self: () => string, starts: MonitorStarts) {
    this.routers = new RouterActivity(self);
    this.#starts = starts;
  }

  /** Returns a line of JSON, or null if there is no news. */
  write(): string | null {
    const [router, stops] = [this.routers.row(monotonicNow()), this.#starts.stopRows(Date.now())];
    return router === null && stops.length === 0 ? null : JSON.stringify({ router, stops });
  }

  /** Takes the parsed line of another monitor. It ignores what it does not understand. */
  readonly read = (news: unknown): void => {
    const { router, stops } = Object(news);
    this.routers.receive(router, monotonicNow());
    this.#starts.receiveStops(stops, Date.now());
  };
}
