import type { CacheServer } from '../../../common/snapshot/monitoring.ts';
import { isFamilyDown } from '../../peers/lost-family.ts';
import { PollCounters } from '../../poll/poll-counters.ts';
import { cacheServer, groupStatesOf, snapshotOf } from '../../testing/configs.ts';
import type { MonitorState } from '../metrics/values.ts';
import { NO_MARKS } from '../protection-marks.ts';

export const NOW_MS = Date.UTC(2026, 4, 7, 4, 5, 6);

/** A working monitor of these caches that has polled nothing yet. The caller may change its states. */
export function monitorOf(
  caches: readonly CacheServer[] = [cacheServer('edge-1')],
  changes: Partial<MonitorState> = {},
) {
  const states = groupStatesOf({ caches, deliveryServices: ['ds-1', 'ds-2'] });
  const health = new PollCounters();
  health.retain(new Set(caches.map(({ cachegroup }) => cachegroup)));
  const readState = (): MonitorState => ({
    nowMs: NOW_MS,
    identity: {
      version: '1.2.3',
      gitRevision: '0123456789',
      buildTimestamp: 'today',
      program: 'traffic_monitor',
      directory: '/opt',
      startedMs: NOW_MS - 60_000,
    },
    nodeVersion: 'v26.0.0',
    cdn: 'test-cdn',
    answersRouters: true,
    isCutOff: false,
    gateOpen: true,
    ready: true,
    errors: 0,
    events: 0,
    caches: states.sorted,
    isAvailable: ({ monitored }) => states.combined.get(monitored.name)?.isAvailable ?? false,
    isUnconfirmed: () => false,
    isOverridden: ({ monitored }) => states.combined.get(monitored.name)?.isOverridden ?? false,
    isFamilyDown: ({ monitored }, family) =>
      isFamilyDown(states.combined.get(monitored.name), family, 'both'),
    marksOf: () => NO_MARKS,
    peers: [],
    groups: null,
    quorum: true,
    quorumMinimum: 0,
    deliveryServices: states.combined.deliveryServices,
    bandwidthKbps: () => 0,
    capacityKbps: () => 0,
    answers: new Map([['/publish/CrStates', new Map([[200, 7]])]]),
    peerTraffic: new Map([['/publish/CrStates', { requests: 2, receivedBytes: 300, sentBytes: 900 }]]),
    polls: new Map([['health', health]]),
    pollsForOthers: 0,
    pollIntervalMs: 2000,
    snapshot: snapshotOf({ caches }),
    differingFiles: 0,
    names: { failing: 0, differing: 0 },
    trafficOps: {
      cdn: undefined,
      usingDummyTo: false,
      lastError: null,
      lastingProblem: null,
      trafficOpsReachable: true,
      acceptedAt: NOW_MS - 3000,
      remoteAddress: '',
      heldBackCaches: 0,
    },
    ...changes,
  });
  return { states, health, readState };
}
