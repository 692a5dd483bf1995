import { EarlyTurns, earlySpacingMs } from './early-turns.ts';
import type { FetchOutcome } from './exchange.ts';
import type { PeerConnection } from './peer-connection.ts';
import { connectPeer, type Listen, PeerLoop, type PeerPollOptions } from './peer-loop.ts';
import type { PeerTarget } from './peer-targets.ts';

/** A poll of a peer that has ended. Its answer is not parsed yet. */
export interface PeerResult {
  readonly target: PeerTarget;
  /** ms since the epoch. */
  readonly endMs: number;
  /** ms. */
  readonly durationMs: number;
  readonly outcome: FetchOutcome;
}

export interface PeerPollerOptions {
  readonly userAgent: string;
  /** Gives two monitors different times for their turns. */
  readonly seed: string;
  readonly onResult: (result: PeerResult) => void;
  /** Listens for news of a peer, which is then asked before its turn; absent: no listening. */
  readonly listen?: Listen;
}

interface PolledPeer {
  readonly target: PeerTarget;
  readonly connection: PeerConnection;
  isRunning: boolean;
  /** Whether its last poll succeeded. */
  hasAnswered: boolean;
  close(): void;
}

/**
 * Polls every peer once an interval: reference 7.1. If a peer answered last time, a failed poll is repeated
 * once before it counts: one lost poll must not remove the verdict that keeps a cache up.
 */
export class PeerPoller {
  readonly #options: PeerPollerOptions;
  readonly #loop: PeerLoop<PolledPeer>;

  constructor(options: PeerPollerOptions) {
    this.#options = options;
    this.#loop = new PeerLoop({ seed: options.seed, onTurn: (polled) => this.#poll(polled) });
  }

  /** Polls these peers from now on. Peers that did not change keep their connections and their turns. */
  apply(targets: readonly PeerTarget[], manner: PeerPollOptions): void {
    this.#loop.apply(
      targets.map((target) => ({
        name: target.peer,
        key: target.url,
        begin: () => this.#begin(target, manner),
      })),
      manner,
    );
  }

  stop(): void {
    this.#loop.stop();
  }

  #begin(target: PeerTarget, manner: PeerPollOptions): PolledPeer {
    const connection = connectPeer(target.url, this.#options.userAgent, manner, 2);
    const spacingMs = () => earlySpacingMs(manner.intervalMs, this.#loop.members.length);
    const early = new EarlyTurns(spacingMs, () => this.#poll(polled));
    const news = this.#options.listen?.(target.url, () => early.hear());
    const close = (): void => {
      news?.close();
      early.close();
      connection.close();
    };
    const polled: PolledPeer = { target, connection, isRunning: false, hasAnswered: false, close };
    return polled;
  }

  /** A peer whose last poll is still running misses its turn. @returns whether the poll began */
  #poll(polled: PolledPeer): boolean {
    if (polled.isRunning) return false;
    polled.isRunning = true;
    this.#ask(polled, polled.hasAnswered ? 2 : 1);
    return true;
  }

  #ask(polled: PolledPeer, tries: number): void {
    const startMs = performance.now();
    polled.connection.fetch((outcome) => {
      if (outcome.kind === 'failure' && tries > 1) {
        this.#ask(polled, tries - 1);
        return;
      }
      polled.isRunning = false;
      polled.hasAnswered = outcome.kind === 'answer';
      const durationMs = performance.now() - startMs;
      this.#options.onResult({ target: polled.target, endMs: Date.now(), durationMs, outcome });
    });
  }
}
