import { type Prepared, prepared } from '../http/cached-response.ts';
import { type Pieces, TURN_MS } from '../http/pieces.ts';

/** Longer answers are sent while they are made, and not kept. */
const LONGEST_KEPT_CHARACTERS = 1 << 18;
/** Most answers that are kept at the same time. */
const MOST_KEPT = 64;
/**
 * After a long answer, no answer is begun in advance for this long, in ms. In a flood of requests for long
 * answers most are refused, and their beginnings would be made for nothing.
 */
const PAUSE_MS = 100;

interface Kept {
  readonly body: Prepared;
  /** When work on the answer began. */
  readonly askedMs: number;
}

/**
 * Keeps answers about statistics for a while, so that the same requests share one answer. Long answers are
 * made for each request, in pieces. So are answers that take long to make, until one is complete.
 */
export class KeptAnswers {
  readonly #lagMs: () => number;
  readonly #boot: string;
  readonly #clock: () => number;
  readonly #kept = new Map<string, Kept>();
  #version = 0;
  #pauseEndMs = Number.NEGATIVE_INFINITY;

  /**
   * @param lagMs how long an answer may be kept; it lacks any newer data
   * @param boot identifies this run of the process in entity tags
   * @param clock any steady clock
   */
  constructor(lagMs: () => number, boot: string, clock: () => number = () => performance.now()) {
    this.#lagMs = lagMs;
    this.#boot = boot;
    this.#clock = clock;
  }

  /**
   * The answer to `question`: a prepared body, or pieces if it is too long or takes too long to make.
   *
   * @param make makes a new answer
   */
  answer(question: string, make: () => Iterable<string>): Prepared | { readonly pieces: Pieces } {
    const askedMs = this.#clock();
    this.#dropOld(askedMs);
    const known = this.#kept.get(question);
    if (known !== undefined) return known.body;
    const rest = make()[Symbol.iterator]();
    if (askedMs < this.#pauseEndMs) return { pieces: this.#followedBy('', rest, question, askedMs) };
    let text = '';
    while (text.length <= LONGEST_KEPT_CHARACTERS && this.#clock() - askedMs < TURN_MS) {
      const next = rest.next();
      if (next.done === true) return this.#keep(question, text, askedMs);
      text += next.value;
    }
    this.#pauseEndMs = askedMs + PAUSE_MS;
    return { pieces: this.#followedBy(text, rest, question, askedMs) };
  }

  *#followedBy(begun: string, rest: Iterator<string>, question: string, askedMs: number): Generator<string> {
    let text = begun;
    try {
      yield text;
      for (let next = rest.next(); next.done !== true; next = rest.next()) {
        yield next.value;
        if (text.length <= LONGEST_KEPT_CHARACTERS) text += next.value;
      }
      if (text.length <= LONGEST_KEPT_CHARACTERS) this.#keep(question, text, askedMs);
    } finally {
      // If the client stops reading, the rest is not made.
      rest.return?.();
    }
  }

  #keep(question: string, text: string, askedMs: number): Prepared {
    const body = prepared(Buffer.from(text), `W/"${this.#boot}-s${++this.#version}"`);
    const [oldest] = this.#kept.keys();
    if (this.#kept.size >= MOST_KEPT && oldest !== undefined) this.#kept.delete(oldest);
    this.#kept.set(question, { body, askedMs });
    return body;
  }

  #dropOld(nowMs: number): void {
    for (const [question, { askedMs }] of this.#kept) {
      if (nowMs - askedMs >= this.#lagMs()) this.#kept.delete(question);
    }
  }
}
