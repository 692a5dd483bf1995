/** Draws a CDN with default settings, and sequences of untidy faults. */
import { cachegroupName, cacheName } from '../../common/ids.ts';
import { integerBetween, type Random, seededRandom } from '../../sim/seeded-random.ts';
import { SETTLING_MS } from './exceptions.ts';
import { perhapsWithoutDefaults, pick } from './random-cdn.ts';
import { crashes } from './random-crashes.ts';
import { onBusyHosts, withLegacyMonitors } from './random-hosts.ts';
import { ask } from './router.ts';
import { change, replace, starve } from './scenarios.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import { type CdnOptions, DEFAULT_FAILOVER, FIRST_SNAPSHOT, SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import { plain, type Step, Timeline } from './timeline.ts';
import { type PathState, ROOM_MS } from './world.ts';

/** The place of each group. The chart's default is one group, and further ones share its data centre. */
const LAYOUTS = ['a', 'a', 'aa', 'aaa', 'ab', 'abc', 'abc', 'abc', 'abcd', 'aab', 'aabb'];

/** `hidden` is down for monitors and caches, while the router still gets through. */
type Uplink = 'down' | 'hidden' | 'down for outgoing connections' | 'blocked by its firewall';

function drawOptions(random: Random): CdnOptions {
  const perhaps = <Part>(share: number, part: Part): Part | null => (random() < share ? part : null);
  const layout = [...pick(random, LAYOUTS)];
  const names = layout.map((_, index) => 'abcd'.charAt(index));
  const groupOf = (name: string): CdnOptions['groups'][string] => {
    const length = layout.length === 1 ? integerBetween(random, 2, 6) : pick(random, [1, 1, 2, 3]);
    const cachegroups = Array.from({ length }, (_, index) => [
      `${name}${index + 1}`,
      pick(random, [1, 2, 2, 4]),
    ]);
    return { members: pick(random, [1, 1, 2]), cachegroups: Object.fromEntries(cachegroups) };
  };
  const places = Object.fromEntries(names.map((name, index) => [name, (layout[index] ?? '').toUpperCase()]));
  const hasOwnPlaces = layout.length > 1 && new Set(layout).size === layout.length;
  return {
    groups: Object.fromEntries(names.map((name) => [name, groupOf(name)])),
    places,
    roundTripMs: pick(random, [12, 20, 40, 80, 150, 300]),
    ...DEFAULT_FAILOVER,
    ...perhaps(hasOwnPlaces ? 0.25 : 0, { groupsPerSite: 1 }),
    ...perhaps(0.2, { uplinks: places }),
    ...perhaps(0.3, { hasNat: true }),
    ...perhaps(0.1, { redundancy: 1 }),
    ...perhaps(0.1, { protocol: 'pessimistic' as const }),
    ...perhaps(0.1, { protection: { fall: 3, rise: 2, minPercent: 50 } }),
    ...perhaps(0.15, { families: ['ipv4', 'ipv6'] as const }),
    ...perhaps(layout.length > 1 ? 0.08 : 0, { modes: { 'a-0': 'legacy' as const }, groupsPerSite: 0 }),
  };
}

const asDrawn = (options: CdnOptions, _random: Random): CdnOptions => options;

const FLEETS = { sequences: asDrawn, crashes: asDrawn, legacy: withLegacyMonitors, busy: onBusyHosts };

export type SequenceKind = keyof typeof FLEETS;

export class RandomSequence {
  readonly cdn: SimulatedCdn;
  readonly timeline: Timeline;
  readonly random: Random;
  readonly #uplinks = new Map<string, Uplink>();
  /** Keyed by `group cachegroup`. */
  readonly #cuts = new Map<string, PathState>();
  /** All groups, including those that are not in the assignment now. */
  readonly #groups: SimulatedCdn['document']['groups'];
  #drained = new Map<SimulatedCache['name'], 'ADMIN_DOWN'>();
  #date = FIRST_SNAPSHOT.date;
  readonly #kind: SequenceKind;

  constructor(seed: number, kind: SequenceKind) {
    const random = seededRandom(seed);
    const options = {
      ...FLEETS[kind](perhapsWithoutDefaults(drawOptions(random), seed), random),
      ...(kind === 'crashes' && random() < 0.3 && { hasServiceUrl: true }),
    };
    const cdn = new SimulatedCdn({ ...options, seed: ~seed, snapshotIntervalMs: 5000 });
    this.cdn = cdn;
    this.random = random;
    this.timeline = new Timeline(cdn.clock);
    this.#kind = kind;
    this.#groups = cdn.document.groups;
    cdn.keepsDisks = true;
    cdn.deadMonitorsRefuse = random() < 0.3;
    const cachegroups = this.#groups.flatMap((group) => group.cachegroups);
    const remote = cachegroups.filter((name) => random() < (name.endsWith('1') ? 0.3 : 0.7));
    for (const name of remote) change(cdn, name, { place: name });
    const [farMs, nearMs] = [options.roundTripMs ?? 0, pick(random, [8, 8, 20])];
    // A remote cachegroup is in the region of its group.
    const regionOf = (place: string): string => options.places?.[place.charAt(0)] ?? place;
    cdn.roundTripMs = (a, b) =>
      a === b ? ROOM_MS : Math.max(nearMs, regionOf(a) === regionOf(b) ? 0 : farMs);
    const closed = pick(random, [0, 0, 0, 0.3, 1]);
    const firewalled = cachegroups.filter(() => random() < closed);
    cdn.canConnect = (from, to) => this.#crossing(from.place, to.place) === 'open';
    cdn.reachesRouter = ({ place }) => this.#uplinks.get(place) !== 'down';
    cdn.pathOf = ({ group, place }, cache) => {
      const isFirewalled = firewalled.includes(cachegroupName(cache.cachegroup)) && group !== cache.site;
      const way = this.#crossing(place, cache.place);
      return way !== 'open'
        ? way
        : (this.#cuts.get(`${group} ${cache.cachegroup}`) ?? (isFirewalled ? 'silent' : way));
    };
    this.timeline.add(plain(options));
    this.timeline.add(
      `${nearMs} ms from their groups: ${remote.join(' ')}; behind firewalls: ${firewalled.join(' ')}`,
    );
    if (random() < 0.2) for (const [what, apply] of this.#regroup()) this.apply(what, apply);
  }

  apply(what: string, apply: () => void): void {
    this.timeline.add(what);
    apply();
  }

  /** Draws one to three faults. The next one may come while the monitors react, or after they have. */
  next(): readonly Step[] {
    const { random } = this;
    const length = pick(random, [1, 1, 2, 3]);
    return Array.from({ length }, () => pick(random, this.#faults())()).flatMap((steps) =>
      steps.map(
        ([what, apply, thenMs]): Step => [what, apply, thenMs ?? pick(random, [0, 4000, 25_000]) * random()],
      ),
    );
  }

  /**
   * Draws the end: after a recovery, a cache dies together with another group, so that the wait for second opinions
   * runs out. Whatever came before, that must take no longer than in a new fleet.
   */
  last(): readonly Step[] {
    const { cdn, random } = this;
    const cache = pick(random, cdn.caches);
    const others = cdn.document.groups.filter(({ cachegroups }) =>
      cachegroups.every((name) => name !== cache.cachegroup),
    );
    const group = others.length > 0 ? pick(random, others).name : null;
    const die = (): void => {
      cache.state = 'silent';
      for (const one of cdn.alive) if (one.group === group) one.kill();
    };
    return [
      ['everything recovers', () => this.#repairAll(), SETTLING_MS + 5000 + 3000 * random()],
      [`${cache.name} is silent${group === null ? '' : `, and the monitors of ${group} die`}`, die, 10_000],
    ];
  }

  #crossing(from: string, to: string): PathState {
    const [out, into] = [this.#uplinks.get(from), this.#uplinks.get(to)];
    if (from === to) return 'open';
    if (out === 'blocked by its firewall') return 'blocked';
    return out !== undefined || into === 'down' || into === 'hidden' ? 'silent' : 'open';
  }

  #faults(): readonly (() => readonly Step[])[] {
    const { cdn, random } = this;
    const monitor = pick(random, cdn.monitors);
    const { place, group } = monitor;
    const cache = pick(random, cdn.caches);
    const { cachegroup } = cache;
    const state = pick(random, ['silent', 'silent', 'refusing', 'erroring', 'frozen'] as const);
    const kill = (isDying: (one: SimulatedMonitor) => boolean) => (): void => {
      for (const one of cdn.alive.filter(isDying)) one.kill();
    };
    const set = (isChanged: (one: SimulatedCache) => boolean, to = state): void => {
      for (const one of cdn.caches.filter(isChanged)) one.state = to;
    };
    const uplink = (how: Uplink, thenMs?: number): Step => [
      `the uplink of ${place} is ${how}`,
      () => {
        cdn.uplinkLoss.delete(place);
        this.#uplinks.set(place, how);
      },
      thenMs,
    ];
    const returns = (thenMs?: number): Step => [
      `the uplink of ${place} returns`,
      () => this.#uplinks.delete(place),
      thenMs,
    ];
    if (this.#kind === 'crashes' ? random() < 0.6 : this.#kind === 'legacy' && random() < 0.1)
      return crashes(cdn, random, { start: uplink('blocked by its firewall'), end: returns() });
    const powerLoss: Step = [
      `${place} loses power`,
      () => {
        cdn.uplinkLoss.delete(place);
        kill((one) => one.place === place)();
        set((one) => one.place === place, 'silent');
      },
    ];
    const dark = pick(random, [uplink('down'), uplink('down'), powerLoss]);
    const loss = pick(random, [0.2, 0.5, 0.7]);
    const starved = pick(random, [[monitor], cdn.monitors]);
    return [
      () => [powerLoss],
      () => [
        uplink(pick(random, ['down', 'hidden', 'down for outgoing connections', 'blocked by its firewall'])),
      ],
      () => [
        uplink(pick(random, ['down', 'down', 'hidden']), 5000 + 25_000 * random()),
        returns(2000 + 23_000 * random()),
        dark,
      ],
      () => [
        [`the uplink of ${place} loses ${100 * loss} %`, () => cdn.uplinkLoss.set(place, loss), 40_000],
        dark,
      ],
      () => [
        [`stalls of 1 s on ${starved.map(({ name }) => name).join(' ')}`, () => this.#starve(starved), 8000],
        dark,
      ],
      () => [[`${cache.name} is ${state}`, () => set((one) => one === cache)]],
      () => [
        [`monitor ${monitor.name} dies`, kill((one) => one.name === monitor.name), 0],
        [`${cache.name} is ${state}`, () => set((one) => one === cache)],
      ],
      () => [[`cachegroup ${cachegroup} is ${state}`, () => set((one) => one.cachegroup === cachegroup)]],
      () => [[`all but ${cachegroup} are ${state}`, () => set((one) => one.cachegroup !== cachegroup)]],
      () => [[`all caches are ${state}`, () => set(() => true)]],
      () => [[`the monitors of ${group} die`, kill((one) => one.group === group)]],
      () => [
        [
          `the path from ${group} to ${cachegroup} is cut`,
          () => this.#cuts.set(`${group} ${cachegroup}`, 'silent'),
        ],
      ],
      () => [[`monitor ${monitor.name} restarts`, () => replace(cdn, monitor.name, monitor.mode)]],
      () => [[`${cache.name} is drained`, () => this.#drain((one) => one === cache)]],
      () => [['the dead caches are drained', () => this.#drain((one) => one.state !== 'healthy')]],
      () => [[`a stray client asks in the name of ${group}`, () => this.#strayRequests(monitor, 90)]],
      () => this.#regroup(),
      () => [['the network recovers', () => this.#repairNetwork()]],
      () => [['the dead monitors start', () => cdn.start()]],
      ...[1, 2, 3].map(() => (): Step[] => [['everything recovers', () => this.#repairAll()]]),
    ];
  }

  /** Stalls on top of others would leave a monitor no moment to work, which is a pause. */
  #starve(monitors: readonly SimulatedMonitor[]): void {
    const { cdn } = this;
    for (const one of monitors)
      if (cdn.clock.nowMs - one.machine.stalledUntilMs > 1000) starve(cdn, one, 1000, 60_000);
  }

  #drain(isDrained: (cache: SimulatedCache) => boolean): void {
    const names = this.cdn.caches
      .filter(isDrained)
      .map(({ name }) => [cacheName(name), 'ADMIN_DOWN'] as const);
    this.#drained = new Map([...this.#drained, ...names]);
    const snapshot = { date: ++this.#date, statuses: this.#drained };
    for (const { name } of this.#groups) this.cdn.snapshots.set(name, snapshot);
  }

  #strayRequests(named: SimulatedMonitor, count: number): void {
    const { cdn } = this;
    const request = encodeURIComponent(JSON.stringify({ group: named.group, monitor: named.name }));
    for (const one of cdn.alive) ask(cdn, one, `/api/observations?request=${request}`, () => {});
    if (count > 1) cdn.clock.after(2000, () => this.#strayRequests(named, count - 1));
  }

  /** Retires the last group, whose cachegroups go to the first, or adds it again. Sites are listed in the snapshot. */
  #regroup(): readonly Step[] {
    const { cdn } = this;
    const [first, ...others] = this.#groups;
    const last = others.pop();
    if (first === undefined || last === undefined || cdn.rules.groupsPerSite > 0) return [];
    // Monitors in legacy mode have no assignment.
    if (cdn.modeOf(last.members[0]?.name ?? '') === 'legacy') return [];
    const apply = (): void => {
      const isRetired = cdn.document.groups.length === this.#groups.length;
      const merged = { ...first, cachegroups: [...first.cachegroups, ...last.cachegroups] };
      cdn.assign({ ...cdn.document, groups: isRetired ? [merged, ...others] : this.#groups });
      this.timeline.add(`  it is ${isRetired ? 'retired' : 'added'}`);
      if (!isRetired) cdn.start((_, group) => group === last.name);
      for (const one of isRetired ? cdn.alive : []) if (one.group === last.name) one.kill();
    };
    return [[`group ${last.name} changes`, apply]];
  }

  #repairNetwork(): void {
    this.#uplinks.clear();
    this.#cuts.clear();
  }

  #repairAll(): void {
    this.#repairNetwork();
    for (const cache of this.cdn.caches) cache.recover();
    if (this.#drained.size > 0) {
      this.#drained = new Map();
      this.#drain(() => false);
    }
    this.cdn.start();
  }
}
