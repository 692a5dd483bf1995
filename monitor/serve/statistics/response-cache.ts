import { type ResponseBody, responseBody } from '../http/cached-response.ts';
import { MAX_INLINE_MS, type Pieces } from '../http/pieces.ts';

/** Longer responses are streamed, and not cached. */
const MAX_CACHED_CHARACTERS = 1 << 18;
const MAX_ENTRIES = 64;
/**
 * After a long response, none is built up front for this long. In a flood of long requests most are refused,
 * and that work would be wasted.
 */
const PAUSE_MS = 100;

interface CacheEntry {
  readonly body: ResponseBody;
  /** The time when building began. */
  readonly requestedMs: number;
}

/**
 * Caches statistics responses briefly, so that identical requests share one. Long responses are streamed for
 * each request. Slow ones are too, until one is complete.
 */
export class StatisticsCache {
  readonly #lagMs: () => number;
  readonly #boot: string;
  readonly #clock: () => number;
  readonly #entries = new Map<string, CacheEntry>();
  #version = 0;
  #pauseEndMs = Number.NEGATIVE_INFINITY;

  /**
   * @param lagMs the time to keep a response
   * @param boot identifies this run of the process in ETags
   * @param clock a monotonic clock
   */
  constructor(lagMs: () => number, boot: string, clock: () => number = () => performance.now()) {
    this.#lagMs = lagMs;
    this.#boot = boot;
    this.#clock = clock;
  }

  /** Returns the cached body, or a new one from `make`: in pieces if it is too long or too slow to build. */
  answer(key: string, make: () => Iterable<string>): ResponseBody | { readonly pieces: Pieces } {
    const requestedMs = this.#clock();
    this.#dropOld(requestedMs);
    const known = this.#entries.get(key);
    if (known !== undefined) return known.body;
    const rest = make()[Symbol.iterator]();
    if (requestedMs < this.#pauseEndMs) return { pieces: this.#continued('', rest, key, requestedMs) };
    let text = '';
    while (text.length <= MAX_CACHED_CHARACTERS && this.#clock() - requestedMs < MAX_INLINE_MS) {
      const next = rest.next();
      if (next.done === true) return this.#store(key, text, requestedMs);
      text += next.value;
    }
    this.#pauseEndMs = requestedMs + PAUSE_MS;
    return { pieces: this.#continued(text, rest, key, requestedMs) };
  }

  *#continued(start: string, rest: Iterator<string>, key: string, requestedMs: number): Generator<string> {
    let text = start;
    try {
      yield text;
      for (let next = rest.next(); next.done !== true; next = rest.next()) {
        yield next.value;
        if (text.length <= MAX_CACHED_CHARACTERS) text += next.value;
      }
      if (text.length <= MAX_CACHED_CHARACTERS) this.#store(key, text, requestedMs);
    } finally {
      // Stop building if the client stops reading.
      rest.return?.();
    }
  }

  #store(key: string, text: string, requestedMs: number): ResponseBody {
    const body = responseBody(Buffer.from(text), `W/"${this.#boot}-s${++this.#version}"`);
    const [oldest] = this.#entries.keys();
    if (this.#entries.size >= MAX_ENTRIES && oldest !== undefined) this.#entries.delete(oldest);
    this.#entries.set(key, { body, requestedMs });
    return body;
  }

  #dropOld(nowMs: number): void {
    for (const [key, { requestedMs }] of this.#entries) {
      if (nowMs - requestedMs >= this.#lagMs()) this.#entries.delete(key);
    }
  }
}
