import {
  type CachegroupName,
  type CacheName,
  cachegroupName,
  cacheName,
  type DeliveryServiceId,
  deliveryServiceId,
} from '../ids.ts';
import { isJsonObject } from '../json/fields.ts';
import { StringInterner } from '../strings.ts';
import type { MonitoringConfig } from './monitoring.ts';

/** What an older Traffic Ops has about delivery services only in the CDN snapshot (D43). */
export interface CrConfigServices {
  readonly services: ReadonlyMap<DeliveryServiceId, CrConfigService>;
  readonly topologies: ReadonlyMap<string, readonly CachegroupName[]>;
  /** The delivery services that are assigned to each cache by name. */
  readonly assigned: ReadonlyMap<CacheName, readonly DeliveryServiceId[]>;
}

export interface CrConfigService {
  /** The protocol of the first match set, or empty. */
  readonly type: string;
  /** Empty if the delivery service has no topology. */
  readonly topology: string;
  /** The first entry of each match set, if it is a HOST match. */
  readonly hostRegexes: readonly string[];
}

/** Returns true if the monitoring config needs `CrConfigServices`. With Traffic Ops 8 it never does. */
export const needsCrConfigServices = (config: MonitoringConfig): boolean =>
  [...config.deliveryServices.values()].some(({ type }) => type === '');

/** Reads a parsed CDN snapshot, and ignores parts with an unexpected shape. */
export function decodeCrConfigServices(document: unknown): CrConfigServices {
  const shared = new StringInterner();
  const services = members(field(document, 'deliveryServices')).map(
    ([xmlId, service]) => [deliveryServiceId(xmlId), decodeService(service)] as const,
  );
  const topologies = new Map<string, readonly CachegroupName[]>();
  for (const [name, topology] of members(field(document, 'topologies'))) {
    const nodes = field(topology, 'nodes');
    if (Array.isArray(nodes)) topologies.set(name, nodes.filter(isString).map(cachegroupName));
  }
  const assigned = new Map<CacheName, readonly DeliveryServiceId[]>();
  for (const [name, server] of members(field(document, 'contentServers'))) {
    const xmlIds = members(field(server, 'deliveryServices')).map(([xmlId]) => deliveryServiceId(xmlId));
    if (xmlIds.length > 0) assigned.set(cacheName(name), shared.list(xmlIds));
  }
  return { services: new Map(services), topologies, assigned };
}

function decodeService(service: unknown): CrConfigService {
  const matchSets = elements(field(service, 'matchsets'));
  const hostRegexes = matchSets
    .map((matchSet) => elements(field(matchSet, 'matchlist'))[0])
    .filter((match) => field(match, 'match-type') === 'HOST')
    .map((match) => field(match, 'regex'))
    .filter(isString);
  return { type: text(matchSets[0], 'protocol'), topology: text(service, 'topology'), hostRegexes };
}

const isString = (value: unknown): value is string => typeof value === 'string';

const elements = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

const members = (value: unknown): [string, unknown][] => (isJsonObject(value) ? Object.entries(value) : []);

const field = (value: unknown, name: string): unknown => (isJsonObject(value) ? value[name] : undefined);

function text(value: unknown, name: string): string {
  const found = field(value, name);
  return isString(found) ? found : '';
}
