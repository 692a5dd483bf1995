/** The reason for a verdict, as data. `status-text.ts` turns it into the published text. */
import type { GroupName } from '../../common/ids.ts';
import type { ServerStatus } from '../../common/traffic-ops/monitoring.ts';
import { isBandwidthStat, type Violation } from './thresholds.ts';

export type Cause =
  /** The cache has not been polled: it is new, or ONLINE. */
  | { readonly kind: 'none' }
  | PollCause
  /** Another monitor's status text, with the facts that were read from it. */
  | {
      readonly kind: 'reported';
      readonly text: string;
      readonly isBandwidthOverload: boolean;
      readonly upFrom: string | null;
    }
  /** The cache is healthy here, but the pessimistic protocol follows a peer. `by` is null if it is unknown. */
  | { readonly kind: 'overruled'; readonly by: string | null; readonly cause: Cause };

/** What a local poll found. The problems of interfaces are in config order. */
export type PollCause = ServerFinding & { readonly interfaces: readonly InterfaceProblem[] };

/** What a poll found about the cache as a whole. */
export type ServerFinding =
  /** `online`: up by its status. `not-available`: the cache asked not to be used. */
  | { readonly kind: 'passed' | 'online' | 'profile-missing' | 'not-available' }
  | { readonly kind: 'out-of-service'; readonly status: ServerStatus; readonly isAnswering: boolean }
  | { readonly kind: 'poll-failed'; readonly reason: string; readonly second: SecondOpinion | null }
  | { readonly kind: 'threshold'; readonly violation: Violation };

export interface InterfaceProblem {
  readonly name: string;
  readonly kind: 'missing' | 'max-bandwidth';
}

/** The result of asking other groups to poll a cache that this monitor cannot reach. */
export interface SecondOpinion {
  /** A group that reaches the cache and finds it healthy, or null if none does. */
  readonly upFrom: GroupName | null;
  /** The result per group, e.g. `down from emea, up from amer`. */
  readonly text: string;
}

export const NO_CAUSE: Cause = Object.freeze({ kind: 'none' });

/** The cause of every healthy cache. It is a single object, so it can be compared with `===`. */
export const HEALTHY: PollCause = Object.freeze({ kind: 'passed', interfaces: [] });

/** Returns true if the cache sends more than a threshold or `maxBandwidth` allows. */
export function isBandwidthOverload(cause: Cause): boolean {
  if (cause.kind === 'none') return false;
  if (cause.kind === 'reported') return cause.isBandwidthOverload;
  if (cause.kind === 'overruled') return isBandwidthOverload(cause.cause);
  if (cause.kind === 'threshold' && isBandwidthStat(cause.violation.stat)) return true;
  return cause.interfaces.some(({ kind }) => kind === 'max-bandwidth');
}

/** Returns the group that reaches the cache while the monitor that polled it does not, or null. */
export function reachedFrom(cause: Cause): string | null {
  if (cause.kind === 'reported') return cause.upFrom;
  return cause.kind === 'poll-failed' ? (cause.second?.upFrom ?? null) : null;
}
