import type { AssignedGroup } from '../../../common/assignment/document.ts';
import type { CacheName, GroupName, MonitorName } from '../../../common/ids.ts';
import { type Log, LogThrottle } from '../../../common/log.ts';
import { keepOnly } from '../../../common/maps.ts';
import { isSiteUrl, siteOfGroup } from '../../../common/sites/site-names.ts';
import { monotonicNow } from '../../../common/time.ts';
import { OBSERVATIONS_ROUTE, RAW_VERDICTS } from '../../api/paths.ts';
import type { AvailabilityEvent } from '../../health/events.ts';
import { reasonOf } from '../../parse/unreadable.ts';
import type { OlderPeers } from '../../peers/older-peers.ts';
import {
  DISTRIBUTED_PEERS,
  lossIn,
  type PeerContact,
  PeerStates,
  type PolledPeer,
  sinceAfter,
} from '../../peers/peer-states.ts';
import type { ReadinessGate } from '../../peers/readiness-gate.ts';
import type { EventLoopStalls } from '../../poll/event-loop-stalls.ts';
import { fetchFailure } from '../../poll/fetch-failure.ts';
import type { OlderMonitors } from '../compat/older-monitors.ts';
import { changeListeners, type Listen, type OnNews } from '../links/change-listener.ts';
import type { Link, Links, Member } from '../links/links.ts';
import type { MemberAddresses } from '../links/member-addresses.ts';
import { KnownRuns } from '../reports/known-runs.ts';
import type { ReportExchange } from '../reports/report-exchange.ts';
import type { ReportRequest } from '../reports/report-format.ts';
import type { ValuesExchange } from '../values/values-exchange.ts';
import type { Verdicts } from '../verdicts/knowledge.ts';
import type { Pace } from '../verdicts/pace.ts';
import type { Reporter } from '../verdicts/roster-rows.ts';
import { NEVER, PROBE_INTERVAL_MS } from '../verdicts/timing.ts';
import { LinkPoller, type LinkResult, type VerdictTopic } from './link-poller.ts';
import { parsePeerPoll } from './parse-peer-poll.ts';
import type { PeerPollOptions } from './peer-connection.ts';
import { Relays } from './relays.ts';
import { answerIn, knownIn } from './report-answer.ts';
import { type FetchedReport, fetchReport, type ReportFailure, type ReportOutcome } from './report-client.ts';

/**
 * Takes the results of the other members of this monitor's group. Each method returns the caches whose state the member
 * knows, or null if its answer does not count.
 */
export interface OwnMembers {
  /** Takes a failed request, or the `?raw` of a member that has no reports. */
  polled(polled: PolledPeer<MonitorName>, sentMs: number): Iterable<CacheName> | null;
  /** Takes a report, which the state machine has already. */
  reported(
    polled: PolledPeer<MonitorName>,
    outcome: FetchedReport,
    known: Iterable<CacheName>,
  ): Iterable<CacheName> | null;
}

export interface GroupPeeringOptions {
  readonly userAgent: string;
  readonly self: MonitorName;
  readonly links: Links;
  readonly addresses?: Pick<MemberAddresses, 'isFollowed' | 'failed' | 'metOtherMonitor'>;
  readonly verdicts: Verdicts;
  readonly reports: Pick<ReportExchange, 'request' | 'receive'>;
  readonly values?: Pick<ValuesExchange, 'wanted' | 'receive'>;
  readonly older: Pick<OlderMonitors, 'verdictsPath' | 'receiveGroup'>;
  /** A developer's monitor asks for no reports and no change notifications, to keep the others' load low. */
  readonly isDeveloperMonitor?: boolean;
  /** The log for warnings while no running monitor answers a developer's monitor. */
  readonly log?: Log;
  readonly onEvent: (event: AvailabilityEvent) => void;
  readonly members?: OwnMembers;
  readonly parts?: {
    readonly gate: Pick<ReadinessGate, 'update'>;
    readonly olderPeers: Pick<OlderPeers, 'review'>;
    readonly onNews: OnNews;
    readonly stalls: EventLoopStalls;
  };
  /** Called with the caches whose state a group or a member knows from its own polls. */
  readonly onAnswer: (reporter: Reporter, caches: Iterable<CacheName>) => void;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}

interface MemberRecord {
  /** The result of the last request, and its failure if that was a request for a report. */
  contact?: PeerContact;
  failure?: ReportFailure | null;
  /** The cursor of its last report, and the groups that it was asked to relay. */
  report?: { cursor: number; cursorOf: string | undefined; relay: readonly GroupName[] } | undefined;
}

/** The `VerdictTopic` with groups: it asks for reports, and keeps what each other group says. */
export class GroupPeering implements VerdictTopic {
  readonly poller: LinkPoller;
  readonly seed: string;
  readonly listen: Listen | undefined;
  readonly fetchReport: VerdictTopic['fetchReport'];
  readonly states: PeerStates<GroupName>;
  readonly #options: GroupPeeringOptions;
  /** Allows one warning per reason until a monitor answers. */
  readonly #throttle = new LogThrottle(Number.POSITIVE_INFINITY);
  readonly #members = new Map<MonitorName, MemberRecord>();
  #olderMembers = new Set<MonitorName>();
  /** What each other group has last reported. A member that was down is asked again only after a long pause. */
  readonly #reportedOlder = new Map<string, readonly string[]>();
  readonly #knownRuns = new KnownRuns();
  readonly #relays = new Relays();
  /** The last request for all paths that each group, or each member of this one, has answered. */
  readonly #pathsMs = new Map<string, number>();
  #unpolled = new Set<GroupName>();
  #own: AssignedGroup | null = null;
  #timeoutMs = 0;
  #intervalMs = 0;

  constructor(options: GroupPeeringOptions) {
    this.#options = options;
    this.states = new PeerStates(DISTRIBUTED_PEERS, options.onEvent);
    this.seed = `${options.self} groups`;
    if (options.isDeveloperMonitor !== true) {
      this.listen = changeListeners(options.userAgent, options.links.client, options.parts?.onNews);
      this.fetchReport = (...request) => this.#fetchReport(...request).catch((error) => this.#fault(error));
    }
    this.poller = new LinkPoller({ ...options, stalls: options.parts?.stalls }, this);
  }

  get pace(): Pace {
    return this.#options.verdicts.known.pace;
  }

  verdictsPath({ kind }: Link, member: MonitorName): string {
    return kind === 'member' ? RAW_VERDICTS : this.#options.older.verdictsPath(member);
  }

  /** Links to these groups and to the other members of this monitor's group, and polls them from now on. */
  apply(groups: readonly AssignedGroup[], own: AssignedGroup | null, options: PeerPollOptions): void {
    const isFirst = this.#intervalMs === 0;
    this.#own = own;
    this.#timeoutMs = options.timeoutMs;
    this.#intervalMs = options.intervalMs;
    this.states.apply(
      groups.map(({ name }) => name),
      2 * (options.intervalMs + options.timeoutMs),
    );
    const names = new Set<string>(
      [...groups, ...(own === null ? [] : [own])].flatMap(({ name, members }) => [
        name,
        ...members.map((one) => one.name),
      ]),
    );
    for (const map of [this.#members, this.#pathsMs, this.#reportedOlder])
      keepOnly<string, unknown>(map, names);
    this.#olderMembers = this.#olderMembers.intersection(names);
    this.#relays.keepOnly(names);
    this.#knownRuns.keepOnly(names);
    this.#options.links.apply(own === null ? groups : [...groups, own], own?.name);
    this.poller.apply(options);
    const linked = this.#options.links.all.flatMap(({ group, kind }) => (kind === 'member' ? [] : group));
    this.#unpolled = new Set(linked.filter((group) => isFirst || this.#unpolled.has(group)));
    if (isFirst) this.pollEarly();
  }

  /** Asks these groups for their changes. It asks all if none is named, or if one needs a third to pass its news on. */
  pollEarly(groups?: ReadonlySet<GroupName>): void {
    if (this.#options.isDeveloperMonitor === true) return;
    const needsRelay = groups !== undefined && this.#unreached().some((one) => groups.has(one));
    this.poller.pollEarly(needsRelay ? undefined : groups);
  }

  get hasAsked(): boolean {
    return this.#unpolled.size === 0;
  }

  /** Names the groups that have not been polled yet. One of them may be the only one that reaches a cache. */
  waitingReason(): string | null {
    const names = this.#unpolled.size === 0 ? null : [...this.#unpolled].join(', ');
    return names && `some groups not asked yet: ${names}`;
  }

  /** The members whose last answer shows that they lack the default protections. */
  get olderMembers(): Iterable<string> {
    return new Set([...this.#olderMembers, ...[...this.#reportedOlder.values()].flat()]);
  }

  member(name: MonitorName): Readonly<MemberRecord> {
    return this.#members.get(name) ?? {};
  }

  isReachable(group: GroupName): boolean {
    return this.states.get(group)?.isAvailable === true;
  }

  /** Returns the groups that are not reachable, or null until all have been asked. */
  unreachedGroups(): readonly GroupName[] | null {
    if (this.#unpolled.size > 0) return null;
    return this.states.sorted.flatMap(({ name, isAvailable }) => (isAvailable ? [] : name));
  }

  /** Returns true if it is this member that answers at a base URL. */
  async answersAt(monitor: MonitorName, url: string): Promise<boolean> {
    const { links, verdicts } = this.#options;
    const { config, pace } = verdicts.known;
    const expected = { cdn: config.cdn, monitor };
    const { kind } = await fetchReport(
      links.client,
      url,
      { isWhole: false },
      expected,
      pace.longer(this.#timeoutMs),
    );
    return kind === 'report';
  }

  receive(result: LinkResult): boolean {
    const { verdicts, addresses } = this.#options;
    const { link, member, outcome } = result;
    if ('isOtherMonitor' in outcome && outcome.isOtherMonitor)
      addresses?.metOtherMonitor(member, link.members.find(({ name }) => name === member)?.url ?? '');
    const unreached = this.#unreached().length;
    const { polled, known } = this.#read(result);
    const isUsable = polled.outcome.kind === 'answer';
    // No other group could pass on the verdicts of a member that has no reports.
    const isOlderMember =
      link.kind === 'member' && outcome.kind !== 'report' && !('isUnknownRoute' in outcome);
    verdicts.run({ kind: 'request-ended', member, isUsable: isUsable || isOlderMember });
    if (!isUsable) addresses?.failed(member);
    if (!isOlderMember) this.#record(result, polled);
    // The other groups may know what this one has seen.
    if (this.#unreached().length > unreached) this.pollEarly();
    if (link.kind === 'member') return this.#memberPolled(result, { ...polled, peer: member }, known);
    if (isUsable && this.#throttle.reset(link.group))
      this.#options.log?.info(`monitor ${member} reports the caches that are not in developer_caches`);
    if (isUsable) this.#options.onAnswer({ kind: 'group', name: link.group }, known);
    return isUsable;
  }

  /** Asks for the changes since the member's last report, or for everything that this monitor needs from it. */
  async #fetchReport(link: Link, member: Member, isEarly: boolean): Promise<ReportOutcome> {
    const [{ group }, { name, url }] = [link, member];
    const { verdicts, reports, values, links, addresses } = this.#options;
    const { roster, pace } = verdicts.known;
    const site = isSiteUrl(url) ? siteOfGroup(group) : undefined;
    // A new connection, its TLS handshake and a lost packet cost a round trip each.
    const timeoutMs = pace.longer(this.#timeoutMs) + (site === undefined ? 2 : 3) * roster.roundTripMs;
    const monitor = addresses?.isFollowed(name) ? name : undefined;
    const fetch = (request: Partial<ReportRequest>): Promise<ReportOutcome> =>
      fetchReport(links.client, url, request, { cdn: verdicts.known.config.cdn, site, monitor }, timeoutMs);
    const record = this.#members.getOrInsertComputed(name, (): MemberRecord => ({}));
    // An older monitor logs each request, so it only ever gets this short one.
    const test = record.report || site !== undefined ? null : await fetch({ isWhole: false });
    if (test?.kind === 'failure') return test;
    const relay = this.#relays.choose(group, this.#unreached());
    link.relay = relay;
    const last = record.report;
    const hasNewRelay = relay.some((other) => !last?.relay.includes(other));
    const isWhole = !isEarly || last === undefined || hasNewRelay;
    const nowMs = monotonicNow();
    const source = group === this.#own?.name ? name : group;
    const wantsPaths =
      isWhole && (hasNewRelay || nowMs - (this.#pathsMs.get(source) ?? NEVER) >= PROBE_INTERVAL_MS);
    const runs = this.#knownRuns.of(name);
    const wantedValues = isWhole ? values?.wanted(link) : undefined;
    const wanted = {
      ...(wantedValues && { values: wantedValues }),
      isWhole,
      cursor: last?.cursor ?? 0,
      relay,
      ...(isWhole && { wantsPaths, knownRuns: [...runs.keys()] }),
    };
    const outcome = await fetch(reports.request(group, wanted, last?.cursorOf));
    if (outcome.kind === 'report') {
      const { reached = [], cursor, site: from } = outcome.report;
      this.#relays.record(group, relay, reached);
      if (wantsPaths) this.#pathsMs.set(source, nowMs);
      if (wantedValues) values?.receive(link, url, outcome.report.values, nowMs);
      record.report = { cursor, cursorOf: from?.monitor, relay };
      return isWhole ? { ...outcome, report: this.#knownRuns.restore(name, outcome.report, runs) } : outcome;
    }
    if (outcome.isUnknownRoute) {
      // A proxy may have sent one error page, so only the test decides that a monitor is older.
      record.report = undefined;
      return last ? this.#fetchReport(link, member, isEarly) : { ...outcome, isUnknownRoute: false };
    }
    return outcome;
  }

  /** An internal error fails one poll. It must not stop the later polls of that member. */
  #fault(error: unknown): ReportOutcome {
    this.#options.onFault(error);
    const failure = fetchFailure(new Error(reasonOf(error)), OBSERVATIONS_ROUTE, 'before-headers');
    return { kind: 'failure', failure, isUnknownRoute: false };
  }

  #unreached(): readonly GroupName[] {
    return this.#options.verdicts.known.roster.unreached(monotonicNow());
  }

  #memberPolled(
    { member: name, outcome, durationMs, isRetried }: LinkResult,
    polled: PolledPeer<MonitorName>,
    inReport: Iterable<CacheName>,
  ): boolean {
    const { members, onAnswer } = this.#options;
    if (members === undefined || isRetried) return true;
    const known =
      outcome.kind === 'report'
        ? members.reported(polled, outcome, inReport)
        : members.polled(polled, polled.monotonicMs - durationMs);
    if (known !== null) onAnswer({ kind: 'member', name }, known);
    return known !== null;
  }

  /** Keeps the result for the routes, and for the readiness gate. */
  #record({ link: { group }, member, url, endMs, outcome }: LinkResult, polled: PolledPeer<GroupName>): void {
    const { verdicts, parts } = this.#options;
    const error = polled.outcome.kind === 'error' ? polled.outcome.reason : null;
    // The balancer of a dead site responds with 503 too.
    if (polled.outcome.kind === 'error' && polled.outcome.isStarting && !isSiteUrl(url))
      verdicts.run({ kind: 'starting', group });
    const record = this.#members.getOrInsertComputed(member, (): MemberRecord => ({}));
    const hasChanged = (record.contact?.error === null) !== (error === null);
    const since = sinceAfter(record.contact?.since ?? null, hasChanged, endMs);
    record.contact = { error, since, loss: lossIn(polled.outcome) };
    record.failure = 'isUnknownRoute' in outcome ? outcome : null;
    // One failed member does not make its group unreachable while there is another member to try.
    const hasOther = !verdicts.known.roster.isFailing(group);
    const isPartial = outcome.kind === 'report' && !outcome.isWhole;
    if (!isPartial)
      this.#reportedOlder.set(group, (outcome.kind === 'report' && outcome.report.olderMembers) || []);
    if (!isPartial) this.#noteDefaults(member, polled);
    if (group !== this.#own?.name && (error === null ? !isPartial : !hasOther)) {
      this.states.store(polled);
      if (error !== null)
        this.#logSilence(group, member, outcome.kind === 'failure' ? outcome.failure.text : error, endMs);
      if (this.#unpolled.delete(group)) parts?.gate.update();
    }
  }

  #noteDefaults(member: MonitorName, { outcome, monotonicMs }: PolledPeer<GroupName>): void {
    if (outcome.kind === 'answer' && outcome.answer.isOlder) {
      this.#olderMembers.add(member);
      this.#options.parts?.olderPeers.review(monotonicMs);
    } else this.#olderMembers.delete(member);
  }

  /** Passes a response on to the verdicts. Returns it as a peer's answer, with the caches whose state it knows. */
  #read({ link: { group, kind }, member, url, endMs, durationMs, outcome }: LinkResult): {
    polled: PolledPeer<GroupName>;
    known: Iterable<CacheName>;
  } {
    const { reports, older } = this.#options;
    const times = { endMs, monotonicMs: monotonicNow() };
    if (outcome.kind === 'report') {
      const findings = reports.receive(group, outcome.report, outcome.sentMs, outcome.arrivedMs);
      const answer = answerIn(outcome, findings, kind === 'member');
      return {
        polled: { peer: group, ...times, outcome: { kind: 'answer', answer } },
        known: knownIn(findings),
      };
    }
    const shownUrl = 'isUnknownRoute' in outcome ? new URL(OBSERVATIONS_ROUTE, url).href : url;
    const polled = {
      ...parsePeerPoll(
        kind === 'member' ? member : group,
        shownUrl,
        { ...times, outcome },
        this.#options.links.cdns,
      ),
      peer: group,
    };
    if (polled.outcome.kind === 'error' || kind === 'member') return { polled, known: [] };
    const sentMs = times.monotonicMs - durationMs;
    return { polled, known: older.receiveGroup(group, member, polled.outcome.answer, sentMs) };
  }

  #logSilence(group: GroupName, member: MonitorName, reason: string, nowMs: number): void {
    const { isDeveloperMonitor: isDevelopers = false, log } = this.#options;
    if (!isDevelopers || !this.#throttle.admit(group, `${member} ${reason}`, nowMs)) return;
    log?.warning(
      `monitor ${member} does not report the caches that are not in developer_caches: ${reason}; their last verdicts stay in use; set developer_monitor to a monitor that this machine can reach, or correct the network`,
    );
  }
}
