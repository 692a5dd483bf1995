import { movedFamilies } from '../../common/snapshot/cache-identity.ts';
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import type { Ownership, PollEffect, PollingRules, ReceivedVerdict, SharedTimes } from './cache-inputs.ts';
import {
  type CacheState,
  hasOwnVerdict,
  isPolledLocally,
  needsMorePolls,
  nextPhase,
  type Phase,
  type VerdictSource,
} from './cache-state.ts';
import { HEALTHY } from './cause.ts';
import { Damping, isProtected } from './damping.ts';
import { type AvailabilityEvent, pollEvent } from './events.ts';
import { type FamilyLoss, familyChange, isUpOver } from './family-events.ts';
import { findingsOf } from './findings.ts';
import { isUpWithoutRate } from './first-rate.ts';
import { type ErrorShares, type Hold, type HoldReason, isActive, nextHold, reasonOf } from './hold.ts';
import { LocalPolls, lastEvaluation } from './local-polls.ts';
import { isPolledOver, type MonitoredCache } from './monitored-cache.ts';
import { despiteOverload } from './overload.ts';
import type { ParsedPoll } from './parsed-poll.ts';
import { isInPayloadGap } from './payload-gap.ts';
import { mayMissOverload } from './rough-rates.ts';
import {
  checkPoll,
  DOWN,
  isGood,
  judge,
  keptVerdict,
  onlineVerdict,
  outOfService,
  type PollEvaluation,
  sharedVerdict,
  unansweredOver,
  type Verdict,
  verdictAfter,
} from './verdict.ts';

// Caches share these objects, to save memory.
const NO_EFFECT: PollEffect = { hasChanged: false, event: null };
const NO_POLLS = Object.freeze(new LocalPolls()) as LocalPolls;
const NO_LOST_PATH: CacheState['upFrom'] = { ipv4: null, ipv6: null };
const NO_FAMILIES: readonly Family[] = [];
const NONE_FAILED: Readonly<Record<Family, boolean>> = { ipv4: false, ipv6: false };
const FROM_CONFIG: VerdictSource = { kind: 'config' };
const FROM_POLL: VerdictSource = { kind: 'poll' };

/** The only writer of a cache's state. It stays inside `CacheStates`, which hands it out as a `CacheState`. */
export class TrackedCache implements CacheState {
  monitored: MonitoredCache;
  phase: Phase = 'unreported';
  /** Stays the same object while it is published alike, so that JSON rendered from it can be reused. */
  verdict: Verdict | null = null;
  firstHand: Verdict | null = null;
  decided: Verdict | null = null;
  source: VerdictSource | null = null;
  upFrom = NO_LOST_PATH;
  decisiveMs = -Infinity;
  unproven = NO_FAMILIES;
  polls = NO_POLLS;
  /** The family that the cache has lost while it stays available. Normally null. */
  #familyLoss: FamilyLoss | null = null;
  /** The poll behind `firstHand`, and the families over which that has failed. */
  #lastFamily: Family = 'ipv4';
  #hasFailed = NONE_FAILED;
  /** Null unless a protected cache is polled here or held. */
  #damping: Damping | null = null;
  #reportedErrorShare: number | null = null;
  #lastPollMs: number | null | SharedTimes = null;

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
    if (monitored.status !== 'REPORTED') this.firstHand = this.decided = null;
    const moved = movedFamilies(this.monitored.server, monitored.server);
    this.monitored = monitored;
    if (moved.length > 0) this.unproven = [...new Set([...this.unproven, ...moved])];
    this.#keepUnproven(
      (family) => monitored.status === 'REPORTED' && isPolledOver(monitored, family, protocol),
    );
    const last = this.polls.health.last === null ? null : lastEvaluation(this.polls);
    this.assign(ownership);
    this.#forgetUnpolledFamilies(protocol);
    const problem = this.phase === 'unpollable' ? ownership.problem : null;
    if (this.phase === 'online' || problem !== null) {
      this.source = FROM_CONFIG;
      this.#lastPollMs = null;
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
    this.firstHand = null;
    this.upFrom = NO_LOST_PATH;
    this.#familyLoss = null;
    this.#damping = this.hold && new Damping(this.hold);
  }

  get lastPollMs(): number | null {
    const time = this.#lastPollMs;
    return typeof time === 'object' ? (time?.lastPollMs ?? null) : time;
  }

  get errorShare(): number | null {
    return (hasOwnVerdict(this) ? this.polls.errors?.share : null) ?? this.#reportedErrorShare;
  }

  get hold(): Hold | null {
    return this.#damping?.hold ?? null;
  }

  get undecided(): CacheState['undecided'] {
    return this.#damping?.undecided ?? null;
  }

  toleratesFailure(family: Family): boolean {
    const { monitored } = this;
    if (this.unproven.includes(family)) return false;
    return isProtected(monitored) && this.#damped.toleratesFailure(monitored, family, this.#baseline(family));
  }

  /** Continues a hold from before a restart or a handover. */
  adoptHold(hold: Hold | null): void {
    if (hold === null || !isProtected(this.monitored)) return;
    if (hold.untilMs > (this.hold?.untilMs ?? 0)) this.#damped.hold = hold;
  }

  /** Holds the cache for its errors, from its next poll on. */
  eject(errors: ErrorShares, nowMs: number): void {
    const { monitored } = this;
    if (isProtected(monitored)) this.#damped.hold = nextHold(this.hold, errors, monitored, nowMs);
  }

  get acceptsPolls(): boolean {
    return isPolledLocally(this) && this.phase !== 'unpollable';
  }

  endHold(reason: HoldReason, nowMs: number): void {
    const { hold } = this;
    if (isActive(hold, nowMs) && reasonOf(hold) === reason) this.#damped.hold = { ...hold, untilMs: nowMs };
  }

  /** Stores a poll. A health poll also judges the cache, unless `fall` or `rise` needs more. Needs `acceptsPolls`. */
  record(poll: ParsedPoll, rules: PollingRules): PollEffect {
    const [{ family }, cache] = [poll, this.monitored];
    const isShared = rules.isShared && cache.status === 'REPORTED';
    if (this.polls === NO_POLLS) this.polls = new LocalPolls();
    const evaluation = this.polls.record(cache, poll, isShared && this.#mayHaveWaited(family));
    const isBad = evaluation.kind === 'error' || evaluation.notAvailable;
    if (poll.poller === 'stat') {
      // Good stat polls are counted by `Statistics` instead.
      if (isBad) this.markPolled(rules);
      return NO_EFFECT;
    }
    const previous = this.firstHand ?? this.verdict;
    const isInGap = isInPayloadGap(this, poll);
    const cause = isInGap ? HEALTHY : checkPoll(cache, evaluation);
    const finding = isProtected(cache) ? { cache, family, cause, before: previous } : null;
    const decides =
      finding === null ||
      this.#damped.countPoll(
        { ...finding, before: this.#baseline(family) },
        this.phase === 'starting',
        this.unproven.includes(family),
      );

    const isEnough = needsMorePolls(this) && this.#hasEnoughPolls(family, isBad, rules);
    if (isEnough && !isUpWithoutRate(this, family, cause, rules.protocol)) this.#endWait(rules, family);
    if (!decides) return NO_EFFECT;

    this.decisiveMs = poll.monotonicMs;
    this.#lastPollMs = evaluation.kind === 'vitals' ? evaluation.vitals.timeMs : poll.endMs;
    this.polls.isJudged[family] = true;
    this.#lastFamily = family;
    const verdict =
      finding === null
        ? verdictAfter(cache, family, isGood(cause), cause, previous, rules.protocol)
        : this.#damped.judge(finding, rules.protocol, poll.endMs);
    if (!isShared) this.#keepUnproven((one) => one !== family);
    if (!isShared) return this.#publish(poll, verdict, NO_LOST_PATH);
    this.firstHand = verdict;
    const hasFailed = evaluation.kind === 'error' && !isInGap;
    if (hasFailed !== this.#hasFailed[family]) this.#hasFailed = { ...this.#hasFailed, [family]: hasFailed };
    return NO_EFFECT;
  }

  /** Notes that the statistics have had enough stat polls, or that these fail. */
  markPolled(rules: PollingRules): void {
    if (!needsMorePolls(this) || this.polls === NO_POLLS) return;
    const { polls } = this;
    polls.hasStatistics = true;
    const isJudged = polls.isJudged[this.#lastFamily] && !polls.needsHealthPoll;
    if (isJudged && !this.#awaitsOtherFamily(this.#lastFamily, rules)) this.#endWait(rules);
  }

  /** Takes the verdict from the polls of all monitors. A cache that Traffic Ops has taken out of service stays down. */
  receive(received: ReceivedVerdict, source: VerdictSource, { isShared }: PollingRules): PollEffect {
    const { replacesOwn, receivedMs: endMs } = received;
    const isInService = this.monitored.status === 'REPORTED';
    const verdict = isInService
      ? sharedVerdict(received.verdict)
      : outOfService(this.monitored, received.verdict);
    if (isShared && isInService) this.decided = keptVerdict(this.decided, verdict);
    const isOwn = hasOwnVerdict(this);
    if (isShared || !isOwn) this.#keepUnproven((family) => received.awaited?.includes(family) === true);
    if (isOwn && !(isInService && this.acceptsPolls)) return NO_EFFECT;
    if (isOwn && replacesOwn === undefined) {
      this.#reportedErrorShare = null;
      if (!isShared) return NO_EFFECT;
      const poll = { family: this.#lastFamily, endMs };
      return this.#publish(poll, this.firstHand ?? verdict, NO_LOST_PATH);
    }
    if (verdict.isAvailable && !this.acceptsPolls) this.#damping = null;
    else this.adoptHold(findingsOf(verdict.cause).hold ?? null);
    this.#reportedErrorShare = received.errorShare ?? null;
    this.#lastPollMs = received.sharedTimes ?? received.lastPollMs;
    if (isOwn && replacesOwn !== undefined)
      return this.#publish({ family: replacesOwn.family, endMs }, verdict, replacesOwn.upFrom);
    this.phase = nextPhase(this.phase, 'report');
    this.source = source;
    this.#setVerdict(verdict);
    return NO_EFFECT;
  }

  /** Takes the cache down over the families whose new address or port has had no result in time. */
  dropUnproven({ protocol }: PollingRules, endMs: number): PollEffect {
    const { monitored, unproven } = this;
    const [family = 'ipv4'] = unproven;
    const without = (verdict: Verdict): Verdict => unansweredOver(unproven, monitored, verdict, protocol);
    this.unproven = NO_FAMILIES;
    this.firstHand &&= without(this.firstHand);
    this.decided &&= without(this.decided);
    if (this.verdict === null) return NO_EFFECT;
    if (this.acceptsPolls) return this.#publish({ family, endMs }, without(this.verdict), NO_LOST_PATH);
    this.#setVerdict(without(this.verdict));
    return NO_EFFECT;
  }

  #keepUnproven(isKept: (family: Family) => boolean): void {
    if (this.unproven.length > 0) this.unproven = this.unproven.filter(isKept);
  }

  /** Returns true if the network or a busy start may have delayed an answer. It then takes two slow ones in a row. */
  #mayHaveWaited(family: Family): boolean {
    const isDoubtful = this.monitored.isFar || needsMorePolls(this) || this.polls.failing[family] !== null;
    return isDoubtful && isUpOver(this.decided ?? DOWN, family);
  }

  /** Returns the verdict that `fall` and `rise` count from. A failure that did not take the cache down needs no `rise`. */
  #baseline(family: Family): Verdict | null {
    return (this.#hasFailed[family] ? this.decided : this.firstHand) ?? this.verdict;
  }

  /** Makes this monitor's polls decide, unless that would cut `health.fall` or another monitor's hold or overload short. */
  #endWait(rules: PollingRules, judgedNext?: Family): void {
    const { hasAskedPeers, protocol } = rules;
    if (mayMissOverload(this, rules)) return;
    // A family that passed before the hold was adopted stays up until its next poll.
    const evadesHold = (family: Family): boolean =>
      family !== judgedNext &&
      isPolledOver(this.monitored, family, protocol) &&
      isUpOver(this.firstHand ?? this.verdict ?? DOWN, family);
    const isHeld = isActive(this.hold, this.polls.health.last?.endMs ?? Infinity);
    if (isHeld && (evadesHold('ipv4') || evadesHold('ipv6'))) return;
    const { maxHoldMs = 0, maxErrorPercent = 0 } = this.monitored.protection ?? {};
    if (this.undecided === null && (maxHoldMs + maxErrorPercent === 0 || hasAskedPeers()))
      this.phase = nextPhase(this.phase, 'enough-polls');
  }

  get #damped(): Damping {
    this.#damping ??= new Damping(null);
    return this.#damping;
  }

  /** Returns true if the polls are enough for an own verdict: a bad result, or two good ones, since a rate needs two. */
  #hasEnoughPolls(family: Family, isBad: boolean, rules: PollingRules): boolean {
    const { health, hasStatistics } = this.polls;
    if (this.#awaitsOtherFamily(family, rules)) return false;
    if (rules.gatedBy === 'stat') return hasStatistics || (isBad && rules.isShared);
    return isBad || health.goodPolls >= 2;
  }

  /** Returns true if a family has failed, and the other has had no turn yet. With groups, the state machine waits for it. */
  #awaitsOtherFamily(family: Family, { isShared, protocol }: PollingRules): boolean {
    const other = family === 'ipv4' ? 'ipv6' : 'ipv4';
    const { health, isJudged } = this.polls;
    const isFirst = health.failures > 0 && health.failures <= (this.monitored.protection?.fall ?? 1);
    return !isShared && isFirst && isPolledOver(this.monitored, other, protocol) && !isJudged[other];
  }

  get #isAvailable(): boolean {
    return this.verdict?.isAvailable ?? false;
  }

  #publish(
    poll: Pick<ParsedPoll, 'family' | 'endMs'>,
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
    this.source = FROM_POLL;
    this.#setVerdict(verdict);
    return hasChanged || event !== null
      ? { hasChanged, event: hasChanged ? buildEvent() : event }
      : NO_EFFECT;
  }

  /** Clears what is known about families that are not polled, because no poll would ever clear it. */
  #forgetUnpolledFamilies(protocol: PollingProtocol): void {
    const isPolled = (family: Family): boolean => isPolledOver(this.monitored, family, protocol);
    this.#damping?.keepOnly(isPolled);
    if (this.upFrom === NO_LOST_PATH) return;
    const { ipv4, ipv6 } = this.upFrom;
    this.upFrom = { ipv4: isPolled('ipv4') ? ipv4 : null, ipv6: isPolled('ipv6') ? ipv6 : null };
  }

  /** Takes the cache down because of its config. Returns the event if it was up. */
  #takeDown(
    evaluation: PollEvaluation | null,
    protocol: PollingProtocol,
    nowMs: number,
  ): AvailabilityEvent | null {
    const { monitored } = this;
    const family = monitored.hasIpv4 ? 'ipv4' : 'ipv6';
    const verdict =
      evaluation === null
        ? outOfService(monitored, this.verdict ?? DOWN)
        : judge(monitored, family, evaluation, null, protocol);
    const event = this.#isAvailable ? pollEvent(monitored, { family, endMs: nowMs }, verdict) : null;
    this.#setVerdict(verdict);
    return event;
  }

  #setVerdict(verdict: Verdict): void {
    this.verdict = keptVerdict(this.verdict, verdict);
  }
}
