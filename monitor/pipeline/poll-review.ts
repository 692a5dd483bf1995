import type { CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/traffic-ops/polling-protocols.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';

/**
 * What came back over the network. `none`: a timeout or a refusal. `partial`: the same for only one of the
 * payload and the service URL. `unsent`: the poll used no network.
 */
export type Response = 'some' | 'partial' | 'none' | 'unsent';

/** Returns true if the network worked when the poll was sent. */
export const reachedCache = (response: Response): boolean => response === 'some' || response === 'partial';

/** Returns true if a request got no response, which may be the fault of the network. */
export const lacksResponse = (response: Response): boolean => response === 'none' || response === 'partial';

/** In distributed mode, the polls of all monitors decide together whether a failed cache is down. */
export interface PollReview {
  /** Returns true if a poll is a failure that must not change the verdict by itself. */
  isUndecided(poll: ParsedPoll): boolean;
  /** Called when a health poll has had no response for half its timeout, and is sent again. */
  retried(cache: CacheName, family: Family): void;
  /** Called with each poll after `CacheStates` has recorded it. */
  polled(poll: ParsedPoll, response: Response): void;
}
