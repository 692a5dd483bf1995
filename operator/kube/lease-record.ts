import { type Lease, microTime, type Stored } from '../../common/kube/objects.ts';

/** Pure rules for who may hold a Lease. They never compare the clocks of two machines. */

/** A Lease as it was last seen. */
export interface Observed {
  readonly lease: Stored<Lease>;
  /** The time when this version was first seen, on our own monotonic clock. */
  readonly sinceMs: number;
}

/** Keeps the earlier observation, with its time, if the Lease has not changed. */
export function observe(before: Observed | null, lease: Stored<Lease>, nowMs: number): Observed {
  const isSame = before?.lease.metadata.resourceVersion === lease.metadata.resourceVersion;
  return before !== null && isSame ? before : { lease, sinceMs: nowMs };
}

/**
 * Returns true if no other process holds the Lease, or if its holder has not renewed it for the Lease's
 * duration, counted from when we saw the last renewal.
 */
export function mayTake({ lease, sinceMs }: Observed, identity: string, nowMs: number): boolean {
  const { holderIdentity = '', leaseDurationSeconds = 0 } = lease.spec ?? {};
  if (holderIdentity === '' || holderIdentity === identity) return true;
  return nowMs - sinceMs >= leaseDurationSeconds * 1000;
}

export interface Claim {
  readonly identity: string;
  readonly durationSeconds: number;
  /** Milliseconds since 1970. */
  readonly timeMs: number;
}

/** The spec of a Lease that `identity` acquires or renews. `before` is null for a new Lease. */
export function claimed(before: Lease['spec'] | null, claim: Claim): NonNullable<Lease['spec']> {
  const now = microTime(claim.timeMs);
  const isOurs = before?.holderIdentity === claim.identity;
  const transitions = before?.leaseTransitions ?? 0;
  return {
    holderIdentity: claim.identity,
    leaseDurationSeconds: claim.durationSeconds,
    acquireTime: (isOurs ? before?.acquireTime : undefined) ?? now,
    renewTime: now,
    leaseTransitions: before === null || isOurs ? transitions : transitions + 1,
  };
}

/** The spec of a released Lease, which any process may acquire immediately. */
export function released(before: Lease['spec'], timeMs: number): NonNullable<Lease['spec']> {
  return {
    ...before,
    holderIdentity: '',
    leaseDurationSeconds: 1,
    renewTime: microTime(timeMs),
  };
}
