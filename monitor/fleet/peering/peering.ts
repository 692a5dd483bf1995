import type { MonitorName } from '../../../common/ids.ts';
import { someNames } from '../../../common/message-text.ts';
import { monotonicNow } from '../../../common/time.ts';
import type { AvailabilityEvent } from '../../health/events.ts';
import { PEERS, type PeerChange, PeerStates } from '../../peers/peer-states.ts';
import { Quorum } from '../../peers/quorum.ts';
import type { PeerTarget } from '../links/peer-targets.ts';
import type { PeerPollOptions } from './peer-connection.ts';

/** A peer is idle if it has polled no cache for this many intervals, and for at least a minute. */
const IDLE_INTERVALS = 4;
const MIN_IDLE_MS = 60_000;

/** At most this many peers are named in a log line. */
const MAX_NAMES = 10;

/** The part of a plan that is about peers. */
export interface PeeringConfig {
  readonly targets: readonly PeerTarget[];
  readonly options: PeerPollOptions;
  /** The interval of health polls. */
  readonly pollIntervalMs: number;
  /** The number of peers that must be available to serve CrStates. 0 or less disables the quorum. */
  readonly quorumMin: number;
}

/** Keeps the answers of the peers, or of the other members of a group, and checks whether there are enough of them. */
export class Peering {
  readonly states: PeerStates<MonitorName>;
  readonly #quorum = new Quorum();

  constructor(onEvent: (event: AvailabilityEvent) => void) {
    this.states = new PeerStates(PEERS, onEvent);
  }

  apply({ targets, options, pollIntervalMs, quorumMin }: PeeringConfig): void {
    this.states.apply(
      targets.map(({ peer }) => peer),
      2 * (options.intervalMs + options.timeoutMs),
      Math.max(MIN_IDLE_MS, IDLE_INTERVALS * pollIntervalMs),
    );
    this.#quorum.apply({ minimum: quorumMin, settleMs: 2 * options.intervalMs });
    this.reviewQuorum();
  }

  /** Call it after each change of `states`. */
  reviewQuorum(): void {
    const { available, sorted } = this.states;
    const unasked = sorted.filter(({ lastMs }) => lastMs === null).length;
    this.#quorum.observe(available.length, sorted.length, monotonicNow(), unasked);
  }

  /** Drops the answers that are too old. */
  expire(): PeerChange {
    const change = this.states.expire(monotonicNow(), Date.now());
    this.reviewQuorum();
    return change;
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
}
