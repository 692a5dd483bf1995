import type { GroupName, MonitorName } from '../../common/ids.ts';
import { getOrCreate, keepOnly } from '../../common/maps.ts';
import { stableHash } from '../../common/strings.ts';
import { EarlyPolls, earlySpacingMs, type Listen } from '../poll/change-listener.ts';
import type { FetchOutcome } from '../poll/exchange.ts';
import { PeerConnection, type PeerPollOptions } from '../poll/peer-poller.ts';
import { PollLoop } from '../poll/poll-loop.ts';
import type { ReportOutcome } from './report-client.ts';

/** Another group and the URLs of its members, or one member of this monitor's group. */
export interface GroupTarget {
  readonly name: GroupName;
  /** True for a member of this monitor's group. Only its report is fetched here; its verdicts are a peer's. */
  readonly isOwn?: boolean;
  readonly members: readonly { readonly name: MonitorName; readonly url: string }[];
}

/** The result of one request to a member of another group. */
export interface GroupResult {
  readonly group: GroupName;
  readonly member: MonitorName;
  readonly url: string;
  /** Wall-clock time, in ms since the epoch. */
  readonly endMs: number;
  readonly durationMs: number;
  readonly outcome: FetchOutcome | ReportOutcome;
  /** True if this request failed and the last request to every other member failed too. */
  readonly isGroupUnreachable: boolean;
}

export interface GroupPollerOptions {
  readonly userAgent: string;
  /** Shifts the schedule, so that two monitors poll a group at different times. */
  readonly seed: string;
  readonly onResult: (result: GroupResult) => void;
  /** If given, a member that announces a change is polled early. */
  readonly listen?: Listen;
  /** If given, members are asked for a report, and only those without the route at their `url`. Never rejects. */
  readonly fetchReport?: (
    group: GroupName,
    member: GroupTarget['members'][number],
    isEarly: boolean,
  ) => Promise<ReportOutcome>;
}

interface PolledGroup {
  target: GroupTarget;
  readonly options: PeerPollOptions;
  readonly rotation: MemberRotation;
  /** One per member and view of CrStates. */
  readonly connections: Map<string, PeerConnection>;
  readonly early: EarlyPolls;
  /** Keyed by member name. */
  readonly listeners: Map<string, ReturnType<Listen> | undefined>;
  /** The member that announced a change last. It reports for its whole group, so it is the most current. */
  announcer: string | null;
  /** True if the last tick found every member busy. An early poll, which gets only changes, must not replace it. */
  isTickDue: boolean;
  isClosed: boolean;
}

/** A monitor without reports is asked for one again after this long, because it may have been upgraded. */
const OLDER_MS = 15_000;

/** Early reports have only the changes, so they can follow each other more closely than whole CrStates. */
const EARLY_REPORT_SPACING_MS = 250;

/** A group of n members uses each connection once in n intervals. Few groups have more than ten. */
const MAX_IDLE_INTERVALS = 20;

/** Polls one member of each other group per interval, round-robin. If that member fails, it polls another one. */
export class GroupPoller {
  readonly #options: GroupPollerOptions;
  /** True for the members that send reports. For the others, the time at which they last refused one. */
  readonly #olderMs = new Map<string, number | true>();
  readonly #rawMembers = new Set<string>();
  readonly #loop = new PollLoop<GroupTarget, PeerPollOptions, PolledGroup>({
    nameOf: ({ name, isOwn, members }) => (isOwn === true ? `${name} ${members[0]?.name}` : name),
    isSame: (a, b) => JSON.stringify(a) === JSON.stringify(b),
    open: (group, options) => this.#open(group, options),
    close: (polled) => {
      polled.isClosed = true;
      polled.early.close();
      for (const listener of polled.listeners.values()) listener?.close();
      for (const connection of polled.connections.values()) connection.close();
    },
    onTick: (polled) => this.#tick(polled),
    scheduleOptions: () => ({ seed: this.#options.seed }),
  });

  constructor(options: GroupPollerOptions) {
    this.#options = options;
  }

  /** Polls these groups from now on. Unchanged groups keep their connections and their slots. */
  apply(groups: readonly GroupTarget[], options: PeerPollOptions): void {
    const withMembers = groups.filter(({ members }) => members.length > 0);
    keepOnly(
      this.#olderMs,
      new Set<string>(groups.flatMap(({ members }) => members.map(({ name }) => name))),
    );
    this.#loop.apply(withMembers, options);
  }

  /** Polls each group that answers now, or as soon as its last early poll allows. */
  pollEarly(): void {
    for (const { rotation, early } of this.#loop.states.values())
      if (rotation.hasHealthyMember) early.requestNow();
  }

  /** Returns true if a member has been found to send no reports. */
  isOlder(member: MonitorName): boolean {
    return typeof this.#olderMs.get(member) === 'number';
  }

  /** Returns true if this member responded to the last request, or has not been polled yet. */
  isAnswering(member: MonitorName): boolean {
    return [...this.#loop.states.values()].some(({ rotation }) => rotation.isAnswering(member));
  }

  /** Sets whether an older member is asked only for its own polls, instead of the verdicts of its group. */
  asksForRaw(member: MonitorName, isRaw: boolean): void {
    this.#rawMembers[isRaw ? 'add' : 'delete'](member);
  }

  /** Makes the next poll of a member use a new connection. Call it after an answer that cannot be used. */
  reconnect(group: GroupName, member: MonitorName): void {
    this.#loop.states.get(group)?.connections.get(this.#connectionKey(member))?.reconnect();
  }

  stop(): void {
    this.#loop.stop();
  }

  #connectionKey(member: MonitorName): string {
    return this.#rawMembers.has(member) ? `${member}?raw` : member;
  }

  #open(target: GroupTarget, options: PeerPollOptions): PolledGroup {
    const names = target.members.map(({ name }) => name);
    const rotation = new MemberRotation(names, stableHash(`${this.#options.seed} ${target.name}`));
    const spacingMs = (): number => {
      const { size } = this.#loop.states;
      const wholeMs = earlySpacingMs(options.intervalMs, size);
      const hasReports = names.every((name) => this.#olderMs.get(name) === true);
      return hasReports ? Math.min(wholeMs, earlySpacingMs(4 * EARLY_REPORT_SPACING_MS, size)) : wholeMs;
    };
    const early = new EarlyPolls(spacingMs, () => {
      const member = rotation.startEarly(polled.announcer);
      if (member === null) return false;
      polled.announcer = null;
      this.#poll(polled, member, true);
      return true;
    });
    const polled: PolledGroup = {
      ...{ target, options, rotation, early, connections: new Map(), listeners: new Map() },
      announcer: null,
      isTickDue: false,
      isClosed: false,
    };
    for (const member of target.members) this.#listen(polled, member);
    return polled;
  }

  #tick(polled: PolledGroup): void {
    const members = polled.rotation.next();
    polled.isTickDue = members.length === 0;
    for (const member of members) this.#poll(polled, member, false);
  }

  #listen(polled: PolledGroup, { name, url }: GroupTarget['members'][number]): void {
    const onChange = (): void => {
      polled.announcer = name;
      polled.early.request();
    };
    polled.listeners.get(name)?.close();
    polled.listeners.set(name, this.#options.listen?.(url, onChange));
  }

  #poll(polled: PolledGroup, memberName: string, isEarly: boolean): void {
    const { target, rotation } = polled;
    const member = target.members.find(({ name }) => name === memberName);
    if (member === undefined || polled.isClosed) return;
    const startMs = performance.now();
    this.#fetch(polled, member, isEarly, (outcome) => {
      if (polled.isClosed) return;
      const hasFailed = outcome?.kind === 'failure';
      // After an outage the listener may be waiting to reconnect, or on a dead connection.
      if (!hasFailed && !rotation.isAnswering(memberName)) this.#listen(polled, member);
      const substitute = hasFailed ? rotation.failed(memberName) : null;
      if (!hasFailed) rotation.succeeded(memberName);
      if (isEarly && polled.isTickDue && !hasFailed) this.#tick(polled);
      if (outcome === null) return;
      this.#options.onResult({
        group: target.name,
        member: member.name,
        url: member.url,
        endMs: Date.now(),
        durationMs: performance.now() - startMs,
        outcome,
        isGroupUnreachable: !rotation.hasHealthyMember,
      });
      if (substitute !== null) this.#poll(polled, substitute, isEarly);
    });
  }

  /** Fetches a member's report, or else its verdicts. The outcome is null for an older member of the own group. */
  #fetch(
    polled: PolledGroup,
    member: GroupTarget['members'][number],
    isEarly: boolean,
    done: (outcome: GroupResult['outcome'] | null) => void,
  ): void {
    const { target, options, connections } = polled;
    const { fetchReport, userAgent } = this.#options;
    const { name } = member;
    const key = this.#connectionKey(name);
    const url = this.#rawMembers.has(name) ? new URL('?raw', member.url).href : member.url;
    const known = this.#olderMs.get(name);
    const fetchVerdicts = (): void => {
      if (target.isOwn === true || polled.isClosed) done(null);
      else
        getOrCreate(
          connections,
          key,
          () => new PeerConnection(url, userAgent, options, MAX_IDLE_INTERVALS),
        ).fetch(done);
    };
    if (fetchReport === undefined || (typeof known === 'number' && performance.now() - known < OLDER_MS)) {
      fetchVerdicts();
      return;
    }
    void fetchReport(target.name, member, isEarly).then((outcome) => {
      if (outcome.kind === 'report') this.#olderMs.set(name, true);
      else if (outcome.isUnknownRoute || typeof known === 'number')
        this.#olderMs.set(name, performance.now());
      if (this.isOlder(name)) fetchVerdicts();
      else done(outcome);
    });
  }
}

/** Number of ticks until a failing member is retried. It doubles with each failure, up to the maximum. */
const FIRST_PAUSE_TICKS = 1;
const MAX_PAUSE_TICKS = 16;

interface MemberState {
  /** Number of consecutive failed polls. */
  failures: number;
  /** Number of ticks until a failing member is retried. */
  pause: number;
  isRunning: boolean;
}

/**
 * Chooses which members of a group to poll in each tick. Healthy members are polled round-robin. A failing
 * member is polled in addition, with backoff, until it recovers. While all members fail, all are tried
 * round-robin.
 */
export class MemberRotation {
  readonly #states: ReadonlyMap<string, MemberState>;
  readonly #names: readonly string[];
  #nextIndex: number;

  /** @param start index of the first member to poll; differs between monitors to spread the load */
  constructor(names: readonly string[], start: number) {
    this.#names = names;
    this.#nextIndex = names.length === 0 ? 0 : start % names.length;
    this.#states = new Map(names.map((name) => [name, { failures: 0, pause: 0, isRunning: false }]));
  }

  /** Returns the members to poll in this tick. They count as running until `succeeded` or `failed`. */
  next(): readonly string[] {
    const chosen: string[] = [];
    const regular = this.#findNext(({ failures, isRunning }) => failures === 0 && !isRunning);
    if (regular !== null) chosen.push(regular);
    else {
      const fallback = this.#findNext(({ isRunning }) => !isRunning);
      if (fallback !== null) chosen.push(fallback);
    }
    for (const [name, state] of this.#states) {
      if (state.failures === 0 || state.isRunning || chosen.includes(name)) continue;
      if (--state.pause <= 0) chosen.push(name);
    }
    for (const name of chosen) this.#stateOf(name).isRunning = true;
    return chosen;
  }

  /** Marks a member as running for an early tick: the given one, or else any healthy one. Returns null if it is busy. */
  startEarly(wanted: string | null): string | null {
    const name = wanted ?? this.#names.find((one) => this.isAnswering(one) && !this.#stateOf(one).isRunning);
    if (name === undefined || this.#stateOf(name).isRunning) return null;
    this.#stateOf(name).isRunning = true;
    return name;
  }

  succeeded(name: string): void {
    const state = this.#stateOf(name);
    state.isRunning = false;
    state.failures = 0;
  }

  /** Returns the member to poll instead, immediately, or null if no other member is healthy and idle. */
  failed(name: string): string | null {
    const state = this.#stateOf(name);
    const wasRegular = state.failures === 0;
    state.isRunning = false;
    state.failures++;
    state.pause = Math.min(FIRST_PAUSE_TICKS * 2 ** (state.failures - 1), MAX_PAUSE_TICKS);
    if (!wasRegular) return null;
    const other = this.#findNext(({ failures, isRunning }) => failures === 0 && !isRunning);
    if (other !== null) this.#stateOf(other).isRunning = true;
    return other;
  }

  /** True if any member is expected to respond to the next request. */
  get hasHealthyMember(): boolean {
    return [...this.#states.values()].some(({ failures }) => failures === 0);
  }

  /** Returns true if this member responded to the last request, or has not been polled yet. */
  isAnswering(name: string): boolean {
    return this.#states.get(name)?.failures === 0;
  }

  #findNext(matches: (state: MemberState) => boolean): string | null {
    for (let step = 0; step < this.#names.length; step++) {
      const index = (this.#nextIndex + step) % this.#names.length;
      const name = this.#names[index];
      if (name === undefined || !matches(this.#stateOf(name))) continue;
      this.#nextIndex = index + 1;
      return name;
    }
    return null;
  }

  #stateOf(name: string): MemberState {
    const state = this.#states.get(name);
    if (state === undefined) throw new RangeError(`no member ${name}`);
    return state;
  }
}
