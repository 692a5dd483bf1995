import { dateMsOf } from '../../../common/snapshot/cr-config.ts';
import type { TrafficOpsStatus } from '../../../common/snapshot/feed/feed.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { withoutCredentials } from '../../../common/url-credentials.ts';
import type { Overview, Usage } from '../../api/web-ui-routes.ts';
import { cdnFileName, type Settings } from '../../config/settings.ts';
import type { Routers } from '../../history/router-activity.ts';
import type { CacheView } from '../../peers/cache-view.ts';
import { failedPolls } from '../failed-polls.ts';
import { type Identity, versionText } from '../identity.ts';
import type { MarksOf } from '../protection-marks.ts';
import type { Refusal } from '../refusal.ts';

/** The input of `/api/overview`. */
export interface OverviewSource {
  readonly identity: Identity;
  readonly monitor: string;
  readonly settings: Settings;
  readonly snapshot: Snapshot | null;
  readonly trafficOps: TrafficOpsStatus;
  /** As in `SnapshotSync`. */
  readonly differingFiles?: readonly string[];
  /** The `problems` of `NameStatus`. */
  readonly nameProblems?: readonly string[];
  readonly refusal: Refusal | null;
  /** The reason of the refusal that there would be with an open gate. */
  readonly quorumProblem: string | null;
  /** Returns the other groups or peers that find no working cache, unless one of them does. */
  readonly othersFailing: () => readonly string[];
  /** As in `Blindness`. */
  readonly uplinkProblem?: string | null | undefined;
  readonly healthIntervalMs: number;
  readonly routers: Routers;
  readonly nowMs: number;
}

/** The input of the part of the overview that needs all caches. */
export interface CountedCaches {
  readonly caches: readonly CacheView[];
  readonly isAvailable: (state: CacheView) => boolean;
  /** Returns true if this monitor and its peers disagree about a cache. */
  readonly isDisputed: (state: CacheView) => boolean;
  /** As in `CacheTableSource`. */
  readonly isUnconfirmed?: (state: CacheView) => boolean;
  readonly marksOf: MarksOf;
  readonly bandwidthKbps: number;
  readonly capacityKbps: number;
  readonly usage: Usage;
  readonly nowMs: number;
}

export type CacheCounts = ReturnType<typeof countCaches>;

/**
 * Writes `/api/overview`: all values for the header of the web UI.
 *
 * @param counts may be some seconds older than the rest
 */
export function overviewText(source: OverviewSource, counts: CacheCounts): string {
  const { identity, settings, snapshot, trafficOps, refusal } = source;
  const closedBecause = refusal?.code === 'not-ready' ? refusal.reason : null;
  // In distributed mode, a cache is down only if this monitor's network is known to work.
  const areFailuresInDoubt =
    closedBecause !== null || (!settings.monitor.distributedPolling && counts.caches.down > 0);
  const failures = areFailuresInDoubt ? counts.failedPolls : null;
  return JSON.stringify({
    monitor: source.monitor,
    version: versionText(identity),
    cdn: snapshot?.cdn ?? trafficOps.cdn ?? settings.ops.cdnName,
    trafficOps: withoutCredentials(settings.ops.url),
    cdnFile: cdnFileName(settings.ops),
    differingFiles: source.differingFiles ?? [],
    nameProblems: source.nameProblems ?? [],
    isTrafficOpsReachable: trafficOps.trafficOpsReachable,
    trafficOpsError: trafficOps.lastError,
    usingDummyTO: trafficOps.usingDummyTo,
    startedMs: identity.startedMs,
    nowMs: source.nowMs,
    refusal,
    closedBecause,
    quorumProblem: source.quorumProblem,
    uplinkProblem: source.uplinkProblem ?? null,
    statPolling: settings.monitor.statPolling,
    healthIntervalMs: source.healthIntervalMs,
    snapshot:
      snapshot === null
        ? null
        : {
            source: snapshot.source,
            dateMs: dateMsOf(snapshot.crConfig.stats),
            acceptedMs: trafficOps.acceptedAt,
          },
    ...rejectedSnapshots(trafficOps),
    pollTimeoutMs: settings.monitor.httpTimeoutMs,
    alertmanagerUrl: settings.monitor.alertmanagerUrl,
    routers: source.routers,
    ...counts,
    failedPolls: failures,
    othersFailing: failures === null ? [] : source.othersFailing(),
  } satisfies Overview);
}

function rejectedSnapshots({ rejected }: TrafficOpsStatus) {
  if (rejected === undefined) return { heldSnapshot: null, refusedSnapshot: null };
  const { kind, dateMs, sinceMs, untilMs, reason } = rejected;
  return {
    heldSnapshot: kind === 'held' ? { dateMs, sinceMs, untilMs, reason } : null,
    refusedSnapshot: kind === 'refused' ? { sinceMs, reason } : null,
  };
}

/** Counts the caches by state. `down` means REPORTED but not available, as in `/api/cache-down-count`. */
export function countCaches(source: CountedCaches) {
  const { isAvailable, isDisputed, marksOf, bandwidthKbps, capacityKbps, usage, nowMs } = source;
  const caches = { all: source.caches.length, available: 0, up: 0, down: 0, outOfService: 0, unpolled: 0 };
  const protection = { kept: 0, held: 0, outliers: 0 };
  let [disputed, unconfirmed, lastResultMs] = [0, 0, 0];
  for (const state of source.caches) {
    if (isDisputed(state)) disputed++;
    const isInService =
      isAvailable(state) || (state.verdict !== null && state.monitored.status === 'REPORTED');
    if (isInService && source.isUnconfirmed?.(state)) unconfirmed++;
    else if (isAvailable(state)) caches.up++;
    const { kept, hold, outlier } = marksOf(state);
    if (kept !== null) protection.kept++;
    if (hold !== null) protection.held++;
    if (outlier !== null) protection.outliers++;
    lastResultMs = Math.max(lastResultMs, lastResultOf(state));
    if (isAvailable(state)) caches.available++;
    else if (state.verdict === null) caches.unpolled++;
    else if (state.monitored.status === 'REPORTED') caches.down++;
    else caches.outOfService++;
  }
  const lastResultAgeMs = lastResultMs === 0 ? null : Math.max(0, Math.round(nowMs - lastResultMs));
  return {
    caches,
    disputed,
    unconfirmed,
    protection,
    lastResultAgeMs,
    failedPolls: failedPolls(source.caches),
    bandwidthKbps,
    capacityKbps,
    usage,
  };
}

/** Returns the local time of the last poll or received verdict, or 0 if there was none. */
const lastResultOf = ({ source, polls: { health } }: CacheView): number =>
  Math.max(source?.kind === 'received' ? source.receivedMs : 0, health.last?.endMs ?? 0);
