import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { spawnMonitor, writeMonitorFiles } from '../sim/monitor-process.ts';
import { SimulatedTrafficOps } from '../sim/traffic-ops.ts';
import { buildWorld, type World, type WorldOptions } from '../sim/world.ts';
import { startHaproxy } from './haproxy.ts';
import type { LoopStats } from './loop-probe.ts';

/** The program to measure: the monitor, the baseline in `bare.ts` or `floor.ts`, or HAProxy's health checks. */
export type Program = 'monitor' | 'bare' | 'floor' | 'haproxy';

const START_TIMEOUT_MS = 300_000;

interface StartOptions {
  readonly program?: Program;
  readonly settings: Readonly<Record<string, unknown>>;
  /** Loads `loop-probe.ts` to measure the event loop. */
  readonly isProbed?: boolean;
  readonly nodeFlags?: readonly string[];
}

/** A program that polls a simulated CDN. Other processes simulate the caches. */
export class MonitorUnderTest {
  readonly url: string;
  readonly #trafficOps: SimulatedTrafficOps;
  readonly #folder: string;
  readonly #child: ChildProcess;

  private constructor(url: string, trafficOps: SimulatedTrafficOps, folder: string, child: ChildProcess) {
    this.url = url;
    this.#trafficOps = trafficOps;
    this.#folder = folder;
    this.#child = child;
  }

  /** Starts `program` on the CDN that `options` describe; resolves when it knows all its caches. */
  static start(
    program: Program,
    port: number,
    options: WorldOptions,
    settings: Readonly<Record<string, unknown>> = { stat_polling: false },
  ): Promise<MonitorUnderTest> {
    return MonitorUnderTest.startOn(buildWorld(options), port, { program, settings });
  }

  /** Starts a program on a CDN that is already built. */
  static async startOn(world: World, port: number, options: StartOptions): Promise<MonitorUnderTest> {
    const { program = 'monitor', settings, isProbed = false, nodeFlags = [] } = options;
    const root = process.env['BENCH_ROOT'] ?? dirname(import.meta.dirname);
    const [monitor] = world.monitors;
    if (monitor === undefined) throw new Error('a world without monitors cannot be measured');
    const trafficOps = await SimulatedTrafficOps.start(world);
    const folder = await mkdtemp(join(tmpdir(), 'bench-monitor-'));
    const files = await writeMonitorFiles(
      folder,
      trafficOps,
      { ...monitor, port },
      { health_flush_interval_ms: 200, ...settings },
    );
    const probe = isProbed ? ['--import', join(import.meta.dirname, 'loop-probe.ts')] : [];
    const launch = { cwd: root, nodeFlags: [...nodeFlags, ...probe] };
    let child: ChildProcess;
    if (program === 'haproxy') child = await startHaproxy(world, folder, port);
    else if (program === 'monitor') child = spawnMonitor('monitor/main.ts', files, launch);
    else {
      const baseline = join(import.meta.dirname, `${program}.ts`);
      child = spawnMonitor(baseline, [files.opsCfg, files.config], { ...launch, output: 'inherit' });
    }
    const started = new MonitorUnderTest(`http://127.0.0.1:${port}`, trafficOps, folder, child);
    await started.#untilReady(program);
    return started;
  }

  get pid(): number {
    if (this.#child.pid === undefined) throw new Error('the program did not start');
    return this.#child.pid;
  }

  /** Returns the event loop's worst values since the last call. */
  async loopStats(): Promise<LoopStats> {
    this.#child.send('report');
    const [values] = await once(this.#child, 'message');
    return values;
  }

  /**
   * Serializes and compresses a snapshot ahead of time, so that this takes no CPU from the monitor later.
   * @returns a function that publishes it
   */
  prepareSnapshot(world: World): () => void {
    return this.#trafficOps.prepare(world);
  }

  /** Resolves when the program next requests this document, with the time of that request. */
  async nextDownload(document: 'monitoring' | 'snapshot'): Promise<number> {
    const { counts } = this.#trafficOps;
    for (const before = counts[document]; counts[document] === before;) await sleep(5);
    return performance.now();
  }

  /** Returns true if CrStates answers with 200. */
  isReady(): Promise<boolean> {
    return fetch(`${this.url}/publish/CrStates`).then(
      (response) => response.text().then(() => response.status === 200),
      () => false,
    );
  }

  async stop(): Promise<void> {
    // Its port is free only after it has ended.
    if (this.#child.kill('SIGKILL')) await once(this.#child, 'exit');
    await this.#trafficOps.close();
    await rm(this.#folder, { recursive: true, force: true });
  }

  async #untilReady(program: Program): Promise<void> {
    const end = performance.now() + START_TIMEOUT_MS;
    while (performance.now() < end && this.#child.exitCode === null) {
      if (await this.isReady()) return;
      await sleep(100);
    }
    const { exitCode } = this.#child;
    await this.stop();
    throw new Error(
      exitCode === null
        ? `${program} was not ready within ${START_TIMEOUT_MS / 1000} s; use an idle machine, or fewer caches`
        : `${program} exited with status ${exitCode} at startup; check that ${this.url} is free, and the open file limit`,
    );
  }
}
