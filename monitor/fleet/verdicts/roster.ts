import { type GroupName, type MonitorName, monitorName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { RecentMinimum } from '../../../common/recent-minimum.ts';
import type { Pace } from './pace.ts';
import {
  GroupRow,
  type MemberOutcome,
  MemberRow,
  type MonitorId,
  type MonitorNews,
  newObserver,
  type Observer,
  type ReportedUplink,
} from './roster-rows.ts';
import {
  FORGET_MS,
  HOP_MS,
  JITTER_MS,
  MAX_DELAY_MS,
  missedMemberMs,
  NEVER,
  newsMs,
  threeReportsMs,
  twoReportsMs,
} from './timing.ts';
import type { VerdictsConfig } from './verdicts-config.ts';

interface Present {
  readonly config: VerdictsConfig;
  readonly pace: Pace;
  readonly nowMs: number;
  readonly wallMs: number;
  readonly delayMs: number;
}

const keyOf = ({ group, name, sharesPaths }: MonitorId): string => JSON.stringify([group, name, sharesPaths]);

/** These stand for a group and a member that are not in the plan. */
const [NO_GROUP, NO_MEMBER] = [new GroupRow(), new MemberRow(NEVER)];

const hasFailed = ({ failures }: Pick<MemberRow, 'failures'>): boolean => failures > 0;

/** Returns when the network worked. A request that has waited for it proves nothing about the time when it was sent. */
export const provenMs = (fastest: RecentMinimum, sentMs: number, arrivedMs: number): number =>
  Math.max(sentMs, arrivedMs - fastest.addAt(arrivedMs, arrivedMs - sentMs) - JITTER_MS);

/** Knows which monitors and groups are there. See "The roster" in docs/internals/architecture.md. */
export class Roster {
  readonly #present: Present;
  readonly #groups = new Map<GroupName, GroupRow>();
  readonly #members = new Map<MonitorName, MemberRow>();
  readonly #observers = new Map<string, Observer>();
  /** The time without news after which a group is silent. */
  #limitMs = 0;
  #tickedMs = NEVER;
  /** The end of this process's last pause, during which it read no reports. */
  #awakeMs = NEVER;
  /** A group, or a single monitor, is silent unless it has been heard since this time. */
  #since = { groupMs: NEVER, monitorMs: NEVER };
  #silent: ReadonlySet<Observer> = new Set();
  /** Forgotten monitors fall silent too, which ends their last polls. */
  #gone: readonly Observer[] = [];

  constructor(present: Present) {
    this.#present = present;
  }

  /** Follows a new plan. Returns the monitors that it forgets: those of groups that have left, and long silent ones. */
  configure(self: string): readonly Observer[] {
    const { config, nowMs } = this.#present;
    const groups = new Map(config.groups).set(config.group, {
      members: config.members.filter((one) => one !== self),
      cachegroups: [],
    });
    keepOnly(this.#groups, groups);
    keepOnly(this.#members, new Set([...groups.values()].flatMap(({ members }) => members)));
    for (const [group, { members }] of groups) {
      // A site that is not running yet must take nothing away, so its silence does not restart with this process.
      const silentForMs = config.sites.others.has(group) ? Number.POSITIVE_INFINITY : 0;
      const row = this.#groups.getOrInsertComputed(group, () =>
        Object.assign(new GroupRow(), { silentForMs }),
      );
      row.members = members.map((name) =>
        this.#members.getOrInsertComputed(name, () => new MemberRow(nowMs)),
      );
    }
    const gone = this.observers.filter(
      ({ group, heardMs }) => !groups.has(group) || nowMs - heardMs > FORGET_MS,
    );
    for (const one of gone) this.#observers.delete(keyOf(one));
    this.#gone = [...this.#gone.filter((one) => !this.#silent.has(one)), ...gone];
    return gone;
  }

  /** Returns a monitor, and adds it if it is new. */
  register(id: MonitorId): Observer {
    return this.#observers.getOrInsertComputed(keyOf(id), () => newObserver(id));
  }

  /** Adds a monitor's news, which may be older than what is known. */
  hear(monitor: Observer, { heardMs, respondedMs, isStarting, busyMs }: MonitorNews): void {
    if (monitor.heardMs === NEVER || this.isSilent(monitor)) monitor.returnedMs = this.#present.nowMs;
    this.#advance(monitor.group, 'heardMs', heardMs);
    if (isStarting) this.noteStarting(monitor.group, heardMs);
    if (heardMs < monitor.heardMs) return;
    Object.assign(monitor, { heardMs, isStarting, busyMs });
    monitor.respondedMs = Math.max(monitor.respondedMs, respondedMs);
  }

  /** Notes that a group is starting at this time, so that it is not taken for dead. */
  noteStarting(group: GroupName, timeMs: number): void {
    this.#advance(group, 'startingMs', timeMs);
  }

  noteAsked(group: GroupName, timeMs: number): void {
    this.#advance(group, 'askedMs', timeMs);
  }

  noteRelayed(group: GroupName): void {
    this.#advance(group, 'relayedUntilMs', this.#present.nowMs + newsMs(this.#present.config));
  }

  /** Notes that this monitor asks a group for a report. */
  noteRequest(group: GroupName): void {
    const row = this.#otherRow(group);
    if (row !== undefined) row.awaitedMs ??= this.#present.nowMs;
  }

  /** Notes the end of a request for a member's report. */
  noteResult(name: MonitorName, isUsable: boolean): void {
    const row = this.#members.get(name);
    if (row === undefined) return;
    row.failures = isUsable ? 0 : row.failures + 1;
    if (isUsable) row.seenWallMs = this.#present.wallMs;
  }

  noteMode(name: MonitorName, isInLegacyMode: boolean): void {
    const row = this.#members.get(name);
    if (row !== undefined) row.isInLegacyMode = isInLegacyMode;
  }

  /** Notes a poll for the verdicts of a member of this group. Returns true if it has died or come back. */
  notePoll(name: MonitorName, outcome: MemberOutcome): boolean {
    const { config, nowMs, wallMs } = this.#present;
    const row = this.#members.get(name);
    if (row === undefined) return false;
    if (outcome === 'answered') row.seenWallMs = wallMs;
    return row.polled(outcome, config, nowMs);
  }

  /** Notes how long a group has taken to respond to any request. */
  noteDistance(group: GroupName, durationMs: number): void {
    const { nowMs, delayMs } = this.#present;
    const row = this.#otherRow(group);
    // A monitor that does not say may run on the same busy host.
    row?.distance.add(nowMs, durationMs, delayMs + (row.uplink.delayMs ?? delayMs));
  }

  /** Records a response. Returns the time at which the network worked, or null if it is not from another group. */
  noteResponse(group: GroupName, sentMs: number, arrivedMs: number, uplink?: ReportedUplink): number | null {
    const row = this.#otherRow(group);
    if (row === undefined) return null;
    row.answeredMs = Math.max(sentMs, row.answeredMs);
    row.awaitedMs = null;
    row.report(uplink);
    this.noteDistance(group, arrivedMs - sentMs);
    return provenMs(row.roundTrips, sentMs, arrivedMs);
  }

  /** Returns the monitors that have fallen silent since the last call. */
  tick(isCutOff: boolean): readonly Observer[] {
    const { config, pace, nowMs } = this.#present;
    const gapMs = nowMs - this.#tickedMs;
    // A monitor that was stopped or cut off must not take over the whole CDN when it returns.
    const countedMs = isCutOff || gapMs > MAX_DELAY_MS ? 0 : gapMs;
    for (const row of this.#groups.values())
      row.silentForMs = Math.min(row.silentForMs + countedMs, nowMs - row.heardMs);
    this.#limitMs = pace.missedReportsMs(this.roundTripMs);
    if (gapMs > (this.#limitMs - config.peerIntervalMs) / 2) this.#awakeMs = nowMs;
    this.#tickedMs = nowMs;
    const [groupMs, monitorMs] = [nowMs - this.#limitMs, nowMs - missedMemberMs(this.#limitMs)];
    if (groupMs >= this.#awakeMs) this.#since = { groupMs, monitorMs };
    const before = this.#silent;
    const silent = [...this.observers, ...this.#gone].filter((one) => this.isSilent(one));
    this.#silent = new Set(silent);
    return silent.filter((one) => !before.has(one));
  }

  /** Returns true if a group is in the plan. */
  has(group: GroupName): boolean {
    return this.#groups.has(group);
  }

  group(name: GroupName): Readonly<GroupRow> {
    return this.#groups.get(name) ?? NO_GROUP;
  }

  member(name: MonitorName): Readonly<Omit<MemberRow, 'polled'>> {
    return this.#members.get(name) ?? NO_MEMBER;
  }

  find(id: MonitorId): Observer | undefined {
    return this.#observers.get(keyOf(id));
  }

  /** All monitors, including this one. */
  get observers(): Observer[] {
    return [...this.#observers.values()];
  }

  /** Returns the monitors that are not silent. */
  heard(): readonly Observer[] {
    return this.observers.filter((one) => !this.isSilent(one));
  }

  /** Returns true if a monitor's reports have stopped. Its polls no longer count, and it is no deputy or stand-in. */
  isSilent({ heardMs, group, name }: Observer): boolean {
    // A group that is not in the plan yet always seems silent, so its monitors' own news counts too.
    if (heardMs >= this.#since.groupMs) return false;
    const isFailingMember = group === this.#present.config.group && hasFailed(this.member(monitorName(name)));
    return heardMs < this.#since.monitorMs || isFailingMember || this.isGroupSilent(group);
  }

  isGroupSilent(group: GroupName): boolean {
    const { heardMs, startingMs } = this.group(group);
    return Math.max(heardMs, startingMs) < this.#since.groupMs;
  }

  /** From this time on, missing news says something about other monitors, and not about a pause of this one. */
  get trustsSilenceMs(): number {
    return this.#awakeMs + this.#limitMs;
  }

  /** Returns true if a group or site has been silent for so long that its cachegroups need a stand-in. 0 means never. */
  hasFailedOver(group: GroupName, failoverMs: number): boolean {
    const { silentForMs, heardMs } = this.group(group);
    // News since the last tick counts too, or a site would lose its caches at its first response.
    return failoverMs > 0 && Math.min(silentForMs, this.#present.nowMs - heardMs) >= failoverMs;
  }

  /** Returns true if the last request to each member of a group has failed. It is then shown as unreachable. */
  isFailing(group: GroupName): boolean {
    return this.group(group).members.every(hasFailed);
  }

  /** Returns true if a group responds to this monitor's requests, and is not late. Only then can this one relay it. */
  reaches(group: GroupName): boolean {
    return this.group(group).answeredMs > NEVER && !this.#needsRelay(group, this.#present.nowMs);
  }

  /** Returns the groups whose news others have to pass on. That includes this one, if one of its members fails. */
  unreached(nowMs: number): readonly GroupName[] {
    const { groups, group: own } = this.#present.config;
    const others = [...groups.keys()].filter((one) => this.#needsRelay(one, nowMs));
    return this.group(own).members.some(hasFailed) ? [...others, own] : others;
  }

  /** True if no other group has responded for two peer intervals. Only caches can then show that the network works. */
  get hearsNoGroup(): boolean {
    const { config, nowMs } = this.#present;
    return [...this.#groups.values()].every(({ answeredMs }) => nowMs - answeredMs > twoReportsMs(config));
  }

  /**
   * Returns true if a group has stopped sending requests. They may go to another member or group first. This tells a dead
   * group from a cut-off of this monitor.
   */
  isDeaf(group: GroupName, pace: Pace): boolean {
    const { config, nowMs } = this.#present;
    const limitMs =
      (config.members.length > 1 && !config.isLegacy) || config.sites.others.has(group)
        ? threeReportsMs
        : twoReportsMs;
    return nowMs - this.group(group).askedMs > pace.longer(limitMs(config));
  }

  /** Returns the age of the last request of each site, and with `withGroups` of each group that does not respond. */
  requestAges(withGroups: boolean): (readonly [GroupName, number])[] {
    const { config, nowMs } = this.#present;
    return [...config.groups.keys()].flatMap((group) => {
      const { askedMs } = this.group(group);
      const isWanted = config.sites.others.has(group) || (withGroups && !this.reaches(group));
      return isWanted && askedMs > NEVER ? [[group, Math.round(nowMs - askedMs)] as const] : [];
    });
  }

  /** The round trip to the farthest group. */
  get roundTripMs(): number {
    const each = [...this.#groups.values()].flatMap(({ roundTrips }) => roundTrips.value ?? []);
    return each.length === 0 ? JITTER_MS : Math.max(...each);
  }

  /** Returns the round trip to a group, or 0 if it has never responded. */
  roundTripTo(group: GroupName): number {
    return this.group(group).roundTrips.value ?? 0;
  }

  /** Returns the least round trip to a group without the delays of both sides, or null if it has never responded. */
  distanceTo(group: GroupName): number | null {
    const { answeredMs, distance } = this.group(group);
    return answeredMs === NEVER ? null : distance.leastMs;
  }

  #needsRelay(group: GroupName, nowMs: number): boolean {
    const isOverdue = nowMs - (this.group(group).awaitedMs ?? nowMs) > HOP_MS + 2 * this.roundTripTo(group);
    // A monitor that is short of CPU finds every group overdue, and must not ask for more.
    return this.isFailing(group) || (isOverdue && !this.#present.pace.isShortOfCpu);
  }

  #otherRow(group: GroupName): GroupRow | undefined {
    return group === this.#present.config.group ? undefined : this.#groups.get(group);
  }

  #advance(
    group: GroupName,
    time: 'heardMs' | 'startingMs' | 'askedMs' | 'relayedUntilMs',
    ms: number,
  ): void {
    const row = this.#groups.get(group);
    if (row !== undefined) row[time] = Math.max(row[time], ms);
  }
}
