import type { LookupAddress } from 'node:dns';
import { isIP, type LookupFunction } from 'node:net';
import { systemTimers, type Timers } from '../time.ts';
import { isUnknownName, resolveName } from './system-resolver.ts';

/** A connection waits this long for a lookup before it uses the last known addresses. */
export const LOOKUP_PATIENCE_MS = 300;

/** The name behind a kept-alive connection is looked up again after this long. */
export const RECHECK_MS = 30_000;

/** Beyond this number, the oldest name is forgotten. */
const MAX_NAMES = 10_000;

interface KnownName {
  /** The result of the last successful lookup. Empty if there is none, or if the name has been deleted. */
  addresses: readonly LookupAddress[];
  running: Promise<readonly LookupAddress[]> | null;
  /** The addresses at the last recheck, or else the first ones. */
  checked: readonly LookupAddress[];
  checkedMs: number;
  moves: number;
}

/**
 * Resolves host names for all clients. Each new connection looks its name up, and a name has one lookup at a
 * time. While the name server is slow or down, the last known addresses are used.
 */
export class HostNames {
  /** Returns the addresses or the error that replace a lookup, if the program follows this name by itself. */
  chosen: (name: string) => readonly string[] | Error = () => [];
  readonly #resolve: (name: string) => Promise<readonly LookupAddress[]>;
  readonly #timers: Timers;
  readonly #names = new Map<string, KnownName>();

  constructor(resolve: (name: string) => Promise<readonly LookupAddress[]>, timers: Timers = systemTimers) {
    this.#resolve = resolve;
    this.#timers = timers;
  }

  /** Returns at least one address. @throws Error of the resolver if no address is known */
  addressesOf(name: string): Promise<readonly LookupAddress[]> {
    const known = this.#known(name);
    const fresh = this.#lookUp(name, known);
    const last = known.addresses;
    if (last.length === 0) return fresh;
    return new Promise((resolve, reject) => {
      const timer = this.#timers.set(() => resolve(last), LOOKUP_PATIENCE_MS);
      fresh
        .then(resolve, (error: unknown) => (isUnknownName(error) ? reject(error) : resolve(last)))
        .finally(() => this.#timers.clear(timer));
    });
  }

  /** The `lookup` option of a socket. */
  readonly lookup: LookupFunction = (name, { all }, done) => {
    // Errors of the callback must not become rejections.
    this.addressesOf(name).then(
      (addresses) => {
        const [first] = addresses;
        if (all === true) process.nextTick(done, null, [...addresses]);
        else process.nextTick(done, null, first?.address, first?.family);
      },
      (error: unknown) => process.nextTick(done, error),
    );
  };

  /**
   * Returns how often a host has lost an address. When that number changes, kept-alive connections to the host
   * must be replaced, because the old address may still respond. Call it for each request: it starts the
   * rechecks, and never waits for one.
   */
  trackMoves(host: string): number {
    if (isIP(host) !== 0) return 0;
    const known = this.#known(host);
    const nowMs = this.#timers.now();
    if (nowMs - known.checkedMs >= RECHECK_MS) {
      known.checkedMs = nowMs;
      this.#lookUp(host, known).then(
        (addresses) => {
          const isKept = ({ address }: LookupAddress) => addresses.some((each) => each.address === address);
          if (!known.checked.every(isKept)) known.moves++;
          known.checked = addresses;
        },
        // A connection that works is better than a name that does not resolve.
        () => {},
      );
    }
    return known.moves;
  }

  #known(name: string): KnownName {
    let known = this.#names.get(name);
    if (known === undefined) {
      if (this.#names.size >= MAX_NAMES) this.#names.delete(this.#names.keys().next().value ?? '');
      known = { addresses: [], running: null, checked: [], checkedMs: this.#timers.now(), moves: 0 };
      this.#names.set(name, known);
    }
    return known;
  }

  #lookUp(name: string, known: KnownName): Promise<readonly LookupAddress[]> {
    const result = this.chosen(name);
    if (result instanceof Error) return Promise.reject(result);
    const chosen = result.map((address) => ({ address, family: isIP(address) }));
    if (chosen.length > 0) {
      if (known.checked.length === 0) known.checked = chosen;
      return Promise.resolve(chosen);
    }
    known.running ??= this.#resolve(name).then(
      (addresses) => {
        known.running = null;
        known.addresses = addresses;
        if (known.checked.length === 0) known.checked = addresses;
        return addresses;
      },
      (error: unknown) => {
        known.running = null;
        if (isUnknownName(error)) known.addresses = [];
        throw error;
      },
    );
    return known.running;
  }
}

/** Shared by the whole process, so that all connections to a host share its lookup. */
export const hostNames = new HostNames(resolveName);

/** Returns the host of a URL, an IPv6 address without its brackets. */
export const hostOf = (url: string): string => new URL(url).hostname.replace(/^\[|\]$/g, '');
