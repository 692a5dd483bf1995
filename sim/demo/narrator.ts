import type { CacheName } from '../../common/ids.ts';
import type { SiteStatus } from '../../common/sites/site-status.ts';
import type { ScenarioStep } from '../scenario.ts';

/** A change of a cache that the monitor has not seen yet. */
interface Awaited {
  readonly available: boolean;
  readonly sinceMs: number;
}

/**
 * Prints the demo's events, one per line: what was done, what the monitor reported, and how long that took.
 */
export class Narrator {
  readonly #print: (line: string) => void;
  readonly #startMs: number;
  readonly #awaited = new Map<string, Awaited>();
  #lastCounts = '';

  constructor(print: (line: string) => void, startMs: number) {
    this.#print = print;
    this.#startMs = startMs;
  }

  /** True while a change has not been reported yet. The monitor is polled more often then. */
  get awaiting(): boolean {
    return this.#awaited.size > 0;
  }

  /** Prints a step that is about to run. */
  step({ text, action }: ScenarioStep, nowMs: number): void {
    this.#line(nowMs, 'done', text);
    if (action.kind !== 'caches') return;
    for (const name of action.caches) {
      this.#awaited.set(name, { available: action.available, sinceMs: nowMs });
    }
  }

  /** Prints that Traffic Ops has a new cache. */
  newEdge(name: CacheName, nowMs: number): void {
    this.#line(nowMs, 'done', `the new edge is ${name}`);
    this.#awaited.set(name, { available: true, sinceMs: nowMs });
  }

  /** Prints an entry of a monitor's event log. */
  event(event: MonitorEvent, monitor: string, nowMs: number): void {
    const reason = shortReason(event.description);
    const awaited = this.#awaited.get(event.name);
    const expected = awaited !== undefined && awaited.available === event.isAvailable;
    if (expected) this.#awaited.delete(event.name);
    const after = expected ? `  [after ${Math.round(nowMs - awaited.sinceMs)} ms]` : '';
    const state = event.isAvailable ? 'available' : 'unavailable';
    this.#line(nowMs, monitor, `${event.name} ${state}: ${reason}${after}`);
  }

  /** Prints any other event. */
  note(who: string, text: string, nowMs: number): void {
    this.#line(nowMs, who, text);
  }

  /** Prints the counts if they have changed. */
  counts(counts: CacheCounts | null, nowMs: number): void {
    const text =
      counts === null
        ? 'the monitor does not answer'
        : `${counts.caches} caches, ${counts.available} available, ${counts.caches - counts.available} not`;
    if (text === this.#lastCounts) return;
    this.#lastCounts = text;
    this.#line(nowMs, 'counts', text);
  }

  #line(nowMs: number, who: string, text: string): void {
    const seconds = ((nowMs - this.#startMs) / 1000).toFixed(1).padStart(6);
    this.#print(`${seconds} s  ${who.padEnd(7)}  ${text}`);
  }
}

/** Strips details such as the polled URL from an event description. */
function shortReason(description: string): string {
  return description
    .replace(/^Protocol \(IPv[46]\) /, '')
    .replace(/ ?\((health|stat)\) *$/, '')
    .replace(/id \S+ url \S+ (fetch error: )(Get "[^"]*": )?/, '$1')
    .replace(/; \S+: not found in polled data/, '')
    .trim();
}

/** The fields of an event log entry that the demo uses. */
export interface MonitorEvent {
  readonly index: number;
  readonly name: string;
  readonly type: string;
  readonly description: string;
  readonly isAvailable: boolean;
}

export interface CacheCounts {
  readonly caches: number;
  readonly available: number;
}

/** Reads a Traffic Monitor's state over HTTP. Every request fails after two seconds. */
export class MonitorView {
  readonly #url: string;

  constructor(url: string) {
    this.#url = url;
  }

  /** Returns true once it has a state for all of its caches. Until then its routes return 503. */
  async isReady(): Promise<boolean> {
    try {
      const response = await this.#get('/publish/CrStates');
      await response.arrayBuffer();
      return response.status === 200;
    } catch {
      return false;
    }
  }

  /** Returns the events after this index, oldest first, or none if the monitor does not respond. */
  async eventsAfter(index: number): Promise<MonitorEvent[]> {
    const log = await this.#json('/publish/EventLog');
    if (typeof log !== 'object' || log === null || !('events' in log) || !Array.isArray(log.events))
      return [];
    const events: unknown[] = log.events;
    return events
      .filter(isEvent)
      .filter((event) => event.index > index)
      .sort((one, other) => one.index - other.index);
  }

  /** Returns null if the monitor does not respond. */
  async counts(): Promise<CacheCounts | null> {
    const [caches, available] = await Promise.all([
      this.#json('/api/cache-count'),
      this.#json('/api/cache-available-count'),
    ]);
    return typeof caches === 'number' && typeof available === 'number' ? { caches, available } : null;
  }

  /** Returns null if the monitor does not respond, or has no site. */
  async site(): Promise<SiteStatus | null> {
    const groups = (await this.#json('/api/monitor-groups?brief')) as { readonly site?: SiteStatus } | null;
    return groups?.site ?? null;
  }

  async #json(path: string): Promise<unknown> {
    try {
      const response = await this.#get(path);
      const text = await response.text();
      return response.status === 200 ? JSON.parse(text) : null;
    } catch {
      return null;
    }
  }

  #get(path: string): Promise<Response> {
    return fetch(`${this.#url}${path}`, { signal: AbortSignal.timeout(2000), redirect: 'manual' });
  }
}

function isEvent(value: unknown): value is MonitorEvent {
  return (
    typeof value === 'object' &&
    value !== null &&
    'index' in value &&
    typeof value.index === 'number' &&
    'name' in value &&
    typeof value.name === 'string' &&
    'type' in value &&
    typeof value.type === 'string' &&
    'description' in value &&
    typeof value.description === 'string' &&
    'isAvailable' in value &&
    typeof value.isAvailable === 'boolean'
  );
}
