import type { CacheName, DeliveryServiceId } from '../../common/ids.ts';
import type { PathTime } from '../../common/path-time.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { CacheState } from '../health/cache-state.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import type { PeerChange } from './peer-states.ts';

/**
 * Turns the own verdicts and those of other monitors into the decided ones, and gives these to `CombinedStates`.
 * `PeerRule` does that in legacy mode, and `VerdictLoop` with groups.
 */
export interface Decider {
  /** True if other monitors check each poll before it counts. */
  readonly isShared: boolean;
  /** Decides on all caches of a new plan. */
  apply(
    states: readonly CacheState[],
    deliveryServices: readonly DeliveryServiceId[],
    protocol: HealthProtocol,
    nowMs: number,
  ): void;
  localChanged(state: CacheState, timeMs: number): void;
  peersChanged(change: PeerChange, timeMs: number): void;
  /** Takes each poll after `CacheStates` has recorded it. */
  polled(poll: ParsedPoll, response: Response): void;
  /** Called when a health poll has had no response for half its timeout, and is sent again. */
  retried(cache: CacheName, family: Family): void;
  /** Called when the statistics have recorded a stat poll, which may complete the first polls of a cache. */
  measured(cache: CacheName): void;
  /** Returns true if a cache answers some monitor, so that a failed poll may be the fault of its path. */
  answersAny(cache: CacheName): boolean;
  /** Returns the path to a far cache. */
  pathTo(cache: CacheName): PathTime | undefined;
}
