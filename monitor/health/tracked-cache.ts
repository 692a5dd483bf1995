import type { Family } from '../../common/snapshot/polling-protocols.ts';
import type { Ownership, PollingRules } from './cache-inputs.ts';
import { type CacheState, needsMorePolls, type Phase } from './cache-state.ts';
import { HEALTHY } from './cause.ts';
import { Damping, isProtected } from './damping.ts';
import { isUpOver } from './family-events.ts';
import { findingsOf } from './findings.ts';
import { isUpWithoutRate } from './first-rate.ts';
import { type ErrorShares, type Hold, type HoldReason, isActive, nextHold, reasonOf } from './hold.ts';
import { LocalPolls, lastEvaluation } from './local-polls.ts';
import { isPolledOver, type MonitoredCache, unprovenAfter } from './monitored-cache.ts';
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
  unansweredOver,
  type Verdict,
  verdictAfter,
} from './verdict.ts';

// Caches share these objects, to save memory.
const NO_POLLS = Object.freeze(new LocalPolls()) as LocalPolls;
const NO_FAMILIES: readonly Family[] = [];
const NONE_FAILED: Readonly<Record<Family, boolean>> = { ipv4: false, ipv6: false };

/** Makes the own verdict on a cache. It stays inside `CacheStates`, which hands it out as a `CacheState`. */
export class TrackedCache implements CacheState {
  monitored: MonitoredCache;
  phase: Phase = 'remote';
  /** Stays the same object while it is published alike, so that JSON rendered from it can be reused. */
  own: Verdict | null = null;
  lastPollMs: number | null = null;
  decisiveMs = -Infinity;
  unproven = NO_FAMILIES;
  polls = NO_POLLS;
  #rules: PollingRules;
  /** The family of the poll behind `own`, and the families over which that has failed. */
  #lastFamily: Family = 'ipv4';
  #hasFailed = NONE_FAILED;
  /** Null unless a protected cache is polled here or held. */
  #damping: Damping | null = null;

  constructor(monitored: MonitoredCache, rules: PollingRules) {
    this.monitored = monitored;
    this.#rules = rules;
  }

  /** Applies a new config. */
  configure(monitored: MonitoredCache, ownership: Ownership, rules: PollingRules): void {
    const [before, { protocol, others }] = [this.monitored, rules];
    const isPolled = (family: Family): boolean => isPolledOver(monitored, family, protocol);
    const isInService = monitored.status === 'REPORTED';
    this.monitored = monitored;
    this.#rules = rules;
    if (this.polls !== NO_POLLS) this.polls.reconfigure(before, monitored);
    // A change of status applies immediately, and so lifts a hold.
    if (!isProtected(monitored)) this.#damping = null;
    // No poll would ever clear what is known of a family that is not polled.
    this.#damping?.keepOnly(isPolled);
    // Other monitors may know at once how a cache does that returns to service.
    if (others.isShared && isInService && before.status !== 'REPORTED') this.own = null;
    this.unproven = unprovenAfter(this.unproven, before, monitored, protocol);
    const last = this.polls.health.last === null ? null : lastEvaluation(this.polls);
    this.assign(ownership);
    const problem = this.phase === 'unpollable' ? ownership.problem : null;
    if (this.phase === 'online' || problem !== null) this.lastPollMs = null;
    if (this.phase === 'online') this.#setOwn(onlineVerdict(monitored));
    else if (problem !== null) this.#takeDown({ kind: 'error', reason: problem });
    else if (monitored.status === 'ADMIN_DOWN' && this.own?.isAvailable) this.#takeDown(last);
  }

  /** Sets who polls the cache. When this monitor stops polling it, only a hold remains. */
  assign({ isPolledHere, problem }: Ownership): void {
    if (this.monitored.status === 'ONLINE') this.phase = 'online';
    else if (!isPolledHere) this.phase = 'remote';
    else if (problem !== null) this.phase = 'unpollable';
    else if (this.phase === 'remote') this.phase = 'starting';
    // The verdict from the config stays until the next poll, so the readiness gate need not wait.
    else if (this.phase !== 'starting') this.phase = 'local';
    if (this.acceptsPolls) return;
    if (this.phase === 'remote') this.own = null;
    this.polls = NO_POLLS;
    this.unproven = NO_FAMILIES;
    this.#damping = this.hold && new Damping(this.hold);
  }

  get hold(): Hold | null {
    return this.#damping?.hold ?? null;
  }

  get undecided(): CacheState['undecided'] {
    return this.#damping?.undecided ?? null;
  }

  get acceptsPolls(): boolean {
    return this.phase === 'starting' || this.phase === 'local';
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

  /** Keeps the hold in another monitor's verdict, for a second opinion or a takeover. */
  followHold({ isAvailable, cause }: Verdict): void {
    if (isAvailable && !this.acceptsPolls) this.#damping = null;
    else this.adoptHold(findingsOf(cause).hold ?? null);
  }

  /** Holds the cache for its errors, from its next poll on. */
  eject(errors: ErrorShares, nowMs: number): void {
    const { monitored } = this;
    if (isProtected(monitored)) this.#damped.hold = nextHold(this.hold, errors, monitored, nowMs);
  }

  endHold(reason: HoldReason, nowMs: number): void {
    const { hold } = this;
    if (isActive(hold, nowMs) && reasonOf(hold) === reason) this.#damped.hold = { ...hold, untilMs: nowMs };
  }

  /** Stores a poll. A health poll also judges the cache, unless `fall` or `rise` needs more. Needs `acceptsPolls`. */
  record(poll: ParsedPoll): void {
    if (this.polls === NO_POLLS) this.polls = new LocalPolls();
    const evaluation = this.polls.record(this.monitored, poll, this.#mayHaveWaited(poll.family));
    const isBad = evaluation.kind === 'error' || evaluation.notAvailable;
    if (poll.poller === 'health') this.#judge(poll, evaluation, isBad);
    // `Statistics` counts the good stat polls.
    else if (isBad) this.markPolled();
  }

  /** Notes that the statistics have had enough stat polls, or that these fail. */
  markPolled(): void {
    if (!needsMorePolls(this) || this.polls === NO_POLLS) return;
    const { polls } = this;
    polls.hasStatistics = true;
    const isJudged = polls.isJudged[this.#lastFamily] && !polls.needsHealthPoll;
    if (isJudged && !this.#awaitsOtherFamily(this.#lastFamily)) this.#endWait();
  }

  /** Takes the cache down over the families whose new address or port has had no result in time. */
  dropUnproven(): void {
    this.own &&= unansweredOver(this.unproven, this.monitored, this.own, this.#rules.protocol);
    this.unproven = NO_FAMILIES;
  }

  #judge(poll: ParsedPoll, evaluation: PollEvaluation, isBad: boolean): void {
    const [{ family }, cache, { protocol }] = [poll, this.monitored, this.#rules];
    const before = this.own ?? this.#shared;
    const isInGap = isInPayloadGap(this, poll);
    const cause = isInGap ? HEALTHY : checkPoll(cache, evaluation);
    const finding = isProtected(cache) ? { cache, family, cause, before } : null;
    const decides =
      finding === null ||
      this.#damped.countPoll(
        { ...finding, before: this.#baseline(family) },
        needsMorePolls(this) && this.#shared === null,
        this.unproven.includes(family) || (this.own === null && this.#shared?.isAvailable === false),
      );
    const isEnough = needsMorePolls(this) && this.#hasEnoughPolls(family, isBad);
    if (isEnough && !isUpWithoutRate(this, family, cause, protocol)) this.#endWait(family);
    if (!decides) return;

    this.decisiveMs = poll.monotonicMs;
    this.lastPollMs = evaluation.kind === 'vitals' ? evaluation.vitals.timeMs : poll.endMs;
    this.polls.isJudged[family] = true;
    this.#lastFamily = family;
    const hasFailed = evaluation.kind === 'error' && !isInGap;
    if (hasFailed !== this.#hasFailed[family]) this.#hasFailed = { ...this.#hasFailed, [family]: hasFailed };
    if (this.unproven.length > 0) this.unproven = this.unproven.filter((one) => one !== family);
    this.#setOwn(
      finding === null
        ? verdictAfter(cache, family, isGood(cause), cause, before, protocol)
        : this.#damped.judge(finding, protocol, poll.endMs),
    );
  }

  get #shared(): Verdict | null {
    return this.#rules.others.sharedVerdict(this.monitored.name);
  }

  /** Returns true if the network or a busy start may have delayed an answer. It then takes two slow ones in a row. */
  #mayHaveWaited(family: Family): boolean {
    const isDoubtful = this.monitored.isFar || needsMorePolls(this) || this.polls.failing[family] !== null;
    return isDoubtful && isUpOver(this.#shared ?? DOWN, family);
  }

  /** Returns the verdict that `fall` and `rise` count from. A failure that did not take the cache down needs no `rise`. */
  #baseline(family: Family): Verdict | null {
    return this.#hasFailed[family] ? (this.#shared ?? this.own) : (this.own ?? this.#shared);
  }

  /** Makes this monitor's polls count, unless that would cut `health.fall` or another monitor's hold or overload short. */
  #endWait(judgedNext?: Family): void {
    const { others, protocol } = this.#rules;
    if (mayMissOverload(this, others)) return;
    // A family that passed before the hold was adopted stays up until its next poll.
    const evadesHold = (family: Family): boolean =>
      family !== judgedNext &&
      isPolledOver(this.monitored, family, protocol) &&
      isUpOver(this.own ?? this.#shared ?? DOWN, family);
    const isHeld = isActive(this.hold, this.polls.health.last?.endMs ?? Infinity);
    if (isHeld && (evadesHold('ipv4') || evadesHold('ipv6'))) return;
    const { maxHoldMs = 0, maxErrorPercent = 0 } = this.monitored.protection ?? {};
    if (this.undecided === null && (maxHoldMs + maxErrorPercent === 0 || others.hasAsked))
      this.phase = 'local';
  }

  get #damped(): Damping {
    this.#damping ??= new Damping(null);
    return this.#damping;
  }

  /** Returns true if the polls are enough for an own verdict: a bad result, or two good ones, since a rate needs two. */
  #hasEnoughPolls(family: Family, isBad: boolean): boolean {
    const [{ health, hasStatistics }, { gatedBy, others }] = [this.polls, this.#rules];
    if (this.#awaitsOtherFamily(family)) return false;
    if (gatedBy === 'stat') return hasStatistics || (isBad && others.isShared);
    return isBad || health.goodPolls >= 2;
  }

  /** Returns true if a family has failed, and the other has had no turn yet. With groups, the state machine waits for it. */
  #awaitsOtherFamily(family: Family): boolean {
    const other = family === 'ipv4' ? 'ipv6' : 'ipv4';
    const [{ health, isJudged }, { others, protocol }] = [this.polls, this.#rules];
    const isFirst = health.failures > 0 && health.failures <= (this.monitored.protection?.fall ?? 1);
    return !others.isShared && isFirst && isPolledOver(this.monitored, other, protocol) && !isJudged[other];
  }

  /** Takes the cache down because of its config. */
  #takeDown(evaluation: PollEvaluation | null): void {
    const { monitored } = this;
    this.#setOwn(
      evaluation === null
        ? outOfService(monitored, this.own ?? DOWN)
        : judge(monitored, monitored.hasIpv4 ? 'ipv4' : 'ipv6', evaluation, null, this.#rules.protocol),
    );
  }

  #setOwn(verdict: Verdict): void {
    this.own = keptVerdict(this.own, verdict);
  }
}
