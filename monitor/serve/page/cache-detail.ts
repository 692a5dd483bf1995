import { cacheName } from '../../../common/ids.ts';
import type { NetworkInterface } from '../../../common/traffic-ops/monitoring.ts';
import type { CacheState, PollerState } from '../../health/cache-state.ts';
import type { RecentPolls } from '../../health/recent-polls.ts';
import { interfaceVitals } from '../../health/vitals.ts';
import type { Trends } from '../../history/trends.ts';
import { interfaceStatus, statusText } from '../cache-statuses.ts';
import type { Query } from '../http/query.ts';
import { json, type Reply } from '../http/reply.ts';
import { newestVitals } from '../newest-vitals.ts';
import type { CacheTableSource } from './cache-table.ts';
import { refusal } from './refusal.ts';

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
