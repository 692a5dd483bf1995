import path from 'node:path';
import { programFile } from '../../common/testing/programs.ts';
import { freePort } from '../../sim/listening.ts';
import { BackgroundProgram } from './background-program.ts';

export interface OperatorProcessOptions {
  readonly kubeconfig: string;
  readonly namespace: string;
  /** Its name in leader elections. */
  readonly identity: string;
  readonly trafficOpsUrl: string;
  readonly logFolder: string;
  /** The only CDN that it manages; absent: all CDNs of the namespace. */
  readonly cdn?: string;
  /** `ROUTER_SERVICE`. */
  readonly routerService?: string;
  /** `SITE_NAME`. Its Secret is `site-tls`. */
  readonly site?: string;
  /** `CDN_CONFIG_MAP`. It replaces Traffic Ops. */
  readonly cdnConfigMap?: string;
  /** Tests about the death of a leader choose a shorter time than `slowMachineSeconds`. */
  readonly leaderLeaseSeconds?: number;
  /** The same for the death of monitors. */
  readonly monitorLeaseSeconds?: number;
}

const main = programFile('operator/main');
const stopGraceMs = 60_000;
/** Long enough that no process counts as dead when a busy machine starves it for some seconds. */
const slowMachineSeconds = 60;

/** One operator, running as a program. */
export class OperatorProcess {
  readonly #program: BackgroundProgram;
  readonly url: string;
  readonly #keepers: NodeJS.Timeout[] = [];

  private constructor(program: BackgroundProgram, url: string) {
    this.#program = program;
    this.url = url;
  }

  static async start(options: OperatorProcessOptions): Promise<OperatorProcess> {
    const port = await freePort();
    const environment = {
      KUBECONFIG: options.kubeconfig,
      NAMESPACE: options.namespace,
      POD_NAME: options.identity,
      MONITOR_IMAGE: 'traffic-monitor:test',
      TRAFFIC_OPS_URL: options.cdnConfigMap === undefined ? options.trafficOpsUrl : '',
      CDN_CONFIG_MAP: options.cdnConfigMap ?? '',
      LISTEN: `127.0.0.1:${port}`,
      CDN: options.cdn ?? '',
      ROUTER_SERVICE: options.routerService ?? '{}',
      ...(options.site === undefined ? {} : { SITE_NAME: options.site, SITE_TLS_SECRET: 'site-tls' }),
      // It starts several times in most tests, and loading its modules takes most of the time.
      NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? path.join(options.logFolder, 'compiled'),
      LEADER_LEASE_SECONDS: options.leaderLeaseSeconds ?? slowMachineSeconds,
      MONITOR_LEASE_SECONDS: options.monitorLeaseSeconds ?? slowMachineSeconds,
    };
    const settings = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
    const program = new BackgroundProgram(
      options.identity,
      'env',
      [...settings, process.execPath, main],
      options.logFolder,
    );
    const operator = new OperatorProcess(program, `http://127.0.0.1:${port}`);
    program.start();
    return operator;
  }

  get running(): boolean {
    return this.#program.running;
  }

  /** The end of its log. */
  get logTail(): string {
    return this.#program.logTail;
  }

  /** Starts it again after it has ended. */
  restart(): void {
    this.#program.start();
  }

  /** Restarts it whenever it ends, like a kubelet. Returns the function that stops this. */
  keepRunning(): () => void {
    const timer = setInterval(() => {
      if (!this.running) this.restart();
    }, 300);
    this.#keepers.push(timer);
    return () => clearInterval(timer);
  }

  async isLeader(): Promise<boolean> {
    return (await this.metric('leader_election_master_status')) === 1;
  }

  async isReady(): Promise<boolean> {
    return (await this.#ask('/readyz'))?.status === 200;
  }

  /** @throws Error if it does not run */
  get pid(): number {
    return this.#program.pid;
  }

  /** The value of a metric, summed over those of its labels that contain `label`; 0 if there is none. */
  async metric(name: string, label = ''): Promise<number> {
    const text = await (await this.#ask('/metrics'))?.text();
    const lines = (text ?? '')
      .split('\n')
      .filter((line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`))
      .filter((line) => line.includes(label));
    return lines.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' ') + 1)), 0);
  }

  /** Sends SIGTERM, like Kubernetes, and does not restart it. */
  stop(): Promise<void> {
    for (const timer of this.#keepers.splice(0)) clearInterval(timer);
    return this.#program.stop(stopGraceMs);
  }

  /** Kills it, as if its node had lost power. */
  kill(): void {
    this.#program.kill();
  }

  /** Pauses it, as if its node were frozen: its clock continues. */
  pause(): Promise<void> {
    return this.#program.pause();
  }

  resume(): void {
    this.#program.resume();
  }

  async #ask(where: string): Promise<Response | null> {
    try {
      return await fetch(`${this.url}${where}`, { signal: AbortSignal.timeout(5000) });
    } catch {
      return null;
    }
  }
}
