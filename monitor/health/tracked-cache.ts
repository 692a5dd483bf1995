import {
  type Family,
  POLLING_PROTOCOLS,
  type PollingProtocol,
} from '../../common/traffic-ops/polling-protocols.ts';
import {
  type CacheState,
  hasOwnVerdict,
  isPolledLocally,
  judgedBy,
  needsMorePolls,
  nextPhase,
  type Phase,
  type VerdictSource,
} from './cache-state.ts';
import { isBandwidthOverload } from './cause.ts';
import { type AvailabilityEvent, pollEvent } from './events.ts';
import { type FamilyLoss, familyChange } from './family-events.ts';
import { LocalPolls, lastEvaluation } from './local-polls.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import type { ParsedPoll, PollerName } from './parsed-poll.ts';
import { defersToHealthPolls, withHealthVitals } from './poller-precedence.ts';
import {
  judge,
  onlineVerdict,
  outOfService,
  type PollEvaluation,
  sameVerdict,
  sharedVerdict,
  type Verdict,
} from './verdict.ts';

/** The rules that are the same for all caches. */
export interface PollingRules {
  readonly protocol: PollingProtocol;
  /** The poller that the readiness gate waits for: `stat` if stat polling is on. */
  readonly gatedBy: PollerName;
  /** True once other monitors have polled any cache. A takeover of all caches does not reset it. */
  readonly hasSharedPolling: boolean;
}

/** Whose job it is to poll a cache. */
export interface Ownership {
  readonly isPolledHere: boolean;
  /** The reason why the cache cannot be polled, or null if it can. */
  readonly problem: string | null;
}

/** The verdict on a cache that this monitor fails to poll, from the polls of all monitors. */
export interface SettledVerdict extends Pick<CacheState, 'upFrom' | 'lastPollMs'> {
  readonly verdict: Verdict;
  /** The family of the latest poll. */
  readonly family: Family;
  /** The time for events, in ms since the epoch. */
  readonly timeMs: number;
}

export interface PollEffect {
  /** True if the cache went up or down, or the network path to it was lost or restored. */
  readonly hasChanged: boolean;
  readonly event: AvailabilityEvent | null;
}

// Caches share these objects, to save memory.
const NO_EFFECT: PollEffect = { hasChanged: false, event: null };
const NO_POLLS = Object.freeze(new LocalPolls()) as LocalPolls;
const NO_LOST_PATH: CacheState['upFrom'] = { ipv4: null, ipv6: null };
const FROM_CONFIG: VerdictSource = { kind: 'config' };
const FROM_POLL: Readonly<Record<PollerName, VerdictSource>> = {
  health: { kind: 'poll', poller: 'health' },
  stat: { kind: 'poll', poller: 'stat' },
};

/** The only writer of a cache's state. It stays inside `CacheStates`, which hands it out as a `CacheState`. */
export class TrackedCache implements CacheState {
  monitored: MonitoredCache;
  phase: Phase = 'unreported';
  /** Stays the same object while it is published alike, so that JSON rendered from it can be reused. */
  verdict: Verdict | null = null;
  source: VerdictSource | null = null;
  lastPollMs: number | null = null;
  upFrom = NO_LOST_PATH;
  decisiveMs = -Infinity;
  polls = NO_POLLS;
  /** The family that the cache has lost while it stays available. Normally null. */
  #familyLoss: FamilyLoss | null = null;
  /** The start of the poll behind the verdict, per family, on the monotonic clock. */
  readonly #judgedStartMs: Record<Family, number> = { ipv4: -Infinity, ipv6: -Infinity };
  /** True if the last health poll was ignored because a newer stat poll had already finished. */
  #wasOutdated = false;
  /** True if the last health poll was an undecided failure. */
  #wasUndecided = false;

  constructor(monitored: MonitoredCache) {
    this.monitored = monitored;
  }

  /** Applies a new config. Returns the event if that takes the cache down. */
  configure(
    monitored: MonitoredCache,
    ownership: Ownership,
    protocol: PollingProtocol,
    nowMs: number,
  ): AvailabilityEvent | null {
    if (this.polls !== NO_POLLS) this.polls.reconfigure(this.monitored, monitored);
    this.monitored = monitored;
    const last = lastEvaluation(this.polls);
    this.assign(ownership);
    this.#forgetUnpolledPaths(protocol);
    const problem = this.phase === 'unpollable' ? ownership.problem : null;
    if (this.phase === 'online' || problem !== null) {
      this.source = FROM_CONFIG;
      this.lastPollMs = null;
    }
    if (this.phase === 'online') this.#setVerdict(onlineVerdict(monitored));
    else if (problem !== null) return this.#takeDown({ kind: 'error', reason: problem }, protocol, nowMs);
    else if (monitored.status === 'ADMIN_DOWN' && this.#isAvailable)
      return this.#takeDown(last, protocol, nowMs);
    return null;
  }

  /** Sets who polls the cache. When this monitor stops polling it, it keeps the verdict but no measurements. */
  assign({ isPolledHere, problem }: Ownership): void {
    if (this.monitored.status === 'ONLINE') this.phase = 'online';
    else if (isPolledHere && problem !== null) this.phase = 'unpollable';
    else this.phase = nextPhase(this.phase, isPolledHere ? 'poll-here' : 'poll-elsewhere');
    if (this.acceptsPolls) return;
    this.polls = NO_POLLS;
    this.upFrom = NO_LOST_PATH;
    this.#familyLoss = null;
  }

  get acceptsPolls(): boolean {
    return isPolledLocally(this) && this.phase !== 'unpollable';
  }

  get acceptsReports(): boolean {
    return !hasOwnVerdict(this) && this.phase !== 'online';
  }

  /** Stores a poll, and updates the verdict unless there is a better source. Needs `acceptsPolls`. */
  record(poll: ParsedPoll, rules: PollingRules): PollEffect {
    const { poller } = poll;
    if (this.polls === NO_POLLS) this.polls = new LocalPolls();
    const isFirst = this.polls[poller].last === null;
    const measured = this.polls.record(this.monitored, poll);
    // The first answer after an outage may have waited for the network, so its duration says nothing.
    const evaluation =
      this.#wasUndecided && measured.kind === 'vitals' ? { ...measured, queryTimeMs: 0 } : measured;
    if (poller === 'health') this.#wasUndecided = poll.isUndecided === true;
    const isUndecided = poll.isUndecided === true;
    const hasVerdict = !isUndecided || this.verdict !== null;
    if (needsMorePolls(this) && hasVerdict && this.#hasEnoughPolls(poller, evaluation, isFirst, rules))
      this.phase = nextPhase(this.phase, 'enough-polls');

    const isOutdated = this.#isOutdated(poll);
    if (poller === 'health') this.#wasOutdated = isOutdated;
    const keepsReport = this.phase === 'taking-over' && this.source?.kind === 'received' && !isUndecided;
    const effective = withHealthVitals(this.polls, poller, evaluation);
    if (isOutdated || keepsReport || defersToHealthPolls(this, poller, effective)) return NO_EFFECT;

    this.decisiveMs = poll.monotonicMs;
    if (isUndecided) return NO_EFFECT;

    const { family } = poll;
    this.lastPollMs = evaluation.kind === 'vitals' ? evaluation.vitals.timeMs : poll.endMs;
    this.#judgedStartMs[family] = startMs(poll);
    const upFrom = this.upFrom[family] === null ? this.upFrom : { ...this.upFrom, [family]: null };
    return this.#publish(
      poll,
      judge(this.monitored, family, effective, this.verdict, rules.protocol),
      upFrom,
    );
  }

  /** Takes the verdict that all monitors' polls give after an undecided poll. Needs `acceptsPolls`. */
  settle({ verdict, upFrom, family, lastPollMs, timeMs }: SettledVerdict): PollEffect {
    this.phase = nextPhase(this.phase, 'enough-polls');
    this.lastPollMs = lastPollMs;
    const isInService = this.monitored.status === 'REPORTED';
    const served = isInService ? verdict : outOfService(this.monitored, verdict);
    return this.#publish({ family, poller: 'health', endMs: timeMs }, served, upFrom);
  }

  /** Notes that the statistics have had enough successful stat polls. */
  markPolled(): void {
    if (!this.#isWaitingForRates) this.phase = nextPhase(this.phase, 'enough-polls');
  }

  /**
   * Adopts another monitor's verdict. A cache that Traffic Ops has taken out of service stays down, even if the
   * other monitor has not seen that change yet. Needs `acceptsReports`.
   */
  receive(verdict: Verdict, lastPollMs: number | null, source: VerdictSource): void {
    this.phase = nextPhase(this.phase, 'report');
    this.source = source;
    this.lastPollMs = lastPollMs;
    const isInService = this.monitored.status === 'REPORTED';
    this.#setVerdict(isInService ? sharedVerdict(verdict) : outOfService(this.monitored, verdict));
  }

  /**
   * Returns true if the stored polls are enough for a local verdict: one bad result, or two good ones, since a
   * rate needs two. Good stat polls are counted by `Statistics` instead; see `markPolled`.
   */
  #hasEnoughPolls(
    poller: PollerName,
    evaluation: PollEvaluation,
    isFirst: boolean,
    rules: PollingRules,
  ): boolean {
    const hasFailed = evaluation.kind === 'error';
    // A new network path or a monitor that is busy starting may be at fault, so a second poll decides.
    if (hasFailed && isFirst && rules.hasSharedPolling && this.#reportedDown === null) return false;
    const isBad = hasFailed || evaluation.notAvailable;
    // A bad health poll always overrides a report.
    if (poller !== rules.gatedBy) return poller === 'health' && isBad && this.source?.kind === 'received';
    if (poller === 'stat') return isBad && !this.#isWaitingForRates;
    return isBad || (this.polls.health.goodPolls >= 2 && !this.#isWaitingForRates);
  }

  /** True if another monitor reports a bandwidth overload, and local rates cannot confirm it yet. */
  get #isWaitingForRates(): boolean {
    const reported = this.#reportedDown;
    const { health, stat } = this.polls;
    const isSettled = (health.vitals ?? stat.vitals)?.traffic.isSettled ?? true;
    return reported !== null && isBandwidthOverload(reported.cause) && !isSettled;
  }

  /** The verdict if it is another monitor's and says down, otherwise null. */
  get #reportedDown(): Verdict | null {
    return this.source?.kind === 'received' && !this.#isAvailable ? this.verdict : null;
  }

  get #isAvailable(): boolean {
    return this.verdict?.isAvailable ?? false;
  }

  /**
   * Returns true if this poll was so slow that the verdict already comes from a newer poll by the other poller.
   * Two health polls in a row are never both outdated, so a cache whose health polls all hang still goes down.
   */
  #isOutdated(poll: ParsedPoll): boolean {
    if (poll.poller === 'health' && this.#wasOutdated) return false;
    return judgedBy(this) !== poll.poller && startMs(poll) < this.#judgedStartMs[poll.family];
  }

  #publish(
    poll: Pick<ParsedPoll, 'family' | 'poller' | 'endMs'>,
    verdict: Verdict,
    upFrom: CacheState['upFrom'],
  ): PollEffect {
    // A lost path gets an event too: the cache stays up, but the network needs fixing.
    const hasPathChanged = (family: Family): boolean =>
      (upFrom[family] === null) !== (this.upFrom[family] === null);
    const hasChanged =
      this.#isAvailable !== verdict.isAvailable || hasPathChanged('ipv4') || hasPathChanged('ipv6');
    const buildEvent = (): AvailabilityEvent => pollEvent(this.monitored, poll, verdict);
    const { loss, event } = familyChange(this.#familyLoss, poll.family, this.verdict, verdict, buildEvent);
    this.#familyLoss = loss;
    this.upFrom = upFrom;
    this.source = FROM_POLL[poll.poller];
    this.#setVerdict(verdict);
    return hasChanged || event !== null
      ? { hasChanged, event: hasChanged ? buildEvent() : event }
      : NO_EFFECT;
  }

  /** Clears `upFrom` for families that are not polled, because no poll would ever clear it. */
  #forgetUnpolledPaths(protocol: PollingProtocol): void {
    if (this.upFrom === NO_LOST_PATH) return;
    const { hasIpv4, hasIpv6 } = this.monitored;
    const { only } = POLLING_PROTOCOLS[protocol];
    const { ipv4, ipv6 } = this.upFrom;
    this.upFrom = {
      ipv4: hasIpv4 && only !== 'ipv6' ? ipv4 : null,
      ipv6: hasIpv6 && only !== 'ipv4' ? ipv6 : null,
    };
  }

  /** Takes the cache down because of its config. Returns the event if it was up. */
  #takeDown(evaluation: PollEvaluation, protocol: PollingProtocol, nowMs: number): AvailabilityEvent | null {
    const { monitored } = this;
    const family = monitored.hasIpv4 ? 'ipv4' : 'ipv6';
    const verdict = judge(monitored, family, evaluation, null, protocol);
    const event = this.#isAvailable
      ? pollEvent(monitored, { family, poller: 'health', endMs: nowMs }, verdict)
      : null;
    this.#setVerdict(verdict);
    return event;
  }

  #setVerdict(verdict: Verdict): void {
    if (this.verdict === null || !sameVerdict(this.verdict, verdict)) this.verdict = verdict;
  }
}

/** Returns the start of a poll on the monotonic clock. */
const startMs = ({ monotonicMs, durationMs }: ParsedPoll): number => monotonicMs - durationMs;
