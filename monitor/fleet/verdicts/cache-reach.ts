/** Finds the caches that this monitor has never reached, although others do. */

import { type CacheReach, reachKey } from '../../../common/assignment/reach.ts';
import type { CachegroupName } from '../../../common/ids.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import { statusText } from '../../health/status-text.ts';
import type { Address, ObservedCache } from './address.ts';
import type { KnownToOthers } from './knowledge.ts';
import { isAnswer } from './observation.ts';
import type { Observer } from './roster-rows.ts';

/** Keeps the Lease small. */
const MAX_LISTED = 100;

/** One answer is enough for a cache, so that flapping caches do not delay a rollout. */
export function cacheReach(
  { caches, resting, self }: Pick<KnownToOthers, 'caches' | 'resting' | 'self'>,
  states: Pick<CacheStates, 'get'>,
): CacheReach {
  const counts = { answering: resting.ownCount, unanswered: 0, missed: 0 };
  const missedBy = new Set<Observer>();
  const [reached, missed] = [new Set<CachegroupName>(), new Set<CachegroupName>()];
  let [firstUnanswered, firstMissed]: (Address | undefined)[] = [];
  const answers = ({ addresses }: ObservedCache) => addresses.some((one) => one.observations.some(isAnswer));
  const isBlind = resting.summaries.length === 0 && ![...caches.awake].some(answers);
  // A resting cache that this monitor polls has answered it over each IP family.
  const isOwnResting = ({ isResting, state }: ObservedCache): boolean => isResting && isPolledLocally(state);
  for (const { name, state, addresses, families, cachegroup } of caches.awake) {
    if (!isPolledLocally(state) || state.phase === 'unpollable' || state.monitored.status !== 'REPORTED')
      continue;
    if (states.get(name)?.polls.health.isAnswering) counts.answering++;
    const hasAnswered = addresses.some((one) => caches.reached.has(one));
    if (hasAnswered) reached.add(cachegroup);
    // A cache that has not answered at all is missed even if others reach it over a family that is not polled here.
    const lacking = addresses.filter(
      (one) => !caches.reached.has(one) && (!hasAnswered || families.includes(one.family)),
    );
    if (lacking.length === 0) continue;
    counts.unanswered++;
    firstUnanswered ??= lacking.find(({ own }) => own !== null);
    // Its own second opinions from before a takeover are no reason to stop a rollout.
    const others = lacking.flatMap(({ observations }) =>
      observations.flatMap(({ observer, result }) =>
        observer !== self && result === 'healthy' ? observer : [],
      ),
    );
    if (others.length === 0) continue;
    counts.missed++;
    firstMissed ??= lacking.find(({ own }) => own !== null);
    missed.add(cachegroup);
    for (const observer of others) missedBy.add(observer);
  }
  const isMember = ({ group }: Observer): number => Number(group === self.group);
  return {
    ...counts,
    missedBy: [...missedBy]
      .sort((a, b) => isMember(b) - isMember(a))
      .slice(0, MAX_LISTED)
      .map(({ group, name }) => reachKey(group, name)),
    missedCachegroups: [...missed]
      .filter((one) => !reached.has(one) && !caches.inCachegroup(one).some(isOwnResting))
      .slice(0, MAX_LISTED),
    example: exampleOf(firstMissed ?? firstUnanswered),
    isBlind,
  };
}

function exampleOf(address: Address | undefined): string {
  if (address?.own == null) return '';
  const { cache, family, own } = address;
  return `${cache.name} over ${family === 'ipv4' ? 'IPv4' : 'IPv6'}: ${statusText(own.verdict).replace(/^REPORTED - /, '')}`;
}
