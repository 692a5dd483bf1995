import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import { getOrCreate, keepOnly } from '../../../common/maps.ts';
import { RecentMinimum } from '../../../common/recent-minimum.ts';
import { type Response, reachedCache } from '../../pipeline/poll-review.ts';
import { PathTime } from '../../poll/path-time.ts';
import { CatchUp } from './catch-up.ts';
import { FAMILIES } from './families.ts';
import { NEVER } from './observation.ts';
import { hasAnswerSince, pathKey } from './observers.ts';
import type { Records } from './records.ts';
import { FAR_MS, JITTER_MS, lateReportsMs, maxSilenceMs, threeReportsMs, twoReportsMs } from './timing.ts';
import type { VerdictsConfig } from './verdicts-config.ts';

/** How a poll of any kind has ended. */
export interface PollEnd {
  readonly response: Response;
  readonly durationMs: number;
  /** As `atMs` in `Observation`. */
  readonly endMs: number;
}

/** The recent moments at which something worked. */
class Moments {
  #times: number[] = [];
  latestMs = NEVER;

  add(timeMs: number): void {
    // Thousands of polls a second need no entry each. The earlier moment proves more.
    const lastMs = this.#times.at(-1) ?? NEVER;
    this.latestMs = Math.max(this.latestMs, timeMs);
    if (timeMs >= lastMs && timeMs - lastMs < 50) return;
    if (this.#times.push(timeMs) > 2000) this.#times = this.#times.slice(1000);
  }

  hasAny(fromMs: number, untilMs: number): boolean {
    return (
      this.latestMs >= fromMs && this.#times.findLast((ms) => ms >= fromMs && ms <= untilMs) !== undefined
    );
  }
}

/** Returns when the network worked. A request that has waited for it proves nothing about the time when it was sent. */
const provenMs = (fastest: RecentMinimum, sentMs: number, arrivedMs: number): number =>
  Math.max(sentMs, arrivedMs - fastest.addAt(arrivedMs, arrivedMs - sentMs) - JITTER_MS);

/** Knows whether this monitor's own network worked at a given time, and when it is cut off from all caches. */
export class OwnNetwork {
  /** While there are other sites, they count in place of groups: the groups of one site share its uplink. */
  sites: ReadonlySet<GroupName> = new Set();
  readonly catchUp = new CatchUp();
  readonly #known: Records;
  readonly #heardSites = new Set<GroupName>();
  readonly #pathTimes = new Map<CachegroupName, PathTime>();
  /** Responses of caches to this monitor, by the start of the poll. */
  readonly #byCachegroup = new Map<CachegroupName, Moments>();
  /** The cachegroups that have sent a usable answer. An HTTP error may come from a firewall on this side of the uplink. */
  readonly #reached = new Set<CachegroupName>();
  readonly #anyCache = new Moments();
  readonly #beyondUplink = new Moments();
  /** Responses of caches to other groups. */
  readonly #elsewhere = new Moments();
  /** Responses of other groups to this monitor. */
  readonly #anyGroup = new Moments();
  readonly #roundTrips = new Map<GroupName, RecentMinimum>();
  readonly #fastestPolls = new Map<CachegroupName, RecentMinimum>();
  readonly #answeredMs = new Map<GroupName, number>();
  /** The groups that may share this monitor's uplink. */
  readonly #near = new Set<GroupName>();
  readonly #askedMs = new Map<GroupName, number>();
  /** The last response of a cache to any monitor that is heard. */
  #reachedMs = NEVER;

  constructor(known: Records) {
    this.#known = known;
  }

  /** Call it before a config takes effect. A silence that was normal so far must not count under a shorter limit. */
  prepareFor(next: VerdictsConfig): void {
    const { config, nowMs } = this.#known;
    const wasConnected = config.intervalMs > 0 && this.#silenceReason(nowMs) === null;
    const isStricter = !config.usesNetwork || maxSilenceMs(next) < maxSilenceMs(config);
    if (wasConnected && isStricter) this.#reachedMs = nowMs;
  }

  /** Gives each cachegroup of a new config its `PathTime`. */
  followCachegroups(): void {
    const { caches, surroundings } = this.#known;
    keepOnly(this.#pathTimes, caches.byCachegroup);
    for (const cachegroup of caches.byCachegroup.keys()) {
      const toOwnerMs = (): number =>
        Math.max(0, ...surroundings.ownersOf(cachegroup).map((owner) => this.roundTripTo(owner)));
      getOrCreate(this.#pathTimes, cachegroup, () => new PathTime(toOwnerMs));
    }
  }

  pathTo(name: CacheName): PathTime | undefined {
    const cache = this.#known.caches.get(name);
    return cache && this.#pathTimes.get(cache.cachegroup);
  }

  /**
   * Updates which sites should be heard. One that has never been is not running yet, unless this monitor cannot
   * reach its caches either: then this site may be the one that is cut off.
   */
  reviewSites(): void {
    const { self, observers, config } = this.#known;
    const { others } = config.sites;
    for (const { group } of observers.heardSince(0)) if (others.has(group)) this.#heardSites.add(group);
    const reaches = (one: CachegroupName): boolean =>
      FAMILIES.some((family) => hasAnswerSince(self, pathKey(family, one), NEVER));
    const expected = [...others].filter(
      ([group, share]) => this.#heardSites.has(group) || (share.length > 0 && !share.some(reaches)),
    );
    this.sites = new Set(expected.map(([group]) => group));
  }

  /** Records a poll or a probe, if the cache responded with any status. */
  cachePolled(cachegroup: CachegroupName, { response, durationMs, endMs }: PollEnd, isUsable: boolean): void {
    if (!reachedCache(response)) return;
    if (isUsable) this.#reached.add(cachegroup);
    const sentMs = endMs - durationMs;
    const fastest = getOrCreate(this.#fastestPolls, cachegroup, () => new RecentMinimum());
    // A partial response ends with the timeout of the other request.
    const workedMs = response === 'partial' ? sentMs : provenMs(fastest, sentMs, endMs);
    getOrCreate(this.#byCachegroup, cachegroup, () => new Moments()).add(workedMs);
    this.#anyCache.add(workedMs);
    if (this.#known.config.cachegroups.get(cachegroup)) this.#beyondUplink.add(workedMs);
    this.cachesReached(this.#known.nowMs);
  }

  /** Records that a cache responded to a monitor of another group. */
  cacheRespondedElsewhere(group: GroupName, sentMs: number): void {
    if (this.isOutside(group) && sentMs > this.#elsewhere.latestMs) this.#elsewhere.add(sentMs);
  }

  /** Records that some monitor reached a cache at this time. */
  cachesReached(timeMs: number): void {
    const { nowMs } = this.#known;
    const wasCutOff = this.#reachedMs > NEVER && this.#silenceReason(nowMs) !== null;
    this.#reachedMs = Math.max(this.#reachedMs, timeMs);
    if (wasCutOff && this.#silenceReason(nowMs) === null) this.catchUp.restart(this.#known);
  }

  /** Records a response of another group, whose first byte arrived at `arrivedMs`. */
  groupResponded(group: GroupName, sentMs: number, arrivedMs: number): void {
    if (group === this.#known.self.group) return;
    const workedMs = provenMs(
      getOrCreate(this.#roundTrips, group, () => new RecentMinimum()),
      sentMs,
      arrivedMs,
    );
    if (arrivedMs - sentMs < FAR_MS) this.#near.add(group);
    this.#answeredMs.set(group, Math.max(sentMs, this.lastAnsweredMs(group)));
    if (this.isOutside(group)) this.#anyGroup.add(workedMs);
  }

  /** Returns true if a group has responded to the latest regular request. */
  reaches(group: GroupName, nowMs: number): boolean {
    return (
      nowMs - this.lastAnsweredMs(group) < lateReportsMs(this.#known.config, 1) + this.roundTripTo(group)
    );
  }

  /** Returns the start of the last request that a group has answered. */
  lastAnsweredMs(group: GroupName): number {
    return this.#answeredMs.get(group) ?? NEVER;
  }

  /** Records a request from another group. */
  groupAsked(group: GroupName, timeMs: number): void {
    this.#askedMs.set(group, Math.max(timeMs, this.lastAskedMs(group)));
  }

  /** Returns true if a group has stopped sending requests. Those of a site may go to another monitor first. */
  isDeaf(group: GroupName, nowMs: number, stretch = 1): boolean {
    const limitMs = this.sites.has(group) ? threeReportsMs : twoReportsMs;
    return nowMs - this.lastAskedMs(group) > stretch * limitMs(this.#known.config);
  }

  lastAskedMs(group: GroupName): number {
    return this.#askedMs.get(group) ?? NEVER;
  }

  /** The round trip to the farthest group. */
  get roundTripMs(): number {
    const each = [...this.#roundTrips.values()].map(({ value }) => value ?? 0);
    return each.length === 0 ? JITTER_MS : Math.max(...each);
  }

  /** Returns the round trip to a group, or 0 if it has never responded. */
  roundTripTo(group: GroupName): number {
    return this.#roundTrips.get(group)?.value ?? 0;
  }

  /** Returns the start of the last poll to which a cache responded, of one cachegroup or of any. */
  respondedMs(cachegroup?: CachegroupName): number {
    return (
      (cachegroup === undefined ? this.#anyCache : this.#byCachegroup.get(cachegroup))?.latestMs ?? NEVER
    );
  }

  /** The number of other sites, or of other groups if there are no sites. */
  get others(): number {
    return this.sites.size || this.#known.config.otherGroups;
  }

  /** Returns true if another site or a far group has responded since this time, or is the only one that could. */
  trustsUplink(fromMs: number): boolean {
    const isFar = (group: GroupName): boolean =>
      this.sites.size > 0 ? this.sites.has(group) : !this.#near.has(group);
    return [...this.#answeredMs].some(([group, ms]) => isFar(group) && (ms >= fromMs || this.others === 1));
  }

  /** Returns true if any cache of a cachegroup has responded between these times. */
  responded(cachegroup: CachegroupName, fromMs: number, untilMs: number): boolean {
    return this.#byCachegroup.get(cachegroup)?.hasAny(fromMs, untilMs) ?? false;
  }

  /** Returns true if a failure in a cachegroup between these times cannot be blamed on this monitor's network. */
  worked(cachegroup: CachegroupName, fromMs: number, untilMs: number, nowMs: number): boolean {
    const had = (moments?: Moments): boolean => moments?.hasAny(fromMs, untilMs) ?? false;
    if (this.responded(cachegroup, fromMs, untilMs)) return true;
    if (had(this.#anyGroup)) return had(this.#anyCache) || had(this.#elsewhere);
    return had(this.#anyCache) && (this.isAlone(nowMs) || this.#reachedMost(cachegroup, had));
  }

  /** Returns true if the network, which `worked` before this time, has not failed again. */
  hasWorkedSince(cachegroup: CachegroupName, fromMs: number, nowMs: number): boolean {
    return this.#beyondUplink.latestMs >= fromMs || this.worked(cachegroup, fromMs, nowMs, nowMs);
  }

  /** Returns true if no other group has responded lately, so that only caches can show that the network works. */
  hearsNoGroup(nowMs: number): boolean {
    return this.others > 0 && nowMs - this.#anyGroup.latestMs > twoReportsMs(this.#known.config);
  }

  /** Returns true if most of the cachegroups that this monitor used to reach have responded, and not just near ones. */
  #reachedMost(failing: CachegroupName, had: (moments?: Moments) => boolean): boolean {
    const { cachegroups } = this.#known.config;
    const isFar = (one: CachegroupName): boolean => cachegroups.get(one) === true;
    const isUsual = (one: CachegroupName): boolean => !isFar(one) || this.#reached.has(one);
    const expected = [...cachegroups.keys()].filter((one) => isUsual(one) || !isUsual(failing));
    const responding = expected.filter((one) => had(this.#byCachegroup.get(one)));
    return 2 * responding.length > expected.length && (responding.some(isFar) || !expected.some(isFar));
  }

  /**
   * Returns true if there is no other group, or just one that is silent in both directions. A group that hears
   * neither of two others is probably cut off itself, as is one whose neighbour still polls it.
   */
  isAlone(nowMs: number): boolean {
    const { others } = this;
    if (others !== 1) return others === 0;
    const isAsked = [...this.#askedMs.keys()].some((one) => this.isOutside(one) && !this.isDeaf(one, nowMs));
    return !isAsked && this.hearsNoGroup(nowMs);
  }

  /** Returns why this monitor must not serve verdicts now, or null if it may. */
  cutOffReason(nowMs: number): string | null {
    return (
      this.#silenceReason(nowMs) ??
      (this.catchUp.isRunning(this.#known.caches, nowMs)
        ? 'caches answer again, but this monitor has not yet asked all of them and all groups'
        : null)
    );
  }

  /** Returns true if this monitor should poll some cache now, so that it does not count as cut off. */
  isQuiet(nowMs: number): boolean {
    return nowMs - this.#reachedMs > maxSilenceMs(this.#known.config) / 2;
  }

  /** Returns true if another group is one of the `others`. */
  isOutside(group: GroupName): boolean {
    return this.sites.size === 0 || this.sites.has(group);
  }

  #silenceReason(nowMs: number): string | null {
    const silenceMs = nowMs - this.#reachedMs;
    if (!this.#known.config.usesNetwork || silenceMs <= maxSilenceMs(this.#known.config)) return null;
    const since = Number.isFinite(silenceMs) ? `for ${Math.round(silenceMs / 1000)} s` : 'since the start';
    return `no cache has answered ${since}: either all are down, or this monitor is cut off from the caches`;
  }
}
