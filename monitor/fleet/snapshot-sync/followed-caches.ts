import type { CacheName } from '../../../common/ids.ts';
import { Fields } from '../../../common/json/fields.ts';
import { keepOnly } from '../../../common/maps.ts';
import { hasMoved, newNames, type Servers } from '../../../common/snapshot/cache-identity.ts';
import { withHttpsPorts } from '../../../common/snapshot/cr-config.ts';
import { decodeCache, encodeCache } from '../../../common/snapshot/decode-servers.ts';
import type { CacheServer, MonitoringConfig, Snapshot } from '../../../common/snapshot/monitoring.ts';
import type { ChangedCaches } from '../../api/snapshot-state-route.ts';

type Caches = Pick<MonitoringConfig, 'caches' | 'cachegroups'>;

/** What a snapshot does to the caches that it keeps. */
export interface CacheChanges {
  /** Keyed by the old name. */
  readonly newNames: ReadonlyMap<CacheName, CacheName>;
  /** The caches with a new address or port, each with its old record. */
  readonly moved: ReadonlyMap<CacheName, CacheServer>;
}

/** Follows the caches of the newest snapshot that any monitor serves, and remembers when each has changed. */
export class FollowedCaches {
  /** The date of that snapshot. */
  date = 0;
  /** As in `SnapshotState`. The first snapshot counts as a change, because the one before it is unknown. */
  changedDate = 0;
  #firstDate: number | undefined;
  #cdn = '';
  #applied: Caches = { caches: new Map(), cachegroups: new Map() };
  /** Another monitor's caches, while this one's snapshot is older. */
  #newer: (Caches & { readonly date: number }) | null = null;
  /** The dates at which caches got their names, and their addresses and ports, if that was after the first snapshot. */
  readonly #namedDates = new Map<CacheName, number>();
  readonly #movedDates = new Map<CacheName, number>();

  /** Returns this monitor's snapshot with the newest caches. They get its profiles, since others hide their passwords. */
  follow(snapshot: Snapshot): Snapshot {
    const isUnrelated = snapshot.monitoring.isFromFile || snapshot.cdn !== this.#cdn;
    if (isUnrelated || dateOf(snapshot) >= (this.#newer?.date ?? 0)) this.#newer = null;
    if (this.#newer === null) return snapshot;
    const own = withHttpsPorts(snapshot);
    const [anyCache] = own.caches.values();
    const neighbours = new Map([...own.caches.values()].map((one) => [one.cachegroup, one]));
    const caches = new Map<CacheName, CacheServer>();
    for (const [name, server] of this.#newer.caches) {
      const known = own.caches.get(name);
      const model = own.profiles.has(server.profile)
        ? server
        : (neighbours.get(server.cachegroup) ?? anyCache);
      const { profile } = known ?? model ?? server;
      const { status } = known ?? server;
      caches.set(name, known && !hasMoved(known, server) ? known : { ...server, profile, status });
    }
    const cachegroups = new Map([...this.#newer.cachegroups, ...own.cachegroups]);
    return { ...snapshot, monitoring: { ...own, caches, cachegroups } };
  }

  /** Takes the caches that are in force from now on. */
  apply(snapshot: Snapshot, { caches, cachegroups }: Caches): CacheChanges {
    const before = this.#applied.caches;
    this.#applied = { caches, cachegroups };
    this.date = this.#newer?.date ?? dateOf(snapshot);
    this.#cdn = snapshot.cdn;
    // A date in the future has been corrected, or the monitor has changed its CDN.
    if (this.date < this.changedDate) {
      this.#firstDate = this.changedDate = this.date;
      this.#namedDates.clear();
      this.#movedDates.clear();
    }
    if (before.size !== caches.size) this.changedDate = this.date;
    const isFirst = this.#firstDate === undefined;
    this.#firstDate ??= this.date;
    return isFirst || before === caches
      ? { newNames: new Map(), moved: new Map() }
      : this.#noteChanges(before, caches);
  }

  /** Returns what a monitor with the snapshot of this date needs to follow. */
  changesSince(date: number): ChangedCaches {
    const { caches, cachegroups } = this.#applied;
    const isNewer = ({ name }: CacheServer): boolean =>
      [this.#firstDate, this.#namedDates.get(name), this.#movedDates.get(name)].some((one = 0) => one > date);
    return {
      names: [...caches.keys()],
      servers: encoded([...caches.values()].filter(isNewer)),
      cachegroups: [...cachegroups].map(([name, { latitude, longitude }]) => [name, latitude, longitude]),
    };
  }

  /**
   * Takes the answer to `changesSince`. The snapshot must then be applied again.
   *
   * @throws Error if it is unusable
   */
  receive(date: number, { names, servers, cachegroups }: ChangedCaches): void {
    const changed = new Map(
      new Fields({ servers: [...servers] }, '')
        .objects('servers')
        .map(decodeCache)
        .map((one) => [one.name, one]),
    );
    const caches = names.flatMap((name) => changed.get(name) ?? this.#applied.caches.get(name) ?? []);
    if (caches.length === 0) throw new Error('it lists no cache');
    this.#newer = {
      date,
      caches: new Map(caches.map((one) => [one.name, one])),
      cachegroups: new Map(cachegroups.map(([name, latitude, longitude]) => [name, { latitude, longitude }])),
    };
  }

  #noteChanges(before: Servers, now: Servers): CacheChanges {
    const changes = { newNames: newNames(before, now), moved: new Map<CacheName, CacheServer>() };
    for (const old of before.values()) {
      const server = now.get(changes.newNames.get(old.name) ?? old.name);
      if (server !== undefined && hasMoved(old, server)) changes.moved.set(server.name, old);
      const movedDate = server && changes.moved.has(server.name) ? this.date : this.#movedDates.get(old.name);
      if (server !== undefined && movedDate !== undefined) this.#movedDates.set(server.name, movedDate);
    }
    const named = [...now.keys()].filter((name) => !before.has(name));
    for (const name of named) this.#namedDates.set(name, this.date);
    if (named.length + changes.moved.size > 0) this.changedDate = this.date;
    keepOnly(this.#namedDates, now);
    keepOnly(this.#movedDates, now);
    return changes;
  }
}

function* encoded(servers: readonly CacheServer[]): Generator<unknown> {
  for (const server of servers) yield encodeCache(server);
}

const dateOf = ({ crConfig }: Snapshot): number => crConfig.stats.date ?? 0;
