import type { GroupName } from '../../../common/ids.ts';
import type { TrafficOpsStatus } from '../../../common/traffic-ops/feed.ts';
import type { Snapshot } from '../../../common/traffic-ops/monitoring.ts';
import { finish, mapped, type Work } from '../../../common/work.ts';
import type { GroupView } from '../../groups/groups-view.ts';
import type { CacheState, PollerName } from '../../health/cache-state.ts';
import type { DeliveryServiceAvailability } from '../../health/delivery-service-states.ts';
import type { PeerState } from '../../peers/peer-states.ts';
import type { HistogramTally } from '../../poll/histogram-tally.ts';
import { type CachegroupTally, POLL_FAILURES, type PollCounters } from '../../poll/poll-counters.ts';
import { newestVitals } from '../cache-statuses.ts';
import type { RequestTally } from '../http/request-counters.ts';
import type { Identity } from '../identity.ts';
import { lostPathsOf } from '../lost-paths.ts';
import {
  assignedServices,
  type CachegroupSums,
  cachegroupLoads,
  cachegroupSums,
  failuresOf,
} from './aggregates.ts';
import {
  type CacheMetricName,
  FLAPPING_CHANGES,
  type MetricName,
  MOST_NAMED_CACHES,
  MOST_NAMED_SERVICES,
} from './definitions.ts';
import { flag, type MetricValue, one } from './text.ts';

/** The values for the metrics of distributed mode. */
export interface GroupFigures {
  /** The own group. */
  readonly group: string;
  /** Cachegroups that are being handed over. */
  readonly handovers: number;
  readonly revision: number;
  readonly groups: readonly GroupView[];
  /** Groups whose caches are polled here because none of their monitors answers. */
  readonly silentGroups: ReadonlySet<GroupName>;
  /** Documents refused so far. */
  readonly refusals: number;
  readonly isRefused: boolean;
  /** Caches that have a new owner, but are still polled here. */
  readonly leaving: number;
  /** Whether this monitor publishes nothing because it is cut off from the caches. */
  readonly isCutOff: boolean;
}

/** The state of the monitor at one moment, from which the metrics are made. */
export interface MonitorFigures {
  /** ms since the epoch. */
  readonly nowMs: number;
  readonly identity: Identity;
  readonly nodeVersion: string;
  /** Empty: not known yet. */
  readonly cdn: string;
  readonly gateOpen: boolean;
  readonly ready: boolean;
  readonly errors: number;
  readonly events: number;
  /** All caches with a state. */
  readonly caches: readonly CacheState[];
  /** As in CrStates. */
  readonly isAvailable: (cache: CacheState) => boolean;
  readonly isOverridden: (cache: CacheState) => boolean;
  /** How often its availability in CrStates has changed in the last 15 minutes; absent: never. */
  readonly recentChanges?: (cache: CacheState) => number;
  readonly peers: readonly PeerState<string>[];
  /** null: legacy mode, or no assignment yet. */
  readonly groups: GroupFigures | null;
  /** Whether enough peers answer, or none are needed. */
  readonly quorum: boolean;
  /** 0: no quorum is required. */
  readonly quorumMinimum: number;
  readonly deliveryServices: Pick<DeliveryServiceAvailability, 'sorted' | 'isAvailable'>;
  readonly bandwidthKbps: number;
  readonly capacityKbps: number;
  /** Path of a data route → status → answers. */
  readonly answers: RequestTally['routes'];
  /** The pollers that are in use. */
  readonly polls: ReadonlyMap<PollerName, PollCounters>;
  /** Polls that other groups have asked for. */
  readonly pollsForOthers: number;
  /** How many caches are polled less often; absent: none. */
  readonly throttled?: (poller: PollerName) => number;
  readonly pollIntervalMs: number;
  readonly snapshot: Snapshot | null;
  readonly trafficOps: TrafficOpsStatus;
}

export type MetricValues = Readonly<Record<MetricName, Iterable<MetricValue>>>;

/** The values of all metrics except those of single caches. */
export function metricValues(figures: MonitorFigures): Readonly<Record<MetricName, readonly MetricValue[]>> {
  const metrics = Object.entries(finish(metricValuesInSteps(figures)));
  return Object.fromEntries(metrics.map(([name, values]) => [name, [...values]])) as Record<
    MetricName,
    MetricValue[]
  >;
}

/** Like `metricValues`, but the values can be read only once. */
export function* metricValuesInSteps(figures: MonitorFigures): Work<MetricValues> {
  const { groups, identity, peers, polls, snapshot, trafficOps, nowMs } = figures;
  const others = groups?.groups.filter(({ own }) => !own) ?? [];
  const assigned = yield* assignedServices(figures.caches);
  const sumsOf = yield* cachegroupSums(figures.caches, figures.isAvailable, figures.isOverridden);
  const lostPaths = lostPathsOf(figures.caches);
  yield;
  const cachegroups = [...sumsOf];
  // With many monitors for one CDN, most of the output would be about cachegroups that others poll.
  const isPolledHere = (cachegroup: string): boolean => (sumsOf.get(cachegroup)?.direct ?? 0) > 0;
  const ofCachegroups = (value: (sums: CachegroupSums) => number): Work<MetricValue[]> =>
    mapped(cachegroups, ([cachegroup, sums]) => ({ labels: { cachegroup }, value: value(sums) }));
  const total = (value: (sums: CachegroupSums) => number): MetricValue[] =>
    one(cachegroups.reduce((sum, [, sums]) => sum + value(sums), 0));
  const ofPollers = (values: (tally: PollCounters, poller: PollerName) => MetricValue[]): MetricValue[] =>
    [...polls].flatMap(([poller, tally]) => values(tally, poller));
  const { acceptedAt } = trafficOps;
  const created = snapshot?.crConfig.stats.date;
  const services = figures.deliveryServices;
  // Steering delivery services have no caches: they are never available, but do not count as down.
  const servicesDown = yield* failuresOf(
    services.sorted,
    (id) => assigned.has(id) && !services.isAvailable(id),
    MOST_NAMED_SERVICES,
  );
  const changesOf = (cache: CacheState): number => figures.recentChanges?.(cache) ?? 0;
  const flapping = yield* failuresOf(
    figures.caches,
    (cache) => cache.subject.status === 'REPORTED' && changesOf(cache) >= FLAPPING_CHANGES,
    MOST_NAMED_CACHES,
  );
  const loads = yield* cachegroupLoads(figures.caches, figures.isAvailable);
  return {
    tm_build_info: one(1, {
      version: identity.version,
      revision: identity.gitRevision,
      node: figures.nodeVersion,
    }),
    tm_monitor_info: one(1, {
      cdn: figures.cdn,
      group: groups?.group ?? '',
      mode: groups === null ? 'legacy' : 'distributed',
    }),
    tm_gate_open: flag(figures.gateOpen),
    tm_ready: flag(figures.ready),
    tm_errors_total: one(figures.errors),
    tm_events_total: one(figures.events),

    tm_cachegroup_caches: yield* ofCachegroups(({ caches }) => caches),
    tm_cachegroup_caches_available: yield* ofCachegroups(({ available }) => available),
    tm_cachegroup_caches_down: yield* ofCachegroups(({ down }) => down),
    tm_cachegroup_caches_path_lost: lostPaths.flatMap(({ cachegroup, upFrom, caches }) =>
      one(caches, { cachegroup, up_from: upFrom }),
    ),
    tm_cachegroup_bandwidth_kbps: yield* ofCachegroups(({ kbps }) => kbps),
    tm_cachegroup_bandwidth_capacity_kbps: yield* ofCachegroups(({ capacityKbps }) => capacityKbps),
    tm_cachegroup_measured_ratio: yield* ofCachegroups(
      ({ measured, polled }) => measured / Math.max(1, polled),
    ),
    tm_cachegroup_demand_kbps: yield* mapped(loads, ([cachegroup, { demandKbps }]) => ({
      labels: { cachegroup },
      value: demandKbps,
    })),
    tm_cachegroup_usable_capacity_kbps: yield* mapped(loads, ([cachegroup, { usableKbps }]) => ({
      labels: { cachegroup },
      value: usableKbps,
    })),
    tm_caches_flapping: one(flapping.count),
    tm_flapping_cache_changes: flapping.named.flatMap((cache) =>
      one(changesOf(cache), { cache: cache.subject.name, cachegroup: cache.subject.server.cachegroup }),
    ),
    tm_caches_unpolled: total(({ unknown }) => unknown),
    tm_caches_polled_here: total(({ direct }) => direct),

    tm_caches_overridden: total(({ overridden }) => overridden),

    tm_peers: one(peers.length),
    tm_peers_available: one(peers.filter(({ isAvailable }) => isAvailable).length),
    tm_peer_up: peers.flatMap(({ name, isAvailable }) => one(isAvailable ? 1 : 0, { peer: name })),
    tm_peer_age_seconds: peers.flatMap(({ name, lastMs }) =>
      lastMs === null ? [] : one(ageSeconds(nowMs, lastMs), { peer: name }),
    ),
    tm_quorum: flag(figures.quorum),
    tm_quorum_minimum: one(figures.quorumMinimum),

    tm_assignment_revision: groups === null ? [] : one(groups.revision),
    tm_assignment_refusals_total: groups === null ? [] : one(groups.refusals),
    tm_assignment_refused: groups === null ? [] : flag(groups.isRefused),
    tm_caches_leaving: groups === null ? [] : one(groups.leaving),
    tm_handovers: groups === null ? [] : one(groups.handovers),
    tm_cachegroups_unassigned: groups === null ? [] : one(unassigned(groups, cachegroups)),
    tm_cut_off: groups === null ? [] : flag(groups.isCutOff),
    tm_group_cachegroups: (groups?.groups ?? []).flatMap((group) =>
      one(group.cachegroups.length, { group: group.name }),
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
    tm_group_stood_in: others.flatMap(({ name }) =>
      one(groups?.silentGroups.has(name) === true ? 1 : 0, { group: name }),
    ),

    tm_delivery_services: one(services.sorted.length),
    tm_delivery_services_available: one(services.sorted.filter((id) => services.isAvailable(id)).length),
    tm_delivery_services_down: one(servicesDown.count),
    tm_delivery_service_down: servicesDown.named.flatMap((id) => one(1, { delivery_service: id })),
    tm_bandwidth_kbps: one(figures.bandwidthKbps),
    tm_bandwidth_capacity_kbps: one(figures.capacityKbps),

    tm_requests_total: [...figures.answers].flatMap(([route, codes]) =>
      [...codes].flatMap(([code, count]) => one(count, { route, code: String(code) })),
    ),

    tm_poll_duration_seconds: tallyValues(polls, isPolledHere, ({ durations }, labels) =>
      histogramValues(durations, labels),
    ),
    tm_poll_failures_total: tallyValues(polls, isPolledHere, ({ failures }, labels) =>
      // Zeros too, so that the first failure shows as an increase.
      POLL_FAILURES.map((reason) => ({ labels: { ...labels, reason }, value: failures.get(reason) ?? 0 })),
    ),
    tm_polls_due_total: ofPollers(({ due }, poller) => one(due, { poller })),
    tm_polls_missed_total: ofPollers(({ missedTurns }, poller) =>
      Object.entries(missedTurns).flatMap(([reason, turns]) => one(turns, { poller, reason })),
    ),
    tm_poll_lateness_seconds: ofPollers(({ lateness }, poller) => histogramValues(lateness, { poller })),
    tm_polls_for_other_groups_total: one(figures.pollsForOthers),
    tm_caches_throttled: ofPollers((_, poller) => one(figures.throttled?.(poller) ?? 0, { poller })),
    tm_poll_interval_seconds: one(figures.pollIntervalMs / 1000),

    tm_snapshot_age_seconds: acceptedAt === null ? [] : one(ageSeconds(nowMs, acceptedAt)),
    tm_snapshot_created_timestamp_seconds: created === undefined ? [] : one(created),
    tm_snapshot_held_back_caches: one(trafficOps.heldBackCaches),
    tm_snapshot_from_backup: flag(snapshot?.source === 'backup'),
    tm_traffic_ops_reachable: flag(trafficOps.trafficOpsReachable),
  };
}

/** Never negative, even if a clock is changed. */
const ageSeconds = (nowMs: number, thenMs: number): number => Math.max(0, nowMs - thenMs) / 1000;

/** How many of these cachegroups belong to no group. */
function unassigned({ groups }: GroupFigures, cachegroups: readonly (readonly [string, unknown])[]): number {
  const left = new Set(cachegroups.map(([name]) => name));
  for (const group of groups) for (const name of group.cachegroups) left.delete(name);
  return left.size;
}

/** The values of a metric for each poller and cachegroup. There are many, so each is made when it is read. */
export function* tallyValues(
  polls: ReadonlyMap<PollerName, PollCounters>,
  isTold: (cachegroup: string) => boolean,
  valuesOf: (tally: CachegroupTally, labels: MetricValue['labels']) => readonly MetricValue[],
): Generator<MetricValue> {
  for (const [poller, { cachegroups }] of polls) {
    for (const [cachegroup, tally] of cachegroups) {
      if (isTold(cachegroup)) yield* valuesOf(tally, { cachegroup, poller });
    }
  }
}

export function histogramValues(tally: HistogramTally, labels: MetricValue['labels']): MetricValue[] {
  const counts = tally.cumulative();
  const buckets = counts.map((value, place): MetricValue => {
    const bound = tally.bounds[place];
    return {
      labels: { le: bound === undefined ? '+Inf' : String(bound), ...labels },
      value,
      suffix: '_bucket',
    };
  });
  return [
    ...buckets,
    { labels, value: tally.sum, suffix: '_sum' },
    { labels, value: counts.at(-1) ?? 0, suffix: '_count' },
  ];
}

type Availability = (cache: CacheState) => boolean;

/** null: not known. */
type Reading = (cache: CacheState, isAvailable: Availability) => number | null;

const readings: Readonly<Record<CacheMetricName, Reading>> = {
  tm_cache_available: (cache, isAvailable) => (isAvailable(cache) ? 1 : 0),
  tm_cache_load_average: (cache) => newestVitals(cache)?.loadAverage ?? null,
  tm_cache_bandwidth_kbps: (cache) => newestVitals(cache)?.kbpsOut ?? null,
  tm_cache_poll_duration_seconds: ({ health }) =>
    health.last === null ? null : health.last.durationMs / 1000,
};

/** The values of one metric, one for each cache that has it. */
export function* cacheValues(
  name: CacheMetricName,
  caches: readonly CacheState[],
  isAvailable: Availability,
): Generator<MetricValue> {
  for (const cache of caches) {
    const value = readings[name](cache, isAvailable);
    if (value === null) continue;
    const { subject } = cache;
    const labels = { cache: subject.name, cachegroup: subject.server.cachegroup, type: subject.type };
    yield { labels, value };
  }
}
