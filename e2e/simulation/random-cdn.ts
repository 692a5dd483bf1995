/** Draws the layout and the settings of a CDN. */
import { integerBetween, oneOf, type Random } from '../../sim/seeded-random.ts';
import type { CdnOptions } from './simulated-cdn.ts';
import { NO_DEFAULTS, type Rules } from './world.ts';

/** README.md in this folder says what each kind draws. */
export const KINDS = [
  'sequences',
  'crashes',
  'legacy',
  'busy',
  'groups',
  'sites',
  'mixed',
  'outages',
  'snapshots',
  'peaks',
] as const;

export type Kind = (typeof KINDS)[number];

/** Returns one of at least one item. */
export const pick = <Item>(random: Random, items: readonly Item[]): Item => oneOf(random, items) as Item;

/** Turns the default protections off in a sixth of the CDNs, whatever else a seed has drawn. */
export const perhapsWithoutDefaults = (options: CdnOptions, seed: number): CdnOptions =>
  seed % 6 === 5 ? { ...options, protection: { ...NO_DEFAULTS, ...options.protection } } : options;

const BOTH = ['ipv4', 'ipv6'] as const;

/** Group `a` has the cachegroups `a1` and perhaps `a2`. Caches may move to `a3`. */
export function randomCdn(random: Random, kind: Kind): CdnOptions {
  const between = (low: number, high: number): number => integerBetween(random, low, high);
  const isMixed = kind === 'mixed';
  const names = [...'abcdef'.slice(0, pick(random, isMixed ? [2, 2, 3, 3, 4] : [2, 2, 3, 3, 3, 4, 5, 6]))];
  const groupOf = (name: string): CdnOptions['groups'][string] => ({
    members: pick(random, [1, 1, 2, 3]),
    cachegroups: {
      [`${name}1`]: isMixed ? pick(random, [1, 2, 3, 4, 4, 12]) : between(1, 3),
      ...(random() < 0.4 && { [`${name}2`]: between(1, 2) }),
      ...(isMixed && { [`${name}3`]: 0 }),
    },
  });
  return {
    groups: Object.fromEntries(names.map((name) => [name, groupOf(name)])),
    redundancy: pick(random, ['All', 'All', 1] as const),
    ...(random() < 0.15 && { families: BOTH }),
    ...(kind === 'sites' && { groupsPerSite: between(1, 2) }),
    ...(isMixed && randomFeatures(random, names)),
  };
}

function randomFeatures(random: Random, groups: readonly string[]): Partial<Rules> {
  const perhaps = <Part>(share: number, part: Part): Part | null => (random() < share ? part : null);
  const member = (): string => `${pick(random, groups)}-0`;
  const protection = {
    ...perhaps(0.6, { minPercent: pick(random, [50, 75]) }),
    ...perhaps(0.2, { cdnMinPercent: 50 }),
    ...perhaps(0.5, { fall: 3, rise: 2 }),
    ...perhaps(0.5, { maxHoldMs: 300_000 }),
    ...perhaps(0.5, { maxErrorPercent: 10 }),
  };
  const pollingProtocols = { [pick(random, groups)]: pick(random, ['ipv4forboth', 'ipv4only'] as const) };
  // Only monitors in distributed mode can belong to a site.
  const fleets: readonly Partial<Rules>[] = [
    {},
    {},
    { groupsPerSite: integerBetween(random, 1, 2) },
    { modes: { [member()]: 'legacy' } },
    { modes: { ...perhaps(0.3, { [member()]: 'legacy' as const }), [member()]: 'go' } },
  ];
  return {
    ...pick(random, fleets),
    ...perhaps(0.15, { redundancy: 2 }),
    ...perhaps(0.4, { families: BOTH, ...perhaps(0.5, { pollingProtocols }) }),
    ...perhaps(0.4, { protection }),
    ...perhaps(0.4, { hasStatPolls: true }),
    ...perhaps(0.2, { sharesHistory: true }),
    ...perhaps(0.2, { hasServiceUrl: true }),
    ...perhaps(0.6, { queryTimeMs: 1000 }),
    ...perhaps(0.5, { format: 'stats_over_http' as const, ...perhaps(0.4, { interfaceName: 'eth0:1' }) }),
  };
}
