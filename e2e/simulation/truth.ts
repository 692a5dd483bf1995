import { cachegroupName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import { ROOM_MS, type SimulatedSnapshot } from './world.ts';

/** `overloaded` shows only in rates or statistics, and `unfit` in any answer. A `flaky` cache may be used or not. */
export type Health = 'healthy' | 'flaky' | 'overloaded' | 'unfit' | 'dead';

/** A longer stall is a pause, and a shorter one a lack of CPU. */
const PAUSE_MS = 1200;

const isDead = ({ state, silentFamily }: SimulatedCache, family: Family): boolean =>
  ['silent', 'refusing', 'erroring', 'hanging', 'frozen', 'trickling'].includes(state) ||
  silentFamily === family;

/** What is true of the network, the caches and the machines. It reads nothing inside a monitor. */
export class Truth {
  readonly cdn: SimulatedCdn;
  /** The times of the last change of anything, and of the last snapshot. */
  changedMs: number;
  snapshotMs = Number.NEGATIVE_INFINITY;
  /** The monitors in the assignment, and those of them that are neither dead nor paused. */
  members: readonly SimulatedMonitor[] = [];
  running: readonly SimulatedMonitor[] = [];
  /** The newest snapshot that Traffic Ops has given any of them. */
  newest: SimulatedSnapshot | undefined;
  readonly #pausedUntilMs = new Map<SimulatedMonitor, number>();
  /** The caches to which each process has ever had an open path. */
  readonly #opened = new Map<SimulatedMonitor, Set<SimulatedCache>>();
  /** Those whose paths were closed already when it last reached anything outside its building. */
  readonly #closed = new Map<SimulatedMonitor, readonly SimulatedCache[]>();
  readonly #heard = new Map<SimulatedMonitor, readonly SimulatedMonitor[]>();
  /** The start of each cache's time without a payload, and the last change before it. */
  readonly #gaps = new Map<SimulatedCache, Readonly<Record<'sinceMs' | 'calmMs' | 'change', number>>>();
  /** The Go monitors whose last answer to the router was 200. The judge keeps it up to date. */
  readonly answeringGo = new Set<SimulatedMonitor>();
  #changes = 0;
  #state = '';
  #dates = '';

  constructor(cdn: SimulatedCdn) {
    this.cdn = cdn;
    this.changedMs = cdn.clock.nowMs;
    this.update();
  }

  get calmMs(): number {
    return this.cdn.clock.nowMs - this.changedMs;
  }

  /** True if all monitors are in legacy mode without a quorum. They are then judged like groups, and each owns all caches. */
  get isLegacyFleet(): boolean {
    return this.cdn.rules.quorum === 0 && this.cdn.monitors.every(({ mode }) => mode === 'legacy');
  }

  /** Returns true for a Go monitor, or one in legacy mode beside groups or Go monitors. */
  isOlder({ mode }: SimulatedMonitor): boolean {
    return mode !== 'distributed' && !this.isLegacyFleet;
  }

  /** Looks at the world again. */
  update(): void {
    const { cdn } = this;
    const { nowMs } = cdn.clock;
    for (const one of cdn.alive)
      if (one.machine.stalledUntilMs - nowMs > PAUSE_MS)
        this.#pausedUntilMs.set(one, one.machine.stalledUntilMs);
    this.members = cdn.monitors.filter(({ group }) => cdn.document.groups.some(({ name }) => name === group));
    this.running = this.members.filter((one) => one.isAlive && (this.#pausedUntilMs.get(one) ?? 0) <= nowMs);
    for (const snapshot of this.running.map((one) => cdn.snapshotOf(one)))
      if (snapshot.date > (this.newest?.date ?? 0)) this.newest = snapshot;
    for (const cache of cdn.caches) {
      if (!cdn.rules.families.some((family) => this.lacksPayload(cache, family))) this.#gaps.delete(cache);
      else this.#gaps.getOrInsert(cache, { sinceMs: nowMs, calmMs: this.calmMs, change: this.#changes + 1 });
    }
    const dates = JSON.stringify([...cdn.snapshots].map(([name, { date }]) => [name, date]));
    if (dates !== this.#dates && this.#state !== '') this.snapshotMs = nowMs;
    this.#dates = dates;
    const state = JSON.stringify([
      ...[dates, cdn.document, cdn.packetLoss, [...cdn.uplinkLoss]],
      cdn.caches.map((cache) => [cache.state, cache.load, cache.usage, cache.errorShare, cache.videoKbps]),
      cdn.caches.map((cache) => cdn.rules.families.map((family) => this.healthOf(cache, family))),
      this.running.map((one) => [
        ...[one.name, one.startedMs, cdn.reachesRouter(one)],
        this.running.map((other) => cdn.canConnect(one, other)),
        cdn.caches.map((cache) => cdn.pathOf(one, cache, 'ipv4') + cdn.congestionMs(one, cache)),
      ]),
    ]);
    if (state === this.#state) return;
    this.#state = state;
    this.changedMs = nowMs;
    this.#changes++;
    this.#heard.clear();
    for (const one of this.running) {
      const open = cdn.caches.filter((cache) => this.isOpen(one, cache));
      const opened = new Set([...(this.#opened.get(one) ?? []), ...open]);
      const closed = [...opened].filter((cache) => !open.includes(cache));
      this.#opened.set(one, opened);
      if ([...this.heardBy(one), ...this.answering([one])].some(({ place }) => place !== one.place))
        this.#closed.set(one, closed);
    }
  }

  statusOf({ name }: SimulatedCache, snapshot = this.newest): string {
    return snapshot?.statuses.get(name) ?? 'REPORTED';
  }

  healthOf(cache: SimulatedCache, family: Family = 'ipv4'): Health {
    const { format, hasStatPolls, queryTimeMs, timeoutMs } = this.cdn.rules;
    const { state } = cache;
    if (isDead(cache, family) || this.lacksPayload(cache, family)) return 'dead';
    const isSlow = state === 'slow' && queryTimeMs > 0;
    // The round trips to a far owner take more of the timeout than a slow cache leaves.
    const isLate = (one: SimulatedMonitor): boolean =>
      one.group === this.ownerOf(cache) && 8 * this.cdn.roundTripMs(one.place, cache.place) > timeoutMs;
    if (state === 'flaky' || (state === 'slow' && !isSlow && this.cdn.monitors.some(isLate))) return 'flaky';
    if (cache.load > 25 || isSlow || (state === 'withdrawn' && format === 'astats')) return 'unfit';
    return state === 'full' || (cache.hasFailedDisk && hasStatPolls) ? 'overloaded' : 'healthy';
  }

  lacksPayload(cache: SimulatedCache, family: Family): boolean {
    return this.cdn.monitors.some((one) => cache.lacksPayload(one, family));
  }

  /** Returns true if a monitor can see that a cache serves its clients, whatever its load. */
  isServing(cache: SimulatedCache, family: Family): boolean {
    const { hasServiceUrl, format } = this.cdn.rules;
    if (isDead(cache, family)) return false;
    return this.lacksPayload(cache, family)
      ? hasServiceUrl
      : cache.state !== 'withdrawn' || format !== 'astats';
  }

  /** Returns the time for which a cache has had no payload, or infinity if it has one. */
  gapMs(cache: SimulatedCache): number {
    return this.cdn.clock.nowMs - (this.#gaps.get(cache)?.sinceMs ?? Number.NEGATIVE_INFINITY);
  }

  /** Returns true if nothing has changed in this time before a cache lost its payload, nor since then. */
  wasCalmBeforeGap(cache: SimulatedCache, ms: number): boolean {
    const gap = this.#gaps.get(cache);
    return gap !== undefined && gap.calmMs >= ms && gap.change === this.#changes;
  }

  /** Returns true if the default protections of a monitor must wait. */
  hearsGo(monitor: SimulatedMonitor): boolean {
    return this.heardBy(monitor).some((one) => this.answeringGo.has(one));
  }

  isOpen(monitor: SimulatedMonitor, cache: SimulatedCache, family: Family = 'ipv4'): boolean {
    const hasFamily = family === 'ipv4' || this.cdn.rules.pollingProtocols[monitor.group] === undefined;
    return hasFamily && this.cdn.pathOf(monitor, cache, family) === 'open';
  }

  /** Returns true if a monitor's path to a cache is open, and fast enough. */
  reaches(monitor: SimulatedMonitor, cache: SimulatedCache, family: Family = 'ipv4'): boolean {
    return this.isOpen(monitor, cache, family) && this.cdn.congestionMs(monitor, cache) === 0;
  }

  /** Returns true if a process has never had an open path to a cache, or no answer from its cachegroup. */
  isHidden(cache: SimulatedCache, monitor: SimulatedMonitor): boolean {
    return this.#opened.get(monitor)?.has(cache) !== true || !monitor.answeredMs.has(cache.cachegroup);
  }

  /** Returns true if a monitor had lost its path to a cache while it still reached something outside its building. */
  wasLostEarlier(cache: SimulatedCache, monitor: SimulatedMonitor): boolean {
    return this.#closed.get(monitor)?.includes(cache) === true;
  }

  /** Returns the caches in service that send any of these monitors their payloads. */
  answering(monitors: readonly SimulatedMonitor[], family: Family = 'ipv4'): readonly SimulatedCache[] {
    return this.cdn.caches.filter(
      (cache) =>
        this.statusOf(cache) === 'REPORTED' &&
        !['dead', 'flaky'].includes(this.healthOf(cache, family)) &&
        monitors.some((one) => this.isOpen(one, cache, family)),
    );
  }

  /** Returns the monitors whose news a monitor can fetch: itself, directly, or through one that passes news on. */
  heardBy(monitor: SimulatedMonitor): readonly SimulatedMonitor[] {
    const { running, cdn } = this;
    const known = this.#heard.get(monitor);
    if (known !== undefined) return known;
    const direct = running.filter((other) => other === monitor || cdn.canConnect(monitor, other));
    const relays = monitor.mode === 'distributed' ? direct.filter(({ mode }) => mode === monitor.mode) : [];
    const heard = running.filter(
      (one) => direct.includes(one) || relays.some((via) => cdn.canConnect(via, one)),
    );
    this.#heard.set(monitor, heard);
    return heard;
  }

  /** Returns the group to which the assignment gives a cache. */
  ownerOf({ cachegroup, site }: SimulatedCache): string {
    const name = cachegroupName(cachegroup);
    return this.cdn.document.groups.find(({ cachegroups }) => cachegroups.includes(name))?.name ?? site;
  }

  /** Returns true if all monitors of a cache's owner run and reach it, and this monitor hears them. */
  hasOwner(cache: SimulatedCache, monitor: SimulatedMonitor): boolean {
    const owners = this.cdn.monitors.filter(
      ({ group }) => this.isLegacyFleet || group === this.ownerOf(cache),
    );
    const heard = this.heardBy(monitor);
    return owners.length > 0 && owners.every((one) => heard.includes(one) && this.reaches(one, cache));
  }

  /** Returns true if packets between two places take longer than those within a building. */
  isFar(place: string, other: string): boolean {
    return this.cdn.roundTripMs(place, other) > ROOM_MS;
  }

  /** Returns true if the uplink of either place loses packets between them. */
  isLossy(place: string, other: string): boolean {
    return place !== other && [place, other].some((one) => this.cdn.uplinkLoss.has(one));
  }

  /** Returns true if any monitor has stalled in this time. */
  hasStalled(withinMs: number): boolean {
    return this.cdn.alive.some(({ machine }) => this.cdn.clock.nowMs - machine.stalledUntilMs < withinMs);
  }
}
