import { withoutCredentials } from '../../../common/secrets.ts';
import type { TrafficOpsStatus } from '../../../common/traffic-ops/feed.ts';
import type { Snapshot } from '../../../common/traffic-ops/monitoring.ts';
import { finish, inBatches, type Work } from '../../../common/work.ts';
import type { Settings } from '../../config/settings.ts';
import type { CacheState } from '../../health/cache-state.ts';
import { type Identity, versionText } from '../identity.ts';

/** What `/api/overview` is made of. */
export interface Overview {
  readonly identity: Identity;
  readonly monitor: string;
  readonly settings: Settings;
  readonly snapshot: Snapshot | null;
  readonly trafficOps: TrafficOpsStatus;
  readonly closedBecause: string | null;
  /** Why routers get no combined states; null: they do. */
  readonly quorumProblem: string | null;
  readonly healthIntervalMs: number;
  readonly caches: readonly CacheState[];
  readonly isAvailable: (state: CacheState) => boolean;
  /** Whether this monitor and its peers disagree about a cache; absent: never. */
  readonly isDisputed?: (state: CacheState) => boolean;
  readonly bandwidthKbps: number;
  readonly capacityKbps: number;
  readonly nowMs: number;
}

/** `/api/overview`: all values for the top of the page in one answer. Not in Go, never gated. */
export const overview = (told: Overview): string => finish(overviewInSteps(told));

export function* overviewInSteps(told: Overview): Work<string> {
  return overviewText(told, yield* countCaches(told));
}

/** The part of the overview that needs all caches. */
export type CountedCaches = Pick<
  Overview,
  'caches' | 'isAvailable' | 'isDisputed' | 'bandwidthKbps' | 'capacityKbps' | 'nowMs'
>;

export interface CacheCounts extends Pick<Overview, 'bandwidthKbps' | 'capacityKbps'> {
  readonly caches: Readonly<Record<'all' | 'available' | 'down' | 'outOfService' | 'unpolled', number>>;
  readonly disputed: number;
  /** How long before the count the last poll ended or verdict arrived; null: there was none. */
  readonly lastResultAgeMs: number | null;
}

/** @param counts may be some seconds older than the rest */
export function overviewText(
  told: Omit<Overview, Exclude<keyof CountedCaches, 'nowMs'>>,
  counts: CacheCounts,
): string {
  const { identity, settings, snapshot, trafficOps } = told;
  return JSON.stringify({
    monitor: told.monitor,
    version: versionText(identity),
    cdn: snapshot?.cdn ?? trafficOps.cdn ?? settings.ops.cdnName,
    trafficOps: withoutCredentials(settings.ops.url),
    isTrafficOpsReachable: trafficOps.trafficOpsReachable,
    trafficOpsError: trafficOps.lastError,
    usingDummyTO: trafficOps.usingDummyTo,
    startedMs: identity.startedMs,
    nowMs: told.nowMs,
    closedBecause: told.closedBecause,
    quorumProblem: told.quorumProblem,
    statPolling: settings.monitor.statPolling,
    healthIntervalMs: told.healthIntervalMs,
    snapshot:
      snapshot === null
        ? null
        : {
            source: snapshot.source,
            // Traffic Ops gives seconds.
            dateMs: dateMs(snapshot.crConfig.stats.date),
            acceptedMs: trafficOps.acceptedAt,
          },
    pollTimeoutMs: settings.monitor.httpTimeoutMs,
    alertmanagerUrl: settings.monitor.alertmanagerUrl,
    ...counts,
  });
}

function dateMs(date: unknown): number | null {
  return typeof date === 'number' ? date * 1000 : null;
}

/** `down`: REPORTED but not available, as in `/api/cache-down-count`. */
export function* countCaches(source: CountedCaches): Work<CacheCounts> {
  const { isAvailable, isDisputed, bandwidthKbps, capacityKbps, nowMs } = source;
  const caches = { all: source.caches.length, available: 0, down: 0, outOfService: 0, unpolled: 0 };
  let [disputed, lastResultMs] = [0, 0];
  yield* inBatches(source.caches, (batch) => {
    for (const state of batch) {
      if (isDisputed?.(state)) disputed++;
      lastResultMs = Math.max(lastResultMs, lastResultOf(state));
      if (isAvailable(state)) caches.available++;
      else if (state.verdict === null) caches.unpolled++;
      else if (state.subject.status === 'REPORTED') caches.down++;
      else caches.outOfService++;
    }
  });
  const lastResultAgeMs = lastResultMs === 0 ? null : Math.max(0, Math.round(nowMs - lastResultMs));
  return { caches, disputed, lastResultAgeMs, bandwidthKbps, capacityKbps };
}

/** When a poll ended or a verdict of another monitor arrived, by this monitor's clock; 0: never. */
const lastResultOf = ({ source, health }: CacheState): number =>
  Math.max(source?.kind === 'received' ? source.receivedMs : 0, health.last?.endMs ?? 0);
