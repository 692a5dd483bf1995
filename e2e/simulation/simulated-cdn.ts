import type { AssignmentDocument, Redundancy } from '../../common/assignment/document.ts';
import { cachegroupName, cacheName, cdnName, groupName, monitorName } from '../../common/ids.ts';
import { type Random, seededRandom } from '../../sim/seeded-random.ts';
import { SimulatedClock } from './machine/clock.ts';
import { Connection, type Endpoint } from './machine/connection.ts';
import { SimulatedCache } from './simulated-cache.ts';
import { SimulatedMonitor } from './simulated-monitor.ts';
import { type NetworkWorld, SimulatedNetwork } from './simulated-network.ts';
import {
  addressOf,
  CDN,
  type Mode,
  PORTS,
  ROOM_MS,
  type Rules,
  type SimulatedSnapshot,
  setsProtection,
  type WorldMonitor,
} from './world.ts';

export interface CdnOptions extends Partial<Rules> {
  /** The members and the cachegroups of each group, with the number of caches in each. */
  readonly groups: Readonly<
    Record<string, { readonly members: number; readonly cachegroups: Readonly<Record<string, number>> }>
  >;
  readonly redundancy?: Redundancy;
  readonly roundTripMs?: number;
  readonly seed?: number;
}

const RULES: Rules = {
  protocol: 'optimistic',
  secondOpinionMs: 1000,
  groupFailoverMs: 10_000,
  quorum: 0,
  intervalMs: 3000,
  peerIntervalMs: 3000,
  timeoutMs: 2000,
  snapshotIntervalMs: 60_000,
  families: ['ipv4'],
  protection: {},
  format: 'astats',
  interfaceName: 'eth0',
  hasServiceUrl: false,
  hasStatPolls: false,
  sharesHistory: false,
  queryTimeMs: 0,
  groupsPerSite: 0,
  pollingProtocols: {},
  places: {},
  uplinks: {},
  hasNat: false,
  modes: {},
  isGoInLegacyMode: false,
  unguarded: [],
  delaysMs: {},
  throttled: [],
  statesPlaces: false,
  clockErrorMs: 3_600_000,
};

/** The monitor's own defaults. Scenarios about stand-ins save time with the shorter one of `RULES`. */
export const DEFAULT_FAILOVER = { groupFailoverMs: 60_000, siteFailoverMs: 15_000 } as const;

/** Holds pass times of day between monitors, so docs/internals/protections.md asks for clocks that agree. */
const SYNCHRONIZED_ERROR_MS = 500;

export const FIRST_SNAPSHOT: SimulatedSnapshot = { date: 1_700_000_000, statuses: new Map() };

/** Real monitors, with simulated caches and a network between them. Tests replace the network's functions. */
export class SimulatedCdn implements NetworkWorld {
  readonly clock = new SimulatedClock();
  readonly random: Random;
  readonly rules: Rules;
  readonly caches: readonly SimulatedCache[];
  /** Dead monitors stay in the list until they are started again. */
  readonly monitors: SimulatedMonitor[] = [];
  readonly network: SimulatedNetwork;
  document: AssignmentDocument;
  /** The snapshot that a monitor or a group gets from Traffic Ops, if it is not the first one. */
  readonly snapshots = new Map<string, SimulatedSnapshot>();
  /** The modes that have replaced those of the rules. Each applies from that monitor's next start. */
  readonly newModes = new Map<string, Mode>();
  deadMonitorsRefuse = false;
  /** True if a restarted monitor finds its backups, holds and history, and has the same clock. */
  keepsDisks = false;
  packetLoss = 0;
  readonly uplinkLoss = new Map<string, number>();
  /** False for a monitor whose place is cut off from the router. */
  reachesRouter: (monitor: SimulatedMonitor) => boolean = () => true;
  roundTripMs: NetworkWorld['roundTripMs'];
  canConnect: NetworkWorld['canConnect'] = () => true;
  reachesTrafficOps: NetworkWorld['reachesTrafficOps'] = () => true;
  pathOf: NetworkWorld['pathOf'] = () => 'open';
  hostError: NetworkWorld['hostError'] = () => null;
  congestionMs: NetworkWorld['congestionMs'] = () => 0;
  /** Null saves time in a large CDN. */
  onVerdict: NetworkWorld['onVerdict'] = () => {};

  /** No monitor runs yet. */
  constructor({ groups, redundancy = 'All', roundTripMs = 300, seed = 1, ...rules }: CdnOptions) {
    this.random = seededRandom(seed);
    this.rules = {
      ...RULES,
      ...(setsProtection(rules.protection) && { clockErrorMs: SYNCHRONIZED_ERROR_MS }),
      ...rules,
    };
    this.roundTripMs = (place, other) => (place === other ? ROOM_MS : roundTripMs);
    const places = Object.entries(groups).flatMap(([site, { cachegroups }]) =>
      Object.entries(cachegroups).flatMap(([cachegroup, length]) =>
        Array.from({ length }, (_, index) => ({
          name: cacheName(`${cachegroup}-${index}`),
          cachegroup,
          site,
        })),
      ),
    );
    this.caches = places.map((place, index) => new SimulatedCache(this, index, place));
    this.document = documentOf(groups, redundancy);
    this.network = new SimulatedNetwork(this);
  }

  /** Starts the monitors that are not running. */
  start(isWanted = (_name: string, _group: string): boolean => true): this {
    for (const { name: group, members } of this.document.groups) {
      for (const { name } of members) {
        const index = this.monitors.findIndex((monitor) => monitor.name === name);
        const before = this.monitors[index];
        if (before?.isAlive === true || !isWanted(name, group)) continue;
        this.monitors[index < 0 ? this.monitors.length : index] = new SimulatedMonitor(
          this,
          { name, group, mode: this.modeOf(name) },
          this.keepsDisks ? before?.machine : undefined,
        );
      }
    }
    return this;
  }

  modeOf(monitor: string): Mode {
    return this.newModes.get(monitor) ?? this.rules.modes[monitor] ?? 'distributed';
  }

  /** Gives all monitors a new assignment. */
  assign(document: AssignmentDocument): void {
    this.document = document;
    for (const monitor of this.alive) monitor.assign(document);
  }

  snapshotOf({ name, group }: WorldMonitor): SimulatedSnapshot {
    return this.snapshots.get(name) ?? this.snapshots.get(group) ?? FIRST_SNAPSHOT;
  }

  connect(from: SimulatedMonitor, host: string, port: number, client: Endpoint): Connection {
    return new Connection(this.clock, this.network.route(from, host, port), client);
  }

  get alive(): readonly SimulatedMonitor[] {
    return this.monitors.filter(({ isAlive }) => isAlive);
  }

  /** Lets time pass. Rejects if a monitor has an internal error, or `onVerdict` throws. */
  async run(ms: number): Promise<this> {
    await this.clock.run(Math.max(0, Math.round(ms)));
    for (const cache of this.caches) cache.count();
    return this;
  }
}

/** Returns the assignment in which each group polls its own cachegroups. */
function documentOf(groups: CdnOptions['groups'], redundancy: Redundancy): AssignmentDocument {
  return {
    ...{ version: 1, revision: 1, cdn: cdnName(CDN), redundancy, handovers: [], failovers: [] },
    group: groupName(Object.keys(groups)[0] ?? ''),
    groups: Object.entries(groups).map(([name, { members, cachegroups }], group) => ({
      name: groupName(name),
      cachegroups: Object.keys(cachegroups).map(cachegroupName),
      members: Array.from({ length: members }, (_, index) => ({
        name: monitorName(`${name}-${index}`),
        host: addressOf('monitor', 256 * group + index),
        port: PORTS.http,
      })),
    })),
  };
}
