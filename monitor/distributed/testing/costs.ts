/** Counts the work of a fleet: first while all is calm, and then while some cachegroups are dead. */
import { getOrCreate } from '../../../common/maps.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import { SimulatedCdn } from './simulated-cdn.ts';

export interface Size {
  readonly groups: number;
  readonly members: number;
  readonly caches: number;
  /** The share of the cachegroups that stop answering. */
  readonly deadPercent: number;
}

/** Per monitor and second, in both directions together. */
export interface Rate {
  requests: number;
  bytes: number;
}

export interface Costs {
  readonly phase: 'calm' | 'outage';
  /** Per cache and interval, from all monitors. */
  readonly pollsPerLive: number;
  readonly pollsPerDead: number;
  /** What the average monitor serves to the others, keyed by route. */
  readonly routes: ReadonlyMap<string, Rate>;
  /** The bytes a second of the monitor that serves the most. */
  readonly mostBytes: number;
  /** At the end of the phase, on all monitors together. */
  readonly wrongVerdicts: number;
}

const CACHEGROUP_SIZE = 20;
const WARM_UP_MS = 30_000;
const PHASE_MS = 18_000;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

/** Yields each phase when it ends. All groups are in one room, and poll every 3 s. */
export async function* countCosts({ groups, members, caches, deadPercent }: Size): AsyncGenerator<Costs> {
  const cachegroups = Array.from({ length: Math.ceil(caches / CACHEGROUP_SIZE) }, (_, index) => ({
    name: `cg-${index}`,
    size: Math.min(CACHEGROUP_SIZE, caches - index * CACHEGROUP_SIZE),
    isDead: (index * deadPercent) % 100 < deadPercent,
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
    hasUiRoutes: true,
    groupFailoverMs: 60_000,
    clockErrorMs: 50,
  });
  cdn.onVerdict = null;
  await cdn.start().run(WARM_UP_MS);
  const late = cdn.monitors.find(({ answers }) => !answers);
  if (late !== undefined)
    throw new Error(`${late.name} does not serve after ${WARM_UP_MS} ms: ${late.refusal}`);
  yield await countPhase(cdn, 'calm');
  const dead = new Set(cachegroups.filter(({ isDead }) => isDead).map(({ name }) => name));
  for (const cache of cdn.caches) if (dead.has(cache.cachegroup)) cache.state = 'frozen';
  yield await countPhase(cdn, 'outage');
}

async function countPhase(cdn: SimulatedCdn, phase: Costs['phase']): Promise<Costs> {
  const { polls, traffic } = cdn.network;
  polls.clear();
  traffic.clear();
  const { caches, monitors, rules } = await cdn.run(PHASE_MS);
  const seconds = PHASE_MS / 1000;
  const pollsPer = (state: SimulatedCache['state']): number => {
    const counts = caches.filter((cache) => cache.state === state).map(({ name }) => polls.get(name) ?? 0);
    return sum(counts) / Math.max(1, counts.length) / (PHASE_MS / rules.intervalMs);
  };
  const routes = new Map<string, Rate>();
  let mostBytes = 0;
  for (const served of traffic.values()) {
    let bytes = 0;
    for (const [route, { requests, receivedBytes, sentBytes }] of served) {
      const rate = getOrCreate(routes, route, () => ({ requests: 0, bytes: 0 }));
      rate.requests += requests / seconds / monitors.length;
      rate.bytes += (receivedBytes + sentBytes) / seconds / monitors.length;
      bytes += (receivedBytes + sentBytes) / seconds;
    }
    mostBytes = Math.max(mostBytes, bytes);
  }
  const wrongVerdicts = sum(
    monitors.map(
      (one) => caches.filter(({ name, state }) => one.isAvailable(name) !== (state === 'healthy')).length,
    ),
  );
  return {
    phase,
    pollsPerLive: pollsPer('healthy'),
    pollsPerDead: pollsPer('frozen'),
    routes,
    mostBytes,
    wrongVerdicts,
  };
}
