import type { GroupName, MonitorName } from '../../common/ids.ts';
import { stableHash } from '../../common/strings.ts';
import { EarlyPolls, earlySpacingMs, type Listen } from '../poll/change-listener.ts';
import type { FetchOutcome } from '../poll/exchange.ts';
import { PeerConnection, type PeerPollOptions } from '../poll/peer-poller.ts';
import { PollLoop } from '../poll/poll-loop.ts';

/** Another group, and the URLs of its members. */
export interface GroupTarget {
  readonly name: GroupName;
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
  readonly outcome: FetchOutcome;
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
}

interface PolledGroup {
  target: GroupTarget;
  readonly options: PeerPollOptions;
  readonly rotation: MemberRotation;
  /** Keyed by member name. */
  readonly connections: Map<string, PeerConnection>;
  readonly early: EarlyPolls;
  readonly listeners: readonly (ReturnType<Listen> | undefined)[];
  isClosed: boolean;
}

/** A group of n members uses each connection once in n intervals. Few groups have more than ten. */
const MAX_IDLE_INTERVALS = 20;

/** Polls one member of each other group per interval, round-robin. If that member fails, it polls another one. */
export class GroupPoller {
  readonly #options: GroupPollerOptions;
  readonly #loop = new PollLoop<GroupTarget, PeerPollOptions, PolledGroup>({
    nameOf: (group) => group.name,
    isSame: (a, b) => JSON.stringify(a) === JSON.stringify(b),
    open: (group, options) => this.#open(group, options),
    close: (polled) => {
      polled.isClosed = true;
      polled.early.close();
      for (const listener of polled.listeners) listener?.close();
      for (const connection of polled.connections.values()) connection.close();
    },
    onTick: (polled) => {
      for (const member of polled.rotation.next()) this.#poll(polled, member);
    },
    scheduleOptions: () => ({ seed: this.#options.seed }),
  });

  constructor(options: GroupPollerOptions) {
    this.#options = options;
  }

  /** Polls these groups from now on. Unchanged groups keep their connections and their slots. */
  apply(groups: readonly GroupTarget[], options: PeerPollOptions): void {
    const withMembers = groups.filter(({ members }) => members.length > 0);
    this.#loop.apply(withMembers, options);
  }

  /** Returns true if this member responded to the last request, or has not been polled yet. */
  isAnswering(member: MonitorName): boolean {
    return [...this.#loop.states.values()].some(({ rotation }) => rotation.isAnswering(member));
  }

  /** Makes the next poll of a member use a new connection. Call it after an answer that cannot be used. */
  reconnect(group: GroupName, member: MonitorName): void {
    this.#loop.states.get(group)?.connections.get(member)?.reconnect();
  }

  stop(): void {
    this.#loop.stop();
  }

  #open(target: GroupTarget, options: PeerPollOptions): PolledGroup {
    const names = target.members.map(({ name }) => name);
    const rotation = new MemberRotation(names, stableHash(`${this.#options.seed} ${target.name}`));
    // Each member reports the verdicts of its whole group, so the last one to announce a change is the most current.
    let lastAnnouncer = names[0] ?? '';
    const spacingMs = () => earlySpacingMs(options.intervalMs, this.#loop.states.size);
    const early = new EarlyPolls(spacingMs, () => {
      const isStarted = rotation.startEarly(lastAnnouncer);
      if (isStarted) this.#poll(polled, lastAnnouncer);
      return isStarted;
    });
    const listeners = target.members.map(({ name, url }) =>
      this.#options.listen?.(url, () => {
        lastAnnouncer = name;
        early.request();
      }),
    );
    const connections = new Map<string, PeerConnection>();
    const polled: PolledGroup = { target, options, rotation, connections, early, listeners, isClosed: false };
    return polled;
  }

  #poll(polled: PolledGroup, memberName: string): void {
    const { target, options, rotation, connections } = polled;
    const member = target.members.find(({ name }) => name === memberName);
    if (member === undefined || polled.isClosed) return;
    const connection =
      connections.get(memberName) ??
      new PeerConnection(member.url, this.#options.userAgent, options, MAX_IDLE_INTERVALS);
    connections.set(memberName, connection);
    const startMs = performance.now();
    connection.fetch((outcome) => {
      const substitute = outcome.kind === 'answer' ? null : rotation.failed(memberName);
      if (outcome.kind === 'answer') rotation.succeeded(memberName);
      this.#options.onResult({
        group: target.name,
        member: member.name,
        url: member.url,
        endMs: Date.now(),
        durationMs: performance.now() - startMs,
        outcome,
        isGroupUnreachable: !rotation.hasHealthyMember,
      });
      if (substitute !== null) this.#poll(polled, substitute);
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

  /** Marks a member as running for an early tick. Returns false if it is running already. */
  startEarly(name: string): boolean {
    const state = this.#stateOf(name);
    if (state.isRunning) return false;
    state.isRunning = true;
    return true;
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
