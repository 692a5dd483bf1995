/** A poll is evidence only for its own IP family. A family that no monitor measures follows the other one. */

import type { Address } from './address.ts';
import { isAnswer, type Observation } from './observation.ts';
import type { AddressVerdict } from './published-verdict.ts';
import { NEVER } from './timing.ts';

export const FAMILIES = ['ipv4', 'ipv6'] as const;

export const hasPoller = ({ observations }: Address): boolean =>
  observations.some(({ isScheduled }) => isScheduled);

/** Returns true if the monitor behind an observation leaves the other family out, by its polling protocol. */
const leavesOut = ({ pollsBoth, observer }: Observation, other: Address): boolean =>
  pollsBoth !== true && !other.observations.some((one) => one.observer === observer);

/** Returns true if the cache's pollers use only its other family. They may have another protocol than this monitor. */
export function isUnpolled(address: Address): boolean {
  // A verdict may come from a monitor that polls all caches, even those that a firewall keeps from it.
  if (address.observations.some((one) => one.isScheduled && (isAnswer(one) || !one.isVerdict))) return false;
  const other = address.cache.addresses.find((one) => one !== address);
  const pollers = other?.observations.filter((one) => one.isScheduled && one.pollsBoth !== true) ?? [];
  if (hasPoller(address)) return pollers.some((one) => isAnswer(one) && !one.isVerdict);
  return pollers.some((one) => isAnswer(one) || address.last === null);
}

/** Returns the results that make up the verdict on a cache. */
export function decidingParts(parts: readonly AddressVerdict[]): readonly AddressVerdict[] {
  const [one, other] = parts;
  if (one === undefined || other === undefined) return parts;
  return follows(other, one) ? [one] : follows(one, other) ? [other] : parts;
}

function follows({ address }: AddressVerdict, { address: leader, by }: AddressVerdict): boolean {
  const { row } = leader.decision;
  // A last state that covers both families beats a guess about one of them.
  if (row === 'unknown' && address.last === null) return by.result === 'healthy' || by.pollsBoth !== true;
  if (row === 'no-state') return false;
  // A failure shows that this family is broken only if the same monitor gets an answer over the other.
  const isMeasured = address.observations.some(
    (one) =>
      isAnswer(one) || leader.observations.some((same) => same.observer === one.observer && isAnswer(same)),
  );
  return (
    !isMeasured && leavesOut(by, address) && (row !== 'unknown' || by.atMs > (address.last?.atMs ?? NEVER))
  );
}
