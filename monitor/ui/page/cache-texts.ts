/** The state of a cache and its cause in words, for the table and the details. */

import { outlierText } from './protection.ts';
import { causeFirst } from './reasons.ts';
import type { Cache, Condition } from './types.ts';

/** Returns the cause of a cache's state, followed by who saw it and who disagrees. */
export function reasonOf(cache: Cache) {
  const text = findingsOf(cache);
  return cache.isUnconfirmed && !text.includes(LAST_KNOWN) ? `${LAST_KNOWN}: ${text}` : text;
}

const LAST_KNOWN = 'last known state';

export const unconfirmedNote = ({ isUnconfirmed }: Cache) =>
  isUnconfirmed
    ? 'No monitor can confirm this state now, so routers get the last known one. Check the monitors that should poll this cache.'
    : '';

function findingsOf(cache: Cache) {
  const [finding, text] = [outlierText(cache), withDispute(cache, pollText(cache))];
  if (finding === '') return text;
  return text === 'available' ? finding : `${finding}; ${text}`;
}

const WITHOUT_REASON: Record<Exclude<Condition, 'out'>, string> = {
  waiting: 'not polled yet',
  available: 'reported available by another monitor',
  down: 'reported down by another monitor',
};

function pollText({ condition, status, reason, downFamily, familyFailure, keptBy }: Cache) {
  if (reason === '') return condition === 'out' ? `set to ${status}` : WITHOUT_REASON[condition];
  if (downFamily === null || keptBy !== null) return causeFirst(reason);
  // Polls alternate between the IP families, so `reason` has the failure only half of the time.
  const [down, up] = downFamily === 'ipv4' ? ['IPv4', 'IPv6'] : ['IPv6', 'IPv4'];
  const cause = causeFirst(familyFailure?.error ?? reason);
  return `${cause === 'available' ? 'down' : cause} over ${down}; available over ${up}`;
}

function withDispute({ condition, isDisputed, own, keptBy, upFrom, peerReason }: Cache, text: string) {
  if (!isDisputed || keptBy !== null) return text;
  if (upFrom !== null)
    return text.replace(/; (?=[^;]+ reaches it)|$/, (cut) => (cut ? '; disputed: ' : '; disputed'));
  if (peerReason !== null && condition === 'down')
    return `${causeFirst(peerReason)}; disputed: available here`;
  const peers = own !== null && own !== (condition === 'available') ? 'peers see' : 'a peer sees';
  if (!(own ?? condition === 'available')) return `${text}; disputed: ${peers} it available`;
  return `disputed: ${peers} it down; ${text === 'available' ? 'available here' : `here ${text}`}`;
}

/** Explains a dispute and what to do about it, or returns an empty string. */
export function disputeNote({ isDisputed, upFrom, keptBy }: Cache) {
  if (upFrom !== null)
    return `Monitors disagree. The cache stays in service while group ${upFrom} reaches it. Fix the network path from the others.`;
  return isDisputed && keptBy === null
    ? 'Monitors disagree, which is normal for a few seconds. If it lasts, check the network of the one that differs.'
    : '';
}
