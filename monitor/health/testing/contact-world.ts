import { type CacheName, cacheName } from '../../../common/ids.ts';
import { stableHash } from '../../../common/stable-hash.ts';
import { IsolationDetector } from '../isolation-detector.ts';

export interface ContactWorldOptions {
  /** How many caches this monitor polls. */
  readonly caches: number;
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** From and to, in ms from the start: this monitor reaches no cache. */
  readonly cutsMs?: readonly (readonly [fromMs: number, toMs: number])[];
  /** From then on these of its caches do not answer. */
  readonly dies?: { readonly atMs: number; readonly which: (cache: number) => boolean };
  /** How polls of a dead cache, and new connections during a cut, fail: no answer, or refused at once. */
  readonly failure?: 'silence' | 'refusal';
  /** At that moment a firewall forgets all connections: from then on it drops what is sent over them. */
  readonly forgetsMs?: number;
  /** Extra response time of one cache in five; 0 by default. */
  readonly busyMs?: number;
  /** Another seed gives other turns and distances. */
  readonly seed?: string;
}

/** Caches that others poll, ready to be witnesses. */
const OTHERS = 10;

const BUSY = 5;

/** Length of a step in ms, as for turns of polls in `Schedule`. */
const STEP_MS = 10;

/** When TCP sends a lost request again, and the first packet of a new connection: in ms. */
const REPEATS = { kept: [0, 200, 600, 1400, 3000], new: [0, 1000, 3000] } as const;

/** Simulates the polls of one monitor, while caches and the network work or fail. */
export class ContactWorld {
  readonly contact = new IsolationDetector();
  /** Since when a cache is reported as unavailable. */
  readonly downMs = new Map<number, number>();
  /** Polls without an answer. */
  unanswered = 0;
  nowMs = 0;
  readonly #options: ContactWorldOptions;
  readonly #names: readonly CacheName[];
  readonly #turns: readonly (readonly number[])[];
  readonly #due = new Map<number, (() => void)[]>();
  readonly #polling = new Set<number>();
  /** Since when a cache has had its connection; a poll that fails ends it. */
  readonly #connectedMs = new Map<number, number>();
  #looks = 0;

  constructor(options: ContactWorldOptions) {
    const { caches, intervalMs, timeoutMs } = options;
    this.#options = options;
    this.#names = Array.from({ length: caches }, (_, cache) => cacheName(`edge-${cache}`));
    const turns: number[][] = Array.from({ length: intervalMs / STEP_MS }, () => []);
    for (const cache of this.#names.keys()) {
      turns[this.#chance('turn', cache, turns.length)]?.push(cache);
      this.#connectedMs.set(cache, 0);
    }
    this.#turns = turns;
    this.contact.configure({ otherGroups: 2, pollIntervalMs: intervalMs, peerIntervalMs: intervalMs }, 0);
    this.contact.follow(new Set(this.#names), timeoutMs);
  }

  /** @param eachSecond is called in between */
  run(untilMs: number, eachSecond: () => void = () => {}): void {
    const everyMs = this.contact.lookEveryMs ?? Number.POSITIVE_INFINITY;
    for (; this.nowMs < untilMs; this.nowMs += STEP_MS) {
      const turn = this.#turns[(this.nowMs / STEP_MS) % this.#turns.length];
      for (const cache of turn ?? []) if (!this.#polling.has(cache)) this.#poll(cache);
      for (const action of this.#due.get(this.nowMs) ?? []) action();
      this.#due.delete(this.nowMs);
      if (this.nowMs >= (this.#looks + 1) * everyMs) {
        this.#looks++;
        if (this.contact.needsWitness(this.nowMs, () => this.#polling.size > 0)) this.#askWitnesses();
      }
      if (this.nowMs % 1000 === 0) eachSecond();
    }
  }

  /**
   * As in `RepeatingConnection`: without an answer by half of its time, it is sent again over a new
   * connection.
   */
  #poll(cache: number): void {
    const startMs = this.nowMs;
    const halfMs = this.#options.timeoutMs / 2;
    const isKept = this.#connectedMs.has(cache);
    let asking = 0;
    let isOver = false;
    const ask = (connection: keyof typeof REPEATS, withinMs: number): void => {
      asking++;
      this.#ask(cache, connection, withinMs, (isSilent) => {
        asking--;
        if (isOver || (isSilent && (asking > 0 || this.nowMs < startMs + halfMs))) return;
        isOver = true;
        if (connection === 'new') this.#connectedMs.set(cache, this.nowMs);
        this.#polled(cache, startMs, isSilent);
      });
    };
    this.#polling.add(cache);
    ask(isKept ? 'kept' : 'new', 2 * halfMs);
    this.#at(startMs + halfMs, () => {
      if (!isOver && (isKept || asking === 0)) ask('new', halfMs);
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
    if (!this.contact.polled(poll)) return;
    if (!isSilent) this.downMs.delete(cache);
    else if (!this.downMs.has(cache)) this.downMs.set(cache, this.nowMs);
  }

  /** Asks one cache that is polled here, and one of the others. */
  #askWitnesses(): void {
    const { caches, timeoutMs } = this.#options;
    for (const witness of [this.#looks % caches, caches + (this.#looks % OTHERS)]) {
      this.#ask(witness, 'new', timeoutMs, (isSilent) => {
        if (!isSilent) this.contact.witnessHeard(this.nowMs);
      });
    }
  }

  #ask(
    cache: number,
    connection: keyof typeof REPEATS,
    withinMs: number,
    end: (isSilent: boolean) => void,
  ): void {
    const { dies, failure, busyMs = 0 } = this.#options;
    // Time there and back, twice if a connection has to be made.
    const wayMs = (2 + this.#chance('trip', cache, 120)) * (connection === 'new' ? 2 : 1);
    const tripMs = wayMs + (cache % BUSY === BUSY - 1 ? busyMs : 0);
    const isMortal = dies !== undefined && cache < this.#names.length && dies.which(cache);
    let answeredMs = Number.POSITIVE_INFINITY;
    let refusedMs = Number.POSITIVE_INFINITY;
    for (const afterMs of this.#isForgotten(cache, connection) ? [] : REPEATS[connection]) {
      const sentMs = this.nowMs + afterMs;
      const isThere = this.#isOpen(sentMs);
      const isDead = isMortal && sentMs >= dies.atMs;
      if (isThere && !isDead && this.#isOpen(sentMs + tripMs)) answeredMs = sentMs + tripMs;
      // During a cut, old connections hang; a dead cache ends them.
      else if (failure === 'refusal' && (isThere ? isDead : connection === 'new'))
        refusedMs = sentMs + STEP_MS;
      else continue;
      break;
    }
    const latestMs = this.nowMs + withinMs;
    const endMs = Math.min(answeredMs, refusedMs, latestMs);
    this.#at(Math.ceil(endMs / STEP_MS) * STEP_MS, () => end(answeredMs > latestMs));
  }

  #isForgotten(cache: number, connection: keyof typeof REPEATS): boolean {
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
    return (this.#options.cutsMs ?? []).every(([fromMs, toMs]) => ms < fromMs || ms >= toMs);
  }

  #chance(what: string, cache: number, below: number): number {
    return (stableHash(`${this.#options.seed ?? ''} ${what} ${cache}`) >>> 0) % below;
  }
}
