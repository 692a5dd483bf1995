import { withoutCredentials } from '../../../common/secrets.ts';
import type { TrafficOpsStatus } from '../../../common/traffic-ops/feed.ts';
import type { Snapshot } from '../../../common/traffic-ops/monitoring.ts';
import { finish, STEP_ITEMS, type Work } from '../../../common/work.ts';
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
  const { identity, settings, snapshot, trafficOps } = told;
  const { disputed, lastResultMs, ...caches } = yield* counts(told);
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
    caches,
    disputed,
    lastResultMs: lastResultMs || null,
    pollTimeoutMs: settings.monitor.httpTimeoutMs,
    alertmanagerUrl: settings.monitor.alertmanagerUrl,
    bandwidthKbps: told.bandwidthKbps,
    capacityKbps: told.capacityKbps,
  });
}

function dateMs(date: unknown): number | null {
  return typeof date === 'number' ? date * 1000 : null;
}

/** `down`: REPORTED but not available, as in `/api/cache-down-count`. */
function* counts({ caches, isAvailable, isDisputed }: Overview) {
  const count = {
    all: caches.length,
    available: 0,
    down: 0,
    outOfService: 0,
    unpolled: 0,
    disputed: 0,
    lastResultMs: 0,
  };
  for (const [index, state] of caches.entries()) {
    if (index % STEP_ITEMS === STEP_ITEMS - 1) yield;
    if (isDisputed?.(state)) count.disputed++;
    count.lastResultMs = Math.max(count.lastResultMs, lastResultOf(state));
    if (isAvailable(state)) count.available++;
    else if (state.verdict === null) count.unpolled++;
    else if (state.subject.status === 'REPORTED') count.down++;
    else count.outOfService++;
  }
  return count;
}

/** When a poll ended or a verdict of another monitor arrived, by this monitor's clock; 0: never. */
const lastResultOf = ({ source, health }: CacheState): number =>
  Math.max(source?.kind === 'received' ? source.receivedMs : 0, health.last?.endMs ?? 0);
