import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import type { CachegroupName, CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import type { ServerStatus } from '../../../common/traffic-ops/monitoring.ts';
import type { HealthProtocol } from '../../config/settings.ts';
import { hasOwnVerdict, isPolledLocally } from '../../health/cache-state.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { UnreachableGroups, UnreportedCaches } from './failover.ts';
import { Handover } from './handover.ts';
import { MemberLiveness, type MemberPollOutcome } from './member-liveness.ts';
import { membersOf, Responsibility } from './responsibility.ts';
import { type PeerSources, resolveVerdict, type SourceTiers, sourcesByPriority } from './verdict-sources.ts';

export interface OwnershipOptions {
  readonly self: MonitorName;
  readonly states: Pick<CacheStates, 'get' | 'receive'>;
  readonly sources: PeerSources;
}

/** The part of a plan that decides, together with the live monitors, which monitor polls which cache. */
export interface OwnershipConfig {
  readonly assignment: AssignmentDocument;
  /** The only caches that a developer's monitor polls. Other monitors poll their whole share. */
  readonly onlyCaches?: ReadonlySet<CacheName> | null;
  /** All caches of the snapshot. */
  readonly monitoredCaches: readonly MonitoredCache[];
  readonly protocol: HealthProtocol;
  /**
   * If no member of a group answers for this long, this monitor polls that group's caches. The same applies,
   * a little later, to a cache that no monitor reports. 0 disables both.
   */
  readonly groupFailoverMs: number;
  /** The interval at which monitors poll each other. */
  readonly peerIntervalMs: number;
  /** The time that a starting member gets to poll its caches for the first time. */
  readonly startTimeoutMs: number;
  /** A warning is logged if the new owner of a cache answers for this long without reporting it. */
  readonly handoverTimeoutMs: number;
}

/** The sender of a report: a member of this monitor's group, or another group. */
export type Reporter =
  | { readonly kind: 'member'; readonly name: MonitorName }
  | { readonly kind: 'group'; readonly name: GroupName };

/**
 * Decides which caches this monitor polls, and adopts the verdicts of other monitors for the rest. In a
 * handover the old owner keeps polling a cache until the new one reports it, so every cache always has a
 * poller.
 */
export class CacheOwnership {
  readonly liveness = new MemberLiveness();
  readonly #options: OwnershipOptions;
  readonly #unreachable = new UnreachableGroups();
  readonly #handover = new Handover();
  readonly #unreported = new UnreportedCaches();
  #config: OwnershipConfig | null = null;
  #responsibility: Responsibility | null = null;
  #elsewhere: ReadonlySet<CacheName> = new Set();

  constructor(options: OwnershipOptions) {
    this.#options = options;
  }

  /** Applies a new plan and updates `polledElsewhere`. */
  configure(config: OwnershipConfig, nowMs: number): void {
    this.#config = config;
    const { group: own, groups } = config.assignment;
    this.liveness.track(
      membersOf(config.assignment)
        .map(({ name }) => name)
        .filter((name) => name !== this.#options.self),
      config,
      nowMs,
    );
    const others = groups.filter((group) => group.name !== own && group.members.length > 0);
    this.#unreachable.track(others.map(({ name }) => name));
    this.#distribute(nowMs);
  }

  /** Records a poll of a member of this monitor's group. Returns true if the ownership changed. */
  memberPolled(name: MonitorName, outcome: MemberPollOutcome, timeMs: number): boolean {
    if (!this.liveness.polled(name, outcome, timeMs)) return false;
    this.#distribute(timeMs);
    return true;
  }

  /**
   * Adopts the reported verdicts, and ends the handover of each cache that its new owner reports.
   *
   * @returns true if the ownership changed
   */
  recordReport(reporter: Reporter, caches: Iterable<CacheName>, nowMs: number): boolean {
    if (reporter.kind === 'group') this.#unreachable.answered(reporter.name);
    const handedOver: CacheName[] = [];
    // Others may still repeat the former owner's verdict for this long after a change.
    const echoMs = 2 * (this.#config?.peerIntervalMs ?? 0);
    const known = new Map<CachegroupName, SourceTiers>();
    for (const cache of caches) {
      const leavingMs = this.#handover.leavingForMs(cache, nowMs);
      if (leavingMs !== null && leavingMs > echoMs && this.#isOwner(reporter, cache)) {
        this.#handover.end(cache);
        handedOver.push(cache);
      } else this.#adoptVerdict(cache, known, nowMs);
    }
    if (handedOver.length === 0) return false;
    this.#elsewhere = new Set([...this.#elsewhere, ...handedOver]);
    return true;
  }

  /** Adopts other monitors' verdicts on those of these caches that have no local verdict. */
  adoptVerdicts(caches: Iterable<CacheName>, nowMs: number): void {
    const known = new Map<CachegroupName, SourceTiers>();
    for (const cache of caches) this.#adoptVerdict(cache, known, nowMs);
  }

  /**
   * Checks the timeouts.
   *
   * @returns whether the ownership changed, and the caches whose handover has just become overdue
   */
  tick(nowMs: number): { readonly hasChanged: boolean; readonly overdue: readonly CacheName[] } {
    if (this.#config === null) return { hasChanged: false, overdue: [] };
    const { groupFailoverMs, handoverTimeoutMs } = this.#config;
    const hasFailedOver = this.#unreachable.tick(nowMs, groupFailoverMs);
    if (hasFailedOver) this.#distribute(nowMs);
    const hasTaken = this.#takeOverUnreported(nowMs);
    const overdue = this.#handover.overdue(nowMs, handoverTimeoutMs, (cache) => this.#hasOwner(cache));
    return { hasChanged: hasFailedOver || hasTaken, overdue };
  }

  /** The caches of the snapshot that this monitor does not poll. Each change creates a new set. */
  get polledElsewhere(): ReadonlySet<CacheName> {
    return this.#elsewhere;
  }

  /** The current distribution of the caches, or null before the first plan. */
  get responsibility(): Responsibility | null {
    return this.#responsibility;
  }

  /** The number of caches that this monitor is handing over. */
  get leaving(): number {
    return this.#handover.size;
  }

  /** The unreachable groups whose caches this group has taken over. */
  get silentGroups(): ReadonlySet<GroupName> {
    return this.#unreachable.groups;
  }

  /**
   * Returns true if this group reports the cache to other groups. That is the case if it owns the cachegroup
   * or is handing it over, and a member has a verdict on the cache.
   */
  hasGroupVerdict(cache: CacheName): boolean {
    const state = this.#options.states.get(cache);
    if (state === undefined || this.#responsibility === null) return false;
    const { cachegroup, name } = state.monitored.server;
    if (hasOwnVerdict(state)) return this.#handover.isLeaving(name) || this.#responsibility.isOwn(cachegroup);
    return this.#responsibility.isOwn(cachegroup) && this.#options.sources.members.opinions(name).length > 0;
  }

  /** @param known caches the sources, which are the same for all caches of a cachegroup */
  #adoptVerdict(cache: CacheName, known: Map<CachegroupName, SourceTiers>, nowMs: number): void {
    const { states, sources } = this.#options;
    const state = states.get(cache);
    if (state === undefined || this.#responsibility === null || this.#config === null) return;
    if (hasOwnVerdict(state)) return;
    const { cachegroup } = state.monitored.server;
    let tiers = known.get(cachegroup);
    if (tiers === undefined) {
      tiers = sourcesByPriority(cachegroup, this.#responsibility, sources);
      known.set(cachegroup, tiers);
    }
    const sourced = resolveVerdict(cache, tiers, this.#config.protocol);
    if (sourced !== null) states.receive(cache, { ...sourced, receivedMs: nowMs });
  }

  #distribute(nowMs: number): void {
    if (this.#config === null) return;
    const { assignment, onlyCaches = null, monitoredCaches } = this.#config;
    const { self, states } = this.#options;
    const presence = { liveMembers: new Set(this.liveness.live), silentGroups: this.#unreachable.groups };
    const responsibility = new Responsibility(assignment, self, presence, onlyCaches);
    const elsewhere = new Set<CacheName>();
    const gone = new Set(this.#handover.caches);
    for (const { name, server, status } of monitoredCaches) {
      if (gone.size > 0) gone.delete(name);
      if (responsibility.isMine(name, server.cachegroup)) {
        this.#handover.end(name);
        continue;
      }
      const state = states.get(name);
      const isKnownHere =
        state !== undefined &&
        (hasOwnVerdict(state) || (isPolledLocally(state) && this.#handover.isLeaving(name)));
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
   * Takes over caches that no monitor reports, until their owner does. The members whose share would include
   * a cache start earlier and report it, so that the other members need not poll it.
   */
  #takeOverUnreported(nowMs: number): boolean {
    const responsibility = this.#responsibility;
    if (this.#config === null || responsibility === null || this.#config.groupFailoverMs === 0) return false;
    const { groupFailoverMs, startTimeoutMs } = this.#config;
    const { self, states, sources } = this.#options;
    const reported = [...sources.groups.available, ...sources.members.available].map(
      ({ answer }) => answer.caches,
    );
    const unreported = this.#unreported.findOverdue(
      this.#elsewhere,
      (cache) =>
        reported.some((caches) => caches.has(cache)) || !isToBePolled(states.get(cache)?.monitored.status),
      (cache) => groupFailoverMs + startTimeoutMs * (responsibility.isInShare(cache, self) ? 1 : 2),
      nowMs,
    );
    if (unreported.length === 0) return false;
    for (const cache of unreported) this.#handover.begin(cache, nowMs);
    const taken = new Set(unreported);
    this.#elsewhere = new Set([...this.#elsewhere].filter((cache) => !taken.has(cache)));
    return true;
  }

  /** Returns true if this reporter has to poll the cache now. */
  #isOwner(reporter: Reporter, cache: CacheName): boolean {
    const cachegroup = this.#options.states.get(cache)?.monitored.server.cachegroup;
    if (cachegroup === undefined || this.#responsibility === null) return false;
    return reporter.kind === 'group'
      ? this.#responsibility.groupsOf(cachegroup).includes(reporter.name)
      : this.#responsibility.isPolledHere(cachegroup) && this.#responsibility.isInShare(cache, reporter.name);
  }

  /** Returns true if any monitor that has to poll the cache answers. */
  #hasOwner(cache: CacheName): boolean {
    const { members, groups } = this.#options.sources;
    return (
      groups.available.some(({ name }) => this.#isOwner({ kind: 'group', name }, cache)) ||
      members.available.some(({ name }) => this.#isOwner({ kind: 'member', name }, cache))
    );
  }
}

const isToBePolled = (status: ServerStatus | undefined): boolean =>
  status === 'REPORTED' || status === 'ADMIN_DOWN';
