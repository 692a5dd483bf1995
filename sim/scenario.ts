import type { CacheName } from '../common/ids.ts';
import {
  bandwidth,
  cachegroupDown,
  crash,
  faultAndRepair,
  garbage,
  hang,
  type IncidentMaker,
  MAX_NEW_EDGES,
  newEdge,
  notAvailable,
  outage,
  overload,
  pickerAt,
  type ScenarioAction,
  type ScenarioOptions,
  type ScenarioStep,
} from './incidents.ts';
import { integerBetween, oneOf, seededRandom } from './seeded-random.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { World } from './world.ts';

export type { ScenarioAction, ScenarioOptions, ScenarioStep };

/**
 * Each runs once in this order, and after that at random. A string is an incident that involves no cache; see
 * `planScenario`.
 */
const incidents: readonly (IncidentMaker | 'outage' | 'snapshot')[] = [
  overload,
  crash,
  'outage',
  bandwidth,
  cachegroupDown,
  'snapshot',
  notAvailable,
  hang,
  garbage,
];

/** Returns all steps in time order. The same world and seed give the same steps. */
export function planScenario(world: World, options: ScenarioOptions): ScenarioStep[] {
  const random = seededRandom(options.seed);
  const busyUntil = new Map<CacheName, number>();
  const steps: ScenarioStep[] = [];
  let newEdges = 0;
  let outageUntil = 0;
  let atMs = 500;
  for (let round = 0; atMs < options.seconds * 1000; round++) {
    const incident = incidents[round] ?? oneOf(random, incidents) ?? overload;
    const endMs = atMs + integerBetween(random, 5000, 9000);
    if (incident === 'outage') {
      if (atMs >= outageUntil) steps.push(...outage(atMs, endMs));
      outageUntil = Math.max(outageUntil, endMs);
    } else if (incident === 'snapshot') {
      const added = newEdge(world, atMs, random);
      // Traffic Ops must be up to announce a new cache.
      if (newEdges < MAX_NEW_EDGES && atMs >= outageUntil) {
        newEdges += added.length;
        steps.push(...added);
      }
    } else {
      const made = incident(pickerAt(world, busyUntil, atMs, random), options, random);
      for (const cache of made?.caches ?? []) busyUntil.set(cache.name, endMs + 4000);
      if (made !== null && made.caches.length > 0) steps.push(...faultAndRepair(made, atMs, endMs));
    }
    atMs += integerBetween(random, 2000, 4000);
  }
  return steps.sort((one, other) => one.atMs - other.atMs);
}

export interface ScenarioObserver {
  /** Called just before the step. */
  onStep(step: ScenarioStep): void;
  /** Called when this cache is in the documents of Traffic Ops. */
  onNewEdge(name: CacheName): void;
  onError(error: unknown): void;
}

/** Runs the steps of a scenario at their times. Returns a function that stops it. */
export function playScenario(
  cdn: SimulatedCdn,
  steps: readonly ScenarioStep[],
  observer: ScenarioObserver,
): () => void {
  const startedAt = performance.now();
  let timer: NodeJS.Timeout | undefined;
  let stopped = false;

  const schedule = (index: number) => {
    const step = steps[index];
    if (step === undefined || stopped) return;
    const wait = Math.max(0, startedAt + step.atMs - performance.now());
    timer = setTimeout(() => {
      observer.onStep(step);
      runAction(cdn, step.action, observer).then(
        () => schedule(index + 1),
        (error: unknown) => {
          if (!stopped) observer.onError(error);
        },
      );
    }, wait);
  };

  schedule(0);
  return () => {
    stopped = true;
    clearTimeout(timer);
  };
}

/** Applies one step's change to the CDN. */
export async function runAction(
  cdn: SimulatedCdn,
  action: ScenarioAction,
  observer: Pick<ScenarioObserver, 'onNewEdge'>,
): Promise<void> {
  switch (action.kind) {
    case 'caches':
      await Promise.all(action.caches.map((name) => cdn.farm.update(name, action.state)));
      break;
    case 'traffic-ops':
      await cdn.trafficOps.setMode(action.mode);
      break;
    case 'add-edge':
      observer.onNewEdge(await cdn.addEdge(action.cachegroup));
      break;
  }
}
