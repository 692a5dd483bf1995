import { type CacheName, cacheName } from '../../../../common/ids.ts';
import { stableHash } from '../../../../common/strings.ts';
import { IsolationDetector } from '../isolation-detector.ts';

export interface SimulationOptions {
  /** The number of caches that this monitor polls. */
  readonly caches: number;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** The periods in which this monitor reaches no cache, in ms from the start. */
  readonly outagesMs?: readonly (readonly [fromMs: number, toMs: number])[];
  /** The selected caches stop responding at this time. */
  readonly dies?: { readonly atMs: number; readonly which: (cache: number) => boolean };
  /** The failure mode of a dead cache, and of new connections during an outage. */
  readonly failure?: 'silence' | 'refusal';
  /** The time at which a firewall loses its state and starts dropping packets of existing connections. */
  readonly forgetsMs?: number;
  /** Extra response time of one cache in five; 0 by default. */
  readonly busyMs?: number;
  /** Determines the poll offsets and network latencies. */
  readonly seed?: string;
}

/** The number of other groups' caches that serve as reference caches. */
const OTHERS = 10;

const BUSY = 5;

/** Length of a step in ms, as for turns of polls in `Schedule`. */
const STEP_MS = 10;

/** The times in ms at which TCP retransmits a request on a kept connection, or the SYN of a new one. */
const RETRANSMITS = { kept: [0, 200, 600, 1400, 3000], new: [0, 1000, 3000] } as const;

/** Simulates the polls of one monitor, while caches and the network work or fail. */
export class NetworkSimulation {
  readonly detector = new IsolationDetector();
  /** The time at which each unavailable cache was marked down. */
  readonly downMs = new Map<number, number>();
  /** Polls without an answer. */
  unanswered = 0;
  nowMs = 0;
  readonly #options: SimulationOptions;
  readonly #names: readonly CacheName[];
  readonly #turns: readonly (readonly number[])[];
  readonly #due = new Map<number, (() => void)[]>();
  readonly #polling = new Set<number>();
  /** The time at which each cache's connection was opened. A failed poll closes it. */
  readonly #connectedMs = new Map<number, number>();
  #checks = 0;

  constructor(options: SimulationOptions) {
    const { caches, intervalMs, timeoutMs } = options;
    this.#options = options;
    this.#names = Array.from({ length: caches }, (_, cache) => cacheName(`edge-${cache}`));
    const turns: number[][] = Array.from({ length: intervalMs / STEP_MS }, () => []);
    for (const cache of this.#names.keys()) {
      turns[this.#random('turn', cache, turns.length)]?.push(cache);
      this.#connectedMs.set(cache, 0);
    }
    this.#turns = turns;
    this.detector.configure({ otherGroups: 2, pollIntervalMs: intervalMs, peerIntervalMs: intervalMs }, 0);
    this.detector.setCaches(new Set(this.#names), timeoutMs);
  }

  /** Runs the simulation, calling `eachSecond` once per simulated second. */
  run(untilMs: number, eachSecond: () => void = () => {}): void {
    const everyMs = this.detector.probeCheckIntervalMs ?? Number.POSITIVE_INFINITY;
    for (; this.nowMs < untilMs; this.nowMs += STEP_MS) {
      const turn = this.#turns[(this.nowMs / STEP_MS) % this.#turns.length];
      for (const cache of turn ?? []) if (!this.#polling.has(cache)) this.#poll(cache);
      for (const action of this.#due.get(this.nowMs) ?? []) action();
      this.#due.delete(this.nowMs);
      if (this.nowMs >= (this.#checks + 1) * everyMs) {
        this.#checks++;
        if (this.detector.checkSilence(this.nowMs, () => this.#polling.size > 0))
          this.#probeReferenceCaches();
      }
      if (this.nowMs % 1000 === 0) eachSecond();
    }
  }

  /**
   * Polls like the real poller: a request without a response after half the timeout is retried on a new
   * connection.
   */
  #poll(cache: number): void {
    const startMs = this.nowMs;
    const halfMs = this.#options.timeoutMs / 2;
    const isKept = this.#connectedMs.has(cache);
    let pending = 0;
    let isOver = false;
    const request = (connection: keyof typeof RETRANSMITS, withinMs: number): void => {
      pending++;
      this.#request(cache, connection, withinMs, (isSilent) => {
        pending--;
        if (isOver || (isSilent && (pending > 0 || this.nowMs < startMs + halfMs))) return;
        isOver = true;
        if (connection === 'new') this.#connectedMs.set(cache, this.nowMs);
        this.#polled(cache, startMs, isSilent);
      });
    };
    this.#polling.add(cache);
    request(isKept ? 'kept' : 'new', 2 * halfMs);
    this.#at(startMs + halfMs, () => {
      if (!isOver && (isKept || pending === 0)) request('new', halfMs);
    });
  }

  #polled(cache: number, startMs: number, isSilent: boolean): void {
    this.#polling.delete(cache);
    if (isSilent) {
      this.#connectedMs.delete(cache);
      this.unanswered++;
    }
    const name = this.#names[cache] ?? cacheName('');
    const durationMs = this.nowMs - startMs;
    const poll = { cache: name, endMs: this.nowMs, durationMs, stalledMs: 0, isSilent };
    if (!this.detector.recordPoll(poll)) return;
    if (!isSilent) this.downMs.delete(cache);
    else if (!this.downMs.has(cache)) this.downMs.set(cache, this.nowMs);
  }

  /** Probes one of this monitor's caches and one of another group. */
  #probeReferenceCaches(): void {
    const { caches, timeoutMs } = this.#options;
    for (const reference of [this.#checks % caches, caches + (this.#checks % OTHERS)]) {
      this.#request(reference, 'new', timeoutMs, (isSilent) => {
        if (!isSilent) this.detector.recordProbeResponse(this.nowMs);
      });
    }
  }

  #request(
    cache: number,
    connection: keyof typeof RETRANSMITS,
    withinMs: number,
    end: (isSilent: boolean) => void,
  ): void {
    const { dies, failure, busyMs = 0 } = this.#options;
    // One round trip, or two for a new connection.
    const networkMs = (2 + this.#random('trip', cache, 120)) * (connection === 'new' ? 2 : 1);
    const tripMs = networkMs + (cache % BUSY === BUSY - 1 ? busyMs : 0);
    const willDie = dies !== undefined && cache < this.#names.length && dies.which(cache);
    let answeredMs = Number.POSITIVE_INFINITY;
    let refusedMs = Number.POSITIVE_INFINITY;
    for (const afterMs of this.#isForgotten(cache, connection) ? [] : RETRANSMITS[connection]) {
      const sentMs = this.nowMs + afterMs;
      const isReachable = this.#isOpen(sentMs);
      const isDead = willDie && sentMs >= dies.atMs;
      if (isReachable && !isDead && this.#isOpen(sentMs + tripMs)) answeredMs = sentMs + tripMs;
      // During an outage, existing connections hang. A dead cache resets them.
      else if (failure === 'refusal' && (isReachable ? isDead : connection === 'new'))
        refusedMs = sentMs + STEP_MS;
      else continue;
      break;
    }
    const latestMs = this.nowMs + withinMs;
    const endMs = Math.min(answeredMs, refusedMs, latestMs);
    this.#at(Math.ceil(endMs / STEP_MS) * STEP_MS, () => end(answeredMs > latestMs));
  }

  #isForgotten(cache: number, connection: keyof typeof RETRANSMITS): boolean {
    const { forgetsMs = Number.POSITIVE_INFINITY } = this.#options;
    const connectedMs = this.#connectedMs.get(cache) ?? 0;
    return connection === 'kept' && this.nowMs >= forgetsMs && connectedMs < forgetsMs;
  }

  #at(ms: number, action: () => void): void {
    const due = this.#due.get(ms) ?? [];
    this.#due.set(ms, due);
    due.push(action);
  }

  #isOpen(ms: number): boolean {
    return (this.#options.outagesMs ?? []).every(([fromMs, toMs]) => ms < fromMs || ms >= toMs);
  }

  #random(what: string, cache: number, below: number): number {
    return (stableHash(`${this.#options.seed ?? ''} ${what} ${cache}`) >>> 0) % below;
  }
}
