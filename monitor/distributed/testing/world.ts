/** What the parts of the simulation know of each other. */
import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import type { CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import type { Random } from '../../../sim/seeded-random.ts';
import type { Protection } from '../../health/protection.ts';
import type { Sample } from '../../parse/sample.ts';
import type { PeerAnswer } from '../../peers/peer-answer.ts';
import type { CdnVerdicts } from '../verdicts/cdn-verdicts.ts';
import type { Report } from '../verdicts/report-format.ts';
import type { VerdictRules } from '../verdicts/timing.ts';
import type { SimulatedClock } from './simulated-clock.ts';

export interface SimulatedCache {
  readonly name: CacheName;
  readonly cachegroup: string;
  /** The group that is near it. */
  readonly site: string;
  /** `full`: over its bandwidth limit, which only scheduled polls measure. `hanging`: only its service URL is silent. */
  state: 'healthy' | 'overloaded' | 'full' | 'silent' | 'refusing' | 'erroring' | 'hanging';
  /** Returns true if only its service URL passes for this monitor, while it is `healthy`. */
  lacksPayload?: (monitor: WorldMonitor, family: Family) => boolean;
  /** What it answers while it is `healthy`. A load above 25 violates its threshold. */
  sample?: () => Sample;
}

export type PathState = 'open' | 'silent' | 'refused' | 'forbidden';

/** The statuses that differ from REPORTED. A cache with the status `missing` is not in the snapshot. */
export interface SimulatedSnapshot {
  readonly date: number;
  readonly statuses: ReadonlyMap<string, 'ADMIN_DOWN' | 'ONLINE' | 'missing'>;
}

export interface World {
  readonly clock: SimulatedClock;
  readonly random: Random;
  readonly rules: VerdictRules;
  readonly timeoutMs: number;
  readonly families: readonly Family[];
  readonly protection: Protection | undefined;
  readonly caches: readonly SimulatedCache[];
  readonly monitors: readonly WorldMonitor[];
  readonly document: AssignmentDocument;
  /** Above 0, each group of `document` is a site with up to this many groups. */
  readonly groupsPerSite: number;
  /** True if connections to a dead monitor are refused, false if they time out. */
  readonly deadMonitorsRefuse: boolean;
  snapshotOf(group: string): SimulatedSnapshot;
  roundTripMs(site: string, other: string): number;
  canConnect(from: WorldMonitor, to: WorldMonitor): boolean;
  pathOf(from: WorldMonitor, to: SimulatedCache, family: Family): PathState;
  onVerdict(monitor: WorldMonitor, cache: CacheName, isAvailable: boolean): void;
}

export interface WorldMonitor {
  readonly name: MonitorName;
  /** Its place in the world: its group, or its site. */
  readonly group: GroupName;
  /** Its group in its own assignment. */
  readonly ownGroup: GroupName;
  readonly isAlive: boolean;
  readonly answeredMs: Map<string, number>;
  readonly verdicts: CdnVerdicts;
  after(ms: number, action: () => void): void;
  every(ms: number, action: () => void): void;
  unheardGroups(): readonly string[];
  pollMonitors(): void;
  hasChanged(member: MonitorName): void;
  raw(): PeerAnswer | null;
  receive(group: GroupName, report: Report, sentMs: number): void;
  memberPolled(member: string, raw: PeerAnswer | 'starting' | 'failed'): void;
}
