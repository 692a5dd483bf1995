import type { CacheName } from '../../common/ids.ts';
import { statusText } from '../../monitor/health/status-text.ts';
import { type SimulatedClock, START_MS } from './machine/clock.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';

/** The number of verdicts that a failure shows. */
const MAX_VERDICTS = 8;

/** The status of a failed poll has its URL twice. */
const POLL_URLS = /id \S+ url \S+ fetch error: (Get "\S+": )?/g;

/** A change, and the time until the next. */
export type Step = readonly [what: string, apply: () => void, thenMs?: number | undefined];

/** The faults and verdicts of a run, for the message of a failed check. */
export class Timeline {
  readonly #clock: SimulatedClock;
  readonly #lines: { readonly text: string; readonly about?: string }[] = [];

  constructor(clock: SimulatedClock) {
    this.#clock = clock;
  }

  add(what: string): void {
    this.#lines.push({ text: this.#dated(what) });
  }

  addVerdict(monitor: SimulatedMonitor, cache: CacheName): void {
    const state = monitor.isAvailable(cache) ? 'up' : 'down';
    const text = this.#dated(
      `  ${monitor.name} has ${cache} ${state}: ${statusText(monitor.verdictOn(cache))}`,
    );
    this.#lines.push({ text, about: `${monitor.name} ${cache.replace(/-new$/, '')}` });
  }

  /** Returns the faults, the last verdicts on a cache, and then the failure. An empty `monitor` stands for all. */
  explain(monitor: string, cache: string, failure: string): string {
    const isWanted = (about: string): boolean =>
      about.endsWith(`${monitor} ${cache}`) || about === `reference ${cache}`;
    const verdicts = this.#lines.filter(({ about = '' }) => isWanted(about)).slice(-MAX_VERDICTS);
    const lines = this.#lines.filter((line) => line.about === undefined || verdicts.includes(line));
    return [...lines.map(({ text }) => text), this.#dated(`WRONG: ${failure}`)].join('\n');
  }

  /** Returns all lines. */
  toString(): string {
    return this.#lines.map(({ text }) => text).join('\n');
  }

  #dated(text: string): string {
    return `${((this.#clock.nowMs - START_MS) / 1000).toFixed(2).padStart(7)} s  ${text.replace(POLL_URLS, '')}`;
  }
}

/** Formats settings for a line of the timeline. */
export const plain = (values: object): string =>
  JSON.stringify(values).slice(1, -1).replaceAll('":', ' ').replaceAll('"', '').replaceAll(',', ', ');
