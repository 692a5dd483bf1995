import assert from 'node:assert/strict';
import type { AssignmentDocument, Redundancy } from '../../common/assignment/document.ts';
import { cachegroupName, cdnName, groupName, monitorName } from '../../common/ids.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import { SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import { addressOf, type SimulatedSnapshot } from './world.ts';

export const POLL_MS = 1000;
export const PEER_MS = 500;
const TIMEOUT_MS = 500;
/** The interval of the checks. */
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
    members: [0, 1].map((ordinal) => ({
      name: monitorName(`${name}-${ordinal}`),
      host: addressOf('monitor', 256 * group + ordinal),
      port: 80,
    })),
  })),
  handovers: [],
  failovers: [],
});

/** Returns a snapshot that lacks these caches. All have the same date, so none overrides another. */
const snapshotWithout = (missing: readonly SimulatedCache[]): SimulatedSnapshot => ({
  date: 1_700_000_000,
  statuses: new Map(missing.map(({ name }) => [name, 'missing'])),
});

export const isHealthy = ({ state }: SimulatedCache): boolean => state === 'healthy';

/** Three groups of two monitors each, and checks of what they report to routers. */
export class Simulation {
  readonly cdn: SimulatedCdn;
  readonly caches: readonly SimulatedCache[];
  readonly monitors: readonly SimulatedMonitor[];
  readonly #changedMs = new Map<SimulatedCache, number>();
  /** The monitors that reach only each other. */
  readonly #cutOff = new Set<string>();
  /** True if each cache must have a poller with a verdict on it. */
  isCovered = false;
  /** The extra time for which failed caches may be reported as up. */
  extraDelayMs = 0;
  samples = 0;

  constructor(document: AssignmentDocument, cachesEach = 2) {
    const groups = document.groups.map(({ name, members, cachegroups }) => [
      name,
      {
        members: members.length,
        cachegroups: Object.fromEntries(cachegroups.map((one) => [one, cachesEach])),
      },
    ]);
    const cdn = new SimulatedCdn({
      groups: Object.fromEntries(groups),
      intervalMs: POLL_MS,
      peerIntervalMs: PEER_MS,
      timeoutMs: TIMEOUT_MS,
      roundTripMs: 10,
    });
    cdn.document = document;
    cdn.deadMonitorsRefuse = true;
    cdn.canConnect = (from, to) => this.#cutOff.has(from.name) === this.#cutOff.has(to.name);
    cdn.pathOf = ({ name }) => (this.#cutOff.has(name) ? 'silent' : 'open');
    this.cdn = cdn.start();
    this.caches = cdn.caches;
    this.monitors = cdn.monitors;
  }

  get nowMs(): number {
    return this.cdn.clock.nowMs;
  }

  kill(number: number): void {
    const monitor = this.monitors[number];
    if (monitor !== undefined) monitor.kill();
  }

  /** Restarts dead monitors without any state, with a snapshot that lacks these caches. */
  restart(missing: readonly SimulatedCache[] = []): void {
    for (const { name, isAlive } of this.monitors)
      if (!isAlive) this.cdn.snapshots.set(name, snapshotWithout(missing));
    this.cdn.start();
  }

  assign(document: AssignmentDocument): void {
    this.cdn.assign(document);
  }

  cutOff(number: number): void {
    this.#cutOff.add(this.monitors[number]?.name ?? '');
  }

  reconnect(): void {
    this.#cutOff.clear();
  }

  turn(cache: SimulatedCache): void {
    cache.state = isHealthy(cache) ? 'silent' : 'healthy';
    this.#changedMs.set(cache, this.nowMs);
  }

  async run(ms: number): Promise<void> {
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      await this.cdn.run(STEP_MS);
      this.#sample();
      this.#checkKnown();
    }
  }

  /** Once known, a cache is never without a poller that knows it. */
  #checkKnown(): void {
    if (!this.isCovered) return;
    for (const { name } of this.caches) {
      assert.ok(
        this.monitors.some(
          (monitor) => monitor.polls(name) && monitor.monitoring.states.get(name)?.phase === 'local',
        ),
        `no monitor knows ${name} at ${this.nowMs}`,
      );
    }
  }

  #sample(): void {
    for (const monitor of this.monitors) {
      // Routers reach the same monitors as the caches do.
      if (!monitor.answers || this.#cutOff.has(monitor.name)) continue;
      for (const cache of this.caches) {
        this.samples++;
        const forMs = this.nowMs - (this.#changedMs.get(cache) ?? 0);
        // A cache must be reported correctly once its state has lasted as long as detection may take.
        if (forMs < DETECTED_MS + this.extraDelayMs + this.#doubtMs(cache)) continue;
        const reported = monitor.isAvailable(cache.name) ? 'up' : 'down';
        const truth = isHealthy(cache) ? 'up' : 'down';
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
  #doubtMs(cache: SimulatedCache): number {
    if (isHealthy(cache)) return 0;
    const sinceMs = this.#changedMs.get(cache) ?? 0;
    const isDeadWith = (one: SimulatedCache): boolean =>
      !isHealthy(one) && Math.abs((this.#changedMs.get(one) ?? 0) - sinceMs) < DETECTED_MS;
    return POLL_MS * Math.min(2, this.caches.filter(isDeadWith).length - 1);
  }

  pollersOf({ name }: SimulatedCache): string[] {
    return this.monitors.filter((monitor) => monitor.polls(name)).map((monitor) => monitor.name);
  }
}

export const START = [0, 0, 1, 1, 2, 2];

/** Returns a simulation in which all readiness gates are open. */
export async function started(redundancy: Redundancy, cachesEach = 2): Promise<Simulation> {
  const simulation = new Simulation(documentOf(START, redundancy), cachesEach);
  await simulation.run(5000);
  assert.ok(
    simulation.monitors.every(({ answers }) => answers),
    'all gates open',
  );
  simulation.isCovered = true;
  return simulation;
}
