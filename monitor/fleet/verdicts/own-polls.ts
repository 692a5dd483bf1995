import type { CacheName } from '../../../common/ids.ts';
import { hasOwnVerdict, isPolledLocally } from '../../health/cache-state.ts';
import { isProtected } from '../../health/damping.ts';
import { FAILED } from '../../health/overload.ts';
import { lacksResponse } from '../../health/response.ts';
import type { Address } from './address.ts';
import type { Knowledge } from './knowledge.ts';
import type { Finding, PollEnd, ScheduledPoll } from './messages.ts';
import { isAnswer, isSlow, type Observation } from './observation.ts';
import type { OpinionQueue } from './opinion-queue.ts';
import { type Failures, isUrgent, OwnFailures } from './own-failures.ts';
import type { Probes } from './probes.ts';
import type { OwnObservation } from './summaries.ts';
import { maxSilenceMs, NEVER, networkToleranceMs } from './timing.ts';

/** A finished poll by this monitor, scheduled or as a deputy. */
type OwnPoll = PollEnd & Finding & Pick<Observation, 'isScheduled'>;

type Draft = Omit<Observation, 'observer' | 'sequence' | 'changedMs'>;

/** Turns this monitor's polls into observations, and gets the proof that its failures need. */
export class OwnPolls {
  readonly #known: Knowledge;
  readonly #probes: Probes;
  readonly #queue: OpinionQueue;
  readonly #failures: OwnFailures;
  /** The failures that wait for proof that the network works, with the end of the wait. */
  readonly #unconfirmed = new Map<Address, number>();
  /** The answers of caches that have had too few polls here. */
  readonly #early = new WeakMap<Address, Draft>();
  readonly #observations: OwnObservation[] = [];
  #isCutOff = false;

  constructor(known: Knowledge, probes: Probes, queue: OpinionQueue) {
    this.#known = known;
    this.#probes = probes;
    this.#queue = queue;
    this.#failures = new OwnFailures(known);
  }

  /** True while a new failure waits for proof that the network works. */
  get isUnsure(): boolean {
    return this.#unconfirmed.size > 0;
  }

  /** Returns the observations since the last call. */
  takeObservations(): readonly OwnObservation[] {
    return this.#observations.splice(0);
  }

  /** Tests the network. That counts only if it is sent before the retry, so `markOverdue` dates that afterwards. */
  beforeRetry(address: Address): void {
    const failures = this.#failures.continue(address, this.#known.nowMs - address.cache.timeoutMs / 2);
    if (!failures.isConfirmed && isUrgent(failures, 1)) this.#testNetwork(address);
  }

  /** Marks the last answer as overdue. The deputies start their polls now. */
  markOverdue(address: Address): void {
    const failures = this.#failures.get(address);
    if (failures === undefined) return;
    failures.retriedMs = failures.latestMs = this.#known.nowMs;
    const { own } = address;
    if (own !== null && isAnswer(own)) this.#observe(address, { ...own, sinceMs: failures.sinceMs });
  }

  polled(poll: ScheduledPoll): void {
    const { caches } = this.#known;
    const { isUsable, finding } = poll;
    const address = caches.find(poll.cache, poll.family);
    if (address === undefined) return;
    const { own, observations } = address;
    const response = this.recordResponse(address, poll, isUsable) ? 'some' : poll.response;
    if (finding?.result === 'healthy' && this.#known.resting.renewOwn(address, poll.endMs)) return;
    if (poll.showsReach) caches.reached.add(address);
    const { durationMs, endMs } = poll;
    if (finding !== null)
      this.record(address, { ...finding, response, durationMs, endMs, isScheduled: true });
    else if (isUsable && poll.poller === 'health') this.#forgetFailures(address);
    // After a takeover, `health.fall` must not delay the proof for a failed second opinion.
    else if (poll.poller === 'health' && own?.result === 'failed' && observations.includes(own))
      this.record(address, { ...own, response, durationMs, endMs });
    this.release(poll.cache);
  }

  /** Records what a poll says about this monitor's network and its path. Returns true if it counts as a response. */
  recordResponse({ cache, path }: Address, poll: PollEnd, isUsable: boolean): boolean {
    const { self, paths, network } = this.#known;
    if (isUsable) paths.mergePath(self, path, { answeredMs: poll.endMs });
    return network.cachePolled(cache.cachegroup, poll, isUsable);
  }

  /** Records what a poll says about its cache. */
  record(address: Address, poll: OwnPoll): void {
    const { result } = poll;
    const { own } = address;
    // A timeout ends now. A response may have waited unread while this process was paused.
    const atMs = lacksResponse(poll.response) ? this.#known.nowMs : poll.endMs;
    let sinceMs: number | null = null;
    let isConfirmed = false;
    if (result === 'failed') ({ sinceMs, isConfirmed } = this.#failed(address, poll, atMs));
    else this.#forgetFailures(address);
    // Without this time, the last healthy answer of a dead member would outweigh an overload.
    if (result === 'unhealthy') sinceMs = own?.result === result ? Math.min(own.sinceMs ?? atMs, atMs) : atMs;
    const draft = { ...poll, isConfirmed, atMs, sinceMs: sinceMs === null ? null : Math.min(sinceMs, atMs) };
    this.#early.delete(address);
    if (result === 'failed' || !poll.isScheduled || hasOwnVerdict(address.cache.state))
      this.#observe(address, draft);
    else {
      this.#early.set(address, draft);
      // It shows that the cache is reachable, but must not become the first state, unless a slow poll has measured the rest.
      if (address.last !== null || own !== null || address.observations.some(isSlow))
        this.#observe(address, { ...draft, isScheduled: false });
    }
  }

  /** Reports the first answers of a cache as scheduled polls, once it has had enough of them. */
  release(name: CacheName): void {
    const cache = this.#known.caches.get(name);
    for (const address of cache !== undefined && hasOwnVerdict(cache.state) ? cache.addresses : []) {
      const draft = this.#early.get(address);
      this.#early.delete(address);
      if (draft !== undefined) this.#observe(address, draft);
    }
  }

  /** A cache that cannot be polled has a verdict from the config, which the other monitors need too. */
  recordUnpollable(): void {
    const { caches, config, nowMs } = this.#known;
    for (const { state, addresses } of caches.unpollable) {
      const { phase, own: verdict } = state;
      const [address] = addresses;
      if (phase !== 'unpollable' || verdict === null || address === undefined) continue;
      if (nowMs - (address.own?.atMs ?? NEVER) < config.intervalMs) continue;
      const poll = { isScheduled: true, response: 'unsent', durationMs: 0, lastPollMs: null } as const;
      this.record(address, { ...poll, endMs: nowMs, result: 'unhealthy', verdict });
    }
  }

  /** After a handover, this monitor's last polls must not look like those of an owner. */
  #retractPolls(): void {
    const { caches } = this.#known;
    for (const name of caches.handedOver) {
      const cache = caches.get(name);
      for (const address of cache === undefined || isPolledLocally(cache.state) ? [] : cache.addresses) {
        this.#early.delete(address);
        if (address.own?.isScheduled) this.#observe(address, { ...address.own, isScheduled: false });
      }
    }
    caches.handedOver.clear();
  }

  #forgetFailures(address: Address): void {
    this.#failures.delete(address);
    this.#unconfirmed.delete(address);
  }

  /** Confirms the failures whose proof has arrived since they ended. */
  tick(): void {
    const { caches, network, uplink, nowMs } = this.#known;
    this.#retractPolls();
    for (const [address, untilMs] of this.#unconfirmed) {
      if (nowMs > untilMs) this.#unconfirmed.delete(address);
      else this.#confirmLater(address, nowMs);
    }
    for (const address of this.#unconfirmed.keys()) {
      const failures = this.#failures.get(address);
      if (failures === undefined || nowMs < failures.repeatMs) continue;
      failures.repeatMs = Infinity;
      this.#pollAgain(address);
    }
    // Once the only other group has stopped asking, less proof is needed.
    const wasCutOff = this.#isCutOff;
    this.#isCutOff = network.suggestsCutOff(uplink.expected);
    if (wasCutOff && !this.#isCutOff) for (const address of caches.doubts) this.#confirmLater(address, nowMs);
  }

  #failed(address: Address, { response, durationMs, endMs, isScheduled }: OwnPoll, nowMs: number): Failures {
    const { self, paths, memory } = this.#known;
    const { cache, path } = address;
    // After a stall, `nowMs - durationMs` would date a request from an outage after its end.
    const startMs = endMs - durationMs;
    // The duration of a timeout is short too if most of it was stalls.
    const isRefused =
      durationMs < cache.timeoutMs / 2 && (response !== 'none' || nowMs - startMs < cache.timeoutMs);
    const failures = this.#failures.continue(address, startMs);
    if (isRefused && failures.refusedMs === NEVER) failures.refusedMs = nowMs;
    const wasConfirmed = failures.isConfirmed;
    failures.polls.add(FAILED);
    failures.attemptMs = Math.max(startMs, failures.retriedMs);
    failures.latestMs = nowMs;
    failures.response = response;
    if (!lacksResponse(response)) failures.isConfirmed = true;
    else if (this.#needsNewProof(address)) failures.isConfirmed = false;
    const isOpen =
      !this.#failures.confirm(address, failures, nowMs) && !this.#failures.isExcused(address, failures);
    const needsPoll = isOpen && isUrgent(failures);
    const needsProof = needsPoll || (isOpen && failures.hadNetwork);
    if (needsProof) this.#unconfirmed.set(address, nowMs + cache.timeoutMs);
    else this.#unconfirmed.delete(address);
    const remembered = failures.isConfirmed || needsProof ? null : memory.lastStateOf(address);
    if (remembered !== null && address.last === null) address.keepLastState(remembered);

    const known = self.paths.get(path);
    if (
      known?.failingMs == null &&
      (known?.answeredMs ?? NEVER) < failures.sinceMs - networkToleranceMs(cache.timeoutMs)
    )
      paths.mergePath(self, path, { failingMs: failures.sinceMs });

    // This failure may confirm an earlier one over the other IP family.
    for (const one of cache.addresses) if (one !== address) this.#confirmLater(one, nowMs);
    if (needsProof) this.#testNetwork(address);
    else if (failures.polls.failed === 1) this.#probes.pollNeighbour(address);
    // A dead cache stays up until both IP families have failed, so the other one comes first (D152).
    const mayBeUp = ({ own }: Address): boolean =>
      own?.result !== 'unhealthy' || isProtected(cache.state.monitored);
    const other = cache.addresses.find(
      (one) => cache.families.includes(one.family) && this.#failures.get(one) === undefined && mayBeUp(one),
    );
    const unsure = cache.addresses.find((one) => this.#failures.get(one)?.isConfirmed === false);
    // The second opinions before a takeover may have left the other family out.
    const isFirst = failures.polls.failed === 1 || (isScheduled && address.own?.isScheduled === false);
    if (isFirst && other !== undefined) this.#pollAgain(other);
    // Refusals come at once, so without a pause no more proof would fit between them.
    else if (needsPoll && !isFirst && isRefused) failures.repeatMs = nowMs + cache.timeoutMs / 2;
    else if (needsPoll) this.#pollAgain(address);
    else if (failures.isConfirmed && !wasConfirmed && unsure !== undefined) this.#pollAgain(unsure);
    return failures;
  }

  /** With `pessimistic` a failure overrules answers, so its proof must not outlast an outage of this monitor. */
  #needsNewProof({ cache }: Address): boolean {
    const { network, config, pace, nowMs } = this.#known;
    if (config.protocol !== 'pessimistic') return false;
    // A shortage of CPU must not let the proof outlast the start of the 503.
    if (network.isCutOff) return true;
    const fromMs = nowMs - pace.longer(maxSilenceMs(config));
    return !network.worked(cache.cachegroup, { fromMs, untilMs: nowMs, silentMs: fromMs });
  }

  #confirmLater(address: Address, nowMs: number): void {
    const { own } = address;
    const failures = this.#failures.get(address);
    if (own?.result !== 'failed' || failures?.isConfirmed !== false) return;
    const { hadNetwork } = failures;
    if (this.#failures.confirm(address, failures, nowMs)) {
      this.#unconfirmed.delete(address);
      this.#observe(address, { ...own, isConfirmed: true });
    } else if (failures.hadNetwork && !hadNetwork) {
      // Only the proof for the time after the request is missing now.
      this.#unconfirmed.set(address, nowMs + address.cache.timeoutMs);
      this.#testNetwork(address);
    }
  }

  #observe(address: Address, poll: Draft): void {
    const { self, nowMs } = this.#known;
    const { result, verdict, isScheduled, isConfirmed, atMs, sinceMs, lastPollMs, errorShare } = poll;
    // The clock makes the sequence continue after a restart.
    const sequence = Math.max(Math.round(nowMs), (address.own?.sequence ?? 0) + 1);
    const observation = {
      observer: self,
      result,
      verdict,
      isScheduled,
      lacks: poll.lacks,
      pollsBoth: address.cache.families.length > 1,
      isConfirmed,
      atMs,
      sinceMs,
      lastPollMs,
      errorShare,
      sequence,
      changedMs: NEVER,
    };
    address.setOwn(observation);
    this.#observations.push({ address, observation });
  }

  /** Polls other caches and groups now, to find out whether this monitor's network works. */
  #testNetwork(address: Address): void {
    const { refusedMs = NEVER } = this.#failures.get(address) ?? {};
    this.#probes.pollNeighbour(address, refusedMs);
    this.#probes.pollElsewhere(address.cache, refusedMs);
    this.#known.effects.push({ kind: 'ask' });
  }

  #pollAgain(address: Address): void {
    const { cache, family } = address;
    if (isPolledLocally(cache.state))
      this.#known.effects.push({ kind: 'poll-soon', cache: cache.name, family });
    else this.#queue.repeat(address);
  }
}
