/** Knows what lies beyond this monitor's uplink. See "What is beyond the uplink" in docs/internals/own-network.md. */

import type { CachegroupName, GroupName } from '../../../common/ids.ts';
import { LastingMinimum } from '../../../common/lasting-minimum.ts';
import { keepOnly } from '../../../common/maps.ts';
import { RecentMinimum } from '../../../common/recent-minimum.ts';
import { Distance } from './distance.ts';
import { FAMILIES } from './families.ts';
import type { PollEnd } from './messages.ts';
import { hasAnswerSince, pathKey } from './paths.ts';
import type { Records } from './records.ts';
import type { ReportedUplink } from './roster-rows.ts';
import { FAR_GROUP_MS, FAR_MS, HOP_MS, NEVER } from './timing.ts';
import { HERE } from './verdicts-config.ts';

interface CachegroupDistance {
  readonly handshakes: Distance;
  /** The time of an answer includes the cache's own work, and this monitor's stalls. */
  readonly answers: LastingMinimum;
  /** The handshakes of the polls that have failed since the last answer, and the end of the first. */
  failed: { readonly fastest: RecentMinimum; readonly sinceMs: number } | null;
}

/** A busy moment of this process, such as its start, makes a near cachegroup seem far. So it takes this many. */
const ROUNDS = 3;

/** While delays hide a distance, it is measured quickly up to this many times. */
const MAX_ROUNDS = 12;

export class Uplink {
  /** The other groups and sites, without those that have never been heard while their caches answer. */
  expected: readonly GroupName[] = [];
  readonly #known: Records;
  readonly #cachegroups = new Map<CachegroupName, CachegroupDistance>();
  /** A cachegroup is beyond the uplink from this round trip on. */
  #farMs = FAR_MS;
  /** The least time that any cachegroup takes, and whether times show that any is far. */
  #nearestMs = Number.POSITIVE_INFINITY;
  #measuresFar = false;
  readonly #leastDelay = new LastingMinimum();
  /** The cachegroups that were near before this monitor's start. */
  readonly #wereNear = new Set<CachegroupName>();

  constructor(known: Records) {
    this.#known = known;
  }

  /** Forgets what has left the CDN. */
  configure(): void {
    keepOnly(this.#cachegroups, this.#known.caches.byCachegroup);
    this.review();
  }

  /** A group that has never been heard is not running yet, unless its caches fail too: this one may then be cut off. */
  review(): void {
    const { self, roster, config, delayMs, nowMs } = this.#known;
    this.#leastDelay.add(nowMs, delayMs);
    const reaches = (one: CachegroupName): boolean =>
      FAMILIES.some((family) => hasAnswerSince(self, pathKey(family, one), NEVER));
    this.expected = [...config.groups].flatMap(([group, { cachegroups }]) =>
      roster.group(group).heardMs > NEVER || (cachegroups.length > 0 && !cachegroups.some(reaches))
        ? group
        : [],
    );
    // Groups that users have put behind one uplink may be far apart, and so may the caches in their buildings.
    const stated = [...config.groups.keys()].filter((one) => roster.group(one).uplink.name === config.uplink);
    const distances = stated.map((one) => roster.distanceTo(one) ?? 0);
    this.#farMs = FAR_MS + Math.max(0, ...distances.filter((ms) => ms >= FAR_GROUP_MS));
    this.#nearestMs = Math.min(...this.#cachegroups.values().map(mostMsOf));
    this.#measuresFar = this.#cachegroups.keys().some((one) => this.distanceOf(one) === 'far');
  }

  /** What this monitor reports. */
  get own(): ReportedUplink {
    const { roster, config, delayMs } = this.#known;
    const sharedWith = [...config.groups.keys()].filter(
      (one) => roster.distanceTo(one) !== null && !this.isBeyond(one),
    );
    return {
      name: config.uplink ?? undefined,
      sharedWith: sharedWith.length > 0 ? sharedWith : undefined,
      delayMs: Math.round(delayMs),
    };
  }

  /** Returns true if a group or site has another uplink. One that has never responded may have. */
  isBeyond(group: GroupName): boolean {
    const { roster, config } = this.#known;
    const { uplink, sites, group: own } = config;
    const { name } = roster.group(group).uplink;
    if (group === own) return false;
    if (uplink !== null && name !== undefined) return name !== uplink;
    if (sites.others.size > 0) return sites.others.has(group);
    return !config.groups.get(group)?.isHere && (roster.distanceTo(group) ?? FAR_GROUP_MS) >= FAR_GROUP_MS;
  }

  /** Returns the groups that a cachegroup is presumably near, so that one fault silences both. */
  homesOf(cachegroup: CachegroupName): readonly GroupName[] {
    const { roster, config } = this.#known;
    const near = this.expected.filter((one) => roster.group(one).uplink.near?.includes(cachegroup));
    return [...(config.homes.get(cachegroup) ?? []), ...near];
  }

  /** Returns true if a group is beyond the uplink, or delays hide whether it is and none of its cachegroups is near. */
  mayBeBeyond(group: GroupName): boolean {
    const { roster, config } = this.#known;
    const { isHere, cachegroups = [] } = config.groups.get(group) ?? {};
    const isStated = isHere || config.sites.others.size > 0 || config.uplink !== null;
    const isSlow = !isStated && roster.group(group).distance.mostMs >= FAR_GROUP_MS;
    return this.isBeyond(group) || (isSlow && !cachegroups.some((one) => this.isNear(one)));
  }

  /** Returns how many independent faults it takes to silence these groups: one per other uplink, and per group that may be here. */
  count(groups: readonly GroupName[]): number {
    const { roster, config } = this.#known;
    const beyond = groups.filter((group) => this.isBeyond(group));
    const seen = new Set<string>();
    let count = groups.length - beyond.length;
    for (const group of beyond) {
      const { name, sharedWith = [], near = [] } = roster.group(group).uplink;
      const keys = [
        group,
        ...sharedWith,
        ...[...near, ...(config.groups.get(group)?.cachegroups ?? [])].map((one) => `beside ${one}`),
        ...(name === undefined ? [] : [`uplink ${name}`]),
      ];
      if (!keys.some((key) => seen.has(key))) count++;
      for (const key of keys) seen.add(key);
    }
    return count;
  }

  /** Measures the distance of a cachegroup with a usable answer. */
  answered(cachegroup: CachegroupName, { handshakeMs, durationMs, endMs }: PollEnd): void {
    const distance = this.#cachegroups.getOrInsertComputed(cachegroup, newDistance);
    distance.answers.add(endMs, durationMs + this.#known.nowMs - endMs);
    distance.failed = null;
    if (handshakeMs !== undefined) distance.handshakes.add(endMs, handshakeMs, this.#known.delayMs);
  }

  /** Takes a result of `roundTripTo` from before this monitor's start. New answers overrule it. */
  recall(cachegroup: CachegroupName, roundTripMs: number): void {
    if (roundTripMs < FAR_MS) this.#wereNear.add(cachegroup);
    else {
      const { handshakes } = this.#cachegroups.getOrInsertComputed(cachegroup, newDistance);
      for (let ago = ROUNDS; ago > 0; ago--)
        handshakes.add(this.#known.nowMs - ago * 2 * HOP_MS, roundTripMs, 0);
    }
  }

  /** Returns 0 for a near cachegroup, and null if the distance is unclear. It is rounded, so that it rarely changes. */
  roundTripTo(cachegroup: CachegroupName): number | null {
    const distance = this.#cachegroups.get(cachegroup);
    if (distance === undefined || this.distanceOf(cachegroup) !== 'far')
      return this.#isMeasuredNear(cachegroup) ? 0 : null;
    return Number(roundTripOf(distance).toPrecision(2));
  }

  /**
   * Takes a poll without a response. Returns true if the cache's host has refused or accepted the connection. A
   * firewall or proxy on this side does that too, but much sooner than the round trip allows.
   */
  isFromHost(cachegroup: CachegroupName, { response, handshakeMs, endMs }: PollEnd): boolean {
    const distance = this.#cachegroups.get(cachegroup);
    if (distance === undefined || handshakeMs === undefined) return false;
    if (distance.handshakes.rounds < ROUNDS || roundTripOf(distance) < FAR_MS) return response === 'refused';
    // It has been sent again, so its time says nothing about where it has ended.
    if (handshakeMs - this.#known.delayMs > roundTripOf(distance) + HOP_MS) return false;
    distance.failed ??= { fastest: new RecentMinimum(), sinceMs: endMs };
    const fastestMs = distance.failed.fastest.addAt(endMs, handshakeMs) - this.#known.delayMs;
    // A busy moment of this process makes a single refusal look late.
    return endMs - distance.failed.sinceMs >= HOP_MS && 2 * fastestMs >= roundTripOf(distance);
  }

  /** Returns what the round trips to a cachegroup show, or null if it has never answered. */
  distanceOf(cachegroup: CachegroupName): 'near' | 'unsure' | 'far' | null {
    const distance = this.#cachegroups.get(cachegroup);
    if (distance === undefined) return null;
    const isShort = Math.min(distance.handshakes.ms, distance.answers.value) < this.#farMs;
    if (isShort && mostMsOf(distance) - this.#nearestMs < this.#farMs) return 'near';
    return distance.handshakes.rounds >= ROUNDS && roundTripOf(distance) >= this.#farMs ? 'far' : 'unsure';
  }

  /** Returns how soon a cachegroup needs another handshake, or null if it has never answered, or is proven to be near. */
  needsHandshake(cachegroup: CachegroupName): 'soon' | 'later' | null {
    const distance = this.#cachegroups.get(cachegroup);
    if (distance === undefined || mostMsOf(distance) < this.#farMs) return null;
    return this.distanceOf(cachegroup) === 'far' || distance.handshakes.rounds >= MAX_ROUNDS
      ? 'later'
      : 'soon';
  }

  /** Returns true if a cachegroup is beyond the uplink, false if nothing shows that, or null if it has never answered. */
  isFar(cachegroup: CachegroupName): boolean | null {
    const { roster, config } = this.#known;
    const city = config.cities.get(cachegroup);
    const distance = this.#cachegroups.get(cachegroup);
    if (city === HERE) return false;
    // A monitor may not be where its cachegroup is. Times show that, if they tell near from far at all.
    if (city !== undefined && this.#farMs === FAR_MS)
      return !(this.#measuresFar && this.#isMeasuredNear(cachegroup));
    if (distance === undefined) return null;
    if (this.distanceOf(cachegroup) === 'far') return true;
    const ownMs = Math.min(this.#leastDelay.value, this.#known.delayMs);
    // A proxy may answer the handshakes. A cachegroup is then with its owner, unless it answers sooner than that could.
    return this.homesOf(cachegroup).some((owner) => {
      const distanceMs = roster.distanceTo(owner);
      if (distanceMs === null) return config.sites.others.has(owner);
      return (
        this.isBeyond(owner) &&
        (distanceMs < FAR_GROUP_MS || distance.answers.value - ownMs + FAR_MS >= distanceMs)
      );
    });
  }

  /** Returns true if times show that a cachegroup is near, and nothing says otherwise. It may be neither near nor far. */
  isNear(cachegroup: CachegroupName): boolean {
    return this.#isMeasuredNear(cachegroup) && this.isFar(cachegroup) !== true;
  }

  #isMeasuredNear(cachegroup: CachegroupName): boolean {
    const distance = this.distanceOf(cachegroup);
    return distance === null ? this.#wereNear.has(cachegroup) : distance === 'near';
  }
}

const newDistance = (): CachegroupDistance => ({
  handshakes: new Distance(ROUNDS),
  answers: new LastingMinimum(),
  failed: null,
});

const roundTripOf = ({ handshakes, answers }: CachegroupDistance): number =>
  Math.min(handshakes.leastMs, answers.value);

const mostMsOf = ({ handshakes, answers }: CachegroupDistance): number =>
  Math.min(handshakes.mostMs, answers.value);
