import type { CacheName } from '../../common/ids.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { ParsedPoll } from '../health/parsed-poll.ts';
import type { PathTime } from '../poll/path-time.ts';

/**
 * What came back over the network. `refused`: a host or a firewall refused the connection. `none`: a timeout or any
 * other error. `partial`: one of these for only the payload or the service URL. `unsent`: the poll used no network.
 */
export type Response = 'some' | 'partial' | 'refused' | 'none' | 'unsent';

/** Returns true if the network worked when the poll was sent. */
export const reachedCache = (response: Response): boolean => response === 'some' || response === 'partial';

/** Returns true if a request got no response, which may be the fault of the network. */
export const lacksResponse = (response: Response): boolean => response !== 'some' && response !== 'unsent';

/** In distributed mode, the polls of all monitors decide together whether a cache is down. */
export interface PollReview {
  /** Returns the path to a far cache. */
  pathTo(cache: CacheName): PathTime | undefined;
  /** Returns true if the verdict on a cache is that it fails, rather than the path to it. */
  isDead(cache: CacheName): boolean;
  /** Called when a health poll has had no response for half its timeout, and is sent again. */
  retried(cache: CacheName, family: Family): void;
  /** Called with each poll after `CacheStates` has recorded it. */
  polled(poll: ParsedPoll, response: Response): void;
  /** Called when the statistics have recorded a stat poll, which may complete the first polls of a cache. */
  measured(cache: CacheName): void;
}
