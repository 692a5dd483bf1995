/** Reads the last day of the caches that are on the screen, so that the size of the CDN does not matter. */

import type { Day } from './day-texts.ts';
import { read } from './monitor-api.ts';
import type { HourlyAvailability } from './types.ts';

const MAX_AGE_MS = 10_000;

/** Rows that only scroll by are not requested. */
const DELAY_MS = 100;

/** The monitor takes 100 names, and some proxies only 4 KB in a URL. */
const MAX_NAMES = 100;
const MAX_QUERY_LENGTH = 3500;

/** Limits memory use after scrolling through a large CDN. */
const MAX_KEPT = 1000;

/** Splits names into queries for `/api/availability`. */
export function queriesOf(names: readonly string[]) {
  const queries: { names: string[]; text: string }[] = [];
  for (const name of names) {
    const [text, last] = [new URLSearchParams({ cache: name }).toString(), queries.at(-1)];
    if (
      last === undefined ||
      last.names.length === MAX_NAMES ||
      last.text.length + text.length > MAX_QUERY_LENGTH
    )
      queries.push({ names: [name], text });
    else {
      last.names.push(name);
      last.text += `&${text}`;
    }
  }
  return queries;
}

export class Days {
  /** Least recently read first. `day` is null after a failed request, because an old bar could look well. */
  readonly #known = new Map<string, { readonly day: Day | null; readonly readMs: number }>();
  #isReading = false;
  readonly #shown;
  readonly #onChange;

  /** @param shown returns the caches whose bars are on the screen */
  constructor(shown: () => readonly string[], onChange: () => void) {
    this.#shown = shown;
    this.#onChange = onChange;
  }

  /** Returns what is known of a cache, and requests all that are shown if that is missing or old. */
  of(name: string) {
    if (!this.#isReading && this.#isDue(name)) {
      this.#isReading = true;
      setTimeout(() => void this.#read(), DELAY_MS);
    }
    return this.#known.get(name)?.day ?? null;
  }

  #isDue(name: string) {
    const known = this.#known.get(name);
    return known === undefined || performance.now() - known.readMs > MAX_AGE_MS;
  }

  async #read() {
    const due = document.hidden ? [] : this.#shown().filter((name) => this.#isDue(name));
    for (const { names, text } of queriesOf(due)) {
      // The page reports a silent monitor elsewhere.
      const answer = await read<HourlyAvailability>(`api/availability?${text}`).catch(() => null);
      for (const [at, name] of names.entries()) {
        const day = answer && dayIn(answer.document, at);
        this.#known.delete(name);
        this.#known.set(name, { day, readMs: performance.now() });
      }
    }
    for (const name of [...this.#known.keys()].slice(0, -MAX_KEPT)) this.#known.delete(name);
    this.#isReading = false;
    if (due.length > 0) this.#onChange();
  }
}

/** Returns the day of the cache that the request had at this index. */
export const dayIn = ({ fromMs, toMs, caches }: HourlyAvailability, at: number): Day => ({
  fromMs,
  toMs,
  hours: caches[at]?.hours ?? [],
});
