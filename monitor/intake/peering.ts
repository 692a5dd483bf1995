import type { CacheName, MonitorName } from '../../common/ids.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import { inBatches, type Work } from '../../common/work.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import { PEERS, type PeerChange, PeerStates, type PolledPeer } from '../peers/peer-states.ts';
import { Quorum } from '../peers/quorum.ts';
import { newsLines } from '../poll/news-line.ts';
import type { PeerPollOptions } from '../poll/peer-loop.ts';
import { PeerPoller, type PeerResult } from '../poll/peer-poller.ts';
import type { PeerTarget } from '../poll/peer-targets.ts';
import { PeerAnswers } from './peer-answers.ts';
import { polledPeerInSteps } from './polled-peer.ts';

/** A peer is idle after this many poll intervals without a new poll of a cache, and a minute at least. */
const IDLE_INTERVALS = 4;
const LEAST_IDLE_MS = 60_000;

/** At most this many peers are named in a log line. */
const NAMED = 10;

export interface PeeringOptions {
  readonly userAgent: string;
  /** Different for each monitor, so that they do not poll at the same moments. */
  readonly seed: string;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** What peers report has changed: combine the caches again. */
  readonly onChange: (change: PeerChange, timeMs: number) => void;
  /** Every result, after `onChange`. */
  readonly onResult: (polled: PolledPeer<MonitorName>) => void;
  /** The caches of each answer that counts, some at a time, after `onResult`. */
  readonly onCaches?: (peer: MonitorName, caches: readonly CacheName[], timeMs: number) => void;
  /** A fault of this program in taking in a result. */
  readonly onFault: (error: unknown) => void;
}

/** Which peers to ask, and how. */
export interface PeeringConfig {
  readonly targets: readonly PeerTarget[];
  readonly manner: PeerPollOptions;
  /** ms between two health polls of a cache. */
  readonly pollIntervalMs: number;
  /** Fewest peers that must be available for CrStates to be served; 0 or negative: no such rule. */
  readonly quorumMin: number;
}

/** poll → peers: polls the peers of this monitor, and checks whether enough of them answer. */
export class Peering {
  readonly states: PeerStates<MonitorName>;
  readonly #quorum = new Quorum();
  readonly #poller: PeerPoller;
  readonly #answers: PeerAnswers;
  readonly #onChange: PeeringOptions['onChange'];
  readonly #onResult: PeeringOptions['onResult'];
  readonly #onCaches: PeeringOptions['onCaches'];

  constructor({ userAgent, seed, onEvent, onChange, onResult, onCaches, onFault }: PeeringOptions) {
    this.states = new PeerStates(PEERS, onEvent);
    this.#onChange = onChange;
    this.#onResult = onResult;
    this.#onCaches = onCaches;
    this.#answers = new PeerAnswers(onFault);
    this.#poller = new PeerPoller({
      userAgent,
      seed,
      listen: newsLines(userAgent),
      onResult: (result) => this.#answers.add(result.target.peer, this.#read(result, monotonicNow())),
    });
  }

  /** Afterwards all caches have to be combined again. */
  apply({ targets, manner, pollIntervalMs, quorumMin }: PeeringConfig): void {
    this.states.apply(
      targets.map(({ peer }) => peer),
      2 * (manner.intervalMs + manner.timeoutMs),
      Math.max(LEAST_IDLE_MS, IDLE_INTERVALS * pollIntervalMs),
    );
    this.#quorum.apply({ minimum: quorumMin, settleMs: 2 * manner.intervalMs });
    this.#observe(monotonicNow());
    this.#poller.apply(targets, manner);
  }

  /** Why the combined states must not be served; null: they may. Reference 7.4. */
  quorumProblem(): string | null {
    return this.#quorum.problem(this.#expire());
  }

  /** Why routers should be sent to other monitors, as far as peers matter; null: they need not be. */
  unreadyBecause(): string | null {
    return this.#quorum.unreadyBecause(this.#expire());
  }

  /**
   * Which peers were not asked yet, for the gate: a cache that only they can see would be reported as down.
   * null: all were asked.
   */
  unasked(): string | null {
    const names = this.states.sorted.filter(({ lastMs }) => lastMs === null).map(({ name }) => name);
    return names.length === 0 ? null : `some peers not asked yet: ${names.slice(0, NAMED).join(', ')}`;
  }

  stop(): void {
    this.#poller.stop();
    this.#answers.stop();
  }

  *#read(result: PeerResult, arrivedMs: number): Work {
    const { peer, url } = result.target;
    const polled = yield* polledPeerInSteps(peer, url, { ...result, monotonicMs: arrivedMs });
    const compared = yield* this.states.compare(polled);
    this.#onChange(this.states.record(polled, compared), polled.endMs);
    this.#observe(monotonicNow());
    // A peer that has stopped polling still answers, but its answer does not count (D154).
    const reason = polled.outcome.kind === 'answer' ? (this.states.get(peer)?.error ?? null) : null;
    this.#onResult(reason === null ? polled : { ...polled, outcome: { kind: 'error', reason } });
    if (polled.outcome.kind === 'error' || reason !== null || this.#onCaches === undefined) return;
    yield;
    yield* inBatches(polled.outcome.answer.caches.keys(), (caches) =>
      this.#onCaches?.(peer, caches, polled.endMs),
    );
  }

  /** Drops answers of peers that have become too old. @returns the steady time */
  #expire(): number {
    const nowMs = Date.now();
    const monotonicNowMs = monotonicNow();
    // The web page asks before there is a config. That must not count as a lost quorum later.
    if (this.states.sorted.length === 0) return monotonicNowMs;
    this.#onChange(this.states.expire(monotonicNowMs, nowMs), nowMs);
    this.#observe(monotonicNowMs);
    return monotonicNowMs;
  }

  #observe(monotonicNowMs: number): void {
    const { available, sorted } = this.states;
    const unasked = sorted.filter(({ lastMs }) => lastMs === null).length;
    this.#quorum.observe(available.length, sorted.length, monotonicNowMs, unasked);
  }
}
