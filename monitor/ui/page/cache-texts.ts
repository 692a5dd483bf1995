/** The state of a cache and its cause in words, for the table and the details. */

import { outlierText } from './protection.ts';
import { causeText, reachedBy } from './reasons.ts';
import type { Cache, Condition } from './types.ts';

/** Returns the cause of a cache's state, followed by who saw it and who disagrees. */
export function reasonOf(cache: Cache) {
  const text = findingsOf(cache);
  const saysSo = cache.cause?.isLastState && cache.familyFailure === null;
  return cache.isUnconfirmed && !saysSo ? `last known state: ${text}` : text;
}

export const unconfirmedNote = ({ isUnconfirmed }: Cache) =>
  isUnconfirmed
    ? 'This is only the last known state: no monitor can confirm it now, or this one refuses routers. Check the monitors that should poll this cache.'
    : '';

function findingsOf(cache: Cache) {
  const [finding, text] = [outlierText(cache), withDispute(cache, pollText(cache))];
  if (finding === '') return text;
  return text === 'available' ? finding : `${finding}; ${text}`;
}

const WITHOUT_REASON: Record<Exclude<Condition, 'out'>, string> = {
  waiting: 'not polled yet',
  available: 'reported available by another monitor',
  unconfirmed: 'reported available by another monitor',
  down: 'reported down by another monitor',
};

function pollText({ condition, status, reason, cause, downFamily, familyFailure, keptBy, upFrom }: Cache) {
  if (reason === '') return condition === 'out' ? `set to ${status}` : WITHOUT_REASON[condition];
  const text = cause && causeText(cause, { reachedLabel: upFrom === null ? '' : 'disputed: ' });
  if (downFamily === null || keptBy !== null) return text ?? 'available';
  // Polls alternate between the IP families, so `reason` has the failure only half of the time.
  const [down, up] = downFamily === 'ipv4' ? ['IPv4', 'IPv6'] : ['IPv6', 'IPv4'];
  const failure = familyFailure?.shortError ?? familyFailure?.error ?? (cause?.isProblem ? text : 'down');
  return `${failure} over ${down}; available over ${up}`;
}

function withDispute(cache: Cache, text: string) {
  const { condition, isDisputed, own, keptBy, upFrom, cause, peerCause, familyFailure } = cache;
  if (!isDisputed || keptBy !== null) return text;
  if (upFrom !== null) return cause && reachedBy(cause) && !familyFailure ? text : `${text}; disputed`;
  if (peerCause !== null && condition === 'down') return `${causeText(peerCause)}; disputed: available here`;
  const isAvailable = condition === 'available' || condition === 'unconfirmed';
  const peers = own !== null && own !== isAvailable ? 'peers see' : 'a peer sees';
  if (!(own ?? isAvailable)) return `${text}; disputed: ${peers} it available`;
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
