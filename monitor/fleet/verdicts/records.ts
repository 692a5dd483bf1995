import type { CachegroupName, GroupName, MonitorName } from '../../../common/ids.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import type { EventLoopStalls } from '../../poll/event-loop-stalls.ts';
import type { Address, ObservedCache } from './address.ts';
import { NEVER, type Observer } from './observation.ts';
import { ObservedCaches } from './observed-caches.ts';
import { Observers } from './observers.ts';
import { Silence } from './silence.ts';
import { refutingMs, shownPathsMs } from './timing.ts';
import { NO_CONFIG } from './verdicts-config.ts';

/** What the state machine reads from the rest of the monitor. None of it has side effects. */
export interface Surroundings {
  readonly states: Pick<CacheStates, 'sorted' | 'isLocalComplete' | 'pollersRevision'>;
  readonly stalls: Pick<EventLoopStalls, 'stretch'>;
  readonly ownersOf: (cachegroup: CachegroupName) => readonly GroupName[];
  /** Returns how much longer than usual the news of other groups takes. */
  readonly newsDelayMs: () => number;
}

/** What this monitor has recorded of the monitors and the caches. */
export class Records {
  readonly surroundings: Surroundings;
  readonly observers = new Observers();
  readonly caches = new ObservedCaches();
  readonly silence = new Silence(this.observers);
  config = NO_CONFIG;
  self: Observer;
  /** The time of the current step, on the monotonic clock and on the wall clock. */
  nowMs = 0;
  wallMs = 0;

  constructor(self: MonitorName, surroundings: Surroundings) {
    this.surroundings = surroundings;
    this.self = this.observers.register(this.config.group, self);
  }

  /** As in `EventLoopStalls`. It is more than 1 while this monitor is short of CPU. */
  get stretch(): number {
    return this.surroundings.stalls.stretch;
  }

  isOwner({ group }: Observer, { cachegroup }: ObservedCache): boolean {
    return this.surroundings.ownersOf(cachegroup).includes(group);
  }

  /**
   * Returns true if a monitor has lost its path to a cachegroup, and one that has not is left to judge it. Without the
   * second condition, a site whose links fail one after the other would stay available for good.
   */
  leavesToOthers(monitor: Observer, { path, cache }: Address): boolean {
    const { observers, silence, config, nowMs } = this;
    const isLeft = (other: Observer): boolean =>
      observers.normallyReaches(other, path) &&
      nowMs - (other.paths.get(path)?.failingMs ?? nowMs) < refutingMs(config, 1, cache.timeoutMs);
    return observers.hasLost(monitor, path) && silence.heard().some(isLeft);
  }

  /** Returns the time since the latest news of a group, which may have come through a relay. */
  silenceMs(group: GroupName, nowMs: number): number {
    const heard = this.observers.heardSince(NEVER).filter((monitor) => monitor.group === group);
    return nowMs - Math.max(NEVER, ...heard.map(({ heardMs }) => heardMs));
  }

  /** Returns the cachegroups that a group, or without one this monitor, fails to reach while another does. */
  unreachableCachegroups(group?: GroupName): readonly CachegroupName[] {
    const heard = this.observers.heardSince(this.nowMs - shownPathsMs(this.config));
    return this.observers.unreachableFrom(group ? heard.filter((one) => one.group === group) : [this.self]);
  }
}
