import type { CachegroupName, CacheName } from '../../common/ids.ts';
import type { CacheFarm } from '../cache-farm.ts';
import type { Behaviour } from '../simulated-cache.ts';
import type { SimulatedCdn } from '../simulated-cdn.ts';
import { fetchCrStates, type RouterState } from './cr-states.ts';
import { type CachegroupTraffic, TrafficModel } from './traffic-model.ts';

export interface RouterOptions {
  /** Such as `http://127.0.0.1:8080`. The monitor need not be running yet. */
  readonly monitorUrl: string;
  /** What clients request from each cachegroup. The router leaves all other cachegroups alone. */
  readonly demandKbps: ReadonlyMap<CachegroupName, number>;
  /** Where the demand of a cachegroup goes while none of its caches is available. Otherwise it is lost. */
  readonly spillsTo?: ReadonlyMap<CachegroupName, CachegroupName>;
  /** A monotonic clock in ms. */
  readonly now?: () => number;
}

const READ_INTERVAL_MS = 2000;
const STEP_MS = 100;

/** A cache that never answers is dead. With any other fault it still serves clients. */
const DEAD: ReadonlySet<Behaviour['kind']> = new Set(['refused', 'reset', 'close', 'hang']);

/** A Traffic Router and its clients: sets the `kbps` of simulated caches by a monitor's verdicts. */
export class SimulatedRouter {
  readonly #farm: CacheFarm;
  readonly #monitorUrl: string;
  readonly #spillsTo: RouterOptions['spillsTo'];
  readonly #now: () => number;
  readonly #models: readonly TrafficModel[];
  readonly #closing = new AbortController();
  readonly #timers: NodeJS.Timeout[] = [];
  #states: ReadonlyMap<string, RouterState> = new Map();

  /** Routes to the caches that the CDN has now. Without `start`, the caller runs `read` and `step`. */
  constructor({ farm, world }: Pick<SimulatedCdn, 'farm' | 'world'>, options: RouterOptions) {
    this.#farm = farm;
    this.#monitorUrl = options.monitorUrl;
    this.#spillsTo = options.spillsTo;
    this.#now = options.now ?? (() => performance.now());
    this.#models = [...options.demandKbps].map(([name, kbps]) => {
      const caches = world.caches.filter(({ cachegroup }) => cachegroup === name).map((cache) => cache.name);
      if (caches.length === 0) throw new Error(`cachegroup ${name} has no caches`);
      return new TrafficModel({ name, caches }, kbps, (cache) => this.#capacityKbps(cache), this.#now());
    });
    this.step();
  }

  /** Creates a router that runs by itself until `close`. */
  static start(cdn: Pick<SimulatedCdn, 'farm' | 'world'>, options: RouterOptions): SimulatedRouter {
    const router = new SimulatedRouter(cdn, options);
    router.#timers.push(
      setInterval(() => router.step(), STEP_MS),
      setInterval(() => void router.read(), READ_INTERVAL_MS),
    );
    return router;
  }

  /** Reads CrStates once. Like Traffic Router, it keeps its last states if that fails. */
  async read(): Promise<void> {
    const states = await fetchCrStates(this.#monitorUrl, this.#closing.signal);
    if (states === null) return;
    this.#states = states;
    for (const model of this.#models) model.setStates(states);
  }

  /** Moves the traffic by the time that has passed. */
  step(): void {
    for (const model of this.#models) {
      model.spilledKbps = this.#models
        .filter(({ cachegroup }) => this.#spillsTo?.get(cachegroup) === model.cachegroup)
        .reduce((sum, { unroutedKbps }) => sum + unroutedKbps, 0);
      model.advance(this.#now());
      for (const { name, kbps } of model.report().caches)
        if (this.#farm.has(name)) void this.#farm.update(name, { kbps: Math.round(kbps) });
    }
  }

  /** The cachegroups in the order of `demandKbps`. */
  report(): CachegroupTraffic[] {
    return this.#models.map((model) => model.report());
  }

  /** The cache's status text in the last CrStates. */
  statusOf(cache: CacheName): string {
    return this.#states.get(cache)?.status ?? '';
  }

  /** Starts a new measurement. */
  resetTotals(): void {
    for (const model of this.#models) model.resetTotals();
  }

  close(): void {
    for (const timer of this.#timers) clearInterval(timer);
    this.#closing.abort();
  }

  #capacityKbps(name: CacheName): number {
    if (!this.#farm.has(name)) return 0;
    const { behaviour, speedMbps } = this.#farm.cache(name).state;
    return DEAD.has(behaviour.kind) ? 0 : speedMbps * 1000;
  }
}
