import type { GroupName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { type CacheState, hasOwnVerdict } from '../health/cache-state.ts';
import { isProtected } from '../health/damping.ts';
import { type AvailabilityEvent, pollEvent } from '../health/events.ts';
import { type FamilyLoss, familyChange } from '../health/family-events.ts';
import { reachedFrom } from '../health/findings.ts';
import type { MonitoredCache } from '../health/monitored-cache.ts';
import { despiteOverload } from '../health/overload.ts';
import type { Verdict } from '../health/verdict.ts';

export type VerdictSource =
  /** A health poll by this monitor, or the config alone for caches that are ONLINE or cannot be polled. */
  | { readonly kind: 'poll' | 'config' }
  /** Another monitor's verdict. `receivedMs` is in ms since the epoch. */
  | { readonly kind: 'received'; readonly from: string | null; readonly receivedMs: number };

/** The group that reaches a cache while this monitor cannot, per family. */
export type LostPaths = Readonly<Record<Family, GroupName | null>>;

// Caches share these objects, to save memory.
export const NO_LOST_PATH: LostPaths = { ipv4: null, ipv6: null };
const [FROM_POLL, FROM_CONFIG] = [{ kind: 'poll' }, { kind: 'config' }] as const;

/** Where a `Decider` sends its news. */
export interface Audience {
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** Tells other monitors to poll this one early. */
  readonly notifyPeers: () => void;
}

/** A cache as routes, events and peers get it from this monitor. In legacy mode, all of it follows from the own polls. */
export class CacheView {
  readonly state: CacheState;
  /** As in `state`. Only `CacheViews` sets this and `isKnown`. */
  monitored: MonitoredCache;
  /** True once there is a verdict to serve. The readiness gate waits for this. */
  isKnown = false;
  /** What the events have said so far, and the family that the cache has lost while it stays available. */
  #announced: Verdict | null = null;
  #familyLoss: FamilyLoss | null = null;

  constructor(state: CacheState) {
    this.state = state;
    this.monitored = state.monitored;
  }

  get phase(): CacheState['phase'] {
    return this.state.phase;
  }

  get polls(): CacheState['polls'] {
    return this.state.polls;
  }

  /** The verdict that this monitor shows as its own, or null if there is none yet. */
  get verdict(): Verdict | null {
    return this.state.own;
  }

  get source(): VerdictSource | null {
    if (this.state.own === null) return null;
    return this.state.lastPollMs === null ? FROM_CONFIG : FROM_POLL;
  }

  /** The time of the poll behind the verdict, in ms since the epoch, or null if never polled or ONLINE. */
  get lastPollMs(): number | null {
    return this.state.lastPollMs;
  }

  /** The share of 5xx from 0 to 1, or null if it is unknown. */
  get errorShare(): number | null {
    return (hasOwnVerdict(this.state) ? this.polls.errors?.share : null) ?? null;
  }

  get upFrom(): LostPaths {
    return NO_LOST_PATH;
  }

  /** The families with a new address or port, over which the verdict is still that of the old one. */
  get unproven(): readonly Family[] {
    return this.state.unproven;
  }

  /**
   * Emits an event and notifies peers if a poll over `family` has changed the state. Returns false if the verdict is the same.
   *
   * @param hasPathChanged a lost path gets an event too: the cache stays up, but the network needs fixing
   */
  announce(verdict: Verdict, family: Family, endMs: number, to: Audience, hasPathChanged = false): boolean {
    const [{ monitored }, before] = [this, this.#announced];
    if (verdict === before && this.#familyLoss === null && !hasPathChanged) return false;
    const isUsable = (one: Verdict | null): boolean =>
      one !== null && despiteOverload(one, monitored).isAvailable;
    const hasChanged =
      hasPathChanged ||
      (before?.isAvailable ?? false) !== verdict.isAvailable ||
      (!verdict.isAvailable && isProtected(monitored) && isUsable(before) !== isUsable(verdict));
    const buildEvent = (): AvailabilityEvent => pollEvent(monitored, { family, endMs }, verdict);
    const { loss, event } = familyChange(this.#familyLoss, family, before, verdict, buildEvent);
    this.#announced = verdict;
    this.#familyLoss = loss;
    if (hasChanged || event !== null) to.onEvent(hasChanged || event === null ? buildEvent() : event);
    if (hasChanged) to.notifyPeers();
    return verdict !== before;
  }

  /** Emits an event if a new config takes the cache down. */
  announceConfig(verdict: Verdict | null, endMs: number, to: Audience): void {
    const { monitored } = this;
    if (this.#announced?.isAvailable && verdict?.isAvailable === false)
      to.onEvent(pollEvent(monitored, { family: monitored.hasIpv4 ? 'ipv4' : 'ipv6', endMs }, verdict));
    this.skipEvent(verdict);
  }

  /** Takes a verdict that gets no event. */
  protected skipEvent(verdict: Verdict | null): void {
    if (verdict !== this.#announced) this.#familyLoss = null;
    this.#announced = verdict;
  }
}

/** Returns the poller behind the verdict, or null if it does not come from a local poll. */
export const judgedBy = ({ source }: CacheView): 'health' | null =>
  source?.kind === 'poll' ? 'health' : null;

/**
 * Returns the group that reaches a cache while the monitors that poll it cannot, or null if there is none.
 * Such a cache stays in use, but a network path needs fixing.
 */
export const upFromOf = ({ upFrom, verdict }: CacheView): string | null =>
  upFrom.ipv4 ?? upFrom.ipv6 ?? (verdict && reachedFrom(verdict.cause));
