import { isDeepStrictEqual } from 'node:util';
import type { Mutable } from '../../common/mutable.ts';
import type { Threshold } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { Sample } from '../parse/sample.ts';
import { ErrorWindow, type ResponseCounts, responseCounts } from './error-window.ts';
import { LastValues, REMEMBERED_POLLS } from './last-values.ts';
import { isSameMachine, type MonitoredCache } from './monitored-cache.ts';
import { FAILED, PASSED } from './overload.ts';
import type { ParsedPoll, PollerName } from './parsed-poll.ts';
import { clientConnections, fastestInterfaceKbps, resultTimeMs } from './sample-values.ts';
import { type Answer, unlessSlowOnce } from './slow-polls.ts';
import { Streak } from './streak.ts';
import { firstRawViolation, rawStat, timesOf, type Violation } from './thresholds.ts';
import type { Averaging } from './traffic-window.ts';
import type { PollEvaluation } from './verdict.ts';
import { computeVitals, type Vitals } from './vitals.ts';

/** What this monitor's own polls have measured of one cache. */
export interface PollResults extends Readonly<Record<PollerName, PollerState>> {
  /** The payload threshold that the last stat poll violated (D35), or null if there is none. */
  readonly rawViolation: Violation | null;
  /** The values for the payload thresholds in the last successful stat poll. Null without such thresholds. */
  readonly rawValues: ReadonlyMap<string, number | null> | null;
  /** True if so many stat polls have failed, while health polls succeed, that payload thresholds are off. */
  readonly lacksStatPolls: boolean;
  /** True from a stat poll with news until the next health poll. Only that one can change the verdict. */
  readonly needsHealthPoll: boolean;
  /** The current run of failed health polls over each family, or null if its last poll succeeded. */
  readonly failing: Readonly<Record<Family, FailedPolls | null>>;
  /** The capacity on Go's routes: the speed of the fastest interface in the last successful poll. */
  readonly capacityKbps: number;
  /** Client connections as last reported by the cache, or null if its payloads lack them. */
  readonly connections: number | null;
  /** The 5xx responses to clients, or null if the payloads do not count them. */
  readonly errors: Pick<ErrorWindow, 'share' | 'intervalMs' | 'isLasting'> | null;
}

export interface FailedPolls {
  /** The end of the first one. `isLonger` means that no earlier poll used the family. */
  readonly timeMs: number;
  readonly isLonger: boolean;
  /** The error of the last one. */
  readonly error: string;
}

const NONE_FAILING: PollResults['failing'] = { ipv4: null, ipv6: null };

/** The results of one poller for one cache. */
export interface PollerState {
  /** The vitals of the last successful poll, which the next rates build on. */
  readonly vitals: Vitals | null;
  readonly last: PollSummary | null;
  /** The time between the starts of the last two polls, or 0 until there are two. */
  readonly spanMs: number;
  /** The duration of the last successful poll, or 0 if there was none. */
  readonly goodDurationMs: number;
  /** The same without the time of the path to a far cache, in whole ms. */
  readonly queryTimeMs: number;
  /** These three are those of the last successful poll. See `ParsedPoll`. */
  readonly serviceMs: number | undefined;
  readonly serviceTimeMs: number | undefined;
  readonly certificateEndMs: number | undefined;
  readonly goodPolls: number;
  /** Failed polls since the last successful one. */
  readonly failures: number;
  /** The family of the last successful poll, or null if there was none. */
  readonly answeredOver: Family | null;
  /**
   * True if `vitals` is still current. One failed poll over the other family does not change that, because a
   * monitor without IPv6 learns nothing about a cache from polling it over IPv6.
   */
  readonly isAnswering: boolean;
}

export interface PollSummary {
  readonly endMs: number;
  readonly durationMs: number;
  /** The error, or null if the poll succeeded. */
  readonly error: string | null;
  /** See `ParsedPoll`. */
  readonly isUnsent?: true;
}

/** The rate error allowed for verdicts: a fifth of the headroom that the usual threshold leaves a full cache. */
const MAX_HEALTH_RATE_ERROR = 1 / 24;

/** Each cache keeps its averaging, so they share one for each number of polls. */
const averagings = new Map<number, Averaging>();

const healthAveraging = (polls: number): Averaging =>
  averagings.getOrInsertComputed(polls, () => ({ polls, error: MAX_HEALTH_RATE_ERROR }));

/** Published statistics follow the traffic closely, as in the Go monitor, at the cost of precision. */
const STAT_AVERAGING: Averaging = { polls: 1, error: 1 / 3 };

/** A payload threshold violation (D35) or a share of 5xx expires after this many failed polls in a row. */
const EXPIRY_POLLS = 3;

/** The last result stays valid for this many intervals while this monitor cannot send polls (D153). */
const MAX_UNSENT_INTERVALS = 10;

const NEVER_POLLED: PollerState = Object.freeze({
  vitals: null,
  last: null,
  spanMs: 0,
  goodDurationMs: 0,
  queryTimeMs: 0,
  serviceMs: undefined,
  serviceTimeMs: undefined,
  certificateEndMs: undefined,
  goodPolls: 0,
  failures: 0,
  answeredOver: null,
  isAnswering: false,
});

/** Measures one cache from its polls. It makes no verdict. Readers get it as `PollResults`. */
export class LocalPolls implements PollResults {
  health = NEVER_POLLED;
  stat = NEVER_POLLED;
  rawViolation: Violation | null = null;
  rawValues: PollResults['rawValues'] = null;
  failing = NONE_FAILING;
  capacityKbps = 0;
  connections: number | null = null;
  errors: ErrorWindow | null = null;
  needsHealthPoll = false;
  /** `TrackedCache` sets these two: whether a poll over a family has decided, and whether the stat polls are enough. */
  readonly isJudged: Record<Family, boolean> = { ipv4: false, ipv6: false };
  hasStatistics = false;
  /** True if the cache asked not to be used in the last stat poll. */
  #isNotAvailable = false;
  /** Only one poller feeds `errors`, because their answers may arrive out of order. */
  #errorsFrom: PollerName = 'stat';
  /** The stat polls that pass or violate the payload thresholds. Null without protection. */
  #rawStreak: Streak | null = null;
  #slowPolls: Streak | null = null;
  /** The stat polls since the last good one that failed while health polls succeeded. */
  #missedStatPolls = 0;
  /** The health polls in a row without response counters. */
  #missedCounts = 0;
  /** Null until a threshold needs a value that payloads may lack. */
  #lastValues: LastValues | null = null;

  get lacksStatPolls(): boolean {
    return this.#missedStatPolls >= EXPIRY_POLLS;
  }

  /**
   * Stores a poll, and returns its findings.
   *
   * @param mayHaveWaited true if it takes two slow health polls in a row to violate a threshold
   */
  record(cache: MonitoredCache, poll: ParsedPoll, mayHaveWaited = false): PollEvaluation {
    if (poll.poller === 'stat') return this.#recordStatPoll(cache, poll);
    this.needsHealthPoll = false;
    this.#recordFamily(poll);
    const evaluation = this.#store(cache, poll);
    if (evaluation.kind === 'error') return evaluation;
    this.#slowPolls = mayHaveWaited ? (this.#slowPolls ?? new Streak()) : null;
    return this.#slowPolls === null ? evaluation : unlessSlowOnce(this.#slowPolls, cache, evaluation);
  }

  /** Adds the response counters of a poll. Health polls take precedence if they have them. */
  countResponses(poller: PollerName, counts: ResponseCounts | null, monotonicMs: number): void {
    if (poller === 'health') this.#missedCounts = counts === null ? this.#missedCounts + 1 : 0;
    if (counts === null && this.#missedCounts <= REMEMBERED_POLLS) return;
    const from = poller === 'health' ? (counts === null ? 'stat' : 'health') : this.#errorsFrom;
    if (from !== this.#errorsFrom) this.errors = null;
    this.#errorsFrom = from;
    if (poller !== from || counts === null) return;
    if (this.errors === null) this.errors = new ErrorWindow(counts, monotonicMs);
    else this.errors.add(counts, monotonicMs);
  }

  /** Drops the results that do not hold under a new config of the cache. */
  reconfigure(before: MonitoredCache, now: MonitoredCache): void {
    if (!isSameMachine(before, now)) {
      // The next successful poll counts as the first one.
      this.health = { ...this.health, vitals: null, goodPolls: 0 };
      this.stat = { ...this.stat, vitals: null, goodPolls: 0 };
      this.errors = null;
      this.#lastValues = null;
    }
    // Failing stat polls would never clear a violation of the old thresholds.
    if (this.rawViolation !== null && !isDeepStrictEqual(before.rawThresholds, now.rawThresholds))
      this.rawViolation = null;
  }

  /** It has news if it is the first to meet a fault, or the first after one. */
  #recordStatPoll(cache: MonitoredCache, poll: ParsedPoll): PollEvaluation {
    const facts = (): string => `${this.stat.isAnswering} ${this.rawViolation?.stat} ${this.#isNotAvailable}`;
    const [before, isFirst] = [facts(), this.stat.last === null];
    const evaluation = this.#store(cache, poll);
    this.#isNotAvailable = evaluation.kind === 'vitals' && evaluation.notAvailable;
    this.needsHealthPoll ||= isFirst ? cache.rawThresholds.length > 0 : facts() !== before;
    return evaluation;
  }

  #store(cache: MonitoredCache, poll: ParsedPoll): PollEvaluation {
    const { outcome } = poll;
    if (outcome.kind === 'sample') return this.#recordSample(cache, poll, outcome.sample);
    this.#recordFailure(poll, outcome.reason);
    return outcome;
  }

  #recordFamily({ family, outcome, endMs }: ParsedPoll): void {
    const before = this.failing[family];
    if (outcome.kind === 'sample' && before === null) return;
    // The families take turns, so the first poll over each is one of the first two.
    const since = before ?? { timeMs: endMs, isLonger: this.health.spanMs === 0 };
    const now = outcome.kind === 'sample' ? null : { ...since, error: outcome.reason };
    this.failing = { ...this.failing, [family]: now };
  }

  #recordSample(cache: MonitoredCache, poll: ParsedPoll, sample: Sample): Answer {
    const { poller, family, endMs, monotonicMs, durationMs, dateMs, serviceTimeMs, followsClose } = poll;
    const before = this[poller];
    const timeMs = resultTimeMs(sample, endMs);
    const timing = {
      timeMs,
      monotonicMs,
      durationMs,
      missedPolls: before.failures,
      dateMs,
      isExtra: followsClose,
      steps: poll.steps,
    };
    const averaging = poller === 'stat' ? STAT_AVERAGING : healthAveraging(cache.historyPolls);
    let vitals = computeVitals(sample, timing, cache.monitoredInterfaces, before.vitals, averaging);
    if (poller === 'health' && cache.computedThresholds.some(needsLongerLoad)) {
      const [, five, fifteen] = sample.loadAverages;
      const load = (name: string, value: number): number =>
        this.#bridge(name, Number.isNaN(value) ? null : value) ?? value;
      vitals = { ...vitals, loadAverage5: load('loadavg5', five), loadAverage15: load('loadavg15', fifteen) };
    }
    const queryTimeMs = Math.max(0, Math.trunc(durationMs - (poll.pathMs ?? 0)));
    // It is changed in place, because an object that lives until the next poll is costly to collect.
    const state: Mutable<PollerState> = before === NEVER_POLLED ? { ...before } : before;
    state.spanMs = spanMs(before, poll);
    state.vitals = vitals;
    state.queryTimeMs = queryTimeMs;
    state.serviceMs = poll.serviceMs;
    state.serviceTimeMs = serviceTimeMs;
    state.certificateEndMs = poll.certificateEndMs;
    state.last = { endMs, durationMs, error: null };
    state.goodDurationMs = durationMs;
    state.goodPolls++;
    state.failures = 0;
    state.answeredOver = family;
    state.isAnswering = true;
    this[poller] = state;
    // Health polls lack these statistics, so the result stays until the next stat poll (D35).
    if (poller === 'stat') this.#checkRawThresholds(cache, sample);
    this.countResponses(poller, responseCounts(sample.stats), monotonicMs);
    this.capacityKbps = fastestInterfaceKbps(sample) ?? this.capacityKbps;
    this.connections = clientConnections(sample) ?? this.connections;
    const { notAvailable } = sample;
    return {
      kind: 'vitals',
      vitals,
      notAvailable,
      rawViolation: this.rawViolation,
      queryTimeMs,
      serviceTimeMs,
    };
  }

  #bridge(stat: string, value: number | null): number | null {
    this.#lastValues ??= new LastValues();
    return this.#lastValues.bridge(stat, value);
  }

  /** `fall` and `rise` count stat polls here, because health polls only repeat the result. */
  #checkRawThresholds({ rawThresholds, protection }: MonitoredCache, { stats }: Sample): void {
    this.#missedStatPolls = 0;
    const values = rawThresholds.map(({ stat }) => [stat, this.#bridge(stat, rawStat(stat, stats))] as const);
    this.rawValues = values.length === 0 ? null : new Map(values);
    const found = this.rawValues && firstRawViolation(rawThresholds, this.rawValues);
    if (protection !== undefined) {
      const [from, to] = [this.rawViolation === null ? PASSED : FAILED, found === null ? PASSED : FAILED];
      const isFirst = this.#rawStreak === null;
      this.#rawStreak ??= new Streak();
      if (!this.#rawStreak.counts(from, to, protection) && !isFirst) return;
    }
    this.rawViolation = found;
  }

  #recordFailure(poll: ParsedPoll, error: string): void {
    const { poller, family, endMs, durationMs, isUnsent } = poll;
    const before = this[poller];
    const failures = before.failures + 1;
    this[poller] = {
      ...before,
      last: { endMs, durationMs, error, ...(isUnsent && { isUnsent }) },
      spanMs: spanMs(before, poll),
      failures,
      isAnswering: failures === 1 && before.isAnswering && before.answeredOver !== family,
    };
    if (failures >= EXPIRY_POLLS && poller === this.#errorsFrom) this.errors = null;
    // While health polls fail too, the cache is away. It must not return before its statistics are read again.
    if (poller === 'stat' && this.health.isAnswering && ++this.#missedStatPolls >= EXPIRY_POLLS)
      this.rawViolation = null;
  }
}

const needsLongerLoad = ({ stat }: Threshold): boolean => stat === 'loadavg5' || stat === 'loadavg15';

/** The interval is measured between starts, because responses may be slow. */
const spanMs = ({ last }: PollerState, { endMs, durationMs }: ParsedPoll): number =>
  last === null ? 0 : endMs - durationMs - (last.endMs - last.durationMs);

/** Rebuilds the findings of the last health poll. */
export function lastEvaluation({ health }: PollResults): PollEvaluation {
  const { vitals, last } = health;
  if (vitals === null || last === null || last.error !== null)
    return { kind: 'error', reason: last?.error ?? 'not polled yet' };
  return { kind: 'vitals', vitals, notAvailable: false, rawViolation: null, ...timesOf(health) };
}

/** Returns true if the last poll that was sent is recent enough to ignore one that could not be sent. */
export const isLastSentPollRecent = ({ last }: PollerState, nowMs: number, intervalMs: number): boolean =>
  last !== null && last.isUnsent !== true && nowMs - last.endMs < MAX_UNSENT_INTERVALS * intervalMs;
