import type { ChildProcess } from 'node:child_process';
import { Agent } from 'node:http';
import { sleep, until } from '../../common/testing/waiting.ts';
import type { PublishedState } from '../../monitor/testing/monitor-child.ts';
import { ask } from '../../sim/testing/ask.ts';
import { startCdn, startMonitor } from './cdn.ts';
import { caches, type Host, MONITOR_PORT, monitors } from './layout.ts';
import { block } from './network.ts';

const SAMPLE_INTERVAL_MS = 100;
const START_TIMEOUT_MS = 90_000;
const MAX_DETAIL_LENGTH = 100;

/** What routers saw during a scenario. */
export interface Findings {
  /** The number of caches that any monitor reported down while they were healthy. */
  readonly healthyDown: number;
  /** Null if no cache died. */
  readonly detection: { readonly slowestMs: number; readonly isComplete: boolean } | null;
  /** Empty if the scenario passed. */
  readonly problems: readonly string[];
}

/** A monitor, and what a router in its site has read from it. */
interface Watched {
  readonly host: Host;
  readonly child: ChildProcess;
  /** The last answer with status 200, which a router keeps. Null before the first. */
  states: Readonly<Record<string, PublishedState>> | null;
  /** For each dead cache, how long after its death it was last believed available. */
  readonly lateMs: Map<string, number>;
}

/** The running CDN. Reads CrStates of every monitor from its own site, and compares them with the truth. */
export class Stage {
  readonly #watched: Watched[] = [];
  readonly #deathsMs = new Map<string, number>();
  #mayRefuse: readonly Host[] = [];
  readonly #healthyDown = new Set<string>();
  /** The first occurrence of each problem. */
  readonly #problems = new Map<string, string>();

  /** Starts caches and monitors, and waits until all monitors serve. Logs go into `folder`. */
  async start(folder: string): Promise<void> {
    const trafficOps = await startCdn();
    for (const host of monitors) {
      const child = await startMonitor(host, trafficOps, folder);
      this.#watched.push({ host, child, states: null, lateMs: new Map() });
    }
    for (const monitor of this.#watched) void this.#watch(monitor);
    for (const monitor of this.#watched) {
      await until(
        `${monitor.host.name} to serve CrStates`,
        () => {
          const { host, child, states } = monitor;
          if (child.exitCode !== null)
            throw new Error(`${host.name} exited with ${child.exitCode}; see its log`);
          return states !== null;
        },
        START_TIMEOUT_MS,
      );
    }
  }

  /** Forgets the problems so far. Those that persist are found again. */
  forgetProblems(): void {
    this.#healthyDown.clear();
    this.#problems.clear();
  }

  /** Silences hosts, as a power cut does. */
  async powerOff(hosts: readonly Host[]): Promise<void> {
    await block(monitors, hosts);
    for (const { name } of hosts) this.#deathsMs.set(name, performance.now());
    this.kill(hosts);
  }

  /** Kills the monitors among these hosts. Their machines then refuse connections. */
  kill(hosts: readonly Host[]): void {
    for (const { host, child } of this.#watched) if (hosts.includes(host)) child.kill('SIGKILL');
  }

  /** Accepts status 503 from only these monitors from now on. */
  allowRefusals(hosts: readonly Host[]): void {
    this.#mayRefuse = hosts;
  }

  /** @param limitMs the time in which every running monitor must report a dead cache down for good */
  findings(limitMs: number): Findings {
    const problems = [...this.#problems.values()];
    let slowestMs = 0;
    let isComplete = true;
    for (const { host, child, states, lateMs } of this.#watched) {
      if (child.killed) continue;
      const lastMs = Math.max(0, ...lateMs.values());
      const missed = [...lateMs.keys()].filter((cache) => states?.[cache]?.isAvailable).length;
      slowestMs = Math.max(slowestMs, lastMs);
      isComplete &&= missed === 0;
      if (missed > 0) problems.push(`${host.name} still reports dead caches available: ${missed}`);
      else if (lastMs > limitMs)
        problems.push(`${host.name} needed ${seconds(lastMs)} for a dead cache; limit ${seconds(limitMs)}`);
    }
    const detection = this.#deathsMs.size === 0 ? null : { slowestMs, isComplete };
    return { healthyDown: this.#healthyDown.size, detection, problems };
  }

  async #watch(monitor: Watched): Promise<void> {
    const url = `http://${monitor.host.address}:${MONITOR_PORT}/publish/CrStates`;
    const agent = new Agent({ keepAlive: true });
    for (;;) {
      const answer = await ask(url, { agent, timeoutMs: 2000 }).catch(() => null);
      if (monitor.child.killed) return;
      if (answer?.status === 200) {
        monitor.states = (JSON.parse(answer.body.toString()) as { caches: Watched['states'] }).caches;
      } else if (
        monitor.states !== null &&
        !(answer?.status === 503 && this.#mayRefuse.includes(monitor.host))
      ) {
        this.#note(`${monitor.host.name} answers ${answer?.status ?? 'nothing'}`, answer?.body.toString());
      }
      this.#compare(monitor);
      await sleep(SAMPLE_INTERVAL_MS);
    }
  }

  #compare({ host, states, lateMs }: Watched): void {
    if (states === null) return;
    for (const { name, cachegroup } of caches) {
      const deathMs = this.#deathsMs.get(name);
      const isAvailable = states[name]?.isAvailable ?? false;
      if (deathMs !== undefined && isAvailable) lateMs.set(name, performance.now() - deathMs);
      if (deathMs === undefined && !isAvailable) {
        this.#healthyDown.add(name);
        this.#note(
          `${host.name} reports healthy caches of ${cachegroup} down`,
          `${name}: ${states[name]?.status}`,
        );
      }
    }
  }

  #note(problem: string, detail = ''): void {
    if (!this.#problems.has(problem))
      this.#problems.set(
        problem,
        `${timeOfDay()} ${problem} ${detail && `(${detail.trim().slice(0, MAX_DETAIL_LENGTH)})`}`.trim(),
      );
  }
}

/** Formats a duration as "4.2 s". */
export const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** The time in UTC, as in the monitors' logs. */
export const timeOfDay = (): string => new Date().toISOString().slice(11, 21);
