import type { CachegroupName, CacheName } from '../common/ids.ts';
import { integerBetween, oneOf, type Random, seededRandom } from './seeded-random.ts';
import { type CacheState, healthy } from './simulated-cache.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { TrafficOpsMode } from './traffic-ops.ts';
import type { World } from './world.ts';
import type { WorldCache } from './world-parts.ts';

/** The change to the CDN in one step. */
export type ScenarioAction =
  | {
      readonly kind: 'caches';
      readonly caches: readonly CacheName[];
      readonly state: Partial<CacheState>;
      /** True if a monitor should report them as available from now on. */
      readonly available: boolean;
    }
  | { readonly kind: 'traffic-ops'; readonly mode: TrafficOpsMode }
  | { readonly kind: 'add-edge'; readonly cachegroup: CachegroupName };

export interface ScenarioStep {
  /** The time since the start of the scenario. */
  readonly atMs: number;
  /** A human-readable description, without a full stop. */
  readonly text: string;
  readonly action: ScenarioAction;
}

export interface ScenarioOptions {
  readonly seed: number;
  readonly seconds: number;
  /** Traffic of a healthy cache, in kbps. */
  readonly usualKbps?: number;
}

/** One fault and its repair. */
interface Incident {
  readonly caches: readonly WorldCache[];
  readonly what: string;
  readonly state: Partial<CacheState>;
  readonly repair: Partial<CacheState>;
  readonly repaired: string;
}

type IncidentMaker = (pick: CachePicker, options: ScenarioOptions, random: Random) => Incident | null;

/** Selects caches that have no other fault. */
interface CachePicker {
  edge(): WorldCache | undefined;
  cachegroup(): readonly WorldCache[];
}

const overload: IncidentMaker = (pick, _options, random) => {
  const load = integerBetween(random, 32, 60);
  return single(
    pick.edge(),
    `is overloaded: load average ${load}`,
    { loadAverage: load },
    'is no longer overloaded',
    {
      loadAverage: 0.22,
    },
  );
};

const crash: IncidentMaker = (pick) =>
  single(pick.edge(), 'crashes: connections fail', { behaviour: { kind: 'refused' } }, 'runs again', {
    behaviour: healthy,
  });

const bandwidth: IncidentMaker = (pick, { usualKbps = 800_000 }) =>
  single(pick.edge(), 'sends too much: 19.6 of 20 Gbps', { kbps: 19_600_000 }, 'sends less again', {
    kbps: usualKbps,
  });

const garbage: IncidentMaker = (pick) =>
  single(pick.edge(), 'answers with garbage', { behaviour: { kind: 'garbage-body' } }, 'is readable again', {
    behaviour: healthy,
  });

const hang: IncidentMaker = (pick) =>
  single(
    pick.edge(),
    'accepts requests and never answers',
    { behaviour: { kind: 'hang' } },
    'answers again',
    {
      behaviour: healthy,
    },
  );

const notAvailable: IncidentMaker = (pick) =>
  single(pick.edge(), 'reports notAvailable', { notAvailable: true }, 'accepts traffic again', {
    notAvailable: false,
  });

const cachegroupDown: IncidentMaker = (pick) => {
  const caches = pick.cachegroup();
  const name = caches[0]?.cachegroup ?? '';
  return {
    caches,
    what: `cachegroup ${name} fails: all of its ${caches.length} caches are down`,
    state: { behaviour: { kind: 'refused' } },
    repair: { behaviour: healthy },
    repaired: `cachegroup ${name} is back`,
  };
};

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

const MAX_NEW_EDGES = 3;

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
      const group = oneOf(
        random,
        world.cachegroups.filter((candidate) => candidate.tier === 'EDGE'),
      );
      // Traffic Ops must be up to announce a new cache.
      if (group !== undefined && newEdges < MAX_NEW_EDGES && atMs >= outageUntil) {
        newEdges++;
        steps.push({
          atMs,
          text: `Traffic Ops has a new snapshot: one more edge in ${group.cachegroup}`,
          action: { kind: 'add-edge', cachegroup: group.cachegroup },
        });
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

function single(
  cache: WorldCache | undefined,
  what: string,
  state: Partial<CacheState>,
  repaired: string,
  repair: Partial<CacheState>,
): Incident | null {
  if (cache === undefined) return null;
  return {
    caches: [cache],
    what: `${cache.name} ${what}`,
    state,
    repaired: `${cache.name} ${repaired}`,
    repair,
  };
}

function faultAndRepair(incident: Incident, atMs: number, endMs: number): ScenarioStep[] {
  const caches = incident.caches.map((cache) => cache.name);
  return [
    {
      atMs,
      text: incident.what,
      action: { kind: 'caches', caches, state: incident.state, available: false },
    },
    {
      atMs: endMs,
      text: incident.repaired,
      action: { kind: 'caches', caches, state: incident.repair, available: true },
    },
  ];
}

function outage(atMs: number, endMs: number): ScenarioStep[] {
  return [
    {
      atMs,
      text: 'Traffic Ops is down; the monitor should keep using the last snapshot',
      action: { kind: 'traffic-ops', mode: 'refuse' },
    },
    { atMs: endMs, text: 'Traffic Ops is back', action: { kind: 'traffic-ops', mode: 'up' } },
  ];
}

function pickerAt(
  world: World,
  busyUntil: ReadonlyMap<CacheName, number>,
  atMs: number,
  random: Random,
): CachePicker {
  const idle = (cache: WorldCache) => (busyUntil.get(cache.name) ?? 0) <= atMs && cache.status === 'REPORTED';
  const edges = world.caches.filter((cache) => cache.type === 'EDGE');
  return {
    edge: () => oneOf(random, edges.filter(idle)),
    cachegroup: () => {
      const groups = [...Map.groupBy(edges, (cache) => cache.cachegroup).values()];
      return (
        oneOf(
          random,
          groups.filter((caches) => caches.every(idle)),
        ) ?? []
      );
    },
  };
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

async function runAction(
  cdn: SimulatedCdn,
  action: ScenarioAction,
  observer: ScenarioObserver,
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
