/** `/api/targets`: the caches in the format of Prometheus's HTTP service discovery. */
import { planProbes } from '../../common/snapshot/cache-probes.ts';
import { urlHost } from '../../common/snapshot/health-url.ts';
import type { CacheServer, Profile } from '../../common/snapshot/monitoring.ts';
import { findServiceAddresses } from '../../common/snapshot/service-addresses.ts';
import type { CacheView } from '../peers/cache-view.ts';
import { CACHE_FILTERS, cacheFilter, type TableState, tableState } from './cache-filter.ts';
import type { Route } from './http/app.ts';
import { arrayParts, coalesced } from './http/pieces.ts';
import { json, textError, unavailable } from './http/reply.ts';
import { quoted } from './http/url.ts';
import { refusalOf } from './refusal.ts';
import type { Served } from './served.ts';

const PARAMETERS = [...CACHE_FILTERS, 'port'];

/** Prometheus keeps its last list if a request fails, so a monitor without verdicts must not send an empty one. */
export const targetsRoute = (served: Served): Route => ({
  path: '/api/targets',
  parameters: PARAMETERS,
  answer: ({ query, ignored: [unknown] = [] }) => {
    if (unknown !== undefined)
      return textError(
        400,
        `unknown parameter ${quoted(unknown)}; the parameters are ${PARAMETERS.join(', ')}`,
      );
    const port = query.get('port')?.join(',');
    if (port !== undefined && !(/^[1-9]\d{0,4}$/.test(port) && Number(port) <= 65_535))
      return textError(400, `port is ${quoted(port)}: must be a number from 1 to 65535`);
    const { views, combined, snapshot } = served;
    const stateOf = (cache: CacheView): TableState =>
      tableState(cache, combined.get(cache.monitored.name)?.isAvailable ?? false);
    const passes = cacheFilter(query, stateOf);
    if (typeof passes === 'string') return textError(400, passes);
    const refusal = refusalOf(served);
    if (refusal !== null) return unavailable(refusal.reason);
    const [current, caches] = [snapshot(), views.configured];
    const groups = function* () {
      for (const cache of caches) {
        const { server } = cache.monitored;
        const target = passes(cache)
          ? targetOf(server, current?.monitoring.profiles.get(server.profile), port)
          : null;
        if (target === null) continue;
        const labels = {
          cdn: current?.cdn ?? '',
          cachegroup: server.cachegroup,
          cache: server.name,
          // Prometheus drops these after relabeling, so a new state starts no new series.
          __meta_tm_state: stateOf(cache),
          __meta_tm_status: server.status,
          __meta_tm_profile: server.profile,
        };
        yield { targets: [target], labels };
      }
    };
    return json({ pieces: coalesced(arrayParts(groups(), (group) => group)) });
  },
});

/** Returns `address:port`, or null for a cache without an address. Both default to those that are polled. */
function targetOf(
  server: CacheServer,
  profile: Profile | undefined,
  port: string | undefined,
): string | null {
  const { ipv4, ipv6 } = findServiceAddresses(server);
  const address = server.managementAddress ?? ipv4 ?? ipv6;
  if (address === null) return null;
  if (port !== undefined) return `${urlHost(address)}:${port}`;
  const probes = planProbes(server, profile, 'both');
  const probe = typeof probes === 'string' ? undefined : probes[0];
  const url = URL.parse((probe?.kind === 'http' ? probe.url : probe?.service?.url) ?? '');
  if (url === null) return `${urlHost(address)}:${server.port || 80}`;
  // A URL with the cache's address in its path or query is that of a proxy.
  const isOwnHost = probe?.kind === 'http' && !profile?.pollingUrl.includes('${hostname}');
  return `${isOwnHost ? url.hostname : urlHost(address)}:${url.port || (url.protocol === 'https:' ? 443 : 80)}`;
}
