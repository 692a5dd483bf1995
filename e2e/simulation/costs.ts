/** Counts the work of a fleet: while all is calm, and then in ever larger outages. */
import type { SimulatedCache } from './simulated-cache.ts';
import { SimulatedCdn } from './simulated-cdn.ts';

export interface Size {
  readonly groups: number;
  readonly members: number;
  readonly caches: number;
  /** The share of the cachegroups in the dead region. */
  readonly deadPercent: number;
}

/** Per monitor and second, in both directions together. */
export interface Rate {
  requests: number;
  bytes: number;
}

export interface Costs {
  readonly phase: 'calm' | 'one flapping cache' | 'dead region' | 'half dead';
  /** Per cache and interval, from all monitors. The flapping cache counts as dead. */
  readonly pollsPerLive: number;
  readonly pollsPerDead: number;
  /** What the average monitor serves to the others, keyed by route. */
  readonly routes: ReadonlyMap<string, Rate>;
  /** The bytes a second of the monitor that serves the most. */
  readonly mostBytes: number;
  /** The most healthy caches that a monitor had down at one time. */
  readonly healthyDown: number;
  /** The last time in the phase at which a monitor had a dead cache available. */
  readonly deadUpUntilMs: number;
}

const CACHEGROUP_SIZE = 20;
const WARM_UP_MS = 30_000;
const PHASE_MS = 18_000;
const STEP_MS = 500;
const FLAP_MS = 6000;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Yields each phase when it ends. All groups are in one room, and poll every 3 s. */
export async function* countCosts({ groups, members, caches, deadPercent }: Size): AsyncGenerator<Costs> {
  const cachegroups = Array.from({ length: Math.ceil(caches / CACHEGROUP_SIZE) }, (_, index) => ({
    name: `cg-${index}`,
    size: Math.min(CACHEGROUP_SIZE, caches - index * CACHEGROUP_SIZE),
  }));
  const layout = Array.from({ length: groups }, (_, group) => {
    const own = cachegroups.filter((_, index) => Math.floor((index * groups) / cachegroups.length) === group);
    return [
      `g${group}`,
      { members, cachegroups: Object.fromEntries(own.map(({ name, size }) => [name, size])) },
    ];
  });
  const cdn = new SimulatedCdn({
    groups: Object.fromEntries(layout),
    roundTripMs: 2,
    sharesHistory: true,
    groupFailoverMs: 60_000,
    clockErrorMs: 50,
  });
  cdn.onVerdict = null;
  await cdn.start().run(WARM_UP_MS);
  const late = cdn.monitors.find(({ answers }) => !answers);
  if (late !== undefined)
    throw new Error(`${late.name} does not serve after ${WARM_UP_MS} ms: ${late.refusal}`);
  yield await countPhase(cdn, 'calm', new Set());
  yield await countPhase(cdn, 'one flapping cache', new Set(cdn.caches.slice(0, 1)));
  for (const cache of cdn.caches) cache.state = 'healthy';
  await cdn.run(PHASE_MS);
  const dead = new Set<SimulatedCache>();
  for (const [phase, percent] of [
    ['dead region', deadPercent],
    ['half dead', 50],
  ] as const) {
    const names = new Set(
      cachegroups.flatMap(({ name }, index) => ((index * percent) % 100 < percent ? name : [])),
    );
    for (const cache of cdn.caches) if (names.has(cache.cachegroup)) dead.add(cache);
    for (const cache of dead) cache.state = 'frozen';
    yield await countPhase(cdn, phase, dead);
  }
}

async function countPhase(
  cdn: SimulatedCdn,
  phase: Costs['phase'],
  dead: ReadonlySet<SimulatedCache>,
): Promise<Costs> {
  const { caches, monitors, rules, network } = cdn;
  const live = caches.filter((cache) => !dead.has(cache));
  network.polls.clear();
  network.traffic.clear();
  let [healthyDown, deadUpUntilMs] = [0, 0];
  for (let ms = STEP_MS; ms <= PHASE_MS; ms += STEP_MS) {
    const flapping = phase === 'one flapping cache' ? dead : [];
    for (const cache of flapping) cache.state = Math.ceil(ms / FLAP_MS) % 2 === 1 ? 'erroring' : 'healthy';
    await cdn.run(STEP_MS);
    for (const monitor of monitors) {
      healthyDown = Math.max(healthyDown, live.filter(({ name }) => !monitor.isAvailable(name)).length);
      if ([...dead].some(({ name, state }) => state === 'frozen' && monitor.isAvailable(name)))
        deadUpUntilMs = ms;
    }
  }
  const pollsPer = (some: readonly SimulatedCache[]): number =>
    sum(some.map(({ name }) => network.polls.get(name) ?? 0)) /
    Math.max(1, some.length) /
    (PHASE_MS / rules.intervalMs);
  const polls = { pollsPerLive: pollsPer(live), pollsPerDead: pollsPer([...dead]) };
  return { phase, ...polls, ...countTraffic(cdn), healthyDown, deadUpUntilMs };
}

function countTraffic({ network, monitors }: SimulatedCdn): Pick<Costs, 'routes' | 'mostBytes'> {
  const seconds = PHASE_MS / 1000;
  const routes = new Map<string, Rate>();
  let mostBytes = 0;
  for (const served of network.traffic.values()) {
    let bytes = 0;
    for (const [route, { requests, receivedBytes, sentBytes }] of served) {
      const rate = routes.getOrInsertComputed(route, () => ({ requests: 0, bytes: 0 }));
      rate.requests += requests / seconds / monitors.length;
      rate.bytes += (receivedBytes + sentBytes) / seconds / monitors.length;
      bytes += (receivedBytes + sentBytes) / seconds;
    }
    mostBytes = Math.max(mostBytes, bytes);
  }
  return { routes, mostBytes };
}
