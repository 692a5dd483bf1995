import type { Address } from './address.ts';
import type { Records } from './records.ts';
import { NEVER } from './timing.ts';

/** An address that should be polled outside the schedule. */
export interface WantedOpinion {
  readonly address: Address;
  /** A poll that began before this time is too old. */
  readonly sinceMs: number;
  /** True if it is also polled once per interval. */
  readonly isRepeated: boolean;
  /** True if the poll will probably fail, so that others come first. */
  readonly isFutile?: boolean;
}

/** Schedules the second opinions of this monitor, within a limit on how many run at a time. */
export class OpinionQueue {
  readonly #startedMs = new WeakMap<Address, number>();
  readonly #running = new Set<Address>();

  end(address: Address): void {
    this.#running.delete(address);
  }

  /** Makes the next poll of an address urgent. */
  repeat(address: Address): void {
    this.#startedMs.delete(address);
  }

  /**
   * Starts the polls that are due: first those for new doubts, then the oldest.
   *
   * @param maxRunning half of them are kept for new doubts, because polls of dead caches take their whole timeout
   * @param start must lead to a call of `end`
   * @returns true if the poll for a new doubt has to wait
   */
  run(
    wanted: Iterable<WantedOpinion>,
    maxRunning: number,
    { config, nowMs }: Pick<Records, 'config' | 'nowMs'>,
    start: (address: Address) => void,
  ): boolean {
    const [urgent, futile, repeated]: [Address[], Address[], Address[]] = [[], [], []];
    const startedMs = (address: Address): number => this.#startedMs.get(address) ?? NEVER;
    for (const { address, sinceMs, isRepeated, isFutile } of wanted) {
      if (this.#running.has(address)) continue;
      if (startedMs(address) < sinceMs) (isFutile ? futile : urgent).push(address);
      else if (isRepeated && nowMs - startedMs(address) >= config.intervalMs) repeated.push(address);
    }
    const startOnce = (address: Address): void => {
      if (this.#running.has(address)) return;
      this.#running.add(address);
      this.#startedMs.set(address, nowMs);
      start(address);
    };
    const room = Math.max(0, maxRunning - this.#running.size);
    for (const address of interleaved(urgent, room)) startOnce(address);
    const later = [...interleaved(futile, maxRunning), ...repeated];
    for (const address of later.sort((a, b) => startedMs(a) - startedMs(b))) {
      if (this.#running.size >= maxRunning / 2) break;
      startOnce(address);
    }
    return urgent.length > room;
  }
}

/** Returns up to `limit` addresses, from each cachegroup in turn, so that a dead one cannot crowd out the others. */
function interleaved(addresses: readonly Address[], limit: number): readonly Address[] {
  const counts = new Map<string, { count: number }>();
  const ranked = addresses.map((address) => ({
    address,
    rank: counts.getOrInsertComputed(address.path, () => ({ count: 0 })).count++,
  }));
  return ranked
    .sort((a, b) => a.rank - b.rank)
    .slice(0, limit)
    .map(({ address }) => address);
}
