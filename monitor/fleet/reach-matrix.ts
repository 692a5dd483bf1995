/** Works out which group reaches which cachegroup and which other group, from what their monitors report. */

import type { AssignedGroup } from '../../common/assignment/document.ts';
import type { CachegroupName } from '../../common/ids.ts';
import { byByteOrder } from '../../common/strings.ts';
import type { Reach, ReachMatrix } from '../api/map-routes.ts';
import { OWN_SITE } from './reports/other-sites.ts';
import { FAMILIES } from './verdicts/families.ts';
import { pathKey } from './verdicts/paths.ts';
import type { Roster } from './verdicts/roster.ts';
import type { Observer } from './verdicts/roster-rows.ts';
import { PROBE_INTERVAL_MS } from './verdicts/timing.ts';

/** An answer counts for this long: a probe and its report each wait for their interval, and may have to be repeated. */
const ANSWER_COUNTS_MS = 4 * PROBE_INTERVAL_MS;

type Group = Pick<AssignedGroup, 'name' | 'isSite'>;

interface Known {
  readonly caches: { readonly byCachegroup: ReadonlyMap<CachegroupName, unknown> };
  readonly roster: Pick<Roster, 'heard'>;
}

export function reachMatrix(
  groups: readonly Group[],
  { caches, roster }: Known,
  unreachedBy: (monitor: Observer) => readonly string[] | null,
): ReachMatrix {
  const names = [...caches.byCachegroup.keys()].sort(byByteOrder);
  const monitors = roster.heard();
  const rows = groups.map(({ name }) => {
    const members = monitors.filter(({ group }) => group === name);
    const unreached = members.map(unreachedBy).filter((some) => some !== null);
    // Another site reaches all groups of this site, or none.
    const reaches = (other: Group): Reach =>
      combined(
        unreached.map((some) => !some.includes(other.name) && (other.isSite || !some.includes(OWN_SITE))),
      );
    return {
      name,
      isHeard: members.length > 0,
      cachegroups: names.map((one) => combined(members.flatMap((member) => pathsTo(one, member)))),
      groups: groups.map(reaches),
    };
  });
  return { cachegroups: names, groups: rows };
}

/** Returns whether each of a monitor's paths to a cachegroup works, if it has tried that path lately. */
function pathsTo(cachegroup: CachegroupName, { paths, heardMs }: Observer): boolean[] {
  return FAMILIES.flatMap((family) => {
    const path = paths.get(pathKey(family, cachegroup));
    if (path === undefined) return [];
    if (path.failingMs !== null) return false;
    return heardMs - path.answeredMs < ANSWER_COUNTS_MS ? true : [];
  });
}

function combined(results: readonly boolean[]): Reach {
  if (!results.includes(false)) return results.length > 0 ? 'yes' : 'unknown';
  return results.includes(true) ? 'partly' : 'no';
}
