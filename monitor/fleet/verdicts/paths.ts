import { type CachegroupName, cachegroupName, type GroupName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { Observer, Path } from './roster-rows.ts';
import { HOP_MS, MAX_DELAY_MS, NEVER } from './timing.ts';

const NO_PATH: Path = { answeredMs: NEVER, failingMs: null, probeMs: 0 };

export const pathKey = (family: Family, cachegroup: CachegroupName): string => `${family} ${cachegroup}`;
export const cachegroupOf = (key: string): CachegroupName => cachegroupName(key.slice(key.indexOf(' ') + 1));

/** Returns true if a monitor's latest polls of a cachegroup have all failed. */
export const isFailingOn = ({ paths }: Observer, path: string): boolean => paths.get(path)?.failingMs != null;

export const hasAnswerSince = (monitor: Observer, path: string, sinceMs: number): boolean =>
  !isFailingOn(monitor, path) && (monitor.paths.get(path)?.answeredMs ?? NEVER) > sinceMs;

/** Knows which cachegroups each monitor reaches. */
export class Paths {
  /** The last answer that any monitor got, per path. It outlasts the monitor, but not its group. */
  readonly #answers = new Map<string, { readonly timeMs: number; readonly group: GroupName }>();
  /** The monitors that fail on each path. A path that all reach has no entry. */
  readonly #failing = new Map<string, Set<Observer>>();
  /** The paths on which a monitor has begun to fail or to succeed: since the last `takeChanges`, and before. */
  #changes = new Map<string, Set<Observer>>();
  readonly #changedMs = new Map<string, number>();

  /** Adds news about a monitor's path, which may be older than what is known. */
  mergePath(observer: Observer, key: string, news: Partial<Path>): void {
    const { paths } = observer;
    const known = paths.get(key) ?? NO_PATH;
    const answeredMs = Math.max(known.answeredMs, news.answeredMs ?? NEVER);
    const [one, other] = [known.failingMs, news.failingMs].filter((ms) => ms != null && ms > answeredMs);
    // Reports of one failure differ a little, and must not move it back. Of two separate failures, the earlier counts.
    const choose = Math.abs((one ?? 0) - (other ?? 0)) < MAX_DELAY_MS ? Math.max : Math.min;
    const failingMs = one == null ? null : choose(one, other ?? one);
    const isCurrent = answeredMs === news.answeredMs;
    paths.set(key, { answeredMs, failingMs, probeMs: (isCurrent && news.probeMs) || known.probeMs });
    this.#noteAnswer(observer, key, answeredMs);
    if (known !== NO_PATH && (failingMs === null) === (known.failingMs === null)) return;
    this.#changes.getOrInsertComputed(key, () => new Set()).add(observer);
    if (failingMs !== null) this.#failing.getOrInsertComputed(key, () => new Set()).add(observer);
    else this.#endFailure(observer, key);
  }

  /** Returns the paths that have changed since the last call, each with the monitors concerned. */
  takeChanges(nowMs: number): ReadonlyMap<string, ReadonlySet<Observer>> {
    const changes = this.#changes;
    this.#changes = new Map();
    for (const key of changes.keys()) this.#changedMs.set(key, nowMs);
    return changes;
  }

  changedPaths(sinceMs: number): readonly string[] {
    const keys = [...this.#changes.keys()];
    for (const [key, changedMs] of this.#changedMs) if (changedMs >= sinceMs) keys.push(key);
    return keys;
  }

  failingPaths(): Iterable<string> {
    return this.#failing.keys();
  }

  hasReached({ paths }: Observer, key: string): boolean {
    return (paths.get(key)?.answeredMs ?? NEVER) > NEVER;
  }

  /** Returns the time of the last answer on a path to any monitor. */
  lastAnswerMs(key: string): number {
    return this.#answers.get(key)?.timeMs ?? NEVER;
  }

  /** Returns true if no monitor has ever had an answer on a path. */
  isUnreached(key: string): boolean {
    return !this.#answers.has(key);
  }

  /** Returns true if a monitor fails on a path, and another has had an answer since, even if their times are off. */
  hasLost({ paths }: Observer, key: string): boolean {
    const failingMs = paths.get(key)?.failingMs ?? null;
    return failingMs !== null && this.lastAnswerMs(key) > failingMs + 2 * HOP_MS;
  }

  /** Returns true if a monitor has reached a cachegroup, and has not failed since where another monitor succeeded. */
  normallyReaches(observer: Observer, key: string): boolean {
    return this.hasReached(observer, key) && !this.hasLost(observer, key);
  }

  /** Returns the cachegroups that some of these monitors have lost, and none of them reaches. Sorted. */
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

  /** Forgets the groups and cachegroups that have left the CDN, and the monitors that the roster has forgotten. */
  prune(
    roster: { readonly observers: readonly Observer[]; has(group: GroupName): boolean },
    forgotten: readonly Observer[],
    cachegroups: ReadonlyMap<CachegroupName, unknown>,
  ): void {
    const wanted = { has: (key: string) => cachegroups.has(cachegroupOf(key)) };
    for (const [key, { group }] of this.#answers)
      if (!wanted.has(key) || !roster.has(group)) this.#answers.delete(key);
    keepOnly(this.#failing, wanted);
    keepOnly(this.#changedMs, wanted);
    for (const observer of forgotten)
      for (const key of observer.paths.keys()) this.#endFailure(observer, key);
    for (const observer of roster.observers) {
      keepOnly(observer.paths, wanted);
      for (const [key, { answeredMs }] of observer.paths) this.#noteAnswer(observer, key, answeredMs);
    }
  }

  #noteAnswer({ group }: Observer, key: string, timeMs: number): void {
    if (timeMs > this.lastAnswerMs(key)) this.#answers.set(key, { timeMs, group });
  }

  #endFailure(observer: Observer, key: string): void {
    const failing = this.#failing.get(key);
    if (failing?.delete(observer) && failing.size === 0) this.#failing.delete(key);
  }
}
