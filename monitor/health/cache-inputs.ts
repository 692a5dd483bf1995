/** What the own verdict on a cache depends on, apart from its polls. */
import type { CacheName } from '../../common/ids.ts';
import type { PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { PollerName } from './parsed-poll.ts';
import type { Verdict } from './verdict.ts';

/** What the own polls read of other monitors. */
export interface Others {
  /** True if other monitors check each poll before it counts. */
  readonly isShared: boolean;
  /** False until all other monitors have had the chance to pass on their holds. */
  readonly hasAsked: boolean;
  /** Returns true if a peer reports that a cache is over a limit on its bandwidth. */
  isFullOnPeer(cache: CacheName): boolean;
  /** Returns the verdict that `fall` and `rise` count from after a takeover or a lost path. Null in legacy mode. */
  sharedVerdict(cache: CacheName): Verdict | null;
}

export const NO_OTHERS: Others = {
  isShared: false,
  hasAsked: true,
  isFullOnPeer: () => false,
  sharedVerdict: () => null,
};

/** The rules that are the same for all caches. */
export interface PollingRules {
  readonly protocol: PollingProtocol;
  /** The poller that the readiness gate waits for: `stat` if stat polling is on. */
  readonly gatedBy: PollerName;
  readonly others: Others;
}

/** Whose job it is to poll a cache. */
export interface Ownership {
  readonly isPolledHere: boolean;
  /** The reason why the cache cannot be polled, or null if it can. */
  readonly problem: string | null;
}
