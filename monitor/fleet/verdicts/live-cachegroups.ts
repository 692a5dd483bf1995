import type { CachegroupName } from '../../../common/ids.ts';
import type { Address, ObservedCache } from './address.ts';
import { isAnswer } from './observation.ts';
import type { Records } from './records.ts';

/** A cachegroup that is not down, and that some running monitor has reached. */
export interface LiveCachegroup {
  readonly name: CachegroupName;
  /** Its last answer to any monitor. */
  readonly answeredMs: number;
  /** The start of the failures since then that have left a cache in its last state, or null if there are none. */
  readonly silentMs: number | null;
}

export const isInService = ({ state }: ObservedCache): boolean => state.monitored.status === 'REPORTED';

const isLive = ({ decision: { by } }: Address): boolean => by === null || isAnswer(by);

/** Visits every cache. The cachegroup with the latest answer comes first. */
export function liveCachegroups({ paths: known, caches, roster }: Records): readonly LiveCachegroup[] {
  const heard = roster.heard();
  const live = [...caches.byCachegroup].flatMap(([name, members]) => {
    const addresses = members.filter(isInService).flatMap((cache) => cache.addresses.filter(isLive));
    const paths = [...new Set(addresses.map(({ path }) => path))];
    if (!paths.some((path) => heard.some((monitor) => known.hasReached(monitor, path)))) return [];
    let answeredMs = Math.max(...paths.map((path) => known.lastAnswerMs(path)));
    const failedMs: number[] = [];
    for (const { observations, decision } of addresses) {
      for (const one of observations) {
        if (isAnswer(one)) answeredMs = Math.max(answeredMs, one.atMs);
        else if (decision.row === 'unknown') failedMs.push(one.sinceMs ?? one.atMs);
      }
    }
    const [silentMs = null] = failedMs.filter((ms) => ms > answeredMs).sort((a, b) => a - b);
    return { name, answeredMs, silentMs };
  });
  return live.sort((a, b) => b.answeredMs - a.answeredMs);
}
