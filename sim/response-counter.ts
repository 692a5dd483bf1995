/** Client responses by status class. */
export interface ResponseCounts {
  readonly status2xx: bigint;
  readonly status3xx: bigint;
  readonly status4xx: bigint;
  readonly status5xx: bigint;
}

/** The outgoing traffic of a cache, and the share of it that is 5xx responses. */
export interface ResponseRate {
  readonly kbps: number;
  readonly errorShare: number;
}

const MILLION = 1_000_000n;

/** A response averages 50 kB. */
const MICROBITS_PER_RESPONSE = 50_000n * 8n * MILLION;

/** Counts the responses that make up a cache's traffic. No count ever decreases. */
export class ResponseCounter {
  /** Traffic until `#since`, in millionths of a bit, so that small shares are not rounded away. */
  #all: bigint;
  #errors: bigint;
  #since: number;
  #kbps = 0n;
  #errorsPerMillion = 0n;

  constructor(startBytes: bigint, rate: ResponseRate, nowMs: number) {
    this.#all = startBytes * 8n * MILLION;
    this.#errors = startBytes * 8n * perMillion(rate.errorShare);
    this.#since = nowMs;
    this.setRate(rate, nowMs);
  }

  setRate({ kbps, errorShare }: ResponseRate, nowMs: number): void {
    [this.#all, this.#errors] = this.#trafficAt(nowMs);
    this.#since = nowMs;
    this.#kbps = BigInt(kbps);
    this.#errorsPerMillion = perMillion(errorShare);
  }

  /** Returns the counts of one of `shares` equal parts of the traffic. */
  countsAt(nowMs: number, shares: number): ResponseCounts {
    const [all, errors] = this.#trafficAt(nowMs);
    const perResponse = MICROBITS_PER_RESPONSE * BigInt(shares);
    // Of 999 other responses, 20 are redirects and 5 client errors.
    const others = (in999: bigint): bigint => ((all - errors) * in999) / (999n * perResponse);
    return {
      status2xx: others(974n),
      status3xx: others(20n),
      status4xx: others(5n),
      status5xx: errors / perResponse,
    };
  }

  #trafficAt(nowMs: number): [all: bigint, errors: bigint] {
    const bits = this.#kbps * BigInt(nowMs - this.#since);
    return [this.#all + bits * MILLION, this.#errors + bits * this.#errorsPerMillion];
  }
}

const perMillion = (share: number): bigint => BigInt(Math.round(share * 1e6));
