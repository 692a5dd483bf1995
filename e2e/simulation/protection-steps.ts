/** Steps of the scenarios with protections. */
import assert from 'node:assert/strict';
import { cacheName } from '../../common/ids.ts';
import type { Protection } from '../../monitor/health/protection.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import { type CdnOptions, SimulatedCdn } from './simulated-cdn.ts';

export const groupsOf = (members: number) => ({
  emea: { members, cachegroups: { lon: 4 } },
  amer: { members: 1, cachegroups: { nyc: 1 } },
  apac: { members: 1, cachegroups: { tyo: 1 } },
});

export const FIRST = cacheName('lon-0');
export const first = ({ caches }: SimulatedCdn) => caches[0] as SimulatedCache;

export function setLoad({ caches }: SimulatedCdn, count: number, load: number): void {
  for (const cache of caches.slice(0, count)) cache.load = load;
}

export function breakExporters(
  { caches }: SimulatedCdn,
  count: number,
  isBroken: SimulatedCache['lacksPayload'] = () => true,
): void {
  for (const cache of caches.slice(0, count)) cache.lacksPayload = isBroken;
}

/** Runs until every monitor that serves has this verdict on the first cache, and returns the time it took. */
export async function msUntil(cdn: SimulatedCdn, isAvailable: boolean): Promise<number> {
  for (let ms = 0; ms < 600_000; ms += 100) {
    if (cdn.alive.every((one) => !one.answers || one.isAvailable(FIRST) === isAvailable)) return ms;
    await cdn.run(100);
  }
  throw new Error(`the first cache never becomes ${isAvailable ? 'available' : 'unavailable'}`);
}

/** Fails if a monitor that serves has the first cache available within this time. */
export async function staysDown(cdn: SimulatedCdn, ms: number): Promise<void> {
  for (let left = ms; left > 0; left -= 100)
    for (const one of (await cdn.run(100)).alive)
      assert.ok(!one.answers || !one.isAvailable(FIRST), `${one.name} has it up, ${left} ms early`);
}

/** Each cache gets 1,000 requests a second while routers see it available. */
export function serveErrors(cdn: SimulatedCdn, shareOf: (cache: SimulatedCache) => number): void {
  for (const cache of cdn.caches) {
    cache.hasClients = () => cdn.alive.at(-1)?.isAvailable(cache.name) ?? false;
    cache.errorShare = shareOf(cache);
  }
}

/** Only stats_over_http has the 5xx in health polls. A minimum needs a service URL to keep a cache without payload. */
export const protectedCdn = (protection: Partial<Protection>, more: Partial<CdnOptions>): SimulatedCdn =>
  new SimulatedCdn({
    groups: groupsOf(1),
    protection,
    format: protection.maxErrorPercent ? 'stats_over_http' : 'astats',
    hasServiceUrl: protection.minPercent !== undefined,
    ...more,
  });
