import type { IncomingMessage, ServerResponse } from 'node:http';
import type { MonitorEvent } from '../api/shared-schemas.ts';
import type { NumberedEvent } from '../health/events.ts';
import { explain } from '../health/explain.ts';
import { described } from '../health/findings.ts';
import { statusText } from '../health/status-text.ts';
import { OpenStreams } from './http/open-streams.ts';
import { parseQuery, queryOf } from './http/url.ts';

/** Writes `/publish/EventLog`. */
export const eventLog = (newestFirst: readonly NumberedEvent[]): string =>
  JSON.stringify({ events: newestFirst.map(eventRecord) });

/** Returns an event in its published form, with the time in whole seconds. */
const eventRecord = (event: NumberedEvent): MonitorEvent => ({
  time: Math.floor(event.timeMs / 1000),
  index: event.index,
  description: event.description,
  name: event.name,
  hostname: event.name,
  type: event.type,
  isAvailable: event.isAvailable,
  ipv4Available: event.ipv4Available,
  ipv6Available: event.ipv6Available,
});

function withCause(event: NumberedEvent): MonitorEvent {
  const { cause = described(event.description) } = event;
  return { ...eventRecord(event), reason: statusText({ cause }), cause: explain(cause) };
}

/** Enough for any team. Each listener costs a connection and one write for each burst of events. */
export const MAX_LISTENERS = 64;

/** The maximum number of past events that a new listener gets. */
const MAX_REPLAYED = 500;

/** Events are batched, so that a mass failure causes one write per listener instead of thousands. */
const BATCH_MS = 20;

/** The delay before a browser reconnects. */
const RETRY_MS = 2000;

/** The part of the event log that the stream reads. */
export interface EventSource {
  readonly newestFirst: readonly NumberedEvent[];
}

/**
 * Serves `/api/events`: the event log as server-sent events. A client that reconnects with its last event id
 * (`Last-Event-ID` or `after=ID`) gets what it missed; any other client gets the latest events.
 */
export class EventStream {
  readonly #log: EventSource;
  /** Identifies this run of the process, because event numbers restart with each run. */
  readonly #boot: string;
  readonly #streams = new OpenStreams(MAX_LISTENERS, '/publish/EventLog');
  #pending: NumberedEvent[] = [];

  constructor(log: EventSource, boot: string) {
    this.#log = log;
    this.#boot = boot;
  }

  /** Sends the event to all listeners. Costs nothing while there are none. */
  publish(event: NumberedEvent): void {
    if (this.#streams.size === 0) return;
    if (this.#pending.length === 0) setTimeout(() => this.#flush(), BATCH_MS).unref();
    this.#pending.push(event);
  }

  /** Starts a stream, or responds 503 if there are too many. */
  answer(request: IncomingMessage, response: ServerResponse): void {
    // Pending events are already in the log. Flush first, so that the new listener does not get them twice.
    this.#flush();
    if (!this.#streams.begin(request, response)) return;
    const missed = this.#missedSince(lastSeen(request)).slice(0, MAX_REPLAYED).toReversed();
    response.write(`retry: ${RETRY_MS}\n\n${this.#textOf(missed)}`);
  }

  /** Ends all streams. */
  close(): void {
    this.#flush();
    this.#streams.close();
  }

  get listeners(): number {
    return this.#streams.size;
  }

  #flush(): void {
    if (this.#pending.length === 0) return;
    const text = this.#textOf(this.#pending);
    this.#pending = [];
    this.#streams.write(text);
  }

  /** Newest first. */
  #missedSince(id: string | null): readonly NumberedEvent[] {
    const { newestFirst } = this.#log;
    const [boot, index] = id?.split('-') ?? [];
    if (boot !== this.#boot || index === undefined) return newestFirst;
    const end = newestFirst.findIndex((event) => event.index <= Number(index));
    return end < 0 ? newestFirst : newestFirst.slice(0, end);
  }

  #textOf(events: readonly NumberedEvent[]): string {
    return events
      .map((event) => `id: ${this.#boot}-${event.index}\ndata: ${JSON.stringify(withCause(event))}\n\n`)
      .join('');
  }
}

/** A browser that reconnects sends the id itself. A page that opens a new stream can only use the URL. */
function lastSeen({ headers, url = '' }: IncomingMessage): string | null {
  const header = headers['last-event-id'];
  if (typeof header === 'string') return header;
  return parseQuery(queryOf(url)).get('after')?.[0] ?? null;
}
