import {
  cachegroupName,
  cacheName,
  cdnName,
  type DeliveryServiceId,
  deliveryServiceId,
  groupName,
  profileName,
} from '../../common/ids.ts';
import type {
  CacheServer,
  MonitoringConfig,
  NetworkInterface,
  Profile,
  Snapshot,
} from '../../common/snapshot/monitoring.ts';
import type { PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import { GzippedDocument } from '../../common/traffic-ops/gzipped-document.ts';
import { parseMonitorSettings } from '../config/monitor-settings.ts';
import { parseOpsSettings } from '../config/ops-settings.ts';
import type { MonitorSettings, OpsSettings, Settings } from '../config/settings.ts';
import { hasOwnVerdict } from '../health/cache-state.ts';
import { HEALTHY } from '../health/cause.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import { judge } from '../health/verdict.ts';
import { NO_STATS } from '../parse/payload-stats.ts';
import type { Sample } from '../parse/sample.ts';
import { planHealth } from '../pipeline/cache-plan.ts';
import { type DeciderKind, TestStates } from './test-states.ts';

const ASTATS_URL = 'http://${hostname}/_astats?application=&inf.name=${interface_name}';

/** An interface whose addresses are all service addresses. */
export const networkInterface = (
  addresses: readonly string[],
  changes: Partial<NetworkInterface> = {},
): NetworkInterface => ({
  name: 'bond0',
  monitor: true,
  maxBandwidth: null,
  mtu: 1500,
  addresses: addresses.map((address) => ({ address, gateway: null, serviceAddress: true })),
  ...changes,
});

/** A REPORTED edge at 192.0.2.1, port 80. */
export const cacheServer = (name: string, changes: Partial<CacheServer> = {}): CacheServer => ({
  name: cacheName(name),
  fqdn: `${name}.cdn.test`,
  status: 'REPORTED',
  cachegroup: cachegroupName('cg-1'),
  profile: profileName('EDGE1'),
  port: 80,
  httpsPort: 0,
  type: 'EDGE',
  hashId: name,
  deliveryServices: [],
  interfaces: [networkInterface(['192.0.2.1/24'])],
  ...changes,
});

export const profile = (changes: Partial<Profile> = {}): Profile => ({
  name: profileName('EDGE1'),
  type: 'ATS_PROFILE',
  pollingUrl: ASTATS_URL,
  pollingFormat: '',
  pollingType: '',
  connectionTimeoutMs: 2000,
  historyCount: 30,
  thresholds: [],
  ...changes,
});

export interface ConfigParts {
  readonly caches?: readonly CacheServer[];
  readonly profiles?: readonly Profile[];
  readonly deliveryServices?: readonly string[];
  readonly parameters?: Readonly<Record<string, number | string | boolean>>;
}

export function monitoringConfig({
  caches = [],
  profiles = [profile()],
  deliveryServices = [],
  parameters = {},
}: ConfigParts): MonitoringConfig {
  return {
    caches: new Map(caches.map((cache) => [cache.name, cache])),
    monitors: new Map(),
    cachegroups: new Map(),
    profiles: new Map(profiles.map((each) => [each.name, each])),
    deliveryServices: new Map(deliveryServices.map((id) => [deliveryServiceId(id), deliveryService(id)])),
    topologies: new Map(),
    parameters: new Map(Object.entries(parameters)),
  };
}

const deliveryService = (id: string) => ({
  xmlId: deliveryServiceId(id) satisfies DeliveryServiceId,
  type: 'HTTP',
  topology: '',
  hostRegexes: [`.*\\.${id}\\..*`],
  totalTpsThreshold: 0,
  totalKbpsThreshold: 0,
  status: 'REPORTED',
});

export const snapshotOf = (parts: ConfigParts): Snapshot => ({
  cdn: cdnName('test-cdn'),
  monitoring: monitoringConfig(parts),
  crConfig: {
    document: new GzippedDocument(Buffer.from('{"stats":{"date":1}}')),
    stats: { date: 1 },
    caches: new Map(),
  },
  source: 'traffic-ops',
});

/** States as a monitor holds them, before the first poll. */
export function statesOf(
  parts: ConfigParts,
  protocol: PollingProtocol = 'both',
  kind: DeciderKind = 'legacy',
): TestStates {
  const states = new TestStates(kind);
  states.apply(
    planHealth(snapshotOf(parts), { cachePollingProtocol: protocol, statPolling: false }).health,
    0,
  );
  return states;
}

/** The same with groups, where `receive` takes the verdicts of other monitors. */
export const groupStatesOf = (parts: ConfigParts): TestStates => statesOf(parts, 'both', 'groups');

/** A good answer with one interface `bond0`. */
export const sample = (changes: Partial<Sample> = {}, bytesOut = 0n): Sample => ({
  loadAverages: [0.3, 0.2, 0.1],
  interfaces: new Map([['bond0', { speedMbps: 10_000, bytesIn: 0n, bytesOut }]]),
  notAvailable: false,
  timestampMs: null,
  refreshMs: 0,
  stats: NO_STATS,
  ...changes,
});

/** A good poll over IPv4 that took 5 ms. The cache has sent `bytesOut` more than a terabyte. */
export function recordGood(states: TestStates, cache: string, endMs: number, bytesOut = 0n): void {
  const outcome = { kind: 'sample', sample: sample({}, 10n ** 12n + bytesOut) } as const;
  states.record(pollOf(cache, endMs, outcome));
}

export function recordError(states: TestStates, cache: string, endMs: number, reason: string): void {
  const outcome = { kind: 'error', reason } as const;
  states.record(pollOf(cache, endMs, outcome));
}

/** Records that this monitor has lost its path over IPv4, while `group` sees the cache healthy. */
export function recordPathLost(states: TestStates, cache: string, endMs: number, group: string): void {
  const name = cacheName(cache);
  const failure = { kind: 'error', reason: 'connection refused' } as const;
  const state = states.get(name);
  if (state === undefined) throw new Error(`no cache is called "${cache}"`);
  if (!hasOwnVerdict(state)) for (const ms of [endMs - 1, endMs]) recordGood(states, cache, ms);
  const second = { upFrom: groupName(group), failing: ['emea'], answer: { by: group, cause: HEALTHY } };
  states.receive(name, {
    verdict: judge(state.monitored, 'ipv4', { ...failure, second }, state.verdict, 'both'),
    upFrom: { ...state.upFrom, ipv4: second.upFrom },
    ...{ from: group, lastPollMs: endMs, receivedMs: endMs },
  });
}

const pollOf = (cache: string, endMs: number, outcome: ParsedPoll['outcome']): ParsedPoll => ({
  cache: cacheName(cache),
  poller: 'health',
  family: 'ipv4',
  endMs,
  monotonicMs: endMs,
  durationMs: 5,
  outcome,
});

/** Settings from files that have only what is required, with these changes. */
export function settings(ops: Partial<OpsSettings> = {}, monitor: Partial<MonitorSettings> = {}): Settings {
  const required = '{"url":"http://127.0.0.1:1"}';
  return {
    monitor: { ...parseMonitorSettings('{}', 'traffic_monitor.cfg'), ...monitor },
    ops: { ...parseOpsSettings(required, 'traffic_ops.cfg'), ...ops },
  };
}
