import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { CacheName } from '../../../common/ids.ts';
import { sleep, until } from '../../../common/testing/waiting.ts';
import type { CacheState } from '../../../sim/simulated-cache.ts';
import type { SimulatedCdn } from '../../../sim/simulated-cdn.ts';
import type { Fleet, FleetMonitor } from './fleet.ts';

const EVERY_MS = 100;

/**
 * Reads CrStates of all monitors continuously, like routers. Once all monitors have reported the new state of
 * a cache, none may report another one until the test changes that cache. This holds at any speed.
 */
export class KnownVerdicts {
  readonly #cdn: SimulatedCdn;
  readonly #fleet: Fleet;
  /** The availability that all monitors have agreed on. */
  readonly #known = new Map<CacheName, boolean>();
  readonly #loops: readonly Promise<void>[];
  readonly #wrongs: string[] = [];
  #answers = 0;
  #isStopped = false;

  /** @param victim the only monitor that may fail to answer, if any */
  constructor(t: TestContext, cdn: SimulatedCdn, fleet: Fleet, victim?: FleetMonitor) {
    t.after(() => {
      this.#isStopped = true;
    });
    this.#cdn = cdn;
    this.#fleet = fleet;
    this.#loops = fleet.monitors.map((monitor) => this.#watch(monitor, monitor === victim));
  }

  /** Waits until all monitors report all caches as available. */
  async untilAllUp(): Promise<void> {
    for (const { name } of this.#cdn.world.caches) await this.#untilKnown(name, true);
  }

  /** Changes a cache, and waits until all running monitors report the expected availability. */
  async change(cache: CacheName, state: Partial<CacheState>, isAvailable: boolean): Promise<void> {
    this.#known.delete(cache);
    await this.#cdn.farm.update(cache, state);
    await this.#untilKnown(cache, isAvailable);
  }

  /** Fails if a monitor was wrong. @returns the number of answers read */
  async stop(): Promise<number> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
    assert.deepEqual(this.#wrongs, []);
    return this.#answers;
  }

  async #untilKnown(cache: CacheName, isAvailable: boolean): Promise<void> {
    await until(`all monitors to report that ${cache} is ${isAvailable ? 'up' : 'down'}`, async () => {
      assert.deepEqual(this.#wrongs, []);
      // Check in sequence: a monitor may relearn the old verdict from an owner that still has it.
      for (const { folder, child } of this.#fleet.monitors)
        if (child.running && (await folder.states())[cache]?.isAvailable !== isAvailable) return false;
      return true;
    });
    this.#known.set(cache, isAvailable);
  }

  async #watch(monitor: FleetMonitor, mayRefuse: boolean): Promise<void> {
    for (; !this.#isStopped; await sleep(EVERY_MS)) {
      const known = new Map(this.#known);
      try {
        const states = await monitor.folder.states();
        this.#answers++;
        for (const [cache, isAvailable] of known) {
          const reported = states[cache];
          // The test may have changed the cache since the request.
          if (reported?.isAvailable === isAvailable || this.#known.get(cache) !== isAvailable) continue;
          this.#wrongs.push(
            `${monitor.name} on ${cache}, which is ${isAvailable}: ${JSON.stringify(reported)}`,
          );
        }
      } catch (error) {
        if (!mayRefuse) this.#wrongs.push(`${monitor.name}: ${error}`);
      }
    }
  }
}
