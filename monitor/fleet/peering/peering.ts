import { HttpClient } from '../../../common/http/client.ts';
import type { MonitorName } from '../../../common/ids.ts';
import { someNames } from '../../../common/message-text.ts';
import { monotonicNow } from '../../../common/time.ts';
import type { AvailabilityEvent } from '../../health/events.ts';

import type { PeerAnswer } from '../../peers/peer-answer.ts';
import { PEERS, type PeerChange, PeerStates, type PolledPeer } from '../../peers/peer-states.ts';
import { Quorum } from '../../peers/quorum.ts';
import { changeListeners, LISTENER_TIMEOUTS, type OnNews } from '../links/change-listener.ts';
import type { PeerTarget } from '../links/peer-targets.ts';
import { parsePeerPoll } from './parse-peer-poll.ts';
import { PeerPoller, type PeerPollerOptions, type PeerPollOptions, type PeerResult } from './peer-poller.ts';

/** A peer is idle if it has polled no cache for this many intervals, and for at least a minute. */
const IDLE_INTERVALS = 4;
const MIN_IDLE_MS = 60_000;

/** The interval of the check for answers that are too old. */
const EXPIRY_CHECK_MS = 250;

/** At most this many peers are named in a log line. */
const MAX_NAMES = 10;

export interface PeeringOptions extends Pick<PeerPollerOptions, 'sendsReports'> {
  readonly userAgent: string;
  readonly fitted?: (answer: PeerAnswer, peer: MonitorName) => PeerAnswer;
  /** A different value on each monitor, so that they do not all poll at the same moments. */
  readonly seed: string;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** Called when the peers' verdicts change, so that those caches can be combined again. */
  readonly onChange: (change: PeerChange, timeMs: number) => void;
  /** Called with every result, after `onChange`. */
  readonly onResult: (polled: PolledPeer<MonitorName>) => void;
  /** Called with the caches in each valid answer, after `onResult`. `sentMs` is the monotonic time of the request. */
  readonly onCaches?: (
    peer: MonitorName,
    caches: PeerAnswer['caches'],
    timeMs: number,
    sentMs: number,
  ) => void;
  /** Called with the `ETag` header of each answer, before `onChange`. */
  readonly onEtag?: (peer: MonitorName, etag: string, timeMs: number) => void;
  readonly onNews?: OnNews;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}

/** The part of a plan that is about peers. */
export interface PeeringConfig {
  readonly targets: readonly PeerTarget[];
  readonly options: PeerPollOptions;
  /** The interval of health polls. */
  readonly pollIntervalMs: number;
  /** The number of peers that must be available to serve CrStates. 0 or less disables the quorum. */
  readonly quorumMin: number;
}

/** Polls the peers of this monitor, and checks whether enough of them answer. */
export class Peering {
  readonly states: PeerStates<MonitorName>;
  readonly #quorum = new Quorum();
  readonly #poller: PeerPoller;
  readonly #options: PeeringOptions;
  readonly #fitted: (answer: PeerAnswer, peer: MonitorName) => PeerAnswer;
  #timer: NodeJS.Timeout | null = null;

  constructor(options: PeeringOptions) {
    const { userAgent, seed, sendsReports, onEvent, onEtag, onFault } = options;
    this.states = new PeerStates(PEERS, onEvent);
    this.#options = options;
    this.#fitted = options.fitted ?? ((answer) => answer);
    const client = new HttpClient(LISTENER_TIMEOUTS);
    this.#poller = new PeerPoller({
      userAgent,
      seed,
      sendsReports,
      listen: changeListeners(userAgent, () => client, options.onNews),
      onResult: (result) => {
        try {
          const { target, outcome, endMs } = result;
          if (outcome.kind === 'answer') onEtag?.(target.peer, outcome.etag ?? '', endMs);
          this.#recordPoll(result);
        } catch (error) {
          // One peer's answer must not stop the polls of the others.
          onFault(error);
        }
      },
    });
  }

  /** Polls these peers from now on. It does not call `onChange` for the peers that it drops. */
  apply({ targets, options, pollIntervalMs, quorumMin }: PeeringConfig): void {
    this.states.apply(
      targets.map(({ peer }) => peer),
      2 * (options.intervalMs + options.timeoutMs),
      Math.max(MIN_IDLE_MS, IDLE_INTERVALS * pollIntervalMs),
    );
    this.states.revise(this.#fitted);
    this.#quorum.apply({ minimum: quorumMin, settleMs: 2 * options.intervalMs });
    this.#observe(monotonicNow());
    this.#poller.apply(targets, options);
    this.#timer ??= setInterval(() => this.#expire(), EXPIRY_CHECK_MS).unref();
  }

  /** Takes the verdicts that came with a member's report. It is polled for them only while they are null. */
  reported(peer: MonitorName, answer: PeerAnswer | null, sentMs: number): void {
    this.#poller.setPaused(peer, answer !== null);
    if (answer === null || this.#timer === null) return;
    this.#record(
      { peer, endMs: Date.now(), monotonicMs: monotonicNow(), outcome: { kind: 'answer', answer } },
      sentMs,
    );
  }

  /** Drops the verdicts of peers that are about an address or port that a cache has left. */
  dropOutdated(): void {
    this.#options.onChange(this.states.revise(this.#fitted), Date.now());
  }

  /** Returns the reason why the combined states must not be served, or null if there is a quorum. */
  quorumProblem(): string | null {
    return this.#quorum.problem(monotonicNow());
  }

  /** Returns the reason why the quorum makes this monitor not ready, or null if it does not. */
  notReadyReason(): string | null {
    return this.#quorum.notReadyReason(monotonicNow());
  }

  /**
   * Names the peers that have not been polled yet, or returns null. The readiness gate waits for them,
   * because a cache that only they can reach would be reported as down.
   */
  waitingReason(): string | null {
    const names = this.states.sorted.filter(({ lastMs }) => lastMs === null).map(({ name }) => name);
    return names.length === 0 ? null : `some peers not asked yet: ${someNames(names, MAX_NAMES, '')}`;
  }

  stop(): void {
    this.#poller.stop();
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
  }

  #recordPoll(result: PeerResult): void {
    const { peer, url } = result.target;
    const polled = parsePeerPoll(peer, url, { ...result, monotonicMs: monotonicNow() });
    const counts = this.#record(polled, polled.monotonicMs - result.durationMs);
    if (!counts && result.outcome.kind === 'answer') this.#poller.reconnect(peer);
  }

  /** Returns true if the result is an answer that counts. */
  #record(received: PolledPeer<MonitorName>, sentMs: number): boolean {
    const { peer } = received;
    let polled = received;
    if (polled.outcome.kind === 'answer')
      polled = { ...polled, outcome: { kind: 'answer', answer: this.#fitted(polled.outcome.answer, peer) } };
    this.#options.onChange(this.states.record(polled), polled.endMs);
    this.#observe(monotonicNow());
    // A peer that has stopped polling still answers, but its answer does not count (D154).
    const reason = polled.outcome.kind === 'answer' ? (this.states.get(peer)?.error ?? null) : null;
    this.#options.onResult(reason === null ? polled : { ...polled, outcome: { kind: 'error', reason } });
    if (polled.outcome.kind === 'error' || reason !== null) return false;
    this.#options.onCaches?.(peer, polled.outcome.answer.caches, polled.endMs, sentMs);
    return true;
  }

  /** Drops the answers of peers that are too old. */
  #expire(): void {
    const nowMs = Date.now();
    const monotonicNowMs = monotonicNow();
    const change = this.states.expire(monotonicNowMs, nowMs);
    if (change.caches.length + change.deliveryServices.length > 0) this.#options.onChange(change, nowMs);
    this.#observe(monotonicNowMs);
  }

  #observe(monotonicNowMs: number): void {
    const { available, sorted } = this.states;
    const unasked = sorted.filter(({ lastMs }) => lastMs === null).length;
    this.#quorum.observe(available.length, sorted.length, monotonicNowMs, unasked);
  }
}
