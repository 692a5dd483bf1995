import type { GroupMember } from '../../../common/assignment/document.ts';
import {
  type CachegroupName,
  type CacheName,
  type CdnName,
  cachegroupName,
  type GroupName,
  groupName,
  type MonitorName,
  monitorName,
} from '../../../common/ids.ts';
import { usesNetwork } from '../../../common/snapshot/cache-probes.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { type CachePlan, missingFamily } from '../../pipeline/cache-plan.ts';
import { type PollTarget, planTargets } from '../../poll/poll-targets.ts';
import { membersOf, Responsibility } from '../ownership/responsibility.ts';
import type { CachePolling } from '../verdicts/address.ts';
import { NO_SITES } from '../verdicts/places.ts';
import { HERE, NO_CONFIG, type VerdictsConfig } from '../verdicts/verdicts-config.ts';
import { citiesOf } from './cities.ts';
import type { GroupPlan } from './group-plan.ts';

export interface VerdictsPlan {
  readonly config: VerdictsConfig;
  readonly polling: ReadonlyMap<CacheName, CachePolling>;
}

/** What the plans of both modes are made from. */
export interface VerdictsInput {
  readonly cdn: CdnName;
  readonly self: MonitorName;
  readonly caches: CachePlan;
  readonly targets: readonly PollTarget[];
  readonly hostFamilies: ReadonlySet<Family>;
}

/** A few ONLINE caches suffice to show that the network works. */
const MAX_ONLINE_CACHES = 50;

const namesOf = (members: readonly GroupMember[]): readonly MonitorName[] => members.map(({ name }) => name);

const cachegroupsOf = ({ health }: CachePlan): readonly CachegroupName[] => [
  ...new Set(health.monitoredCaches.map(({ server }) => server.cachegroup)),
];

/** Returns the part of a plan that does not depend on other monitors. */
function planAlone({ cdn, self, caches, targets, hostFamilies }: VerdictsInput): VerdictsPlan {
  const { health, monitoring, parameters, settings } = caches;
  // Thousands of caches are polled alike, and share one object.
  const shared = new Map<string, CachePolling>();
  const pollingOf = ({ timeoutMs, probes }: PollTarget): CachePolling => {
    const families = probes.map(({ family }) => family);
    return shared.getOrInsertComputed(`${timeoutMs} ${families}`, () => ({ timeoutMs, families }));
  };
  const config: VerdictsConfig = {
    ...NO_CONFIG,
    cdn,
    cities: citiesOf(monitoring, self),
    uplink: settings.uplink,
    pollingProtocol: settings.cachePollingProtocol,
    intervalMs: parameters.healthIntervalMs,
    peerIntervalMs: parameters.peerIntervalMs,
    longestTimeoutMs: targets.reduce((longest, { timeoutMs }) => Math.max(longest, timeoutMs), 0),
    hasCachesInService: health.monitoredCaches.some(({ status }) => status === 'REPORTED'),
    missingFamily: missingFamily(hostFamilies),
    usesNetwork: targets.some(({ probes }) => probes.some(usesNetwork)),
  };
  return { config, polling: new Map(targets.map((target) => [target.cache, pollingOf(target)])) };
}

/** Returns what the state machine needs to know of a plan with groups. */
export function planVerdicts(
  {
    assignment: { document },
    otherGroups,
    ownership,
    sites,
  }: Pick<GroupPlan, 'assignment' | 'otherGroups' | 'ownership' | 'sites'>,
  input: VerdictsInput,
): VerdictsPlan {
  const { health, monitoring, parameters, settings } = input.caches;
  const { config: alone, polling } = planAlone(input);
  const online = planTargets(monitoring, settings.cachePollingProtocol, ['ONLINE']).targets;
  const onlineCaches = online.slice(0, MAX_ONLINE_CACHES).flatMap(({ cache, probes }) => {
    const server = monitoring.caches.get(cache);
    return server
      ? { name: cache, cachegroup: server.cachegroup, families: probes.map(({ family }) => family) }
      : [];
  });
  const isHere = ({ name }: GroupMember): boolean => {
    const monitor = monitoring.monitors.get(name);
    // Only the operator writes a ConfigMap, and its groups share a cluster.
    return (
      settings.assignmentConfigMap !== null ||
      (monitor !== undefined && alone.cities.get(monitor.cachegroup) === HERE)
    );
  };
  const staffed = otherGroups.filter(({ members }) => members.length > 0);
  const responsibility = new Responsibility(document, monitorName(''), { liveMembers: new Set() });
  const owners = new Map(cachegroupsOf(input.caches).map((one) => [one, responsibility.ownersOf(one)]));
  const config: VerdictsConfig = {
    ...alone,
    group: document.group,
    members: namesOf(membersOf(document)),
    groups: new Map(
      staffed.map(({ name, members, cachegroups }) => [
        name,
        { members: namesOf(members), cachegroups, isHere: members.some(isHere) },
      ]),
    ),
    owners,
    homes: owners,
    sites: sites?.verdicts ?? NO_SITES,
    protocol: settings.healthProtocol,
    secondOpinionMs: settings.secondOpinionMs,
    // No cache may go unreported for longer than a takeover between sites takes.
    groupFailoverMs: Math.min(
      ownership.groupFailoverMs,
      sites?.takeover.failoverMs || Number.POSITIVE_INFINITY,
    ),
    // A cache is known after two polls, and the first may be one interval away.
    startTimeoutMs:
      4 * Math.max(parameters.healthIntervalMs, settings.statPolling ? parameters.statIntervalMs : 0),
    hasStatPolls: settings.statPolling,
    unpollable: health.unpollable,
    usesNetwork: settings.developerCaches.length === 0 && alone.usesNetwork,
    onlineCaches,
  };
  return { config, polling };
}

/** The same in legacy mode. This monitor owns all caches, and the peers of each cachegroup count as one group. */
export function planOwnNetwork(peers: readonly MonitorName[], input: VerdictsInput): VerdictsPlan {
  const { config: alone, polling } = planAlone(input);
  const { self, caches } = input;
  const cachegroups = cachegroupsOf(caches);
  const cityOf = (cachegroup: CachegroupName): string => alone.cities.get(cachegroup) ?? cachegroup;
  const placeOf = (monitor: MonitorName): CachegroupName =>
    caches.monitoring.monitors.get(monitor)?.cachegroup || cachegroupName(monitor);
  const byPlace = Map.groupBy([self, ...peers], placeOf);
  const homesOf = (cachegroup: CachegroupName): readonly GroupName[] =>
    [...byPlace.keys()].filter((place) => cityOf(place) === cityOf(cachegroup)).map(groupName);
  const homes = new Map(cachegroups.map((one) => [one, homesOf(one)]));
  const group = groupName(placeOf(self));
  const others = [...byPlace].flatMap(([place, members]) => {
    const [name, isHere] = [groupName(place), cityOf(place) === HERE];
    const near = cachegroups.filter((one) => homes.get(one)?.includes(name));
    return name === group ? [] : [[name, { members, cachegroups: near, isHere }] as const];
  });
  const config: VerdictsConfig = {
    ...{ ...alone, group, homes, isLegacy: true },
    members: byPlace.get(placeOf(self)) ?? [],
    groups: new Map(others),
    owners: new Map(cachegroups.map((one) => [one, [group]])),
  };
  return { config, polling };
}
