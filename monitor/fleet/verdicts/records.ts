import type { CachegroupName, GroupName, MonitorName } from '../../../common/ids.ts';
import type { Address, ObservedCache } from './address.ts';
import { ObservedCaches } from './observed-caches.ts';
import { USUAL_PACE } from './pace.ts';
import { Paths } from './paths.ts';
import { Roster } from './roster.ts';
import type { MonitorId, Observer } from './roster-rows.ts';
import { refutingMs, shownPathsMs } from './timing.ts';
import { NO_CONFIG } from './verdicts-config.ts';

/** What this monitor has recorded of the monitors and the caches. */
export class Records {
  readonly roster: Roster = new Roster(this);
  readonly paths = new Paths();
  readonly caches = new ObservedCaches();
  config = NO_CONFIG;
  pace = USUAL_PACE;
  /** The pace of a monitor that has enough CPU. */
  usualPace = USUAL_PACE;
  self: Observer;
  /** The time of the current step, on the monotonic clock and on the wall clock. */
  nowMs = 0;
  wallMs = 0;
  /** How much longer than usual the news of other groups takes. */
  newsDelayMs = 0;
  /** As in `OwnDelay`. */
  delayMs = 0;

  constructor(name: MonitorName) {
    this.self = this.roster.register({ group: this.config.group, name, sharesPaths: true });
  }

  ownersOf(cachegroup: CachegroupName): readonly GroupName[] {
    return this.config.owners.get(cachegroup) ?? [];
  }

  isOwner({ group }: MonitorId, { cachegroup }: ObservedCache): boolean {
    return this.ownersOf(cachegroup).includes(group);
  }

  /**
   * Returns true if a monitor has lost its path to a cachegroup, and one that has not is left to judge it. Without the
   * second condition, a site whose links fail one after the other would stay available for good.
   */
  leavesToOthers(monitor: Observer, { path, cache }: Address): boolean {
    const { paths, roster, config, nowMs } = this;
    const isLeft = (other: Observer): boolean =>
      paths.normallyReaches(other, path) &&
      nowMs - (other.paths.get(path)?.failingMs ?? nowMs) < refutingMs(config, 1, cache.timeoutMs);
    return paths.hasLost(monitor, path) && roster.heard().some(isLeft);
  }

  /** Returns the cachegroups that a group, or without one this monitor, fails to reach while another does. */
  unreachableCachegroups(group?: GroupName): readonly CachegroupName[] {
    const isShown = (one: Observer): boolean =>
      one.group === group && this.nowMs - one.heardMs <= shownPathsMs(this.config);
    return this.paths.unreachableFrom(group ? this.roster.observers.filter(isShown) : [this.self]);
  }
}
