import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readlinkSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type AssignmentDocument, encodeAssignment } from '../common/assignment/document.ts';
import { cdnName, groupName, monitorName } from '../common/ids.ts';
import { temporaryFolder } from '../common/testing/folders.ts';
import { writeMonitorFiles } from '../sim/monitor-process.ts';
import { SimulatedCdn } from '../sim/simulated-cdn.ts';
import { spawnBuiltMonitor } from './built-monitor.ts';
import { cpuSeconds, privateMb, residentMb } from './process-usage.ts';

/** The members of one group share this many targets. Each target is checked once in an interval. */
export interface SharedGroupOptions {
  readonly targets: number;
  readonly monitors: number;
  readonly intervalMs: number;
  /** The response time of a target. */
  readonly checkMs: number;
  readonly measureMs: number;
  readonly port: number;
}

export interface MonitorShare {
  readonly polled: number;
  readonly checksPerSecond: number;
  /** The peak number of concurrent checks. */
  readonly inFlight: number;
  readonly residentMb: number;
  /** Excludes the program's pages, which processes share. */
  readonly privateMb: number;
  /** Share of one processor. */
  readonly cpu: number;
}

/** A target is known after two polls; then the other members have to fetch the result. */
const START_LIMIT_INTERVALS = 4;

/**
 * Settings that save memory at the cost of time: a small young generation,
 * no garbage of old snapshots, and large buffers that go back to the system when they are freed.
 */
const LEAN = {
  flags: ['--max-semi-space-size=1', '--optimize-for-size', '--expose-gc', '--heap-growing-percent=5'],
  environment: {
    MALLOC_ARENA_MAX: '1',
    MALLOC_MMAP_THRESHOLD_: '16384',
  },
};

type BudgetInputs = Pick<SharedGroupOptions, 'targets' | 'monitors' | 'intervalMs' | 'checkMs'>;

/** Estimates one monitor's concurrent checks, from its whole checks per second. */
export const concurrentChecks = ({ targets, monitors, intervalMs, checkMs }: BudgetInputs): number =>
  Math.floor(targets / monitors / (intervalMs / 1000)) * (checkMs / 1000);

/** Returns a monitor's memory budget in MiB: 2 KiB for each target and each running check. */
export const budgetMb = (options: BudgetInputs): number =>
  (2 * (options.targets + concurrentChecks(options))) / 1024;

interface Member {
  readonly name: string;
  readonly url: string;
  readonly child: ChildProcess;
}

/** A monitor with almost no work: what Node.js and the program itself need. */
export async function measureIdle(options: SharedGroupOptions): Promise<MonitorShare> {
  const nothingToDo = { ...options, targets: 3, monitors: 1, intervalMs: 1000, checkMs: 1 };
  const [idle] = await measureSharedGroup({ ...nothingToDo, measureMs: 5000 });
  if (idle === undefined) throw new Error('the idle monitor was not measured');
  return idle;
}

/** Measures each monitor of a group with redundancy 1, once all of them know all targets. */
export async function measureSharedGroup(options: SharedGroupOptions): Promise<MonitorShare[]> {
  const { targets, intervalMs, checkMs } = options;
  const cdn = await SimulatedCdn.start({
    state: { latencyMs: checkMs },
    world: {
      edges: targets,
      cachegroups: 12,
      deliveryServices: 1,
      intervals: { health: intervalMs, keepAlive: false, peers: intervalMs / 10, trafficOps: 300_000 },
      profile: { connectionTimeoutMs: checkMs * 2, thresholds: { loadavg: '25.0' } },
    },
  });
  using folder = temporaryFolder();
  const members: Member[] = [];
  try {
    for (let number = 0; number < options.monitors; number++)
      members.push(await startMember(cdn, folder.path, options, number));
    await untilAllKnow(members, START_LIMIT_INTERVALS * intervalMs + 60_000);
    return await measure(members, options.measureMs);
  } finally {
    await Promise.all(members.map(ended));
    await cdn.close();
  }
}

async function ended({ child }: Member): Promise<void> {
  if (child.exitCode !== null) return;
  const exit = once(child, 'exit');
  child.kill('SIGTERM');
  await exit;
}

const nameOf = (number: number): string => `bench-${number}`;

async function startMember(
  cdn: SimulatedCdn,
  folder: string,
  { monitors, port }: SharedGroupOptions,
  number: number,
): Promise<Member> {
  const { world } = cdn;
  const [any] = world.monitors;
  if (any === undefined) throw new Error('a world has a monitor');
  const own = join(folder, nameOf(number));
  const monitor = { ...any, name: monitorName(nameOf(number)), ip: '127.0.0.1', port: port + number };
  const assignment = join(folder, 'assignment.json');
  const files = await writeMonitorFiles(own, cdn.trafficOps, monitor, {
    stat_polling: false,
    drain_ms: 0,
    assignment_file: assignment,
    health_flush_interval_ms: 1000,
    http_timeout_ms: 10_000,
    // A busy monitor must not close the kept connection just as its metrics are requested.
    serve_read_timeout_ms: 120_000,
    serve_write_timeout_ms: 120_000,
  });
  const document: AssignmentDocument = {
    version: 1,
    revision: 1,
    cdn: cdnName(world.cdn),
    group: groupName('bench'),
    redundancy: 1,
    groups: [
      {
        name: groupName('bench'),
        cachegroups: world.cachegroups.map(({ cachegroup }) => cachegroup),
        members: Array.from({ length: monitors }, (_, i) => ({
          name: monitorName(nameOf(i)),
          host: '127.0.0.1',
          port: port + i,
        })),
      },
    ],
    handovers: [],
    failovers: [],
  };
  await writeFile(assignment, encodeAssignment(document));
  const child = spawnBuiltMonitor(files, LEAN.flags, { ...process.env, ...LEAN.environment });
  return { name: monitor.name, url: `http://127.0.0.1:${monitor.port}`, child };
}

async function untilAllKnow(members: readonly Member[], limitMs: number): Promise<void> {
  const end = performance.now() + limitMs;
  for (const { name, url, child } of members) {
    while ((await statusOf(`${url}/readyz`)) !== 200) {
      if (child.exitCode !== null) throw new Error(`${name} has ended`);
      if (performance.now() > end) throw new Error(`${name} does not know all targets within ${limitMs} ms`);
      await sleep(500);
    }
  }
}

async function measure(members: readonly Member[], measureMs: number): Promise<MonitorShare[]> {
  const before = await Promise.all(members.map(readMember));
  const startMs = performance.now();
  const inFlight = new Map<Member, number>();
  while (performance.now() - startMs < measureMs) {
    for (const member of members)
      inFlight.set(member, Math.max(inFlight.get(member) ?? 0, socketsOf(pidOf(member))));
    await sleep(250);
  }
  const after = await Promise.all(members.map(readMember));
  return members.map((member, index) => {
    const [from, to] = [before[index], after[index]];
    if (from === undefined || to === undefined) throw new Error('a monitor returned no metrics');
    return {
      polled: to.polled,
      checksPerSecond: (1000 * (to.polls - from.polls)) / (to.pollsMs - from.pollsMs),
      inFlight: inFlight.get(member) ?? 0,
      residentMb: to.residentMb,
      privateMb: to.privateMb,
      cpu: (1000 * (to.cpuSeconds - from.cpuSeconds)) / (to.cpuMs - from.cpuMs),
    };
  });
}

interface Reading {
  readonly polls: number;
  readonly polled: number;
  readonly residentMb: number;
  readonly privateMb: number;
  readonly cpuSeconds: number;
  /** The times of `cpuSeconds` and `polls`. A busy monitor answers much later than it is asked. */
  readonly cpuMs: number;
  readonly pollsMs: number;
}

async function readMember(member: Member): Promise<Reading> {
  const pid = pidOf(member);
  // Memory first, because reading the answers below needs memory too.
  const values = { residentMb: residentMb(pid), privateMb: privateMb(pid), cpuSeconds: cpuSeconds(pid) };
  const cpuMs = performance.now();
  const metrics = await textOf(`${member.url}/metrics`);
  const read = (metric: RegExp): number => Number(metric.exec(metrics)?.[1] ?? Number.NaN);
  return {
    ...values,
    cpuMs,
    pollsMs: performance.now(),
    polls: read(/^tm_polls_due_total\{poller="health"\} (\S+)$/m),
    polled: read(/^tm_caches_polled_here (\S+)$/m),
  };
}

function pidOf({ child, name }: Member): number {
  if (child.pid === undefined) throw new Error(`${name} did not start`);
  return child.pid;
}

/** Open sockets. No connection is kept, so nearly each one is a running check. */
function socketsOf(pid: number): number {
  let sockets = 0;
  for (const fd of readdirSync(`/proc/${pid}/fd`)) {
    try {
      if (readlinkSync(`/proc/${pid}/fd/${fd}`).startsWith('socket:')) sockets++;
    } catch {
      // Closed since it was listed.
    }
  }
  return sockets;
}

const statusOf = (url: string): Promise<number> =>
  fetch(url).then(
    (response) => response.text().then(() => response.status),
    () => 0,
  );

const textOf = (url: string): Promise<string> => fetch(url).then((response) => response.text());
