import {
  cachegroupName,
  cacheName,
  type DeliveryServiceId,
  deliveryServiceId,
  monitorName,
  profileName,
} from '../ids.ts';
import { FieldError, Fields, wrongType } from '../json/fields.ts';
import type { StringInterner } from '../strings.ts';
import { splitUrl, withoutCredentialsInText } from '../url-credentials.ts';
import type {
  CacheServer,
  DeliveryService,
  InterfaceAddress,
  MonitorServer,
  NetworkInterface,
  Profile,
  ServiceUrl,
} from './monitoring.ts';
import { type CacheParameter, PROTECTION_PARAMETERS } from './parameters.ts';
import { readHeaders, withoutHeaderValue } from './poll-headers.ts';
import { parseStatuses, STATUSES_RULE } from './service-statuses.ts';
import { decodeThresholds } from './thresholds.ts';

/** Decodes one element of `trafficServers`. @throws FieldError */
export function decodeCache(server: Fields): CacheServer {
  const name = server.string('hostName');
  server.setName(name);
  const managementAddress = server.string('managementAddress');
  return {
    name: cacheName(name),
    fqdn: server.string('fqdn'),
    status: server.string('status'),
    cachegroup: cachegroupName(server.string('cachegroup')),
    profile: profileName(server.string('profile')),
    port: server.integer('port'),
    httpsPort: server.integer('httpsPort'),
    type: server.string('type'),
    hashId: server.string('hashId'),
    deliveryServices: assignedServices(server),
    interfaces: server.objects('interfaces').map(decodeInterface),
    ...(server.boolean('followsDns') && { followsDns: true }),
    ...(managementAddress !== '' && { managementAddress }),
  };
}

/** The reverse of `decodeCache`, in the Go monitor's format. */
export function encodeCache(server: CacheServer): unknown {
  const { name, fqdn, status, cachegroup, port, httpsPort, type, hashId, deliveryServices, interfaces } =
    server;
  return {
    cachegroup,
    ...(deliveryServices.length > 0 && { deliveryServices: deliveryServices.map((xmlId) => ({ xmlId })) }),
    fqdn,
    hashId,
    hostName: name,
    ...(httpsPort === 0 ? {} : { httpsPort }),
    interfaces: interfaces.map(({ addresses, maxBandwidth, monitor, mtu, name: interfaceName }) => ({
      ipAddresses: addresses,
      maxBandwidth,
      monitor,
      mtu,
      name: interfaceName,
    })),
    port,
    profile: server.profile,
    status,
    type,
  };
}

/**
 * Returns the cache with one copy of each string and list that caches have in common, to save memory. The fields are
 * spelled out, because an object that starts with a spread is a third larger.
 */
export const withSharedStrings = (
  {
    name,
    fqdn,
    status,
    cachegroup,
    profile,
    port,
    httpsPort,
    type,
    hashId,
    deliveryServices,
    interfaces,
    ...optional
  }: CacheServer,
  shared: Pick<StringInterner, 'text' | 'list'>,
): CacheServer => ({
  name,
  fqdn,
  status: shared.text(status),
  cachegroup: shared.text(cachegroup),
  profile: shared.text(profile),
  port,
  httpsPort,
  type: shared.text(type),
  // The hash ID usually equals the name, but is a separate string.
  hashId: hashId === name ? name : hashId,
  deliveryServices: shared.list(deliveryServices),
  interfaces: interfaces.map((each) => ({
    name: shared.text(each.name),
    monitor: each.monitor,
    maxBandwidth: each.maxBandwidth,
    mtu: each.mtu,
    addresses: each.addresses.map(({ address, gateway, serviceAddress }) => ({
      address,
      gateway: shared.text(gateway),
      serviceAddress,
    })),
  })),
  ...optional,
});

/** A large CDN has millions of these entries, so the usual `{"xmlId":"…"}` is read directly. */
const assignedServices = (server: Fields): readonly DeliveryServiceId[] =>
  server.list('deliveryServices').map((entry, index) => {
    const xmlId = typeof entry === 'object' && entry !== null && 'xmlId' in entry ? entry.xmlId : null;
    if (typeof xmlId === 'string' && Object.keys(entry as object).length === 1)
      return deliveryServiceId(xmlId);
    return deliveryServiceId(
      new Fields(entry, `${server.place('deliveryServices')}[${index}]`).string('xmlId'),
    );
  });

function decodeInterface(networkInterface: Fields): NetworkInterface {
  const name = networkInterface.string('name');
  networkInterface.setName(name);
  return {
    name: name,
    monitor: networkInterface.boolean('monitor'),
    maxBandwidth: networkInterface.optionalUnsigned('maxBandwidth') ?? null,
    mtu: networkInterface.optionalUnsigned('mtu') ?? null,
    addresses: networkInterface.objects('ipAddresses').map(decodeAddress),
  };
}

function decodeAddress(address: Fields): InterfaceAddress {
  return {
    address: address.string('address'),
    gateway: address.optionalString('gateway') ?? null,
    serviceAddress: address.boolean('serviceAddress'),
  };
}

/** Decodes one element of `trafficMonitors`. @throws FieldError */
export function decodeMonitor(server: Fields): MonitorServer {
  const name = server.string('hostName');
  server.setName(name);
  return {
    name: monitorName(name),
    fqdn: server.string('fqdn'),
    port: server.integer('port'),
    ip: server.string('ip'),
    ip6: server.string('ip6'),
    profile: profileName(server.string('profile')),
    cachegroup: cachegroupName(server.string('cachegroup')),
    status: server.string('status'),
  };
}

/** Decodes one element of `deliveryServices`. @throws FieldError */
export function decodeDeliveryService(service: Fields): DeliveryService {
  const name = service.string('xmlId');
  service.setName(name);
  return {
    xmlId: deliveryServiceId(name),
    type: service.string('type'),
    topology: service.string('topology'),
    hostRegexes: service.strings('hostRegexes'),
    totalTpsThreshold: service.integer('totalTpsThreshold'),
    totalKbpsThreshold: service.integer('totalKbpsThreshold'),
    status: service.string('status'),
  };
}

/** Moves `user:password@` from the URL, which appears in logs and statuses, to Basic authentication. */
function splitCredentials(url: string): ServiceUrl {
  const { scheme, credentials, rest } = splitUrl(url);
  if (credentials === null) return { url };
  const pair = credentials.includes(':') ? credentials : `${credentials}:`;
  return {
    url: scheme + rest,
    authorization: `Basic ${unescapeBuffer(pair).toString('base64')}`,
  };
}

/** Decodes percent escapes. They stand for bytes, which need not be UTF-8. */
const unescapeBuffer = (text: string): Buffer =>
  Buffer.concat(
    text.split(/%([\da-f]{2})/i).map((part, index) => Buffer.from(part, index % 2 === 0 ? 'utf8' : 'hex')),
  );

/**
 * Decodes one element of `profiles`. The keys of `parameters` are data, so they are case-sensitive and null is a
 * wrong type.
 *
 * @param defaults the values of parameters that the profile leaves out
 * @throws FieldError naming the parameter
 */
export function decodeProfile(
  profile: Fields,
  defaults: Partial<Record<CacheParameter, number>> = {},
): Profile {
  const name = profile.string('name');
  profile.setName(name);
  const given = new Map(profile.entries('parameters'));
  const parameters = new Map([...Object.entries(defaults), ...given]);
  const placeOf = (key: string) => `${profile.place('parameters')}[${JSON.stringify(key)}]`;

  const text = (key: CacheParameter): string => {
    const value = parameters.has(key) ? parameters.get(key) : '';
    if (typeof value === 'string') return value;
    throw wrongType(placeOf(key), value, 'a string');
  };
  // These are shown, and may hold a URL that was pasted into the wrong parameter.
  const word = (key: CacheParameter): string => withoutCredentialsInText(text(key));
  // Traffic Ops sends a value that consists of digits as a number.
  const typed = (key: CacheParameter): string =>
    typeof parameters.get(key) === 'number' ? String(parameters.get(key)) : text(key);
  const integerPart = (key: CacheParameter): number => {
    const value = parameters.has(key) ? parameters.get(key) : 0;
    if (typeof value === 'number' && Number.isFinite(value)) return Math.trunc(value);
    throw wrongType(placeOf(key), value, 'a number');
  };

  const protection = PROTECTION_PARAMETERS.filter((key) => parameters.has(key)).map((key) => [
    key,
    parameters.get(key),
  ]);

  const polling = splitCredentials(text('health.polling.url'));
  const host = word('health.service.host').trim();
  const [listed, body] = [typed('health.service.status').trim(), typed('health.service.body')];
  const statuses = parseStatuses(listed);
  if (listed !== '' && statuses === undefined)
    throw wrongType(placeOf('health.service.status'), listed, STATUSES_RULE);
  const serviceUrl = splitCredentials(text('health.service.url').trim());
  const refuse = (key: string, problem: string): never => {
    throw new FieldError(`${placeOf(withoutHeaderValue(key))} ${problem}`);
  };
  const pollingHeaders = readHeaders('polling', parameters, polling.authorization !== undefined, refuse);
  const headers = readHeaders('service', parameters, serviceUrl.authorization !== undefined, refuse);
  const service = {
    ...serviceUrl,
    ...(headers.length > 0 && { headers }),
    ...(host !== '' && { host }),
    ...(statuses && { statuses }),
    ...(body !== '' && { body }),
  };

  return {
    name: profileName(name),
    type: profile.string('type'),
    pollingUrl: polling.url,
    ...(polling.authorization !== undefined && { pollingAuthorization: polling.authorization }),
    ...(pollingHeaders.length > 0 && { pollingHeaders }),
    ...(service.url !== '' && { service }),
    pollingFormat: word('health.polling.format'),
    pollingType: word('health.polling.type'),
    connectionTimeoutMs: integerPart('health.connection.timeout'),
    historyCount: integerPart('history.count'),
    thresholds: decodeThresholds(parameters, placeOf),
    ...(protection.length > 0 && { protection: Object.fromEntries(protection) }),
    parameterNames: Array.from(given.keys(), withoutHeaderValue),
  };
}
