import type { CacheName } from '../../common/ids.ts';
import type { PathTime } from '../../common/path-time.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { Others } from '../health/cache-inputs.ts';
import type { HealthConfig } from '../health/cache-states.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { Response } from '../health/response.ts';
import type { CacheViews } from './cache-views.ts';

export interface DeciderPlan {
  readonly health: Pick<HealthConfig, 'deliveryServices' | 'protocol'>;
  readonly settings: { readonly healthProtocol: HealthProtocol };
}

/**
 * Turns the own verdicts and those of other monitors into the decided ones, and gives these to `CombinedStates`.
 * `PeerRule` does that in legacy mode, and `VerdictLoop` with groups.
 */
export interface Decider extends Others {
  readonly views: Omit<CacheViews, 'apply' | `note${string}`>;
  /** Decides on all caches, once `CacheStates` has applied a new plan. */
  apply(plan: DeciderPlan, nowMs: number): void;
  /** Ends the wait for the first result from a cache's new address or port. */
  dropUnproven(cache: CacheName, nowMs: number): void;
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
