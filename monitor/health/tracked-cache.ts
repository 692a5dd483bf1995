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
import { Damping, isProtected } from './damping.ts';
import { type AvailabilityEvent, pollEvent } from './events.ts';
import { type FamilyLoss, familyChange } from './family-events.ts';
import { type Hold, type HoldReason, isActive, nextHold, parseHold, reasonOf } from './hold.ts';
import { LocalPolls, lastEvaluation } from './local-polls.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { despiteOverload } from './overload.ts';
import type { ParsedPoll, PollerName } from './parsed-poll.ts';
import { defersToHealthPolls, withHealthVitals } from './poller-precedence.ts';
import { statusText } from './status-text.ts';
import {
  checkPoll,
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
  /** Returns false until all other monitors have had the chance to pass on their holds. */
  readonly hasAskedPeers: () => boolean;
}

/** Another monitor's verdict on a cache. Times are in ms since the epoch. */
export interface ReceivedVerdict {
  readonly verdict: Verdict;
  readonly lastPollMs: number | null;
  /** The name of the monitor or group, or null if the cache's status alone decides. */
  readonly from: string | null;
  readonly receivedMs: number;
  readonly errorShare?: number | undefined;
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
  /** True if the cache went up or down, was overloaded and died or vice versa, or its path was lost or restored. */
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
  /** Null unless a protected cache is polled here or held. */
  #damping: Damping | null = null;
  #reportedErrorShare: number | null = null;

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
    // A change of status applies immediately, and so lifts a hold.
    if (!isProtected(monitored)) this.#damping = null;
    this.monitored = monitored;
    const last = lastEvaluation(this.polls);
    this.assign(ownership);
    this.#forgetUnpolledFamilies(protocol);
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
    this.#damping = this.hold && new Damping(this.hold);
  }

  get errorShare(): number | null {
    return hasOwnVerdict(this) ? (this.polls.errors?.share ?? null) : this.#reportedErrorShare;
  }

  get hold(): Hold | null {
    return this.#damping?.hold ?? null;
  }

  get undecidedFamily(): Family | null {
    return this.#damping?.undecidedFamily ?? null;
  }

  toleratesFailure(family: Family): boolean {
    const { monitored } = this;
    return isProtected(monitored) && this.#damped.toleratesFailure(monitored, family, this.verdict);
  }

  /** Continues a hold from before a restart or a handover, unless this monitor's own polls decide already. */
  adoptHold(hold: Hold | null): void {
    if (hold === null || !this.acceptsReports || !isProtected(this.monitored)) return;
    if (hold.untilMs > (this.hold?.untilMs ?? 0)) this.#damped.hold = hold;
  }

  /** Holds the cache for its errors, from its next poll on. */
  eject(errors: string, nowMs: number): void {
    const { monitored } = this;
    if (isProtected(monitored)) this.#damped.hold = nextHold(this.hold, errors, monitored, nowMs);
  }

  get acceptsPolls(): boolean {
    return isPolledLocally(this) && this.phase !== 'unpollable';
  }

  get acceptsReports(): boolean {
    return !hasOwnVerdict(this) && this.phase !== 'online';
  }

  endHold(reason: HoldReason, nowMs: number): void {
    const { hold } = this;
    if (isActive(hold, nowMs) && reasonOf(hold) === reason) this.#damped.hold = { ...hold, untilMs: nowMs };
  }

  /** Stores a poll, and updates the verdict unless there is a better source. Needs `acceptsPolls`. */
  record(poll: ParsedPoll, rules: PollingRules): PollEffect {
    const { poller, family } = poll;
    const cache = this.monitored;
    if (this.polls === NO_POLLS) this.polls = new LocalPolls();
    const isFirst = this.polls[poller].last === null;
    const measured = this.polls.record(cache, poll);
    // The first answer after an outage may have waited for the network, so its duration says nothing.
    const evaluation =
      this.#wasUndecided && measured.kind === 'vitals' ? { ...measured, queryTimeMs: 0 } : measured;
    if (poller === 'health') this.#wasUndecided = poll.isUndecided === true;
    const isUndecided = poll.isUndecided === true;
    const isOutdated = this.#isOutdated(poll);
    if (poller === 'health') this.#wasOutdated = isOutdated;
    const effective = withHealthVitals(this.polls, poller, evaluation);
    const finding = isProtected(cache)
      ? { cache, family, cause: checkPoll(cache, effective), before: this.verdict }
      : null;
    const decides =
      !isOutdated &&
      !defersToHealthPolls(this, poller, effective) &&
      (finding === null || this.#damped.decides(finding, this.phase === 'starting'));

    const hasVerdict = !isUndecided || this.verdict !== null;
    if (needsMorePolls(this) && hasVerdict && this.#hasEnoughPolls(poller, evaluation, isFirst, rules))
      this.#endWait(rules);
    const keepsReport = this.phase === 'taking-over' && this.source?.kind === 'received' && !isUndecided;
    if (!decides || keepsReport) return NO_EFFECT;

    this.decisiveMs = poll.monotonicMs;
    if (isUndecided) return NO_EFFECT;

    this.lastPollMs = evaluation.kind === 'vitals' ? evaluation.vitals.timeMs : poll.endMs;
    this.#judgedStartMs[family] = startMs(poll);
    const upFrom = this.upFrom[family] === null ? this.upFrom : { ...this.upFrom, [family]: null };
    const verdict =
      finding === null
        ? judge(cache, family, effective, this.verdict, rules.protocol)
        : this.#damped.judge(finding, rules.protocol, poll.endMs);
    return this.#publish(poll, verdict, upFrom);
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
  markPolled(rules: PollingRules): void {
    if (needsMorePolls(this) && !this.#isWaitingForRates) this.#endWait(rules);
  }

  /**
   * Adopts another monitor's verdict. A cache that Traffic Ops has taken out of service stays down, even if the
   * other monitor has not seen that change yet. Needs `acceptsReports`.
   */
  receive({ verdict, lastPollMs, receivedMs, errorShare }: ReceivedVerdict, source: VerdictSource): void {
    if (verdict.isAvailable && !this.acceptsPolls) this.#damping = null;
    else if (isProtected(this.monitored)) this.adoptHold(parseHold(statusText(verdict), receivedMs));
    this.#reportedErrorShare = errorShare ?? null;
    this.phase = nextPhase(this.phase, 'report');
    this.source = source;
    this.lastPollMs = lastPollMs;
    const isInService = this.monitored.status === 'REPORTED';
    this.#setVerdict(isInService ? sharedVerdict(verdict) : outOfService(this.monitored, verdict));
  }

  /** Makes this monitor's polls decide, unless that would cut `health.fall` or another monitor's hold short. */
  #endWait({ hasAskedPeers }: PollingRules): void {
    const { maxHoldMs = 0, maxErrorPercent = 0 } = this.monitored.protection ?? {};
    if (this.undecidedFamily === null && (maxHoldMs + maxErrorPercent === 0 || hasAskedPeers()))
      this.phase = nextPhase(this.phase, 'enough-polls');
  }

  get #damped(): Damping {
    this.#damping ??= new Damping(null);
    return this.#damping;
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
    const isUsable = (one: Verdict | null): boolean =>
      one !== null && despiteOverload(one, this.monitored).isAvailable;
    const hasChanged =
      this.#isAvailable !== verdict.isAvailable ||
      hasPathChanged('ipv4') ||
      hasPathChanged('ipv6') ||
      (!verdict.isAvailable && isProtected(this.monitored) && isUsable(this.verdict) !== isUsable(verdict));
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

  /** Clears what is known about families that are not polled, because no poll would ever clear it. */
  #forgetUnpolledFamilies(protocol: PollingProtocol): void {
    const { hasIpv4, hasIpv6 } = this.monitored;
    const isPolled = (family: Family): boolean =>
      (family === 'ipv4' ? hasIpv4 : hasIpv6) && (POLLING_PROTOCOLS[protocol].only ?? family) === family;
    this.#damping?.keepOnly(isPolled);
    if (this.upFrom === NO_LOST_PATH) return;
    const { ipv4, ipv6 } = this.upFrom;
    this.upFrom = { ipv4: isPolled('ipv4') ? ipv4 : null, ipv6: isPolled('ipv6') ? ipv6 : null };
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
