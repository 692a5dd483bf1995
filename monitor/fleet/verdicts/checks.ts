import { getOrCreate } from '../../../common/maps.ts';
import { NEVER } from './observation.ts';
import type { Address } from './observed-cache.ts';

/** An address that should be polled outside the schedule. */
export interface WantedCheck {
  readonly address: Address;
  /** A check that began before this time is too old. */
  readonly sinceMs: number;
  /** True if it is also checked once per interval. */
  readonly isRepeated: boolean;
  /** True if the check will probably fail, so that others come first. */
  readonly isFutile?: boolean;
}

export interface ChecksOptions {
  /** Half of them are kept for new doubts, because checks of dead caches take their whole timeout. */
  readonly maxRunning: () => number;
  /** Starts a check, and calls `done` when it has ended. */
  readonly start: (address: Address, done: () => void) => void;
}

/** Schedules the checks by one monitor or group, within a limit on how many run at a time. */
export class Checks {
  readonly #options: ChecksOptions;
  readonly #startedMs = new WeakMap<Address, number>();
  readonly #running = new Set<Address>();

  constructor(options: ChecksOptions) {
    this.#options = options;
  }

  /** Makes the next check of an address urgent. */
  repeat(address: Address): void {
    this.#startedMs.delete(address);
  }

  /**
   * Starts the checks that are due: first those for new doubts, then the oldest.
   *
   * @returns true if the check for a new doubt has to wait
   */
  run(wanted: Iterable<WantedCheck>, intervalMs: number, nowMs: number): boolean {
    const maxRunning = this.#options.maxRunning();
    const [urgent, later]: [Address[], Address[]] = [[], []];
    const startedMs = (address: Address): number => this.#startedMs.get(address) ?? NEVER;
    for (const { address, sinceMs, isRepeated, isFutile } of wanted) {
      if (this.#running.has(address)) continue;
      if (startedMs(address) < sinceMs) (isFutile ? later : urgent).push(address);
      else if (isRepeated && nowMs - startedMs(address) >= intervalMs) later.push(address);
    }
    const room = Math.max(0, maxRunning - this.#running.size);
    for (const address of interleaved(urgent, room)) this.#start(address, nowMs);
    for (const address of later.sort((a, b) => startedMs(a) - startedMs(b) || 0)) {
      if (this.#running.size >= maxRunning / 2) break;
      this.#start(address, nowMs);
    }
    return urgent.length > room;
  }

  #start(address: Address, nowMs: number): void {
    if (this.#running.has(address)) return;
    this.#running.add(address);
    this.#startedMs.set(address, nowMs);
    this.#options.start(address, () => this.#running.delete(address));
  }
}

/** Returns up to `limit` addresses, from each cachegroup in turn, so that a dead one cannot crowd out the others. */
export function interleaved(addresses: readonly Address[], limit: number): readonly Address[] {
  if (addresses.length <= limit) return addresses;
  const counts = new Map<string, { count: number }>();
  const ranked = addresses.map((address) => ({
    address,
    rank: getOrCreate(counts, address.path, () => ({ count: 0 })).count++,
  }));
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, limit)
    .map(({ address }) => address);
}
