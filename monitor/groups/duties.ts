import type { AssignmentDocument } from '../../common/assignment/document.ts';
import type { CachegroupName, CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import type { ServerStatus } from '../../common/traffic-ops/monitoring.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { Handover } from './handover.ts';
import { MemberLiveness, type MemberSign } from './member-liveness.ts';
import { Responsibility } from './responsibility.ts';
import { SilentGroups } from './silent-groups.ts';
import { UntoldCaches } from './untold-caches.ts';
import { type Circles, circlesFor, type Speakers, wordOn } from './whose-word.ts';

export interface DutiesOptions {
  readonly self: MonitorName;
  readonly states: Pick<CacheStates, 'get' | 'receive'>;
  readonly speakers: Speakers;
}

/** Determines, together with the live monitors, which monitor polls which caches. */
export interface DutiesConfig {
  readonly assignment: AssignmentDocument;
  /** The only caches that a developer's monitor polls; null or absent: all in its share. */
  readonly onlyCaches?: ReadonlySet<CacheName> | null;
  /** All caches of the snapshot. */
  readonly subjects: readonly MonitoredCache[];
  readonly protocol: HealthProtocol;
  /**
   * If no member of a group answers for this long, in ms, its caches are polled here; 0: never. The same
   * applies to a cache that nobody reports, after its owner has had the time to poll it.
   */
  readonly groupFailoverMs: number;
  /** How often monitors ask each other, in ms. */
  readonly peerIntervalMs: number;
  /** How long another member may take until it knows its caches for the first time, in ms. */
  readonly startPatienceMs: number;
  /** How long the new owner of a cache may answer without reporting it before this is logged, in ms. */
  readonly handoverTimeoutMs: number;
}

/** Who said something: a member of the own group, or another group. */
export type Speaker =
  | { readonly kind: 'member'; readonly name: MonitorName }
  | { readonly kind: 'group'; readonly name: GroupName };

/**
 * Which caches this monitor polls, and whose verdict it takes over for all others. In a handover, the old
 * owner polls the cache until the new one reports a verdict. So no cache is ever without a poller or a
 * verdict.
 */
export class Duties {
  readonly liveness = new MemberLiveness();
  readonly #options: DutiesOptions;
  readonly #silence = new SilentGroups();
  readonly #handover = new Handover();
  readonly #untold = new UntoldCaches();
  #config: DutiesConfig | null = null;
  #responsibility: Responsibility | null = null;
  #elsewhere: ReadonlySet<CacheName> = new Set();

  constructor(options: DutiesOptions) {
    this.#options = options;
  }

  /** Takes over a new assignment, snapshot or setting. Changes `elsewhere`. */
  configure(config: DutiesConfig, nowMs: number): void {
    this.#config = config;
    const { group: own, groups } = config.assignment;
    const members = groups.find(({ name }) => name === own)?.members ?? [];
    this.liveness.follow(
      members.map(({ name }) => name).filter((name) => name !== this.#options.self),
      config,
      nowMs,
    );
    const others = groups.filter((group) => group.name !== own && group.members.length > 0);
    this.#silence.follow(others.map(({ name }) => name));
    this.#distribute(nowMs);
  }

  /** Takes in a poll of a member of the own group. @returns whether other caches are polled here now */
  memberPolled(name: MonitorName, sign: MemberSign, timeMs: number): boolean {
    if (!this.liveness.polled(name, sign, timeMs)) return false;
    this.#distribute(timeMs);
    return true;
  }

  /**
   * Takes over the verdicts of others on these caches where this monitor has none of its own. Stops polling a
   * cache when its new owner reports it.
   *
   * @returns whether other caches are polled here now
   */
  heard(speaker: Speaker, caches: Iterable<CacheName>, nowMs: number): boolean {
    if (speaker.kind === 'group') this.#silence.answered(speaker.name);
    const givenUp: CacheName[] = [];
    // For this long after a change, others may still repeat what they heard from the former poller.
    const hearsayMs = 2 * (this.#config?.peerIntervalMs ?? 0);
    const known = new Map<CachegroupName, Circles>();
    for (const cache of caches) {
      const leavingMs = this.#handover.leavingForMs(cache, nowMs);
      if (leavingMs !== null && leavingMs > hearsayMs && this.#isOwner(speaker, cache)) {
        this.#handover.end(cache);
        givenUp.push(cache);
      } else this.#takeWord(cache, known, nowMs);
    }
    if (givenUp.length === 0) return false;
    this.#elsewhere = new Set([...this.#elsewhere, ...givenUp]);
    return true;
  }

  /** Takes over the verdicts of others on these caches where this monitor has none of its own. */
  takeWords(caches: Iterable<CacheName>, nowMs: number): void {
    const known = new Map<CachegroupName, Circles>();
    for (const cache of caches) this.#takeWord(cache, known, nowMs);
  }

  /**
   * Does what depends on time only.
   *
   * @returns `hasChanged`: whether other caches are polled here now; `untaken`: caches that it still polls
   *   because their new owner answers without reporting them; each cache once
   */
  pass(nowMs: number): { readonly hasChanged: boolean; readonly untaken: readonly CacheName[] } {
    if (this.#config === null) return { hasChanged: false, untaken: [] };
    const { groupFailoverMs, handoverTimeoutMs } = this.#config;
    const isSilenceOther = this.#silence.pass(nowMs, groupFailoverMs);
    if (isSilenceOther) this.#distribute(nowMs);
    const hasTaken = this.#takeUntold(nowMs);
    const untaken = this.#handover.overdue(nowMs, handoverTimeoutMs, (cache) => this.#hasOwner(cache));
    return { hasChanged: isSilenceOther || hasTaken, untaken };
  }

  /** Caches of the snapshot that this monitor does not poll. A change makes a new set. */
  get elsewhere(): ReadonlySet<CacheName> {
    return this.#elsewhere;
  }

  /** null: not configured yet. */
  get responsibility(): Responsibility | null {
    return this.#responsibility;
  }

  /** How many caches of others are still polled here. */
  get leaving(): number {
    return this.#handover.size;
  }

  /** Silent groups, for which this group stands in. */
  get silentGroups(): ReadonlySet<GroupName> {
    return this.#silence.groups;
  }

  /**
   * Whether to report this cache to other groups as the verdict of this group: the group owns its cachegroup,
   * or is handing it over, and a member has a verdict on it.
   */
  isGroupsWord(cache: CacheName): boolean {
    const state = this.#options.states.get(cache);
    if (state === undefined || this.#responsibility === null) return false;
    const { cachegroup, name } = state.subject.server;
    if (state.isDirect && state.polled)
      return this.#handover.isLeaving(name) || this.#responsibility.isOwn(cachegroup);
    return this.#responsibility.isOwn(cachegroup) && this.#options.speakers.members.opinions(name).length > 0;
  }

  /** @param known circles that were worked out already: they are the same for all caches of a cachegroup */
  #takeWord(cache: CacheName, known: Map<CachegroupName, Circles>, nowMs: number): void {
    const { states, speakers } = this.#options;
    const state = states.get(cache);
    if (state === undefined || this.#responsibility === null || this.#config === null) return;
    if (state.isDirect && state.polled) return;
    const { cachegroup } = state.subject.server;
    let circles = known.get(cachegroup);
    if (circles === undefined) {
      circles = circlesFor(cachegroup, this.#responsibility, speakers);
      known.set(cachegroup, circles);
    }
    const word = wordOn(cache, circles, this.#config.protocol);
    if (word !== null) states.receive(cache, { ...word, receivedMs: nowMs });
  }

  #distribute(nowMs: number): void {
    if (this.#config === null) return;
    const { assignment, onlyCaches = null, subjects } = this.#config;
    const { self, states } = this.#options;
    const presence = { liveMembers: new Set(this.liveness.live), silentGroups: this.#silence.groups };
    const responsibility = new Responsibility(assignment, self, presence, onlyCaches);
    const elsewhere = new Set<CacheName>();
    const gone = new Set(this.#handover.caches);
    for (const { name, server, status } of subjects) {
      if (gone.size > 0) gone.delete(name);
      if (responsibility.isMine(name, server.cachegroup)) {
        this.#handover.end(name);
        continue;
      }
      const state = states.get(name);
      const isKnownHere = state?.isDirect === true && (state.polled || this.#handover.isLeaving(name));
      if (isKnownHere && isToBePolled(status)) this.#handover.begin(name, nowMs);
      else {
        this.#handover.end(name);
        elsewhere.add(name);
      }
    }
    for (const cache of gone) this.#handover.end(cache);
    this.#responsibility = responsibility;
    this.#elsewhere = elsewhere;
  }

  /**
   * Polls caches of which no monitor reports anything, until their owner does. Members whose share would
   * include the cache begin earlier. They report it to the others, which then need not poll it.
   */
  #takeUntold(nowMs: number): boolean {
    const responsibility = this.#responsibility;
    if (this.#config === null || responsibility === null || this.#config.groupFailoverMs === 0) return false;
    const { groupFailoverMs, startPatienceMs } = this.#config;
    const { self, states, speakers } = this.#options;
    const told = [...speakers.groups.available, ...speakers.members.available].map(
      ({ answer }) => answer.caches,
    );
    const untold = this.#untold.look(
      this.#elsewhere,
      (cache) => told.some((caches) => caches.has(cache)) || !isToBePolled(states.get(cache)?.subject.status),
      (cache) => groupFailoverMs + startPatienceMs * (responsibility.isInShare(cache, self) ? 1 : 2),
      nowMs,
    );
    if (untold.length === 0) return false;
    for (const cache of untold) this.#handover.begin(cache, nowMs);
    const taken = new Set(untold);
    this.#elsewhere = new Set([...this.#elsewhere].filter((cache) => !taken.has(cache)));
    return true;
  }

  /** Whether this speaker has to poll the cache now. */
  #isOwner(speaker: Speaker, cache: CacheName): boolean {
    const cachegroup = this.#options.states.get(cache)?.subject.server.cachegroup;
    if (cachegroup === undefined || this.#responsibility === null) return false;
    return speaker.kind === 'group'
      ? this.#responsibility.groupsOf(cachegroup).includes(speaker.name)
      : this.#responsibility.isPolledHere(cachegroup) && this.#responsibility.isInShare(cache, speaker.name);
  }

  /** Whether any monitor that has to poll the cache now answers at all. */
  #hasOwner(cache: CacheName): boolean {
    const { members, groups } = this.#options.speakers;
    return (
      groups.available.some(({ name }) => this.#isOwner({ kind: 'group', name }, cache)) ||
      members.available.some(({ name }) => this.#isOwner({ kind: 'member', name }, cache))
    );
  }
}

const isToBePolled = (status: ServerStatus | undefined): boolean =>
  status === 'REPORTED' || status === 'ADMIN_DOWN';
