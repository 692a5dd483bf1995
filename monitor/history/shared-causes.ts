import type { Change, Incident } from '../api/web-ui-routes.ts';
import type { Explanation } from '../health/explanation.ts';
import { withCause } from './change.ts';

const MAX_CAUSES = 3;
const MAX_NAMES = 3;

/** Matches what may differ within one cause: measured values, as in `too high (31.50 > 25.00)`, and who saw it. */
const DETAILS = / \([^()\d]*\d[^()]*\)|, seen by [^;]*/g;

interface Group {
  count: number;
  readonly names: string[];
  cause: Explanation;
}

/** Groups the changes of an incident by their cause. Each cause is true of every change that it counts. */
export function sharedCauses(changes: readonly Change[]): NonNullable<Incident['causes']> {
  const groups = new Map<string, Group>();
  // Thousands of changes have the same reason, so each reason is explained once.
  const byReason = new Map<string, Group>();
  for (const change of changes) {
    const group = byReason.getOrInsertComputed(`${change.reason}\n${change.cause?.summary}`, () => {
      const cause = withCause(change).cause ?? { summary: change.reason };
      const general = { ...cause, summary: cause.summary.replace(DETAILS, '') };
      const found = groups.getOrInsertComputed(keyOf(general), (): Group => ({ count: 0, names: [], cause }));
      if (found.cause.summary !== cause.summary) found.cause = general;
      return found;
    });
    if (group.count++ < MAX_NAMES) group.names.push(change.name);
  }
  const first = [...groups.values()].sort((a, b) => b.count - a.count).slice(0, MAX_CAUSES);
  return { count: groups.size, first };
}

const keyOf = ({ summary, keptBecause = '', sightings = [] }: Explanation): string =>
  [summary, keptBecause, ...sightings.flatMap(({ by, problem }) => (problem === null ? by : []))].join('\n');
