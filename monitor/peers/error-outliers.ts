/** Finds the caches that serve far more 5xx than their cachegroup, and ejects them if their profile says so. */
import type { CachegroupName, CacheName } from '../../common/ids.ts';
import { getOrCreate } from '../../common/maps.ts';
import type { CacheStates } from '../health/cache-states.ts';
import { errorsText, isActive, isEjection } from '../health/hold.ts';
import type { CombinedCache } from './combined-states.ts';

/** Shares are from 0 to 1. */
export interface Outlier {
  readonly share: number;
  /** The median of the other available caches in its cachegroup. */
  readonly typicalShare: number;
}

interface Suspect extends Outlier {
  readonly cache: CombinedCache;
  readonly sinceMs: number;
  readonly isConfirmed: boolean;
}

/** A share is far worse if it exceeds this multiple of the typical one by the margin. */
const FACTOR = 3;
const MARGIN_PERCENT = 5;

/** The errors of a broken origin show at one cache first. The others get this long, or two polls, to follow. */
const CONFIRM_MS = 10_000;

/** At most a tenth of a cachegroup is ejected, or one cache, because the errors of a bad object move on. */
const MAX_EJECTED_SHARE = 0.1;

/** Shares that differ by less than this factor may differ only by chance. */
const SIMILAR_FACTOR = 1.6;

/** Call `review` this often. */
export const REVIEW_MS = 1000;

type States = Pick<CacheStates, 'eject' | 'endHold' | 'forgetErrors'>;

export class ErrorOutliers {
  readonly #states: States;
  #suspects: ReadonlyMap<CacheName, Suspect> = new Map();
  #caches: readonly CombinedCache[] = [];
  #cachegroups: readonly (readonly CombinedCache[])[] = [];

  constructor(states: States) {
    this.#states = states;
  }

  /** Returns the shares of an available cache that is far worse than its cachegroup, or null for any other. */
  get(name: CacheName): Outlier | null {
    const suspect = this.#suspects.get(name);
    return suspect?.isConfirmed ? suspect : null;
  }

  /** Compares the caches of each cachegroup. `wallMs` is the same moment as `nowMs`, in ms since the epoch. */
  review(caches: readonly CombinedCache[], nowMs: number, wallMs: number): void {
    if (caches !== this.#caches) this.#cachegroups = reportedByCachegroup(caches);
    this.#caches = caches;
    const all = new Map<CacheName, Suspect>();
    for (const cachegroup of this.#cachegroups) {
      const suspects = this.#suspectsIn(cachegroup, nowMs);
      for (const suspect of suspects) all.set(suspect.cache.monitored.name, suspect);
      if (suspects.length > 0) this.#eject(suspects, cachegroup, wallMs);
      // An ejection needs a better cache to take the traffic.
      if (!cachegroup.some(({ isAvailable }) => isAvailable))
        for (const { monitored } of cachegroup) this.#states.endHold(monitored.name, 'errors', wallMs);
    }
    this.#suspects = all;
  }

  #suspectsIn(cachegroup: readonly CombinedCache[], nowMs: number): readonly Suspect[] {
    let hasErrors = false;
    for (const cache of cachegroup) {
      // A cache without traffic cannot prove itself, so it starts afresh when it returns.
      if (!cache.isAvailable) this.#states.forgetErrors(cache.monitored.name);
      else hasErrors ||= (cache.state.errorShare ?? 0) > marginOf(cache);
    }
    if (!hasErrors) return [];
    const measured = cachegroup
      .flatMap((cache) =>
        cache.isAvailable && cache.state.errorShare !== null
          ? [{ cache, share: cache.state.errorShare }]
          : [],
      )
      .sort((a, b) => a.share - b.share);
    // This is the upper median of the others for each cache above it, and only those can be far worse.
    const typicalShare = measured[Math.floor((measured.length - 1) / 2)]?.share ?? 0;
    return measured
      .filter(({ cache, share }) => share > FACTOR * typicalShare + marginOf(cache))
      .map(({ cache, share }) => {
        const { sinceMs = nowMs, isConfirmed = false } = this.#suspects.get(cache.monitored.name) ?? {};
        const { intervalMs = 0, isLasting = true } = cache.state.polls.errors ?? {};
        const isDue = isLasting && nowMs - sinceMs >= Math.max(CONFIRM_MS, 2 * intervalMs);
        return { cache, share, typicalShare, sinceMs, isConfirmed: isConfirmed || isDue };
      });
  }

  /** A cache that peers keep available is ejected again, so its hold runs from when it loses its traffic. */
  #eject(suspects: readonly Suspect[], cachegroup: readonly CombinedCache[], wallMs: number): void {
    const ejected = cachegroup.filter((cache) => isEjected(cache, wallMs)).length;
    const room = Math.max(1, Math.floor(MAX_EJECTED_SHARE * cachegroup.length)) - ejected;
    const tooHigh = suspects.filter(({ cache, share }) => limitOf(cache) > 0 && 100 * share > limitOf(cache));
    const chosen = worstFirst(tooHigh).slice(0, Math.max(0, room));
    for (const { cache, share, typicalShare, isConfirmed } of chosen) {
      if (isConfirmed)
        this.#states.eject(cache.monitored.name, errorsText(share, limitOf(cache), typicalShare), wallMs);
    }
  }
}

const limitOf = ({ monitored }: CombinedCache): number => monitored.protection?.maxErrorPercent ?? 0;

const marginOf = (cache: CombinedCache): number => Math.min(MARGIN_PERCENT, limitOf(cache) || 100) / 100;

/** Its own hold counts too, because the status of an ejected cache that fails may have only the error. */
const isEjected = ({ isAvailable, verdict, state: { hold } }: CombinedCache, wallMs: number): boolean =>
  !isAvailable &&
  ((verdict !== null && isEjection(verdict)) || (isActive(hold, wallMs) && hold.errors !== null));

/** Similar shares are sorted by name, so that monitors with slightly different ones choose the same caches. */
function worstFirst(suspects: readonly Suspect[]): readonly Suspect[] {
  const worst = suspects.reduce((most, { share }) => Math.max(most, share), 0);
  const rankOf = ({ share }: Suspect): number =>
    Math.floor(Math.log(worst / share) / Math.log(SIMILAR_FACTOR));
  return suspects.toSorted(
    (a, b) => rankOf(a) - rankOf(b) || (a.cache.monitored.name < b.cache.monitored.name ? -1 : 1),
  );
}

function reportedByCachegroup(caches: readonly CombinedCache[]): readonly (readonly CombinedCache[])[] {
  const cachegroups = new Map<CachegroupName, CombinedCache[]>();
  for (const cache of caches) {
    const { status, server } = cache.monitored;
    if (status === 'REPORTED') getOrCreate(cachegroups, server.cachegroup, () => []).push(cache);
  }
  return [...cachegroups.values()];
}
