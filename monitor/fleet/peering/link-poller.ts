import type { GroupName, MonitorName } from '../../../common/ids.ts';
import { startRow } from '../../api/observations-route.ts';
import { OBSERVATIONS_ROUTE } from '../../api/paths.ts';
import { fits } from '../../api/reader.ts';
import type { EventLoopStalls } from '../../poll/event-loop-stalls.ts';
import type { FetchOutcome } from '../../poll/fetch-outcome.ts';
import { PollLoop } from '../../poll/poll-loop.ts';
import { EarlyPolls, earlySpacingMs, type Listen } from '../links/change-listener.ts';
import type { Link, Links, Member } from '../links/links.ts';
import type { Pace } from '../verdicts/pace.ts';
import { PeerConnection, type PeerPollOptions } from './peer-connection.ts';
import type { ReportOutcome } from './report-client.ts';

/** The result of one request for a report or for verdicts. */
export interface LinkResult {
  readonly link: Link;
  readonly member: MonitorName;
  /** The URL of the member's verdicts. */
  readonly url: string;
  /** Wall-clock time, in ms since the epoch. */
  readonly endMs: number;
  readonly durationMs: number;
  readonly outcome: FetchOutcome | ReportOutcome;
  /** True for a failure after which the same member is asked again immediately. */
  readonly isRetried: boolean;
}

/** The requests that verdicts depend on. They turn the members of each link, and show which of them answer. */
export interface VerdictTopic {
  /** Shifts the schedule, so that two monitors use a link at different times. */
  readonly seed: string;
  readonly pace: Pace;
  /** If given, a member is polled early after its notification of a change. */
  readonly listen?: Listen | undefined;
  /** If given, members are asked for a report, and only those without the route for verdicts. Never rejects. */
  readonly fetchReport?:
    | ((link: Link, member: Member, isEarly: boolean) => Promise<ReportOutcome>)
    | undefined;
  verdictsPath(link: Link, member: MonitorName): string;
  /** Gives the roster the result, if there is one. Returns false if the answer cannot be used. */
  receive(result: LinkResult): boolean;
}

/** Anything else that monitors ask each other for regularly. It never delays a request for verdicts. */
export interface Topic {
  /** Returns the members to ask now, in turn. It is called once per interval, and by `pollNow`. */
  due(link: Link): readonly Member[];
  /** Resolves to true if the member has answered for the rest of them. `closed` aborts with the link. */
  ask(link: Link, member: Member, closed: AbortSignal): Promise<boolean>;
}

export interface LinkPollerOptions {
  readonly userAgent: string;
  readonly links: Links;
  readonly stalls?: EventLoopStalls | undefined;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}

interface PolledLink {
  target: Link;
  readonly options: PeerPollOptions;
  /** One per member and view of CrStates. */
  readonly connections: Map<string, PeerConnection>;
  readonly early: EarlyPolls;
  /** The members that are being asked for each other topic. */
  readonly asked: Map<Topic, Set<Member>>;
  readonly closed: AbortController;
  /** This monitor listens to one member, which notifies it for the whole link. */
  stream: {
    readonly member: Member;
    readonly listener: ReturnType<Listen> | undefined;
    startedMs?: number;
  } | null;
  /** True if the stream has shown a change that no poll has fetched yet. */
  hasNews: boolean;
  /** The start of the last early poll. */
  earlyMs: number;
  /** True if the last tick found every member busy. An early poll, which gets only changes, must not replace it. */
  isTickDue: boolean;
  hasLastPollSucceeded: boolean;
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

/**
 * Schedules all regular requests to other monitors. It polls one member of each link per interval, round-robin. If that
 * member fails, it polls another one. A peer or a member of the own group is asked a second time instead, so that a
 * single failed poll never removes the verdict that keeps a cache up.
 */
export class LinkPoller {
  readonly #options: LinkPollerOptions;
  readonly #verdicts: VerdictTopic;
  readonly #topics: Topic[] = [];
  readonly #loop = new PollLoop<Link, PeerPollOptions, PolledLink>({
    nameOf: ({ name }) => name,
    isSame: (a, b) => a === b,
    open: (link, options) => this.#open(link, options),
    close: ({ closed, early, stream, connections, target }) => {
      closed.abort();
      early.close();
      stream?.listener?.close();
      for (const connection of connections.values()) connection.close();
      for (const { name } of target.members) target.rotation.end(name);
    },
    onTick: (polled) => {
      this.#tick(polled);
      for (const topic of this.#topics) this.#follow(polled, topic).catch(this.#options.onFault);
    },
    scheduleOptions: () => ({ seed: this.#verdicts.seed }),
  });

  constructor(options: LinkPollerOptions, verdicts: VerdictTopic) {
    this.#options = options;
    this.#verdicts = verdicts;
  }

  add(topic: Topic): void {
    this.#topics.push(topic);
  }

  /** Sends the requests of a topic that are due, without waiting for the next interval. */
  pollNow(topic: Topic): void {
    for (const polled of this.#loop.states.values()) this.#follow(polled, topic).catch(this.#options.onFault);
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
    if (this.#verdicts.fetchReport === undefined) return 0;
    const sinceMs = performance.now() - ACTIVE_MS;
    let active = 0;
    for (const { earlyMs } of this.#loop.states.values()) if (earlyMs > sinceMs) active++;
    const crowdedMs = Math.min((active - MANY_GROUPS.count) * MANY_GROUPS.delayMs, MANY_GROUPS.maxDelayMs);
    return Math.max(crowdedMs, this.#verdicts.pace.longer(EARLY_REPORT_SPACING_MS) - EARLY_REPORT_SPACING_MS);
  }

  stop(): void {
    this.#loop.stop();
  }

  #sendsReports({ url }: Member): boolean {
    const { missing } = this.#options.links;
    return this.#verdicts.fetchReport !== undefined && !missing.has(url, OBSERVATIONS_ROUTE);
  }

  #sendsOnlyReports({ members }: Link): boolean {
    return members.every((member) => this.#sendsReports(member));
  }

  #open(target: Link, options: PeerPollOptions): PolledLink {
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
    const polled: PolledLink = {
      target,
      options,
      early,
      connections: new Map(),
      asked: new Map(),
      closed: new AbortController(),
      stream: null,
      hasNews: false,
      earlyMs: Number.NEGATIVE_INFINITY,
      isTickDue: false,
      hasLastPollSucceeded: false,
    };
    const [first] = target.inTurn;
    if (first !== undefined) this.#listen(polled, first);
    return polled;
  }

  /** If CPU is short, a second request to a group would only add to the work that delays the first. */
  #mustWait({ rotation }: Link): boolean {
    return rotation.isBusy && this.#verdicts.pace.isShortOfCpu;
  }

  #tick(polled: PolledLink): void {
    const members = this.#mustWait(polled.target) ? [] : polled.target.rotation.next();
    polled.isTickDue = members.length === 0;
    for (const member of members) this.#poll(polled, member, false);
  }

  #listen(polled: PolledLink, member: Member): void {
    const onChange = (): void => {
      polled.hasNews = true;
      this.#fetchNews(polled);
    };
    polled.stream?.listener?.close();
    polled.stream = { member, listener: this.#verdicts.listen?.(member.url, onChange) };
  }

  #fetchNews({ early, target }: PolledLink): void {
    early.request(this.#sendsOnlyReports(target) && this.newsDelayMs <= 0 ? NEWS_BURST : 1);
  }

  #isBetterToListenTo({ stream }: PolledLink, member: Member): boolean {
    return stream === null || (!this.#sendsReports(stream.member) && this.#sendsReports(member));
  }

  #poll(polled: PolledLink, memberName: MonitorName, isEarly: boolean): void {
    const { target: link, closed } = polled;
    const { kind, members, rotation } = link;
    const member = members.find(({ name }) => name === memberName);
    if (member === undefined || closed.signal.aborted) return;
    const startMs = performance.now();
    const url = member.url + this.#verdicts.verdictsPath(link, member.name);
    this.#fetch(polled, member, url, isEarly, (outcome) => {
      if (closed.signal.aborted) return;
      const isListening = rotation.isAnswering(polled.stream?.member.name ?? member.name);
      const hasFailed = outcome.kind === 'failure';
      const isRetried = hasFailed && polled.hasLastPollSucceeded && (kind === 'peer' || kind === 'member');
      polled.hasLastPollSucceeded = !hasFailed;
      if (!isRetried) rotation.end(member.name);
      const times = { endMs: Date.now(), durationMs: performance.now() - startMs };
      this.#receive(polled, { link, url, outcome, isRetried, member: member.name, ...times });
      // The result may have led to a new plan.
      if (closed.signal.aborted) return;
      const next = isRetried ? member.name : rotation.afterResult(member.name);
      if (next !== null) this.#poll(polled, next, isEarly);
      if (isRetried || !rotation.isAnswering(member.name)) return;
      // After an outage the listener may be waiting to reconnect, or on a dead connection.
      if (!isListening || hasRestarted(polled, member, outcome) || this.#isBetterToListenTo(polled, member))
        this.#listen(polled, member);
      if (isEarly && polled.isTickDue) this.#tick(polled);
      if (polled.hasNews) this.#fetchNews(polled);
    });
  }

  #receive({ connections }: PolledLink, result: LinkResult): void {
    try {
      // The connection may lead to the wrong server.
      if (!this.#verdicts.receive(result) && result.outcome.kind === 'answer')
        connections.get(result.url)?.reconnect();
    } catch (error) {
      // One answer must not stop the polls of the others.
      this.#options.onFault(error);
    }
  }

  /** Fetches a member's report, or else its verdicts. */
  #fetch(
    { target, options, connections, closed }: PolledLink,
    member: Member,
    url: string,
    isEarly: boolean,
    done: (outcome: LinkResult['outcome']) => void,
  ): void {
    const [{ userAgent, links, stalls }, { fetchReport }] = [this.#options, this.#verdicts];
    const connect = (): PeerConnection =>
      new PeerConnection(url, userAgent, { ...options, stalls }, MAX_IDLE_INTERVALS);
    const fetchVerdicts = (): void => {
      if (!closed.signal.aborted) connections.getOrInsertComputed(url, connect).fetch(done);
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

  /** Asks the members that are due, until one has answered for all. It skips those that are being asked already. */
  async #follow({ target, asked, closed }: PolledLink, topic: Topic): Promise<void> {
    const busy = asked.getOrInsertComputed(topic, () => new Set());
    for (const member of topic.due(target)) {
      if (busy.has(member) || closed.signal.aborted) continue;
      busy.add(member);
      if (await topic.ask(target, member, closed.signal).finally(() => busy.delete(member))) return;
    }
  }
}

/** Notes the start of the member that notifies this monitor. A loss of power closes no connection, but changes that. */
function hasRestarted({ stream }: PolledLink, { name }: Member, outcome: LinkResult['outcome']): boolean {
  const [own] =
    outcome.kind === 'report' && Array.isArray(outcome.report.starts) ? outcome.report.starts : [];
  if (stream?.member.name !== name || !fits(startRow, own) || own[0] !== name) return false;
  stream.startedMs ??= own[1];
  return stream.startedMs !== own[1];
}
