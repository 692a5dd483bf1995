/** The reason for a verdict, as data. `status-text.ts` turns it into the published text. */

import type { GroupName } from '../../common/ids.ts';
import type { ServerStatus } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { Explanation } from './explanation.ts';
import type { Hold } from './hold.ts';
import type { Violation } from './thresholds.ts';

export type Cause =
  /** The cache has not been polled: it is new, or ONLINE. */
  | { readonly kind: 'none' }
  | PollCause
  | DescribedCause
  /** The cache is healthy here, but the pessimistic protocol follows a peer. `by` is null if it is unknown. */
  | { readonly kind: 'overruled'; readonly by: string | null; readonly cause: Cause };

/** A finished text: that of another monitor, or one that a protection or the rule has put together. */
interface DescribedCause {
  readonly kind: 'described';
  readonly text: string;
  readonly findings: Findings;
  /** Absent if the text is all that is known, as from a Go monitor. */
  readonly explanation?: Explanation | undefined;
}

/** What a local poll found. The problems of interfaces are in config order. */
export type PollCause = ServerFinding & { readonly interfaces: readonly InterfaceProblem[] };

/** What a poll found about the cache as a whole. */
export type ServerFinding =
  /** `online`: up by its status. `not-available`: the cache asked not to be used. */
  | { readonly kind: 'passed' | 'online' | 'profile-missing' | 'not-available' }
  | { readonly kind: 'out-of-service'; readonly status: ServerStatus; readonly isAnswering: boolean }
  | ({ readonly kind: 'poll-failed'; readonly second: SecondOpinion | null } & PollError)
  | { readonly kind: 'threshold'; readonly violation: Violation; readonly isOnlySlow?: true };

/** Why a poll has no usable payload. */
export interface PollError {
  readonly reason: string;
  /** True if the service URL has passed. */
  readonly isServing?: boolean;
  /** True if the response began, but did not end within the timeout. */
  readonly isTooSlow?: boolean;
  /** True for a 4xx status, which is how a cache refuses a monitor that is not on its access list. */
  readonly isDenied?: boolean;
}

export interface InterfaceProblem {
  readonly name: string;
  readonly kind: 'missing' | 'max-bandwidth';
  /** As in `Vitals`. */
  readonly existing?: string;
}

/** The result of asking other groups to poll a cache that this monitor cannot reach. */
export interface SecondOpinion {
  /** A group that reaches the cache and finds it healthy, or null if none does. */
  readonly upFrom: GroupName | null;
  /** The groups or monitors whose polls fail. */
  readonly failing: readonly string[];
  /** The one that reaches the cache, and what it finds. */
  readonly answer?: { readonly by: string; readonly cause: Cause };
  /** Set if none reaches it now, and its last answer was an overload. */
  readonly wasOverloaded?: true;
}

/** What a single health poll does not show. */
export type Measurement = 'rates' | 'statistics';

/** Reports carry this object as it is, so its members are part of the wire format. */
export interface Findings {
  /**
   * Set if the cache serves clients, so that a minimum may keep it:
   * - `limit`: it violates a threshold or `maxBandwidth`.
   * - `held`: it passes them again, but its hold has not ended.
   * - `unmeasured`: its service URL passes without a usable payload.
   */
  readonly overload?: 'limit' | 'held' | 'unmeasured' | undefined;
  /** The IP families that are down only because of the overload. Absent if the cache has only one. */
  readonly overloadedOn?: readonly Family[] | undefined;
  /** What a poller must measure before it can lift this finding. */
  readonly needs?: Measurement | undefined;
  readonly hold?: Hold | undefined;
  /** As in `PollError`. */
  readonly isTooSlow?: boolean | undefined;
  readonly isDenied?: boolean | undefined;
  /** True if the cache passes all checks except the thresholds on `queryTime` and `serviceTime`. */
  readonly isOnlySlow?: boolean | undefined;
  /** The group that reaches the cache while its poller does not. */
  readonly upFrom?: string | undefined;
  /** True if no monitor can confirm the verdict now. */
  readonly isLastState?: boolean | undefined;
}

export const NO_CAUSE: Cause = Object.freeze({ kind: 'none' });

/** The cause of every healthy cache. It is a single object, so it can be compared with `===`. */
export const HEALTHY: PollCause = Object.freeze({ kind: 'passed', interfaces: [] });
