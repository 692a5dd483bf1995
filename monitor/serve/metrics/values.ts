import { cachegroupsWithoutBackup } from '../../../common/assignment/without-backup.ts';
import type { GroupName } from '../../../common/ids.ts';
import type { SiteStatus } from '../../../common/sites/site-status.ts';
import type { TrafficOpsStatus } from '../../../common/snapshot/feed/feed.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import type { DeliveryServiceAvailability } from '../../health/delivery-service-states.ts';
import { type PollerName, wholeMs } from '../../health/parsed-poll.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import type { GroupView } from '../../peers/groups-view.ts';
import type { PeerState } from '../../peers/peer-states.ts';
import type { Histogram } from '../../poll/histogram.ts';
import { type CachegroupCounters, POLL_FAILURES, type PollCounters } from '../../poll/poll-counters.ts';
import { currentVitals } from '../cache-statuses.ts';
import type { Traffic } from '../http/peer-traffic.ts';
import type { RequestCounters } from '../http/request-counters.ts';
import type { Identity } from '../identity.ts';
import { roundedShare } from '../protection-marks.ts';
import { assignedServices, countFailures } from './aggregates.ts';
import { type CountedCaches, countCaches, expirySeconds, serviceSeconds } from './cache-counts.ts';
import { type CacheMetricName, MAX_NAMED_SERVICES, type MetricName } from './definitions.ts';
import { flag, type MetricValue, one } from './text.ts';

/** The state behind the metrics of distributed mode. */
export interface GroupState {
  /** This monitor's group. */
  readonly group: string;
  /** Cachegroups that are being handed over. */
  readonly handovers: number;
  readonly revision: number;
  readonly groups: readonly GroupView[];
  /** Groups whose caches are polled here because none of their monitors answers. */
  readonly relievedGroups: ReadonlySet<GroupName>;
  /** The number of assignment documents refused so far. */
  readonly refusals: number;
  readonly isRefused: boolean;
  /** Caches that have a new owner, but are still polled here. */
  readonly leaving: number;
  /** Absent without the key `site`. */
  readonly site?: SiteStatus;
}

/** The state of the monitor at the time of a scrape. */
export interface MonitorState extends CountedCaches {
  /** ms since the epoch. */
  readonly nowMs: number;
  readonly identity: Identity;
  readonly nodeVersion: string;
  /** Empty until it is known. */
  readonly cdn: string;
  readonly answersRouters: boolean;
  /** As `isImpaired` in `NetworkState`. */
  readonly isCutOff: boolean;
  readonly gateOpen: boolean;
  readonly ready: boolean;
  readonly errors: number;
  readonly events: number;
  readonly isDiskFailing?: boolean;
  /** From `OwnCertificates`. Default: none. */
  readonly certificateExpiries?: readonly MetricValue[];
  readonly peers: readonly PeerState<string>[];
  /** Null in legacy mode, and before the first assignment. */
  readonly groups: GroupState | null;
  /** True if enough peers respond, or no quorum is required. */
  readonly quorum: boolean;
  /** 0 if no quorum is required. */
  readonly quorumMinimum: number;
  readonly deliveryServices: Pick<DeliveryServiceAvailability, 'sorted' | 'isAvailable'>;
  /** Route path → status → count. */
  readonly answers: RequestCounters['routes'];
  /** Keyed by route. */
  readonly peerTraffic: ReadonlyMap<string, Traffic>;
  /** The pollers that are in use. */
  readonly polls: ReadonlyMap<PollerName, PollCounters>;
  /** The number of second opinions given to other groups. */
  readonly pollsForOthers: number;
  readonly pollIntervalMs: number;
  readonly snapshot: Snapshot | null;
  readonly differingFiles: number;
  readonly names: { readonly failing: number; readonly differing: number };
  readonly trafficOps: TrafficOpsStatus;
}

export type MetricValues = Readonly<Record<MetricName, Iterable<MetricValue>>>;

/** Returns the values of all metrics in `METRICS`. They can be iterated only once. */
export function metricValues(monitor: MonitorState, counts = countCaches(monitor)): MetricValues {
  const { groups, identity, peers, polls, snapshot, trafficOps, nowMs } = monitor;
  const others = groups?.groups.filter(({ own }) => !own) ?? [];
  const assigned = assignedServices(monitor.caches);
  // Leave out poll metrics of other groups' cachegroups. With many groups, they would be most of the output.
  const isPolledHere = (cachegroup: string): boolean => (counts.sumsOf.get(cachegroup)?.direct ?? 0) > 0;
  const perPoller = (values: (counters: PollCounters, poller: PollerName) => MetricValue[]): MetricValue[] =>
    [...polls].flatMap(([poller, counters]) => values(counters, poller));
  const { acceptedAt } = trafficOps;
  const created = snapshot?.crConfig.stats.date;
  const services = monitor.deliveryServices;
  // Steering delivery services have no caches: they are never available, but do not count as down.
  const servicesDown = countFailures(
    services.sorted,
    (id) => assigned.has(id) && !services.isAvailable(id),
    MAX_NAMED_SERVICES,
  );
  return {
    tm_build_info: one(1, {
      version: identity.version,
      revision: identity.gitRevision,
      node: monitor.nodeVersion,
    }),
    tm_monitor_info: one(1, {
      cdn: monitor.cdn,
      group: groups?.group ?? '',
      mode: groups === null ? 'legacy' : 'distributed',
    }),
    tm_answers_routers: flag(monitor.answersRouters),
    tm_gate_open: flag(monitor.gateOpen),
    tm_ready: flag(monitor.ready),
    tm_errors_total: one(monitor.errors),
    tm_events_total: one(monitor.events),
    tm_disk_write_failing: flag(monitor.isDiskFailing === true),
    tm_certificate_expiry_timestamp_seconds: monitor.certificateExpiries ?? [],

    ...counts.values,

    tm_peers: one(peers.length),
    tm_peers_available: one(peers.filter(({ isAvailable }) => isAvailable).length),
    tm_peer_up: peers.flatMap(({ name, isAvailable }) => one(isAvailable ? 1 : 0, { peer: name })),
    tm_peer_age_seconds: peers.flatMap(({ name, lastMs }) =>
      lastMs === null ? [] : one(ageSeconds(nowMs, lastMs), { peer: name }),
    ),
    tm_quorum: flag(monitor.quorum),
    tm_quorum_minimum: one(monitor.quorumMinimum),

    tm_assignment_revision: groups === null ? [] : one(groups.revision),
    tm_assignment_refusals_total: groups === null ? [] : one(groups.refusals),
    tm_assignment_refused: groups === null ? [] : flag(groups.isRefused),
    tm_caches_leaving: groups === null ? [] : one(groups.leaving),
    tm_handovers: groups === null ? [] : one(groups.handovers),
    tm_cachegroups_unassigned: groups === null ? [] : one(unassigned(groups, counts.sumsOf.keys())),
    tm_cut_off: flag(monitor.isCutOff),
    tm_group_cachegroups: (groups?.groups ?? []).flatMap((group) =>
      one(group.cachegroups.length, { group: group.name }),
    ),
    tm_group_cachegroups_unreachable: (groups?.groups ?? []).flatMap(({ name, unreachableCachegroups }) =>
      one(unreachableCachegroups.length, { group: name }),
    ),
    tm_cachegroup_without_backup: [...cachegroupsWithoutBackup(groups?.groups ?? [])].flatMap(
      ([group, names]) => names.flatMap((cachegroup) => one(1, { cachegroup, group })),
    ),
    tm_group_members: (groups?.groups ?? []).flatMap(({ name, members }) =>
      one(members.length, { group: name }),
    ),
    tm_group_reachable: others.flatMap(({ name, reachable }) => one(reachable ? 1 : 0, { group: name })),
    tm_group_age_seconds: others.flatMap(({ name, ageMs }) =>
      ageMs === null ? [] : one(ageMs / 1000, { group: name }),
    ),
    tm_group_members_live: (groups?.groups ?? []).flatMap(({ name, members }) =>
      one(members.filter(({ live }) => live).length, { group: name }),
    ),
    tm_group_stood_in: others.flatMap(({ name, site }) =>
      site ? [] : one(groups?.relievedGroups.has(name) === true ? 1 : 0, { group: name }),
    ),

    tm_delivery_services: one(services.sorted.length),
    tm_delivery_services_available: one(services.sorted.filter((id) => services.isAvailable(id)).length),
    tm_delivery_services_down: one(servicesDown.count),
    tm_delivery_service_down: servicesDown.named.flatMap((id) => one(1, { delivery_service: id })),

    tm_requests_total: [...monitor.answers].flatMap(([route, codes]) =>
      [...codes].flatMap(([code, count]) => one(count, { route, code: String(code) })),
    ),
    tm_peer_requests_total: [...monitor.peerTraffic].flatMap(([route, { requests }]) =>
      one(requests, { route }),
    ),
    tm_peer_bytes_total: [...monitor.peerTraffic].flatMap(([route, { receivedBytes, sentBytes }]) => [
      ...one(receivedBytes, { route, direction: 'received' }),
      ...one(sentBytes, { route, direction: 'sent' }),
    ]),

    tm_poll_duration_seconds: pollValues(polls, isPolledHere, ({ durations }, labels) =>
      histogramValues(durations, labels),
    ),
    tm_poll_failures_total: pollValues(polls, isPolledHere, ({ failures }, labels) =>
      // Include zeros, so that the first failure shows as an increase.
      POLL_FAILURES.map((reason) => ({ labels: { ...labels, reason }, value: failures.get(reason) ?? 0 })),
    ),
    tm_polls_due_total: perPoller(({ due }, poller) => one(due, { poller })),
    tm_polls_missed_total: perPoller(({ missedTicks }, poller) =>
      Object.entries(missedTicks).flatMap(([reason, count]) => one(count, { poller, reason })),
    ),
    tm_poll_lateness_seconds: perPoller(({ lateness }, poller) => histogramValues(lateness, { poller })),
    tm_polls_for_other_groups_total: one(monitor.pollsForOthers),
    tm_poll_interval_seconds: one(monitor.pollIntervalMs / 1000),

    tm_snapshot_age_seconds: acceptedAt === null ? [] : one(ageSeconds(nowMs, acceptedAt)),
    tm_snapshot_created_timestamp_seconds: created === undefined ? [] : one(created),
    tm_snapshot_held_back_caches: one(trafficOps.heldBackCaches),
    tm_snapshot_differing_files: one(monitor.differingFiles),
    tm_dns_failing_lookups: one(monitor.names.failing),
    tm_dns_differing_names: one(monitor.names.differing),
    tm_snapshot_from_backup: flag(snapshot?.source === 'backup'),
    tm_traffic_ops_reachable: flag(trafficOps.trafficOpsReachable),
  };
}

const measuredVitals = (cache: CacheView) => (cache.monitored.hasNoPayload ? null : currentVitals(cache));

/** Never negative, even if the clock is set back. */
const ageSeconds = (nowMs: number, thenMs: number): number => Math.max(0, nowMs - thenMs) / 1000;

/** Counts the cachegroups that belong to no group. */
function unassigned({ groups }: GroupState, cachegroups: Iterable<string>): number {
  const left = new Set(cachegroups);
  for (const group of groups) for (const name of group.cachegroups) left.delete(name);
  return left.size;
}

/** Yields the values of a metric for each poller and cachegroup, lazily because there are many. */
function* pollValues(
  polls: ReadonlyMap<PollerName, PollCounters>,
  isIncluded: (cachegroup: string) => boolean,
  valuesOf: (counters: CachegroupCounters, labels: MetricValue['labels']) => readonly MetricValue[],
): Generator<MetricValue> {
  for (const [poller, { cachegroups }] of polls) {
    for (const [cachegroup, counters] of cachegroups) {
      if (isIncluded(cachegroup)) yield* valuesOf(counters, { cachegroup, poller });
    }
  }
}

function histogramValues(counters: Histogram, labels: MetricValue['labels']): MetricValue[] {
  const counts = counters.cumulative();
  const buckets = counts.map((value, index): MetricValue => {
    const bound = counters.bounds[index];
    return {
      labels: { le: bound === undefined ? '+Inf' : String(bound), ...labels },
      value,
      suffix: '_bucket',
    };
  });
  return [
    ...buckets,
    { labels, value: counters.sum, suffix: '_sum' },
    { labels, value: counts.at(-1) ?? 0, suffix: '_count' },
  ];
}

type Availability = (cache: CacheView) => boolean;

/** Returns null if the value is unknown. */
type Reading = (cache: CacheView, isAvailable: Availability) => number | null;

const readings: Readonly<Record<CacheMetricName, Reading>> = {
  tm_cache_available: (cache, isAvailable) => (isAvailable(cache) ? 1 : 0),
  tm_cache_load_average: (cache) => measuredVitals(cache)?.loadAverage ?? null,
  tm_cache_bandwidth_kbps: (cache) => measuredVitals(cache)?.kbpsOut ?? null,
  tm_cache_error_ratio: ({ errorShare }) => errorShare && roundedShare(errorShare),
  tm_cache_poll_duration_seconds: ({
    polls: {
      health: { last, serviceMs },
    },
  }) => last && wholeMs(last.durationMs, last.error === null ? serviceMs : 0) / 1000,
  tm_cache_service_duration_seconds: serviceSeconds,
  tm_cache_certificate_expiry_timestamp_seconds: expirySeconds,
};

/** Yields the value of the metric for each cache that has one. */
export function* cacheValues(
  name: CacheMetricName,
  caches: readonly CacheView[],
  isAvailable: Availability,
): Generator<MetricValue> {
  for (const cache of caches) {
    const value = readings[name](cache, isAvailable);
    if (value === null) continue;
    const { monitored } = cache;
    const labels = { cache: monitored.name, cachegroup: monitored.server.cachegroup, type: monitored.type };
    yield { labels, value };
  }
}
