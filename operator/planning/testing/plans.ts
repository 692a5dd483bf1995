import { cachegroupName, cdnName, groupName, monitorName } from '../../../common/ids.ts';
import { type CdnPlan, planCdn } from '../cdn-plan.ts';
import type { GroupFacts, PlanFacts } from '../group-facts.ts';
import type { PlanMemory } from '../plan-memory.ts';

export const times = { failoverAfterMs: 10_000, failbackAfterMs: 20_000, handoverTimeoutMs: 60_000 };

/** A live group that has polled everything in its document. */
export function group(name: string, changes: Partial<GroupFacts> = {}): GroupFacts {
  return {
    name: groupName(name),
    state: 'normal',
    coordinates: { latitude: 0, longitude: name.charCodeAt(0) },
    strategy: 'closest',
    claims: [],
    excludes: [],
    unreachable: [],
    redundancy: 'All',
    members: [{ name: monitorName(`tm-${name}-0`), host: '198.18.0.1', port: 8080 }],
    live: true,
    sinceMs: 0,
    hasLived: true,
    wasOnDuty: true,
    polledRevision: Number.MAX_SAFE_INTEGER,
    times,
    ...changes,
  };
}

export const cachegroups = Array.from({ length: 12 }, (_, i) => ({
  name: cachegroupName(`cg-${String(i).padStart(2, '0')}`),
  coordinates: { latitude: i, longitude: 97 + i / 4 },
}));

export const facts = (groups: readonly GroupFacts[], changes: Partial<PlanFacts> = {}): PlanFacts => ({
  cdn: cdnName('cdn1'),
  groups,
  cachegroups,
  documents: new Map(),
  reportedRevision: 0,
  nowMs: 0,
  ...changes,
});

/** The cluster after the operator has written the documents of this plan. */
export const written = (plan: CdnPlan): Pick<PlanFacts, 'documents'> => ({ documents: plan.documents });

export const cachegroupsOf = (plan: CdnPlan, name: string): readonly string[] =>
  [...plan.documents.values()][0]?.groups.find((one) => one.name === name)?.cachegroups ?? [];

/** Plans until nothing changes. Documents of paused groups stay as they are. */
export function settled(start: PlanFacts, memory: PlanMemory | null = null): CdnPlan {
  let plan = planCdn(start, memory);
  for (let round = 0; round < 5; round++) {
    const documents = new Map([...start.documents, ...plan.documents]);
    plan = planCdn({ ...start, documents }, plan.memory);
  }
  return plan;
}
