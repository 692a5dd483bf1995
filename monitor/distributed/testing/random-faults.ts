/** Draws a CDN and a series of faults from a seed. */
import { integerBetween, oneOf, type Random, seededRandom } from '../../../sim/seeded-random.ts';
import { SimulatedCdn } from './simulated-cdn.ts';
import type { PathState } from './world.ts';

const pick = <Item>(random: Random, items: readonly Item[]): Item => oneOf(random, items) as Item;

const BLOCKED: readonly PathState[] = ['silent', 'silent', 'refused', 'forbidden'];

export class RandomFaults {
  readonly cdn: SimulatedCdn;
  /** What has happened, for the message of a failed check. */
  readonly log: string[] = [];
  readonly #random: Random;
  readonly #groups: readonly string[];
  readonly #cachegroups: readonly string[];
  /** Keyed by `from to`, where `to` is a group or a cachegroup. */
  readonly #cuts = new Map<string, PathState>();
  readonly #firewalls = new Map<string, PathState>();
  #hasNewSnapshot = false;
  #snapshotDate = 1_700_000_000;

  /** @param hasSites true makes each group a site of one or two groups */
  constructor(seed: number, hasSites = false) {
    const random = seededRandom(seed);
    const between = (low: number, high: number): number => integerBetween(random, low, high);
    this.#random = random;
    this.#groups = [...'abcdef'.slice(0, pick(random, [2, 2, 3, 3, 3, 4, 5, 6]))];
    const groupOf = (name: string) => ({
      members: pick(random, [1, 1, 2, 3]),
      cachegroups: { [`${name}1`]: between(1, 3), ...(random() < 0.4 && { [`${name}2`]: between(1, 2) }) },
    });
    const options = {
      groups: Object.fromEntries(this.#groups.map((name) => [name, groupOf(name)])),
      redundancy: pick(random, ['All', 'All', 1] as const),
      families: random() < 0.15 ? (['ipv4', 'ipv6'] as const) : (['ipv4'] as const),
      groupsPerSite: hasSites ? between(1, 2) : 0,
      seed,
    };
    const cdn = new SimulatedCdn(options);
    this.cdn = cdn;
    cdn.deadMonitorsRefuse = seed % 3 === 0;
    this.#cachegroups = [...new Set(cdn.caches.map(({ cachegroup }) => cachegroup))];
    const delays = new Map(
      this.#groups.flatMap((a) => this.#groups.map((b) => [a + b, pick(random, [10, 150, 300, 300])])),
    );
    cdn.roundTripMs = (a, b) => (a === b ? 2 : (delays.get(a < b ? a + b : b + a) ?? 0));
    cdn.canConnect = (from, to) => !this.#cuts.has(`${from.group} ${to.group}`);
    cdn.pathOf = ({ group }, { cachegroup }) =>
      this.#cuts.get(`${group} ${cachegroup}`) ?? this.#firewalls.get(`${group} ${cachegroup}`) ?? 'open';
    const firewalled = pick(random, [0, 0, 0.5, 1]);
    for (const group of this.#groups)
      for (const cachegroup of this.#cachegroups)
        if (cachegroup[0] !== group && random() < firewalled)
          this.#firewalls.set(`${group} ${cachegroup}`, pick(random, BLOCKED));
    this.log.push(JSON.stringify({ ...options, firewalls: [...this.#firewalls].join(' ') }));
  }

  /** Applies one change. */
  next(): void {
    const random = this.#random;
    const { cdn } = this;
    const group = pick(random, this.#groups);
    const others = this.#groups.filter((name) => name !== group);
    const other = pick(random, others);
    const cache = pick(random, cdn.caches);
    const { cachegroup, site } = cache;
    const death = pick(random, ['silent', 'silent', 'refusing', 'erroring'] as const);
    const block = pick(random, BLOCKED);
    const monitor = pick(random, cdn.monitors);
    const cut = (from: string, targets: readonly string[], state: PathState = 'silent'): void => {
      for (const to of targets) this.#cuts.set(`${from} ${to}`, state);
    };
    const set = (caches: typeof cdn.caches, state: typeof cache.state): void => {
      for (const one of caches) one.state = state;
    };
    const kill = (name: string): void => {
      for (const one of cdn.monitors) if (one.group === name || one.name === name) one.isAlive = false;
    };
    const outside = this.#cachegroups.filter((name) => name !== `${group}1`);
    const changes: Readonly<Record<string, () => void>> = {
      [`${cache.name} is ${death}`]: () => set([cache], death),
      [`${cache.name} is overloaded`]: () => set([cache], 'overloaded'),
      [`${cache.name} is full`]: () => set([cache], 'full'),
      [`cachegroup ${cachegroup} is ${death}`]: () =>
        set(
          cdn.caches.filter((one) => one.cachegroup === cachegroup),
          death,
        ),
      [`the caches of ${site} are silent`]: () =>
        set(
          cdn.caches.filter((one) => one.site === site),
          'silent',
        ),
      'all caches recover': () => set(cdn.caches, 'healthy'),
      [`the path from the owner to ${cachegroup} is ${block}`]: () => cut(site, [cachegroup], block),
      [`the path from ${group} to ${cachegroup} is cut`]: () => cut(group, [cachegroup]),
      [`${group} cannot connect to ${other}`]: () => cut(group, [other]),
      [`${group} and ${other} are apart`]: () => {
        cut(group, [other, `${other}1`, `${other}2`]);
        cut(other, [group, `${group}1`, `${group}2`]);
      },
      [`${group} cannot connect out`]: () => cut(group, [...others, ...outside]),
      [`${group} loses its uplink`]: () => {
        cut(group, [...others, ...outside]);
        for (const name of others) cut(name, [group, `${group}1`]);
      },
      'all paths are restored': () => this.#cuts.clear(),
      [`monitor ${monitor.name} dies`]: () => kill(monitor.name),
      [`monitor ${monitor.name} dies with a cache of its group`]: () => {
        kill(monitor.name);
        set(cdn.caches.filter((one) => one.site === monitor.group).slice(0, 1), death);
      },
      [`the monitors of ${group} die`]: () => kill(group),
      [`site ${group} dies`]: () => {
        kill(group);
        set(
          cdn.caches.filter((one) => one.site === group),
          'silent',
        );
      },
      [`monitor ${monitor.name} restarts, and all dead ones`]: () => {
        kill(monitor.name);
        cdn.start();
      },
      [`a snapshot about ${cachegroup} reaches all but ${site}`]: () =>
        this.#snapshot(cachegroup, (name) => name !== site),
      [`a snapshot about ${cachegroup} reaches only ${group}`]: () =>
        this.#snapshot(cachegroup, (name) => name === group),
    };
    const [what, apply] = pick(random, Object.entries(changes));
    this.log.push(`${cdn.clock.nowMs % 1_000_000}: ${what}`);
    apply();
  }

  /** Gives the monitors the snapshot that the last change has taken, if any. */
  deliverSnapshots(): void {
    if (this.#hasNewSnapshot) this.cdn.apply();
    this.#hasNewSnapshot = false;
  }

  /** Starts with a cachegroup that no monitor has ever reached. */
  startWithDeadCachegroup(): void {
    const { cachegroup } = pick(this.#random, this.cdn.caches);
    for (const cache of this.cdn.caches) if (cache.cachegroup === cachegroup) cache.state = 'silent';
    this.log.push(`cachegroup ${cachegroup} is silent from the start`);
  }

  /** Starts with a cachegroup in maintenance and a cache that a later snapshot adds. */
  startWithStatuses(): void {
    const [first, second] = [pick(this.#random, this.cdn.caches), pick(this.#random, this.cdn.caches)];
    const statuses = new Map([
      [first.name, 'ADMIN_DOWN' as const],
      [second.name, 'missing' as const],
    ]);
    for (const group of this.#groups) this.cdn.snapshots.set(group, { date: this.#snapshotDate, statuses });
    this.log.push(`statuses: ${[...statuses].join(' ')}`);
  }

  #snapshot(cachegroup: string, isReached: (group: string) => boolean): void {
    const { cdn } = this;
    const status = pick(this.#random, ['ADMIN_DOWN', 'ONLINE', null, null] as const);
    const changed = cdn.caches
      .filter((cache) => cache.cachegroup === cachegroup)
      .slice(0, status === 'ONLINE' ? 1 : 2);
    const statuses = new Map(status === null ? [] : changed.map(({ name }) => [name, status]));
    this.#snapshotDate++;
    for (const group of this.#groups.filter(isReached))
      cdn.snapshots.set(group, { date: this.#snapshotDate, statuses });
    this.log.push(`  statuses: ${[...statuses].join(' ')}`);
    this.#hasNewSnapshot = true;
  }
}
