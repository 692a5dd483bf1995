import { cachegroupName, cdnName, deliveryServiceId } from '../../../common/ids.ts';
import type {
  CacheServer,
  DeliveryService,
  MonitoringConfig,
  Profile,
  Snapshot,
} from '../../../common/snapshot/monitoring.ts';
import { GzippedDocument } from '../../../common/traffic-ops/gzipped-document.ts';
import { profileOf } from './builders.ts';

interface Parts {
  readonly caches?: readonly CacheServer[];
  readonly profiles?: readonly Profile[];
  /** Overrides of a default HTTP delivery service without a topology, keyed by xmlId. */
  readonly services?: Readonly<Record<string, Partial<DeliveryService>>>;
  /** The cachegroups of each topology, keyed by its name. */
  readonly topologies?: Readonly<Record<string, readonly string[]>>;
}

export function monitoringOf(parts: Parts = {}): MonitoringConfig {
  const { caches = [], profiles = [profileOf()], services = {}, topologies = {} } = parts;
  return {
    caches: new Map(caches.map((cache) => [cache.name, cache])),
    monitors: new Map(),
    cachegroups: new Map(),
    profiles: new Map(profiles.map((profile) => [profile.name, profile])),
    deliveryServices: new Map(
      Object.entries(services).map(([xmlId, changes]) => [
        deliveryServiceId(xmlId),
        serviceOf(xmlId, changes),
      ]),
    ),
    topologies: new Map(Object.entries(topologies).map(([name, nodes]) => [name, nodes.map(cachegroupName)])),
    parameters: new Map(),
  };
}

export const snapshotOf = (monitoring: MonitoringConfig): Snapshot => ({
  cdn: cdnName('test-cdn'),
  monitoring,
  crConfig: {
    document: new GzippedDocument(Buffer.from('{}')),
    stats: {},
    caches: new Map(),
  },
  source: 'traffic-ops',
});

const serviceOf = (xmlId: string, changes: Partial<DeliveryService>): DeliveryService => ({
  xmlId: deliveryServiceId(xmlId),
  type: 'HTTP',
  topology: '',
  hostRegexes: [],
  totalTpsThreshold: 0,
  totalKbpsThreshold: 0,
  status: 'REPORTED',
  ...changes,
});
