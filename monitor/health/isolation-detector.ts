import type { CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';

export interface ContactConfig {
  /** How many other groups there are. */
  readonly otherGroups: number;
  /** ms between two health polls of a cache. */
  readonly pollIntervalMs: number;
  /** ms between two requests to another group. */
  readonly peerIntervalMs: number;
}

/** The result of a poll over the network. */
export interface ContactPoll {
  readonly cache: CacheName;
  /** ms of the steady clock, which nobody can set. This file uses no other clock. */
  readonly endMs: number;
  readonly durationMs: number;
  /** For how many of these ms this process was held up. The answer may be older by this much. */
  readonly stalledMs: number;
  /** No answer at all, not even an error status: timeout, refused connection, no route. */
  readonly isSilent: boolean;
  /** Other groups are asked about the cache before it gets a verdict; `decided` follows. */
  readonly isUndecided?: boolean;
}

/** The result of a request to another group. */
export interface ContactQuestion {
  readonly group: string;
  readonly durationMs: number;
  readonly isAnswered: boolean;
}

interface CatchUp {
  readonly sinceMs: number;
  readonly unasked: Set<CacheName>;
  readonly groups: Set<string>;
}

/**
 * Share of a poll's timeout. A network cut shorter than this fails no poll, because TCP sends again in time.
 * It has to be less than half: that is the time between the two refusals that count as a failure
 * (`RepeatingConnection`), and both must not come from the same cut.
 */
const HARMLESS = 0.4;

/** TCP waits at least this long before it sends anything again, in ms. */
const LEAST_HARMLESS_MS = 200;

/** How many times witnesses are asked before a silence becomes harmful: some are far away or down. */
const LOOKS = 4;

/** In multiples of `limitMs`: how long failures are ignored, and how long asking everybody again may take. */
const PATIENCE = 2;

/** If no cache answers for longer than this, in ms, this monitor is cut off. */
const limitMs = ({ pollIntervalMs, peerIntervalMs }: ContactConfig): number =>
  2 * pollIntervalMs + peerIntervalMs;

/**
 * Tells failed caches from a failed network of this monitor. A monitor that is cut off sees every cache fail,
 * and would report them all as down. So while a poll waits and no cache answers, it asks witnesses: extra
 * polls of caches of any group. Answers of other monitors prove nothing: they may be cut off too, or be
 * reached over another path than the caches. Two rules, in distributed mode only:
 *
 * - A failed poll counts only if other caches answered during all of it. Otherwise it says nothing about its
 *   cache, and is ignored.
 * - If no cache has answered for two poll intervals and one peer interval, or none since the start, this
 *   monitor answers 503. It serves again when it has asked all of its own caches and all other groups once
 *   more.
 */
export class IsolationDetector {
  /** Stays like this in legacy mode, where the rules do not apply. */
  #config: ContactConfig = { otherGroups: 0, pollIntervalMs: 0, peerIntervalMs: 0 };
  /** Steady ms. */
  #configuredMs = 0;
  #isFollowing = false;
  #caches: ReadonlySet<CacheName> = new Set();
  /** The longest silence that costs no poll. */
  #harmlessMs = Number.POSITIVE_INFINITY;
  /** When any cache answered last. */
  #heardMs = Number.NEGATIVE_INFINITY;
  /** Since when a poll has been waiting while no cache answers; null: no such wait is known. */
  #waitingSinceMs: number | null = null;
  /** End of the last silence that was long enough to make polls fail. */
  #resumedMs = Number.NEGATIVE_INFINITY;
  /** For each cache: end of the first failed poll that was ignored since its last answer. */
  readonly #doubtedMs = new Map<CacheName, number>();
  /** After a cut: caches not asked again yet, and groups that were; null: there is nothing to catch up on. */
  #catchUp: CatchUp | null = null;

  /** @param nowMs steady */
  configure(config: ContactConfig, nowMs: number): void {
    const isShorter = limitMs(config) < limitMs(this.#config);
    // With the new, shorter limit a silence that was normal until now must not count as being cut off.
    if (isShorter && Number.isFinite(this.#heardMs) && this.lostBecause(nowMs) === null)
      // A large answer is reported after it is parsed, so others may have come since.
      this.#heardMs = Math.max(this.#heardMs, nowMs);
    this.#config = config;
    this.#configuredMs = nowMs;
  }

  /**
   * These caches are polled here over the network from now on.
   *
   * @param timeoutMs shortest timeout of a poll in this CDN; null: no monitor polls caches over the network
   */
  follow(caches: ReadonlySet<CacheName>, timeoutMs: number | null): void {
    const hadNobody = this.#isFollowing && !this.applies;
    this.#isFollowing = true;
    this.#caches = caches;
    this.#harmlessMs = Math.max(LEAST_HARMLESS_MS, HARMLESS * (timeoutMs ?? Number.POSITIVE_INFINITY));
    // Until now there was no cache to poll, so that silence does not count.
    if (hadNobody && this.applies) this.#heardMs = this.#configuredMs;
    keepOnly(this.#doubtedMs, caches);
    // A monitor that was cut off polls the caches of all other groups, but only until these answer it.
    const unasked = this.#catchUp?.unasked ?? [];
    for (const name of unasked) if (!caches.has(name)) this.#catchUp?.unasked.delete(name);
  }

  /** Whether these rules apply: in distributed mode, with caches that are polled over the network. */
  get applies(): boolean {
    return this.#config.pollIntervalMs > 0 && Number.isFinite(this.#harmlessMs);
  }

  /** Takes in the result of a poll. @returns whether it says something about its cache */
  polled(poll: ContactPoll): boolean {
    const { cache, endMs, stalledMs, isSilent, isUndecided = false } = poll;
    if (!this.applies) return true;
    if (!isSilent) {
      this.#heard(endMs, stalledMs);
      this.#doubtedMs.delete(cache);
    } else if (!this.#isFailure(poll)) return false;
    if (!isUndecided) this.decided(poll);
    return true;
  }

  /** The cache has a verdict from this poll. */
  decided({ cache, stalledMs }: Pick<ContactPoll, 'cache' | 'stalledMs'>): void {
    if (stalledMs <= this.#config.pollIntervalMs) this.#catchUp?.unasked.delete(cache);
    this.#endCatchingUp();
  }

  /** How often to check whether a witness is needed, in ms; null: never. */
  get lookEveryMs(): number | null {
    return this.applies ? this.#harmlessMs / LOOKS : null;
  }

  /** Whether to ask a witness now. @param isPolling whether any poll is under way */
  needsWitness(nowMs: number, isPolling: () => boolean): boolean {
    if (!this.applies) return false;
    const silenceMs = nowMs - this.#heardMs;
    // A cache has answered less than half a check interval ago.
    if (silenceMs < this.#harmlessMs / LOOKS / 2) return false;
    if (isPolling()) {
      this.#waitingSinceMs ??= nowMs;
      return true;
    }
    // A monitor that polls nothing also has to know whether it is cut off.
    return silenceMs > this.#limitMs / 2;
  }

  /** Whether a poll waits while no cache answers: perhaps this monitor has just lost its network. */
  get isInDoubt(): boolean {
    return this.#waitingSinceMs !== null;
  }

  /** A witness has answered, with any status. @param nowMs steady */
  witnessHeard(nowMs: number): void {
    this.#heard(nowMs, 0);
  }

  /** A member of another group was asked. */
  groupAsked({ group, durationMs, isAnswered }: ContactQuestion): void {
    // An answer that took longer may be old: it may have waited while this process was stopped.
    if (!isAnswered || durationMs <= this.#config.peerIntervalMs) this.#catchUp?.groups.add(group);
    this.#endCatchingUp();
  }

  /** Why this monitor must not report verdicts now, for people; null: it may. @param nowMs steady */
  lostBecause(nowMs: number): string | null {
    if (!this.applies) return null;
    const silenceMs = nowMs - this.#heardMs;
    if (silenceMs > this.#limitMs) {
      const since = Number.isFinite(silenceMs) ? `for ${Math.round(silenceMs / 1000)} s` : 'since the start';
      return `this monitor is cut off from the caches: none has answered it ${since}`;
    }
    if (this.#catchUp === null) return null;
    // By now each has had two turns. Those that were not asked do not belong to this monitor any more.
    if (nowMs - this.#catchUp.sinceMs > PATIENCE * this.#limitMs) {
      this.#catchUp = null;
      return null;
    }
    return 'this monitor was cut off and has not yet asked all caches and groups again';
  }

  get #limitMs(): number {
    return limitMs(this.#config);
  }

  /** Whether a failed poll is the fault of its cache, not of this monitor's network. */
  #isFailure({ cache, endMs, durationMs, stalledMs }: ContactPoll): boolean {
    const silenceMs = endMs - this.#heardMs;
    if (silenceMs > this.#limitMs) return false;
    // After a cut, TCP may send again too late for a slow cache to answer in time.
    const isPaused = this.#resumedMs > endMs - durationMs + stalledMs;
    // If the poll was shorter than a harmless silence, some cache must have answered since the poll began.
    if (silenceMs <= Math.min(this.#harmlessMs, durationMs) && !isPaused) return true;
    // This monitor hears little, but is not cut off: it must not ignore failures forever.
    const doubtedMs = this.#doubtedMs.get(cache) ?? endMs;
    this.#doubtedMs.set(cache, doubtedMs);
    return endMs - doubtedMs > PATIENCE * this.#limitMs;
  }

  #heard(nowMs: number, stalledMs: number): void {
    const silenceMs = nowMs - this.#heardMs;
    // Silence counts only while a poll waits. The wait may have begun up to 1.5 checks before it was noticed.
    const waitedMs =
      this.#waitingSinceMs === null ? 0 : nowMs - this.#waitingSinceMs + (1.5 * this.#harmlessMs) / LOOKS;
    this.#waitingSinceMs = null;
    if (Math.min(silenceMs, waitedMs) - stalledMs > this.#harmlessMs || silenceMs > this.#limitMs)
      this.#resumedMs = nowMs;
    if (silenceMs > this.#limitMs) {
      // Failures during the cut say nothing about the caches, so the time for ignoring them starts again.
      this.#doubtedMs.clear();
      if (Number.isFinite(silenceMs))
        this.#catchUp = { sinceMs: nowMs, unasked: new Set(this.#caches), groups: new Set() };
    }
    this.#heardMs = nowMs;
  }

  #endCatchingUp(): void {
    if (this.#catchUp === null) return;
    const { unasked, groups } = this.#catchUp;
    if (unasked.size === 0 && groups.size >= this.#config.otherGroups) this.#catchUp = null;
  }
}
