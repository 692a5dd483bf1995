import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import {
  type AssignmentDocument,
  encodeAssignment,
  type Handover,
  type Redundancy,
} from '../../../common/assignment/document.ts';
import { type CachegroupName, cdnName, type GroupName, groupName, monitorName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import { type MonitorChild, MonitorFolder, type Program } from '../../../monitor/testing/monitor-child.ts';
import type { SimulatedCdn } from '../../../sim/simulated-cdn.ts';
import type { SimulatedTrafficOps } from '../../../sim/traffic-ops.ts';

/** One monitor of a fleet: a real program with its own assignment file. */
export interface FleetMonitor {
  readonly name: string;
  readonly group: GroupName;
  readonly folder: MonitorFolder;
  child: MonitorChild;
}

export interface FleetOptions {
  readonly groups: readonly string[];
  readonly membersEach: number;
  readonly redundancy: Redundancy;
  readonly monitorCfg?: Readonly<Record<string, unknown>>;
  /** Overrides the CDN's Traffic Ops, keyed by group name. */
  readonly trafficOps?: ReadonlyMap<string, SimulatedTrafficOps>;
  /** Returns the program of a monitor that runs another release. */
  readonly programOf?: (monitor: string) => Program | undefined;
}

export type Owners = ReadonlyMap<GroupName, readonly CachegroupName[]>;

/** Groups of monitors of one simulated CDN. The test writes their assignment documents. */
export class Fleet {
  readonly monitors: readonly FleetMonitor[];
  /** The redundancy of the next assignment. */
  redundancy: Redundancy;
  readonly #t: TestContext;
  readonly #cdn: SimulatedCdn;
  readonly #options: FleetOptions;
  #revision = 0;

  private constructor(t: TestContext, cdn: SimulatedCdn, options: FleetOptions, monitors: FleetMonitor[]) {
    this.#t = t;
    this.#cdn = cdn;
    this.#options = options;
    this.redundancy = options.redundancy;
    this.monitors = monitors;
  }

  /** Starts all monitors with this assignment; they may not answer yet. */
  static async start(
    t: TestContext,
    cdn: SimulatedCdn,
    options: FleetOptions,
    owners: Owners,
  ): Promise<Fleet> {
    const folders: { name: string; group: GroupName; folder: MonitorFolder }[] = [];
    for (const group of options.groups) {
      for (let ordinal = 0; ordinal < options.membersEach; ordinal++) {
        const folder = await MonitorFolder.create(t, cdn);
        const name = `${group}-${ordinal}`;
        folder.write({
          ops: {
            cdnName: cdn.world.cdn,
            url: (options.trafficOps?.get(group) ?? cdn.trafficOps).url,
          },
          monitor: {
            short_hostname_override: name,
            assignment_file: join(folder.path, 'assignment.json'),
            // A monitor that gets no CPU for a few seconds must not count as dead.
            http_timeout_ms: 10_000,
            ...options.monitorCfg,
          },
        });
        folders.push({ name, group: groupName(group), folder });
      }
    }
    // The members' ports have to be known before the first document is written.
    const placed = folders.map((one) => ({ ...one, child: null }));
    const documents = new Fleet(t, cdn, options, placed as unknown as FleetMonitor[]);
    documents.assign(owners);
    const monitors = folders.map((one) => ({
      ...one,
      child: one.folder.start(t, options.programOf?.(one.name)),
    }));
    const fleet = new Fleet(t, cdn, options, monitors);
    fleet.#revision = documents.#revision;
    return fleet;
  }

  /** Writes the next revision for every group, replacing each file atomically. */
  assign(owners: Owners, handovers: readonly Handover[] = []): void {
    this.#revision++;
    for (const { group, folder } of this.monitors) {
      const file = join(folder.path, 'assignment.json');
      writeFileSync(`${file}.new`, encodeAssignment(this.#documentFor(group, owners, handovers)));
      renameSync(`${file}.new`, file);
    }
  }

  get revision(): number {
    return this.#revision;
  }

  /** Sends SIGKILL to a monitor and waits for its exit. */
  async kill(monitor: FleetMonitor): Promise<void> {
    monitor.child.signal('SIGKILL');
    await monitor.child.ended;
  }

  restart(monitor: FleetMonitor): void {
    monitor.child = monitor.folder.start(this.#t, this.#options.programOf?.(monitor.name));
  }

  async untilOpen(): Promise<void> {
    await Promise.all(this.monitors.map(({ folder, child }) => folder.untilOpen(child)));
  }

  /** Waits until every running monitor has applied the last assignment. */
  async untilAssigned(): Promise<void> {
    for (const { name, folder, child } of this.monitors) {
      await until(`${name} to have assignment ${this.#revision}`, async () => {
        if (!child.running) return true;
        const { revision } = JSON.parse((await folder.get('/api/monitor-groups')).text) as {
          revision: number;
        };
        return revision === this.#revision;
      });
    }
  }

  #documentFor(group: GroupName, owners: Owners, handovers: readonly Handover[]): AssignmentDocument {
    return {
      version: 1,
      revision: this.#revision,
      cdn: cdnName(this.#cdn.world.cdn),
      group,
      redundancy: this.redundancy,
      groups: this.#options.groups.map((name) => ({
        name: groupName(name),
        cachegroups: owners.get(groupName(name)) ?? [],
        members: this.monitors
          .filter((monitor) => monitor.group === name)
          .map((monitor) => ({
            name: monitorName(monitor.name),
            host: '127.0.0.1',
            port: monitor.folder.port,
          })),
      })),
      handovers,
      failovers: [],
    };
  }
}
