import type { AssignmentDocument } from '../../common/assignment/document.ts';
import type { CacheName, GroupName, MonitorName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import type { DistributedMode } from '../../monitor/fleet/distributed-mode.ts';
import { isPolledLocally } from '../../monitor/health/cache-state.ts';
import { DOWN, type Verdict } from '../../monitor/health/verdict.ts';
import { LINE_FORMATS } from '../../monitor/log/lines.ts';
import type { MonitorLogs } from '../../monitor/log/logs.ts';
import type { Monitoring } from '../../monitor/monitoring.ts';
import type { Connection, Endpoint } from './machine/connection.ts';
import { type DiskFile, Machine } from './machine/machine.ts';
import { TrafficMonitor } from './machine/program.ts';
import { ASSIGNMENT_FILE, assignmentOf, FIXED_FILES, settingsOf } from './monitor-files.ts';
import { type Mode, placeOf, type World, type WorldMonitor } from './world.ts';

export interface MonitorWorld extends World {
  /** True if connections to a dead monitor are refused, false if they time out. */
  readonly deadMonitorsRefuse: boolean;
  /** Called when the availability that a monitor would serve changes. */
  readonly onVerdict: ((monitor: SimulatedMonitor, cache: CacheName, isAvailable: boolean) => void) | null;
  /** Returns the code of the error with which a monitor's host fails to connect, or null if it can send. */
  hostError(from: SimulatedMonitor, address: string): string | null;
  connect(from: SimulatedMonitor, host: string, port: number, client: Endpoint): Connection;
}

const BUILD = {
  program: 'traffic_monitor',
  version: '0.0.0',
  gitRevision: '',
  buildTimestamp: '',
  directory: '/',
};

/** One run of the real monitor on a simulated machine. */
export class SimulatedMonitor implements WorldMonitor {
  readonly name: MonitorName;
  readonly group: GroupName;
  readonly place: string;
  readonly mode: Mode;
  readonly startedMs: number;
  readonly machine: Machine;
  /** The true time of the last usable answer from each cachegroup. */
  readonly answeredMs = new Map<string, number>();
  /** Its warnings and errors. */
  readonly log: string[] = [];
  readonly #world: MonitorWorld;
  readonly #program: InstanceType<typeof TrafficMonitor>;
  /** What `onVerdict` has been told. */
  readonly #told = { revision: 0, isAvailable: new Map<CacheName, boolean>() };
  #revision = 0;

  /** @param earlier the machine of an earlier run, whose disk and clock it keeps */
  constructor(world: MonitorWorld, { name, group, mode }: WorldMonitor, earlier?: Machine) {
    const { clock, random, rules } = world;
    this.#world = world;
    this.name = name;
    this.group = group;
    this.place = placeOf(rules, group);
    this.mode = mode;
    this.startedMs = clock.nowMs;
    const fresh = {
      files: new Map<string, DiskFile>(),
      offsetMs: Math.round((2 * random() - 1) * rules.clockErrorMs),
    };
    const { files, offsetMs } = earlier?.options ?? fresh;
    const machine = new Machine({
      ...{ clock, random, files, offsetMs },
      hostError: (address) =>
        rules.pollingProtocols[group] === 'ipv4forboth' && address.includes(':')
          ? 'EADDRNOTAVAIL'
          : world.hostError(this, address),
      delayMs: rules.delaysMs[name] ?? 0,
      isThrottled: rules.throttled.includes(name),
      connect: (host, port, client) => world.connect(this, host, port, client),
      onIdle: () => this.#tellVerdicts(),
    });
    this.machine = machine;
    for (const [path, text] of Object.entries(FIXED_FILES)) machine.writeFile(path, text);
    this.assign(world.document);
    const identity = { ...BUILD, startedMs: machine.nowMs };
    this.#program = machine.read(() => new TrafficMonitor(settingsOf(rules, this), identity, this.#logs()));
    machine.after(0, () => this.#program.start().catch((error) => clock.fail(error)));
  }

  /** Writes a new revision of its assignment file. */
  assign(document: AssignmentDocument): void {
    const revised = { ...document, revision: ++this.#revision };
    this.machine.writeFile(ASSIGNMENT_FILE, assignmentOf(this.#world.rules, this, revised));
  }

  /** Ends the process at once. */
  kill(): void {
    if (this.isAlive && this.#world.deadMonitorsRefuse)
      for (const connection of this.machine.connections) connection.reset();
    this.machine.isAlive = false;
  }

  /** Ends the process as SIGTERM does. */
  stop(): void {
    this.machine.deliver(() => this.#program.stop(0).then(() => this.kill()));
  }

  get isAlive(): boolean {
    return this.machine.isAlive;
  }

  /** The monitor's own parts. Calls that need a clock go through `read`. */
  get monitoring(): Monitoring {
    return this.#program.monitoring;
  }

  /** Queries the parts of distributed mode. */
  read<Value>(query: (distributed: DistributedMode) => Value): Value {
    const { distributed } = this.monitoring;
    if (distributed === null) throw new Error(`${this.name} is in legacy mode`);
    return this.machine.read(() => query(distributed));
  }

  /** The reason why routers get 503, or null. */
  get refusal(): string | null {
    const { monitoring } = this;
    return this.machine.read(() => monitoring.gateClosedReason() ?? monitoring.mode.refusal);
  }

  /** True if routers get an answer. */
  get answers(): boolean {
    return this.isAlive && this.refusal === null;
  }

  /** True until the monitor has had a verdict for every cache. */
  get isStarting(): boolean {
    return this.refusal?.startsWith('service still starting') ?? false;
  }

  isAvailable(cache: CacheName): boolean {
    return this.monitoring.combined.get(cache)?.isAvailable ?? false;
  }

  verdictOn(cache: CacheName): Verdict {
    return this.monitoring.combined.get(cache)?.served ?? DOWN;
  }

  polls(cache: CacheName): boolean {
    return this.isAlive && isPolledLocally(this.monitoring.states.get(cache) ?? { phase: 'remote' });
  }

  #tellVerdicts(): void {
    const { revision, sorted } = this.monitoring.combined;
    const { onVerdict } = this.#world;
    const told = this.#told;
    if (revision === told.revision || onVerdict === null) return;
    told.revision = revision;
    for (const { monitored, isAvailable, decided } of sorted) {
      if (decided === null || told.isAvailable.get(monitored.name) === isAvailable) continue;
      told.isAvailable.set(monitored.name, isAvailable);
      onVerdict(this, monitored.name, isAvailable);
    }
  }

  /** The monitor logs an internal error with its stack, and keeps running. The simulation fails. */
  #logs(): MonitorLogs {
    const ignore = (): void => {};
    const keep = (line: string): void => {
      this.log.push(line);
      if (line.includes('\n    at ')) this.#world.clock.fail(new Error(`${this.name} logs: ${line}`));
    };
    const log: Log = { error: keep, warning: keep, info: ignore, debug: ignore };
    return {
      ...{ notice: ignore, event: ignore, access: ignore, reopen: ignore, close: async () => {} },
      ...{ for: () => log, eventEnabled: false, accessEnabled: false, lines: LINE_FORMATS.text },
    };
  }
}
