import { cdnName, groupName } from '../../../common/ids.ts';
import type { GroupPlan } from '../group-plan.ts';

/** A group of two monitors with nothing unusual in it. */
export function groupPlan(changes: Partial<GroupPlan> = {}): GroupPlan {
  return {
    name: groupName('emea'),
    namespace: 'cdn',
    uid: '7d1f7e3a-0000-4000-8000-000000000001',
    cdn: cdnName('cdn1'),
    replicas: 2,
    image: 'traffic-monitor:1',
    imagePullPolicy: 'IfNotPresent',
    imagePullSecrets: [],
    runAsUser: 65_532,
    trafficOps: { url: 'https://to.example.net', secretName: 'traffic-ops', insecure: false, ca: null },
    monitor: {
      pollingProtocol: 'both',
      healthProtocol: 'optimistic',
      statPolling: true,
      metricsPerCache: false,
      peerOptimisticQuorumMin: 0,
      bandwidthHistoryPolls: null,
      healthFlushIntervalMs: 200,
      statFlushIntervalMs: null,
      statBufferIntervalMs: null,
      httpTimeoutMs: null,
      groupFailoverMs: null,
      secondOpinionMs: null,
      uplink: null,
      statsdAddress: null,
      snapshotShrinkHoldMs: 300_000,
      leaseDurationMs: null,
    },
    site: null,
    resources: null,
    podTemplate: null,
    service: { type: 'ClusterIP' },
    podDisruptionBudget: true,
    networkPolicy: false,
    networkPolicySources: [],
    ...changes,
  };
}
