import { backoffDelay } from '../../backoff.ts';
import { messageOf } from '../../log.ts';
import { type Clock, systemClock, systemTimers } from '../../time.ts';
import { loginDelayMs, mayUseDisk } from '../../traffic-ops/backoff.ts';
import { TrafficOpsClient } from '../../traffic-ops/client.ts';
import { validityProblem } from '../../traffic-ops/client-certificate.ts';
import {
  hasResponded,
  pauseAfter,
  refusesCredentials,
  retryAfterOf,
  TrafficOpsError,
} from '../../traffic-ops/errors.ts';
import { CdnFinder } from './cdn-finder.ts';
import { DecodeOnce } from './decode-once.ts';
import { configuredCdnOf, type TrafficOpsFeedOptions } from './feed-options.ts';
import { FeedReport } from './feed-report.ts';
import { SnapshotRejected } from './feed-setbacks.ts';
import type { FeedState } from './feed-state.ts';
import { loadCrConfig, loadMonitoring } from './load-documents.ts';
import { type Fetched, SnapshotIntake } from './snapshot-intake.ts';
import { StartupWait } from './startup-wait.ts';

/** The loop of the feed for one configuration: log in, then poll until the signal is aborted. */
export class FeedRun {
  readonly #options: TrafficOpsFeedOptions;
  readonly #state: FeedState;
  readonly #signal: AbortSignal;
  readonly #clock: Clock;
  readonly #client: TrafficOpsClient;
  readonly #report: FeedReport;
  readonly #cdnFinder: CdnFinder;
  readonly #wait: StartupWait;
  readonly #intake: SnapshotIntake;
  readonly #monitoring = new DecodeOnce(loadMonitoring);
  readonly #crConfig = new DecodeOnce(loadCrConfig);
  /** The pause that the last poll requires, because of `Retry-After`, an oversized response or refusals. */
  #pauseMs = 0;
  /** The polls in a row whose session was refused. Each of them logs in again. */
  #refusals = 0;
  /** The date of the snapshot that the last complete poll got. */
  #fetchedDate: number | undefined;

  constructor(options: TrafficOpsFeedOptions, state: FeedState, signal: AbortSignal) {
    const clock = options.clock ?? systemClock;
    const now = () => clock.now();
    const { connection, userAgent, monitorName, requestTimeoutMs, maxBytes } = options;
    this.#options = options;
    this.#state = state;
    this.#signal = signal;
    this.#clock = clock;
    this.#client = new TrafficOpsClient({
      connection,
      userAgent,
      now,
      timeoutMs: requestTimeoutMs,
      maxBytes,
      log: options.log,
    });
    this.#report = new FeedReport(options.log, now);
    this.#wait = new StartupWait(options.timers ?? systemTimers, (ms) => this.#stopWaiting(ms));
    this.#intake = new SnapshotIntake(options, state, this.#report, signal);
    this.#cdnFinder = new CdnFinder({
      client: () => state.client ?? this.#client,
      state,
      report: this.#report,
      configuredCdn: configuredCdnOf(options),
      monitorName,
      holdBackMs: options.shrinkHoldMs,
      now,
    });
  }

  /** Resolves when the signal is aborted. */
  async run(): Promise<void> {
    try {
      await this.#intake.start();
      while (!this.#signal.aborted) {
        await this.#logIn();
        while (this.#state.client !== undefined && !this.#signal.aborted) await this.#pollAndWait();
      }
    } finally {
      this.#client.close();
      this.#state.client?.close();
    }
  }

  /**
   * Retries until the login succeeds. Meanwhile it polls with the session of the previous credentials.
   * Without one, it falls back to the backup files after a few failures.
   */
  async #logIn(): Promise<void> {
    const { retry, random = Math.random } = this.#options;
    const state = this.#state;
    for (let failures = 1; !this.#signal.aborted; failures++) {
      try {
        await this.#wait.forLogin(this.#client.login(this.#signal), retry.diskAfterFailures);
        if (this.#signal.aborted) return;
        if (state.client !== undefined && state.loginError !== null) this.#report.newLoginWorks();
        state.client?.close();
        state.client = this.#client;
        state.loginError = null;
        state.usingDummyTo = false;
        return;
      } catch (error) {
        if (this.#signal.aborted) return;
        const problem = messageOf(error);
        const backoffMs = loginDelayMs(failures - 1, retry.minMs, retry.maxMs, random());
        const delayMs = Math.max(backoffMs, retryAfterOf(error));
        state.loginError = problem;
        state.observe(null, this.#clock.now());
        if (state.client !== undefined) {
          const polls = Math.max(1, Math.round(delayMs / this.#intervalMs));
          const isRejected = error instanceof TrafficOpsError && error.kind === 'login';
          const blamesPassword = isRejected && this.#options.connection.clientCertificate === undefined;
          this.#report.newLoginFailed(problem, blamesPassword, polls * this.#intervalMs);
          await this.#pollWithOldSession(polls);
          continue;
        }
        state.reachable = false;
        state.lastError = problem;
        state.setbacks.failed(problem, this.#clock.now());
        await this.#intake.followSeed();
        if (mayUseDisk(failures, retry.diskAfterFailures) || delayMs > backoffMs) {
          await this.#intake.useBackups();
          state.usingDummyTo = state.accepted !== undefined;
        }
        await this.#sleep(problem, delayMs);
      }
    }
  }

  /** Polls `polls` times at the usual interval, or until the session expires. */
  async #pollWithOldSession(polls: number): Promise<void> {
    for (let poll = 0; poll < polls; poll++) {
      if (this.#state.client === undefined || this.#signal.aborted) return;
      await this.#pollAndWait();
    }
  }

  async #pollAndWait(): Promise<void> {
    const startedAt = this.#clock.now();
    this.#state.pause = new AbortController();
    const problem = await this.#poll();
    const signal =
      this.#pauseMs > 0 ? this.#signal : AbortSignal.any([this.#signal, this.#state.pause.signal]);
    if (!this.#signal.aborted) await this.#sleep(problem, this.#untilNextPoll(startedAt), signal);
  }

  /** Polls both documents once. Returns the problem, or undefined on success. */
  async #poll(): Promise<string | undefined> {
    this.#pauseMs = 0;
    try {
      await this.#fetchAndApply();
      this.#refusals = 0;
      this.#state.reachable = true;
      this.#state.lastError = null;
      // Traffic Ops extends a session with each request, so an expired certificate fails only the next login.
      const expiry = validityProblem(this.#options.connection.clientCertificate, this.#clock.now());
      this.#state.observe(expiry, this.#clock.now());
      this.#report.trafficOpsWorks(expiry);
      return undefined;
    } catch (error) {
      if (this.#signal.aborted) return undefined;
      this.#refusals = refusesCredentials(error) && !this.#isSessionExpired(error) ? this.#refusals + 1 : 0;
      // The pause is 0, 1, 3, 7 intervals and so on.
      const backoffMs = backoffDelay(this.#intervalMs, Infinity, this.#refusals) - this.#intervalMs;
      this.#pauseMs = Math.max(pauseAfter(error), Math.min(backoffMs, this.#options.retry.maxMs));
      this.#state.reachable = hasResponded(error);
      this.#state.lastError = messageOf(error);
      this.#state.recordFailure(error, this.#clock.now());
      if (this.#isSessionExpired(error)) this.#state.client = undefined;
      // A rejected snapshot affects every monitor, so it is not reported as this process's problem.
      const pollError = error instanceof SnapshotRejected ? null : messageOf(error);
      this.#state.observe(pollError, this.#clock.now());
      if (pollError !== null) await this.#intake.followSeed();
      await this.#intake.useBackups();
      return messageOf(error);
    }
  }

  /** Returns true if the session has expired and cannot be renewed. */
  #isSessionExpired(error: unknown): boolean {
    if (!(error instanceof TrafficOpsError)) return false;
    return error.kind === 'login' || (error.status === 401 && this.#state.client !== this.#client);
  }

  async #fetch(): Promise<Fetched> {
    const signal = this.#signal;
    const client = this.#state.client ?? this.#client;
    const cdn = await this.#cdnFinder.refresh(signal);
    const kept = this.#state.accepted;
    const fetchMonitoring = (): Promise<Fetched['monitoring']> =>
      client.fetchMonitoring(
        cdn,
        (document) =>
          this.#monitoring.decode(
            document,
            kept && { document: kept.monitoringDocument, value: kept.snapshot.monitoring },
            kept?.snapshot.monitoring,
          ),
        signal,
      );
    let monitoring = await fetchMonitoring();
    const { value: crConfig, remoteAddress } = await client.fetchSnapshot(
      cdn,
      (document) =>
        this.#crConfig.decode(
          document,
          kept && { document: kept.snapshot.crConfig.document, value: kept.snapshot.crConfig },
          monitoring.value,
        ),
      signal,
    );
    // Only the CRConfig has a date. A snapshot between the two requests would give it to the old statuses.
    if (crConfig.stats.date !== this.#fetchedDate) monitoring = await fetchMonitoring();
    this.#fetchedDate = crConfig.stats.date;
    return { source: 'traffic-ops', cdn, monitoring, crConfig, remoteAddress };
  }

  async #fetchAndApply(): Promise<void> {
    const fetched = await this.#wait.forFetch(this.#fetch());
    if (!this.#signal.aborted) await this.#intake.offer(fetched);
  }

  async #stopWaiting(waitedMs: number): Promise<void> {
    if (this.#state.accepted !== undefined) return;
    await this.#intake.startFromBackups();
    if (this.#state.accepted === undefined) return;
    this.#state.usingDummyTo = this.#state.client === undefined;
    this.#report.tooSlow(waitedMs);
  }

  get #intervalMs(): number {
    return this.#intake.intervalMs;
  }

  #untilNextPoll(startedAt: number): number {
    const interval = this.#intervalMs;
    if (this.#pauseMs > 0) return Math.max(interval, this.#pauseMs);
    const left = startedAt + interval - this.#clock.now();
    return Math.min(interval, Math.max(0, left));
  }

  async #sleep(problem: string | undefined, delayMs: number, signal = this.#signal): Promise<void> {
    if (problem !== undefined) {
      this.#report.trafficOpsFailed(problem, this.#state.accepted?.snapshot, delayMs);
      await this.#intake.retryBackups();
    }
    await this.#clock.sleep(delayMs, signal);
  }
}
