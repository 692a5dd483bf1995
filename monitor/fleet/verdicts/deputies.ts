/**
 * Chooses the few monitors that poll a cache when its pollers fail. See "A second opinion" in
 * docs/internals/distributed-mode.md.
 */

import { stableHash } from '../../../common/strings.ts';
import type { Address } from './address.ts';
import { hasPoller } from './families.ts';
import { isAnswer, type Observation } from './observation.ts';
import { hasAnswerSince, isFailingOn } from './paths.ts';
import { placeOf } from './places.ts';
import type { Records } from './records.ts';
import type { Observer } from './roster-rows.ts';
import { JITTER_MS, NEVER, networkToleranceMs } from './timing.ts';

/** The number of monitors that poll one cache, whatever the size of the fleet. */
export const DEPUTIES = 3;

/** Monitors that know the same choose the same deputies. Where they do not, a cache gets a few more polls. */
export class Deputies {
  readonly #known: Records;
  /** The monitors in the order in which they become deputies, per path. */
  readonly #ranked = new Map<string, readonly Observer[]>();
  readonly #silences = new Map<string, { readonly sinceMs: number | null }>();

  constructor(known: Records) {
    this.#known = known;
  }

  /** Makes the next choice use the latest news. */
  reset(): void {
    this.#ranked.clear();
    this.#silences.clear();
  }

  of(address: Address): readonly Observer[] {
    return this.candidates(address).slice(0, DEPUTIES);
  }

  /** Returns the monitors that do not poll a cache, the best deputy first. */
  candidates(address: Address): readonly Observer[] {
    const { observations, cache } = address;
    const ranked = this.#rankedFor(address);
    if (hasPoller(address))
      return ranked.filter(
        (one) => !observations.some(({ observer, isScheduled }) => isScheduled && observer === one),
      );
    // Its poller is gone, and the cache's own firewall may admit only the rest of that group.
    const member = ranked.find((one) => this.#known.isOwner(one, cache));
    return member === undefined ? ranked : [member, ...ranked.filter((one) => one !== member)];
  }

  /** Returns true for the one member of each group that keeps probing a failing cachegroup. */
  keepsProbing(monitor: Observer, address: Address): boolean {
    return this.#rankedFor(address).find(({ group }) => group === monitor.group) === monitor;
  }

  /** Returns the earliest `silentSinceMs` in a cachegroup. Another IP family or a drained cache would make it old. */
  firstSilenceMs({ cache, path }: Address): number | null {
    return this.#silences.getOrInsertComputed(path, () => {
      const addresses = this.#known.caches.inCachegroup(cache.cachegroup).flatMap((one) => one.addresses);
      const times = addresses.flatMap((one) =>
        one.path === path && one.needsDeputies ? (silentSinceMs(one) ?? []) : [],
      );
      return { sinceMs: times.length === 0 ? null : times.reduce((a, b) => Math.min(a, b)) };
    }).sinceMs;
  }

  #rankedFor(address: Address): readonly Observer[] {
    return this.#ranked.getOrInsertComputed(address.path, () => this.#rank(address));
  }

  /** Those that reach the cachegroup come first, from as many sites and groups as possible, and the nearest of them. */
  #rank(address: Address): readonly Observer[] {
    const { cache, path } = address;
    const known = this.#known;
    const { paths, roster, config } = known;
    const silentMs = this.firstSilenceMs(address) ?? Number.POSITIVE_INFINITY;
    const monitors = roster.heard().filter(({ sharesPaths }) => sharesPaths);
    const ranked = monitors.map((monitor) => {
      const place = placeOf(monitor, config.sites);
      const { probeMs = 0 } = monitor.paths.get(path) ?? {};
      return {
        monitor,
        place,
        reach: hasAnswerSince(monitor, path, silentMs) ? 0 : paths.normallyReaches(monitor, path) ? 1 : 2,
        distance: Math.floor(probeMs / JITTER_MS),
        hash: stableHash(`${cache.cachegroup} ${place.area} ${place.name}`),
        turn: 0,
      };
    });
    const owners = ranked.filter(({ monitor }) => known.isOwner(monitor, cache));
    for (const key of ['group', 'area'] as const) {
      // The owner's neighbours share its path, so they wait one turn.
      const turns = new Map(owners.map(({ place }) => [place[key], 1]));
      for (const one of ranked.sort(byRank)) {
        one.turn = turns.get(one.place[key]) ?? 0;
        turns.set(one.place[key], one.turn + 1);
      }
    }
    return ranked.sort(byRank).map(({ monitor }) => monitor);
  }
}

type Rank = Readonly<Record<'reach' | 'turn' | 'distance' | 'hash', number>>;

const byRank = (a: Rank, b: Rank): number =>
  a.reach - b.reach || a.turn - b.turn || a.distance - b.distance || a.hash - b.hash;

/**
 * Returns true if all deputies but one have failed, although they reach the rest of the cachegroup. During a
 * handover, two groups poll. Their polls count too, except those of the group with more failures.
 */
export function haveMostDeputiesFailed({
  observations,
  path,
  answeredMs,
}: Pick<Address, 'observations' | 'path' | 'answeredMs'>): boolean {
  const failed = observations.filter((one) => !isAnswer(one) && one.atMs > answeredMs);
  const counted = failed.filter(({ observer }) => observer.sharesPaths && !isFailingOn(observer, path));
  const groups = counted.flatMap(({ isScheduled, observer }) => (isScheduled ? observer.group : []));
  const polls = Math.max(0, ...groups.map((group) => groups.filter((one) => one === group).length));
  return counted.length - polls >= DEPUTIES - 1;
}

/**
 * Returns the time since which the pollers of a failing cache have had no answer from its whole cachegroup, or
 * null if they have had one. If it has no poller, its deputies count.
 */
export function silentSinceMs(address: Address): number | null {
  const { observations, path, cache } = address;
  const isPolled = hasPoller(address);
  const isBadNews = (one: Observation): boolean =>
    one.isScheduled === isPolled && (!isAnswer(one) || (one.sinceMs ?? NEVER) > one.atMs);
  let silentMs: number | null = null;
  for (const { observer, sinceMs, atMs } of observations.filter(isBadNews)) {
    if (hasAnswerSince(observer, path, (sinceMs ?? atMs) - networkToleranceMs(cache.timeoutMs))) return null;
    silentMs = Math.max(silentMs ?? NEVER, sinceMs ?? atMs);
  }
  return silentMs;
}
