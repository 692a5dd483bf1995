import type { GroupName, MonitorName } from '../../../common/ids.ts';
import { OBSERVATIONS_ROUTE } from '../../api/paths.ts';
import type { FetchOutcome } from '../../poll/fetch-outcome.ts';
import { PollLoop } from '../../poll/poll-loop.ts';
import { EarlyPolls, earlySpacingMs, type Listen } from '../links/change-listener.ts';
import type { Link, Links, Member } from '../links/links.ts';
import type { Pace } from '../verdicts/pace.ts';
import { PeerConnection, type PeerPollOptions } from './peer-poller.ts';
import type { ReportOutcome } from './report-client.ts';

/** The result of one request to a member of another group. */
export interface GroupResult {
  readonly group: GroupName;
  readonly member: MonitorName;
  readonly url: string;
  /** Wall-clock time, in ms since the epoch. */
  readonly endMs: number;
  readonly durationMs: number;
  /** Null for a member of the own group that has no reports. */
  readonly outcome: FetchOutcome | ReportOutcome | null;
}

export interface GroupPollerOptions {
  readonly userAgent: string;
  readonly links: Links;
  /** Returns the path at which a member without reports has the verdicts of its group. */
  readonly verdictsPath: (member: MonitorName) => string;
  /** Shifts the schedule, so that two monitors poll a group at different times. */
  readonly seed: string;
  readonly pace: () => Pace;
  /** It has to give the roster the result. */
  readonly onResult: (result: GroupResult) => void;
  /** If given, a member is polled early after its notification of a change. */
  readonly listen?: Listen;
  /** If given, members are asked for a report, and only those without the route for verdicts. Never rejects. */
  readonly fetchReport?: (link: Link, member: Member, isEarly: boolean) => Promise<ReportOutcome>;
}

interface PolledGroup {
  target: Link;
  readonly options: PeerPollOptions;
  /** One per member and view of CrStates. */
  readonly connections: Map<string, PeerConnection>;
  readonly early: EarlyPolls;
  /** This monitor listens to one member, which notifies it for the whole group. */
  stream: { readonly member: Member; readonly listener: ReturnType<Listen> | undefined } | null;
  /** True if the stream has shown a change that no poll has fetched yet. */
  hasNews: boolean;
  /** The start of the last early poll. */
  earlyMs: number;
  /** True if the last tick found every member busy. An early poll, which gets only changes, must not replace it. */
  isTickDue: boolean;
  isClosed: boolean;
}

/** Early reports have only the changes, so they can follow each other more closely than whole CrStates. */
const EARLY_REPORT_SPACING_MS = 250;

/** A failure, its proof and the second opinions follow each other closely, so this many reports need no pause. */
const NEWS_BURST = 4;

/** If more groups than this have news, each further one prolongs the pause between early polls, up to a limit. */
const MANY_GROUPS = { count: 4, delayMs: 125, maxDelayMs: 1250 };

/** A group counts as having news for this long after an early poll. */
const ACTIVE_MS = 3000;

/** A group of n members uses each connection once in n intervals. Few groups have more than ten. */
const MAX_IDLE_INTERVALS = 20;

/** Polls one member of each other group per interval, round-robin. If that member fails, it polls another one. */
export class GroupPoller {
  readonly #options: GroupPollerOptions;
  readonly #loop = new PollLoop<Link, PeerPollOptions, PolledGroup>({
    nameOf: ({ name }) => name,
    isSame: (a, b) => a === b,
    open: (link, options) => this.#open(link, options),
    close: (polled) => {
      polled.isClosed = true;
      polled.early.close();
      polled.stream?.listener?.close();
      for (const connection of polled.connections.values()) connection.close();
      for (const { name } of polled.target.members) polled.target.rotation.end(name);
    },
    onTick: (polled) => this.#tick(polled),
    scheduleOptions: () => ({ seed: this.#options.seed }),
  });

  constructor(options: GroupPollerOptions) {
    this.#options = options;
  }

  /** Polls the current links from now on. Unchanged ones keep their connections and their slots. */
  apply(options: PeerPollOptions): void {
    this.#loop.apply(this.#options.links.all, options);
  }

  /** Polls each of these groups, or of all, that answers: now, or as soon as its last early poll allows. */
  pollEarly(groups?: ReadonlySet<GroupName>): void {
    for (const { early, target } of this.#loop.states.values())
      if (target.rotation.hasHealthyMember && (groups?.has(target.group) ?? true)) early.requestNow();
  }

  /** By how much the pause between early polls is prolonged, because many groups have news or CPU is short. */
  get newsDelayMs(): number {
    const sinceMs = performance.now() - ACTIVE_MS;
    let active = 0;
    for (const { earlyMs } of this.#loop.states.values()) if (earlyMs > sinceMs) active++;
    const crowdedMs = Math.min((active - MANY_GROUPS.count) * MANY_GROUPS.delayMs, MANY_GROUPS.maxDelayMs);
    return Math.max(
      crowdedMs,
      this.#options.pace().longer(EARLY_REPORT_SPACING_MS) - EARLY_REPORT_SPACING_MS,
    );
  }

  /** Makes the next poll of a member use a new connection. Call it after an answer that cannot be used. */
  reconnect(group: GroupName, url: string): void {
    this.#loop.states.get(group)?.connections.get(url)?.reconnect();
  }

  stop(): void {
    this.#loop.stop();
  }

  #sendsReports({ url }: Member): boolean {
    return !this.#options.links.missing.has(url, OBSERVATIONS_ROUTE);
  }

  #sendsOnlyReports({ members }: Link): boolean {
    return members.every((member) => this.#sendsReports(member));
  }

  #open(target: Link, options: PeerPollOptions): PolledGroup {
    const spacingMs = (): number => {
      const wholeMs = earlySpacingMs(options.intervalMs, this.#loop.states.size);
      const hasReports = this.#sendsOnlyReports(target);
      return (hasReports ? Math.min(wholeMs, EARLY_REPORT_SPACING_MS) : wholeMs) + this.newsDelayMs;
    };
    const early = new EarlyPolls(spacingMs, () => {
      if (this.#mustWait(target)) return false;
      const member = target.rotation.startEarly(polled.hasNews ? (polled.stream?.member.name ?? null) : null);
      if (member === null) return false;
      polled.hasNews = false;
      polled.earlyMs = performance.now();
      this.#poll(polled, member, true);
      return true;
    });
    const polled: PolledGroup = {
      target,
      options,
      early,
      connections: new Map(),
      stream: null,
      hasNews: false,
      earlyMs: Number.NEGATIVE_INFINITY,
      isTickDue: false,
      isClosed: false,
    };
    const [first] = target.inTurn;
    if (first !== undefined) this.#listen(polled, first);
    return polled;
  }

  /** If CPU is short, a second request to a group would only add to the work that delays the first. */
  #mustWait({ rotation }: Link): boolean {
    return rotation.isBusy && this.#options.pace().isShortOfCpu;
  }

  #tick(polled: PolledGroup): void {
    const members = this.#mustWait(polled.target) ? [] : polled.target.rotation.next();
    polled.isTickDue = members.length === 0;
    for (const member of members) this.#poll(polled, member, false);
  }

  #listen(polled: PolledGroup, member: Member): void {
    const onChange = (): void => {
      polled.hasNews = true;
      this.#fetchNews(polled);
    };
    polled.stream?.listener?.close();
    polled.stream = { member, listener: this.#options.listen?.(member.url, onChange) };
  }

  #fetchNews({ early, target }: PolledGroup): void {
    early.request(this.#sendsOnlyReports(target) && this.newsDelayMs <= 0 ? NEWS_BURST : 1);
  }

  #isBetterToListenTo({ stream }: PolledGroup, member: Member): boolean {
    return stream === null || (!this.#sendsReports(stream.member) && this.#sendsReports(member));
  }

  #poll(polled: PolledGroup, memberName: MonitorName, isEarly: boolean): void {
    const { group, members, rotation } = polled.target;
    const member = members.find(({ name }) => name === memberName);
    if (member === undefined || polled.isClosed) return;
    const startMs = performance.now();
    const url = member.url + this.#options.verdictsPath(member.name);
    this.#fetch(polled, member, url, isEarly, (outcome) => {
      if (polled.isClosed) return;
      const isListening = rotation.isAnswering(polled.stream?.member.name ?? member.name);
      rotation.end(member.name);
      const times = { endMs: Date.now(), durationMs: performance.now() - startMs };
      this.#options.onResult({ group, url, outcome, member: member.name, ...times });
      // The result may have led to a new plan.
      if (polled.isClosed) return;
      const substitute = rotation.afterResult(member.name);
      if (substitute !== null) this.#poll(polled, substitute, isEarly);
      if (!rotation.isAnswering(member.name)) return;
      // After an outage the listener may be waiting to reconnect, or on a dead connection.
      if (!isListening || this.#isBetterToListenTo(polled, member)) this.#listen(polled, member);
      if (isEarly && polled.isTickDue) this.#tick(polled);
      if (polled.hasNews) this.#fetchNews(polled);
    });
  }

  /** Fetches a member's report, or else its verdicts. */
  #fetch(
    polled: PolledGroup,
    member: Member,
    url: string,
    isEarly: boolean,
    done: (outcome: GroupResult['outcome']) => void,
  ): void {
    const { target, options, connections } = polled;
    const { fetchReport, userAgent, links } = this.#options;
    const connect = (): PeerConnection => new PeerConnection(url, userAgent, options, MAX_IDLE_INTERVALS);
    const fetchVerdicts = (): void => {
      if (target.kind === 'member' || polled.isClosed) done(null);
      else connections.getOrInsertComputed(url, connect).fetch(done);
    };
    if (fetchReport === undefined || links.missing.isPaused(member.url, OBSERVATIONS_ROUTE)) {
      fetchVerdicts();
      return;
    }
    void fetchReport(target, member, isEarly).then((outcome) => {
      if (outcome.kind === 'report') links.missing.delete(member.url, OBSERVATIONS_ROUTE);
      else if (outcome.isUnknownRoute || !this.#sendsReports(member))
        links.missing.refused(member.url, OBSERVATIONS_ROUTE);
      if (!this.#sendsReports(member)) fetchVerdicts();
      else done(outcome);
    });
  }
}
