/** What the parts of the simulation know of each other. */
import type { AssignmentDocument } from '../../common/assignment/document.ts';
import type { GroupName, MonitorName } from '../../common/ids.ts';
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { VerdictRules } from '../../monitor/fleet/verdicts/timing.ts';
import type { Protection } from '../../monitor/health/protection.ts';
import type { Random } from '../../sim/seeded-random.ts';
import type { SimulatedClock } from './machine/clock.ts';

/** The settings of a CDN, in Traffic Ops and in the monitors' files. */
export interface Rules extends Omit<VerdictRules, 'longestTimeoutMs'> {
  /** The default is `groupFailoverMs`. */
  readonly siteFailoverMs?: number;
  /** The value of `peer_optimistic_quorum_min`. */
  readonly quorum: number;
  readonly timeoutMs: number;
  readonly snapshotIntervalMs: number;
  readonly families: readonly Family[];
  /** A missing value is unset in Traffic Ops, so the monitor's default applies. */
  readonly protection: Partial<Protection>;
  readonly format: 'astats' | 'stats_over_http';
  readonly interfaceName: string;
  readonly hasServiceUrl: boolean;
  readonly hasStatPolls: boolean;
  /** False saves time: monitors get no history from each other. */
  readonly sharesHistory: boolean;
  /** The threshold on `queryTime`, or 0 for none. */
  readonly queryTimeMs: number;
  /** The threshold on `serviceTime`, if any. It needs `hasServiceUrl`. */
  readonly serviceTimeMs?: number;
  /** Above 0, each group is a site with up to this many groups. */
  readonly groupsPerSite: number;
  /** Keyed by group. The others poll over both IP families. */
  readonly pollingProtocols: Readonly<Record<string, PollingProtocol>>;
  /** The place of each group's monitors. The default is a place with the name of the group. */
  readonly places: Readonly<Record<string, string>>;
  /** The key `uplink` of each group that has one. */
  readonly uplinks: Readonly<Record<string, string>>;
  /** True if requests between monitors do not come from the addresses in the assignment. */
  readonly hasNat: boolean;
  /** The modes at the start, keyed by monitor. The others are `distributed`. */
  readonly modes: Readonly<Record<string, Mode>>;
  /** True if the `go` monitors are in legacy mode. */
  readonly isGoInLegacyMode: boolean;
  /** The monitors that hold no snapshot back, like Go's. */
  readonly unguarded: readonly string[];
  /** How late each monitor on a busy host sees every event. */
  readonly delaysMs: Readonly<Record<string, number>>;
  /** The monitors that a CPU limit throttles. */
  readonly throttled: readonly string[];
  /** True if the snapshot has true coordinates for all cachegroups and monitors. It does not go with sites. */
  readonly statesPlaces: boolean;
  /** Each monitor's clock is wrong by up to this much. */
  readonly clockErrorMs: number;
}

/** These values turn the default protections off. */
export const NO_DEFAULTS = { cdnMinPercent: 0, maxErrorPercent: 0 } as const;

/** Returns true if any protection is turned on by a parameter. */
export const setsProtection = (protection: Partial<Protection> = {}): boolean =>
  Object.values(protection).some((value) => value > 0);

/**
 * A `go` monitor serves and uses only Go's routes. The `reference` is in legacy mode, without peers. Neither has the
 * default protections.
 */
export type Mode = 'distributed' | 'legacy' | 'go' | 'reference';

/** A firewall near the cache makes a path `refused`, and one near the monitor `blocked`. `forbidden` is a 403. */
export type PathState = 'open' | 'silent' | 'refused' | 'blocked' | 'forbidden';

export interface SimulatedSnapshot {
  readonly date: number;
  /** The statuses that differ from REPORTED. A cache with the status `missing` is not in the snapshot. */
  readonly statuses: ReadonlyMap<string, 'ADMIN_DOWN' | 'ONLINE' | 'missing'>;
  /** The new cachegroups of the caches that have moved. */
  readonly moves?: ReadonlyMap<string, string>;
  /** The path in `health.polling.url`. Caches send their payload only for those that begin with the default. */
  readonly pollingPath?: string;
  /** What is new about each cache. */
  readonly edits?: ReadonlyMap<string, readonly Edit[]>;
}

/** A new `path` is `NEW_PATH`, in a second profile. */
export type Edit = 'name' | 'address' | 'port' | 'path';

export const NEW_PATH = '/_astats-new';

export interface World {
  readonly clock: SimulatedClock;
  readonly random: Random;
  readonly rules: Rules;
  readonly document: AssignmentDocument;
}

export interface WorldMonitor {
  readonly name: MonitorName;
  /** Its group, or its site. */
  readonly group: GroupName;
  readonly mode: Mode;
}

/** The round trip within a place. A place is one building with one uplink. */
export const ROOM_MS = 2;

export const placeOf = ({ places }: Rules, group: string): string => places[group] ?? group;

export const CDN = 'cdn-1';

export const PORTS = { http: 80, newHttp: 81, service: 8080, site: 8443 } as const;

const NETWORKS = { cache: 1, monitor: 2, site: 3, trafficOps: 4, movedCache: 5, nat: 6 } as const;

/** Returns the IPv4 address of a server. No packet leaves the process. */
export const addressOf = (kind: keyof typeof NETWORKS, index = 0): string =>
  `10.${NETWORKS[kind]}.${index >> 8}.${index & 255}`;
