import type { CachegroupName, CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import type { HealthProtocol } from '../../config/settings.ts';
import type { ReceivedVerdict } from '../../health/cache-states.ts';
import { combine } from '../../peers/combine.ts';
import type { PeerOpinion } from '../../peers/peer-answer.ts';
import type { PeerState, PeerStates } from '../../peers/peer-states.ts';
import type { Responsibility } from './responsibility.ts';

/** The members of this monitor's group and the other groups, each with its last answer. */
export interface PeerSources {
  readonly members: PeerStates<MonitorName>;
  readonly groups: PeerStates<GroupName>;
}

/** Tiers of monitors by precedence. The first tier in which any monitor reports a cache decides. */
export type SourceTiers = readonly (readonly PeerState<string>[])[];

interface SourcedOpinion {
  readonly from: string;
  readonly opinion: PeerOpinion;
}

/**
 * Returns the sources for caches of a cachegroup that have no local verdict. The owners take precedence.
 * While they are unreachable or still starting, any monitor that polls the cache counts.
 */
export function sourcesByPriority(
  cachegroup: CachegroupName,
  responsibility: Responsibility,
  { members, groups }: PeerSources,
): SourceTiers {
  const owning = responsibility.groupsOf(cachegroup);
  const owners = groups.available.filter(({ name }) => owning.includes(name));
  const [first, second] = responsibility.isPolledHere(cachegroup)
    ? [members.available, owners]
    : [owners, members.available];
  return [first, second, groups.available];
}

/**
 * Returns the verdict of the first tier that reports a cache, combined by the health protocol. Returns null
 * if no monitor reports it; the cache then keeps its last verdict.
 */
export function resolveVerdict(
  cache: CacheName,
  tiers: SourceTiers,
  protocol: HealthProtocol,
): Omit<ReceivedVerdict, 'receivedMs'> | null {
  for (const tier of tiers) {
    let only: SourcedOpinion | null = null;
    let several: SourcedOpinion[] | null = null;
    for (const { name, answer } of tier) {
      const opinion = answer.caches.get(cache);
      if (opinion === undefined) continue;
      const sourced = { from: name, opinion };
      if (only === null) only = sourced;
      else if (several === null) several = [only, sourced];
      else several.push(sourced);
    }
    if (several !== null) return combined(several, protocol);
    if (only !== null) return { verdict: only.opinion, lastPollMs: only.opinion.lastPollMs, from: only.from };
  }
  return null;
}

/** Combines several opinions. The text and time come from the monitor that decides, or that polled last. */
function combined(
  opinions: readonly SourcedOpinion[],
  protocol: HealthProtocol,
): Omit<ReceivedVerdict, 'receivedMs'> | null {
  const isOptimistic = protocol === 'optimistic';
  let best: SourcedOpinion | null = null;
  for (const sourced of opinions) {
    if (best === null) best = sourced;
    else if (sourced.opinion.isAvailable !== best.opinion.isAvailable) {
      if (sourced.opinion.isAvailable === isOptimistic) best = sourced;
    } else if ((sourced.opinion.lastPollMs ?? 0) > (best.opinion.lastPollMs ?? 0)) best = sourced;
  }
  if (best === null) return null;
  const { from, opinion } = best;
  const verdict = combine(
    opinion,
    opinions.map((sourced) => sourced.opinion),
    protocol,
  );
  return { verdict: verdict ?? opinion, lastPollMs: opinion.lastPollMs, from };
}
