import { withPauses } from '../../../common/slicer.ts';
import { type ResponseBody, responseBody } from './cached-response.ts';
import { isStreamed, type Reply } from './reply.ts';

/** Identical requests share a response up to this size, if it is built within `MAX_BUFFERING_MS`. */
export const MAX_SHARED_BYTES = 4 * 2 ** 20;
const MAX_BUFFERING_MS = 1000;

/** Limits for responses that are being buffered. That is quick, and does not depend on the client. */
const BUFFERING = { all: 32, perClient: 24 };

/** Limits for responses that are too large to share, and are built while their clients read them. */
export const STREAMS = { all: 16, perClient: 8 };

/** A request for a large response. */
export interface LargeRequest {
  /** Requests with the same key may share a response. */
  readonly key: string;
  /** The address of the client. */
  readonly client: string;
  /** Aborted when the response has ended or the client has disconnected. */
  readonly ended: AbortSignal;
}

export type MakeReply = () => Reply | Promise<Reply>;

/** Limits concurrent large responses of one route. Identical requests share a response of moderate size. */
export class LargeResponses {
  readonly #buffering = new Slots(BUFFERING);
  readonly #streams = new Slots(STREAMS);
  /** Responses being buffered, by request key. One that turns out too large to share resolves to null. */
  readonly #shared = new Map<string, Promise<Reply | null>>();

  /**
   * Returns the reply, or null if too many are in progress. While an identical request is in progress, `make`
   * is called only if this one gets a stream of its own, so a flood of them costs little.
   */
  async answer(request: LargeRequest, make: MakeReply): Promise<Reply | null> {
    const { key } = request;
    const shared = this.#shared.get(key);
    if (shared !== undefined) return (await shared) ?? this.#stream(request, make);
    if (this.#streams.has(key)) return this.#stream(request, make);
    const reply = make();
    if (reply instanceof Promise || !isStreamed(reply.body)) return reply;
    if (!this.#buffering.acquire(request)) return null;
    const rest = withPauses(reply.body.pieces);
    const buffered: Buffer[] = [];
    const buffering = bufferWhole(rest, buffered).then((body) => (body === null ? null : { ...reply, body }));
    this.#shared.set(key, buffering);
    try {
      const whole = await buffering;
      if (whole !== null) return whole;
    } finally {
      this.#shared.delete(key);
      this.#buffering.release(request);
    }
    const stream = this.#stream(request, () => ({ ...reply, body: { pieces: continued(buffered, rest) } }));
    // This also aborts requests to other monitors.
    const close = (): void => void rest.return(undefined).catch(() => {});
    if (stream === null) close();
    else request.ended.addEventListener('abort', close);
    return stream;
  }

  #stream(request: LargeRequest, make: MakeReply): ReturnType<MakeReply> | null {
    if (request.ended.aborted || !this.#streams.acquire(request)) return null;
    request.ended.addEventListener('abort', () => this.#streams.release(request));
    return make();
  }
}

/** Returns the whole body, or null if it is too large or too slow. Its start is then in `buffered`. */
async function bufferWhole(
  pieces: AsyncIterator<string | Buffer>,
  buffered: Buffer[],
): Promise<ResponseBody | null> {
  const endMs = performance.now() + MAX_BUFFERING_MS;
  for (let bytes = 0; bytes <= MAX_SHARED_BYTES && performance.now() < endMs;) {
    const next = await pieces.next();
    if (next.done === true) return responseBody(Buffer.concat(buffered), '');
    const piece = Buffer.from(next.value);
    if (piece.length > 0) buffered.push(piece);
    bytes += piece.length;
  }
  return null;
}

async function* continued(
  buffered: Buffer[],
  rest: AsyncIterable<string | Buffer>,
): AsyncGenerator<string | Buffer> {
  for (let piece = buffered.shift(); piece !== undefined; piece = buffered.shift()) yield piece;
  yield* rest;
}

/** A limited number of slots. A single client cannot take them all. */
class Slots {
  readonly #limits: typeof STREAMS;
  readonly #holders = new Set<LargeRequest>();

  constructor(limits: typeof STREAMS) {
    this.#limits = limits;
  }

  acquire(request: LargeRequest): boolean {
    const own = [...this.#holders].filter(({ client }) => client === request.client).length;
    const isFree = this.#holders.size < this.#limits.all && own < this.#limits.perClient;
    if (isFree) this.#holders.add(request);
    return isFree;
  }

  release(request: LargeRequest): void {
    this.#holders.delete(request);
  }

  has(key: string): boolean {
    return [...this.#holders].some((request) => request.key === key);
  }
}
