import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import { requestProblem } from '../../../common/http/connections.ts';
import { type CachegroupName, type CacheName, type MonitorName, monitorName } from '../../../common/ids.ts';
import type { Log } from '../../../common/log.ts';
import { keepOnly } from '../../../common/maps.ts';
import { isSiteUrl } from '../../../common/sites/site-names.ts';
import { Slicer } from '../../../common/slicer.ts';
import { monotonicNow } from '../../../common/time.ts';
import { oneStep } from '../../../common/work.ts';
import { STATISTICS_ROUTE } from '../../api/paths.ts';
import { Unreadable } from '../../parse/unreadable.ts';
import type { PollingParameters } from '../../poll/polling-parameters.ts';
import type { CacheReport } from '../../stats/received-reports.ts';
import type { Statistics } from '../../stats/statistics.ts';
import type { Link, Links, Member } from '../links/links.ts';
import type { Topic } from '../peering/link-poller.ts';
import type { PeerPollOptions } from '../peering/peer-connection.ts';
import type { ObservedCaches } from '../verdicts/observed-caches.ts';
import { type OtherMonitors, ReportReader } from './statistics-format.ts';

/** What the polls of all monitors show. */
export interface CacheNews
  extends Pick<ObservedCaches, 'polledBy' | 'restsOnAnswer' | 'hasDiedUnpolled' | 'reliesOnOthers'> {
  get(cache: CacheName): { readonly cachegroup: CachegroupName } | undefined;
}

export interface StatisticsExchangeOptions {
  readonly links: Links;
  readonly statistics: Statistics;
  readonly observed: CacheNews;
  readonly log: Log;
  readonly mode: {
    /** The time after which another group takes over from a silent one. */
    readonly failoverMs: number;
    isMonitoredByGroup(cache: CacheName): boolean;
    groupOf(cache: CacheName): string | null;
  };
}

/** Asks a member for its whole group. Monitors that do not know `sums` send one report per cache. */
const OF_GROUP = '?local&sums';

/** More cachegroups would not fit into the request line that proxies allow. */
const MAX_RELAYED = 200;

/** The size limit of an answer after decompression. Each delivery service of a line takes 150 bytes. */
const MAX_ANSWER_BYTES = 256 * 2 ** 20;

/** Other groups with larger answers are polled once per stat interval, which is how often their values change. */
const LARGE_ANSWER_BYTES = 2 ** 18;

/** A transfer fails after this long without data. At 400 ms, TCP needs 9 s to resend a packet four times. */
const MAX_SILENCE_MS = 15_000;
const MAX_TRANSFER_MS = 900_000;

/** The longest wait for a silent monitor in a client's request, or at startup. Traffic Ops gives up after 10 s. */
const MAX_WAIT_MS = 5000;

/** A polled group, or a polled member of the own group. Times are on the monotonic clock. */
interface Source {
  /** The running transfers that have delivered data. */
  readonly transfers: Set<{ readonly startMs: number; dataMs: number }>;
  /** The time from the start of the last complete transfer to the earliest start of the next one. */
  periodMs: number;
  nextMs: number;
  /** The last of the members that were due. */
  lastMember: Member | undefined;
}

/** At most this many groups are named in a log line. */
const MAX_NAMES = 10;

/**
 * Exchanges statistics between groups. It polls the others for the traffic of their caches, and fetches
 * details from them when a request needs these. See docs/internals/distributed-mode.md.
 */
export class StatisticsExchange implements OtherMonitors, Topic {
  readonly #options: StatisticsExchangeOptions;
  #sources = new Map<Link, Source>();
  readonly #slicer = new Slicer();
  /** The current problem of each monitor, so that it is logged only once. */
  readonly #problems = new Map<string, string>();
  /** The time until which the readiness gate waits for each source, from its first poll on. */
  readonly #awaitedMs = new Map<string, number>();
  #document: AssignmentDocument | null = null;
  #polls = { intervalMs: 0, timeoutMs: 0, keepAlive: false };
  #statIntervalMs = 0;
  #isOn = false;

  constructor(options: StatisticsExchangeOptions) {
    this.#options = options;
  }

  /** False while this monitor has no stat polls. It then asks nobody for statistics. */
  get isOn(): boolean {
    return this.#isOn;
  }

  /** Polls the current links from now on. */
  apply(
    document: AssignmentDocument,
    options: PeerPollOptions,
    { statIntervalMs }: PollingParameters,
    isOn = true,
  ): void {
    this.#isOn = isOn;
    this.#document = document;
    this.#polls = options;
    this.#statIntervalMs = statIntervalMs;
    const targets = this.#options.links.all;
    keepOnly(this.#awaitedMs, new Set(targets.map(({ name }) => name)));
    keepOnly(
      this.#problems,
      new Set<string>(targets.flatMap(({ members }) => members.map(({ name }) => name))),
    );
    for (const target of targets) if (this.#isStandby(target)) this.#awaitedMs.set(target.name, 0);
    const fresh = (): Source => ({ transfers: new Set(), periodMs: 0, nextMs: 0, lastMember: undefined });
    this.#sources = new Map(isOn ? targets.map((link) => [link, this.#sources.get(link) ?? fresh()]) : []);
  }

  /**
   * Names the groups that have not been polled yet, or returns null. The readiness gate waits for them,
   * because the sums would not cover the whole CDN.
   */
  waitingReason(): string | null {
    const nowMs = monotonicNow();
    const names = Array.from(this.#sources.keys(), ({ name }) => name).filter(
      (name) => nowMs <= (this.#awaitedMs.get(name) ?? nowMs),
    );
    return names.length === 0
      ? null
      : `statistics of other monitors not requested yet: ${names.slice(0, MAX_NAMES).join(', ')}`;
  }

  hasGroupVerdict(cache: CacheName): boolean {
    return this.#options.mode.isMonitoredByGroup(cache);
  }

  groupOf(cache: CacheName): string {
    return this.#options.mode.groupOf(cache) ?? 'unknown';
  }

  cachegroupOf(cache: CacheName): string | undefined {
    return this.#options.observed.get(cache)?.cachegroup;
  }

  urlOf(monitor: MonitorName): string | null {
    return this.#options.links.urlOf(monitor);
  }

  lines(url: string, signal: AbortSignal): AsyncIterable<string> {
    return this.#options.links.client.lines(url, signal, { timeoutMs: MAX_WAIT_MS, isForClient: true });
  }

  onFailure(message: string): void {
    this.#options.log.warning(message);
  }

  due(link: Link): readonly Member[] {
    const source = this.#sources.get(link);
    if (source === undefined) return [];
    const [{ timeoutMs }, nowMs] = [this.#polls, monotonicNow()];
    this.#expire(nowMs - 2 * this.#renewalMs - timeoutMs, nowMs);
    if (this.#isStandby(link) && !this.#options.observed.reliesOnOthers(link.group)) return [];
    this.#awaitedMs.getOrInsert(link.name, nowMs + MAX_WAIT_MS);
    // A second transfer would slow down the first. One that has stalled goes on beside it.
    const isBusy = [...source.transfers].some(({ dataMs }) => nowMs - dataMs < timeoutMs);
    if (isBusy || nowMs < source.nextMs) return [];
    const { answering, inTurn } = link;
    // Statistics may get through where verdicts do not, so a group that fails is still tried.
    const members = answering.length > 0 ? answering : inTurn.slice(0, 1);
    source.lastMember = members.at(-1);
    return members;
  }

  async ask(link: Link, member: Member, closed: AbortSignal): Promise<boolean> {
    const [source, { name }] = [this.#sources.get(link), member];
    if (source === undefined) return true;
    const url = `${member.url}${STATISTICS_ROUTE}${link.kind === 'member' ? '' : OF_GROUP}`;
    try {
      await this.#transfer(link, source, url, closed, !this.#problems.has(name));
      this.#problems.delete(name);
    } catch (error) {
      if (closed.aborted) return true;
      const problem =
        error instanceof Unreadable
          ? `its statistics from ${url} are not used: ${error.message}`
          : `cannot get its statistics from ${url}: ${requestProblem(error)}`;
      this.#logProblem(name, problem);
      if (member !== source.lastMember) return false;
    }
    this.#awaitedMs.set(link.name, 0);
    return true;
  }

  /** A member that polls the same caches as this monitor is needed only after a lost path, or in a handover. */
  #isStandby({ kind }: Link): boolean {
    return kind === 'member' && this.#document?.redundancy === 'All';
  }

  /** Statistics take up to this long from another group's poll to this monitor, if transfers are fast. */
  get #renewalMs(): number {
    return 2 * this.#polls.intervalMs + this.#statIntervalMs;
  }

  /** The reports of a slow source last longer: by its last transfer, and by the one that is running. */
  #expire(beforeMs: number, nowMs: number): void {
    const delays = new Map<MonitorName, number>();
    for (const [target, { periodMs, transfers }] of this.#sources) {
      const runningMs = Math.max(0, ...[...transfers].map(({ startMs }) => nowMs - startMs));
      for (const { name } of target.members) delays.set(name, periodMs + runningMs);
    }
    const { statistics, observed, mode } = this.#options;
    statistics.expire(beforeMs, Date.now(), ({ cache, from }) => {
      // The clients of a dead cache move to others, and must not count twice.
      if (observed.hasDiedUnpolled(cache)) return Number.NEGATIVE_INFINITY;
      // A living one keeps its traffic until a stand-in measures it.
      return (delays.get(from) ?? 0) + (observed.restsOnAnswer(cache) ? mode.failoverMs : 0);
    });
  }

  /**
   * Records an answer while it arrives. If it fails, the lines so far are kept.
   *
   * @param isTrusted false closes the connection afterwards, because it may lead to the wrong server
   */
  async #transfer(
    link: Link,
    source: Source,
    url: string,
    closed: AbortSignal,
    isTrusted: boolean,
  ): Promise<void> {
    const { statistics, observed, links } = this.#options;
    const [options, { transfers }] = [this.#polls, source];
    const transfer = { startMs: monotonicNow(), dataMs: 0 };
    let bytes = 0;
    let receivedMs = 0;
    const onChunk = (length: number): void => {
      transfer.dataMs = monotonicNow();
      transfers.add(transfer);
      receivedMs ||= transfer.dataMs;
      bytes += length;
      if (bytes > MAX_ANSWER_BYTES) throw new Unreadable(`they have more than ${MAX_ANSWER_BYTES} bytes`);
      if (transfer.dataMs - transfer.startMs > MAX_TRANSFER_MS)
        throw new Error(`no complete answer within ${MAX_TRANSFER_MS} ms`);
    };
    const reader = new ReportReader(this.#document?.cdn);
    // The monitors of another site have no address of their own, and their names may be in use here.
    const site = isSiteUrl(url) ? monitorName(new URL(url).origin) : null;
    const named = (report: CacheReport): CacheReport => (site === null ? report : { ...report, from: site });
    const record = (line: string): void => {
      const entry = reader.read(line, receivedMs);
      if (entry === null || !this.#isOn) return;
      // An older monitor reports its failed polls even if it has only lost its path, or never had one.
      const isLost = ({ cache, isReporting }: CacheReport): boolean =>
        !isReporting && observed.restsOnAnswer(cache) && statistics.report(cache) !== null;
      if ('sum' in entry ? entry.reports.every(isLost) : isLost(entry)) return;
      const dueMs = receivedMs - this.#renewalMs;
      if ('sum' in entry)
        statistics.receiveSum({ ...entry, reports: entry.reports.map(named) }, dueMs, Date.now());
      else statistics.receive(named(entry), Date.now());
    };
    const lines = links.client.lines(url + this.#relayQuery(link), closed, {
      timeoutMs: MAX_SILENCE_MS,
      keepAlive: options.keepAlive && isTrusted,
      onChunk,
    });
    try {
      for await (const line of lines) await this.#slicer.run(oneStep(() => record(line)));
    } finally {
      transfers.delete(transfer);
    }
    reader.end();
    // Polls start at ticks, so half an interval less selects the nearest one.
    const isPaced = bytes > LARGE_ANSWER_BYTES && url.endsWith(OF_GROUP);
    const pauseMs = isPaced ? this.#statIntervalMs - options.intervalMs / 2 : 0;
    source.periodMs = Math.max(pauseMs, monotonicNow() - transfer.startMs);
    source.nextMs = transfer.startMs + pauseMs;
  }

  /** Asks for the cachegroups of the groups whose reports a link passes on. Normally it is empty. */
  #relayQuery({ kind, relay }: Link): string {
    const groups = kind === 'member' ? [] : relay.filter((group) => group !== this.#document?.group);
    const cachegroups = groups.length === 0 ? [] : this.#options.observed.polledBy(groups);
    return cachegroups.length === 0
      ? ''
      : `&relay=${encodeURIComponent(cachegroups.slice(0, MAX_RELAYED).join())}`;
  }

  #logProblem(member: string, problem: string): void {
    if (this.#problems.get(member) === problem) return;
    this.#problems.set(member, problem);
    this.#options.log.warning(
      `monitor ${member}: ${problem}; its last statistics are used until they are too old`,
    );
  }
}
