import type { CacheName } from '../../common/ids.ts';
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import { type CacheState, hasOwnVerdict, isPolledLocally } from '../health/cache-state.ts';
import { cacheEvent } from '../health/events.ts';
import { isPolledOver, type MonitoredCache, unprovenAfter } from '../health/monitored-cache.ts';
import { keptVerdict, outOfService, sharedVerdict, unansweredOver, type Verdict } from '../health/verdict.ts';
import {
  type Audience,
  CacheView,
  type LostPaths,
  NO_LOST_PATH,
  type VerdictSource,
} from '../peers/cache-view.ts';
import { clearedText, overriddenBy } from '../peers/combine.ts';
import type { ReceivedVerdict, SharedTimes } from './verdicts/messages.ts';

/** What the views ask of the state machine. */
export interface Machine {
  /** False on a developer's monitor, whose own polls decide. */
  readonly isShared: boolean;
  /** Returns true if the own polls of a cache fail, are slow or measure too little. */
  lacksOwnResult(cache: CacheName): boolean;
}

const NO_FAMILIES: readonly Family[] = [];

/** Holds the decided verdict on a cache with groups. All else that it shows is computed when it is read. */
export class GroupView extends CacheView {
  decided: Verdict | null = null;
  /** True if `decided` is from the state machine, and not from the config or a status. */
  isByMachine = false;
  readonly #machine: Machine;
  #monitored: MonitoredCache;
  #times: SharedTimes | null = null;
  #errorShare: number | null = null;
  #upFrom = NO_LOST_PATH;
  #unproven = NO_FAMILIES;
  #overridden: Verdict | null = null;

  constructor(state: CacheState, machine: Machine) {
    super(state);
    this.#machine = machine;
    this.#monitored = state.monitored;
  }

  /** True if the own verdict is one that other monitors and people can rely on. */
  get showsOwn(): boolean {
    const { own, monitored } = this.state;
    return (
      this.isByMachine && own !== null && hasOwnVerdict(this) && !this.#machine.lacksOwnResult(monitored.name)
    );
  }

  /** The own verdict, while it is down and another member's keeps the cache up. As in Go, routers get its cause (D50). */
  get overridden(): Verdict | null {
    return this.isByMachine && this.decided?.isAvailable ? this.#overridden : null;
  }

  override get verdict(): Verdict | null {
    return this.showsOwn ? this.state.own : this.decided;
  }

  override get source(): VerdictSource | null {
    return hasOwnVerdict(this) || this.phase === 'online'
      ? (super.source ?? this.#times)
      : (this.#times ?? super.source);
  }

  override get lastPollMs(): number | null {
    const isOwn = this.#isMeasuredHere || this.showsOwn;
    return isOwn || this.#times === null ? this.state.lastPollMs : this.#times.lastPollMs;
  }

  override get errorShare(): number | null {
    return super.errorShare ?? (this.#isMeasuredHere ? null : this.#errorShare);
  }

  override get upFrom(): LostPaths {
    return this.phase === 'local' ? this.#upFrom : NO_LOST_PATH;
  }

  override get unproven(): readonly Family[] {
    return this.#ownDecides ? super.unproven : this.#unproven;
  }

  /** Follows a new config. The decided verdict stays, unless the config has one. */
  configure(protocol: PollingProtocol, nowMs: number, to: Audience): void {
    const { monitored, phase, own } = this.state;
    this.#unproven = unprovenAfter(this.#unproven, this.#monitored, monitored, protocol);
    this.#monitored = monitored;
    if (monitored.status !== 'REPORTED') this.isByMachine = false;
    // No poll would ever clear the lost path of a family that is not polled.
    for (const family of this.#upFrom === NO_LOST_PATH ? [] : (['ipv4', 'ipv6'] as const))
      if (!this.isByMachine || !isPolledOver(monitored, family, protocol))
        this.#upFrom = { ...this.#upFrom, [family]: null };
    if (phase === 'online' || (phase === 'unpollable' && !this.isByMachine)) {
      this.decided = own;
      this.#times = null;
    } else if (monitored.status === 'ADMIN_DOWN' && this.decided?.isAvailable)
      this.decided = own?.cause.kind === 'out-of-service' ? own : outOfService(monitored, this.decided);
    this.announceConfig(this.decided, nowMs, to);
  }

  /** Takes the own verdict after a poll if the state machine has no say. Returns true if `decided` has changed. */
  followOwn(family: Family, endMs: number, to: Audience): boolean {
    const { own } = this.state;
    if (own === null || !this.#ownDecides) return false;
    this.decided = own;
    this.isByMachine = false;
    this.#times = null;
    return this.announce(own, family, endMs, to);
  }

  /**
   * Takes the verdict of the state machine. A cache that Traffic Ops has taken out of service stays down.
   *
   * @returns false if the own polls decide instead
   */
  receive(received: ReceivedVerdict, times: SharedTimes, to: Audience): boolean {
    const { family = 'ipv4', upFrom = NO_LOST_PATH, awaited = NO_FAMILIES } = received;
    if (this.phase === 'online' || (this.#ownDecides && hasOwnVerdict(this))) return false;
    this.isByMachine = this.monitored.status === 'REPORTED';
    const verdict = this.isByMachine
      ? sharedVerdict(received.verdict)
      : outOfService(this.monitored, received.verdict);
    const hasPathChanged = (one: Family): boolean => (upFrom[one] === null) !== (this.#upFrom[one] === null);
    const isPathNews = hasPathChanged('ipv4') || hasPathChanged('ipv6');
    this.decided = keptVerdict(this.decided, verdict);
    this.#times = times;
    this.#errorShare = received.errorShare ?? null;
    this.#upFrom = this.phase === 'local' ? upFrom : NO_LOST_PATH;
    if (this.#unproven.length > 0) this.#unproven = this.#unproven.filter((one) => awaited.includes(one));
    const [{ own }, wasOverridden] = [this.state, this.#overridden !== null];
    this.#overridden = verdict.isAvailable && own?.isAvailable === false && this.showsOwn ? own : null;
    // As in the Go monitor, only the monitors that poll a cache have its events.
    if (this.phase !== 'local') this.skipEvent(this.decided);
    else {
      this.announce(this.#overridden ?? this.decided, family, received.receivedMs, to, isPathNews);
      if (wasOverridden !== (this.#overridden !== null)) this.#announceOverride(received, to);
    }
    return true;
  }

  /** Takes the cache down over the families whose new address or port has had no result in time. */
  dropUnproven(protocol: PollingProtocol, nowMs: number, to: Audience): void {
    const { unproven, decided } = this;
    const [family] = unproven;
    this.#unproven = NO_FAMILIES;
    if (family === undefined || decided === null) return;
    this.decided = unansweredOver(unproven, this.monitored, decided, protocol);
    if (isPolledLocally(this)) this.announce(this.decided, family, nowMs, to);
    else this.skipEvent(this.decided);
  }

  #announceOverride({ from, receivedMs }: ReceivedVerdict, to: Audience): void {
    const text =
      this.#overridden === null
        ? clearedText({ local: this.state.own, peers: [from] }, 'optimistic')
        : overriddenBy(from ?? '', 'optimistic');
    to.onEvent(cacheEvent(this.monitored, this.decided, text, receivedMs));
  }

  get #ownDecides(): boolean {
    return isPolledLocally(this) && (!this.#machine.isShared || this.monitored.status !== 'REPORTED');
  }

  get #isMeasuredHere(): boolean {
    return hasOwnVerdict(this) && this.polls.health.isAnswering;
  }
}
