import { cacheName, type DeliveryServiceId } from '../../../common/ids.ts';
import type { NetworkInterface } from '../../../common/traffic-ops/monitoring.ts';
import { STEP_ITEMS } from '../../../common/work.ts';
import type { CacheState, PollerState } from '../../health/cache-state.ts';
import type { RecentPolls } from '../../health/recent-polls.ts';
import { interfaceVitals } from '../../health/vitals.ts';
import type { Trends } from '../../history/trends.ts';
import type { Since } from '../../peers/combined-states.ts';
import { interfaceStatus, newestVitals, statusText } from '../cache-statuses.ts';
import { arrayParts, batchedArrayParts } from '../http/pieces.ts';
import { json, type Reply, refusal } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import { upFromOf } from '../lost-paths.ts';

/** Columns of `/api/caches`, in their order. */
export const cacheTableFields = [
  'name',
  'cachegroup',
  'type',
  'status',
  'state',
  'own',
  'sinceMs',
  'isLonger',
  'ipv4',
  'ipv6',
  'loadAverage',
  'kbps',
  'capacityKbps',
  'connections',
  'healthMs',
  'lastPollMs',
  'reason',
  'upFrom',
] as const;

/** The state that routers get. `unknown`: no monitor has polled the cache yet, or it is OFFLINE. */
export type TableState = 'available' | 'down' | 'unknown';

export interface CacheTableSource {
  readonly caches: readonly CacheState[];
  /** As routers get it. */
  readonly isAvailable: (state: CacheState) => boolean;
  /** Since when routers get this verdict; null: there is none yet. */
  readonly sinceOf: (state: CacheState) => Since | null;
  /** Whether this monitor and its peers disagree about the cache; absent: never. */
  readonly isDisputed?: (state: CacheState) => boolean;
  readonly capacityKbps: (state: CacheState) => number;
  /** Outgoing traffic that other monitors report for the cache; null: they report none. */
  readonly kbpsElsewhere: (state: CacheState) => number | null;
}

/**
 * `/api/caches`: a row for every cache of the config, sorted by name. Not in Go, never gated. Rows are
 * arrays, with the cachegroup as an index into a list. So 5,000 caches take half a megabyte, and a browser
 * reads them in milliseconds.
 */
export function* cacheTableParts(source: CacheTableSource): Generator<string> {
  const { caches, isAvailable, sinceOf, isDisputed, capacityKbps, kbpsElsewhere } = source;
  const disputed: string[] = [];
  const cachegroups = new Map<string, number>();
  // A new snapshot may move a cache while the rows are made.
  const places: (number | undefined)[] = [];
  for (const { subject } of caches) {
    const { cachegroup } = subject.server;
    if (!cachegroups.has(cachegroup)) cachegroups.set(cachegroup, cachegroups.size);
    if (places.push(cachegroups.get(cachegroup)) % STEP_ITEMS === 0) yield '';
  }
  yield `{"fields":${JSON.stringify(cacheTableFields)},"cachegroups":${JSON.stringify([...cachegroups.keys()])},"rows":`;
  yield* batchedArrayParts(caches, (state, index) => {
    const { subject, health, verdict } = state;
    const vitals = newestVitals(state);
    const since = sinceOf(state);
    if (isDisputed?.(state)) disputed.push(subject.name);
    return [
      subject.name,
      places[index],
      subject.server.type,
      subject.server.status,
      tableState(state, isAvailable(state)),
      // The verdict of this monitor without its peers; null: there is none yet.
      verdict?.isAvailable ?? null,
      since?.timeMs ?? null,
      since?.isLonger ?? false,
      // null: it has no such address.
      subject.hasIpv4 ? (verdict?.ipv4Available ?? false) : null,
      subject.hasIpv6 ? (verdict?.ipv6Available ?? false) : null,
      vitals?.loadAverage ?? null,
      state.isDirect ? (vitals?.kbpsOut ?? null) : kbpsElsewhere(state),
      capacityKbps(state),
      vitals === null ? null : state.connections,
      Math.round(health.goodDurationMs),
      state.lastPollMs,
      statusText(state),
      // The group that reaches the cache while its own group cannot; null: that is not so.
      upFromOf(state),
    ];
  });
  yield `,"disputed":${JSON.stringify(disputed)}}`;
}

export const cacheTable = (source: CacheTableSource): string => [...cacheTableParts(source)].join('');

function tableState({ verdict }: CacheState, isAvailable: boolean): TableState {
  if (isAvailable) return 'available';
  return verdict === null ? 'unknown' : 'down';
}

/**
 * `/api/cache-index`: full host name, addresses and delivery services of each cache, for the search. It changes
 * only with the snapshot. Many caches have the same delivery services, so `services` is an index into
 * `serviceLists`.
 */
export function* cacheIndexParts(caches: readonly CacheState[]): Generator<string> {
  const lists = new Map<readonly DeliveryServiceId[], number>();
  yield '{"caches":';
  yield* arrayParts(caches, ({ subject: { name, server, deliveryServices } }) => {
    if (!lists.has(deliveryServices)) lists.set(deliveryServices, lists.size);
    const addresses = server.interfaces.flatMap((each) => each.addresses.map(({ address }) => address));
    return { name, fqdn: server.fqdn, addresses, services: lists.get(deliveryServices) };
  });
  yield ',"serviceLists":';
  yield* arrayParts(lists.keys(), (list) => list);
  yield '}';
}

/** `/api/cache?name=NAME`: all that is known about one cache. Not in Go, never gated. */
export function cacheDetail(query: Query, source: CacheTableSource): Reply {
  const name = query.get('name')?.[0];
  if (name === undefined) return refusal(400, 'name the cache: /api/cache?name=NAME');
  const state = source.caches.find(({ subject }) => subject.name === name);
  if (state === undefined) return refusal(404, `no cache is called "${name}"`);
  const { subject, health, stat, verdict } = state;
  const { server } = subject;
  const vitals = newestVitals(state);
  return json(
    JSON.stringify({
      name: subject.name,
      fqdn: server.fqdn,
      port: server.port,
      cachegroup: server.cachegroup,
      profile: server.profile,
      type: server.type,
      status: server.status,
      deliveryServices: subject.deliveryServices,
      // The combined verdict, as routers get it. `own` is that of this monitor.
      isAvailable: source.isAvailable(state) || (verdict === null ? null : false),
      since: source.sinceOf(state),
      own:
        verdict === null
          ? null
          : {
              isAvailable: verdict.isAvailable,
              ipv4Available: verdict.ipv4Available,
              ipv6Available: verdict.ipv6Available,
              reason: statusText(state),
              poller: state.judgedBy,
              timeMs: state.lastPollMs,
              // The monitor that reported the verdict; null: it comes from this monitor's polls, or from the
              // config.
              from: state.source?.kind === 'received' ? state.source.from : null,
              receivedMs: state.source?.kind === 'received' ? state.source.receivedMs : null,
            },
      isPolledHere: state.isDirect,
      hasIpv4: subject.hasIpv4,
      hasIpv6: subject.hasIpv6,
      loadAverage: vitals?.loadAverage ?? null,
      kbps: state.isDirect ? (vitals?.kbpsOut ?? null) : source.kbpsElsewhere(state),
      capacityKbps: source.capacityKbps(state),
      connections: vitals === null ? null : state.connections,
      health: pollerDetail(health),
      stat: pollerDetail(stat),
      thresholds: [...subject.computedThresholds, ...subject.rawThresholds],
      interfaces: server.interfaces.map((each) => interfaceDetail(each, state)),
    }),
  );
}

/**
 * `/api/cache-history?cache=NAME`: the latest health polls of a cache, and its trend of the last hours. Both
 * have the oldest first. Not in Go, never gated.
 */
export function cacheHistory(query: Query, recent: RecentPolls, trends?: Trends): Reply {
  const name = query.get('cache')?.[0];
  if (name === undefined) return refusal(400, 'name the cache: /api/cache-history?cache=NAME');
  const trend =
    trends === undefined ? undefined : { stepMs: trends.cacheStepMs, points: trends.ofCache(name) };
  return json(JSON.stringify({ cache: name, polls: recent.of(cacheName(name)), trend }));
}

const pollerDetail = ({ last, spanMs, goodDurationMs, goodPolls }: PollerState) => ({
  lastMs: last?.endMs ?? null,
  error: last?.error ?? null,
  spanMs: Math.round(spanMs),
  goodDurationMs: Math.round(goodDurationMs),
  goodPolls,
});

function interfaceDetail(networkInterface: NetworkInterface, state: CacheState) {
  const { name, monitor, maxBandwidth, addresses } = networkInterface;
  const { vitals } = state.health;
  const { status, available, bandwidth_kbps } = interfaceStatus(networkInterface, state);
  return {
    name,
    isMonitored: monitor,
    status,
    isAvailable: available,
    kbps: newestVitals(state) === null ? null : bandwidth_kbps,
    speedKbps: vitals === null ? null : (interfaceVitals(vitals, name)?.maxKbps ?? null),
    maxBandwidthKbps: maxBandwidth,
    addresses: addresses.map(({ address, serviceAddress }) => ({ address, isService: serviceAddress })),
  };
}
