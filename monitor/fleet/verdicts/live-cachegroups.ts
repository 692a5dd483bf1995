import type { CachegroupName } from '../../../common/ids.ts';
import type { Address, ObservedCache } from './address.ts';
import type { Memory } from './memory.ts';
import { isAnswer } from './observation.ts';
import type { Records } from './records.ts';

/** A cachegroup that is not down, and that some running monitor has reached, or this one may have before its start. */
export interface LiveCachegroup {
  readonly name: CachegroupName;
  /** Its last answer to any monitor, or minus infinity. */
  readonly answeredMs: number;
  /** The start of the failures since then that have decided nothing, or null if there are none. */
  readonly silentMs: number | null;
}

export const isInService = ({ state }: ObservedCache): boolean => state.monitored.status === 'REPORTED';

const isLive = ({ decision: { by } }: Address): boolean => by === null || isAnswer(by);

/** Returns true if nothing has confirmed the state of an address, or given it a first one. */
export const isUndecided = ({ decision: { row, by } }: Address): boolean =>
  row === 'unknown' || (row === 'no-state' && by === null);

/** Visits every cache. The cachegroup with the latest answer comes first. */
export function liveCachegroups({
  paths: known,
  caches,
  roster,
  memory,
}: Records & { readonly memory: Memory }): readonly LiveCachegroup[] {
  const heard = roster.heard();
  const live = [...caches.byCachegroup].flatMap(([name, members]) => {
    const addresses = members.filter(isInService).flatMap((cache) => cache.addresses.filter(isLive));
    const paths = [...new Set(addresses.map(({ path }) => path))];
    const isPresumed =
      memory.presumes(name) && paths.length > 0 && paths.every((one) => known.isUnreached(one));
    if (!isPresumed && !paths.some((path) => heard.some((monitor) => known.hasReached(monitor, path))))
      return [];
    let answeredMs = Math.max(...paths.map((path) => known.lastAnswerMs(path)));
    const failedMs: number[] = [];
    for (const address of addresses) {
      for (const one of address.observations) {
        if (isAnswer(one)) answeredMs = Math.max(answeredMs, one.atMs);
        else if (isUndecided(address)) failedMs.push(one.sinceMs ?? one.atMs);
      }
    }
    const [silentMs = null] = failedMs.filter((ms) => ms > answeredMs).sort((a, b) => a - b);
    return { name, answeredMs, silentMs };
  });
  return live.sort((a, b) => b.answeredMs - a.answeredMs || 0);
}
