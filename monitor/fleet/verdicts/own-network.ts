import type { CachegroupName, GroupName } from '../../../common/ids.ts';
import { getOrCreate } from '../../../common/maps.ts';
import { RecentMinimum } from '../../../common/recent-minimum.ts';
import type { Response } from '../../pipeline/poll-review.ts';
import { reachedCache } from '../../pipeline/poll-review.ts';
import { type AwaitsChecks, CatchUp } from './catch-up.ts';
import { NEVER } from './observation.ts';
import { maxSilenceMs, type VerdictRules } from './timing.ts';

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

/** Assumed for a group until its first response. */
const DEFAULT_ROUND_TRIP_MS = 100;

/** A group that has never responded faster than this is in another data centre. */
const FAR_MS = 50;

/** A response that takes this much longer than usual has waited somewhere. */
const JITTER_MS = 100;

/** Returns when the network worked. A request that has waited for it proves nothing about the time when it was sent. */
const provenMs = (fastest: RecentMinimum, sentMs: number, arrivedMs: number): number =>
  Math.max(sentMs, arrivedMs - fastest.addAt(arrivedMs, arrivedMs - sentMs) - JITTER_MS);

/** Knows whether this monitor's own network worked at a given time, and when it is cut off from all caches. */
export class OwnNetwork {
  /** While there are other sites, they count in place of groups: the groups of one site share its uplink. */
  sites: ReadonlySet<GroupName> = new Set();
  #rules: Pick<VerdictRules, 'intervalMs' | 'peerIntervalMs'> = { intervalMs: 0, peerIntervalMs: 0 };
  /** The cachegroups that have caches in service, each with true if only the uplink leads to it. */
  cachegroups: ReadonlyMap<CachegroupName, boolean> = new Map();
  #otherGroups = 0;
  #usesNetwork = false;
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
  readonly #catchUp: CatchUp;

  constructor(awaitsChecks: AwaitsChecks) {
    this.#catchUp = new CatchUp(awaitsChecks);
  }

  configure(rules: VerdictRules, otherGroups: number, usesNetwork: boolean, nowMs: number): void {
    // A silence that was normal so far must not count under a shorter limit.
    const wasConnected = this.#rules.intervalMs > 0 && this.#silenceReason(nowMs) === null;
    const isStricter = !this.#usesNetwork || maxSilenceMs(rules) < maxSilenceMs(this.#rules);
    if (wasConnected && isStricter) this.#reachedMs = nowMs;
    this.#rules = rules;
    this.#otherGroups = otherGroups;
    this.#usesNetwork = usesNetwork;
  }

  /** Records a poll that ended at `endMs`, if the cache responded with any status. */
  cachePolled(
    cachegroup: CachegroupName,
    { response, durationMs }: { readonly response: Response; readonly durationMs: number },
    isUsable: boolean,
    endMs: number,
    nowMs: number,
  ): void {
    if (!reachedCache(response)) return;
    if (isUsable) this.#reached.add(cachegroup);
    const sentMs = endMs - durationMs;
    const fastest = getOrCreate(this.#fastestPolls, cachegroup, () => new RecentMinimum());
    // A partial response ends with the timeout of the other request.
    const workedMs = response === 'partial' ? sentMs : provenMs(fastest, sentMs, endMs);
    getOrCreate(this.#byCachegroup, cachegroup, () => new Moments()).add(workedMs);
    this.#anyCache.add(workedMs);
    if (this.cachegroups.get(cachegroup)) this.#beyondUplink.add(workedMs);
    this.cachesReached(nowMs, nowMs);
  }

  /** Records that a cache responded to a monitor of another group. */
  cacheRespondedElsewhere(group: GroupName, sentMs: number): void {
    if (this.isOutside(group) && sentMs > this.#elsewhere.latestMs) this.#elsewhere.add(sentMs);
  }

  /** Records that some monitor reached a cache at this time. */
  cachesReached(timeMs: number, nowMs: number): void {
    const wasCutOff = this.#reachedMs > NEVER && this.#silenceReason(nowMs) !== null;
    this.#reachedMs = Math.max(this.#reachedMs, timeMs);
    if (wasCutOff && this.#silenceReason(nowMs) === null) this.#catchUp.restart(this.#rules, nowMs);
  }

  /** Records a response of another group, whose first byte arrived at `arrivedMs`. */
  groupResponded(group: GroupName, sentMs: number, arrivedMs: number): void {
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
    return nowMs - this.lastAnsweredMs(group) < 1.25 * this.#rules.peerIntervalMs + this.roundTripTo(group);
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
    return (
      nowMs - this.lastAskedMs(group) > (this.sites.has(group) ? 3 : 2) * stretch * this.#rules.peerIntervalMs
    );
  }

  lastAskedMs(group: GroupName): number {
    return this.#askedMs.get(group) ?? NEVER;
  }

  /** The round trip to the farthest group. */
  get roundTripMs(): number {
    const each = [...this.#roundTrips.values()].map(({ value }) => value ?? 0);
    return each.length === 0 ? DEFAULT_ROUND_TRIP_MS : Math.max(...each);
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
    return this.sites.size || this.#otherGroups;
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
    return this.others > 0 && nowMs - this.#anyGroup.latestMs > 2 * this.#rules.peerIntervalMs;
  }

  /** Returns true if most of the cachegroups that this monitor used to reach have responded, and not just near ones. */
  #reachedMost(failing: CachegroupName, had: (moments?: Moments) => boolean): boolean {
    const isUsual = (one: CachegroupName): boolean => !this.cachegroups.get(one) || this.#reached.has(one);
    const expected = [...this.cachegroups.keys()].filter((one) => isUsual(one) || !isUsual(failing));
    const responding = expected.filter((one) => had(this.#byCachegroup.get(one)));
    const isFar = (one: CachegroupName): boolean => this.cachegroups.get(one) === true;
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
    return !isAsked && nowMs - this.#anyGroup.latestMs > 2 * this.#rules.peerIntervalMs;
  }

  /** Returns why this monitor must not serve verdicts now, or null if it may. */
  cutOffReason(nowMs: number): string | null {
    return (
      this.#silenceReason(nowMs) ??
      (this.#catchUp.isRunning(nowMs)
        ? 'caches answer again, but this monitor has not yet asked all of them and all groups'
        : null)
    );
  }

  /** Returns true if this monitor should poll some cache now, so that it does not count as cut off. */
  isQuiet(nowMs: number): boolean {
    return nowMs - this.#reachedMs > maxSilenceMs(this.#rules) / 2;
  }

  /** Returns true if another group is one of the `others`. */
  isOutside(group: GroupName): boolean {
    return this.sites.size === 0 || this.sites.has(group);
  }

  #silenceReason(nowMs: number): string | null {
    const silenceMs = nowMs - this.#reachedMs;
    if (!this.#usesNetwork || silenceMs <= maxSilenceMs(this.#rules)) return null;
    const since = Number.isFinite(silenceMs) ? `for ${Math.round(silenceMs / 1000)} s` : 'since the start';
    return `no cache has answered ${since}: either all are down, or this monitor is cut off from the caches`;
  }
}
