import type { Failover } from '../../../common/assignment/document.ts';
import type { CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import type { ServerStatus } from '../../../common/snapshot/monitoring.ts';
import { hasOwnVerdict, isPolledLocally } from '../../health/cache-state.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import type { PeerStates } from '../../peers/peer-states.ts';
import type { Reporter } from '../verdicts/roster-rows.ts';
import { twoReportsMs } from '../verdicts/timing.ts';
import { Handover } from './handover.ts';
import { membersOf, Responsibility } from './responsibility.ts';
import { type GroupNews, type TakeoverConfig, Takeovers } from './takeovers.ts';

export interface OwnershipOptions {
  readonly self: MonitorName;
  readonly states: Pick<CacheStates, 'get'>;
  /** The other members of this monitor's group, with their last answers. */
  readonly members: PeerStates<MonitorName>;
  readonly news: GroupNews;
}

/** The part of a plan that decides, together with the live monitors, which monitor polls which cache. */
export interface OwnershipConfig extends TakeoverConfig {
  /** The only caches that a developer's monitor polls. Other monitors poll their whole share. */
  readonly onlyCaches?: ReadonlySet<CacheName> | null;
  /** All caches of the snapshot. */
  readonly monitoredCaches: readonly MonitoredCache[];
  /** A warning is logged if the new owner of a cache answers for this long without reporting it. */
  readonly handoverTimeoutMs: number;
}

/**
 * Decides which caches this monitor polls. In a handover the old owner keeps polling a cache until the new one
 * reports it, so every cache always has a poller.
 */
export class CacheOwnership {
  readonly takeovers: Takeovers;
  readonly #options: OwnershipOptions;
  readonly #handover = new Handover();
  #config: OwnershipConfig | null = null;
  #responsibility: Responsibility | null = null;
  #elsewhere: ReadonlySet<CacheName> = new Set();

  constructor(options: OwnershipOptions) {
    this.#options = options;
    this.takeovers = new Takeovers(options.news);
  }

  /** Applies a new plan and updates `polledElsewhere`. */
  configure(config: OwnershipConfig): void {
    this.#config = config;
    const [before, next] = [
      this.#responsibility,
      new Responsibility(config.assignment, this.#options.self, { liveMembers: new Set() }),
    ];
    this.takeovers.keepOnly((one) => before?.ownersOf(one).join() === next.ownersOf(one).join());
    this.distribute();
  }

  /**
   * Ends the handover of each cache that its new owner reports.
   *
   * @returns true if the ownership changed
   */
  recordReport(reporter: Reporter, caches: Iterable<CacheName>): boolean {
    if (this.#config === null || this.#handover.size === 0) return false;
    const handedOver: CacheName[] = [];
    // Others may still repeat the former owner's verdict for this long after a change.
    const echoMs = twoReportsMs(this.#config);
    for (const cache of caches) {
      const leavingMs = this.#handover.leavingForMs(cache, this.#nowMs);
      if (leavingMs !== null && leavingMs > echoMs && this.#isOwner(reporter, cache)) {
        this.#handover.end(cache);
        handedOver.push(cache);
      }
    }
    if (handedOver.length === 0) return false;
    this.#elsewhere = new Set([...this.#elsewhere, ...handedOver]);
    return true;
  }

  /**
   * Checks the timeouts.
   *
   * @returns whether the ownership changed, and the caches whose handover has just become overdue
   */
  tick(): { readonly hasChanged: boolean; readonly overdue: readonly CacheName[] } {
    if (this.#config === null || this.#responsibility === null) return { hasChanged: false, overdue: [] };
    const { handoverTimeoutMs } = this.#config;
    const hasFailedOver = this.takeovers.tick(this.#config, this.#responsibility);
    if (hasFailedOver) this.distribute();
    const overdue = this.#handover.overdue(this.#nowMs, handoverTimeoutMs, (cache) => this.#hasOwner(cache));
    return { hasChanged: hasFailedOver, overdue };
  }

  /** The caches of the snapshot that this monitor does not poll. Each change creates a new set. */
  get polledElsewhere(): ReadonlySet<CacheName> {
    return this.#elsewhere;
  }

  /** The current distribution of the caches, or null before the first plan. */
  get responsibility(): Responsibility | null {
    return this.#responsibility;
  }

  /** The takeovers by other groups than the owner. */
  get standIns(): readonly Failover[] {
    return [...this.takeovers.current].flatMap(([cachegroup, { standIn }]) => {
      const owners = this.#responsibility?.ownersOf(cachegroup) ?? [];
      return owners.includes(standIn) ? [] : owners.map((home) => ({ cachegroup, home, standIn }));
    });
  }

  /** The number of caches that this monitor is handing over. */
  get leaving(): number {
    return this.#handover.size;
  }

  /**
   * Returns true if this group reports the cache to other groups. That is the case if it polls the cachegroup
   * or is handing it over, and a member has a verdict on the cache.
   */
  hasGroupVerdict(cache: CacheName): boolean {
    const state = this.#options.states.get(cache);
    if (state === undefined || this.#responsibility === null) return false;
    const { cachegroup, name } = state.monitored.server;
    if (hasOwnVerdict(state))
      return this.#handover.isLeaving(name) || this.#responsibility.isPolledHere(cachegroup);
    return this.#responsibility.isPolledHere(cachegroup) && this.#options.members.opinions(name).length > 0;
  }

  /** Updates `polledElsewhere`. Call it when a member has died or come back. */
  distribute(): void {
    if (this.#config === null) return;
    const { assignment, onlyCaches = null, monitoredCaches } = this.#config;
    const { self, states } = this.#options;
    const presence = { liveMembers: new Set(this.#liveMembers()), takeovers: this.takeovers.current };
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
      if (isKnownHere && isToBePolled(status)) this.#handover.begin(name, this.#nowMs);
      else {
        this.#handover.end(name);
        elsewhere.add(name);
      }
    }
    for (const cache of gone) this.#handover.end(cache);
    this.#responsibility = responsibility;
    this.#elsewhere = elsewhere;
  }

  /** The state machine's clock is monotonic, so setting the wall clock back prolongs no handover. */
  get #nowMs(): number {
    return this.#options.news.known.nowMs;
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
    const { roster, config } = this.#options.news.known;
    const isHeardOwner = (name: GroupName): boolean =>
      !roster.isGroupSilent(name) && this.#isOwner({ kind: 'group', name }, cache);
    return (
      [...config.groups.keys()].some(isHeardOwner) ||
      this.#liveMembers().some((name) => this.#isOwner({ kind: 'member', name }, cache))
    );
  }

  /** A member that the roster does not have yet is live. */
  #liveMembers(): readonly MonitorName[] {
    const { self, news } = this.#options;
    const members = this.#config === null ? [] : membersOf(this.#config.assignment);
    return members.flatMap(({ name }) =>
      name !== self && news.known.roster.member(name).isLive ? name : [],
    );
  }
}

const isToBePolled = (status: ServerStatus | undefined): boolean =>
  status === 'REPORTED' || status === 'ADMIN_DOWN';
