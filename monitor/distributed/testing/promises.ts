/** Checks the promises of docs/distributed.md against the truth of a simulation. It shares no code with the rule. */
import assert from 'node:assert/strict';
import type { CacheName } from '../../../common/ids.ts';
import { statusText } from '../../health/status-text.ts';
import { RandomFaults } from './random-faults.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import type { SimulatedCache } from './world.ts';

export const SETTLED_MS = 9000;

/** The number of checks of each promise, so that a test can see that they apply. */
export type Counts = Record<'healthy' | 'kept' | 'down' | 'status', number>;

/** Runs the faults of one seed, and throws if a monitor breaks a promise. */
export function runSeed(seed: number, counts: Counts, hasSites = false): void {
  const faults = new RandomFaults(seed, hasSites);
  const { cdn, log } = faults;
  const { random } = cdn;
  if (random() < 0.25) faults.startWithStatuses();
  if (random() < 0.1) faults.startWithDeadCachegroup();
  const promises = new Promises(cdn, counts, (text) =>
    assert.fail(`seed ${seed}: ${text}\n${log.join('\n')}`),
  );
  cdn.start().run(SETTLED_MS + 3000 * cdn.families.length * (1 + random()));
  promises.changed();
  promises.checkStarted();
  for (let round = 0; round < 3; round++) {
    // Some faults overlap with the reaction to the one before.
    for (let isLast = false; !isLast; ) {
      faults.next();
      promises.changed();
      faults.deliverSnapshots();
      isLast = random() < 0.65;
      if (!isLast && random() < 0.7) cdn.run(4000 * random());
    }
    cdn.run(SETTLED_MS);
    if (promises.check(false)) continue;
    cdn.run(cdn.rules.groupFailoverMs);
    promises.check(true);
  }
}

class Promises {
  readonly #cdn: SimulatedCdn;
  readonly #counts: Counts;
  readonly #fail: (text: string) => void;
  /** The time since which a cache has been healthy and within reach of a monitor's groups, by `monitor cache`. */
  readonly #safeMs = new Map<string, number>();
  /** The last time at which a monitor's path to a cachegroup was closed, by `monitor cachegroup`. */
  readonly #closedMs = new Map<string, number>();
  /** The caches that have been unhealthy, out of service, or unreachable for a monitor that used to reach them. */
  readonly #suspects = new Set<CacheName>();
  /** The monitors that have polled each cache since the last check. */
  #pollers = new Map<CacheName, readonly SimulatedMonitor[]>();
  readonly #everReached = new Set<string>();
  /** The caches that a monitor reports as available, by `monitor cache`. */
  readonly #wasUp = new Set<string>();
  readonly #startMs: number;

  constructor(cdn: SimulatedCdn, counts: Counts, fail: (text: string) => void) {
    this.#cdn = cdn;
    this.#counts = counts;
    this.#fail = fail;
    this.#startMs = cdn.clock.nowMs;
    cdn.onVerdict = (monitor, cache, isAvailable) => {
      const safeForMs =
        cdn.clock.nowMs - (this.#safeMs.get(`${monitor.name} ${cache}`) ?? Number.POSITIVE_INFINITY);
      if (
        !isAvailable &&
        monitor.answers &&
        safeForMs >= SETTLED_MS &&
        this.#wasUp.has(`${monitor.name} ${cache}`)
      )
        this.#broken(monitor, cache, 'briefly takes a healthy cache down');
      this.#wasUp[isAvailable ? 'add' : 'delete'](`${monitor.name} ${cache}`);
    };
  }

  /** Call it after each change of the truth. */
  changed(): void {
    const { alive, caches, clock, monitors, snapshots } = this.#cdn;
    for (const cache of caches) {
      const isInService = [...snapshots.values()].every(({ statuses }) => !statuses.has(cache.name));
      if (cache.state !== 'healthy' || !isInService) this.#suspects.add(cache.name);
      this.#pollers.set(
        cache.name,
        (this.#pollers.get(cache.name) ?? alive).filter((one) => one.polls(cache.name)),
      );
      for (const monitor of monitors) {
        const [key, path] = [`${monitor.name} ${cache.name}`, `${monitor.name} ${cache.cachegroup}`];
        const isOpen = this.#isOpen(monitor, cache);
        if (isOpen) this.#everReached.add(path);
        if (!isOpen && this.#everReached.has(path) && !this.#isCutOff(monitor, cache))
          this.#suspects.add(cache.name);
        if (!isOpen || this.#closedMs.get(path) === Number.POSITIVE_INFINITY)
          this.#closedMs.set(path, isOpen ? clock.nowMs : Number.POSITIVE_INFINITY);
        const isSafe =
          cache.state === 'healthy' &&
          isInService &&
          this.#heardBy(monitor).some((one) => this.#isOpen(one, cache));
        if (!isSafe || monitor.startedMs === clock.nowMs) this.#safeMs.delete(key);
        if (isSafe && !this.#safeMs.has(key)) this.#safeMs.set(key, clock.nowMs);
      }
    }
  }

  /** Before the first fault, every monitor serves within 20 s of its start. */
  checkStarted(): void {
    const { alive, clock } = this.#cdn;
    if (alive.some(({ isStarting }) => isStarting))
      clock.run((alive[0]?.startedMs ?? 0) + 20_000 - clock.nowMs);
    for (const { name, isStarting } of alive) if (isStarting) this.#fail(`${name} does not serve after 20 s`);
  }

  /** Returns false if some checks have to wait for the failover time, because an owner is lost. */
  check(hasFailedOver: boolean): boolean {
    const { alive, caches, snapshots } = this.#cdn;
    const newestDate = Math.max(0, ...[...snapshots.values()].map(({ date }) => date));
    // Each request that a site's balancer gives to a dead monitor delays the news.
    const isLate = this.#cdn.groupsPerSite > 0 && alive.length < this.#cdn.monitors.length;
    let isComplete = true;
    for (const monitor of alive.filter(({ answers }) => answers)) {
      const heard = this.#heardBy(monitor);
      const newest = heard
        .map(({ group }) => this.#cdn.snapshotOf(group))
        .find(({ date }) => date >= newestDate);
      for (const cache of caches) {
        const status = newest?.statuses.get(cache.name) ?? 'REPORTED';
        const isMissing =
          status === 'missing' || this.#cdn.snapshotOf(monitor.group).statuses.get(cache.name) === 'missing';
        if (newest === undefined || isMissing) continue;
        const hasPoller =
          this.#pollers
            .get(cache.name)
            ?.some((one) => one.isAlive && one.group === cache.site && heard.includes(one)) ?? false;
        if (status !== 'REPORTED') this.#checkStatus(monitor, cache, status);
        else if ((hasPoller && !isLate) || hasFailedOver) this.#checkHealth(monitor, cache, heard);
        else isComplete = false;
      }
    }
    if (isComplete)
      this.#pollers = new Map(caches.map(({ name }) => [name, alive.filter((one) => one.polls(name))]));
    return isComplete;
  }

  #checkStatus(monitor: SimulatedMonitor, cache: SimulatedCache, status: string): void {
    this.#expect(monitor, cache, status === 'ONLINE', 'status');
    const text = statusText(monitor.states.get(cache.name)?.verdict);
    if (status !== 'ONLINE' && text.startsWith('REPORTED'))
      this.#broken(monitor, cache.name, `does not show the status ${status}`);
  }

  #checkHealth(monitor: SimulatedMonitor, cache: SimulatedCache, heard: readonly SimulatedMonitor[]): void {
    const knowing = heard.filter((one) => one.states.get(cache.name) !== undefined);
    const reaching = knowing.filter((one) => this.#isOpen(one, cache));
    if (cache.state === 'healthy' && reaching.length > 0) this.#expect(monitor, cache, true, 'healthy');
    else if (cache.state === 'healthy') {
      // Only monitors that are cut off, or that a firewall never let in, are left.
      // A restarted one may have no state to keep.
      const isFirstRun = monitor.startedMs === this.#startMs;
      if (isFirstRun && !this.#suspects.has(cache.name)) this.#expect(monitor, cache, true, 'kept');
    } else if (cache.state === 'full') {
      const pollers = this.#pollers.get(cache.name) ?? [];
      const isMeasured = reaching.some(
        (one) => one.group === cache.site && pollers.includes(one) && one.polls(cache.name),
      );
      if (isMeasured) this.#expect(monitor, cache, false, 'down');
    } else if (reaching.some((one) => cache.state === 'overloaded' || this.#canTell(one, cache)))
      this.#expect(monitor, cache, false, 'down');
  }

  /** Returns true if a monitor used to reach a dead cache's cachegroup, and can rule out its own network. */
  #canTell(monitor: SimulatedMonitor, cache: SimulatedCache): boolean {
    const { alive, caches, document, canConnect } = this.#cdn;
    const closedMs = this.#closedMs.get(`${monitor.name} ${cache.cachegroup}`) ?? 0;
    if ((monitor.answeredMs.get(cache.cachegroup) ?? 0) <= closedMs) return false;
    const responding = (from: SimulatedMonitor): SimulatedCache[] =>
      caches.filter(
        (one) =>
          from.states.get(one.name)?.monitored.status === 'REPORTED' &&
          this.#isOpen(from, one) &&
          ['healthy', 'overloaded', 'full'].includes(one.state),
      );
    if (
      cache.state === 'erroring' ||
      responding(monitor).some(({ cachegroup }) => cachegroup === cache.cachegroup)
    )
      return true;
    const others = alive.filter(({ group }) => group !== monitor.group);
    const connected = others.filter((other) => canConnect(monitor, other));
    if (connected.length > 0) return [monitor, ...connected].some((one) => responding(one).length > 0);
    const isAlone = document.groups.length === 2 && !others.some((other) => canConnect(other, monitor));
    return isAlone && responding(monitor).length > 0;
  }

  /** Returns true if a monitor must blame its own network, because it reaches none of two or more other groups. */
  #isCutOff(monitor: SimulatedMonitor, cache: SimulatedCache): boolean {
    const { alive, canConnect, document, pathOf } = this.#cdn;
    const isConnected = alive.some((other) => other.group !== monitor.group && canConnect(monitor, other));
    return !isConnected && document.groups.length > 2 && pathOf(monitor, cache, 'ipv4') !== 'forbidden';
  }

  /** Returns the monitors that one hears directly or through a third. */
  #heardBy(monitor: SimulatedMonitor): readonly SimulatedMonitor[] {
    const { alive, canConnect } = this.#cdn;
    const direct = monitor.isAlive ? alive.filter((other) => canConnect(monitor, other)) : [];
    return alive.filter((other) => direct.some((third) => canConnect(third, other)));
  }

  #isOpen(monitor: SimulatedMonitor, cache: SimulatedCache): boolean {
    return this.#cdn.pathOf(monitor, cache, 'ipv4') === 'open';
  }

  #expect(
    monitor: SimulatedMonitor,
    { name }: SimulatedCache,
    isAvailable: boolean,
    promise: keyof Counts,
  ): void {
    this.#counts[promise]++;
    if (monitor.isAvailable(name) !== isAvailable)
      this.#broken(monitor, name, `breaks the promise "${promise}"`);
  }

  #broken(monitor: SimulatedMonitor, cache: CacheName, what: string): void {
    const status = statusText(monitor.states.get(cache)?.verdict);
    this.#fail(`${monitor.name} ${what} at ${this.#cdn.clock.nowMs % 1_000_000}: ${cache} is "${status}"`);
  }
}
