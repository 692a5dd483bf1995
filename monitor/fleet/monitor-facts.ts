/**
 * Tells other monitors this one's version, snapshot and answer to routers, and keeps theirs. The facts travel in
 * `/api/verdict-news`, which is open even while a monitor is not ready. They have no effect on verdicts.
 */
import { isDeepStrictEqual } from 'node:util';
import { type FactsRow, factsNews, MAX_FACTS_ROWS } from '../api/operations-routes.ts';
import { fits, readCopy } from '../api/reader.ts';
import type { Link } from './links/links.ts';

export interface Facts {
  readonly version: string;
  /** The `snapshotId`, or null until it has one. */
  readonly snapshot: string | null;
  readonly refusal: NonNullable<FactsRow[4]> | null;
}

export interface HeardFacts extends Facts {
  /** On the monotonic clock. */
  readonly heardMs: number;
}

/** A monitor of another site. Its facts are undefined if that site has none. */
export type SiteMonitor = readonly [name: string, facts: HeardFacts | undefined];

/** Each stream gets a change within one tick, and the same facts again after `REPEAT_TICKS`. */
export const FACTS_TICK_MS = 1000;
const REPEAT_TICKS = 5;

/** Facts from another site pass through up to three streams, and one line may be late. */
export const FACTS_EXPIRE_MS = 4 * REPEAT_TICKS * FACTS_TICK_MS;

/** Monitors that have left the CDN are forgotten once this many names are known. */
const MAX_NAMES = 2000;

export interface MonitorFactsOptions {
  readonly self: () => string;
  /** Returns the name that other sites know this one by, or an empty one. */
  readonly site: () => string;
  readonly links: { readonly all: readonly Pick<Link, 'kind' | 'members'>[] };
}

export class MonitorFacts {
  readonly #options: MonitorFactsOptions;
  readonly #firstHand = new Map<string, HeardFacts>();
  readonly #relayed = new Map<string, HeardFacts>();
  readonly #sites = new Map<string, readonly SiteMonitor[]>();
  readonly #sent = { main: { state: null as unknown, ticks: 0 }, site: { state: null as unknown, ticks: 0 } };

  constructor(options: MonitorFactsOptions) {
    this.#options = options;
  }

  /** Returns the latest facts of a monitor of this site, however old. */
  of(monitor: string): HeardFacts | undefined {
    const [direct, relayed] = [this.#firstHand.get(monitor), this.#relayed.get(monitor)];
    return relayed !== undefined && relayed.heardMs > (direct?.heardMs ?? -Infinity) ? relayed : direct;
  }

  ofSite(site: string): readonly SiteMonitor[] {
    return this.#sites.get(site) ?? [];
  }

  /** Call it every `FACTS_TICK_MS`. Returns a line of JSON for the listeners on a port, or null if none is due. */
  tick(port: 'main' | 'site', own: Facts, nowMs: number): string | null {
    const site = port === 'site' ? this.#options.site() : undefined;
    if (site === '') return null;
    const monitors = [
      rowOf(this.#options.self(), { ...own, heardMs: nowMs }, nowMs),
      ...this.#others(port).map(([name, facts]) => rowOf(name, facts, nowMs)),
    ].slice(0, MAX_FACTS_ROWS);
    // A reason may count seconds, so only its code is a change.
    const state = monitors.map(([name, , version, snapshot, refusal]) => [
      name,
      version,
      snapshot,
      refusal?.code,
    ]);
    const sent = this.#sent[port];
    if (++sent.ticks < REPEAT_TICKS && isDeepStrictEqual(state, sent.state)) return null;
    this.#sent[port] = { state, ticks: 0 };
    return JSON.stringify({ monitors, site });
  }

  /** Takes the parsed line of another monitor. It ignores other news. */
  read(news: unknown, nowMs: number): void {
    if (!fits(factsNews, news)) return;
    const { monitors, site } = readCopy(factsNews, news);
    const heard = monitors.map((row): SiteMonitor => [row[0], factsIn(row, nowMs)]);
    if (site !== undefined) remember(this.#sites, site, heard);
    else
      for (const [at, [name, facts]] of heard.entries())
        if (facts !== undefined && (at === 0 || facts.heardMs > (this.of(name)?.heardMs ?? -Infinity)))
          remember(at === 0 ? this.#firstHand : this.#relayed, name, facts);
  }

  /** Others listen to only one member of a group or site, so it speaks for all. */
  #others(port: 'main' | 'site'): SiteMonitor[] {
    return this.#options.links.all.flatMap(({ kind, members }) => {
      if (kind === 'peer' || kind === 'site' || (kind === 'group' && port === 'main')) return [];
      // Relayed facts must not return to their relay: each hop would make them look a little newer.
      return members.map(
        ({ name }) => [name, port === 'main' ? this.#firstHand.get(name) : this.of(name)] as const,
      );
    });
  }
}

const rowOf = (name: string, facts: HeardFacts | undefined, nowMs: number): FactsRow =>
  facts === undefined
    ? [name]
    : [name, Math.round(nowMs - facts.heardMs), facts.version, facts.snapshot, facts.refusal];

const factsIn = ([, ageMs, version, snapshot = null, refusal = null]: FactsRow, nowMs: number) =>
  ageMs === undefined || version === undefined
    ? undefined
    : { version, snapshot, refusal, heardMs: nowMs - ageMs };

function remember<T>(known: Map<string, T>, name: string, value: T): void {
  known.delete(name);
  known.set(name, value);
  const [oldest = name] = known.keys();
  if (known.size > MAX_NAMES) known.delete(oldest);
}
