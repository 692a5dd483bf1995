/** What this monitor alone knows of a cache. Only `TrackedCache` writes it. */

import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { Undecided } from './damping.ts';
import type { Hold } from './hold.ts';
import type { PollResults } from './local-polls.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import type { Verdict } from './verdict.ts';

export interface CacheState {
  /** The cache's config. */
  readonly monitored: MonitoredCache;
  readonly phase: Phase;
  /** What this monitor's polls or the config say, or null if there is no such verdict. */
  readonly own: Verdict | null;
  /** The time of the poll behind it, in ms since the epoch, or null if there is none. */
  readonly lastPollMs: number | null;
  /** The end of the last own poll that counted for the verdict, on the monotonic clock. */
  readonly decisiveMs: number;
  /** The families with a new address or port, over which the own verdict is still that of the old one. */
  readonly unproven: readonly Family[];
  /** Empty unless this monitor polls the cache. */
  readonly polls: PollResults;
  /** The latest hold, which may have ended. */
  readonly hold: Hold | null;
  /** Set while it takes more polls in a row to change the verdict. */
  readonly undecided: Undecided | null;
  /** Returns true if `health.fall` lets the next poll over a family fail without consequences. */
  toleratesFailure(family: Family): boolean;
}

/** Who polls a cache, and whether the polls are enough for a verdict. */
export type Phase =
  /** Another monitor polls it. */
  | 'remote'
  /** This monitor polls it, but has too few polls for a verdict that counts. */
  | 'starting'
  /** This monitor's polls count. */
  | 'local'
  /** This monitor should poll it, but its config does not allow that. It is down. */
  | 'unpollable'
  /** Its status is ONLINE: it is up, and no monitor polls it. */
  | 'online';

type InPhase = Pick<CacheState, 'phase'>;

/** Returns true if this monitor polls the cache, but has too few polls for a verdict of its own. */
export const needsMorePolls = ({ phase }: InPhase): boolean => phase === 'starting';

/** Returns true if this monitor is responsible for the cache, and has polled it often enough. */
export const hasOwnVerdict = ({ phase }: InPhase): boolean => phase === 'local' || phase === 'unpollable';

/** Returns true if this monitor is responsible for the cache. */
export const isPolledLocally = (state: InPhase): boolean => hasOwnVerdict(state) || needsMorePolls(state);
