/** Decides whether the verdict on a cache is published yet. */

import type { GroupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { hasOwnVerdict } from '../../health/cache-state.ts';
import { hasSameFamilies } from '../../health/overload.ts';
import type { Verdict } from '../../health/verdict.ts';
import type { Address, ObservedCache } from './address.ts';
import { isUnpolled } from './families.ts';
import type { Knowledge } from './knowledge.ts';
import type { ReceivedVerdict } from './messages.ts';
import { isAnswer } from './observation.ts';
import { type AddressVerdict, cacheVerdict, unreachedVerdict } from './published-verdict.ts';
import type { Decision } from './rule.ts';

/** Returns null if the published verdict stays, because polls that say more are under way. */
export function verdictToPublish(
  { self, nowMs, wallMs }: Knowledge,
  cache: ObservedCache,
  parts: readonly AddressVerdict[],
): ReceivedVerdict | null {
  const { state } = cache;
  const { latest, verdict } = cacheVerdict(parts);
  if (latest === null) {
    // The readiness gate must not wait for a cache that is out of service anyway.
    if (state.isKnown || state.phase !== 'remote' || state.monitored.status === 'REPORTED') return null;
    return { verdict: unreachedVerdict(state.monitored), lastPollMs: null, from: null, receivedMs: wallMs };
  }
  if (isTooEarly(cache, parts, verdict)) return null;
  const isOld = latest.address.decision.row === 'unknown';
  const { observer, lastPollMs, atMs, errorShare } = latest.by;
  return {
    verdict,
    lastPollMs,
    from: observer.group === self.group ? observer.name : observer.group,
    receivedMs: isOld && !hasOwnVerdict(state) ? wallMs - Math.round(nowMs - atMs) : wallMs,
    errorShare: isOld ? undefined : errorShare,
    awaited: cache.addresses.some(isAwaited)
      ? cache.addresses.filter(isAwaited).map(({ family }) => family)
      : undefined,
    family: latest.address.family,
    upFrom: parts.some(({ upFrom }) => upFrom !== null) ? upFromOf(parts) : undefined,
  };
}

const isAwaited = (address: Address): boolean => address.decision.by === null && !isUnpolled(address);

const hasOwnFailure = ({ addresses }: ObservedCache): boolean =>
  addresses.some(({ own }) => own?.result === 'failed');

function isTooEarly(cache: ObservedCache, parts: readonly AddressVerdict[], verdict: Verdict): boolean {
  const { phase, isKnown, decided, monitored } = cache.state;
  const has = (row: Decision['row']): boolean => parts.some(({ address }) => address.decision.row === row);
  if (decided !== null) return has('waiting') && hasSameFamilies(decided, verdict);
  // A starting monitor prefers its own first polls to an old state.
  if (phase === 'starting' && !isKnown && !hasOwnFailure(cache) && (has('unknown') || has('no-state')))
    return true;
  // The cache may be up over the other IP family, which has no result yet.
  return (
    monitored.status === 'REPORTED' &&
    parts.length === 1 &&
    !cache.addresses.some(isUnpolled) &&
    parts.every(({ by }) => by.pollsBoth && (isAnswer(by) ? cache.addresses.some(isPending) : by.isScheduled))
  );
}

/** Returns true if an address awaits its first poll, or the second opinions on it. */
const isPending = ({ decision, observations }: Address): boolean =>
  decision.by === null && (decision.row === 'waiting' || observations.length === 0);

function upFromOf(parts: readonly AddressVerdict[]): ReceivedVerdict['upFrom'] {
  const over = (family: Family): GroupName | null =>
    parts.find(({ address }) => address.family === family && address.own?.result === 'failed')?.upFrom ??
    null;
  return { ipv4: over('ipv4'), ipv6: over('ipv6') };
}
