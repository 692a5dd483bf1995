/** Changes a random CDN into one with legacy monitors, or with busy hosts. */
import { integerBetween, type Random } from '../../sim/seeded-random.ts';
import { pick } from './random-cdn.ts';
import type { CdnOptions } from './simulated-cdn.ts';

const MAX_LEGACY_MONITORS = 5;

const monitorsOf = ({ groups }: CdnOptions): string[] =>
  Object.entries(groups).flatMap(([group, { members }]) =>
    Array.from({ length: members }, (_, index) => `${group}-${index}`),
  );

/** Returns the same places with one to five monitors in legacy mode, and default settings. */
export function withLegacyMonitors(options: CdnOptions, random: Random): CdnOptions {
  let spare = MAX_LEGACY_MONITORS - Object.keys(options.groups).length;
  const groups = Object.entries(options.groups).map(([name, group]) => {
    const more = Math.min(spare, pick(random, [0, 0, 1, 2]));
    spare -= more;
    return [name, { ...group, members: 1 + more }];
  });
  const { protocol: _, ...fleet } = { ...options, groups: Object.fromEntries(groups), groupsPerSite: 0 };
  const modes = Object.fromEntries(monitorsOf(fleet).map((name) => [name, 'legacy' as const]));
  return { ...fleet, modes, statesPlaces: random() < 0.4 };
}

/** Gives most monitors a steady delay of 5 to 100 ms, and throttles some. A third of these CDNs are in legacy mode. */
export function onBusyHosts(drawn: CdnOptions, random: Random): CdnOptions {
  const options = random() < 1 / 3 ? withLegacyMonitors(drawn, random) : drawn;
  const delayed = monitorsOf(options).filter(() => random() < 0.8);
  const delayMs = (): number => integerBetween(random, 5, pick(random, [20, 100]));
  return {
    statesPlaces: !options.groupsPerSite && random() < 0.3,
    ...options,
    delaysMs: Object.fromEntries(delayed.map((name) => [name, delayMs()])),
    throttled: monitorsOf(options).filter(() => random() < 0.3),
  };
}
