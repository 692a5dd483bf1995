/** The only situations in which a router may get a wrong state. docs/internals/measured-faults.md explains them. */

import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { START_MS } from './machine/clock.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import type { Truth } from './truth.ts';

/** Whether the default minimum is in force on a monitor. */
export type Minimum = 'off' | 'possible' | 'certain';

/** What a router gets from one monitor about one cache over one IP family. */
export interface Situation {
  readonly truth: Truth;
  readonly monitor: SimulatedMonitor;
  /** The monitors that it hears, including itself. */
  readonly heard: readonly SimulatedMonitor[];
  readonly cache: SimulatedCache;
  readonly family: Family;
  readonly minimum?: Minimum;
}

/** With `stale`, the router keeps the state that it has. A right state must then stay right. */
export type Harm = 'stale' | 'uses a bad cache' | 'avoids a good cache' | 'any';

export interface Exception {
  readonly name: string;
  readonly ground:
    | 'no monitor could know'
    | 'a setting'
    | 'the bound on second opinions'
    | 'an older monitor';
  readonly harm: Harm;
  /** When it ends. The judge's deadline starts then. */
  readonly end: string;
  applies(situation: Situation): boolean;
}

/** The time that monitors get after the last change. */
export const SETTLING_MS = 30_000;

/** The number of monitors that give a second opinion. */
const SECOND_OPINIONS = 3;

/** The average bandwidth of stats_over_http follows a change within this time. */
export const AVERAGE_MS = 60_000;

const HIDDEN: Exception = {
  name: 'Firewalls have always hidden the cache from all monitors that this one hears.',
  ground: 'no monitor could know',
  harm: 'stale',
  end: 'one of them reaches it, or it is set to ADMIN_DOWN',
  applies: (one) =>
    isPolled(one) && !isSeen(one) && one.heard.every((other) => one.truth.isHidden(one.cache, other)),
};

const NO_UPLINK: Exception = {
  name: 'Nothing far away answers, and several places or most cachegroups are silent: they or the uplink are dead.',
  ground: 'no monitor could know',
  harm: 'stale',
  end: 'something far away or a cache of the cachegroup answers, or the cache is set to ADMIN_DOWN',
  applies: (one) => {
    const { truth, heard, cache } = one;
    const cannotTell = (monitor: SimulatedMonitor): boolean =>
      truth.isHidden(cache, monitor) || mayLackUplink({ ...one, monitor, heard: truth.heardBy(monitor) });
    return isPolled(one) && !isSeen(one) && heard.every(cannotTell);
  },
};

/** `protections.ts` adds those that the protections cause. */
export const FAULT_EXCEPTIONS: readonly Exception[] = [
  HIDDEN,
  NO_UPLINK,
  {
    name: 'Only monitors that this one cannot hear reach the cache, so it looks dead.',
    ground: 'no monitor could know',
    harm: 'avoids a good cache',
    end: 'the partition ends',
    applies: (one) =>
      isPolled(one) &&
      !one.heard.some((other) => one.truth.reaches(other, one.cache, one.family)) &&
      !mustKeep(one),
  },
  {
    name: 'Lost packets can fail all polls of the cache, or all news of them.',
    ground: 'no monitor could know',
    harm: 'any',
    end: 'the loss ends',
    applies: (one) => {
      const { truth, monitor, heard, cache, family } = one;
      const { packetLoss, uplinkLoss } = truth.cdn;
      const isSure = (other: SimulatedMonitor): boolean =>
        truth.reaches(other, cache, family) &&
        !truth.isLossy(other.place, cache.place) &&
        !truth.isLossy(other.place, monitor.place) &&
        (packetLoss === 0 || (other.place === cache.place && other.group === truth.ownerOf(cache)));
      return isPolled(one) && (packetLoss > 0 || uplinkLoss.size > 0) && !heard.some(isSure);
    },
  },
  {
    name: 'The monitor has missed the snapshot. Others pass on only statuses, and only in distributed mode.',
    ground: 'no monitor could know',
    harm: 'any',
    end: 'it gets the snapshot',
    applies: (one) => {
      const { truth, monitor, heard, cache } = one;
      if (knowsCache(truth, monitor, cache)) return false;
      const isTold =
        isCurrent(monitor) &&
        heard.some((other) => truth.cdn.snapshotOf(other) === truth.newest && isCurrent(other));
      const statuses = [truth.statusOf(cache), truth.statusOf(cache, truth.cdn.snapshotOf(monitor))];
      return !isTold || statuses.includes('missing') || cache.cachegroup !== cache.firstCachegroup;
    },
  },
  {
    name: 'One poll cannot show it: a bandwidth is an average, and a stalled monitor cannot time a slow cache.',
    ground: 'no monitor could know',
    harm: 'any',
    end: 'a minute after the bandwidth has changed, or 20 s after the stall',
    applies: ({ truth, cache }) =>
      (truth.cdn.rules.format === 'stats_over_http' &&
        cache.wasStrained &&
        truth.cdn.clock.nowMs - Math.max(START_MS, cache.bandwidthChangedMs) < AVERAGE_MS) ||
      (['slow', 'trickling'].includes(cache.state) && truth.hasStalled(20_000)),
  },
  {
    name: 'A snapshot that lacks many caches is held back.',
    ground: 'a setting',
    harm: 'any',
    end: 'snapshot_shrink_hold_ms is over',
    applies: ({ truth, cache }) =>
      truth.statusOf(cache) === 'missing' &&
      truth.cdn.caches.filter((other) => truth.statusOf(other) === 'missing').length > 1,
  },
  {
    name: 'With `pessimistic`, one bad path takes a cache down.',
    ground: 'a setting',
    harm: 'avoids a good cache',
    end: "the owner's monitors reach it",
    applies: (one) =>
      isPolled(one) && one.truth.cdn.rules.protocol === 'pessimistic' && hasBadPath(one, one.heard),
  },
  {
    name: 'With `ipv4only` or `ipv4forboth`, IPv6 is not polled.',
    ground: 'a setting',
    harm: 'any',
    end: 'the monitor and all that poll the cache use both families',
    applies: ({ truth, monitor, cache, family }) => {
      const groups = Object.keys(truth.cdn.rules.pollingProtocols);
      const isConcerned = (group: string): boolean =>
        [monitor.group, truth.ownerOf(cache)].includes(group) ||
        truth.cdn.rules.modes[`${group}-0`] === 'legacy' ||
        !truth.hasOwner(cache, monitor);
      return family === 'ipv6' && groups.some(isConcerned);
    },
  },
  {
    name: 'The owner and three others fail to reach a single cache.',
    ground: 'the bound on second opinions',
    harm: 'avoids a good cache',
    end: 'one of them reaches it',
    applies: (one) => {
      const { truth, heard, cache } = one;
      const others = heard.filter(({ group }) => group !== truth.ownerOf(cache));
      const reachesOnlyNeighbours = (other: SimulatedMonitor): boolean =>
        !truth.reaches(other, cache) &&
        neighboursOf(truth, cache).some((neighbour) => truth.reaches(other, neighbour));
      const failing = others.filter(reachesOnlyNeighbours);
      return (
        !truth.isLegacyFleet &&
        isPolled(one) &&
        !truth.hasOwner(cache, one.monitor) &&
        failing.length >= SECOND_OPINIONS
      );
    },
  },
  {
    name: "A site's balancer sends requests to a dead monitor, so a second opinion comes after the wait for it.",
    ground: 'the bound on second opinions',
    harm: 'avoids a good cache',
    end: '10 s after the fault',
    applies: (one) => {
      const { truth, monitor, heard, cache } = one;
      const isLate = ({ group }: SimulatedMonitor): boolean =>
        group !== monitor.group && truth.members.some((other) => other.group === group && !other.isAlive);
      const reaching = heard.filter((other) => truth.reaches(other, cache));
      const isRecent = truth.cdn.rules.groupsPerSite > 0 && truth.calmMs < 10_000;
      return (
        isPolled(one) &&
        isRecent &&
        !truth.hasOwner(cache, monitor) &&
        reaching.length > 0 &&
        reaching.every(isLate)
      );
    },
  },
  {
    name: 'The owner is gone, and second opinions measure no overload.',
    ground: 'the bound on second opinions',
    harm: 'stale',
    end: 'the failover time is over',
    applies: (one) => {
      const { truth, monitor, cache } = one;
      const isBeforeFailover = !truth.isLegacyFleet && truth.calmMs < truth.cdn.rules.groupFailoverMs;
      const wasOverloaded = cache.wasStrained && truth.healthOf(cache) !== 'dead';
      return isPolled(one) && isBeforeFailover && wasOverloaded && !truth.hasOwner(cache, monitor);
    },
  },
  {
    name: 'An older monitor gives no second opinions, and its verdicts and statuses have no date.',
    ground: 'an older monitor',
    harm: 'any',
    end: 'the upgrade is finished',
    applies: (one) => {
      const { truth, heard, cache, family } = one;
      if (truth.isLegacyFleet) return false;
      const owners = heard.filter(({ group }) => group === truth.ownerOf(cache));
      if (owners.some((other) => !isCurrent(other) && !knowsCache(truth, other, cache))) return true;
      const reaching = heard.filter((other) => truth.reaches(other, cache, family));
      const isOnlyOlder =
        reaching.length > 0 && !reaching.some((other) => isCurrent(other) || owners.includes(other));
      // Only a peer can tell it that a cache is full before its own rates do.
      const isRestarted = (other: SimulatedMonitor): boolean =>
        (other.mode === 'go' || (other.mode === 'legacy' && owners.length === 1)) &&
        truth.cdn.clock.nowMs - other.startedMs < SETTLING_MS;
      if (truth.healthOf(cache) === 'overloaded' && owners.some(isRestarted)) return true;
      const older = truth.running.filter((other) => !isCurrent(other));
      return isPolled(one) && (isOnlyOlder || hasBadPath(one, older));
    },
  },
];

/** The only situations in which all monitors may refuse the router, which then keeps all its states. */
export const REFUSALS: readonly Exception[] = [
  {
    name: 'No cache answers any monitor, which a broken rollout causes too.',
    ground: 'no monitor could know',
    harm: 'stale',
    end: 'a cache answers, or all are set to ADMIN_DOWN',
    applies: ({ truth, heard }) =>
      truth.answering(heard).length === 0 &&
      truth.cdn.caches.some((one) => truth.statusOf(one) === 'REPORTED'),
  },
  {
    name: 'The monitor cannot judge some caches, and others that it does not hear may know more.',
    ground: 'no monitor could know',
    harm: 'stale',
    end: 'it hears them, or those caches are set to ADMIN_DOWN',
    applies: (one) => {
      const { truth, heard } = one;
      const isUnknown = (cache: SimulatedCache): boolean =>
        [HIDDEN, NO_UPLINK].some(({ applies }) => applies({ ...one, cache }));
      return heard.length < truth.members.length && truth.cdn.caches.some(isUnknown);
    },
  },
  {
    name: 'An older monitor lacks its quorum.',
    ground: 'an older monitor',
    harm: 'stale',
    end: 'the upgrade is finished',
    applies: ({ truth, monitor }) => truth.isOlder(monitor),
  },
];

/** Returns true if a healthy cache that no monitor reaches must stay in use, because nothing suggests its death. */
export function mustKeep(one: Situation): boolean {
  const { truth, heard, cache } = one;
  const isFirewalled = (other: SimulatedMonitor): boolean => !other.answeredMs.has(cache.cachegroup);
  const hasHome = truth.cdn.document.groups.some(({ name }) => name === cache.site);
  // A cache that has moved may not be running yet.
  if (cache.cachegroup !== cache.firstCachegroup) return false;
  return (hasHome && heard.every(isFirewalled)) || (isSurelyCutOff(one) && !isSeen(one));
}

const isCurrent = ({ mode }: SimulatedMonitor): boolean => mode === 'distributed';

export const isPolled = ({ truth, cache }: Situation): boolean => truth.statusOf(cache) === 'REPORTED';

const neighboursOf = (truth: Truth, { cachegroup }: SimulatedCache): readonly SimulatedCache[] =>
  truth.cdn.caches.filter((one) => one.cachegroup === cachegroup);

/** Returns true if a monitor's snapshot has the newest status and cachegroup of a cache. */
function knowsCache(truth: Truth, monitor: SimulatedMonitor, cache: SimulatedCache): boolean {
  const own = truth.cdn.snapshotOf(monitor);
  const isMoved = own.moves?.get(cache.name) !== truth.newest?.moves?.get(cache.name);
  return !isMoved && truth.statusOf(cache, own) === truth.statusOf(cache);
}

/** Returns true if one of these monitors that may poll the cache on a schedule does not reach it. Any may replace an absent owner. */
function hasBadPath({ truth, monitor, cache }: Situation, monitors: readonly SimulatedMonitor[]): boolean {
  const mayPoll = (one: SimulatedMonitor): boolean =>
    one.group === truth.ownerOf(cache) || !truth.hasOwner(cache, monitor);
  const isBad = (one: SimulatedMonitor): boolean =>
    !truth.reaches(one, cache) || truth.isLossy(one.place, cache.place);
  return monitors.some((one) => mayPoll(one) && isBad(one));
}

/** Returns true if the monitor hears one that has an open path to the cache, and gets answers from its cachegroup. */
function isSeen({ truth, heard, cache, family }: Situation): boolean {
  const open = heard.filter((one) => truth.isOpen(one, cache, family) && knowsCache(truth, one, cache));
  // A monitor that is refused by everything cannot tell that from a firewall on its own host.
  const isRefused = (one: SimulatedMonitor): boolean =>
    cache.state === 'refusing' && truth.answering(truth.heardBy(one)).length > 0;
  if (open.some((one) => cache.state === 'erroring' || isRefused(one))) return true;
  return truth.answering(open, family).some(({ cachegroup }) => cachegroup === cache.cachegroup);
}

/** Returns the other places that answer a monitor or those that it hears, and those that do not. */
function outside({
  truth,
  monitor,
  heard,
  family,
}: Situation): Readonly<Record<'answering' | 'silent', string[]>> {
  const isOutside = ({ place }: { place: string }): boolean => place !== monitor.place;
  const answering = [...heard, ...truth.answering(heard, family)].filter(isOutside).map(({ place }) => place);
  const isSilent = (one: { place: string }): boolean => isOutside(one) && !answering.includes(one.place);
  // No monitor knows whose building a cachegroup is in, unless it is that of its owner.
  const placeOf = (cache: SimulatedCache): string =>
    truth.members.some(({ group, place }) => group === truth.ownerOf(cache) && place === cache.place)
      ? cache.place
      : cache.cachegroup;
  const silent = [
    ...truth.members.filter(isSilent).map(({ place }) => place),
    ...truth.cdn.caches.filter(isSilent).map(placeOf),
  ];
  return { answering, silent: [...new Set(silent)] };
}

/** Returns true if a monitor that this one cannot reach still reaches it, so that one's place is not dead. */
const isAskedByUnheard = ({ truth, monitor, heard }: Situation): boolean =>
  truth.running.some(
    (one) => !truth.isOlder(one) && !heard.includes(one) && truth.cdn.canConnect(one, monitor),
  );

function mayLackUplink(one: Situation): boolean {
  const { truth, monitor, heard, family } = one;
  const { answering, silent } = outside(one);
  if (truth.answering(heard, family).length === 0) return true;
  if (answering.some((place) => truth.isFar(monitor.place, place))) return false;
  // A cachegroup in the building is as near as one behind a short uplink.
  const countNear = (caches: readonly SimulatedCache[]): number =>
    new Set(caches.flatMap(({ place, cachegroup }) => (truth.isFar(monitor.place, place) ? [] : cachegroup)))
      .size;
  const left = countNear(truth.answering(heard, family));
  const lost = countNear(truth.cdn.caches) - left;
  return silent.length > 1 || isAskedByUnheard(one) || lost > 2 * left;
}

/** Returns true if nothing outside the monitor's building responds, and it would be rash to believe that all is dead. */
function isSurelyCutOff(one: Situation): boolean {
  const { truth, monitor, heard, cache } = one;
  const { caches, pathOf } = truth.cdn;
  const isFar = ({ place }: { place: string }): boolean => truth.isFar(monitor.place, place);
  // A drained cache, an HTTP error and a refusal from afar also show that the uplink works.
  const responds = (other: SimulatedCache): boolean =>
    heard.some((from) => {
      const path = pathOf(from, other, 'ipv4');
      return path === 'refused' || (other.state !== 'silent' && ['open', 'forbidden'].includes(path));
    });
  const wasAnswering = (other: SimulatedCache): boolean =>
    truth.ownerOf(other) === monitor.group &&
    monitor.answeredMs.has(other.cachegroup) &&
    !truth.wasLostEarlier(other, monitor) &&
    truth.statusOf(other) === 'REPORTED' &&
    truth.cdn.clock.nowMs - truth.snapshotMs > 2 * truth.cdn.rules.snapshotIntervalMs &&
    truth.healthOf(other) === 'healthy';
  const lost = new Set(
    [...truth.members, ...caches.filter(wasAnswering)].filter(isFar).map(({ place }) => place),
  );
  const isAlone = [...heard, ...caches.filter(responds)].every(({ place }) => place === monitor.place);
  const isNew = !heard.some((other) => truth.wasLostEarlier(cache, other));
  return isAlone && isNew && isFar(cache) && (lost.size > 1 || isAskedByUnheard(one));
}
