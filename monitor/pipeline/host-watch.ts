import { readFile } from 'node:fs/promises';
import type { Lifetime } from '../../common/lifetime.ts';
import { type Log, LogThrottle } from '../../common/log.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { monotonicNow } from '../../common/time.ts';
import { cacheSockets } from '../poll/open-files.ts';
import { missingFamily } from './cache-plan.ts';
import { BOTH_FAMILIES, familiesOfHost, sampleAddresses } from './host-families.ts';

const REVIEW_MS = 10_000;

/** Follows what this host allows the polls: its IP families, and its limit of open files. Both may change at any time. */
export class HostWatch {
  families = BOTH_FAMILIES;
  readonly #log: Pick<Log, 'warning'>;
  readonly #throttle = new LogThrottle();
  #addresses: ReturnType<typeof sampleAddresses> = { ipv4: [], ipv6: [] };
  #dropped = 0;

  /** @param onChange called when `families` has changed between two snapshots */
  constructor(lifetime: Lifetime, log: Pick<Log, 'warning'>, onChange: () => void) {
    this.#log = log;
    lifetime.every(REVIEW_MS, async () => {
      if (await this.#review()) onChange();
    });
  }

  /** Call it before a snapshot is applied. */
  async follow(config: MonitoringConfig): Promise<void> {
    this.#addresses = sampleAddresses(config);
    await this.#review();
  }

  /** Resolves to true if the families have changed. Never rejects. */
  async #review(): Promise<boolean> {
    await this.#reviewFiles();
    const [addresses, before] = [this.#addresses, this.families];
    const families = await familiesOfHost(addresses, before);
    if (addresses !== this.#addresses || missingFamily(families) === missingFamily(this.families))
      return false;
    this.families = families;
    return true;
  }

  async #reviewFiles(): Promise<void> {
    // Only Linux has this file, and reading it needs a free descriptor. The last limit then stays.
    const limits = await readFile('/proc/self/limits', 'utf8').catch(() => '');
    cacheSockets.limit = Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? cacheSockets.limit);
    if (cacheSockets.dropped > this.#dropped && this.#throttle.admit('files', '', monotonicNow()))
      this.#log.warning(
        `the limit of ${cacheSockets.limit} open files is too low to keep a connection to each cache; polls use new ones, which costs CPU and source ports; raise the limit (ulimit -n, LimitNOFILE)`,
      );
    this.#dropped = cacheSockets.dropped;
  }
}
