import { type CacheName, type GroupName, groupName } from '../../../common/ids.ts';
import type { CacheStates } from '../../health/cache-states.ts';
import { clockShiftMs } from '../../peers/clock-shift.ts';
import type { CombinedStates } from '../../peers/combined-states.ts';
import { readStays } from '../../peers/minimum-state.ts';
import type { MovedCaches } from '../../peers/moved-caches.ts';
import type { PeerStates } from '../../peers/peer-states.ts';
import type { OlderMonitors } from '../compat/older-monitors.ts';
import type { ValuesExchange } from '../values/values-exchange.ts';
import type { Verdicts } from '../verdicts/knowledge.ts';
import { byName } from '../verdicts/messages.ts';
import type { MonitorId, Observer } from '../verdicts/roster-rows.ts';
import { NEVER, newsMs, shownPathsMs } from '../verdicts/timing.ts';
import { NO_CONFIG } from '../verdicts/verdicts-config.ts';
import { NewestStatuses } from './newest-statuses.ts';
import { OtherSites } from './other-sites.ts';
import { RemoteClock } from './remote-clock.ts';
import type { Report, ReportCauses, ReportRequest } from './report-format.ts';
import { type GroupFinding, ReceivedReport } from './report-reader.ts';
import { ReportWriter } from './report-writer.ts';
import { type Sender, Senders } from './senders.ts';

export interface ReportExchangeOptions {
  /** A random text, as in `Senders`. */
  readonly key: string;
  readonly verdicts: Verdicts;
  readonly older: Pick<OlderMonitors, 'reader'>;
  readonly states: Pick<CacheStates, 'adoptHoldsOf' | 'lastPollMs' | 'polledLocally'>;
  readonly combined: Pick<CombinedStates, 'stays' | 'reviewMinimums'>;
  readonly moved: MovedCaches;
  readonly values?: Pick<ValuesExchange, 'write'>;
  /** Returns the groups that do not respond to this monitor, or null until it has asked them. */
  readonly unreachedGroups?: () => readonly GroupName[] | null;
  /** The other members of this monitor's group. */
  readonly members?: Pick<PeerStates<string>, 'older'>;
  /** Called when another monitor's newer snapshot changes the status of a cache. */
  readonly onStatuses: (from: GroupName) => void;
}

/** The adapter for current monitors. It writes requests for reports, answers such requests, and takes the answers. */
export class ReportExchange {
  readonly statuses = new NewestStatuses();
  readonly senders: Senders;
  readonly sites: OtherSites;
  readonly #options: ReportExchangeOptions;
  readonly #clocks = new WeakMap<MonitorId, RemoteClock>();
  #causes: ReportCauses | null = null;

  constructor(options: ReportExchangeOptions) {
    this.#options = options;
    this.senders = new Senders(options.key);
    this.sites = new OtherSites(options.verdicts.known);
  }

  shareCauses(causes: ReportCauses): void {
    this.#causes = causes;
  }

  /** Returns the groups that do not respond to a monitor, or null if that is unknown. Only the web UI shows them. */
  unreachedBy(monitor: Observer): readonly string[] | null {
    const { self, config } = this.#options.verdicts.known;
    const { groups, heardMs } = monitor.unreached;
    if (monitor === self) return this.#options.unreachedGroups?.() ?? null;
    return monitor.heardMs - heardMs < shownPathsMs(config) ? groups : null;
  }

  /** Starts a request for the report of a monitor of `group`. */
  request(
    group: GroupName,
    wanted: Pick<ReportRequest, 'isWhole' | 'cursor' | 'relay' | 'wantsPaths' | 'knownRuns' | 'values'>,
    cursorOf = '',
  ): ReportRequest {
    const { verdicts } = this.#options;
    verdicts.run({ kind: 'asking', group });
    const { self, caches } = verdicts.known;
    const request = {
      ...wanted,
      group: self.group,
      monitor: self.name,
      key: this.senders.key,
      layout: caches.layout.hash,
      endpoints: caches.layout.endpoints,
      ...(verdicts.known.awaitsDeputies && { hasNews: true }),
      ...(verdicts.isUnsure && { wantsAnswers: true }),
      ...this.statuses.dates,
    };
    return this.sites.requestOut(group, request, cursorOf);
  }

  /** Takes another monitor's request, and returns its report. Returns null until there is a config. */
  answer(received: ReportRequest, sender?: Sender): Report | null {
    const { verdicts, combined, moved } = this.#options;
    const { self, roster, uplink, network, config } = verdicts.known;
    if (config === NO_CONFIG) return null;
    const request = this.sites.requestIn(received, self);
    const { relay, hasNews } = request;
    const group = groupName(request.group);
    verdicts.run({ kind: 'asked', group, relay, hasNews });
    const { nowMs, wallMs } = verdicts.known;
    if (this.senders.isGenuine(request, sender)) verdicts.run({ kind: 'group-asked', group, timeMs: nowMs });
    const cursor = Math.max(request.cursor, nowMs - newsMs(config));
    const stays = combined.stays(wallMs);
    const reached = request.site ? [] : relay.filter((one) => roster.reaches(groupName(one)));
    const askedBy = request.site ? [] : roster.requestAges(group === self.group);
    const isShared = !uplink.isBeyond(group);
    const olderMembers = request.isWhole && group !== self.group ? (this.#options.members?.older ?? []) : [];
    const groups = this.sites.groupsFor(request);
    // The members of a group ask each other, so each speaks only for itself.
    const values = this.#options.values?.write(
      request,
      new Set(group === self.group ? groups : [self.group, ...groups]),
    );
    const writer = new ReportWriter(verdicts.known, { ...request, cursor, relay: groups });
    const report = {
      version: 1,
      cdn: config.cdn,
      snapshotId: moved.snapshotId,
      endpoints: verdicts.known.caches.layout.endpoints,
      ...writer.write(),
      ...(request.isWhole && { unreached: writer.monitors.map((one) => this.unreachedBy(one)) }),
      ...(request.isWhole && { keyHash: this.senders.keyHash, uplink: uplink.own, hasDefaults: true }),
      ...(isShared &&
        network.beyondMs > NEVER && { beyondAgeMs: Math.max(0, Math.round(nowMs - network.beyondMs)) }),
      ...(olderMembers.length > 0 && { olderMembers }),
      ...(askedBy.length > 0 && { askedBy }),
      ...(group === self.group && this.#forMembers()),
      ...(values && { values }),
      ...(reached.length === 0 ? {} : { reached }),
      ...this.statuses.newsFor(request, wallMs),
      ...(stays.length === 0 ? {} : { stays }),
    } as const;
    const withCauses = this.#causes?.addToReport(report, request, wallMs) ?? report;
    return this.sites.reportOut(withCauses, request, self);
  }

  /**
   * Takes the report of a monitor of `group`.
   *
   * @returns a function that lists the caches that the group polls
   */
  receive(
    group: GroupName,
    received: Report,
    sentMs: number,
    arrivedMs: number,
  ): () => ReadonlyMap<CacheName, GroupFinding> {
    const { verdicts, older, states, combined, moved, onStatuses } = this.#options;
    const { known } = verdicts;
    const report = this.sites.receive(group, received, sentMs);
    for (const [asker, ageMs] of report.askedBy ?? [])
      verdicts.run({ kind: 'group-asked', group: groupName(asker), timeMs: sentMs - ageMs });
    verdicts.run({ kind: 'responded', group, sentMs, arrivedMs, uplink: report.uplink });

    const { nowMs, wallMs } = known;
    this.#causes?.readReport(report, group, wallMs - Math.round(nowMs - arrivedMs), arrivedMs - sentMs);
    const shiftMs = clockShiftMs(report.timeMs, wallMs - Math.round(nowMs - arrivedMs));
    if (this.statuses.offer(report, wallMs, group)) onStatuses(group);
    if (report.stays !== undefined) combined.reviewMinimums(wallMs, readStays(report.stays, shiftMs));

    const [senderGroup = group, name = ''] = report.monitors[0] ?? [];
    this.senders.reported(name, report.keyHash);
    const sender = { group: groupName(senderGroup), name, sharesPaths: true };
    const clock = this.#clocks.get(known.roster.find(sender) ?? sender) ?? new RemoteClock();
    const writtenMs = clock.date(report.cursor, sentMs, arrivedMs);
    const reader = new ReceivedReport(known, report, writtenMs, shiftMs);
    if (report.beyondAgeMs !== undefined)
      verdicts.run({ kind: 'uplink-worked', group, timeMs: writtenMs - report.beyondAgeMs });
    verdicts.run({ kind: 'monitors', news: reader.news });
    this.#clocks.set(known.roster.find(sender) ?? sender, clock);

    const { rows, summaries } = reader.read(moved);
    const polled = reader.polledIn({ rows, summaries });
    for (const { caches, observation } of rows)
      if (observation.result === 'unhealthy')
        states.adoptHoldsOf(caches.map((cache) => [cache.name, observation.verdict]));
    verdicts.run({
      kind: 'reported',
      observations: rows.flatMap((row) => older.reader.readRow(row)).map(byName),
      summaries,
    });
    return polled;
  }

  /** Returns what shows whether this monitor can poll its share. */
  #forMembers(): Pick<Report, 'isCutOff' | 'lastPollMs'> {
    const { states, verdicts } = this.#options;
    const { network, nowMs } = verdicts.known;
    return {
      ...(network.cutOffReason(nowMs) !== null && { isCutOff: true }),
      ...(states.polledLocally.length > 0 &&
        states.lastPollMs > 0 && { lastPollMs: Math.trunc(states.lastPollMs) }),
    };
  }
}
