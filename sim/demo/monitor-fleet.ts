import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  type AssignmentDocument,
  encodeAssignment,
  type GroupMember,
} from '../../common/assignment/document.ts';
import type { CachegroupName, GroupName } from '../../common/ids.ts';
import { type MonitorFiles, MonitorProcess, writeMonitorFiles } from '../monitor-process.ts';
import type { SimulatedTrafficOps } from '../traffic-ops.ts';
import type { ObservedGroup } from './local-operator.ts';
import { MonitorView } from './monitor-view.ts';

/** One monitor of the fleet. `process` is null while it is not running. */
interface Member extends GroupMember {
  readonly group: GroupName;
  readonly folder: string;
  readonly files: MonitorFiles;
  process: MonitorProcess | null;
  readonly view: MonitorView;
}

export interface SiteConfig {
  readonly trafficOps: SimulatedTrafficOps;
  /** Keys of `traffic_monitor.cfg`. */
  readonly settings: Readonly<Record<string, unknown>>;
}

export interface FleetOptions {
  readonly main: string;
  readonly folder: string;
  readonly trafficOps: SimulatedTrafficOps;
  readonly groups: ReadonlyMap<GroupName, readonly GroupMember[]>;
  /** Replaces the assignment file, and `trafficOps`, for the monitors of a site. */
  readonly siteOf?: (group: GroupName, member: GroupMember) => SiteConfig;
  /** Called when a monitor exits without being killed or stopped. */
  readonly onLost: (name: string, how: string, lastOutput: string) => void;
}

/** The part of `/api/monitor-groups` that the fleet needs. */
interface MonitorGroupsResponse {
  readonly revision: number;
  readonly group: string;
  readonly groups: readonly { readonly name: string; readonly cachegroups: readonly CachegroupName[] }[];
  readonly caches: Readonly<
    Record<string, { cachegroup: CachegroupName; direct: boolean; from: string | null }>
  >;
}

/** Groups of monitors. Each monitor is a process with its own assignment file, unless it has a site. */
export class MonitorFleet {
  readonly #options: FleetOptions;
  readonly #members: readonly Member[];

  private constructor(options: FleetOptions, members: readonly Member[]) {
    this.#options = options;
    this.#members = members;
  }

  /** Writes the config of every monitor; none runs yet. */
  static async prepare(options: FleetOptions): Promise<MonitorFleet> {
    const members: Member[] = [];
    for (const [group, ofGroup] of options.groups) {
      for (const member of ofGroup) {
        const folder = join(options.folder, member.name);
        mkdirSync(folder, { recursive: true });
        const { trafficOps, settings } = options.siteOf?.(group, member) ?? {
          trafficOps: options.trafficOps,
          settings: { assignment_file: join(folder, 'assignment.json') },
        };
        const files = await writeMonitorFiles(
          folder,
          trafficOps,
          { ...member, ip: member.host },
          { ...settings, http_timeout_ms: 5000 },
        );
        members.push({
          ...member,
          group,
          folder,
          files,
          process: null,
          view: new MonitorView(urlOf(member)),
        });
      }
    }
    return new MonitorFleet(options, members);
  }

  /** Gives each group its document, replacing every file atomically. */
  assign(documents: ReadonlyMap<GroupName, AssignmentDocument>): void {
    for (const { group, folder } of this.#members) {
      const document = documents.get(group);
      if (document === undefined) continue;
      const file = join(folder, 'assignment.json');
      writeFileSync(`${file}.new`, encodeAssignment(document));
      renameSync(`${file}.new`, file);
    }
  }

  /** Starts those monitors of a group that are not running. */
  start(group: GroupName): void {
    for (const member of this.#of(group)) {
      if (member.process !== null) continue;
      const started = new MonitorProcess(this.#options.main, member.files);
      member.process = started;
      started.ended.then((how) => {
        if (member.process !== started) return;
        member.process = null;
        this.#options.onLost(member.name, how, started.lastOutput);
      });
    }
  }

  /** Kills all monitors of a group at once, like a power cut. */
  kill(group: GroupName): void {
    for (const member of this.#of(group)) {
      const { process } = member;
      member.process = null;
      process?.kill();
    }
  }

  /** Sends SIGTERM to all monitors and waits until they have exited. */
  async stop(): Promise<void> {
    const running = this.#members.flatMap(({ process }) => (process === null ? [] : [process]));
    for (const member of this.#members) member.process = null;
    await Promise.all(running.map((process) => process.stop()));
  }

  /** Sends SIGKILL to all; works while this process is exiting. */
  killAll(): void {
    for (const { process } of this.#members) process?.kill();
  }

  isRunning(group: GroupName): boolean {
    return this.#of(group).some(({ process }) => process !== null);
  }

  /** All running monitors. */
  get running(): readonly { readonly view: MonitorView }[] {
    return this.#members.filter(({ process }) => process !== null);
  }

  /** One running monitor per group. */
  get onePerGroup(): readonly { readonly view: MonitorView }[] {
    return [...this.#options.groups.keys()].flatMap((group) =>
      this.#of(group)
        .filter(({ process }) => process !== null)
        .slice(0, 1),
    );
  }

  /** The state of each group, from all of its running members. */
  async observe(): Promise<ReadonlyMap<GroupName, ObservedGroup>> {
    const seen = new Map<GroupName, ObservedGroup>();
    await Promise.all(
      [...this.#options.groups.keys()].map(async (group) => {
        const running = this.#of(group).filter(({ process }) => process !== null);
        const polled = await Promise.all(running.map(polledRevision));
        const known = polled.filter((revision) => revision !== null);
        seen.set(group, {
          live: running.length > 0,
          polledRevision: known.length < running.length ? null : Math.min(...known),
        });
      }),
    );
    return seen;
  }

  #of(group: GroupName): readonly Member[] {
    return this.#members.filter((member) => member.group === group);
  }
}

export const urlOf = ({ host, port }: Pick<GroupMember, 'host' | 'port'>): string => `http://${host}:${port}`;

/**
 * Returns a monitor's revision once all caches of its group are polled, or else null.
 */
async function polledRevision(member: Member): Promise<number | null> {
  try {
    const response = await fetch(`${urlOf(member)}/api/monitor-groups`, {
      signal: AbortSignal.timeout(2000),
    });
    if (response.status !== 200) return null;
    const { revision, group, groups, caches } = (await response.json()) as MonitorGroupsResponse;
    const own = new Set(groups.find(({ name }) => name === group)?.cachegroups);
    const isPolled = Object.values(caches).every(
      ({ cachegroup, direct, from }) => !own.has(cachegroup) || !direct || from === member.name,
    );
    return isPolled ? revision : null;
  } catch {
    return null;
  }
}
