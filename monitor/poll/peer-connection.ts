import { monitorBodies } from './body-budget.ts';
import { CacheConnection, type ConnectionOptions } from './cache-connection.ts';
import type { FetchOutcome } from './exchange.ts';

export type PeerConnectionOptions = Omit<ConnectionOptions, 'fqdn'>;

/**
 * The connection to one peer. A peer that serves HTTPS redirects plain HTTP to it (reference 1.5). Such a
 * redirect is followed as `secureUrl` says; the certificate is checked. It is remembered until a request
 * fails. No other redirect is followed (D53).
 */
export class PeerConnection {
  readonly #options: PeerConnectionOptions;
  readonly #plain: CacheConnection;
  #secure: CacheConnection | null = null;
  #isClosed = false;

  constructor(options: PeerConnectionOptions) {
    this.#options = { ...options, budget: monitorBodies };
    this.#plain = new CacheConnection({ ...this.#options, fqdn: '' });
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
          this.#secure = new CacheConnection({ ...this.#options, url, fqdn: '' });
          this.#fetchSecure(this.#secure, done);
        }
      });
    }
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

/** Ports below are those of other services, like SSH and mail. */
const LOWEST_FREE_PORT = 1024;

/**
 * The HTTPS URL to ask instead, if another monitor redirects plain HTTP to it; null: the redirect is not
 * followed. It must lead to the same path on the same host, at port 443 or one from 1024 up: Traffic Ops does
 * not know the port. From an https URL no redirect is followed, so there are no loops.
 */
export function secureUrl(location: string | undefined, asked: string): string | null {
  const target = location === undefined ? null : URL.parse(location, asked);
  const from = new URL(asked);
  if (target === null || from.protocol !== 'http:' || target.protocol !== 'https:') return null;
  const { hostname, port, host, pathname, search } = target;
  if (hostname !== from.hostname || pathname !== from.pathname || search !== from.search) return null;
  return port === '' || Number(port) >= LOWEST_FREE_PORT ? `https://${host}${pathname}${search}` : null;
}
