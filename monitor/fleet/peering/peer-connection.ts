import { monotonicNow } from '../../../common/time.ts';
import { FINDINGS_HEADER } from '../../api/paths.ts';
import { monitorBodies } from '../../poll/body-budget.ts';
import { CacheConnection, type ConnectionOptions } from '../../poll/cache-connection.ts';
import type { EventLoopStalls } from '../../poll/event-loop-stalls.ts';
import type { FetchOutcome } from '../../poll/fetch-outcome.ts';
import { OpenFiles } from '../../poll/open-files.ts';
import { secureUrl } from '../../poll/redirect.ts';

/** Applies to all polled monitors. A change restarts all polling. */
export interface PeerPollOptions {
  readonly intervalMs: number;
  /** Covers connecting, headers and body together. */
  readonly timeoutMs: number;
  readonly keepAlive: boolean;
  readonly accept: string;
  readonly maxBodyBytes: number;
  /** As in `senderText`. */
  readonly sender?: string;
  /** If given, this monitor's own stalls do not count towards the timeout. */
  readonly stalls?: EventLoopStalls | undefined;
}

/** Only a new connection shows the distance to a peer. */
const MAX_CONNECTION_MS = 60_000;

const UNLIMITED = new OpenFiles();

/**
 * The connection to another monitor. A monitor that serves HTTPS redirects plain HTTP to it. That redirect is
 * followed, with certificate verification, and remembered until a request fails. No other redirect is (D53).
 */
export class PeerConnection {
  readonly #options: ConnectionOptions;
  readonly #plain: CacheConnection;
  #secure: CacheConnection | null = null;
  #isClosed = false;
  #connectedMs = monotonicNow();

  /** @param idleIntervals the connection is reused if it was idle for at most this many intervals, or a minute */
  constructor(url: string, userAgent: string, options: PeerPollOptions, idleIntervals: number) {
    const { intervalMs, sender = '1', ...request } = options;
    const idleMs = Math.max(60_000, intervalMs * idleIntervals);
    const headerLines = [`${FINDINGS_HEADER}: ${sender}`];
    const limits = { idleMs, budget: monitorBodies, files: UNLIMITED };
    this.#options = { ...request, ...limits, url, fqdn: '', userAgent, headerLines };
    this.#plain = new CacheConnection(this.#options);
  }

  /** Sends one request. Calls `done` exactly once, unless the connection is closed first. */
  fetch(done: (outcome: FetchOutcome) => void): void {
    if (monotonicNow() - this.#connectedMs >= MAX_CONNECTION_MS) this.reconnect();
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
    this.#connectedMs = monotonicNow();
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
