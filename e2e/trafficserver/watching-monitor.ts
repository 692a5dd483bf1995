import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { cachegroupName, monitorName } from '../../common/ids.ts';
import { programFile } from '../../common/testing/programs.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorProcess, writeMonitorFiles } from '../../sim/monitor-process.ts';
import { SimulatedTrafficOps } from '../../sim/traffic-ops.ts';
import type { World } from '../../sim/world.ts';
import type { WorldMonitor } from '../../sim/world-parts.ts';
import { worldOfRealCache } from './real-cache-world.ts';

/** The fields of `/api/cache-statuses` that these tests check. */
export interface CacheStatus {
  readonly status: string;
  readonly load_average: number;
  readonly ipv4_available: boolean;
  readonly combined_available: boolean;
  readonly interfaces: Readonly<
    Record<string, { readonly available: boolean; readonly bandwidth_kbps: number }>
  >;
}

export interface WatchOptions {
  readonly cachePort: number;
  readonly monitorPort: number;
  /** The interface that Traffic Ops names; the cache has to report it. */
  readonly interfaceName: string;
  /** The `http_polling_format`, which polls send as their Accept header. */
  readonly accept: string;
  /** Sends only health polls, this far apart. By default there are frequent polls of both kinds. */
  readonly healthIntervalMs?: number;
}

/** The health polls of the cache, from `/api/cache`. */
export interface HealthPolls {
  readonly goodPolls: number;
  /** The end of the last poll, good or not, on the monitor's clock. */
  readonly lastMs: number | null;
}

const waitTimeoutMs = 90_000;
const checkIntervalMs = 100;

/** Our monitor, and a Traffic Ops with one cache in the format `stats_over_http`. */
export class WatchingMonitor {
  readonly #trafficOps: SimulatedTrafficOps;
  readonly #monitor: MonitorProcess;
  readonly #folder: string;
  readonly #origin: string;
  readonly #cache: string;

  private constructor(
    trafficOps: SimulatedTrafficOps,
    monitor: MonitorProcess,
    folder: string,
    origin: string,
    cache: string,
  ) {
    this.#trafficOps = trafficOps;
    this.#monitor = monitor;
    this.#folder = folder;
    this.#origin = origin;
    this.#cache = cache;
  }

  static async start(options: WatchOptions): Promise<WatchingMonitor> {
    const self: WorldMonitor = {
      name: monitorName('tm-01'),
      fqdn: 'tm-01.example.net',
      ip: '127.0.0.1',
      port: options.monitorPort,
      cachegroup: cachegroupName('nowhere'),
      status: 'ONLINE',
    };
    const world = worldOfOneCache(options, self);
    const trafficOps = await SimulatedTrafficOps.start(world);
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-watching-'));
    const settings = {
      http_polling_format: options.accept,
      stat_polling: options.healthIntervalMs === undefined,
    };
    const files = await writeMonitorFiles(folder, trafficOps, self, settings);
    const monitor = new MonitorProcess(programFile('monitor/main'), files);
    const origin = `http://127.0.0.1:${options.monitorPort}`;
    return new WatchingMonitor(trafficOps, monitor, folder, origin, world.caches[0]?.name ?? '');
  }

  /** Waits until the cache has the wanted status, and returns it. */
  async until(what: string, wanted: (status: CacheStatus) => boolean): Promise<CacheStatus> {
    const end = performance.now() + waitTimeoutMs;
    let last: unknown = 'nothing';
    while (performance.now() < end && this.#monitor.running) {
      const statuses = (await this.#get('/api/cache-statuses')) as Record<string, CacheStatus> | null;
      const status = statuses?.[this.#cache];
      if (status !== undefined && wanted(status)) return status;
      last = status ?? last;
      await sleep(checkIntervalMs);
    }
    const output = this.#monitor.lastOutput;
    throw new Error(
      `timed out waiting for: ${what}; last ${JSON.stringify(last)}; monitor output:\n${output}`,
    );
  }

  /** Waits until a health poll that starts after this call has succeeded. */
  async untilPolled(): Promise<void> {
    await this.afterGoodPolls(2);
  }

  /** Waits until this many more health polls have succeeded. */
  async afterGoodPolls(count: number): Promise<HealthPolls> {
    let polls = await this.healthPolls();
    const wanted = polls.goodPolls + count;
    await until(`${count} more good polls`, async () => {
      polls = await this.healthPolls();
      return polls.goodPolls >= wanted;
    });
    return polls;
  }

  async healthPolls(): Promise<HealthPolls> {
    const details = (await this.#get(`/api/cache?name=${this.#cache}`)) as { health: HealthPolls } | null;
    return details?.health ?? { goodPolls: 0, lastMs: null };
  }

  /** Returns the number of the cache's verdicts in the event log. */
  async verdicts(): Promise<number> {
    const log = (await this.#get('/publish/EventLog')) as { events: readonly { name: string }[] } | null;
    if (log === null) throw new Error(`no event log; monitor output:\n${this.#monitor.lastOutput}`);
    return log.events.filter(({ name }) => name === this.#cache).length;
  }

  /** Returns the sum of a metric's series. */
  async metric(name: string): Promise<number> {
    const text = await (await fetch(`${this.#origin}/metrics`)).text();
    const series = [...text.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'gm'))];
    return series.reduce((sum, [, value]) => sum + Number(value), 0);
  }

  /** Returns the cache's availability in CrStates. */
  async isAvailable(): Promise<boolean | undefined> {
    const states = (await this.#get('/publish/CrStates')) as {
      caches: Record<string, { isAvailable: boolean }>;
    } | null;
    return states?.caches[this.#cache]?.isAvailable;
  }

  async stop(): Promise<void> {
    await this.#monitor.stop();
    await this.#trafficOps.close();
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Fetches a route as JSON, or returns null on any failure. */
  async #get(route: string): Promise<unknown> {
    try {
      const response = await fetch(`${this.#origin}${route}`);
      const text = await response.text();
      return response.ok ? JSON.parse(text) : null;
    } catch {
      return null;
    }
  }
}

function worldOfOneCache(options: WatchOptions, monitor: WorldMonitor): World {
  const { cachePort, interfaceName, healthIntervalMs = 300 } = options;
  return worldOfRealCache(interfaceName, {
    cachePort,
    monitors: [monitor],
    formats: ['stats_over_http'],
    // The cache reports the machine's real load. A busy machine must not make the cache unavailable,
    // and the cache may answer late.
    profile: { thresholds: { loadavg: 10_000 }, connectionTimeoutMs: 6000 },
    intervals: { health: healthIntervalMs, stat: 600, peers: 1000, trafficOps: 1000 },
  });
}
