/** Finds the caches that serve far more 5xx than their cachegroup, and ejects them if their profile says so. */

import type { CachegroupName, CacheName } from '../../common/ids.ts';
import { isPolledLocally } from '../health/cache-state.ts';
import type { CacheStates } from '../health/cache-states.ts';
import { findingsOf } from '../health/findings.ts';
import { isActive } from '../health/hold.ts';
import type { CombinedCache } from './combined-states.ts';

/** Shares are from 0 to 1. */
export interface Outlier {
  readonly share: number;
  /** The median of the other available caches in its cachegroup. */
  readonly typicalShare: number;
}

export interface Suspect extends Outlier {
  readonly cache: CombinedCache;
  /** On the monotonic clock. */
  readonly sinceMs: number;
  readonly isConfirmed: boolean;
}

/** A cache that is ejected, or has returned and is not measured again yet. Times are on the monotonic clock. */
interface Ejection {
  readonly cache: CombinedCache;
  readonly share: number;
  /** The last time that it was out, and that this monitor's polls of it had no answer. */
  readonly outMs: number;
  readonly silentMs: number;
}

/** A share is far worse if it exceeds this multiple of the typical one by the margin. */
const FACTOR = 3;
const MARGIN_PERCENT = 5;

/** The errors of a broken origin show at one cache first. The others get this long, or two polls, to follow. */
const CONFIRM_MS = 10_000;

/** At most a tenth of a cachegroup is ejected, or one cache, because the errors of a bad object move on. */
const MAX_EJECTED_SHARE = 0.1;

/** With 100 responses, the square roots of two shares may differ this much by chance, as for 37 % and 50 %. */
const CHANCE = 0.1;

/** A cache that returns has this long to get enough responses, before a milder one may take its slot. */
const RESERVED_MS = 60_000;

/** Call `review` this often. */
export const REVIEW_MS = 1000;

/** A review compares about this many caches that other monitors poll. The others wait for their turn. */
const MAX_OTHER_CACHES = 2500;

type States = Pick<CacheStates, 'polledLocally' | 'eject' | 'endHold' | 'forgetErrors'>;

export class ErrorOutliers {
  readonly #states: States;
  #suspects: ReadonlyMap<CacheName, Suspect> = new Map();
  readonly #ejections = new WeakMap<CombinedCache, Ejection>();
  #reviews = 0;
  #reviewedMs = Number.NEGATIVE_INFINITY;
  /** What the last review has found. */
  #hasEjections = false;
  #unavailable: CombinedCache[] = [];
  #caches: readonly CombinedCache[] = [];
  #cachegroups: ReadonlyMap<CachegroupName, readonly CombinedCache[]> = new Map();

  constructor(states: States) {
    this.#states = states;
  }

  /** Returns the shares of an available cache that is far worse than its cachegroup, or null for any other. */
  get(name: CacheName): Suspect | null {
    const suspect = this.#suspects.get(name);
    return suspect?.isConfirmed ? suspect : null;
  }

  /**
   * Compares the caches of each cachegroup. `wallMs` is the same moment as `nowMs`, in ms since the epoch.
   *
   * @param isDue as in `Recount`. Suspects and ejections are reviewed in any case.
   */
  review(caches: readonly CombinedCache[], nowMs: number, wallMs: number, isDue = true): void {
    if (isDue || this.#hasEjections || this.#suspects.size > 0) this.#compare(caches, nowMs, wallMs);
    // A cache without traffic cannot prove itself, so it starts afresh when it returns.
    for (const { monitored } of this.#unavailable) this.#states.forgetErrors(monitored.name);
  }

  #compare(caches: readonly CombinedCache[], nowMs: number, wallMs: number): void {
    const isNew = caches !== this.#caches;
    this.#hasEjections = false;
    this.#unavailable = [];
    if (isNew) this.#cachegroups = reportedByCachegroup(caches);
    this.#caches = caches;
    // A snapshot may remove a suspect's whole cachegroup, so all suspects are found again.
    const due = isNew ? this.#cachegroups : this.#dueCachegroups(nowMs);
    this.#reviewedMs = nowMs;
    const all = new Map(
      isNew ? [] : [...this.#suspects].filter(([, { cache }]) => !due.has(cachegroupOf(cache))),
    );
    for (const cachegroup of due.values()) {
      const suspects = this.#suspectsIn(cachegroup, nowMs);
      for (const suspect of suspects) all.set(suspect.cache.monitored.name, suspect);
      const ejections = this.#ejectionsIn(cachegroup, nowMs, wallMs);
      this.#hasEjections ||= ejections.length > 0;
      for (const cache of cachegroup) if (!cache.isAvailable) this.#unavailable.push(cache);
      if (suspects.length > 0) this.#eject(suspects, ejections, cachegroup.length, wallMs);
      // An ejection needs a better cache to take the traffic.
      if (cachegroup.some(({ isAvailable, state }) => isAvailable || !state.isKnown)) continue;
      // After a start or a network outage, the ejected cache may merely be the first to answer.
      for (const { cache, silentMs } of ejections)
        if (nowMs - silentMs >= CONFIRM_MS) this.#states.endHold(cache.monitored.name, 'errors', wallMs);
    }
    this.#suspects = all;
  }

  /** Those with caches that this monitor polls are always due. */
  #dueCachegroups(nowMs: number): ReadonlyMap<CachegroupName, readonly CombinedCache[]> {
    const { polledLocally } = this.#states;
    const turns = 1 + Math.floor((this.#caches.length - polledLocally.length) / MAX_OTHER_CACHES);
    if (nowMs - this.#reviewedMs >= turns * REVIEW_MS) return this.#cachegroups;
    const [own, turn] = [new Set(polledLocally.map(cachegroupOf)), this.#reviews++ % turns];
    return new Map([...this.#cachegroups].filter(([name], at) => at % turns === turn || own.has(name)));
  }

  #ejectionsIn(cachegroup: readonly CombinedCache[], nowMs: number, wallMs: number): readonly Ejection[] {
    const ejections: Ejection[] = [];
    for (const cache of cachegroup) {
      const { state, isAvailable } = cache;
      const [known, share] = [this.#ejections.get(cache), ejectedShare(cache, wallMs)];
      if (share !== null) {
        // Another monitor's cache is not silent, or a takeover would delay its early return.
        const isSilent = isPolledLocally(state) && !state.polls.health.isAnswering;
        const silentMs = isSilent ? nowMs : (known?.silentMs ?? Number.NEGATIVE_INFINITY);
        ejections.push({ cache, share, outMs: nowMs, silentMs });
      } else if (known && isAvailable && state.errorShare === null && nowMs - known.outMs < RESERVED_MS)
        ejections.push(known);
    }
    for (const ejection of ejections) this.#ejections.set(ejection.cache, ejection);
    return ejections;
  }

  #suspectsIn(cachegroup: readonly CombinedCache[], nowMs: number): readonly Suspect[] {
    // Idle caches would lower the median, so that a broken origin singles out the busy ones.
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
  #eject(suspects: readonly Suspect[], ejections: readonly Ejection[], caches: number, wallMs: number): void {
    const mildestFirst = worstFirst(ejections.filter(({ cache }) => !cache.isAvailable)).toReversed();
    const returned = ejections.filter(({ cache }) => cache.isAvailable);
    const room = Math.max(0, Math.max(1, Math.floor(MAX_EJECTED_SHARE * caches)) - mildestFirst.length);
    // A cache without a limit is never ejected, so it must not take the slot of one that has a limit.
    const tooHigh = suspects.filter(({ cache, share }) => limitOf(cache) > 0 && 100 * share > limitOf(cache));
    for (const [index, { cache, share, typicalShare, isConfirmed }] of worstFirst(tooHigh).entries()) {
      if (!isConfirmed) continue;
      const place = index + returned.filter((one) => stepsWorse(one.share, share) > 0).length;
      const holder = mildestFirst[place - room];
      if (place < room)
        this.#states.eject(
          cache.monitored.name,
          { share, typicalShare, limitPercent: limitOf(cache) },
          wallMs,
        );
      // The milder cache returns first, so that the limit holds at all times.
      else if (holder !== undefined && stepsWorse(share, holder.share) > 0)
        this.#states.endHold(holder.cache.monitored.name, 'errors', wallMs);
    }
  }
}

const limitOf = ({ monitored }: CombinedCache): number => monitored.protection?.maxErrorPercent ?? 0;

const marginOf = (cache: CombinedCache): number =>
  (limitOf(cache) === 0 ? MARGIN_PERCENT : Math.min(MARGIN_PERCENT, limitOf(cache))) / 100;

/** Returns the share for which a cache is ejected, or null if it is not. */
function ejectedShare({ isAvailable, served: verdict, state }: CombinedCache, wallMs: number): number | null {
  const { hold } = state.state;
  // A cache that a peer keeps available takes no slot, although this monitor still holds it.
  if (isAvailable) return null;
  // The status of an ejected cache that fails may have only the error.
  const errors = findingsOf(verdict?.cause).hold?.errors ?? (isActive(hold, wallMs) ? hold.errors : null);
  return errors?.share ?? null;
}

/** Returns a positive number if a share is worse than another by more than chance. */
const stepsWorse = (share: number, other: number): number =>
  Math.floor((Math.sqrt(share) - Math.sqrt(other)) / CHANCE);

/** Similar shares are sorted by name, so that monitors with slightly different ones choose the same caches. */
function worstFirst<One extends Suspect | Ejection>(suspects: readonly One[]): readonly One[] {
  const worst = suspects.reduce((most, { share }) => Math.max(most, share), 0);
  const rankOf = ({ share }: One): number => stepsWorse(worst, share);
  const byName = (a: One, b: One): number => (a.cache.monitored.name < b.cache.monitored.name ? -1 : 1);
  return suspects.toSorted((a, b) => (rankOf(a) === rankOf(b) ? byName(a, b) : rankOf(a) - rankOf(b)));
}

const cachegroupOf = ({ monitored }: Pick<CombinedCache, 'monitored'>): CachegroupName =>
  monitored.server.cachegroup;

function reportedByCachegroup(
  caches: readonly CombinedCache[],
): ReadonlyMap<CachegroupName, CombinedCache[]> {
  const cachegroups = new Map<CachegroupName, CombinedCache[]>();
  for (const cache of caches) {
    const { status, server } = cache.monitored;
    if (status === 'REPORTED') cachegroups.getOrInsertComputed(server.cachegroup, () => []).push(cache);
  }
  return cachegroups;
}
