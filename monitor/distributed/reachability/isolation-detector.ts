import type { CacheName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';

export interface IsolationConfig {
  readonly otherGroups: number;
  readonly pollIntervalMs: number;
  /** The time between two requests to another group. */
  readonly peerIntervalMs: number;
}

/** The result of a poll over the network. */
export interface NetworkPoll {
  readonly cache: CacheName;
  readonly endMs: number;
  readonly durationMs: number;
  /**
   * The part of `durationMs` during which the event loop was stalled. The response may be that much older.
   */
  readonly stalledMs: number;
  /** True if there was no response, not even an error status: timeout, connection refused, no route. */
  readonly isSilent: boolean;
  /**
   * True if the verdict is waiting for a second opinion. Catch-up counts only polls with a verdict.
   */
  readonly isUndecided?: boolean;
}

/** The result of a request to another group. */
export interface GroupRequest {
  readonly group: string;
  readonly durationMs: number;
  readonly isAnswered: boolean;
}

interface CatchUp {
  /** Every cache has had two polls by this time, so any that are left belong to other monitors. */
  readonly untilMs: number;
  readonly unpolled: Set<CacheName>;
  readonly groups: Set<string>;
}

/**
 * A network outage shorter than this fraction of the poll timeout fails no poll, because TCP retransmits in
 * time. It must stay below one half: a refused connection is retried after half the timeout, and one outage
 * must not cause both refusals.
 */
const TOLERATED_TIMEOUT_FRACTION = 0.4;

/** TCP's minimum retransmission timeout. */
const MIN_TOLERATED_SILENCE_MS = 200;

/** Reference caches are probed this often per tolerated silence, because some are far away or down. */
const PROBES_PER_SILENCE = 4;

/** The maximum time for ignoring failures and for catching up, in multiples of `maxSilenceMs`. */
const GRACE_FACTOR = 2;

/** The monitor is isolated if no cache responds for longer than this. */
const maxSilenceMs = ({ pollIntervalMs, peerIntervalMs }: IsolationConfig): number =>
  2 * pollIntervalMs + peerIntervalMs;

/**
 * Distinguishes failed caches from a failure of this monitor's own network, in distributed mode only. An
 * isolated monitor sees every poll fail and would report all caches down. So while a poll is waiting and no
 * cache responds, reference caches of any group are probed. Responses from other monitors prove nothing: they
 * may be isolated too, or be reached over a different path.
 *
 * - A failed poll counts only if other caches responded throughout it. Otherwise it is ignored.
 * - If no cache has responded for two poll intervals plus one peer interval, or since startup, the monitor
 * returns 503 until it has polled all its caches and all other groups again.
 *
 * All times are on the monotonic clock.
 */
export class IsolationDetector {
  /** The zeros remain in legacy mode, where the rules do not apply. */
  #config: IsolationConfig = { otherGroups: 0, pollIntervalMs: 0, peerIntervalMs: 0 };
  #configuredMs = 0;
  #hasSetCaches = false;
  #caches: ReadonlySet<CacheName> = new Set();
  /** The longest silence that cannot fail a poll. */
  #toleratedSilenceMs = Number.POSITIVE_INFINITY;
  /** The time of the last response from any cache. */
  #lastResponseMs = Number.NEGATIVE_INFINITY;
  /** The time since which a poll has been waiting while no cache responds, or null. */
  #waitingSinceMs: number | null = null;
  /** The end of the last silence that was long enough to fail polls. */
  #resumedMs = Number.NEGATIVE_INFINITY;
  /** The end of each cache's first ignored failure since its last response. */
  readonly #firstIgnoredMs = new Map<CacheName, number>();
  /**
   * The progress of polling everything again after an isolation, or null if there is nothing to catch up on.
   */
  #catchUp: CatchUp | null = null;

  configure(config: IsolationConfig, nowMs: number): void {
    const isShorter = maxSilenceMs(config) < maxSilenceMs(this.#config);
    // A silence that was normal under the old limit must not count as isolation under the shorter one.
    if (isShorter && Number.isFinite(this.#lastResponseMs) && this.isolationReason(nowMs) === null)
      this.#lastResponseMs = nowMs;
    this.#config = config;
    this.#configuredMs = nowMs;
  }

  /**
   * Sets the caches that this monitor polls over the network.
   *
   * @param timeoutMs the shortest poll timeout in the CDN, or null if no cache is polled over the network
   */
  setCaches(caches: ReadonlySet<CacheName>, timeoutMs: number | null): void {
    const wasDisabled = this.#hasSetCaches && !this.isEnabled;
    this.#hasSetCaches = true;
    this.#caches = caches;
    this.#toleratedSilenceMs = Math.max(
      MIN_TOLERATED_SILENCE_MS,
      TOLERATED_TIMEOUT_FRACTION * (timeoutMs ?? Number.POSITIVE_INFINITY),
    );
    // There was no cache to poll until now, so the silence so far does not count.
    if (wasDisabled && this.isEnabled) this.#lastResponseMs = this.#configuredMs;
    keepOnly(this.#firstIgnoredMs, caches);
    // An isolated monitor takes over the caches of all other groups, and drops them when those respond again.
    const unpolled = this.#catchUp?.unpolled ?? [];
    for (const name of unpolled) if (!caches.has(name)) this.#catchUp?.unpolled.delete(name);
  }

  /** True in distributed mode if any cache is polled over the network. */
  get isEnabled(): boolean {
    return this.#config.pollIntervalMs > 0 && Number.isFinite(this.#toleratedSilenceMs);
  }

  /** Records a poll. Returns false if it must be ignored, because this monitor's network may be at fault. */
  recordPoll(poll: NetworkPoll): boolean {
    const { cache, endMs, stalledMs, isSilent, isUndecided = false } = poll;
    if (!this.isEnabled) return true;
    if (!isSilent) {
      this.#recordResponse(endMs, stalledMs);
      this.#firstIgnoredMs.delete(cache);
    } else if (!this.#isCacheAtFault(poll)) return false;
    if (!isUndecided) this.recordVerdict(poll);
    return true;
  }

  /** Records that a poll has produced a verdict. */
  recordVerdict({ cache, stalledMs }: Pick<NetworkPoll, 'cache' | 'stalledMs'>): void {
    if (stalledMs <= this.#config.pollIntervalMs) this.#catchUp?.unpolled.delete(cache);
    this.#endCatchUpIfDone();
  }

  /** The interval for checking whether to probe a reference cache, or null if the rules do not apply. */
  get probeCheckIntervalMs(): number | null {
    return this.isEnabled ? this.#toleratedSilenceMs / PROBES_PER_SILENCE : null;
  }

  /**
   * Notes whether a poll is waiting while no cache responds. Call it every `probeCheckIntervalMs`.
   *
   * @param isPolling returns true while any poll is running
   * @returns true if a reference cache should be probed now
   */
  checkSilence(nowMs: number, isPolling: () => boolean): boolean {
    if (!this.isEnabled) return false;
    const silenceMs = nowMs - this.#lastResponseMs;
    // A cache responded less than half a check interval ago.
    if (silenceMs < this.#toleratedSilenceMs / PROBES_PER_SILENCE / 2) return false;
    if (isPolling()) {
      this.#waitingSinceMs ??= nowMs;
      return true;
    }
    // A monitor that polls no caches must notice isolation too.
    return silenceMs > this.#maxSilenceMs / 2;
  }

  /** True while a poll is waiting and no cache responds: the monitor may have just lost its network. */
  get suspectsOutage(): boolean {
    return this.#waitingSinceMs !== null;
  }

  /** Records a response from a reference cache, with any status. */
  recordProbeResponse(nowMs: number): void {
    this.#recordResponse(nowMs, 0);
  }

  /** Records a finished request to a member of another group. */
  recordGroupRequest({ group, durationMs, isAnswered }: GroupRequest): void {
    // A slower response may be stale: it may have been queued while this process was suspended.
    if (!isAnswered || durationMs <= this.#config.peerIntervalMs) this.#catchUp?.groups.add(group);
    this.#endCatchUpIfDone();
  }

  /** Returns why this monitor must not serve verdicts now, or null if it may. */
  isolationReason(nowMs: number): string | null {
    if (!this.isEnabled) return null;
    const silenceMs = nowMs - this.#lastResponseMs;
    if (silenceMs > this.#maxSilenceMs) {
      const since = Number.isFinite(silenceMs) ? `for ${Math.round(silenceMs / 1000)} s` : 'since the start';
      return `this monitor is cut off from the caches: none has answered it ${since}`;
    }
    if (this.#catchUp === null || nowMs > this.#catchUp.untilMs) return null;
    return 'this monitor was cut off and has not yet asked all caches and groups again';
  }

  get #maxSilenceMs(): number {
    return maxSilenceMs(this.#config);
  }

  /** Returns true if a failed poll is the cache's fault rather than that of this monitor's network. */
  #isCacheAtFault({ cache, endMs, durationMs, stalledMs }: NetworkPoll): boolean {
    const silenceMs = endMs - this.#lastResponseMs;
    if (silenceMs > this.#maxSilenceMs) return false;
    // After an outage, TCP may retransmit too late for a slow cache to respond in time.
    const overlapsOutage = this.#resumedMs > endMs - durationMs + stalledMs;
    // If the poll was shorter than the tolerated silence, some cache must have responded since it started.
    if (silenceMs <= Math.min(this.#toleratedSilenceMs, durationMs) && !overlapsOutage) return true;
    // Responses are rare, but the monitor is not isolated, so it must not ignore failures forever.
    const firstIgnoredMs = this.#firstIgnoredMs.get(cache) ?? endMs;
    this.#firstIgnoredMs.set(cache, firstIgnoredMs);
    return endMs - firstIgnoredMs > GRACE_FACTOR * this.#maxSilenceMs;
  }

  #recordResponse(nowMs: number, stalledMs: number): void {
    const silenceMs = nowMs - this.#lastResponseMs;
    // Large responses are reported only after parsing, so times can arrive out of order.
    if (silenceMs < 0) return;
    // Silence counts only while a poll is waiting, and the wait is seen up to 1.5 check intervals late.
    // With a check every 200 ms: the last response arrives at 0 ms while a poll waits. The check at 99 ms
    // returns early, because that response is recent. The check at 299 ms sees the wait.
    const waitedMs =
      this.#waitingSinceMs === null
        ? 0
        : nowMs - this.#waitingSinceMs + (1.5 * this.#toleratedSilenceMs) / PROBES_PER_SILENCE;
    if (this.#waitingSinceMs !== null && nowMs >= this.#waitingSinceMs) this.#waitingSinceMs = null;
    if (
      Math.min(silenceMs, waitedMs) - stalledMs > this.#toleratedSilenceMs ||
      silenceMs > this.#maxSilenceMs
    )
      this.#resumedMs = nowMs;
    if (silenceMs > this.#maxSilenceMs) {
      // Failures during the isolation prove nothing about the caches, so their grace period restarts.
      this.#firstIgnoredMs.clear();
      if (Number.isFinite(silenceMs))
        this.#catchUp = {
          untilMs: nowMs + GRACE_FACTOR * this.#maxSilenceMs,
          unpolled: new Set(this.#caches),
          groups: new Set(),
        };
    }
    this.#lastResponseMs = nowMs;
  }

  #endCatchUpIfDone(): void {
    if (this.#catchUp === null) return;
    const { unpolled, groups } = this.#catchUp;
    if (unpolled.size === 0 && groups.size >= this.#config.otherGroups) this.#catchUp = null;
  }
}
