import { isPolledLocally } from '../../health/cache-state.ts';
import { isProtected, levelOf } from '../../health/damping.ts';
import { isUpOver } from '../../health/family-events.ts';
import { findingsOf } from '../../health/findings.ts';
import { levelOver } from '../../health/overload.ts';
import { PAYLOAD_GAP_MS } from '../../health/payload-gap.ts';
import { unlessSlowOnce } from '../../health/slow-polls.ts';
import { Streak } from '../../health/streak.ts';
import { checkPoll, DOWN, type PollEvaluation } from '../../health/verdict.ts';
import type { Address } from './address.ts';
import type { Knowledge } from './knowledge.ts';
import type { ExtraPollResult } from './messages.ts';
import { isAnswer, isSlow, type Observation } from './observation.ts';
import type { OpinionQueue } from './opinion-queue.ts';
import type { OwnPolls } from './own-polls.ts';
import { opinionResult } from './poll-results.ts';
import type { Probes } from './probes.ts';
import { NEVER, SLOW_TICK_MS } from './timing.ts';
import { wantedOpinions } from './wanted-opinions.ts';

/** More concurrent second opinions would delay the polls of this monitor's own caches. */
const MAX_RUNNING = 400;

/** A handshake, the request, and the rest of a body that loses no packets. */
const ROUND_TRIPS = 3;

/** Polls a cache for the monitors that cannot reach it, and records the result. */
export class SecondOpinions {
  readonly #known: Knowledge;
  readonly #own: OwnPolls;
  readonly #probes: Probes;
  readonly #queue: OpinionQueue;
  /** The second opinions in a row of each protected address. */
  readonly #streaks = new WeakMap<Address, Streak>();
  /** The slow answers in a row of each address. */
  readonly #slowPolls = new WeakMap<Address, Streak>();
  /** The end of the last second opinion of each address that had a payload. */
  readonly #measuredMs = new WeakMap<Address, number>();
  /** Keyed by their numbers. */
  readonly #running = new Map<number, Address>();
  #started = 0;

  constructor(known: Knowledge, own: OwnPolls, probes: Probes, queue: OpinionQueue) {
    this.#known = known;
    this.#own = own;
    this.#probes = probes;
    this.#queue = queue;
  }

  /** Starts the polls that are due, and asks the groups whose polls a verdict waits for. */
  tick(isSlowTick: boolean): void {
    const known = this.#known;
    const { self, caches, effects, pace, nowMs } = known;
    // In an outage, most doubts are decided already.
    const isUrgent = (address: Address): boolean =>
      address.own?.isConfirmed === false ||
      address.isWaiting(nowMs) ||
      nowMs - address.deputiesSinceMs < SLOW_TICK_MS;
    const doubts = [...caches.doubts].filter((address) => isSlowTick || isUrgent(address));
    const { own, probes, awaited, awaitsDeputies } = wantedOpinions(known, doubts);
    known.awaitsDeputies = awaitsDeputies;
    const isBehind = this.#queue.run(own, Math.floor(pace.fewer(MAX_RUNNING)), known, (one) =>
      this.#start(one),
    );
    if (isBehind || pace.isShortOfCpu) self.busyMs = nowMs;
    for (const probe of probes) this.#probes.probeFailing(probe);
    if (awaited === null || this.#own.isUnsure) effects.push({ kind: 'ask' });
    else if (awaited.size > 0) effects.push({ kind: 'ask', groups: awaited });
  }

  /** Returns the address that a running second opinion is about, unless its result would no longer count. */
  addressOf(opinion: number): Address | undefined {
    const address = this.#running.get(opinion);
    return address && this.#isCurrent(address) ? address : undefined;
  }

  record(opinion: number, poll: ExtraPollResult | null): void {
    const { config, wallMs } = this.#known;
    const address = this.#running.get(opinion);
    if (address === undefined) return;
    this.#running.delete(opinion);
    this.#queue.end(address);
    if (poll === null || !this.#isCurrent(address, poll.endMs - poll.durationMs)) return;
    const evaluation = this.#evaluate(address, poll);
    const result = opinionResult(address, evaluation, config.pollingProtocol, wallMs);
    // Neither a firewall's error page nor a poll without the network shows that the path works.
    this.#own.recordResponse(address, poll, result.result !== 'failed' && poll.response === 'some');
    const repeated = this.#answerInGap(address, poll);
    if (repeated !== null || this.#damp(address, evaluation))
      this.#own.record(address, { ...poll, ...(repeated ?? result), isScheduled: false, lastPollMs: wallMs });
  }

  /** Returns this monitor's last healthy answer while the exporter of the cache may be restarting, or else null. */
  #answerInGap(
    address: Address,
    { evaluation, endMs }: ExtraPollResult,
  ): Pick<Observation, 'result' | 'verdict'> | null {
    const { own } = address;
    if (evaluation.kind === 'vitals') this.#measuredMs.set(address, endMs);
    else if (
      evaluation.isServing &&
      own?.result === 'healthy' &&
      endMs - (this.#measuredMs.get(address) ?? NEVER) < PAYLOAD_GAP_MS
    )
      return { result: own.result, verdict: own.verdict };
    return null;
  }

  #start(address: Address): void {
    const { config, effects, nowMs } = this.#known;
    const { cache, family } = address;
    if (isPolledLocally(cache.state)) {
      effects.push({ kind: 'poll-soon', cache: cache.name, family });
      this.#queue.end(address);
      return;
    }
    if (nowMs < address.deadlineMs || !address.needsDeputies) this.#probes.pollElsewhere(cache);
    const reason = config.unpollable.get(cache.name);
    const isKnownDead = address.decision.row === 'down' && address.own?.isConfirmed === true;
    const poll = { cache: cache.name, family, opinion: ++this.#started };
    this.#running.set(poll.opinion, address);
    if (reason === undefined) effects.push({ kind: 'send-opinion', poll, isKnownDead });
    else
      this.record(poll.opinion, {
        evaluation: { kind: 'error', reason },
        response: 'unsent',
        durationMs: 0,
        endMs: nowMs,
      });
  }

  /** Returns false once a new config has dropped the address, or this monitor has taken it over and has a newer result. */
  #isCurrent(address: Address, startMs = NEVER): boolean {
    const { cache, family, own } = address;
    const isReplaced = isPolledLocally(cache.state) && (own?.atMs ?? NEVER) >= startMs;
    return this.#known.caches.find(cache.name, family) === address && !isReplaced;
  }

  /** Applies the limits on time as a scheduled poll from far away does. */
  #evaluate(address: Address, { evaluation, durationMs, roundTripMs = 0 }: ExtraPollResult): PollEvaluation {
    if (evaluation.kind === 'error') return evaluation;
    const { cache, family, observations } = address;
    // The time of a long path must not excuse a body that was too slow for the cache's poller too.
    const limitMs = cache.timeoutMs + ROUND_TRIPS * roundTripMs;
    const isTooSlow = ({ isScheduled, verdict }: Observation): boolean =>
      isScheduled && findingsOf(verdict.cause).isTooSlow === true;
    if (durationMs > limitMs && observations.some(isTooSlow))
      return { kind: 'error', reason: `no complete answer within ${Math.round(limitMs)} ms` };
    const streak = this.#slowPolls.getOrInsertComputed(address, () => new Streak());
    const lenient = unlessSlowOnce(streak, cache.state.monitored, evaluation);
    // One slow answer is enough if it confirms that of another monitor.
    if (!isAnswering(address) && observations.some(isSlow)) return evaluation;
    return isUpOver(cache.state.decided ?? DOWN, family) ? lenient : evaluation;
  }

  /**
   * Applies `health.fall` and `health.rise`, and returns true if the poll counts. A failure waits only while this
   * monitor's answers keep the cache up, because the owner has already waited for its own.
   */
  #damp(address: Address, evaluation: PollEvaluation): boolean {
    const { monitored, decided: verdict } = address.cache.state;
    if (!isProtected(monitored) || verdict === null) return true;
    const cause = checkPoll(monitored, evaluation);
    const [from, to] = [levelOver(verdict, address.family, monitored), levelOf(cause)];
    const streak = this.#streaks.getOrInsertComputed(address, () => new Streak());
    const isEnough = streak.counts(from, to, monitored.protection);
    // An answer from an earlier incident may not have expired yet.
    const keepsCacheUp = isAnswering(address) && (address.own?.atMs ?? NEVER) >= incidentMs(address);
    return isEnough || cause.kind === 'not-available' || (to < from && !keepsCacheUp);
  }
}

/** Returns true if this monitor's last poll was answered and has not expired. */
const isAnswering = ({ own, observations }: Address): boolean =>
  own !== null && isAnswer(own) && observations.includes(own);

/** Returns the start of the pollers' trouble. It goes on while one of them fails, even if a stand-in answers for a while. */
function incidentMs({ needsDeputies, deputiesSinceMs, observations }: Address): number {
  const polls = observations.filter(({ isScheduled }) => isScheduled);
  return needsDeputies
    ? Math.min(deputiesSinceMs, ...polls.map(({ sinceMs }) => sinceMs ?? Infinity))
    : NEVER;
}
