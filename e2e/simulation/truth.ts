import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import { SERVICE_LIMIT_KBPS } from './simulated-traffic-ops.ts';

/** What a monitor is able to know, by the state of the simulated network. It shares no code with the monitor. */
export class Truth {
  readonly cdn: SimulatedCdn;
  /** The last time at which a monitor's path to a cachegroup was closed, by `monitor cachegroup`. */
  readonly #closedMs = new Map<string, number>();

  constructor(cdn: SimulatedCdn) {
    this.cdn = cdn;
  }

  /** Call it after each fault. */
  changed(): void {
    const { caches, clock, monitors } = this.cdn;
    for (const cache of caches) {
      for (const monitor of monitors) {
        const path = `${monitor.name} ${cache.cachegroup}`;
        const isOpen = this.isOpen(monitor, cache);
        if (!isOpen || this.#closedMs.get(path) === Number.POSITIVE_INFINITY)
          this.#closedMs.set(path, isOpen ? clock.nowMs : Number.POSITIVE_INFINITY);
      }
    }
  }

  /**
   * Returns the monitors that one hears: itself, directly, or through a third. Go's routes pass nothing on, and
   * no monitor passes on news `about` a cache that its snapshot lacks.
   */
  heardBy(monitor: SimulatedMonitor, about?: SimulatedCache): readonly SimulatedMonitor[] {
    const { alive, canConnect, clock } = this.cdn;
    const running = alive.filter(({ machine }) => machine.stalledUntilMs <= clock.nowMs);
    const direct = monitor.isAlive ? running.filter((other) => canConnect(monitor, other)) : [];
    if (monitor.mode !== 'distributed') return direct;
    const relays = direct.filter(({ mode }) => mode === 'distributed');
    const knows = (third: SimulatedMonitor): boolean =>
      about === undefined || this.cdn.snapshotOf(third).statuses.get(about.name) !== 'missing';
    return running.filter((other) => relays.some((third) => knows(third) && canConnect(third, other)));
  }

  /** The caches whose traffic exceeds the limit of a delivery service. */
  get overLimit(): readonly SimulatedCache[] {
    return this.cdn.caches.filter(({ videoKbps }) => videoKbps > SERVICE_LIMIT_KBPS);
  }

  isOpen(monitor: SimulatedMonitor, cache: SimulatedCache): boolean {
    return this.cdn.pathOf(monitor, cache, 'ipv4') === 'open';
  }

  /** Returns true if a monitor has had an answer from a cachegroup, and its path has been open since. */
  hasReached(monitor: SimulatedMonitor, cachegroup: string): boolean {
    return (
      (monitor.answeredMs.get(cachegroup) ?? 0) > (this.#closedMs.get(`${monitor.name} ${cachegroup}`) ?? 0)
    );
  }

  /** Returns the caches in service that send a monitor their payloads. */
  responding(monitor: SimulatedMonitor, family: Family = 'ipv4'): readonly SimulatedCache[] {
    return this.cdn.caches.filter(
      (cache) =>
        monitor.monitoring.states.get(cache.name)?.monitored.status === 'REPORTED' &&
        this.isOpen(monitor, cache) &&
        ['healthy', 'withdrawn', 'full', 'slow'].includes(cache.state) &&
        cache.silentFamily !== family &&
        !cache.lacksPayload(monitor, family),
    );
  }
}
