/** The rows of the `Roster`. Times are on this monitor's monotonic clock, unless stated otherwise. */

import type { GroupName, MonitorName } from '../../../common/ids.ts';
import { RecentMinimum } from '../../../common/recent-minimum.ts';
import { FAILED, PASSED } from '../../health/overload.ts';
import { Streak } from '../../health/streak.ts';
import { Distance } from './distance.ts';
import { NEVER } from './timing.ts';

/** A request waits for two busy hosts, so it takes one round more than for a handshake to prove a distance. */
const AGREEING_ROUNDS = 4;

export interface MonitorId {
  readonly group: GroupName;
  /** Empty for a group that answers as a whole. */
  readonly name: string;
  /** False if it reports no paths. It then becomes neither a deputy nor a stand-in. */
  readonly sharesPaths: boolean;
}

export const isSameMonitor = (a: MonitorId, b: MonitorId): boolean =>
  a.name === b.name && a.group === b.group && a.sharesPaths === b.sharesPaths;

/** The sender of a report: a member of this monitor's group, or another group. */
export type Reporter =
  | { readonly kind: 'member'; readonly name: MonitorName }
  | { readonly kind: 'group'; readonly name: GroupName };

/** What a monitor says of itself. */
export interface MonitorNews {
  /** The time of its latest news, received directly or through another monitor. */
  heardMs: number;
  /** The start of its latest poll that got any response from a cache. */
  respondedMs: number;
  /** True while it has not polled all its caches yet. */
  isStarting: boolean;
  /** The last time at which it was short of CPU, or had second opinions that could not start yet. */
  busyMs: number;
}

/** A monitor whose polls this one knows. Only reports name those of another site. */
export interface Observer extends MonitorId, MonitorNews {
  /** True if it takes over the cachegroups for which it is chosen. False with `group_failover_ms` 0. */
  takesOver: boolean;
  /** The time at which its news arrived for the first time, or after a silence. */
  returnedMs: number;
  /** The groups that do not respond to it, and the time of that news. An older relay leaves them out. */
  unreached: { readonly groups: readonly string[] | null; readonly heardMs: number };
  /** Keyed by `pathKey`. */
  readonly paths: Map<string, Path>;
}

/** How a monitor reaches one cachegroup over one IP family. */
export interface Path {
  /** The time of the last usable answer from any of its caches, or minus infinity. */
  readonly answeredMs: number;
  /** The start of the failures since that answer, or null if there were none. */
  readonly failingMs: number | null;
  /** The duration of the last probe, which includes connecting. */
  readonly probeMs: number;
}

export const newObserver = ({ group, name, sharesPaths }: MonitorId): Observer => ({
  group,
  name,
  sharesPaths,
  heardMs: NEVER,
  respondedMs: NEVER,
  isStarting: false,
  busyMs: NEVER,
  takesOver: false,
  returnedMs: NEVER,
  unreached: { groups: null, heardMs: NEVER },
  paths: new Map(),
});

/** What a group reports of its uplink. */
export interface ReportedUplink {
  /** The value of its key `uplink`. */
  readonly name?: string | undefined;
  /** The groups that share it. */
  readonly sharedWith?: readonly string[] | undefined;
  /** As in `OwnDelay`. Each of its responses is that much later. */
  readonly delayMs?: number | undefined;
  /** Only from a peer: the cachegroups that are near it. */
  readonly near?: readonly string[] | undefined;
}

/** A group or a site of the plan. */
export class GroupRow {
  /** The latest news of any of its monitors, and the last time at which one was starting. */
  heardMs = NEVER;
  startingMs = NEVER;
  /** The time without its news, less the time in which this monitor was paused or cut off. */
  silentForMs = 0;
  /** Its last request, to this monitor or to another of this group or site. */
  askedMs = NEVER;
  /** The start of the last request that it has answered, and of the first one since, if there is one. */
  answeredMs = NEVER;
  awaitedMs: number | null = null;
  /** Another monitor relies on this one for its news until this time. */
  relayedUntilMs = NEVER;
  /** How long its reports take now. */
  readonly roundTrips = new RecentMinimum();
  /** A large report takes long to write, so this has the times of all requests. */
  distance = new Distance(AGREEING_ROUNDS);
  uplink: ReportedUplink = {};
  /** Without this monitor. */
  members: readonly MemberRow[] = [];

  /** Takes what it says of its uplink. The times from before it has named its delay do not count. */
  report(uplink = this.uplink): void {
    if (this.uplink.delayMs === undefined && uplink.delayMs !== undefined)
      this.distance = new Distance(AGREEING_ROUNDS);
    this.uplink = uplink;
  }
}

/** The result of polling a member for its verdicts. `starting` means that it runs but does not know its caches yet. */
export type MemberOutcome = 'answered' | 'starting' | 'failed';

/** A single failed poll moves no caches, and a flapping member gets its share back only when it stays up. */
const MEMBER_POLLS = { fall: 3, rise: 2 };

/** A monitor of the plan, or a URL of another site. */
export class MemberRow {
  /** The requests for its report that have failed in a row. */
  failures = 0;
  /** Its last answer, in ms since the epoch. */
  seenWallMs: number | null = null;
  isInLegacyMode = false;
  /**
   * False while the other members of this monitor's group poll its share. A new or starting member is live, because
   * otherwise members that start together would each poll everything.
   */
  isLive = true;
  readonly #polls = new Streak();
  /** The last poll that has contradicted `isLive`. */
  #againstMs = NEVER;
  /** The time at which the plan listed it, or null once it has answered. */
  #newSinceMs: number | null;

  constructor(listedMs: number) {
    this.#newSinceMs = listedMs;
  }

  /** Returns true if the member has died or come back. */
  polled(
    outcome: MemberOutcome,
    { startTimeoutMs, peerIntervalMs }: Readonly<Record<'startTimeoutMs' | 'peerIntervalMs', number>>,
    nowMs: number,
  ): boolean {
    const hasAnswered = outcome === 'answered';
    if (hasAnswered) this.#newSinceMs = null;
    // A member that answered before and is starting now has been restarted, which counts as a failure.
    if (outcome === 'starting' && nowMs - (this.#newSinceMs ?? NEVER) < startTimeoutMs) return false;
    const [from, to] = [this.isLive ? PASSED : FAILED, hasAnswered ? PASSED : FAILED] as const;
    // A restarted member is polled several times in quick succession. These polls count as one.
    if (to !== from && nowMs - this.#againstMs < peerIntervalMs / 2) return false;
    if (this.#polls.counts(from, to, MEMBER_POLLS)) this.isLive = hasAnswered;
    this.#againstMs = this.isLive === hasAnswered ? NEVER : nowMs;
    return this.isLive !== (from === PASSED);
  }
}
