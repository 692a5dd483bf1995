import { encodeCache } from '../../common/snapshot/decode-servers.ts';
import type { MonitoringConfig, Profile } from '../../common/snapshot/monitoring.ts';
import { withoutCredentials, withoutCredentialsInText } from '../../common/url-credentials.ts';
import type { OpsSettings } from '../config/settings.ts';
import { int64 } from '../health/go-numbers.ts';
import { objectParts } from './http/pieces.ts';

/** Writes `/publish/ConfigDoc`, with user name and password masked. */
export function configDoc(ops: OpsSettings, cdn: string, usingDummyTO: boolean): string {
  return JSON.stringify({
    cdnName: cdn,
    certFile: ops.certFile,
    httpListener: ops.httpListener,
    httpsListener: ops.httpsListener,
    insecure: ops.insecure,
    keyFile: ops.keyFile,
    password: masked(ops.password),
    url: withoutCredentials(ops.url),
    username: masked(ops.username),
    usingDummyTO,
  });
}

const masked = (text: string): string => (text === '' ? '' : '*****');

const hideCredentials = (_: string, value: unknown): unknown =>
  typeof value === 'string' ? withoutCredentialsInText(value) : value;

/** Writes `/api/monitor-config`: the current monitoring config in the Go monitor's format. */
export function* monitorConfigParts(config: MonitoringConfig): Generator<string> {
  yield '{"TrafficServer":';
  yield* mapParts(config.caches, encodeCache);
  yield ',"CacheGroup":';
  yield* mapParts(config.cachegroups, (coordinates, name) => ({ name, coordinates }));
  yield `,"Config":${JSON.stringify(Object.fromEntries(config.parameters), hideCredentials)},"TrafficMonitor":`;
  yield* mapParts(config.monitors, ({ name, port, ip6, ip, fqdn, profile, cachegroup, status }) => ({
    port,
    ip6,
    ip,
    hostName: name,
    fqdn,
    profile,
    cachegroup,
    status,
  }));
  yield ',"DeliveryService":';
  yield* mapParts(config.deliveryServices, (deliveryService) => ({
    xmlId: deliveryService.xmlId,
    TotalTpsThreshold: deliveryService.totalTpsThreshold,
    status: deliveryService.status,
    TotalKbpsThreshold: deliveryService.totalKbpsThreshold,
    topology: deliveryService.topology,
    type: deliveryService.type,
    ...unlessEmpty('hostRegexes', deliveryService.hostRegexes),
  }));
  yield ',"Profile":';
  yield* mapParts(config.profiles, profile);
  yield ',"Topology":';
  yield* config.topologies.size === 0 ? ['null'] : mapParts(config.topologies, (nodes) => ({ nodes }));
  yield '}';
}

function profile({ name, type, thresholds, ...parameters }: Profile): unknown {
  const byStat = thresholds.map(({ stat, value, comparator }) => [
    stat,
    { Val: value, Comparator: comparator },
  ]);
  const free = thresholds.find(({ stat }) => stat === 'availableBandwidthInKbps');
  return {
    parameters: {
      'health.connection.timeout': parameters.connectionTimeoutMs,
      'health.polling.url': parameters.pollingUrl,
      'health.polling.format': parameters.pollingFormat,
      'health.polling.type': parameters.pollingType,
      ...(parameters.service && { 'health.service.url': parameters.service.url }),
      ...(parameters.service?.host && { 'health.service.host': parameters.service.host }),
      ...(parameters.service?.statuses && { 'health.service.status': parameters.service.statuses.join() }),
      ...(parameters.service?.body && { 'health.service.body': parameters.service.body }),
      'history.count': parameters.historyCount,
      ...parameters.protection,
      MinFreeKbps: int64(free?.value ?? 0),
      ...(byStat.length === 0 ? {} : { health_threshold: Object.fromEntries(byStat) }),
    },
    name,
    type,
  };
}

const mapParts = <K extends string, V>(
  map: ReadonlyMap<K, V>,
  convert: (value: V, key: K) => unknown,
): Iterable<string> => objectParts(map, ([key, value]) => [key, convert(value, key)]);

const unlessEmpty = (key: string, list: readonly unknown[]): Record<string, unknown> =>
  list.length === 0 ? {} : { [key]: list };
