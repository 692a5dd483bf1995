/** See docs/internals/own-network.md. */

import type { CachegroupName, GroupName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import { RecentMinimum } from '../../../common/recent-minimum.ts';
import { reachedCache } from '../../health/response.ts';
import { CatchUp } from './catch-up.ts';
import { FAMILIES } from './families.ts';
import { isUndecided, type LiveCachegroup, liveCachegroups } from './live-cachegroups.ts';
import type { Memory } from './memory.ts';
import type { GroupResponse, PollEnd } from './messages.ts';
import { Moments } from './moments.ts';
import { pathKey } from './paths.ts';
import type { Records } from './records.ts';
import { provenMs } from './roster.ts';
import { maxSilenceMs, NEVER, REQUEST_MS } from './timing.ts';
import type { Uplink } from './uplink.ts';
import type { VerdictsConfig } from './verdicts-config.ts';

type Known = Records & { readonly uplink: Uplink; readonly memory: Memory };

/** Where distances do not show it, fewer than one in this many cachegroups are taken to be behind the uplink. */
const ONE_IN = 3;

interface Cachegroup {
  readonly fastestPolls: RecentMinimum;
  /** The responses of its caches, by the start of the poll, and the first one after their last gap. */
  readonly responses: Moments;
  steadyMs: number;
  /** The moments at which one of its hosts refused a connection, or accepted one and sent nothing. */
  readonly handshakes: Moments;
}

/** The time in which the network has to have worked, for a failure to count. */
export interface Window {
  readonly fromMs: number;
  /** The last request that has failed. */
  readonly untilMs: number;
  /** Like `fromMs`, for the whole cachegroup. Other monitors' answers count from then on. */
  readonly silentMs: number;
}

/** Knows whether this monitor's own network worked at a given time, and when it is cut off from all caches. */
export class OwnNetwork {
  readonly catchUp = new CatchUp();
  readonly #known: Known;
  readonly #cachegroups = new Map<CachegroupName, Cachegroup>();
  readonly #beyondUplink = new Moments();
  /** Responses of caches to this monitor, and to the others. */
  readonly #anyCache = new Moments();
  readonly #elsewhere = new Moments();
  /** Responses of other groups to this monitor. */
  readonly #anyGroup = new Moments();
  /** The last response of a cache to any monitor that is heard. */
  #reachedMs = NEVER;
  /** The last time at which `reviewUplink` found the uplink lost. */
  #lostMs = NEVER;
  /** It is computed only on demand, and at most once per tick. */
  #live: readonly LiveCachegroup[] | null = null;

  constructor(known: Known) {
    this.#known = known;
  }

  /** Call it before a config takes effect. A silence that was normal so far must not count under a shorter limit. */
  prepareFor(next: VerdictsConfig): void {
    const { config, nowMs } = this.#known;
    const wasConnected = config.intervalMs > 0 && this.#silenceReason(nowMs) === null;
    const isStricter = !config.usesNetwork || maxSilenceMs(next) < maxSilenceMs(config);
    if (wasConnected && isStricter) this.#reachedMs = nowMs;
  }

  /** Forgets the cachegroups that have no monitored caches. */
  configure(): void {
    keepOnly(this.#cachegroups, this.#known.caches.byCachegroup);
    this.reset();
  }

  /** Makes the next result use the latest answers of other monitors. */
  reset(): void {
    this.#live = null;
  }

  /** Records what a poll or a probe says about the network. Returns true if it counts as a response of the cache. */
  cachePolled(cachegroup: CachegroupName, poll: PollEnd, isUsable: boolean): boolean {
    const { uplink, memory, config, nowMs } = this.#known;
    const { response, durationMs, endMs } = poll;
    const record = this.#recordOf(cachegroup);
    const sentMs = endMs - durationMs;
    let workedMs = sentMs;
    const isFromHost = !reachedCache(response) && uplink.isFromHost(cachegroup, poll);
    const isRefusal = response === 'refused' || response === 'broken';
    // Only the distance tells a firewall on this side from the host.
    const isTrusted = config.isLegacy && isRefusal && (isFromHost || uplink.distanceOf(cachegroup) !== 'far');
    if (reachedCache(response) || isRefusal) memory.stopPresuming(cachegroup);
    if (reachedCache(response) || isTrusted) {
      if (isUsable) uplink.answered(cachegroup, poll);
      // A partial response ends with the timeout of the other request.
      if (response === 'some') workedMs = provenMs(record.fastestPolls, sentMs, endMs);
      else if (isTrusted) workedMs = endMs;
      if (workedMs - record.responses.latestMs > maxSilenceMs(config)) record.steadyMs = workedMs;
      record.responses.add(workedMs);
      this.#anyCache.add(workedMs);
      this.cachesReached(nowMs);
    } else if (isFromHost) {
      // The refusal may be that of a retry, after an outage.
      if (response === 'refused') workedMs = endMs;
      record.handshakes.add(workedMs);
    } else return false;
    // An HTTP error may come from a firewall on this side of the uplink.
    const isProof = isUsable || response === 'partial' || isFromHost;
    if (isProof && uplink.isFar(cachegroup)) this.#beyondUplink.add(workedMs);
    return response === 'some' || isTrusted;
  }

  /** Records that a cache responded to another monitor. */
  cacheRespondedElsewhere(sentMs: number): void {
    if (sentMs > this.#elsewhere.latestMs) this.#elsewhere.add(sentMs);
  }

  /** Records that some monitor reached a cache at this time. */
  cachesReached(timeMs: number): void {
    const { nowMs } = this.#known;
    const wasCutOff = this.#reachedMs > NEVER && this.#silenceReason(nowMs) !== null;
    this.#reachedMs = Math.max(this.#reachedMs, timeMs);
    if (wasCutOff && this.#silenceReason(nowMs) === null) this.catchUp.restart(this.#known);
  }

  groupResponded({ group, sentMs, arrivedMs, uplink: reported }: GroupResponse): void {
    const { roster, uplink } = this.#known;
    const workedMs = roster.noteResponse(group, sentMs, arrivedMs, reported);
    if (workedMs === null) return;
    this.#anyGroup.add(workedMs);
    if (uplink.isBeyond(group)) this.#beyondUplink.add(workedMs);
  }

  /** Records that something beyond the uplink has answered a monitor that shares it. */
  uplinkWorked(timeMs: number): void {
    if (timeMs > this.beyondMs) this.#beyondUplink.add(timeMs);
  }

  /** The last time at which something beyond the uplink answered. */
  get beyondMs(): number {
    return this.#beyondUplink.latestMs;
  }

  /** The start of the last poll to which any cache responded. */
  get respondedMs(): number {
    return this.#anyCache.latestMs;
  }

  /** Returns true if the failure of a cache counts, because its cachegroup or something beyond the uplink answered. */
  worked(cachegroup: CachegroupName, { fromMs, untilMs, silentMs }: Window): boolean {
    const had = (moments: Moments): boolean => moments.hasAny(fromMs, untilMs);
    const { responses, steadyMs, handshakes } = this.#recordOf(cachegroup);
    if (had(responses)) return true;
    // If no cache responds at all, a bad rollout of the monitors is likelier than the death of the CDN.
    if (!had(this.#anyCache) && !(had(this.#anyGroup) && had(this.#elsewhere))) return false;
    if (had(handshakes) || had(this.#beyondUplink)) return true;
    const missedMs = Math.min(silentMs, responses.latestMs + this.#known.config.intervalMs);
    const guessedMs = this.#guessedMs(this.#sample(had(this.#anyGroup), missedMs));
    // The answers after the uplink's return must not confirm the failures from before.
    if (guessedMs >= silentMs && untilMs > this.#lostMs) return true;
    // A cachegroup that has gone on answering without the uplink does not need it.
    const lostMs = Math.max(guessedMs, this.beyondMs, steadyMs);
    const outlasts = (timeMs: number): boolean =>
      responses.latestMs - timeMs > maxSilenceMs(this.#known.config);
    // The uplink may have worked for as long as a silent cachegroup of unclear distance answered.
    const mayBeLater = ({ name, answeredMs }: LiveCachegroup): boolean =>
      answeredMs < fromMs && this.#known.uplink.distanceOf(name) === 'unsure' && !outlasts(answeredMs);
    return outlasts(lostMs) && !this.#liveCachegroups().some(mayBeLater);
  }

  /** Returns the cachegroups that keep their last states because the uplink seems lost. Normally there are none. */
  reviewUplink(): readonly LiveCachegroup[] {
    if (!this.isInDoubt) return [];
    const [{ nowMs }, { beyondMs }] = [this.#known, this];
    const sample = this.#sample(!this.hearsNoGroup);
    const workedMs = Math.max(beyondMs, this.#guessedMs(sample));
    const silent = this.#liveCachegroups().filter(({ silentMs }) => (silentMs ?? NEVER) > workedMs);
    const left = sample?.filter((one) => !silent.includes(one)) ?? [];
    // A third may only be waiting for its next polls. A false alarm would delay the verdicts on the others.
    if (left.length > 0 && ONE_IN * left.length >= (sample?.length ?? 0)) return [];
    if (silent.length > 0) this.#lostMs = nowMs;
    // A proof may still be on its way.
    return silent.filter(({ silentMs }) => nowMs - (silentMs ?? nowMs) >= REQUEST_MS);
  }

  /** True if a failure has decided nothing yet, and nothing beyond the uplink has answered since. */
  get isInDoubt(): boolean {
    const { beyondMs } = this;
    return this.#known.caches.doubts
      .values()
      .some((one) => isUndecided(one) && (one.doubtMs ?? NEVER) > beyondMs);
  }

  /** True if so many places are beyond the uplink that only their answers show that it works. */
  get needsProof(): boolean {
    return this.#sample(!this.hearsNoGroup)?.length === 0;
  }

  /** True if no other group has responded lately, so that only caches can show that the network works. */
  get hearsNoGroup(): boolean {
    return this.#known.uplink.expected.length > 0 && this.#known.roster.hearsNoGroup;
  }

  /**
   * Returns true if the silence of these groups points to this monitor's network: no single fault explains it, or
   * one of them still sends requests. A single place that is silent in both directions has probably died.
   */
  suggestsCutOff(silent: readonly GroupName[], faults = this.#known.uplink.count(silent)): boolean {
    const { roster, usualPace } = this.#known;
    return faults > 1 || silent.some((group) => !roster.isDeaf(group, usualPace));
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

  /** A shortage of CPU delays the refusal of routers, but not the distrust of this monitor's failures. */
  get isCutOff(): boolean {
    const { nowMs, usualPace } = this.#known;
    return (this.#silenceReason(nowMs, usualPace) ?? this.cutOffReason(nowMs)) !== null;
  }

  /** True if this monitor should poll some cache now, so that it does not count as cut off. */
  get isQuiet(): boolean {
    const { config, nowMs } = this.#known;
    return nowMs - this.#reachedMs > maxSilenceMs(config) / 2;
  }

  /**
   * Returns the cachegroups that stand for what is beyond the uplink, where distances show too little of that. Null
   * means that the CDN is too small for a sample, so any cache will do.
   *
   * @param missedMs the time from which the failing cachegroup should have answered
   */
  #sample(hasGroupResponded: boolean, missedMs = NEVER): readonly LiveCachegroup[] | null {
    const { uplink, paths, roster, self, config } = this.#known;
    const isOwnedBy = (groups: readonly GroupName[], { name }: LiveCachegroup): boolean =>
      uplink.homesOf(name).some((owner) => groups.includes(owner));
    const wasReached = (name: CachegroupName): boolean =>
      uplink.distanceOf(name) === null &&
      FAMILIES.some((family) => paths.hasReached(self, pathKey(family, name)));
    // A cachegroup of unknown distance may be far if it is silent too, or answered this monitor before its restart.
    const mayBeFar = ({ name, answeredMs, silentMs }: LiveCachegroup): boolean =>
      answeredMs > NEVER &&
      !uplink.isNear(name) &&
      (silentMs !== null || answeredMs < missedMs || wasReached(name));
    const isFar = (one: LiveCachegroup): boolean => uplink.isFar(one.name) === true || mayBeFar(one);
    // A group that may be far is the same place as its cachegroups, if it has fallen silent with them.
    const beyond = uplink.expected.filter(
      (group) => uplink.isBeyond(group) || (uplink.mayBeBeyond(group) && roster.isGroupSilent(group)),
    );
    const here = this.#liveCachegroups().filter((one) => !isOwnedBy(beyond, one));
    // What may be either counts as both.
    const near = here.filter(({ name }) => uplink.isFar(name) !== true);
    const far = new Set(here.filter(isFar).map(({ name }) => config.cities.get(name) || name));
    const places = uplink.count(beyond) + far.size;
    if (this.suggestsCutOff(beyond, places)) return [];
    if (hasGroupResponded || !this.suggestsCutOff(uplink.expected)) return near.length > ONE_IN ? near : null;
    const others = near.filter((one) => !isOwnedBy([self.group], one));
    // Fewer cachegroups must not make it easier.
    return near.length > ONE_IN && this.#guessedMs(near) < this.#guessedMs(others) ? near : others;
  }

  /** Returns the latest time since which a third of a sample has answered some monitor. */
  #guessedMs(sample: readonly LiveCachegroup[] | null): number {
    if (sample === null) return Number.POSITIVE_INFINITY;
    return sample[Math.ceil(sample.length / ONE_IN) - 1]?.answeredMs ?? NEVER;
  }

  #liveCachegroups(): readonly LiveCachegroup[] {
    this.#live ??= liveCachegroups(this.#known);
    return this.#live;
  }

  #recordOf(cachegroup: CachegroupName): Cachegroup {
    return this.#cachegroups.getOrInsertComputed(cachegroup, () => ({
      fastestPolls: new RecentMinimum(),
      responses: new Moments(),
      steadyMs: NEVER,
      handshakes: new Moments(),
    }));
  }

  #silenceReason(nowMs: number, pace = this.#known.pace): string | null {
    const { config } = this.#known;
    const silenceMs = nowMs - this.#reachedMs;
    // Once all caches are drained, their statuses are all that routers need.
    if (!config.usesNetwork || !config.hasCachesInService || silenceMs <= pace.longer(maxSilenceMs(config)))
      return null;
    const since = Number.isFinite(silenceMs) ? `for ${Math.round(silenceMs / 1000)} s` : 'since the start';
    return `no cache has answered ${since}: either all are down, or this monitor is cut off from the caches`;
  }
}
