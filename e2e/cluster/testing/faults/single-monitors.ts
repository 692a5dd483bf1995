import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type CachegroupName, type MonitorName, monitorName } from '../../../../common/ids.ts';
import { programFile } from '../../../../common/testing/programs.ts';
import { type Answer, ask } from '../../../../monitor/testing/asking.ts';
import { freePort } from '../../../../sim/listening.ts';
import { MonitorProcess, writeMonitorFiles } from '../../../../sim/monitor-process.ts';
import type { SimulatedTrafficOps } from '../../../../sim/traffic-ops.ts';
import type { WorldMonitor } from '../../../../sim/world-parts.ts';
import { matchPodPriority } from '../cpu-scheduling.ts';

const main = programFile('monitor/main');
const requestTimeoutMs = 2000;

/**
 * Two peer monitors outside the cluster that each poll all caches, in place of Go monitors. The tests in
 * `e2e/conformance` check that ours respond like those.
 */
export class SingleMonitors {
  readonly records: readonly WorldMonitor[];
  readonly #folder: string;
  readonly #trafficOps: SimulatedTrafficOps;
  #processes: readonly MonitorProcess[] = [];

  private constructor(records: readonly WorldMonitor[], trafficOps: SimulatedTrafficOps) {
    this.records = records;
    this.#trafficOps = trafficOps;
    this.#folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-single-monitors-'));
  }

  /** Picks their ports without starting them. Pods and routers must be able to reach `address`. */
  static async prepare(
    trafficOps: SimulatedTrafficOps,
    address: string,
    cachegroup: CachegroupName,
  ): Promise<SingleMonitors> {
    const ports = [await freePort(), await freePort()];
    const records = ports.map((port, index) => ({
      name: monitorName(`old-${index + 1}`),
      fqdn: address,
      ip: address,
      port,
      cachegroup,
      status: 'ONLINE',
    }));
    return new SingleMonitors(records, trafficOps);
  }

  async start(): Promise<void> {
    const files = await Promise.all(
      this.records.map((record) =>
        // Statistics would add two polls to each start, and routers need only the verdicts.
        writeMonitorFiles(path.join(this.#folder, record.name), this.#trafficOps, record, {
          stat_polling: false,
        }),
      ),
    );
    this.#processes = files.map((written) => new MonitorProcess(main, written));
  }

  /** Call it once they are ready. At this priority, loading their code would take a core from the cluster. */
  matchPodPriority(): void {
    for (const { pid } of this.#processes) if (pid !== undefined) matchPodPriority(pid);
  }

  /** Returns true if all of them serve CrStates. */
  async areReady(): Promise<boolean> {
    return (await this.#ask('/publish/CrStates')).every(({ status }) => status === 200);
  }

  /** Returns true if all of them receive states from this peer. */
  async receivesFrom(peer: MonitorName): Promise<boolean> {
    const answers = await this.#ask('/publish/PeerStates');
    return answers.every(({ text }) => {
      const { peers } = JSON.parse(text) as { readonly peers: Readonly<Record<string, object>> };
      return Object.keys(peers[peer] ?? {}).length > 0;
    });
  }

  #ask(where: string): Promise<readonly Answer[]> {
    return Promise.all(
      this.records.map(({ ip: host, port }) => ask({ host, port, path: where, timeoutMs: requestTimeoutMs })),
    );
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((process) => process.stop()));
  }

  async close(): Promise<void> {
    await this.stop();
    fs.rmSync(this.#folder, { recursive: true, force: true });
  }
}
