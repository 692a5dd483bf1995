import * as fc from 'fast-check';
import { cachegroupName, type GroupName, groupName } from '../../ids.ts';
import { type HandoverStep, type Ownership, planHandover } from '../handover.ts';

const groups: readonly GroupName[] = ['a', 'b', 'c'].map(groupName);
const cachegroup = cachegroupName('cg');

/** An event before the next reconcile. */
type ModelEvent =
  | { readonly kind: 'dies' | 'returns' | 'applies and polls' | 'desired'; readonly group: GroupName }
  | { readonly kind: 'time passes'; readonly ms: number };

/** A sequence of events. `seen` means that the operator reconciles before the next event. */
export type History = readonly { readonly event: ModelEvent; readonly seen: boolean }[];

const event: fc.Arbitrary<ModelEvent> = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      kind: fc.constantFrom('dies' as const, 'returns', 'applies and polls', 'applies and polls', 'desired'),
      group: fc.constantFrom(...groups),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constant('time passes' as const), ms: fc.integer({ min: 1, max: 200 }) }),
  },
);

export const handoverHistories: fc.Arbitrary<History> = fc.array(fc.record({ event, seen: fc.boolean() }), {
  minLength: 1,
  maxLength: 60,
});

interface Group {
  live: boolean;
  polledRevision: number;
  /** True if it polls the cachegroup and knows the state of its caches. */
  polls: boolean;
}

export interface Observed {
  readonly at: number;
  readonly step: HandoverStep;
  readonly desired: GroupName;
  readonly owners: readonly GroupName[];
  /** True if a live owner knew the state of the caches before, and after, the step. */
  readonly polledBefore: boolean;
  readonly polledAfter: boolean;
  readonly liveOwner: boolean;
  /** True if a previous owner or the desired one is live. */
  readonly liveCandidate: boolean;
}

/**
 * Replays events with monitors that follow the newest document. In `patient` mode, handovers never time out.
 */
export function runHistory(history: History, mode: 'patient' | 'hasty'): Observed[] {
  const state = new Map(
    groups.map((name) => [name, { live: true, polledRevision: 0, polls: false } as Group]),
  );
  let current: Ownership = { revision: 0, owners: new Map(), pending: [] };
  let [desired] = groups;
  let nowMs = 0;
  return history.flatMap(({ event: one, seen }, at): Observed[] => {
    if (one.kind === 'time passes') nowMs += one.ms;
    else if (one.kind === 'desired') desired = one.group;
    else apply(state.get(one.group), one, current);
    if (desired === undefined || !seen) return [];
    const before = ownersOf(current);
    const polledBefore = isPolled(before, state);
    const progress = new Map(
      [...state].map(([name, { live, polledRevision }]) => [
        name,
        { live, polledRevision, handoverTimeoutMs: mode === 'hasty' ? 100 : Infinity },
      ]),
    );
    const step = planHandover({ current, desired: new Map([[cachegroup, desired]]), progress, nowMs });
    current = step.next;
    const owners = ownersOf(current);
    for (const [name, group] of state) if (!owners.includes(name)) group.polls = false;
    const isLive = (name: GroupName) => state.get(name)?.live === true;
    return [
      {
        at,
        step,
        desired,
        owners,
        polledBefore,
        polledAfter: isPolled(owners, state),
        liveOwner: owners.some(isLive),
        liveCandidate: [...before, desired].some(isLive),
      },
    ];
  });
}

function apply(
  group: Group | undefined,
  { kind, group: name }: Exclude<ModelEvent, { ms: number }>,
  current: Ownership,
): void {
  if (group === undefined) return;
  if (kind === 'returns') group.live = true;
  if (kind === 'dies') Object.assign(group, { live: false, polls: false, polledRevision: 0 });
  if (kind === 'applies and polls' && group.live) {
    group.polls = ownersOf(current).includes(name);
    group.polledRevision = current.revision;
  }
}

const ownersOf = ({ owners }: Ownership): readonly GroupName[] => owners.get(cachegroup) ?? [];

function isPolled(owners: readonly GroupName[], state: ReadonlyMap<GroupName, Group>): boolean {
  return owners.some((name) => state.get(name)?.live === true && state.get(name)?.polls === true);
}
