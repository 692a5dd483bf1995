/**
 * The names of all parameters that this project reads from Traffic Ops. Readers cannot look up other names,
 * because their types come from these lists; code that searches by a prefix takes the prefix from here. A test
 * compares the lists with docs/reference/profile-parameters.md.
 */

/** Parameters of the monitors' profile, config file `rascal-config.txt`. */
export const MONITOR_PARAMETERS = [
  'heartbeat.polling.interval',
  'health.polling.interval',
  'peers.polling.interval',
  'tm.polling.interval',
  'health.polling.keepalive',
  'stat.polling.keepalive',
  'peer.polling.keepalive',
  'health.min.available.percent',
] as const;

/** Prefix of the monitor parameters that list cachegroups. The name of a monitor group or a site follows. */
export const CACHEGROUPS_PREFIX = 'distributed_polling.cachegroups.';

/** Prefix of the monitor parameters that list a site's URLs. The site's name follows. */
export const SITE_PREFIX = 'distributed_polling.site.';

/** Prefix of threshold parameters. A statistic's name follows. */
export const THRESHOLD_PREFIX = 'health.threshold.';

/** Prefixes of the parameters that add a request header for each URL. The header's name follows. */
export const HEADER_PREFIXES = {
  polling: 'health.polling.header.',
  service: 'health.service.header.',
} as const;

/** The parameters of the caches' profiles that docs/concepts/protections.md explains. */
export const PROTECTION_PARAMETERS = [
  'health.min.available.percent',
  'health.fall',
  'health.rise',
  'health.hold.max.ms',
  'health.errors.max.percent',
] as const;

export interface Range {
  readonly min: number;
  readonly max: number;
  readonly isWhole: boolean;
}

const PERCENT: Range = { min: 0, max: 100, isWhole: false };
const POLLS: Range = { min: 1, max: 100, isWhole: true };

export const PROTECTION_RANGES: Readonly<Record<ProtectionParameter, Range>> = {
  'health.min.available.percent': PERCENT,
  'health.fall': POLLS,
  'health.rise': POLLS,
  // The status gives the end of a hold without a date, so it must be well below twelve hours away.
  'health.hold.max.ms': { min: 0, max: 6 * 3_600_000, isWhole: true },
  'health.errors.max.percent': PERCENT,
};

/** The statistics that a monitor measures with every health poll. */
export const MEASURED_STATS = [
  'kbps',
  'bandwidth',
  'maxKbps',
  'availableBandwidthInKbps',
  'availableBandwidthInMbps',
  'gbps',
  'loadavg',
  'loadavg5',
  'loadavg15',
  'queryTime',
  'serviceTime',
] as const;

/** Returns true for the times of a poll, which depend on the network as much as on the cache. */
export const isTimeStat = (stat: string): boolean => stat === 'queryTime' || stat === 'serviceTime';

/** Parameters of the caches' profiles, config file `rascal.properties`. */
export const CACHE_PARAMETERS = [
  'health.polling.url',
  'health.polling.format',
  'health.polling.type',
  'health.service.url',
  'health.service.host',
  'health.service.status',
  'health.service.body',
  'health.connection.timeout',
  'history.count',
  ...PROTECTION_PARAMETERS,
] as const;

/** The values of a profile in a CDN file that leaves them out. With Traffic Ops each is 1, as for Go monitors. */
export const FILE_DEFAULTS = { 'health.fall': 3, 'health.rise': 2, 'history.count': 5 } as const;

export type MonitorParameter = (typeof MONITOR_PARAMETERS)[number];
export type CacheParameter = (typeof CACHE_PARAMETERS)[number];
export type ProtectionParameter = (typeof PROTECTION_PARAMETERS)[number];
export type ParameterValue = number | string | boolean;

/** All parameters of the monitors' profile, including unused ones. */
export interface MonitorParameters extends Iterable<readonly [name: string, value: ParameterValue]> {
  get(name: MonitorParameter): ParameterValue | undefined;
}
