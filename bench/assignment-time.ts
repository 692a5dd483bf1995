import { assign } from '../common/assignment/assign.ts';
import { type GroupProgress, planHandover } from '../common/assignment/handover.ts';
import type { AssignableGroup, Strategy } from '../common/assignment/plan.ts';
import { cachegroupName, type GroupName, groupName } from '../common/ids.ts';

export interface AssignmentTime {
  readonly what: string;
  readonly ms: number;
  /** The time to serialize all groups and cachegroups as JSON and parse them again. */
  readonly baselineMs: number;
}

const RUNS = 5;

/** Times the assignment of cachegroups to groups. Each case takes turns with the baseline, and both report their fastest run. */
export function measureAssignment(groups: number, cachegroups: number): AssignmentTime[] {
  const places = Array.from({ length: cachegroups }, (_, i) => ({
    name: cachegroupName(`cg-${i}`),
    coordinates: coordinatesOf(i),
  }));
  const times: AssignmentTime[] = [];
  for (const strategy of ['closest', 'buckets'] as const) {
    const all = Array.from({ length: groups }, (_, i) => groupOf(i, strategy));
    const timed = <Result>(what: string, run: () => Result): Result => {
      const roundTrip = (): unknown => JSON.parse(JSON.stringify({ groups: all, cachegroups: places }));
      const result = run();
      const runs = Array.from({ length: RUNS }, () => ({
        baselineMs: durationMs(roundTrip),
        ms: durationMs(run),
      }));
      const fastest = (key: 'ms' | 'baselineMs'): number => Math.min(...runs.map((each) => each[key]));
      times.push({ what: `${strategy}, ${what}`, ms: fastest('ms'), baselineMs: fastest('baselineMs') });
      return result;
    };
    const initial = timed('from scratch', () => assign({ groups: all, cachegroups: places, previous: null }));
    const added = [...all, groupOf(groups, strategy)];
    const again = timed('one group added', () =>
      assign({ groups: added, cachegroups: places, previous: initial }),
    );
    const tenDown = all.map((group, i) => ({ ...group, onDuty: i % 20 !== 0 }));
    timed('every 20th group down', () => assign({ groups: tenDown, cachegroups: places, previous: initial }));
    if (strategy === 'buckets') continue;
    const progress = new Map<GroupName, GroupProgress>(
      added.map(({ name }) => [name, { live: true, polledRevision: 1, handoverTimeoutMs: 30_000 }]),
    );
    const owners = new Map([...initial.owners].map(([name, owner]) => [name, [owner]]));
    timed('one handover step', () =>
      planHandover({
        current: { revision: 1, owners, pending: [] },
        desired: again.owners,
        progress,
        nowMs: 0,
      }),
    );
  }
  return times;
}

function groupOf(index: number, strategy: Strategy): AssignableGroup {
  const name = groupName(`group-${index}`);
  return { name, coordinates: coordinatesOf(index * 7), strategy, claims: [], excludes: [], onDuty: true };
}

/** Degrees, spread over the world. */
const coordinatesOf = (index: number) => ({
  latitude: ((index * 37.3) % 140) - 70,
  longitude: ((index * 101.7) % 360) - 180,
});

function durationMs(run: () => unknown): number {
  const startMs = performance.now();
  run();
  return performance.now() - startMs;
}
