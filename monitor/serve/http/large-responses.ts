import { concatenated } from '../../../common/work.ts';
import { type Prepared, prepared } from './cached-response.ts';
import { answerSlicer, inTurns, type Pieces } from './pieces.ts';

/** An answer up to this size is made once for all equal requests, if that takes no longer than `GATHER_MS`. */
export const MOST_SHARED_BYTES = 4 * 2 ** 20;
const GATHER_MS = 1000;

/** Answers whose beginning is being made. That is quick, and does not depend on the client. */
const GATHERING = { all: 32, ofClient: 24 };

/** Answers that are too long to share, and are made while their clients read them. */
export const STREAMS = { all: 16, ofClient: 8 };

/** A request for a large answer. */
export interface LargeRequest {
  /** Equal for requests that may get the same answer. */
  readonly key: string;
  /** The address of the client. */
  readonly client: string;
  /** Is aborted when the response has ended or the client has gone. */
  readonly ended: AbortSignal;
}

/** Limits how many large answers of one route are made at a time, and shares those of moderate size. */
export class LargeAnswers {
  readonly #gathering = new Places(GATHERING);
  readonly #streams = new Places(STREAMS);
  /** By key; null: the answer turned out too long to share. */
  readonly #shared = new Map<string, Promise<Prepared | null>>();

  /** @returns the body; null: too many are being made */
  async answer(
    request: LargeRequest,
    pieces: Pieces,
  ): Promise<Prepared | { readonly pieces: Pieces } | null> {
    const { key } = request;
    const shared = this.#shared.get(key);
    if (shared !== undefined) return (await shared) ?? this.#stream(request, pieces);
    if (this.#streams.has(key)) return this.#stream(request, pieces);
    if (!this.#gathering.take(request)) return null;
    const rest = inTurns(pieces);
    const begun: Buffer[] = [];
    const gathering = gather(rest, begun);
    this.#shared.set(key, gathering);
    try {
      const whole = await gathering;
      if (whole !== null) return whole;
    } finally {
      this.#shared.delete(key);
      this.#gathering.release(request);
    }
    const stream = this.#stream(request, continued(begun, rest));
    // This also ends requests to other monitors.
    const close = (): void => void rest.return(undefined).catch(() => {});
    if (stream === null) close();
    else request.ended.addEventListener('abort', close);
    return stream;
  }

  #stream(request: LargeRequest, pieces: Pieces): { readonly pieces: Pieces } | null {
    if (request.ended.aborted || !this.#streams.take(request)) return null;
    request.ended.addEventListener('abort', () => this.#streams.release(request));
    return { pieces };
  }
}

/** @returns the whole answer; null: it is too long or too slow, and its beginning is in `begun` */
async function gather(pieces: AsyncIterator<string | Buffer>, begun: Buffer[]): Promise<Prepared | null> {
  const endMs = performance.now() + GATHER_MS;
  for (let bytes = 0; bytes <= MOST_SHARED_BYTES && performance.now() < endMs; ) {
    const next = await pieces.next();
    if (next.done === true) return prepared(await answerSlicer.run(concatenated(begun)), '');
    const piece = Buffer.from(next.value);
    if (piece.length > 0) begun.push(piece);
    bytes += piece.length;
  }
  return null;
}

async function* continued(
  begun: Buffer[],
  rest: AsyncIterable<string | Buffer>,
): AsyncGenerator<string | Buffer> {
  for (let piece = begun.shift(); piece !== undefined; piece = begun.shift()) yield piece;
  yield* rest;
}

/** A limited number of places, of which one client cannot take all. */
class Places {
  readonly #limits: typeof STREAMS;
  readonly #taken = new Set<LargeRequest>();

  constructor(limits: typeof STREAMS) {
    this.#limits = limits;
  }

  take(request: LargeRequest): boolean {
    const own = [...this.#taken].filter(({ client }) => client === request.client).length;
    const isFree = this.#taken.size < this.#limits.all && own < this.#limits.ofClient;
    if (isFree) this.#taken.add(request);
    return isFree;
  }

  release(request: LargeRequest): void {
    this.#taken.delete(request);
  }

  has(key: string): boolean {
    return [...this.#taken].some((request) => request.key === key);
  }
}
