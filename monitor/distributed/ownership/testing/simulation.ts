import assert from 'node:assert/strict';
import type { AssignmentDocument, Redundancy } from '../../../../common/assignment/document.ts';
import { cachegroupName, cdnName, groupName, monitorName } from '../../../../common/ids.ts';
import {
  cachesIn,
  PEER_MS,
  POLL_MS,
  type SimulatedCacheTruth,
  SimulatedMonitor,
  TIMEOUT_MS,
} from './simulated-monitor.ts';

export const STEP_MS = 50;
export const GROUPS = ['amer', 'apac', 'emea'];
export const CACHEGROUPS = ['lima', 'lyon', 'oslo', 'rome', 'seoul', 'tokyo'];

/** The time in which a failed cache must be down at its poller, in its group and in other groups. */
const DETECTED_MS = POLL_MS + TIMEOUT_MS + 2 * PEER_MS + 2 * STEP_MS;

/** Builds a document from the owner of each cachegroup. */
export const documentOf = (owners: readonly number[], redundancy: Redundancy): AssignmentDocument => ({
  version: 1,
  revision: 1,
  cdn: cdnName('cdn-1'),
  group: groupName('amer'),
  redundancy,
  groups: GROUPS.map((name, group) => ({
    name: groupName(name),
    cachegroups: CACHEGROUPS.filter((_, index) => owners[index] === group).map(cachegroupName),
    members: [0, 1].map((ordinal) => ({ name: monitorName(`${name}-${ordinal}`), host: name, port: 80 })),
  })),
  handovers: [],
  failovers: [],
});

/** Three groups of two monitors each, and checks of what they report to routers. */
export class Simulation {
  readonly caches: readonly SimulatedCacheTruth[];
  readonly monitors: SimulatedMonitor[];
  #document: AssignmentDocument;
  readonly #changedMs = new Map<SimulatedCacheTruth, number>();
  nowMs = 1_000_000;
  /** True if each cache must have a poller with a verdict on it. */
  isCovered = false;
  /** The extra time for which failed caches may be reported as up. */
  extraDelayMs = 0;
  samples = 0;

  constructor(document: AssignmentDocument, cachesEach = 2) {
    this.caches = cachesIn(CACHEGROUPS, cachesEach);
    this.monitors = GROUPS.flatMap((group) =>
      [0, 1].map((ordinal) => new SimulatedMonitor(`${group}-${ordinal}`, group, this.caches)),
    );
    this.#document = document;
    this.assign(document);
  }

  kill(number: number): void {
    const monitor = this.monitors[number];
    if (monitor !== undefined) monitor.isAlive = false;
  }

  /** Restarts dead monitors without any state, with these caches in their snapshot. */
  restart(caches = this.caches): void {
    for (const [number, { isAlive, name, group }] of this.monitors.entries()) {
      if (isAlive) continue;
      const monitor = new SimulatedMonitor(name, group, caches);
      monitor.island = this.monitors[number]?.island ?? 0;
      monitor.apply(this.#document, this.nowMs);
      this.monitors[number] = monitor;
    }
  }

  assign(document: AssignmentDocument): void {
    this.#document = document;
    for (const monitor of this.monitors) monitor.apply(document, this.nowMs);
  }

  /** @param island the caches are on island 0 */
  move(number: number, island: number): void {
    const monitor = this.monitors[number];
    if (monitor !== undefined) monitor.island = island;
  }

  turn(cache: SimulatedCacheTruth): void {
    cache.isHealthy = !cache.isHealthy;
    this.#changedMs.set(cache, this.nowMs);
  }

  run(ms: number): void {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; this.nowMs += STEP_MS) {
      for (const monitor of this.monitors) {
        if (!monitor.isAlive) continue;
        monitor.pollCaches(this.nowMs, STEP_MS);
        monitor.askOthers(this.monitors, this.nowMs, STEP_MS);
        if (this.nowMs % 1000 === 0) monitor.pass(this.nowMs);
      }
      this.#sample();
      this.#checkKnown();
    }
  }

  /** Once known, a cache is never without a poller that knows it. */
  #checkKnown(): void {
    if (!this.isCovered) return;
    for (const { name } of this.caches) {
      assert.ok(
        this.monitors.some((monitor) => monitor.knows(name)),
        `no monitor knows ${name} at ${this.nowMs}`,
      );
    }
  }

  #sample(): void {
    for (const monitor of this.monitors) {
      // Routers are on the same island as the caches.
      if (!monitor.answers || monitor.island !== 0) continue;
      for (const cache of this.caches) {
        this.samples++;
        const forMs = this.nowMs - (this.#changedMs.get(cache) ?? 0);
        // A cache must be reported correctly once its state has lasted as long as detection may take.
        if (forMs < DETECTED_MS + this.extraDelayMs + this.#doubtMs(cache)) continue;
        const reported = monitor.isAvailable(cache.name) ? 'up' : 'down';
        const truth = cache.isHealthy ? 'up' : 'down';
        assert.equal(
          reported,
          truth,
          `${monitor.name} reports ${cache.name} at ${this.nowMs}, ${forMs} ms after it turned`,
        );
      }
    }
  }

  /**
   * Returns the extra detection time when several caches have just died. The reference caches may then be
   * dead too, so a monitor suspects its own network, and the cache has to fail once more (twice with three or
   * more).
   */
  #doubtMs(cache: SimulatedCacheTruth): number {
    if (cache.isHealthy) return 0;
    const sinceMs = this.#changedMs.get(cache) ?? 0;
    const isDeadWith = (one: SimulatedCacheTruth): boolean =>
      !one.isHealthy && Math.abs((this.#changedMs.get(one) ?? 0) - sinceMs) < DETECTED_MS;
    return POLL_MS * Math.min(2, this.caches.filter(isDeadWith).length - 1);
  }

  pollersOf({ name }: SimulatedCacheTruth): string[] {
    return this.monitors.filter((monitor) => monitor.polls(name)).map((monitor) => monitor.name);
  }
}

export const START = [0, 0, 1, 1, 2, 2];

/** Returns a simulation in which all readiness gates are open. */
export function started(redundancy: Redundancy, cachesEach = 2): Simulation {
  const simulation = new Simulation(documentOf(START, redundancy), cachesEach);
  simulation.run(5000);
  assert.ok(
    simulation.monitors.every(({ answers }) => answers),
    'all gates open',
  );
  simulation.isCovered = true;
  return simulation;
}
