import type { CacheName } from '../common/ids.ts';
import { type Payload, type PayloadFormatName, payloadWriter, trafficShares } from './payloads.ts';
import { ResponseCounter } from './response-counter.ts';

/** The way a cache responds. Everything but `healthy` is a fault that a monitor must survive. */
export type Behaviour =
  | { readonly kind: 'healthy' }
  /** Accepts the request and never answers. */
  | { readonly kind: 'hang' }
  /** Answers a request with a TCP reset. */
  | { readonly kind: 'reset' }
  /** Closes the connection without an answer. */
  | { readonly kind: 'close' }
  /**
   * Refuses connections. This needs a cache with its own port: on the shared port the kernel accepts the
   * connection, and it is reset immediately.
   */
  | { readonly kind: 'refused' }
  /** A correct response, sent `bytes` at a time. */
  | { readonly kind: 'slow-drip'; readonly bytes: number; readonly everyMs: number }
  /** An endless body, as fast as the client reads it. */
  | { readonly kind: 'endless-body' }
  /** A correct response after this many bytes of whitespace. */
  | { readonly kind: 'huge-body'; readonly bytes: number }
  /** A correct response after this many bytes of whitespace, compressed to a thousandth. */
  | { readonly kind: 'gzip-bomb'; readonly unpackedBytes: number }
  /** Sends this many header lines before anything else. */
  | { readonly kind: 'header-flood'; readonly headers: number }
  /** Ends in the middle of the body. */
  | { readonly kind: 'truncated-body' }
  /** Bytes that are not HTTP. */
  | { readonly kind: 'garbage-http' }
  /** Valid HTTP, but the body does not match its type. */
  | { readonly kind: 'garbage-body' }
  /** JSON with this depth of nesting. */
  | { readonly kind: 'deep-json'; readonly depth: number }
  | { readonly kind: 'redirect'; readonly location: string }
  /** A correct body with another content type. */
  | { readonly kind: 'wrong-content-type'; readonly contentType: string };

export const healthy: Behaviour = { kind: 'healthy' };

/** The properties of a cache that can change at any time. */
export interface CacheState {
  readonly loadAverage: number;
  /** Outgoing traffic, a whole number. Incoming traffic is a tenth of it. */
  readonly kbps: number;
  /** The share of client responses that are 5xx, from 0 to 1. */
  readonly errorShare: number;
  /** The speed of the network interface. */
  readonly speedMbps: number;
  readonly notAvailable: boolean;
  /** Time between a request and its answer. */
  readonly latencyMs: number;
  readonly httpStatus: number;
  readonly format: PayloadFormatName;
  /** Send CSV only to clients that accept `text/csv`, or to all. */
  readonly csv: 'when-asked' | 'always';
  /** Entries in a full payload beyond those that a monitor uses. */
  readonly extraStats: number;
  readonly connections: number;
  /** Compress for clients that accept it. Costs far more than a plain answer. */
  readonly gzip: boolean;
  readonly behaviour: Behaviour;
}

/** The fields of a `WorldCache` that a farm needs. */
export interface CacheDescription {
  readonly name: CacheName;
  readonly fqdn: string;
  readonly address: string;
  readonly format: PayloadFormatName;
  readonly interfaceName: string;
  readonly remapHosts: readonly string[];
}

const initialState: CacheState = {
  loadAverage: 0.22,
  kbps: 800_000,
  errorShare: 0.001,
  speedMbps: 20_000,
  notAvailable: false,
  latencyMs: 0,
  httpStatus: 200,
  format: 'astats',
  csv: 'when-asked',
  extraStats: 0,
  connections: 321,
  gzip: false,
  behaviour: healthy,
};

/** One cache: its state, its counters, and how often it was polled. */
export class SimulatedCache {
  readonly description: CacheDescription;
  /** The number of polls with `application=system`, and of all others. */
  healthPolls = 0;
  fullPolls = 0;
  #state: CacheState;
  readonly #bytesOut: TrafficCounter;
  readonly #bytesIn: TrafficCounter;
  readonly #responses: ResponseCounter;

  constructor(description: CacheDescription, state: Partial<CacheState>, startBytes: bigint, nowMs: number) {
    this.description = description;
    this.#state = checked({ ...initialState, format: description.format, ...state });
    this.#bytesOut = new TrafficCounter(startBytes, this.#state.kbps, nowMs);
    this.#bytesIn = new TrafficCounter(startBytes / 10n, Math.floor(this.#state.kbps / 10), nowMs);
    this.#responses = new ResponseCounter(startBytes, this.#state, nowMs);
  }

  get state(): CacheState {
    return this.#state;
  }

  /** Changes the properties in `patch`; counters continue from their values. */
  update(patch: Partial<CacheState>, nowMs: number): void {
    this.#state = checked({ ...this.#state, ...patch });
    this.#bytesOut.setRate(this.#state.kbps, nowMs);
    this.#bytesIn.setRate(Math.floor(this.#state.kbps / 10), nowMs);
    this.#responses.setRate(this.#state, nowMs);
  }

  /** The body of a correct answer at `nowMs`. */
  payload(nowMs: number, full: boolean, csv: boolean): Payload {
    const state = this.#state;
    const { interfaceName, remapHosts } = this.description;
    return payloadWriter(state.format, csv || state.csv === 'always')(
      {
        interfaceName,
        remapHosts,
        speedMbps: state.speedMbps,
        loadAverage: state.loadAverage,
        notAvailable: state.notAvailable,
        connections: state.connections,
        extraStats: state.extraStats,
        bytesIn: this.#bytesIn.bytesAt(nowMs),
        bytesOut: this.#bytesOut.bytesAt(nowMs),
        responses: this.#responses.countsAt(nowMs, trafficShares(remapHosts)),
      },
      full,
    );
  }
}

/** Rejects an invalid value immediately, instead of in the middle of a later response. */
function checked(state: CacheState): CacheState {
  if (!Number.isSafeInteger(state.kbps) || state.kbps < 0) {
    throw new RangeError(`kbps must be a whole number, zero or more, not ${state.kbps}`);
  }
  if (!(state.errorShare >= 0 && state.errorShare <= 1)) {
    throw new RangeError(`errorShare must be from 0 to 1, not ${state.errorShare}`);
  }
  return state;
}

/**
 * Counts bytes that grow exactly with time: 1 kbps is one bit each millisecond, so only incomplete bytes are
 * rounded. Wraps at 64 bits like the counters of a real interface.
 */
export class TrafficCounter {
  #bits: bigint;
  #kbps: number;
  #since: number;

  constructor(startBytes: bigint, kbps: number, nowMs: number) {
    this.#bits = startBytes << 3n;
    this.#kbps = kbps;
    this.#since = nowMs;
  }

  /** Returns the count at `nowMs`, which must be a whole number that never decreases. */
  bytesAt(nowMs: number): bigint {
    return BigInt.asUintN(64, this.#bitsAt(nowMs) >> 3n);
  }

  /** Grows by `kbps`, a whole number, from now on. */
  setRate(kbps: number, nowMs: number): void {
    this.#bits = this.#bitsAt(nowMs);
    this.#since = nowMs;
    this.#kbps = kbps;
  }

  #bitsAt(nowMs: number): bigint {
    return this.#bits + BigInt(this.#kbps) * BigInt(nowMs - this.#since);
  }
}
