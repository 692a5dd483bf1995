import type { IncomingMessage, ServerResponse } from 'node:http';
import type { NumberedEvent } from '../health/events.ts';
import { OpenStreams } from './http/open-streams.ts';
import { parseQuery, queryOf } from './http/url.ts';

/** `/publish/EventLog`: reference 9.12. */
export const eventLog = (newestFirst: readonly NumberedEvent[]): string =>
  JSON.stringify({ events: newestFirst.map(eventRecord) });

/** One event as it is published, with its time in whole seconds. */
export const eventRecord = (event: NumberedEvent): Readonly<Record<string, unknown>> => ({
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

/** Enough for any team. Each listener costs a connection and one write for each burst of events. */
export const MOST_LISTENERS = 64;

/** Most past events that a new listener gets. */
const MOST_REPLAYED = 500;

/** Events are collected for this long: a mass failure is one write to each listener, not thousands. */
const GATHER_MS = 20;

/** How soon a browser reconnects after its connection was lost. */
const RETRY_MS = 2000;

/** What the stream needs from the event log. */
export interface EventSource {
  readonly newestFirst: readonly NumberedEvent[];
}

/**
 * `/api/events`: sends the events of the event log as they happen, as server-sent events. Every event has an
 * id. A client that reconnects with the last id it saw (`Last-Event-ID`, or `after=ID`) gets what it missed;
 * any other client gets the latest events.
 */
export class EventStream {
  readonly #log: EventSource;
  /** Identifies this run of the process: event numbers start again with the next one. */
  readonly #boot: string;
  readonly #streams = new OpenStreams(MOST_LISTENERS, '/publish/EventLog');
  #gathered: NumberedEvent[] = [];

  constructor(log: EventSource, boot: string) {
    this.#log = log;
    this.#boot = boot;
  }

  /** Sends the event to all listeners. Costs nothing while there are none. */
  publish(event: NumberedEvent): void {
    if (this.#streams.size === 0) return;
    if (this.#gathered.length === 0) setTimeout(() => this.#flush(), GATHER_MS).unref();
    this.#gathered.push(event);
  }

  /** Starts a stream; answers 503 if there are too many. */
  answer(request: IncomingMessage, response: ServerResponse): void {
    // Collected events are in the log already. The new listener must get them only from there, not twice.
    this.#flush();
    if (!this.#streams.begin(request, response)) return;
    const missed = this.#missedSince(lastSeen(request)).slice(0, MOST_REPLAYED).toReversed();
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
    if (this.#gathered.length === 0) return;
    const text = this.#textOf(this.#gathered);
    this.#gathered = [];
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
      .map((event) => `id: ${this.#boot}-${event.index}\ndata: ${JSON.stringify(eventRecord(event))}\n\n`)
      .join('');
  }
}

/** A browser that reconnects sends the id itself. A page that opens a new stream can only use the URL. */
function lastSeen({ headers, url = '' }: IncomingMessage): string | null {
  const header = headers['last-event-id'];
  if (typeof header === 'string') return header;
  return parseQuery(queryOf(url)).get('after')?.[0] ?? null;
}
