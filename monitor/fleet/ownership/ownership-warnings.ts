/** The warnings of a monitor that polls the caches of another group. */

import type { CachegroupName, CacheName, GroupName } from '../../../common/ids.ts';
import { someNames } from '../../../common/message-text.ts';
import { type Responsibility, type Takeover, takeoverText } from './responsibility.ts';

type Takeovers = ReadonlyMap<CachegroupName, Takeover>;

export const overdueWarning = (overdue: readonly CacheName[]): string =>
  `this monitor still polls caches of another group, because that group does not report them: ${someNames(overdue)}; check that group's monitors`;

/** Returns one warning for each cachegroup of which `group` has become the stand-in. */
export function takeoverWarnings(
  group: GroupName | undefined,
  before: Takeovers,
  now: Takeovers,
  responsibility: Responsibility | null,
): string[] {
  return [...now]
    .filter(([cachegroup, { standIn }]) => standIn === group && before.get(cachegroup)?.standIn !== group)
    .map(([cachegroup, takeover]) => {
      const cause = takeoverText(takeover, `group ${responsibility?.ownersOf(cachegroup).join(', ')}`);
      return `this group takes over cachegroup ${cachegroup}: ${cause}; check that group's monitors and network`;
    });
}
