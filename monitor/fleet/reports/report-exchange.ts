import { type GroupName, groupName } from '../../../common/ids.ts';
import { readStays } from '../../peers/minimum-state.ts';
import type { CheckRequests } from '../verdicts/check-requests.ts';
import { NEVER, type Observer } from '../verdicts/observation.ts';
import type { Address } from '../verdicts/observed-cache.ts';
import type { OwnNetwork } from '../verdicts/own-network.ts';
import { newsMs } from '../verdicts/timing.ts';
import type { CdnVerdictsOptions, VerdictsConfig } from '../verdicts/verdicts-config.ts';
import type { NewestStatuses } from './newest-statuses.ts';
import type { OtherSites } from './other-sites.ts';
import { RemoteClock } from './remote-clock.ts';
import type { Report, ReportCauses, ReportRequest } from './report-format.ts';
import { type Knowledge, type MergedReport, mergeReport } from './report-reader.ts';
import { ReportWriter } from './report-writer.ts';

export interface ReportExchangeOptions
  extends Pick<
    CdnVerdictsOptions,
    'now' | 'stretch' | 'wallNow' | 'minimums' | 'pollMonitors' | 'notifyPeers' | 'onStatuses' | 'snapshots'
  > {
  readonly config: () => VerdictsConfig | null;
  /** Brings what this monitor knows of itself up to this time. */
  readonly knowledge: (nowMs: number) => Knowledge;
  /** As in `OwnPolls`. */
  readonly isUnsure: () => boolean;
  readonly network: OwnNetwork;
  readonly statuses: NewestStatuses;
  readonly sites: OtherSites;
  readonly requests: CheckRequests;
}

/** An early report normally arrives within this time, plus a round trip. */
const REPORT_DELAY_MS = 400;

/** News of a monitor normally arrives once per peer interval, or twice as rarely if it is passed on. */
const MAX_GAP_INTERVALS = 2.5;

/** The same news seems a little younger or older over another route. */
const SAME_NEWS_MS = 100;

/** Asks for reports, answers such requests, and takes the answers. It does no I/O. */
export class ReportExchange {
  readonly #options: ReportExchangeOptions;
  /** The time until which another monitor relies on this one for news of each third group. */
  readonly #relayedUntilMs = new Map<string, number>();
  /** The latest news of each monitor, and the end of the last gap in its news. */
  readonly #news = new WeakMap<Observer, Record<'heardMs' | 'arrivedMs' | 'returnedMs', number>>();
  readonly #clocks = new WeakMap<Observer, RemoteClock>();
  #causes: ReportCauses | null = null;

  constructor(options: ReportExchangeOptions) {
    this.#options = options;
  }

  shareCauses(causes: ReportCauses): void {
    this.#causes = causes;
  }

  /** Returns the request for the report of a monitor of `group`. */
  request(
    group: GroupName,
    wanted: Pick<ReportRequest, 'isWhole' | 'cursor' | 'relay' | 'wantsPaths'>,
    cursorOf = '',
  ): ReportRequest {
    const { now, config, knowledge, network, requests, statuses, sites } = this.#options;
    const nowMs = now();
    const { self, caches } = knowledge(nowMs);
    const receiver = {
      groups: [group, ...wanted.relay],
      isDeaf: network.isDeaf(group, nowMs, this.#options.stretch()),
      toldMs: network.lastAnsweredMs(group),
    };
    const checks = requests.toSend(receiver, 2 * (config()?.peerIntervalMs ?? 0), nowMs);
    const asking = { group: self.group, monitor: self.name, layout: caches.layout.hash };
    const proof = this.#options.isUnsure() && { wantsAnswers: true };
    return sites.requestOut(group, { ...wanted, ...asking, ...proof, ...statuses.dates, checks }, cursorOf);
  }

  /** Answers another monitor's request. Returns null until there is a config. */
  report(received: ReportRequest): Report | null {
    const { now, wallNow, network, statuses, sites, minimums } = this.#options;
    const config = this.#options.config();
    if (config === null) return null;
    const [nowMs, wallMs] = [now(), wallNow()];
    const knowledge = this.#options.knowledge(nowMs);
    const request = sites.requestIn(received, knowledge.self);
    this.#noteRequest(request, knowledge, config, nowMs);
    const cursor = Math.max(request.cursor, nowMs - newsMs(config));
    const wanted = { ...request, cursor, relay: sites.groupsFor(request) };
    const rows = new ReportWriter(knowledge, wanted, {
      nowMs,
      wallMs,
      intervalMs: config.intervalMs,
    }).write();
    const stays = minimums.stays(wallMs);
    const reached = request.site ? [] : request.relay.filter((one) => network.reaches(groupName(one), nowMs));
    const report = {
      version: 1,
      cdn: config.cdn,
      snapshotId: this.#options.snapshots?.id,
      ...rows,
      ...(reached.length === 0 ? {} : { reached }),
      ...statuses.newsFor(request, wallMs),
      ...(stays.length === 0 ? {} : { stays }),
    } as const;
    const withCauses = this.#causes?.addToReport(report, request, wallMs) ?? report;
    return sites.reportOut(withCauses, request, knowledge.self, nowMs);
  }

  /**
   * Takes the report of a monitor of `group`.
   *
   * @returns the caches that the group polls
   */
  receive(group: GroupName, received: Report, sentMs: number, arrivedMs: number): MergedReport['polled'] {
    const { now, wallNow, config, knowledge, network, statuses, sites, minimums, onStatuses, notifyPeers } =
      this.#options;
    const own = config()?.group;
    const report = sites.reportIn(group, received, sentMs);
    if (group !== own) network.groupResponded(group, sentMs, arrivedMs);
    this.#causes?.readReport(report, group, wallNow() - Math.round(now() - arrivedMs), arrivedMs - sentMs);
    if (statuses.offer(report, wallNow(), group)) onStatuses(group);
    const nowMs = now();
    if (report.stays !== undefined) minimums.reviewMinimums(wallNow(), readStays(report.stays));
    const known = knowledge(nowMs);
    const [senderGroup = group, name = ''] = report.monitors[0] ?? [];
    const sender = known.observers.get(groupName(senderGroup), name);
    const clock = this.#clocks.get(sender) ?? new RemoteClock();
    this.#clocks.set(sender, clock);
    const writtenMs = clock.date(report.cursor, sentMs, arrivedMs);
    const nameHere = this.#options.snapshots?.namesOf(name, report.snapshotId) ?? null;
    const { monitors, polled, changed } = mergeReport(known, report, writtenMs, nowMs, nameHere);
    for (const monitor of monitors) {
      network.cachesReached(monitor.respondedMs, nowMs);
      if (monitor.group !== own && this.#wasInReach(monitor, nowMs))
        network.cacheRespondedElsewhere(monitor.group, monitor.respondedMs);
    }
    if ([...changed].some((one) => this.#reportsOn(one, nowMs))) notifyPeers();
    return polled;
  }

  /** Notes that a member of a group has no report, because it has no snapshot or no assignment yet. */
  groupIsStarting(group: GroupName): void {
    const nowMs = this.#options.now();
    this.#options.knowledge(nowMs).observers.noteStarting(group, nowMs);
  }

  /** Announces these changes of paths if other monitors may be waiting for them. */
  announcePaths(changes: ReadonlyMap<string, ReadonlySet<Observer>>, nowMs: number): void {
    const { knowledge, notifyPeers } = this.#options;
    const isNews = (address: Address): boolean =>
      address.isWaiting(nowMs) &&
      [...(changes.get(address.path) ?? [])].some(({ group }) => this.#reportsOn(group, nowMs));
    if (changes.size > 0 && [...knowledge(nowMs).caches.doubts].some(isNews)) notifyPeers();
  }

  #noteRequest(
    { group: name, relay, checks }: ReportRequest,
    { observers }: Knowledge,
    config: VerdictsConfig,
    nowMs: number,
  ): void {
    const { network, requests, pollMonitors } = this.#options;
    const group = groupName(name);
    const lifetimeMs = 2 * config.peerIntervalMs;
    if (group !== config.group && observers.knowsGroup(group)) network.groupAsked(group, nowMs);
    for (const one of relay)
      if (observers.knowsGroup(one)) this.#relayedUntilMs.set(one, nowMs + 2 * lifetimeMs);
    const delayMs = network.hearsNoGroup(nowMs) ? 0 : REPORT_DELAY_MS + network.roundTripTo(group);
    if (requests.receive(checks, delayMs, lifetimeMs, nowMs)) pollMonitors(new Set([group]));
  }

  /**
   * Notes the news of a monitor. Returns false if its last response from a cache came while no news of it arrived,
   * because such a response says nothing about this monitor's network.
   */
  #wasInReach(monitor: Observer, nowMs: number): boolean {
    const { heardMs, respondedMs } = monitor;
    const before = this.#news.get(monitor) ?? { heardMs: NEVER, arrivedMs: NEVER, returnedMs: NEVER };
    const hadGap =
      nowMs - before.arrivedMs > MAX_GAP_INTERVALS * (this.#options.config()?.peerIntervalMs ?? 0);
    const isNews = heardMs > before.heardMs + SAME_NEWS_MS;
    const news = isNews
      ? { heardMs, arrivedMs: nowMs, returnedMs: hadGap ? nowMs : before.returnedMs }
      : before;
    this.#news.set(monitor, news);
    return respondedMs >= news.returnedMs - this.#options.network.roundTripMs;
  }

  /** Another site may ask this monitor for the news of any group here. */
  #reportsOn(group: string, nowMs: number): boolean {
    const config = this.#options.config();
    const local: readonly unknown[] = config?.sites?.localGroups ?? [config?.group];
    return local.includes(group) || nowMs < (this.#relayedUntilMs.get(group) ?? NEVER);
  }
}
