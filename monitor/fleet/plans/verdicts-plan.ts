import type { GroupMember } from '../../../common/assignment/document.ts';
import { type CacheName, type MonitorName, monitorName } from '../../../common/ids.ts';
import { usesNetwork } from '../../../common/snapshot/cache-probes.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { type CachePlan, missingFamily } from '../../pipeline/cache-plan.ts';
import { type PollTarget, planTargets } from '../../poll/poll-targets.ts';
import { membersOf, Responsibility } from '../ownership/responsibility.ts';
import type { CachePolling } from '../verdicts/address.ts';
import { NO_SITES } from '../verdicts/places.ts';
import type { VerdictsConfig } from '../verdicts/verdicts-config.ts';
import type { GroupPlan } from './group-plan.ts';

export interface VerdictsPlan {
  readonly config: VerdictsConfig;
  readonly polling: ReadonlyMap<CacheName, CachePolling>;
}

/** A few ONLINE caches suffice to show that the network works. */
const MAX_ONLINE_CACHES = 50;

const namesOf = (members: readonly GroupMember[]): readonly MonitorName[] => members.map(({ name }) => name);

/** Returns what the state machine needs to know of a plan. */
export function planVerdicts(
  {
    assignment: { document },
    otherGroups,
    ownership,
    sites,
  }: Pick<GroupPlan, 'assignment' | 'otherGroups' | 'ownership' | 'sites'>,
  { health, monitoring, parameters, settings }: CachePlan,
  targets: readonly PollTarget[],
  hostFamilies: ReadonlySet<Family>,
): VerdictsPlan {
  // Thousands of caches are polled alike, and share one object.
  const shared = new Map<string, CachePolling>();
  const pollingOf = ({ timeoutMs, probes }: PollTarget): CachePolling => {
    const families = probes.map(({ family }) => family);
    return shared.getOrInsertComputed(`${timeoutMs} ${families}`, () => ({ timeoutMs, families }));
  };
  const online = planTargets(monitoring, settings.cachePollingProtocol, ['ONLINE']).targets;
  const onlineCaches = online.slice(0, MAX_ONLINE_CACHES).flatMap((target) => {
    const server = monitoring.caches.get(target.cache);
    return server
      ? [{ name: server.name, cachegroup: server.cachegroup, families: pollingOf(target).families }]
      : [];
  });
  const isDeveloperMonitor = settings.developerCaches.length > 0;
  const staffed = otherGroups.filter(({ members }) => members.length > 0);
  const cachegroups = new Set(health.monitoredCaches.map(({ server }) => server.cachegroup));
  const responsibility = new Responsibility(document, monitorName(''), { liveMembers: new Set() });
  const config: VerdictsConfig = {
    cdn: document.cdn,
    group: document.group,
    members: namesOf(membersOf(document)),
    groups: new Map(
      staffed.map(({ name, members, cachegroups }) => [name, { members: namesOf(members), cachegroups }]),
    ),
    owners: new Map(Array.from(cachegroups, (one) => [one, responsibility.ownersOf(one)])),
    uplink: settings.uplink,
    sites: sites?.verdicts ?? NO_SITES,
    protocol: settings.healthProtocol,
    pollingProtocol: settings.cachePollingProtocol,
    secondOpinionMs: settings.secondOpinionMs,
    // No cache may go unreported for longer than a takeover between sites takes.
    groupFailoverMs: Math.min(
      ownership.groupFailoverMs,
      sites?.takeover.failoverMs || Number.POSITIVE_INFINITY,
    ),
    intervalMs: parameters.healthIntervalMs,
    peerIntervalMs: parameters.peerIntervalMs,
    longestTimeoutMs: targets.reduce((longest, { timeoutMs }) => Math.max(longest, timeoutMs), 0),
    // A cache is known after two polls, and the first may be one interval away.
    startTimeoutMs:
      4 * Math.max(parameters.healthIntervalMs, settings.statPolling ? parameters.statIntervalMs : 0),
    hasStatPolls: settings.statPolling,
    hasCachesInService: health.monitoredCaches.some(({ status }) => status === 'REPORTED'),
    missingFamily: missingFamily(hostFamilies),
    unpollable: health.unpollable,
    usesNetwork: !isDeveloperMonitor && targets.some(({ probes }) => probes.some(usesNetwork)),
    onlineCaches,
  };
  return { config, polling: new Map(targets.map((target) => [target.cache, pollingOf(target)])) };
}
