import type { MonitorName } from '../../common/ids.ts';
import type { PeerAnswer } from '../peers/peer-answer.ts';
import type { PolledPeer } from '../peers/peer-states.ts';
import type { MonitorParts } from './context.ts';

/**
 * Gives the protections what a peer's `?raw` says of them, once `PeerStates` has the result.
 *
 * @returns the answer, or null if there is none or it does not count (D154)
 */
export function followProtections(
  {
    peering,
    olderPeers,
    combined,
    states,
  }: Pick<MonitorParts, 'peering' | 'olderPeers' | 'combined' | 'states'>,
  { peer, endMs, monotonicMs }: PolledPeer<MonitorName>,
): PeerAnswer | null {
  const { isAvailable, answer } = peering.states.get(peer) ?? {};
  if (!isAvailable || answer === undefined) return null;
  if (answer.isOlder) olderPeers.review(monotonicMs);
  if (answer.stays !== undefined) combined.reviewMinimums(endMs, answer.stays);
  states.adoptHoldsOf(answer.caches);
  return answer;
}
