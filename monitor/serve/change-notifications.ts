import type { IncomingMessage, ServerResponse } from 'node:http';
import { Spacing } from '../../common/spacing.ts';
import { OpenStreams } from './http/open-streams.ts';

/** More than any CDN has. Each monitor costs a connection. */
const MAX_MONITORS = 1000;

/** Changes are batched, so that a mass failure sends one event to each monitor. */
const BATCH_MS = 20;

/** The time between two events. Listeners need no more, and hundreds of writes take milliseconds. */
export const SPACING_MS = 250;

/** After a calm time, this many events need no pause, so that the steps of one verdict do not wait. */
const BURST = 3;

/** CrStates may not show a change this recent yet, so a second event follows. */
const RECENT_MS = 20;

/** Behind a load balancer, another site may listen to one monitor and poll another, which hears of a change later. */
export const SITE_RECENT_MS = 2 * SPACING_MS;

/** The interval at which listeners get the `MonitorNews`. */
export const NEWS_MS = 5000;

/**
 * Serves `/api/verdict-news`: an empty server-sent event whenever CrStates changes. Other monitors then poll
 * CrStates early.
 */
export class ChangeNotifications {
  readonly #streams: OpenStreams;
  readonly #recentMs: number;
  readonly #spacing = new Spacing();
  #next: { readonly timer: NodeJS.Timeout; readonly dueMs: number } | null = null;
  #changedMs = Number.NEGATIVE_INFINITY;

  /** @param recentMs events are repeated until a change is this old */
  constructor(maxMonitors = MAX_MONITORS, recentMs = RECENT_MS) {
    this.#recentMs = recentMs;
    this.#streams = new OpenStreams(maxMonitors, '/publish/CrStates');
  }

  /** Announces a change. Costs nothing while there are no listeners. */
  publish(): void {
    this.#changedMs = performance.now();
    if (this.#streams.size > 0) this.#scheduleSend(BURST);
  }

  /** Sends a line of JSON in the field `news`, which other clients of the stream ignore. */
  sendNews(line: string): void {
    this.#streams.write(`news: ${line}\n\n`);
  }

  /** Starts a stream, or responds 503 if there are too many. */
  answer(request: IncomingMessage, response: ServerResponse): void {
    // Otherwise the response headers would wait for the first change.
    if (this.#streams.begin(request, response)) response.write(': listening\n\n');
  }

  /** Ends all streams. */
  close(): void {
    this.#streams.close();
  }

  #scheduleSend(burst: number): void {
    const nowMs = performance.now();
    const dueMs = Math.max(nowMs + BATCH_MS, this.#spacing.nextMs(SPACING_MS, burst));
    if (this.#next !== null && this.#next.dueMs <= dueMs) return;
    clearTimeout(this.#next?.timer);
    this.#next = { timer: setTimeout(() => this.#send(), dueMs - nowMs).unref(), dueMs };
  }

  #send(): void {
    this.#next = null;
    const nowMs = performance.now();
    this.#spacing.addRun(nowMs, SPACING_MS);
    this.#streams.write('data:\n\n');
    if (nowMs - this.#changedMs < this.#recentMs) this.#scheduleSend(1);
  }
}
