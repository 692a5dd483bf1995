import { STEP_ITEMS, type Work } from '../../common/work.ts';
import type { PayloadStats, StatValue } from './payload-stats.ts';
import { TooLarge } from './unreadable.ts';

/** The `global` table of a stats_over_http payload, written as JSON or as CSV. */
export interface GlobalTable {
  /** The result of `interfaceCounterNames`. */
  interfaceNames(): Iterable<string>;
  get(name: string): StatValue | undefined;
  /** The digits of an interface counter too large for a float; undefined if there are other characters. */
  exactDigits(name: string): string | undefined;
  /** The table without what `SYSTEM_NAMES` lists. */
  readonly stats: PayloadStats;
}

/** One, five and fifteen minutes. */
export const LOADAVG_NAMES = [
  'plugin.system_stats.loadavg.one',
  'plugin.system_stats.loadavg.five',
  'plugin.system_stats.loadavg.fifteen',
] as const;

export const PROCESSES_NAME = 'plugin.system_stats.current_processes';

/** Entries that describe the system and are not statistics of the payload (reference 4.4). */
export const SYSTEM_NAMES: ReadonlySet<string> = new Set([...LOADAVG_NAMES, PROCESSES_NAME]);

/** `plugin.system_stats.net.<interface>.<counter>`. */
export const INTERFACE_PREFIX = 'plugin.system_stats.net.';

/** A machine has a handful; a host of containers has one for each of them. */
export const MOST_INTERFACES = 2048;

const USED_COUNTER = /\.(?:rx_bytes|tx_bytes|speed)$/;

/** The names of the three counters that are used of each interface, in the payload's order. @throws TooLarge */
export function* interfaceCounterNames(names: Iterable<string>): Work<readonly string[]> {
  const found: string[] = [];
  let seen = 0;
  for (const name of names) {
    if (name.startsWith(INTERFACE_PREFIX) && USED_COUNTER.test(name)) found.push(name);
    if (found.length > 3 * MOST_INTERFACES) throw new TooLarge(`more than ${MOST_INTERFACES} interfaces`);
    if (++seen % STEP_ITEMS === 0) yield;
  }
  return found;
}
