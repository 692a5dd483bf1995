import type { AssignmentDocument } from '../../common/assignment/document.ts';
import { type CacheName, groupName, type MonitorName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import { Slicer } from '../../common/slicer.ts';
import type { Work } from '../../common/work.ts';
import { type AskedGroup, type GroupAnswer, GroupPoller } from '../poll/group-poller.ts';
import { LineSource } from '../poll/line-source.ts';
import type { PeerPollOptions } from '../poll/peer-loop.ts';
import { monitorUrl } from '../poll/peer-targets.ts';
import type { PollingParameters } from '../poll/polling-parameters.ts';
import { GROUP_STATISTICS, type OtherMonitors } from '../stats/other-monitors.ts';
import { readReportBody } from '../stats/report-document.ts';
import { ReportError, readReportLine } from '../stats/report-lines.ts';
import type { Statistics } from '../stats/statistics.ts';

export interface StatisticsExchangeOptions {
  readonly self: MonitorName;
  readonly userAgent: string;
  readonly statistics: Statistics;
  readonly log: Log;
  readonly isGroupsWord: OtherMonitors['isGroupsWord'];
  readonly groupOf: OtherMonitors['groupOf'];
  /** A fault of this program in taking in an answer. */
  readonly onFault: (error: unknown) => void;
}

/**
 * Largest answer in bytes, packed or unpacked: each delivery service of each cache takes 150.
 * `max_body_bytes` is for answers of caches.
 */
const LARGEST_ANSWER = 256 * 2 ** 20;

/** At most this many groups are named in a log line. */
const NAMED = 10;

/**
 * Exchanges statistics in a CDN that several groups of monitors poll. Asks the others what their caches send,
 * and fetches details that only they have when a request needs them. docs/distributed.md.
 */
export class StatisticsExchange implements OtherMonitors {
  readonly #options: StatisticsExchangeOptions;
  readonly #poller: GroupPoller;
  readonly #source: LineSource;
  readonly #slicer = new Slicer();
  /** Monitor → its last problem: each is logged once, until it is over. */
  readonly #told = new Map<string, string>();
  /** Groups, and members, that were asked at least once, even without success. */
  readonly #asked = new Set<string>();
  /** Groups whose last answer is still being read. */
  readonly #reading = new Set<string>();
  #groups: readonly AskedGroup[] = [];
  #document: AssignmentDocument | null = null;
  #timeoutMs = 1000;
  #staleMs = Number.POSITIVE_INFINITY;

  constructor(options: StatisticsExchangeOptions) {
    this.#options = options;
    const { self, userAgent } = options;
    this.#poller = new GroupPoller({
      userAgent,
      seed: `${self} statistics`,
      onAnswer: (answer) => void this.#take(answer).catch(options.onFault),
    });
    this.#source = new LineSource({ userAgent, timeoutMs: () => this.#timeoutMs });
  }

  /** Asks the monitors of this assignment from now on. */
  ask(document: AssignmentDocument, manner: PeerPollOptions, { statIntervalMs }: PollingParameters): void {
    this.#document = document;
    this.#timeoutMs = manner.timeoutMs;
    // How long statistics may take from a poll by another group to this monitor, if one answer is lost.
    this.#staleMs = 2 * (2 * manner.intervalMs + statIntervalMs) + manner.timeoutMs;
    this.#groups = askedBy(document, this.#options.self);
    this.#poller.apply(this.#groups, { ...manner, maxBodyBytes: LARGEST_ANSWER });
  }

  /**
   * Which groups were not asked yet, for the gate: until then, sums are not those of the whole CDN. null: all
   * were asked.
   */
  unasked(): string | null {
    const names = this.#groups
      .filter(({ name, members }) => members.length > 0 && !this.#asked.has(name))
      .map(({ name }) => name);
    return names.length === 0
      ? null
      : `statistics of other monitors not requested yet: ${names.slice(0, NAMED).join(', ')}`;
  }

  async stop(): Promise<void> {
    this.#poller.stop();
    await this.#source.close();
  }

  isGroupsWord(cache: CacheName): boolean {
    return this.#options.isGroupsWord(cache);
  }

  groupOf(cache: CacheName): string {
    return this.#options.groupOf(cache);
  }

  urlOf(monitor: MonitorName): string | null {
    for (const { members } of this.#document?.groups ?? []) {
      const member = members.find(({ name }) => name === monitor);
      if (member !== undefined) return monitorUrl(member.host, member.port);
    }
    return null;
  }

  lines(url: string, signal: AbortSignal): AsyncIterable<string> {
    return this.#source.lines(url, signal);
  }

  onFailure(message: string): void {
    this.#options.log.warning(message);
  }

  async #take({ group, member, url, endMs, outcome, isGroupSilent }: GroupAnswer): Promise<void> {
    const heardMs = monotonicNow();
    this.#options.statistics.expire(heardMs - this.#staleMs, endMs);
    if (outcome.kind === 'failure') {
      if (isGroupSilent) this.#asked.add(group);
      this.#tell(member, `cannot get its statistics from ${url}: ${outcome.failure.text}`);
      return;
    }
    // To save memory, read one answer at a time: the next one has the same, only newer.
    if (this.#reading.has(group)) return;
    this.#reading.add(group);
    try {
      await this.#slicer.run(this.#read(outcome.body, heardMs));
      this.#told.delete(member);
    } catch (error) {
      if (!(error instanceof ReportError)) throw error;
      this.#tell(member, `its statistics from ${url} are not used: ${error.message}`);
    } finally {
      this.#reading.delete(group);
      this.#asked.add(group);
    }
  }

  /** @throws ReportError if something cannot be used; the lines before it are taken in */
  *#read(body: Buffer, heardMs: number): Work {
    const { head, lines } = readReportBody(body);
    const cdn = this.#document?.cdn;
    if (cdn !== undefined && head.cdn !== cdn)
      throw new ReportError(`they are of CDN "${head.cdn}", this monitor is in CDN "${cdn}"`);
    for (const line of lines) {
      this.#options.statistics.receive(readReportLine(line, head.nowMs, heardMs), Date.now());
      yield;
    }
  }

  #tell(member: string, problem: string): void {
    if (this.#told.get(member) === problem) return;
    this.#told.set(member, problem);
    this.#options.log.warning(
      `monitor ${member}: ${problem}; its last statistics are used until they are too old`,
    );
  }
}

/**
 * Which monitors to ask: one member of each other group, in turn, for all that its group knows. If the own
 * group shares out its caches, also each of its other members, for what that member polls.
 */
function askedBy({ group, groups, redundancy }: AssignmentDocument, self: MonitorName): AskedGroup[] {
  const asked: AskedGroup[] = [];
  for (const { name, members } of groups) {
    const isOwn = name === group;
    const targets = members.flatMap((member) => {
      const base = member.name === self ? null : monitorUrl(member.host, member.port);
      return base === null
        ? []
        : [{ name: member.name, url: `${base}${GROUP_STATISTICS}${isOwn ? '' : '?local'}` }];
    });
    if (!isOwn) asked.push({ name, members: targets });
    else if (redundancy !== 'All') {
      for (const target of targets)
        asked.push({ name: groupName(`member ${target.name}`), members: [target] });
    }
  }
  return asked;
}
