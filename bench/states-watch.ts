import { setTimeout as sleep } from 'node:timers/promises';
import type { CacheName } from '../common/ids.ts';
import type { FleetMonitor } from '../e2e/distributed/testing/fleet.ts';
import type { PublishedState } from '../monitor/testing/monitor-child.ts';

type States = Readonly<Record<CacheName, PublishedState>>;

const READ_EVERY_MS = 100;

/** Reads CrStates of all monitors that run, again and again, like routers. */
export class StatesWatch {
  /** Caches that any monitor has reported unavailable since this set was last cleared. */
  readonly unavailable = new Set<string>();
  readonly #monitors: readonly FleetMonitor[];
  readonly #waiting = new Set<() => void>();
  #isStopped = false;
  #latest: readonly States[] = [];

  constructor(monitors: readonly FleetMonitor[]) {
    this.#monitors = monitors;
    void this.#read();
  }

  /** Resolves when `fits` is true for what every monitor reports. */
  async until(fits: (states: States) => boolean): Promise<void> {
    while (this.#latest.length === 0 || !this.#latest.every(fits))
      await new Promise<void>((resolve) => this.#waiting.add(resolve));
  }

  /** Sum of a metric over the monitors of these groups. */
  async sum(metric: string, groups: readonly string[]): Promise<number> {
    const values = await Promise.all(
      this.#monitors
        .filter(({ group, child }) => child.running && groups.includes(group))
        .map(async ({ folder }) => {
          const { text } = await folder.get('/metrics');
          const lines = text.split('\n').filter((line) => line.startsWith(metric));
          return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
        }),
    );
    return values.reduce((sum, value) => sum + value, 0);
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #read(): Promise<void> {
    for (; !this.#isStopped; await sleep(READ_EVERY_MS)) {
      const running = this.#monitors.filter(({ child }) => child.running);
      // A monitor may have ended in the meantime, or answer 503 for a moment.
      const read = await Promise.all(running.map(({ folder }) => folder.states().catch(() => null)));
      this.#latest = read.filter((states) => states !== null);
      for (const states of this.#latest)
        for (const [name, { isAvailable }] of Object.entries(states))
          if (!isAvailable) this.unavailable.add(name);
      const waiting = [...this.#waiting];
      this.#waiting.clear();
      for (const resolve of waiting) resolve();
    }
  }
}
