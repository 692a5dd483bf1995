import { type CachegroupName, cachegroupName, type GroupName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import { NEVER, type Observer, type Path } from './observation.ts';
import { TIME_TOLERANCE_MS } from './rule.ts';

/** A monitor is forgotten after this time without news. Until then it gets its paths back if it restarts. */
export const FORGET_MS = 600_000;

/** Reports of the same failure differ by less than this. Of two separate failures, the earlier one counts. */
const SAME_FAILURE_MS = 5000;

const NO_PATH: Path = { answeredMs: NEVER, failingMs: null, probeMs: 0 };

export const pathKey = (family: Family, cachegroup: CachegroupName): string => `${family} ${cachegroup}`;
const cachegroupOf = (key: string): CachegroupName => cachegroupName(key.slice(key.indexOf(' ') + 1));

/** The monitors that this one has heard of, and the cachegroups that each of them reaches. */
export class Observers {
  readonly #known = new Map<string, Observer>();
  /** The last answer that any monitor got, per path. */
  readonly #answeredMs = new Map<string, number>();

  /** Returns a monitor, and adds it if it is new. */
  get(group: GroupName, name: string, isOlder = false): Observer {
    const key = JSON.stringify([group, name, isOlder]);
    let observer = this.#known.get(key);
    if (observer === undefined) {
      const news = { heardMs: NEVER, respondedMs: NEVER, isStarting: false, takesOver: false };
      observer = { group, name, isOlder, ...news, paths: new Map() };
      this.#known.set(key, observer);
    }
    return observer;
  }

  knowsGroup(group: string): boolean {
    return [...this.#known.values()].some((monitor) => monitor.group === group);
  }

  heardSince(sinceMs: number): Observer[] {
    return [...this.#known.values()].filter(({ heardMs }) => heardMs >= sinceMs);
  }

  /** Adds news about a monitor's path, which may be older than what is known. */
  mergePath({ paths }: Observer, key: string, news: Partial<Path>): void {
    const known = paths.get(key) ?? NO_PATH;
    const answeredMs = Math.max(known.answeredMs, news.answeredMs ?? NEVER);
    const [one, other] = [known.failingMs, news.failingMs].filter((ms) => ms != null && ms > answeredMs);
    const choose = Math.abs((one ?? 0) - (other ?? 0)) < SAME_FAILURE_MS ? Math.max : Math.min;
    const failingMs = one == null ? null : choose(one, other ?? one);
    const isCurrent = answeredMs === news.answeredMs;
    paths.set(key, { answeredMs, failingMs, probeMs: (isCurrent && news.probeMs) || known.probeMs });
    if (answeredMs > (this.#answeredMs.get(key) ?? NEVER)) this.#answeredMs.set(key, answeredMs);
  }

  hasReached({ paths }: Observer, key: string): boolean {
    return (paths.get(key)?.answeredMs ?? NEVER) > NEVER;
  }

  /** Returns true if no monitor has ever had an answer on a path. */
  isUnreached(key: string): boolean {
    return !this.#answeredMs.has(key);
  }

  /** Returns true if a monitor fails on a path, and another has had an answer since that began. */
  hasLost({ paths }: Observer, key: string): boolean {
    const failingMs = paths.get(key)?.failingMs ?? null;
    return failingMs !== null && (this.#answeredMs.get(key) ?? NEVER) > failingMs + 2 * TIME_TOLERANCE_MS;
  }

  /** A witness has reached a cachegroup, and has not failed since where another monitor succeeded. */
  isWitness(observer: Observer, key: string): boolean {
    return this.hasReached(observer, key) && !this.hasLost(observer, key);
  }

  /** Returns the cachegroups that some of these monitors have lost, and none is a witness for. Sorted. */
  unreachableFrom(monitors: readonly Observer[]): CachegroupName[] {
    const [lost, reached] = [new Set<CachegroupName>(), new Set<CachegroupName>()];
    for (const monitor of monitors) {
      for (const key of monitor.paths.keys()) {
        if (this.hasLost(monitor, key)) lost.add(cachegroupOf(key));
        else if (this.hasReached(monitor, key)) reached.add(cachegroupOf(key));
      }
    }
    return [...lost].filter((cachegroup) => !reached.has(cachegroup)).sort();
  }

  /** Forgets monitors that have been silent for long, and cachegroups that have left the CDN. */
  prune(cachegroups: { has(cachegroup: CachegroupName): boolean }, nowMs: number): void {
    const wanted = { has: (key: string) => cachegroups.has(cachegroupOf(key)) };
    keepOnly(this.#answeredMs, wanted);
    for (const [key, { heardMs, paths }] of this.#known) {
      if (nowMs - heardMs > FORGET_MS) this.#known.delete(key);
      keepOnly(paths, wanted);
    }
  }
}
