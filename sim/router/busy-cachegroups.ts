/** The setting of the overload demo and benchmark: cachegroups of eight caches of 10 Gbit/s. */
import { type CachegroupName, cachegroupName } from '../../common/ids.ts';
import type { ProfileParameters } from '../monitoring-document.ts';
import type { SimulatedCdnOptions } from '../simulated-cdn.ts';
import { firstCities, type WorldCache } from '../world-parts.ts';

const CACHES_PER_CACHEGROUP = 8;
const SPEED_MBPS = 10_000;

/** The traffic at which a cache fails the usual threshold, `availableBandwidthInKbps` >1750000. */
const THRESHOLD_KBPS = SPEED_MBPS * 1000 - 1_750_000;

/** The values that docs/concepts/protections.md recommends against overload. */
export const recommendedParameters: ProfileParameters = {
  'health.min.available.percent': 75,
  'health.fall': 3,
  'health.rise': 2,
  'health.hold.max.ms': 300_000,
};

/** In any profile, this gives the behaviour of the Go monitor under overload. */
export const withoutMinimum: ProfileParameters = { 'health.min.available.percent': 0 };

export interface BusyCachegroup {
  /** At 100, eight caches are at their threshold. */
  readonly loadPercent: number;
  readonly parameters: ProfileParameters;
}

export interface BusyCdn {
  readonly options: SimulatedCdnOptions;
  readonly demandKbps: ReadonlyMap<CachegroupName, number>;
}

/** Describes a CDN with these cachegroups, in this order. All other settings come from `world`. */
export function busyCdn(
  cachegroups: readonly BusyCachegroup[],
  world: SimulatedCdnOptions['world'],
): BusyCdn {
  const cities = firstCities(cachegroups.length);
  const byName = <Value>(valueFor: (cachegroup: BusyCachegroup) => Value): Map<CachegroupName, Value> =>
    new Map(cachegroups.map((one, index) => [cachegroupName(cities[index]?.name ?? ''), valueFor(one)]));
  return {
    options: {
      state: { speedMbps: SPEED_MBPS },
      world: {
        ...world,
        cachegroups: cachegroups.length,
        edges: cachegroups.length * CACHES_PER_CACHEGROUP,
        mids: 0,
        cachegroupProfiles: byName(({ parameters }) => ({ parameters })),
      },
    },
    demandKbps: byName(({ loadPercent }) => (loadPercent / 100) * CACHES_PER_CACHEGROUP * THRESHOLD_KBPS),
  };
}

/** Selects the cache that dies in each cachegroup: one of average weight. */
export const isVictim = ({ name }: WorldCache): boolean => name.endsWith('-04');
