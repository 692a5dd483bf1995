/** Finds out from the observations of a cachegroup whether it needs a stand-in, and which group suits best. */

import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import { stableHash } from '../../../common/strings.ts';
import type { Address, ObservedCache } from '../verdicts/address.ts';
import { isAnswer, type Observation } from '../verdicts/observation.ts';
import { type Paths, pathKey } from '../verdicts/paths.ts';
import type { Observer } from '../verdicts/roster-rows.ts';
import { JITTER_MS } from '../verdicts/timing.ts';

export interface Neglect {
  /** The addresses in service that answer other monitors, but not the polls of their owner. */
  readonly addresses: readonly Address[];
  /** True if the owner has lost its path to any of them. */
  readonly isPathLost: boolean;
  /** True if only second opinions keep any of them in service. In a handover, the old owner polls them. */
  readonly lacksPoller: boolean;
}

export function neglectedAddresses(
  caches: readonly ObservedCache[],
  isOwner: (monitor: Observer, cache: CacheName) => boolean,
): Neglect {
  const addresses: Address[] = [];
  let isPathLost = false;
  for (const cache of caches) {
    if (cache.state.monitored.status !== 'REPORTED') continue;
    const isOwners = ({ isScheduled, observer }: Observation): boolean =>
      isScheduled && isOwner(observer, cache.name);
    for (const address of cache.addresses) {
      const { observations, lostPaths } = address;
      if (observations.some((one) => isAnswer(one) && isOwners(one)) || !observations.some(isAnswer))
        continue;
      // The owner may poll only the other IP family.
      if (!observations.some(isOwners) && cache.addresses.some((other) => other.observations.some(isOwners)))
        continue;
      addresses.push(address);
      isPathLost ||= lostPaths.some(isOwners);
    }
  }
  const isFull = (one: Observation): boolean => one.isScheduled && isAnswer(one) && !one.isVerdict;
  return {
    addresses,
    isPathLost,
    lacksPoller: addresses.some(({ observations }) => !observations.some(isFull)),
  };
}

export interface Choice extends Pick<Neglect, 'addresses'> {
  readonly cachegroup: CachegroupName;
  /** The monitors whose groups may be chosen. */
  readonly monitors: readonly Observer[];
  readonly paths: Pick<Paths, 'normallyReaches'>;
  /** A lower number is better. */
  readonly rankOf: (group: GroupName) => number;
  /** As in `timing.ts`. */
  readonly maxSilenceMs: number;
  /** True if a group must have an answer from one of the addresses. */
  readonly needsAnswer: boolean;
}

/** Returns true if all recent polls of a monitor have failed. If it is cut off, it takes nothing over. */
const reachesNoCache = ({ heardMs, respondedMs, paths }: Observer, maxSilenceMs: number): boolean =>
  heardMs - respondedMs > maxSilenceMs &&
  [...paths.values()].some(({ failingMs }) => failingMs !== null && failingMs > respondedMs);

/** Returns the group that reaches the cachegroup best. Among equals, one that has answers stays, and then the nearest wins. */
export function chooseStandIn({
  cachegroup,
  addresses,
  monitors,
  paths: known,
  rankOf,
  maxSilenceMs,
  needsAnswer,
}: Choice): GroupName | undefined {
  const paths = [pathKey('ipv4', cachegroup), pathKey('ipv6', cachegroup)];
  const candidates = [...Map.groupBy(monitors, ({ group }) => group)].flatMap(([group, members]) => {
    const isMember = ({ observer }: Observation): boolean => members.includes(observer);
    const answers = ({ observations }: Address): boolean =>
      observations.some((one) => isAnswer(one) && isMember(one));
    const hasAnswer = addresses.some(answers);
    if (needsAnswer && !hasAnswer) return [];
    const probeMs = Math.min(
      ...members.flatMap((one) =>
        paths.map((path) => one.paths.get(path)?.probeMs || Number.MAX_SAFE_INTEGER),
      ),
    );
    const order = [
      Number(members.every((one) => reachesNoCache(one, maxSilenceMs))),
      addresses.filter((address) => address.lostPaths.some(isMember) && !answers(address)).length,
      -paths.filter((path) => members.some((one) => known.normallyReaches(one, path))).length,
      rankOf(group),
      Number(!hasAnswer),
      Math.floor(probeMs / JITTER_MS),
      stableHash(`${group} ${cachegroup}`),
    ];
    return { group, order };
  });
  return candidates.sort((a, b) =>
    a.order.reduce((lead, value, index) => lead || value - (b.order[index] ?? 0), 0),
  )[0]?.group;
}
