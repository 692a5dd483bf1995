import type { AssignmentDocument, Redundancy } from '../../../common/assignment/document.ts';
import {
  type CacheName,
  cachegroupName,
  cacheName,
  cdnName,
  groupName,
  monitorName,
} from '../../../common/ids.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import { type Random, seededRandom } from '../../../sim/seeded-random.ts';
import { NO_PROTECTION, type Protection } from '../../health/protection.ts';
import type { VerdictRules } from '../verdicts/timing.ts';
import { SimulatedClock } from './simulated-clock.ts';
import { SimulatedMonitor } from './simulated-monitor.ts';
import type { PathState, SimulatedCache, SimulatedSnapshot, World } from './world.ts';

export interface CdnOptions extends Partial<VerdictRules> {
  /** The members and the cachegroups of each group, with the number of caches in each. */
  readonly groups: Readonly<
    Record<string, { readonly members: number; readonly cachegroups: Readonly<Record<string, number>> }>
  >;
  readonly groupsPerSite?: number;
  readonly redundancy?: Redundancy;
  readonly roundTripMs?: number;
  readonly timeoutMs?: number;
  readonly families?: readonly Family[];
  readonly protection?: Partial<Protection>;
  readonly seed?: number;
}

const RULES: VerdictRules = {
  protocol: 'optimistic',
  secondOpinionMs: 1000,
  groupFailoverMs: 10_000,
  intervalMs: 3000,
  peerIntervalMs: 3000,
};

const FIRST_SNAPSHOT: SimulatedSnapshot = { date: 1_700_000_000, statuses: new Map() };

/** Monitors, caches and the network between them, on an injected clock. Tests replace the network's functions. */
export class SimulatedCdn implements World {
  readonly clock = new SimulatedClock();
  readonly random: Random;
  readonly rules: VerdictRules;
  readonly groupsPerSite: number;
  readonly timeoutMs: number;
  readonly families: readonly Family[];
  readonly protection: Protection | undefined;
  readonly caches: readonly SimulatedCache[];
  /** Dead monitors stay in the list until they are started again. */
  readonly monitors: SimulatedMonitor[] = [];
  document: AssignmentDocument;
  /** The snapshot that each group gets from Traffic Ops, if it is not the first one. */
  readonly snapshots = new Map<string, SimulatedSnapshot>();
  deadMonitorsRefuse = false;
  roundTripMs: (site: string, other: string) => number;
  /** Returns true if one monitor can open connections to another. */
  canConnect = (_from: SimulatedMonitor, _to: SimulatedMonitor): boolean => true;
  pathOf = (_from: SimulatedMonitor, _to: SimulatedCache, _family: Family): PathState => 'open';
  /** Called when the availability that a monitor would serve changes. */
  onVerdict = (_monitor: SimulatedMonitor, _cache: CacheName, _isAvailable: boolean): void => {};

  /** No monitor runs yet. */
  constructor(options: CdnOptions) {
    const {
      groups,
      groupsPerSite = 0,
      redundancy = 'All',
      roundTripMs = 300,
      timeoutMs = 2000,
      families = ['ipv4'],
      protection,
      seed = 1,
      ...rules
    } = options;
    this.random = seededRandom(seed);
    this.rules = { ...RULES, ...rules };
    this.groupsPerSite = groupsPerSite;
    this.timeoutMs = timeoutMs;
    this.families = families;
    this.protection = protection && { ...NO_PROTECTION, ...protection };
    this.roundTripMs = (site, other) => (site === other ? 2 : roundTripMs);
    this.caches = Object.entries(groups).flatMap(([site, { cachegroups }]) =>
      Object.entries(cachegroups).flatMap(([cachegroup, length]) =>
        Array.from({ length }, (_, index) => ({
          name: cacheName(`${cachegroup}-${index}`),
          cachegroup,
          site,
          state: 'healthy' as const,
        })),
      ),
    );
    this.document = {
      ...{
        version: 1,
        revision: 1,
        cdn: cdnName('cdn-1'),
        group: groupName(''),
        redundancy,
        handovers: [],
        failovers: [],
      },
      groups: Object.entries(groups).map(([name, { members, cachegroups }]) => ({
        name: groupName(name),
        cachegroups: Object.keys(cachegroups).map(cachegroupName),
        members: Array.from({ length: members }, (_, index) => ({
          name: monitorName(`${name}-${index}`),
          host: name,
          port: 80,
        })),
      })),
    };
  }

  /** Starts the monitors that are not running, without any state. */
  start(isWanted = (_name: string, _group: string): boolean => true): this {
    for (const { name: group, members } of this.document.groups) {
      for (const { name } of members) {
        const index = this.monitors.findIndex((monitor) => monitor.name === name);
        if (this.monitors[index]?.isAlive === true || !isWanted(name, group)) continue;
        this.monitors[index < 0 ? this.monitors.length : index] = new SimulatedMonitor(this, name, group);
      }
    }
    return this;
  }

  /** Gives running monitors the current document and their group's snapshot. */
  apply(): void {
    for (const monitor of this.alive) monitor.apply(this.document, this.snapshotOf(monitor.group));
  }

  snapshotOf(group: string): SimulatedSnapshot {
    return this.snapshots.get(group) ?? FIRST_SNAPSHOT;
  }

  get alive(): readonly SimulatedMonitor[] {
    return this.monitors.filter(({ isAlive }) => isAlive);
  }

  run(ms: number): this {
    this.clock.run(ms);
    return this;
  }
}
