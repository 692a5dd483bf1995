import { cachegroupName, cdnName } from '../../../../common/ids.ts';
import type { TrafficMonitorGroupSpec } from '../trafficmonitorgroup.ts';

/** A spec with only a CDN and a location, after the API server has added the defaults. */
export const plainSpec: TrafficMonitorGroupSpec = {
  cdn: cdnName('cdn1'),
  location: cachegroupName('cg-london'),
  replicas: 2,
  redundancy: 'All',
  strategy: 'closest',
  cacheGroups: [],
  exclude: [],
  failoverAfterSeconds: 10,
  failbackAfterSeconds: 60,
  handoverTimeoutSeconds: 60,
  pollingProtocol: 'both',
  healthProtocol: 'optimistic',
  peerOptimisticQuorumMin: 0,
  healthFlushIntervalMs: 200,
  metricsPerCache: false,
  service: { type: 'ClusterIP' },
  podDisruptionBudget: true,
  networkPolicy: false,
  paused: false,
};
