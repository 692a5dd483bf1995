import { type CachegroupName, type CacheName, type GroupName, groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import type { SecondOpinion } from '../../health/cause.ts';
import type { RemotePollResult } from './opinion-format.ts';

/** A cache that this monitor cannot reach over one IP family. */
export interface UnreachableCache {
  readonly cache: CacheName;
  readonly cachegroup: CachegroupName;
  readonly family: Family;
  /** True if it was available over this family until now. */
  readonly wasAvailable: boolean;
}

interface RememberedOpinion {
  readonly opinion: SecondOpinion;
  readonly receivedMs: number;
  /** True if no group reached the cache. */
  readonly isDead: boolean;
  /** The number of polls for which the opinion is valid. */
  readonly polls: number;
}

/** The latest results of other groups for any cache of a cachegroup. */
interface CachegroupReach {
  /** The last time that any group reached one of the caches. */
  readonly reachedMs: number;
  /** The last group that found one of the caches healthy, or null if none did. */
  readonly healthy: { readonly from: GroupName; readonly timeMs: number } | null;
}

/** The pause between requests about a dead cache doubles up to this many polls. */
const MAX_POLLS = 16;

/** If no answer comes, the last opinion stays valid for this many polls. */
const KEPT_POLLS = 2;

export interface OpinionTimes {
  /** The time that other groups have to answer. */
  readonly waitMs: number;
  /** The interval of health polls. */
  readonly pollIntervalMs: number;
}

/** Remembers second opinions, and how long they are valid. */
export class OpinionMemory {
  readonly #opinions = new Map<string, RememberedOpinion>();
  /** Keyed by IP family and cachegroup. */
  readonly #reach = new Map<string, CachegroupReach>();
  #own: GroupName = groupName('');
  #times: OpinionTimes = { waitMs: 0, pollIntervalMs: 1 };

  /** Applies new times, and forgets old opinions, such as those on caches that have left the CDN. */
  apply(own: GroupName, times: OpinionTimes, nowMs: number): void {
    this.#own = own;
    this.#times = times;
    for (const [key, { receivedMs }] of this.#opinions)
      if (this.#pollsSince(receivedMs, nowMs) > 2 * MAX_POLLS) this.#opinions.delete(key);
  }

  get isEmpty(): boolean {
    return this.#opinions.size === 0;
  }

  forget(unreachable: Pick<UnreachableCache, 'cache' | 'family'>): void {
    this.#opinions.delete(keyOf(unreachable));
  }

  /** Records that a group has polled the cache. */
  recordResult(
    { family, cachegroup }: UnreachableCache,
    from: GroupName,
    result: RemotePollResult,
    nowMs: number,
  ): void {
    if (!result.isReached) return;
    const key = `${family} ${cachegroup}`;
    const before = this.#reach.get(key)?.healthy ?? null;
    const healthy = result.isHealthy ? { from, timeMs: nowMs } : before;
    this.#reach.set(key, { reachedMs: nowMs, healthy });
  }

  /** Returns true if other groups reach caches of this cachegroup, so that only the path to them is lost. */
  isPathLost(unreachable: UnreachableCache, nowMs: number): boolean {
    return this.#reachOf(unreachable, nowMs) !== null;
  }

  /** Returns the opinion that is still valid, or null if other groups have to be asked. */
  validOpinion(unreachable: UnreachableCache, nowMs: number): SecondOpinion | null {
    const known = this.#opinions.get(keyOf(unreachable));
    // The next poll may come a little earlier than after a full interval.
    const isSettled = known !== undefined && this.#pollsSince(known.receivedMs, nowMs) < known.polls - 0.5;
    return isSettled ? known.opinion : null;
  }

  /** Returns the group that has reached this cache or others of its cachegroup, or null if there is none. */
  preferredGroup(unreachable: UnreachableCache, nowMs: number): GroupName | null {
    const known = this.#opinions.get(keyOf(unreachable))?.opinion.upFrom ?? null;
    const healthy = this.#reachOf(unreachable, nowMs)?.healthy ?? null;
    return known ?? (healthy !== null && this.#isRecent(healthy.timeMs, nowMs) ? healthy.from : null);
  }

  /** Returns true if the cache may soon be reported as down by mistake unless an answer comes. */
  isUrgent(unreachable: UnreachableCache, nowMs: number): boolean {
    const known = this.#opinions.get(keyOf(unreachable));
    return known === undefined || this.#pollsSince(known.receivedMs, nowMs) > KEPT_POLLS - 0.5;
  }

  /** Combines the results of the groups that have answered. Returns the opinion, or null if there is none. */
  conclude(
    unreachable: UnreachableCache,
    results: ReadonlyMap<GroupName, RemotePollResult>,
    nowMs: number,
  ): SecondOpinion | null {
    const found = results.size === 0 ? null : opinionOf(this.#own, results);
    if (found?.upFrom == null) {
      const assumed = this.#assumed(unreachable, results, nowMs);
      if (assumed !== null) return assumed;
    }
    if (found === null) return null;
    const before = this.#opinions.get(keyOf(unreachable));
    const isDead = [...results.values()].every(({ isReached }) => !isReached);
    const polls = isDead && before?.isDead === true ? Math.min(2 * before.polls, MAX_POLLS) : 1;
    this.#opinions.set(keyOf(unreachable), { opinion: found, receivedMs: nowMs, isDead, polls });
    return found;
  }

  /**
   * Bridges a missing answer from the group that reaches the cache. Its last opinion stays valid for a while.
   * Without one, the cache is assumed to be up from the group that reaches others of its cachegroup.
   */
  #assumed(
    unreachable: UnreachableCache,
    results: ReadonlyMap<GroupName, RemotePollResult>,
    nowMs: number,
  ): SecondOpinion | null {
    const before = this.#opinions.get(keyOf(unreachable));
    if (before !== undefined) {
      const { opinion, receivedMs } = before;
      const isAnswered = opinion.upFrom === null ? results.size > 0 : results.has(opinion.upFrom);
      return !isAnswered && this.#isRecent(receivedMs, nowMs) ? opinion : null;
    }
    const likely = this.preferredGroup(unreachable, nowMs);
    if (likely === null || results.has(likely)) return null;
    const opinion = upFrom(this.#own, likely);
    this.#opinions.set(keyOf(unreachable), { opinion, receivedMs: nowMs, isDead: false, polls: 1 });
    return opinion;
  }

  #reachOf({ family, cachegroup }: UnreachableCache, nowMs: number): CachegroupReach | null {
    const reach = this.#reach.get(`${family} ${cachegroup}`);
    return reach !== undefined && this.#isRecent(reach.reachedMs, nowMs) ? reach : null;
  }

  #isRecent(timeMs: number, nowMs: number): boolean {
    const { pollIntervalMs, waitMs } = this.#times;
    return nowMs - timeMs < (KEPT_POLLS + 0.5) * pollIntervalMs + waitMs;
  }

  #pollsSince(timeMs: number, nowMs: number): number {
    return (nowMs - timeMs) / this.#times.pollIntervalMs;
  }
}

export const keyOf = ({ cache, family }: Pick<UnreachableCache, 'cache' | 'family'>): string =>
  `${family} ${cache}`;

const upFrom = (own: GroupName, other: GroupName): SecondOpinion => ({
  upFrom: other,
  text: `down from ${own}, up from ${other}`,
});

function opinionOf(own: GroupName, results: ReadonlyMap<GroupName, RemotePollResult>): SecondOpinion {
  const groups = [...results.keys()].sort();
  const healthy = groups.find((group) => results.get(group)?.isHealthy === true);
  if (healthy !== undefined) return upFrom(own, healthy);
  const isReached = (group: GroupName): boolean => results.get(group)?.isReached === true;
  const unhealthy = groups
    .filter(isReached)
    .map((group) => `, unhealthy from ${group} (${results.get(group)?.reason})`);
  const text = `down from ${[own, ...groups.filter((group) => !isReached(group))].join(', ')}`;
  return { upFrom: null, text: text + unhealthy.join('') };
}
