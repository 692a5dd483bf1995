/** Reads the tree of a CDN file into the lists of a monitoring config, as Traffic Ops would send them. */
import { isIPv6 } from 'node:net';
import { closestName } from '../../spelling.ts';
import { splitUrl } from '../../url-credentials.ts';
import { isTimeStat, THRESHOLD_PREFIX } from '../parameters.ts';
import { readHeaders } from '../poll-headers.ts';
import {
  CACHE_KEYS,
  CACHEGROUP_KEYS,
  MONITOR_KEYS,
  PARAMETER_KEYS,
  PROFILE_KEYS,
  TOP_KEYS,
  type Value,
} from './keys.ts';
import { type Fields, quoted, TreeReader } from './tree-reader.ts';
import { type Entry, YamlError, type YamlNode } from './yaml-tree.ts';

const DEFAULT_INTERVAL_MS = 6000;

/** The port of `--listen`. */
const DEFAULT_PORT = 8080;

type Profile = ReturnType<typeof readProfile>;

/**
 * @param wantedName the name that the CDN must have, or empty
 * @throws YamlError, or an AggregateError of several
 */
export function readCdn(root: YamlNode, wantedName: string) {
  if (root.kind === 'text' && root.text === null) throw new YamlError(1, 'the file is empty');
  const reader = new TreeReader();
  const file = { key: '', line: 1, value: root };
  const top = reader.fields(file, 'the CDN', TOP_KEYS, ['profiles', 'cachegroups', 'parameters']);
  for (const key of ['name', 'profiles', 'cachegroups'])
    if (top.isClean && !top.entries.has(key))
      reader.refuse(lastLine(file), `the file ends without the key ${key}`);
  const name = String(top.values.get('name') ?? wantedName);
  if (wantedName !== '' && name !== wantedName)
    reader.refuse(
      top.entries.get('name')?.line ?? 1,
      `name is ${quoted(name)}: must be ${quoted(wantedName)}, the configured CDN`,
    );
  const profiles = reader
    .named(top.entries.get('profiles'), 'profile', new Map())
    .map((entry) => readProfile(reader, entry));
  const servers = readCachegroups(reader, top.entries.get('cachegroups'), profiles);
  const config = readParameters(reader, top.entries.get('parameters'));
  reader.finish();
  if (profiles.length === 0)
    throw new YamlError(top.entries.get('profiles')?.line ?? 1, '"profiles" has no profile');
  if (servers.trafficServers.length === 0)
    throw new YamlError(lastLine(file), 'the file ends without any cache');
  return {
    name,
    ...servers,
    profiles: profiles.map(({ name, parameters }) => ({ name, type: 'EDGE', parameters })),
    config,
  };
}

function lastLine({ line, value }: Entry): number {
  const last = value.kind === 'map' ? value.entries.at(-1) : undefined;
  return Math.max(line, last === undefined ? 0 : lastLine(last));
}

function readParameters(reader: TreeReader, section: Entry | undefined): Readonly<Record<string, Value>> {
  const given = new Map(section && reader.fields(section, 'parameters', PARAMETER_KEYS).values);
  const statMs = given.get('health.polling.interval') ?? DEFAULT_INTERVAL_MS;
  return {
    'heartbeat.polling.interval': statMs,
    'health.polling.interval': statMs,
    'peers.polling.interval': DEFAULT_INTERVAL_MS,
    ...Object.fromEntries(given),
  };
}

/** Without a polling URL there is no payload, so these keys would have no effect, or take every cache down. */
const needsPayload = (key: string): boolean =>
  /^health\.(polling|errors)\./.test(key) ||
  (key.startsWith(THRESHOLD_PREFIX) && !isTimeStat(key.slice(THRESHOLD_PREFIX.length)));

function readProfile(reader: TreeReader, entry: Entry) {
  const owner = `profile ${quoted(entry.key)}`;
  const { values, entries, isClean } = reader.fields(entry, owner, PROFILE_KEYS);
  const hasPayload = entries.has('health.polling.url');
  if (isClean && !hasPayload) {
    if (!entries.has('health.service.url'))
      reader.refuse(entry.line, `${owner} needs health.polling.url, health.service.url or both`);
    else
      for (const [key, { line }] of entries)
        if (needsPayload(key) && !['noop', 'none'].includes(String(values.get(key))))
          reader.refuse(line, `${key} of ${owner} needs health.polling.url: add that, or remove this key`);
  }
  for (const url of ['polling', 'service'] as const) {
    const { credentials } = splitUrl(String(values.get(`health.${url}.url`) ?? ''));
    readHeaders(url, values, credentials !== null, (key, problem) =>
      reader.refuse(entries.get(key)?.line ?? entry.line, `${key} of ${owner} ${problem}`),
    );
  }
  const lifeOnly = { 'health.polling.type': 'noop', 'health.polling.format': 'none' };
  return {
    name: entry.key,
    hasPayload,
    parameters: { ...Object.fromEntries(values), ...(!hasPayload && lifeOnly) },
  };
}

function readCachegroups(reader: TreeReader, section: Entry | undefined, profiles: readonly Profile[]) {
  const byName = new Map(profiles.map((profile) => [profile.name.toLowerCase(), profile]));
  const [cacheLines, monitorLines] = [new Map<string, number>(), new Map<string, number>()];
  const groups = reader.named(section, 'cachegroup', new Map()).map((group) => {
    const owner = `cachegroup ${quoted(group.key)}`;
    const { values, entries, isClean } = reader.fields(group, owner, CACHEGROUP_KEYS, ['caches', 'monitors']);
    if (isClean && entries.has('latitude') !== entries.has('longitude'))
      reader.refuse(group.line, `${owner} needs both latitude and longitude, or neither`);
    const caches = reader.named(entries.get('caches'), 'cache', cacheLines);
    const monitors = reader.named(entries.get('monitors'), 'monitor', monitorLines);
    return {
      name: group.key,
      coordinates: { latitude: values.get('latitude') ?? 0, longitude: values.get('longitude') ?? 0 },
      caches: caches.map((entry) => readCache(reader, entry, group.key, byName)),
      monitors: monitors.map((entry) => readMonitor(reader, entry, group.key)),
    };
  });
  return {
    cacheGroups: groups.map(({ name, coordinates }) => ({ name, coordinates })),
    trafficServers: groups.flatMap(({ caches }) => caches),
    trafficMonitors: groups.flatMap(({ monitors }) => monitors),
  };
}

function readCache(
  reader: TreeReader,
  entry: Entry,
  cachegroup: string,
  profiles: ReadonlyMap<string, Profile>,
) {
  const owner = `cache ${quoted(entry.key)}`;
  const { values, isClean } = reader.fields(entry, owner, CACHE_KEYS);
  const profile = profiles.get(String(values.get('profile') ?? 'default').toLowerCase());
  // A file without profiles gets one message, instead of one for each cache.
  const problem = isClean && profiles.size > 0 ? cacheProblem(values, profile, profiles) : null;
  if (problem !== null) reader.refuse(entry.line, `${owner} ${problem}`);
  const addresses = [values.get('ip'), values.get('ip6')].filter((address) => address !== undefined);
  return {
    hostName: entry.key,
    fqdn: values.get('fqdn') ?? '',
    status: values.get('status') ?? 'REPORTED',
    cachegroup,
    profile: profile?.name ?? '',
    port: values.get('port') ?? 0,
    httpsPort: values.get('httpsPort') ?? values.get('port') ?? 0,
    type: 'EDGE',
    hashId: entry.key,
    ...(addresses.length === 0 && { followsDns: true }),
    managementAddress: values.get('managementAddress'),
    interfaces: [
      {
        name: values.get('interface') ?? 'default',
        monitor: profile?.hasPayload === true,
        maxBandwidth: values.get('maxBandwidth') ?? null,
        ipAddresses: addresses.map((address) => ({ address, serviceAddress: true })),
      },
    ],
  };
}

function cacheProblem(
  values: Fields['values'],
  profile: Profile | undefined,
  profiles: ReadonlyMap<string, Profile>,
): string | null {
  if (!['ip', 'ip6', 'fqdn'].some((key) => values.has(key))) return 'needs an ip or an fqdn';
  if (values.has('ip6') && isIPv6(String(values.get('ip'))))
    return 'has two IPv6 addresses: ip must be IPv4 if ip6 is set';
  const wanted = values.get('profile');
  if (profile === undefined) {
    if (wanted === undefined) return 'needs a profile, because there is none named default';
    const meant = closestName(
      String(wanted),
      Array.from(profiles.values(), ({ name }) => name),
    );
    return `has the unknown profile ${quoted(String(wanted))}${meant === null ? '' : `: did you mean ${meant}?`}`;
  }
  if (profile.hasPayload)
    return values.has('interface') ? null : 'needs an interface, such as eth0, whose traffic is measured';
  const unused = ['maxBandwidth', 'managementAddress'].find((key) => values.has(key));
  return unused === undefined
    ? null
    : `has a ${unused}, but profile ${quoted(profile.name)} has no health.polling.url`;
}

function readMonitor(reader: TreeReader, entry: Entry, cachegroup: string) {
  const owner = `monitor ${quoted(entry.key)}`;
  const { values, isClean } = reader.fields(entry, owner, MONITOR_KEYS);
  const host = values.get('fqdn') ?? values.get('ip');
  if (isClean && host === undefined) reader.refuse(entry.line, `${owner} needs an ip or an fqdn`);
  return {
    hostName: entry.key,
    fqdn: host ?? '',
    port: values.get('port') ?? DEFAULT_PORT,
    cachegroup,
    status: values.get('status') ?? 'ONLINE',
  };
}
