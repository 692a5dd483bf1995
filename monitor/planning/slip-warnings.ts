/** Finds values in Traffic Ops that are valid, but probably not what their author meant. */

import { counted } from '../../common/message-text.ts';
import type { MonitoringConfig, Profile } from '../../common/snapshot/monitoring.ts';
import { isTimeStat, type MonitorParameter } from '../../common/snapshot/parameters.ts';
import { inProfile, type Warning } from '../../common/snapshot/warning.ts';
import { protectionOf } from '../health/protection.ts';

/** Returns a warning for each slip. */
export function slipWarnings(config: MonitoringConfig): readonly Warning[] {
  const cdnMinimum = Number(config.parameters.get('health.min.available.percent'));
  const ofMonitors = [
    ...INTERVALS.map((name) => inSeconds(name, Number(config.parameters.get(name)), MAX_SECONDS)),
    asFraction('health.min.available.percent', cdnMinimum),
  ];
  const ofCaches = [...config.profiles.values()].flatMap((profile) =>
    [...placeholderSlips(profile), ...unitSlips(profile, config)].flatMap((slip) =>
      slip === null ? [] : inProfile(profile.name, slip),
    ),
  );
  return [
    ...ofMonitors.flatMap((slip) => (slip === null ? [] : `the monitors' profile: ${slip}`)),
    ...ofCaches,
    ...maxBandwidthSlips(config),
  ];
}

/** `tm.polling.interval` has a minimum instead: a CDN file is refused, and `FeedReport` warns. */
const INTERVALS: readonly MonitorParameter[] = [
  'heartbeat.polling.interval',
  'health.polling.interval',
  'peers.polling.interval',
];

/** An interval or a timeout of up to this many ms is more likely a number of seconds. */
const MAX_SECONDS = 120;
/** The same for `queryTime` and `serviceTime`, where 20 ms can be meant for a nearby cache. */
const MAX_QUERY_SECONDS = 15;
/** The same for a hold, which may be meant to last an hour. */
const MAX_HOLD_SECONDS = 3600;

/** A limit in kbit/s of up to this much is more likely in Mbit/s, and one from `MIN_BITS` up in bit/s. */
const MAX_MEGABITS = 10_000;
const MIN_BITS = 1e9;

/** The ways in which people write a variable: `${name}`, `$name`, `$(name)`, `{name}` and `{{name}}`. */
const PLACEHOLDER = /\$\{[^}/]*\}?|\$\(?[a-z_]\w*\)?|\{+\s*[a-z_.]+\s*\}+\$?/gi;
const KNOWN_PLACEHOLDERS: readonly string[] = ['${hostname}', '${interface_name}'];

function placeholderSlips({ pollingUrl, service }: Profile): string[] {
  const urls = { 'health.polling.url': pollingUrl, 'health.service.url': service?.url ?? '' };
  return Object.entries(urls).flatMap(([name, url]) => {
    const unknown = (url.match(PLACEHOLDER) ?? []).filter((one) => !KNOWN_PLACEHOLDERS.includes(one));
    if (unknown.length === 0) return [];
    return `${name} has the unknown placeholder ${unknown.slice(0, 3).join(' and ')}, which is sent as it is; the only ones are ${KNOWN_PLACEHOLDERS.join(' and ')}`;
  });
}

function unitSlips(profile: Profile, config: MonitoringConfig): (string | null)[] {
  const { minPercent = 0, maxErrorPercent = 0, maxHoldMs = 0 } = protectionOf(profile, config, false) ?? {};
  return [
    inSeconds('health.connection.timeout', profile.connectionTimeoutMs, MAX_SECONDS),
    inSeconds('health.hold.max.ms', maxHoldMs, MAX_HOLD_SECONDS),
    asFraction('health.min.available.percent', minPercent),
    asFraction('health.errors.max.percent', maxErrorPercent),
    ...profile.thresholds.map(({ stat, value }) => thresholdSlip(stat, value)),
  ];
}

function thresholdSlip(stat: string, value: number): string | null {
  const name = `health.threshold.${stat}`;
  if (isTimeStat(stat)) return inSeconds(name, value, MAX_QUERY_SECONDS);
  const unit = BANDWIDTH_UNITS.get(stat);
  if (unit === undefined || !Number.isFinite(value) || !isOddBandwidth(value * unit.kbps)) return null;
  return `${name} means ${bandwidthText(value * unit.kbps)}, because its unit is ${unit.name}; check the unit`;
}

const KBPS = { name: 'kbit/s', kbps: 1 };

const BANDWIDTH_UNITS = new Map([
  ['kbps', KBPS],
  ['bandwidth', KBPS],
  ['availableBandwidthInKbps', KBPS],
  ['availableBandwidthInMbps', { name: 'Mbit/s', kbps: 1e3 }],
  ['gbps', { name: 'Gbit/s', kbps: 1e6 }],
]);

const isOddBandwidth = (kbps: number): boolean => kbps > 0 && (kbps <= MAX_MEGABITS || kbps >= MIN_BITS);

const bandwidthText = (kbps: number): string =>
  kbps >= MIN_BITS ? `${kbps / 1e9} Tbit/s` : `${kbps / 1e3} Mbit/s`;

function maxBandwidthSlips({ caches }: MonitoringConfig): string[] {
  const odd = [...caches.values()].flatMap(({ name, interfaces }) => {
    const kbps = interfaces.find(({ monitor, maxBandwidth }) => monitor && isOddBandwidth(maxBandwidth ?? 0));
    return kbps?.maxBandwidth ? { name, kbps: kbps.maxBandwidth } : [];
  });
  const [first] = odd;
  if (first === undefined) return [];
  return [
    `maxBandwidth of ${counted(odd.map(({ name }) => name))} means limits such as ${bandwidthText(first.kbps)}, because its unit is kbit/s; check the unit`,
  ];
}

const inSeconds = (name: string, ms: number, maxSeconds: number): string | null =>
  ms > 0 && ms <= maxSeconds
    ? `${name} means ${ms} milliseconds; for ${ms} seconds, write ${Math.round(ms * 1000)}`
    : null;

const asFraction = (name: string, percent: number): string | null =>
  percent > 0 && percent < 1
    ? `${name} means ${percent} %; for ${Number((percent * 100).toPrecision(6))} %, write that number`
    : null;
