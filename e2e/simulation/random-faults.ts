/** Draws a CDN and a series of faults from a seed. */
import { cachegroupName } from '../../common/ids.ts';
import { type Random, seededRandom } from '../../sim/seeded-random.ts';
import { type Kind, perhapsWithoutDefaults, pick, randomCdn } from './random-cdn.ts';
import { REFERENCE } from './reference.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import { DEFAULT_FAILOVER, FIRST_SNAPSHOT, SimulatedCdn } from './simulated-cdn.ts';
import { SERVICE_LIMIT_KBPS } from './simulated-traffic-ops.ts';
import { plain, Timeline } from './timeline.ts';
import type { PathState, SimulatedSnapshot } from './world.ts';

const BLOCKED: readonly PathState[] = ['silent', 'silent', 'refused', 'forbidden'];

const SNAPSHOT_INTERVAL_MS = 5000;

/** A snapshot that loses this many caches, and more than a quarter, is held back. */
const MASS_LOSS = 10;

/** Possible changes, keyed by their line in the timeline. */
type Changes = Readonly<Record<string, () => void>>;

export class RandomFaults {
  readonly kind: Kind;
  readonly cdn: SimulatedCdn;
  readonly timeline: Timeline;
  /** The network has its own, so that a seed has the same faults whatever the monitors do. */
  readonly random: Random;
  /** The time until the monitors have fetched the snapshot of the last change, or 0 if it has taken none. */
  snapshotDueMs = 0;
  readonly #groups: readonly string[];
  readonly #cachegroups: readonly string[];
  /** Keyed by `from to`, where `to` is a group or a cachegroup. */
  readonly #cuts = new Map<string, PathState>();
  readonly #firewalls = new Map<string, PathState>();
  #latest = FIRST_SNAPSHOT;
  /** The caches that Traffic Ops has lost. */
  #lost: readonly SimulatedCache[] = [];

  constructor(kind: Kind, seed: number) {
    const random = seededRandom(seed);
    const { groups, ...options } = perhapsWithoutDefaults(randomCdn(random, kind), seed);
    const cdn = new SimulatedCdn({
      groups,
      ...options,
      // `mixed` tests what a stand-in measures, so its failover comes within one round.
      ...(kind !== 'mixed' && seed % 4 > 0 && DEFAULT_FAILOVER),
      seed: ~seed,
      snapshotIntervalMs: SNAPSHOT_INTERVAL_MS,
    });
    this.kind = kind;
    this.random = random;
    this.cdn = cdn;
    this.timeline = new Timeline(cdn.clock);
    cdn.deadMonitorsRefuse = seed % 3 === 0;
    cdn.keepsDisks = kind === 'mixed';
    this.#groups = Object.keys(groups);
    this.#cachegroups = cdn.document.groups.flatMap(({ cachegroups }) => cachegroups);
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
    for (const [name, { members, cachegroups }] of Object.entries(groups)) {
      const blocked = this.#cachegroups.filter((one) => this.#firewalls.has(`${name} ${one}`)).join(' ');
      this.timeline.add(
        `${name}: ${plain({ members, ...cachegroups, ...(blocked && { firewalls: blocked }) })}`,
      );
    }
    this.timeline.add(plain({ ...options, groupFailoverMs: cdn.rules.groupFailoverMs }));
  }

  /** Applies one change. */
  next(): void {
    const draws = [this.#outages, this.#sicknesses, this.#operations];
    this.#apply((this.kind === 'mixed' ? pick(this.random, draws) : this.#outages).call(this));
  }

  #apply(changes: Changes): void {
    const [what, apply] = pick(this.random, Object.entries(changes));
    this.timeline.add(what);
    this.snapshotDueMs = 0;
    apply();
  }

  /** The faults for which the docs promise times. */
  #outages(): Changes {
    const { random } = this;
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
      for (const one of cdn.monitors) if (one.group === name || one.name === name) one.kill();
    };
    const outside = this.#cachegroups.filter((name) => name !== `${group}1`);
    return {
      [`${cache.name} is ${death}`]: () => set([cache], death),
      [`${cache.name} is withdrawn`]: () => set([cache], 'withdrawn'),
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
      'all caches recover': () => {
        for (const one of cdn.caches) one.recover();
      },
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
  }

  /** The faults of one cache or one cachegroup. */
  #sicknesses(): Changes {
    const { cdn, random } = this;
    const { families, hasServiceUrl, hasStatPolls } = cdn.rules;
    const { name, cachegroup } = pick(random, cdn.caches);
    const subject = pick(random, [name, name, cachegroup]);
    const caches = cdn.caches.filter((one) => one.name === subject || one.cachegroup === subject);
    const set = (values: Partial<SimulatedCache>) => (): void => {
      for (const cache of caches) Object.assign(cache, values);
    };
    const silentFamily = pick(random, families);
    const states = ['full', 'slow', 'trickling', 'flaky', 'frozen'] as const;
    return {
      ...Object.fromEntries(states.map((state) => [`${subject} is ${state}`, set({ state })])),
      [`${subject} is overloaded`]: set({ load: 40 }),
      [`${subject} gives its clients 5xx`]: set({ errorShare: 0.6 }),
      [`${subject} is silent over ${silentFamily}`]: set({ silentFamily }),
      ...(hasStatPolls && {
        [`${subject} has a failed disk`]: set({ hasFailedDisk: true }),
        [`${subject} exceeds the limit of video`]: set({ videoKbps: 2 * SERVICE_LIMIT_KBPS }),
      }),
      ...(hasServiceUrl && {
        [`the service URL of ${subject} hangs`]: set({ state: 'hanging' }),
        [`the exporter of ${subject} fails`]: set({ lacksPayload: () => true }),
      }),
    };
  }

  /** What administrators, the operator and the machines do. */
  #operations(): Changes {
    const { cdn, random } = this;
    const cache = pick(random, cdn.caches);
    const { cachegroup, site } = cache;
    const monitor = pick(random, cdn.monitors);
    const stallMs = pick(random, [1500, 4000, 12_000]);
    const packetLoss = pick(random, [0, 0.01, 0.03]);
    const move = (state: SimulatedCache['state']) => (): void => {
      Object.assign(cache, { state, cachegroup: `${site}3` });
      this.#publish({ moves: new Map(this.#latest.moves).set(cache.name, cache.cachegroup) });
    };
    return {
      [`the links lose ${100 * packetLoss} % of their packets`]: () => {
        cdn.packetLoss = packetLoss;
      },
      [`monitor ${monitor.name} stalls for ${stallMs} ms`]: () => {
        monitor.machine.stalledUntilMs = cdn.clock.nowMs + stallMs;
      },
      [`monitor ${monitor.name} stops cleanly, and starts 2 s later`]: () => {
        monitor.stop();
        cdn.clock.after(2000, () => {
          monitor.kill();
          cdn.start((name) => name === monitor.name);
        });
      },
      [`${cache.name} moves to ${site}3`]: move('healthy'),
      [`${cache.name} moves to ${site}3, and is not running yet`]: move('refusing'),
      [`a snapshot about ${cachegroup} reaches all`]: () => this.#snapshot(cachegroup, () => true),
      ...(cdn.caches.length > MASS_LOSS && {
        'Traffic Ops loses most caches, so its snapshots are held back': () => {
          this.#lost = cdn.caches.slice(-Math.max(MASS_LOSS, cdn.caches.length / 2));
          this.#snapshot(cdn.caches[0]?.cachegroup ?? '', () => true);
        },
      }),
      ...(cdn.rules.groupsPerSite === 0 && {
        [`${cachegroup} is handed over to ${monitor.group}`]: () => this.#handOver(cachegroup, monitor.group),
      }),
    };
  }

  #handOver(cachegroup: string, to: string): void {
    const { document } = this.cdn;
    const groups = document.groups.map((group) => {
      const kept = group.cachegroups.filter((name) => name !== cachegroup);
      return { ...group, cachegroups: group.name === to ? [...kept, cachegroupName(cachegroup)] : kept };
    });
    this.cdn.assign({ ...document, groups });
  }

  /** A real CDN always has a few. */
  startWithSickCaches(): void {
    for (let count = 0; count < 2; count++) this.#apply(this.#sicknesses());
  }

  /** Starts with a cachegroup that no monitor has ever reached. */
  startWithDeadCachegroup(): void {
    const { cachegroup } = pick(this.random, this.cdn.caches);
    for (const cache of this.cdn.caches) if (cache.cachegroup === cachegroup) cache.state = 'silent';
    this.timeline.add(`cachegroup ${cachegroup} is silent from the start`);
  }

  /** Starts with a cachegroup in maintenance and a cache that a later snapshot adds. */
  startWithStatuses(): void {
    const [first, second] = [pick(this.random, this.cdn.caches), pick(this.random, this.cdn.caches)];
    const statuses = new Map([
      [first.name, 'ADMIN_DOWN' as const],
      [second.name, 'missing' as const],
    ]);
    this.#publish({ statuses });
  }

  #snapshot(cachegroup: string, isReached: (group: string) => boolean): void {
    const { cdn } = this;
    const status = pick(this.random, ['ADMIN_DOWN', 'ONLINE', null, null] as const);
    const changed = cdn.caches
      .filter((cache) => cache.cachegroup === cachegroup)
      .slice(0, status === 'ONLINE' ? 1 : 2);
    const statuses = new Map(status === null ? [] : changed.map(({ name }) => [name, status]));
    this.#publish({ statuses }, isReached);
  }

  #publish(change: Partial<SimulatedSnapshot>, isReached = (_group: string): boolean => true): void {
    this.#latest = { ...this.#latest, ...change, date: this.#latest.date + 1 };
    const statuses = new Map(this.#latest.statuses);
    for (const [name, status] of statuses) this.timeline.add(`  ${name} is ${status}`);
    for (const { name } of this.#lost) statuses.set(name, 'missing');
    const snapshot = { ...this.#latest, statuses };
    for (const group of [...this.#groups.filter(isReached), REFERENCE])
      this.cdn.snapshots.set(group, snapshot);
    this.snapshotDueMs = SNAPSHOT_INTERVAL_MS;
  }
}
