/** `/api/cache-health/NAME`: one cache's verdict as a status code, for DNS servers and scripts. */
import { isIPv4, isIPv6 } from 'node:net';
import { bareName } from '../../common/final-dot.ts';
import { cacheName } from '../../common/ids.ts';
import type { CacheServer } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { findServiceAddresses } from '../../common/snapshot/service-addresses.ts';
import { statusText } from '../health/status-text.ts';
import type { CacheView } from '../peers/cache-view.ts';
import type { Route } from './http/app.ts';
import { type Reply, textError, unavailable } from './http/reply.ts';
import { decodedPath, quoted } from './http/url.ts';
import { type RefusalSource, refusalOf } from './refusal.ts';
import type { Served } from './served.ts';

type Source = RefusalSource & Pick<Served, 'views' | 'combined' | 'moved'>;
type Index = ReadonlyMap<string, readonly CacheView[]>;

const FAMILIES: readonly Family[] = ['ipv4', 'ipv6'];

export function cacheHealthRoute(source: Source): Route {
  const { views } = source;
  const indexes = new WeakMap<readonly CacheView[], Index>();
  const find = (typed: string): readonly CacheView[] => {
    const named = views.get(cacheName(typed));
    if (named !== undefined) return [named];
    const index = indexes.getOrInsertComputed(views.configured, () => indexOf(source));
    return (index.get(keyOf(typed)) ?? []).filter((state) => isPublished(source, state, typed));
  };
  return {
    path: '/api/cache-health',
    isUrgent: true,
    parameters: ['family', 'expect'],
    answer: ({ argument, query, ignored: [unknown] = [] }) => {
      if (unknown !== undefined)
        return textError(400, `unknown parameter ${quoted(unknown)}; the parameters are family, expect`);
      const typed = decodedPath(argument).replace(/^\[(.*)\]$/, '$1');
      if (typed === '') return textError(400, 'name the cache: /api/cache-health/NAME');
      const wanted = query.get('family')?.join(',');
      const family =
        wanted === undefined ? familyOf(typed) : FAMILIES.find((one) => one === wanted.toLowerCase());
      if (wanted !== undefined && family === undefined)
        return textError(400, `family is ${quoted(wanted)}: must be ipv4 or ipv6`);
      const expected = query.get('expect')?.join(',') ?? 'up';
      if (!/^(up|down)$/i.test(expected))
        return textError(400, `expect is ${quoted(expected)}: must be up or down`);
      const refusal = refusalOf(source);
      if (refusal !== null) return unavailable(refusal.reason);
      // Caches may share an address. Clients can use it while one of them is available.
      const caches = find(typed);
      const cache = caches.find((one) => healthOf(source, one, family).status === 200) ?? caches[0];
      const health = cache
        ? healthOf(source, cache, family)
        : textError(404, `no cache has the name or address ${quoted(typed)}`);
      return {
        ...health,
        // A health check sees only success or failure, so it needs this to tell "down" from a monitor that cannot know.
        ...(expected.toLowerCase() === 'down' && { status: health.status === 200 ? 503 : 200 }),
        isPlain: true,
        headers: { 'Cache-Control': 'no-store' },
      };
    },
  };
}

/** While a cache moves, its verdict may still be that of the old address. So the old one is known, and the new one is not. */
function isPublished({ moved }: Source, { monitored }: CacheView, typed: string): boolean {
  const server = moved.movingFrom.get(monitored.name) ?? monitored.server;
  return familyOf(typed) === undefined || keysOf(server).includes(keyOf(typed));
}

/** Returns the verdict that routers get. */
function healthOf({ combined }: Source, { monitored }: CacheView, family: Family | undefined): Reply {
  const verdict = combined.get(monitored.name)?.served ?? null;
  const isAvailable = verdict?.isAvailable === true;
  const reason = verdict === null ? `${monitored.server.status} - no verdict` : statusText(verdict);
  if (!isAvailable) return textError(503, `${monitored.name} is unavailable: ${reason}`);
  if (family !== undefined && !verdict[`${family}Available`])
    return textError(503, `${monitored.name} is unavailable over ${family}`);
  return { status: 200, contentType: 'text/plain; charset=utf-8', body: `${monitored.name} is available\n` };
}

const familyOf = (typed: string): Family | undefined =>
  isIPv4(typed) ? 'ipv4' : isIPv6(typed) ? 'ipv6' : undefined;

/** An IPv6 address has many spellings, and a name may have any letter case and a final dot. */
const keyOf = (typed: string): string =>
  (isIPv6(typed) && URL.parse(`http://[${typed}]`)?.hostname) || bareName(typed);

function keysOf(server: CacheServer): readonly string[] {
  const { ipv4, ipv6 } = findServiceAddresses(server);
  const fromDns = server.followsDns ? (server.interfaces[0]?.addresses ?? []) : [];
  const keys = [server.name, server.fqdn, ipv4, ipv6, ...fromDns.map(({ address }) => address)];
  return keys.flatMap((key) => (key ? keyOf(key) : []));
}

function indexOf({ views, moved }: Source): Index {
  const index = new Map<string, CacheView[]>();
  for (const state of views.configured) {
    const { name, server } = state.monitored;
    const from = moved.movingFrom.get(name);
    const oldAddresses = from === undefined ? [] : keysOf(from).filter(familyOf);
    for (const key of new Set([...keysOf(server), ...oldAddresses]))
      index.getOrInsertComputed(key, () => []).push(state);
  }
  return index;
}
