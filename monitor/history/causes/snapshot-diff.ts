/** Describes what a snapshot changes. Time is linear in the size of the CDN, and the output is bounded. */
import { plural } from '../../../common/message-text.ts';
import type {
  CacheServer,
  DeliveryService,
  MonitoringConfig,
  MonitorServer,
  NetworkInterface,
  PollHeader,
  Profile,
} from '../../../common/snapshot/monitoring.ts';
import {
  CACHEGROUPS_PREFIX,
  HEADER_PREFIXES,
  MONITOR_PARAMETERS,
  SITE_PREFIX,
} from '../../../common/snapshot/parameters.ts';
import { MAX_LINES, oneLine, otherNames, someNames } from './texts.ts';

/** The settings of one thing, keyed by their names for people. Undefined means that it is not set. */
type Values = Readonly<Record<string, unknown>>;

/** A changed setting, and everything that has the same change. */
interface Edit {
  readonly setting: string;
  /** Such as `: 1 → 2`. */
  readonly change: string;
  readonly names: string[];
}

/** One change. Its text has only the first of the names. */
interface Line {
  readonly text: string;
  readonly names: readonly string[];
}

/** The lines of an entry that are kept for notes, such as who took the snapshot. */
const NOTE_LINES = 4;

/** Limits the lines of one kind, so that they cannot push out the other kinds. */
const MAX_LINES_PER_KIND = 5;
const MAX_VALUE_LENGTH = 60;

/** URLs may hold credentials, even in their query, so their values are never shown. */
const isSecret = (setting: string): boolean =>
  setting.endsWith('.url') ||
  [SITE_PREFIX, ...Object.values(HEADER_PREFIXES)].some((prefix) => setting.startsWith(prefix));

/**
 * Returns one line per change, with those first that are most likely to take caches down. While there is room,
 * further lines list the rest of a change's names.
 */
export function describeChanges(before: MonitoringConfig, after: MonitoringConfig): string[] {
  if (before === after) return [];
  const lines = changesOf(asConfigured(before), asConfigured(after));
  let room = MAX_LINES - NOTE_LINES - lines.length;
  let lists = lines.filter(({ names }) => otherNames(names, 1).length > 0).length;
  return lines
    .flatMap(({ text, names }) => {
      const more = otherNames(names, Math.ceil(room / Math.max(1, lists)));
      room -= more.length;
      if (more.length > 0) lists--;
      return [text, ...more];
    })
    .map((line) => oneLine(line));
}

const asConfigured = (config: MonitoringConfig): MonitoringConfig => ({
  ...config,
  // Traffic Ops omits OFFLINE caches, and another monitor's statuses make omitted ones OFFLINE: they are the same.
  caches: withoutOffline(config.caches),
  // A CDN file that lists no monitor gets a made-up entry for this one, without an address.
  monitors: new Map([...config.monitors].filter(([, { fqdn }]) => !config.isFromFile || fqdn !== '')),
});

function withoutOffline(caches: MonitoringConfig['caches']): MonitoringConfig['caches'] {
  const isOffline = ({ status }: CacheServer): boolean => status === 'OFFLINE';
  return [...caches.values()].some(isOffline)
    ? new Map([...caches].filter(([, one]) => !isOffline(one)))
    : caches;
}

function changesOf(before: MonitoringConfig, after: MonitoringConfig): Line[] {
  const users = Map.groupBy(after.caches.values(), ({ profile }) => profile as string);
  const profiles = new Map([...after.profiles].filter(([name]) => users.has(name)));
  const inProfiles = (names: readonly string[]): string => {
    const caches = names.reduce((sum, name) => sum + (users.get(name)?.length ?? 0), 0);
    return ` in ${names.length === 1 ? 'profile' : 'profiles'} ${someNames(names)} (${plural(caches, 'cache')})`;
  };
  const lost = [...before.profiles.keys()].filter((name) => users.has(name) && !profiles.has(name));
  const edited = new Map(
    [...after.caches].filter(([name, cache]) => !isSameCache(before.caches.get(name), cache)),
  );
  const parameters = (config: MonitoringConfig) => new Map([['', config]]);
  const [caches, services] = [named('cache'), named('delivery service')];
  return [
    ...linesOf(editsOf(before.profiles, profiles, thresholdsOf), inProfiles),
    ...linesOf(
      editsOf(before.caches, edited, ({ status }) => ({ status })),
      caches,
    ),
    ...membership('cache', before.caches, after.caches, 'removed or set OFFLINE'),
    ...(lost.length === 0 ? [] : [{ text: `all parameters removed${inProfiles(lost)}`, names: lost }]),
    ...linesOf(editsOf(before.profiles, profiles, profileValues), inProfiles),
    ...linesOf(editsOf(before.caches, edited, cacheValues), caches),
    ...linesOf(editsOf(parameters(before), parameters(after), monitorParameters), () => ''),
    ...linesOf(editsOf(before.deliveryServices, after.deliveryServices, serviceValues), services),
    ...membership('delivery service', before.deliveryServices, after.deliveryServices),
    ...membership('monitor', before.monitors, after.monitors),
    ...linesOf(editsOf(before.monitors, after.monitors, monitorValues), named('monitor')),
    ...linesOf(reassignments(before, after), caches),
    ...linesOf(
      editsOf(before.topologies, after.topologies, (nodes) => ({ cachegroups: listText(nodes) })),
      (names) => ` in topology ${someNames(names)}`,
    ),
    ...linesOf(
      editsOf(before.cachegroups, after.cachegroups, (at) => ({
        position: `${at.latitude}, ${at.longitude}`,
      })),
      named('cachegroup'),
    ),
  ];
}

const named =
  (noun: string) =>
  (names: readonly string[]): string =>
    names.length === 1
      ? ` for ${noun} ${names[0]}`
      : ` for ${plural(names.length, noun)}: ${someNames(names)}`;

function membership(
  noun: string,
  before: ReadonlyMap<string, unknown>,
  after: ReadonlyMap<string, unknown>,
  removed = 'removed',
): Line[] {
  const line = (verb: string, from: typeof before, other: typeof before): Line[] => {
    const names = [...from.keys()].filter((name) => !other.has(name));
    return names.length === 0
      ? []
      : [{ text: `${plural(names.length, noun)} ${verb}: ${someNames(names)}`, names }];
  };
  return [...line(removed, before, after), ...line('added', after, before)];
}

/** Compares the things that are in both maps. */
function editsOf<Thing>(
  before: ReadonlyMap<string, Thing>,
  after: ReadonlyMap<string, Thing>,
  valuesOf: (thing: Thing) => Values,
): Edit[] {
  const edits = new Map<string, Edit>();
  for (const [name, thing] of after) {
    const old = before.get(name);
    if (old === undefined || old === thing) continue;
    const [was, is] = [valuesOf(old), valuesOf(thing)];
    for (const setting of Object.keys({ ...was, ...is })) {
      if (was[setting] === is[setting]) continue;
      const change = changeText(setting, was[setting], is[setting]);
      edits
        .getOrInsertComputed(setting + change, (): Edit => ({ setting, change, names: [] }))
        .names.push(name);
    }
  }
  return [...edits.values()];
}

function changeText(setting: string, was: unknown, is: unknown): string {
  const [from, to] = [was, is].map((value) => String(value ?? 'none'));
  if (!isSecret(setting) && `${from}${to}`.length <= 2 * MAX_VALUE_LENGTH) return `: ${from} → ${to}`;
  return was === undefined ? ' added' : is === undefined ? ' removed' : ' changed';
}

/** Lists the edits that affect the most things, and sums up the rest in one line. */
function linesOf(edits: readonly Edit[], where: (names: readonly string[]) => string): Line[] {
  const sorted = edits.toSorted((a, b) => b.names.length - a.names.length);
  const shown = sorted.length > MAX_LINES_PER_KIND ? sorted.slice(0, MAX_LINES_PER_KIND - 1) : sorted;
  const lines = shown.map(({ setting, change, names }) => ({ text: setting + change + where(names), names }));
  const rest = sorted.slice(shown.length);
  if (rest.length === 0) return lines;
  const settings = [...new Set(rest.map(({ setting }) => setting))];
  const names = [...new Set(rest.flatMap((edit) => edit.names))];
  return [...lines, { text: `${someNames(settings)} changed${where(names)}`, names }];
}

const listText = (items: readonly string[]): string | undefined => items.toSorted().join(', ') || undefined;

const thresholdsOf = ({ thresholds }: Profile): Values =>
  Object.fromEntries(
    thresholds.map(({ stat, comparator, value }) => [`threshold ${stat}`, comparator + value]),
  );

const headerValues = (prefix: string, headers: readonly PollHeader[] = []): Values =>
  Object.fromEntries(headers.map(({ name, value }) => [prefix + name, value]));

const profileValues = (profile: Profile): Values => ({
  'health.polling.url': profile.pollingUrl || undefined,
  'credentials of health.polling.url': profile.pollingAuthorization,
  'health.service.url': profile.service?.url,
  'health.service.host': profile.service?.host,
  'health.service.status': profile.service?.statuses?.join(', '),
  'health.service.body': profile.service?.body,
  'credentials of health.service.url': profile.service?.authorization,
  ...headerValues(HEADER_PREFIXES.polling, profile.pollingHeaders),
  ...headerValues(HEADER_PREFIXES.service, profile.service?.headers),
  'health.polling.format': profile.pollingFormat || undefined,
  'health.polling.type': profile.pollingType || undefined,
  'health.connection.timeout': profile.connectionTimeoutMs || undefined,
  'history.count': profile.historyCount || undefined,
  ...Object.fromEntries(
    Object.entries(profile.protection ?? {}).map(([name, value]) => [
      name,
      typeof value === 'string' ? value : JSON.stringify(value),
    ]),
  ),
});

/** Most caches are unchanged, and this is much quicker than comparing their `cacheValues`. */
function isSameCache(was: CacheServer | undefined, is: CacheServer): boolean {
  if (was === is) return true;
  const keys = Object.keys(is) as (keyof CacheServer)[];
  return (
    keys.every((key) => typeof is[key] === 'object' || is[key] === was?.[key]) &&
    is.managementAddress === was?.managementAddress &&
    JSON.stringify(is.interfaces) === JSON.stringify(was?.interfaces)
  );
}

function cacheValues(cache: CacheServer): Values {
  const { profile, cachegroup, type, fqdn, port, httpsPort, interfaces, managementAddress } = cache;
  const each = (texts: (one: NetworkInterface) => string[]) => listText(interfaces.flatMap(texts));
  return {
    profile,
    cachegroup,
    type,
    'host name': fqdn,
    port,
    'HTTPS port': httpsPort || undefined,
    'service addresses': each(({ addresses }) =>
      addresses.flatMap(({ address, serviceAddress }) => (serviceAddress ? [address] : [])),
    ),
    'management address': managementAddress,
    'monitored interfaces': each(({ name, monitor }) => (monitor ? [name] : [])),
    maxBandwidth: each(({ name, maxBandwidth }) => (maxBandwidth ? [`${name} ${maxBandwidth} kbps`] : [])),
  };
}

/** Returns only the parameters that monitors read. The others are not ours to show. */
function monitorParameters({ parameters }: MonitoringConfig): Values {
  const isRead = (name: string): boolean =>
    MONITOR_PARAMETERS.some((known) => known === name) ||
    [CACHEGROUPS_PREFIX, SITE_PREFIX].some((prefix) => name.startsWith(prefix));
  return Object.fromEntries([...parameters].filter(([name]) => isRead(name)));
}

const serviceValues = (service: DeliveryService): Values => ({
  'threshold total kbps': service.totalKbpsThreshold || undefined,
  'threshold total tps': service.totalTpsThreshold || undefined,
  status: service.status || undefined,
  type: service.type || undefined,
  topology: service.topology || undefined,
  'host regexes': listText(service.hostRegexes),
});

const monitorValues = ({ status, cachegroup, fqdn, port, ip, ip6 }: MonitorServer): Values => ({
  status,
  cachegroup,
  'host name': fqdn,
  port,
  addresses: listText([ip, ip6].filter((address) => address !== '')),
});

/** Many caches share one long list of delivery services, so each pair of lists is compared once. */
function reassignments(before: MonitoringConfig, after: MonitoringConfig): Edit[] {
  type List = readonly string[];
  const compared = new Map<List, Map<List, boolean>>();
  const isSame = (was: List, is: List): boolean =>
    was.length === is.length &&
    (was.every((id, index) => id === is[index]) || listText(was) === listText(is));
  const names: string[] = [];
  for (const { name, deliveryServices: is } of after.caches.values()) {
    const was = before.caches.get(name)?.deliveryServices ?? is;
    const known = compared.getOrInsertComputed(was, () => new Map<List, boolean>());
    if (!known.getOrInsertComputed(is, () => isSame(was, is))) names.push(name);
  }
  return names.length === 0 ? [] : [{ setting: 'assigned delivery services', change: ' changed', names }];
}
