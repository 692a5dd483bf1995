import type { MonitorName } from '../../../common/ids.ts';
import { FINDINGS_HEADER } from '../../api/paths.ts';
import { monitorBodies } from '../../poll/body-budget.ts';
import { CacheConnection, type ConnectionOptions } from '../../poll/cache-connection.ts';
import type { FetchOutcome } from '../../poll/fetch-outcome.ts';
import { PollLoop } from '../../poll/poll-loop.ts';
import { secureUrl } from '../../poll/redirect.ts';
import { EarlyPolls, earlySpacingMs, type Listen, MAX_SPACING_MS } from '../links/change-listener.ts';
import type { PeerTarget } from '../links/peer-targets.ts';

/** Applies to all polled monitors. A change restarts all polling. */
export interface PeerPollOptions {
  readonly intervalMs: number;
  /** Covers connecting, headers and body together. */
  readonly timeoutMs: number;
  readonly keepAlive: boolean;
  readonly accept: string;
  readonly maxBodyBytes: number;
}

/** A finished poll of a peer. Its response is not parsed yet. */
export interface PeerResult {
  readonly target: PeerTarget;
  /** Wall-clock time, in ms since the epoch. */
  readonly endMs: number;
  readonly durationMs: number;
  readonly outcome: FetchOutcome;
}

export interface PeerPollerOptions {
  readonly userAgent: string;
  /** Shifts the schedule, so that two monitors poll a peer at different times. */
  readonly seed: string;
  readonly onResult: (result: PeerResult) => void;
  /** If given, a peer that announces a change is polled early. */
  readonly listen?: Listen;
  /** Returns true if a peer's changes arrive in its reports, so that it needs fewer early polls. */
  readonly sendsReports?: ((peer: MonitorName) => boolean) | undefined;
}

interface PolledPeer {
  target: PeerTarget;
  readonly connection: PeerConnection;
  readonly early: EarlyPolls;
  listener: ReturnType<Listen> | undefined;
  /** True while its verdicts arrive in its reports. It is then neither polled nor listened to. */
  isPaused: boolean;
  isRunning: boolean;
  hasLastPollSucceeded: boolean;
}

/**
 * Polls every peer once per interval. The first failure after a success is retried before it counts, so that a
 * single failed poll never removes the verdict that keeps a cache up.
 */
export class PeerPoller {
  readonly #options: PeerPollerOptions;
  readonly #loop = new PollLoop<PeerTarget, PeerPollOptions, PolledPeer>({
    nameOf: (target) => target.peer,
    isSame: (a, b) => a.url === b.url,
    open: (target, options) => this.#open(target, options),
    close: ({ listener, early, connection }) => {
      listener?.close();
      early.close();
      connection.close();
    },
    onTick: (polled) => this.#poll(polled),
    scheduleOptions: () => ({ seed: this.#options.seed }),
  });

  constructor(options: PeerPollerOptions) {
    this.#options = options;
  }

  /** Polls these peers from now on. Unchanged peers keep their connections and their slots. */
  apply(targets: readonly PeerTarget[], options: PeerPollOptions): void {
    this.#loop.apply(targets, options);
  }

  /** Makes the next poll of a peer use a new connection. Call it after an answer that cannot be used. */
  reconnect(peer: MonitorName): void {
    this.#loop.states.get(peer)?.connection.reconnect();
  }

  /** Stops the polls of a peer, or sends one now and goes on with them. */
  setPaused(peer: MonitorName, isPaused: boolean): void {
    const polled = this.#loop.states.get(peer);
    if (polled === undefined || polled.isPaused === isPaused) return;
    polled.isPaused = isPaused;
    polled.listener?.close();
    polled.listener = isPaused
      ? undefined
      : this.#options.listen?.(polled.target.url, () => polled.early.request());
    if (isPaused) polled.hasLastPollSucceeded = true;
    else polled.early.request();
  }

  stop(): void {
    this.#loop.stop();
  }

  #open(target: PeerTarget, options: PeerPollOptions): PolledPeer {
    const connection = new PeerConnection(target.url, this.#options.userAgent, options, 2);
    const spacingMs = (): number =>
      Math.max(
        earlySpacingMs(options.intervalMs, this.#loop.states.size),
        this.#options.sendsReports?.(target.peer) ? Math.min(options.intervalMs, MAX_SPACING_MS) : 0,
      );
    const early = new EarlyPolls(spacingMs, () => this.#poll(polled));
    const listener = this.#options.listen?.(target.url, () => early.request());
    const polled: PolledPeer = {
      target,
      connection,
      early,
      listener,
      isPaused: false,
      isRunning: false,
      hasLastPollSucceeded: false,
    };
    return polled;
  }

  /** Starts a poll. Returns false if the previous one is still running. */
  #poll(polled: PolledPeer): boolean {
    if (polled.isPaused) return true;
    if (polled.isRunning) return false;
    polled.isRunning = true;
    this.#fetch(polled, polled.hasLastPollSucceeded ? 2 : 1);
    return true;
  }

  #fetch(polled: PolledPeer, attempts: number): void {
    const startMs = performance.now();
    polled.connection.fetch((outcome) => {
      if (outcome.kind === 'failure' && attempts > 1) {
        this.#fetch(polled, attempts - 1);
        return;
      }
      polled.isRunning = false;
      polled.hasLastPollSucceeded = outcome.kind === 'answer';
      const durationMs = performance.now() - startMs;
      this.#options.onResult({ target: polled.target, endMs: Date.now(), durationMs, outcome });
    });
  }
}

/**
 * The connection to another monitor. A monitor that serves HTTPS redirects plain HTTP to it. That redirect is
 * followed, with certificate verification, and remembered until a request fails. No other redirect is (D53).
 */
export class PeerConnection {
  readonly #options: ConnectionOptions;
  readonly #plain: CacheConnection;
  #secure: CacheConnection | null = null;
  #isClosed = false;

  /** @param idleIntervals the connection is reused if it was idle for at most this many intervals, or a minute */
  constructor(url: string, userAgent: string, options: PeerPollOptions, idleIntervals: number) {
    const { intervalMs, ...request } = options;
    const idleMs = Math.max(60_000, intervalMs * idleIntervals);
    const headerLines = [`${FINDINGS_HEADER}: 1`];
    this.#options = { ...request, url, fqdn: '', userAgent, headerLines, idleMs, budget: monitorBodies };
    this.#plain = new CacheConnection(this.#options);
  }

  /** Sends one request. Calls `done` exactly once, unless the connection is closed first. */
  fetch(done: (outcome: FetchOutcome) => void): void {
    if (this.#secure !== null) this.#fetchSecure(this.#secure, done);
    else {
      this.#plain.fetch((outcome) => {
        const location = outcome.kind === 'failure' ? outcome.location : undefined;
        const url = secureUrl(location, this.#options.url);
        if (url === null || this.#isClosed) done(outcome);
        else {
          this.#secure = new CacheConnection({ ...this.#options, url });
          this.#fetchSecure(this.#secure, done);
        }
      });
    }
  }

  /** Makes the next request use a new socket. */
  reconnect(): void {
    this.#plain.reconnect();
    this.#secure?.reconnect();
  }

  close(): void {
    this.#isClosed = true;
    this.#plain.close();
    this.#secure?.close();
  }

  #fetchSecure(secure: CacheConnection, done: (outcome: FetchOutcome) => void): void {
    secure.fetch((outcome) => {
      if (outcome.kind === 'failure') {
        secure.close();
        this.#secure = null;
      }
      done(outcome);
    });
  }
}
