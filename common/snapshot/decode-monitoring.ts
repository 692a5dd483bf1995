import { cachegroupName } from '../ids.ts';
import { parseDocument } from '../json/document.ts';
import { FieldError, Fields, isJsonObject, wrongType } from '../json/fields.ts';
import { messageOf } from '../log.ts';
import { StringInterner } from '../strings.ts';
import {
  decodeCache,
  decodeDeliveryService,
  decodeMonitor,
  decodeProfile,
  withSharedStrings,
} from './decode-servers.ts';
import type { CacheServer, MonitoringConfig } from './monitoring.ts';
import { FILE_DEFAULTS, type MonitorParameter, type ParameterValue } from './parameters.ts';
import { isMeantAsHeader, withoutHeaderValue } from './poll-headers.ts';

/** Marks a monitoring config that was made from a CDN file, and so has no delivery services. */
export const FROM_CDN_FILE = 'fromCdnFile';

/** The whole monitoring config is unusable. The message gives the reason. */
export class MonitoringError extends Error {
  override readonly name = 'MonitoringError';
}

/**
 * Decodes and validates the monitoring config: the value of `response`, or a backup file written by this monitor
 * or the Go monitor. If several servers have the same name, the last one wins.
 *
 * @throws MonitoringError naming the place and the value, or the rule that is broken
 */
export function decodeMonitoring(value: unknown, shared = new StringInterner()): MonitoringConfig {
  const config = decode(value, shared);
  const problem = monitoringProblem(config);
  if (problem !== undefined) throw new MonitoringError(problem);
  return config;
}

/** Marks a cache that was decoded during parsing. Keeping all caches as JSON would take ten times the memory. */
class DecodedCache {
  readonly cache: CacheServer;

  constructor(cache: CacheServer) {
    this.cache = cache;
  }
}

/** Decodes the monitoring config from JSON text. @throws MonitoringError, also for invalid JSON */
export function decodeMonitoringBytes(bytes: Buffer): MonitoringConfig {
  const shared = new StringInterner();
  const condense = (path: readonly string[], member: unknown): unknown => {
    if (path.length !== 1 || path[0]?.toLowerCase() !== 'trafficservers') return member;
    try {
      return new DecodedCache(withSharedStrings(decodeCache(new Fields(member, '')), shared));
    } catch {
      // `decode` hits the same error later and reports it with its place.
      return member;
    }
  };
  let value: unknown;
  try {
    value = parseDocument(bytes, condense);
  } catch (error) {
    throw new MonitoringError(`the monitoring config is not JSON: ${messageOf(error)}`, { cause: error });
  }
  return decodeMonitoring(value, shared);
}

function decode(value: unknown, shared: StringInterner): MonitoringConfig {
  try {
    const top = new Fields(value, '');
    const isFromFile = isJsonObject(value) && value[FROM_CDN_FILE] === true;
    const readProfile = (profile: Fields) => decodeProfile(profile, isFromFile ? FILE_DEFAULTS : {});
    const each = <Item>(key: string, read: (fields: Fields) => Item): Item[] =>
      top.list(key).map((item, index) => read(new Fields(item, `${key}[${index}]`)));
    const caches = top
      .list('trafficServers')
      .map((item, index) =>
        item instanceof DecodedCache
          ? item.cache
          : withSharedStrings(decodeCache(new Fields(item, `trafficServers[${index}]`)), shared),
      );
    return {
      caches: mapBy(caches, (cache) => cache.name),
      monitors: mapBy(each('trafficMonitors', decodeMonitor), (monitor) => monitor.name),
      cachegroups: new Map(each('cacheGroups', decodeCachegroup)),
      profiles: mapBy(each('profiles', readProfile), (profile) => profile.name),
      deliveryServices: mapBy(each('deliveryServices', decodeDeliveryService), (service) => service.xmlId),
      topologies: new Map(top.entries('topologies').map(decodeTopology)),
      parameters: decodeParameters(top.entries('config')),
      ...(isFromFile && { isFromFile }),
    };
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    throw new MonitoringError(`${error.message}; the whole monitoring config is refused`, { cause: error });
  }
}

function decodeCachegroup(group: Fields) {
  const name = group.string('name');
  group.setName(name);
  const coordinates = group.object('coordinates');
  const position = {
    latitude: coordinates.number('latitude'),
    longitude: coordinates.number('longitude'),
  };
  return [cachegroupName(name), position] as const;
}

function decodeTopology([name, value]: [string, unknown]) {
  const topology = new Fields(value, `topologies[${JSON.stringify(name)}]`);
  return [name, topology.strings('nodes').map(cachegroupName)] as const;
}

/** Keeps numbers, strings and booleans. A Traffic Monitor has no use for null, arrays and objects. */
function decodeParameters(entries: [string, unknown][]): Map<string, ParameterValue> {
  const parameters = new Map<string, ParameterValue>();
  for (const [key, value] of entries) {
    // A header has no effect in this profile, whose parameters are served.
    if (isMeantAsHeader(key)) {
      parameters.set(withoutHeaderValue(key), '*****');
      continue;
    }
    if (typeof value === 'number' && !Number.isFinite(value)) {
      throw wrongType(`config[${JSON.stringify(key)}]`, value, 'a finite number');
    }
    if (typeof value === 'number' || typeof value === 'string' || typeof value === 'boolean') {
      parameters.set(key, value);
    }
  }
  return parameters;
}

/** Returns the first broken rule. These are the Go monitor's checks except for D187, plus a minimum for the intervals. */
function monitoringProblem(config: MonitoringConfig): string | undefined {
  if (config.caches.size === 0) {
    return 'MonitorConfig.TrafficServer empty (is the monitoring.json an empty object?)';
  }
  if (config.cachegroups.size === 0) return 'MonitorConfig.CacheGroup empty';
  if (config.deliveryServices.size === 0 && !config.isFromFile) return 'MonitorConfig.DeliveryService empty';
  if (config.profiles.size === 0) return 'MonitorConfig.Profile empty';
  return (
    intervalProblem(config, 'peers.polling.interval') ?? intervalProblem(config, 'health.polling.interval')
  );
}

function intervalProblem(config: MonitoringConfig, key: MonitorParameter): string | undefined {
  const place = `MonitorConfig.Config[${JSON.stringify(key)}]`;
  const interval = config.parameters.get(key);
  // A CDN without monitor records may have no monitor profile either.
  if (interval === undefined && config.monitors.size === 0) return undefined;
  if (interval === undefined) return `${place} missing: a Traffic Monitor profile needs this parameter`;
  if (typeof interval !== 'number') return `${place} is ${JSON.stringify(interval)}: must be a number`;
  // Fractions are cut off before use, so a value below 1 would become 0.
  return Math.trunc(interval) > 0 ? undefined : `${place} is ${interval}: must be at least 1 (milliseconds)`;
}

function mapBy<Key, Item>(items: readonly Item[], keyOf: (item: Item) => Key): Map<Key, Item> {
  return new Map(items.map((item) => [keyOf(item), item]));
}
