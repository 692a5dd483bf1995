import { type CdnName, cdnName, monitorName } from '../ids.ts';
import { messageOf } from '../log.ts';
import { type Clock, systemClock, systemTimers } from '../time.ts';
import { loginDelayMs, mayUseDisk, pollIntervalMs } from './backoff.ts';
import { type BackupDocuments, BackupFiles } from './backup-files.ts';
import { CdnFinder } from './cdn-finder.ts';
import { TrafficOpsClient } from './client.ts';
import { validityProblem } from './client-certificate.ts';
import { crConfigProblem, dateMsOf } from './cr-config.ts';
import { DecodeOnce } from './decode-once.ts';
import {
  hasResponded,
  pauseAfter,
  refusesCredentials,
  retryAfterOf,
  SnapshotRejected,
  TrafficOpsError,
} from './errors.ts';
import type { TrafficOpsFeedOptions } from './feed-options.ts';
import { FeedReport } from './feed-report.ts';
import { type Accepted, type FeedState, isSameSnapshot, OWN_COPY } from './feed-state.ts';
import type { GzippedDocument } from './gzipped-document.ts';
import { loadCrConfig, loadMonitoring, withStatuses } from './load-documents.ts';
import type { Snapshot } from './monitoring.ts';
import type { PollingProtocol } from './polling-protocols.ts';
import {
  changedStatuses,
  type GuardConditions,
  lostPolls,
  RECENT_BACKUP_MS,
  ShrinkGuard,
  whileHeldBack,
} from './shrink-guard.ts';
import { StartupWait } from './startup-wait.ts';

type FreshDocuments = Pick<Snapshot, 'crConfig' | 'monitoring'>;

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
  readonly #backups: BackupFiles | undefined;
  readonly #configuredCdn: CdnName | undefined;
  readonly #monitoring = new DecodeOnce(loadMonitoring);
  readonly #crConfig = new DecodeOnce(loadCrConfig);
  /** The pause that the last poll requires, because of `Retry-After`, an oversized response or refusals. */
  #pauseMs = 0;
  /** The polls in a row whose session was refused. Each of them logs in again. */
  #refusals = 0;

  constructor(options: TrafficOpsFeedOptions, state: FeedState, signal: AbortSignal) {
    const clock = options.clock ?? systemClock;
    const now = () => clock.now();
    const { connection, userAgent, monitorName, requestTimeoutMs, maxBytes } = options;
    this.#options = options;
    this.#state = state;
    this.#signal = signal;
    this.#clock = clock;
    this.#configuredCdn = options.configuredCdn === '' ? undefined : cdnName(options.configuredCdn);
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
    this.#backups = options.backupFiles && new BackupFiles(options.backupFiles);
    this.#cdnFinder = new CdnFinder({
      client: () => state.client ?? this.#client,
      state,
      report: this.#report,
      configuredCdn: this.#configuredCdn,
      monitorName,
      holdMs: options.shrinkHoldMs,
      now,
    });
  }

  /** Resolves when the signal is aborted. */
  async run(): Promise<void> {
    try {
      await this.#useSeed();
      if (this.#options.startsFromBackups === true) await this.#startFromBackups();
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
        if (mayUseDisk(failures, retry.diskAfterFailures) || delayMs > backoffMs) {
          await this.#useBackups();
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
    const problem = await this.#poll();
    if (!this.#signal.aborted) await this.#sleep(problem, this.#untilNextPoll(startedAt));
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
      const backoffMs = Math.min(this.#intervalMs * (2 ** this.#refusals - 1), this.#options.retry.maxMs);
      this.#pauseMs = Math.max(pauseAfter(error), backoffMs);
      this.#state.reachable = hasResponded(error);
      this.#state.lastError = messageOf(error);
      this.#state.recordFailure(error, this.#clock.now());
      if (this.#isSessionExpired(error)) this.#state.client = undefined;
      // A rejected snapshot affects every monitor, so it is not reported as this process's problem.
      const pollError = error instanceof SnapshotRejected ? null : messageOf(error);
      this.#state.observe(pollError, this.#clock.now());
      await this.#useBackups();
      return messageOf(error);
    }
  }

  /** Returns true if the session has expired and cannot be renewed. */
  #isSessionExpired(error: unknown): boolean {
    if (!(error instanceof TrafficOpsError)) return false;
    return error.kind === 'login' || (error.status === 401 && this.#state.client !== this.#client);
  }

  async #fetch() {
    const signal = this.#signal;
    const client = this.#state.client ?? this.#client;
    const cdn = await this.#cdnFinder.find(signal);
    const kept = this.#state.accepted;
    const monitoring = await client.fetchMonitoring(
      cdn,
      (document) =>
        this.#monitoring.decode(
          document,
          kept && { document: kept.monitoringDocument, value: kept.snapshot.monitoring },
        ),
      signal,
    );
    const { value: crConfig, remoteAddress } = await client.fetchSnapshot(
      cdn,
      (document) =>
        this.#crConfig.decode(
          document,
          kept && { document: kept.snapshot.crConfig.document, value: kept.snapshot.crConfig },
        ),
      signal,
    );
    return { cdn, monitoring, crConfig, remoteAddress };
  }

  async #fetchAndApply(): Promise<void> {
    const { cdn, monitoring, crConfig, remoteAddress } = await this.#wait.forFetch(this.#fetch());
    if (this.#signal.aborted) return;
    this.#state.remoteAddress = remoteAddress;
    const fresh = { crConfig, monitoring: monitoring.value };
    await this.#preferRecentBackups(cdn, fresh);
    const problem = this.#problemOf(cdn, fresh);
    const nowMs = this.#clock.now();
    if (problem !== undefined) {
      this.#state.recordRejection(problem, crConfig.stats, monitoring.document, nowMs);
      if (this.#state.shrinkGuard.lost > 0) await this.#applyStatuses(fresh);
      throw new SnapshotRejected(problem, crConfig.stats, remoteAddress);
    }
    this.#state.addHistory(null, remoteAddress, crConfig.stats, nowMs);
    this.#state.setbacks.accept(dateMsOf(crConfig.stats), monitoring.document, nowMs);
    await this.#accept(
      { cdn, monitoring: monitoring.value, crConfig, source: 'traffic-ops' },
      monitoring.document,
    );
    await this.#saveBackups(crConfig.document, monitoring.document);
  }

  /** Returns the reason why a snapshot must not replace the current one, or undefined if it may. */
  #problemOf(cdn: CdnName, fresh: FreshDocuments): string | undefined {
    const { accepted, shrinkGuard } = this.#state;
    const nowMs = this.#clock.now();
    const problem = crConfigProblem(fresh.crConfig.stats, this.#state.previousOf(cdn), nowMs);
    if (problem !== undefined) {
      shrinkGuard.clearLost();
      return problem;
    }
    const inForce = accepted?.snapshot.cdn === cdn ? accepted.snapshot : undefined;
    return shrinkGuard.problem(inForce, fresh, this.#guardConditions(nowMs));
  }

  #guardConditions(nowMs: number): GuardConditions {
    const { shrinkHoldMs: holdMs } = this.#options;
    return { holdMs, intervalMs: this.#intervalMs, nowMs, pollingProtocol: this.#pollingProtocol };
  }

  get #pollingProtocol(): PollingProtocol {
    return this.#options.pollingProtocol ?? 'both';
  }

  /**
   * After a restart there is no current snapshot to compare a new one with. If this monitor would have held
   * the new one back without the restart, it uses the backup files instead.
   */
  async #preferRecentBackups(cdn: CdnName, fresh: FreshDocuments): Promise<void> {
    const isNeeded = this.#state.accepted === undefined && this.#options.shrinkHoldMs > 0;
    if (!isNeeded || this.#backups === undefined) return;
    const nowMs = this.#clock.now();
    const backup = await this.#backups.loadSince(nowMs - RECENT_BACKUP_MS);
    if (backup === null || backup.crConfig.stats.CDN_name !== cdn) return;
    const conditions = this.#guardConditions(nowMs);
    const holdMs = conditions.holdMs - (nowMs - backup.inForceMs);
    const problem =
      holdMs > 0
        ? new ShrinkGuard().problem(backup, fresh, { ...conditions, holdMs })
        : lostPolls(backup, fresh, conditions.pollingProtocol);
    if (problem !== undefined) await this.#acceptCopy(backup);
    else this.#options.onEvent?.({ kind: 'found', timeMs: nowMs, snapshot: backup });
  }

  /**
   * Applies only the cache statuses of a held-back snapshot, so that operators can still switch caches on and
   * off. They also go into the backup files, to survive a restart.
   */
  async #applyStatuses(fresh: FreshDocuments): Promise<void> {
    const { accepted } = this.#state;
    if (accepted === undefined) return;
    let { snapshot, monitoringDocument } = accepted;
    const statuses = changedStatuses(snapshot.monitoring, fresh, this.#pollingProtocol);
    const hasNewDate = snapshot.heldBack?.date !== (fresh.crConfig.stats.date ?? 0);
    if (statuses.size > 0 || (hasNewDate && this.#options.needsHeldDates)) {
      if (statuses.size > 0) monitoringDocument = await withStatuses(monitoringDocument, statuses);
      snapshot = whileHeldBack({ ...snapshot, monitoring: await loadMonitoring(monitoringDocument) }, fresh);
      this.#state.accepted = { ...accepted, snapshot, monitoringDocument };
      if (statuses.size > 0) this.#report.statusesChanged(snapshot.cdn, statuses);
      await this.#deliver(this.#state.accepted);
    }
    await this.#saveBackups(snapshot.crConfig.document, monitoringDocument);
  }

  async #accept(snapshot: Snapshot, monitoringDocument: GzippedDocument): Promise<void> {
    const before = this.#state.accepted?.snapshot;
    this.#state.accepted = { snapshot, monitoringDocument, acceptedAt: this.#clock.now() };
    if (isSameSnapshot(before, snapshot)) return;
    this.#report.accepted(snapshot);
    await this.#deliver(this.#state.accepted);
  }

  async #deliver({ snapshot, monitoringDocument }: Accepted): Promise<void> {
    try {
      await this.#options.onSnapshot(snapshot, monitoringDocument);
    } catch (error) {
      this.#report.notApplied(snapshot, messageOf(error));
    }
  }

  async #saveBackups(crConfig: GzippedDocument, monitoring: GzippedDocument): Promise<void> {
    try {
      await this.#backups?.save({ crConfig, monitoring });
      this.#report.backupWritten();
    } catch (error) {
      this.#report.backupNotWritten(messageOf(error));
    }
  }

  async #useSeed(): Promise<void> {
    const seed = this.#state.accepted === undefined ? this.#options.loadSeed?.() : null;
    if (seed === null || seed === undefined) return;
    try {
      await this.#acceptCopy(seed);
    } catch (error) {
      this.#report.backupNotUsed(messageOf(error));
    }
  }

  /** Missing or unusable files are not a problem yet: `#useBackups` reports them if Traffic Ops fails too. */
  async #startFromBackups(): Promise<void> {
    if (this.#state.accepted !== undefined || this.#backups === undefined) return;
    try {
      await this.#acceptCopy(await this.#backups.load());
    } catch {}
  }

  async #stopWaiting(waitedMs: number): Promise<void> {
    if (this.#state.accepted !== undefined) return;
    await this.#startFromBackups();
    if (this.#state.accepted === undefined) return;
    this.#state.usingDummyTo = this.#state.client === undefined;
    this.#report.tooSlow(waitedMs);
  }

  /** Uses the backup files if there is no snapshot yet. */
  async #useBackups(): Promise<void> {
    if (this.#state.accepted !== undefined || this.#backups === undefined) return;
    try {
      await this.#acceptCopy(await this.#backups.load());
    } catch (error) {
      this.#report.backupNotUsed(messageOf(error));
    }
  }

  /** @throws Error if the copy belongs to another CDN */
  async #acceptCopy({ monitoring, monitoringDocument, crConfig }: BackupDocuments): Promise<void> {
    const backupCdn = cdnName(crConfig.stats.CDN_name ?? '');
    // The configured name may be wrong, as Traffic Ops overrides it. A CDN that lists this monitor is ours.
    const isOurs = monitoring.monitors.has(monitorName(this.#options.monitorName));
    const cdn = this.#state.confirmedCdn ?? (isOurs ? backupCdn : this.#configuredCdn) ?? backupCdn;
    if (cdn !== backupCdn) throw new Error(`the backup files belong to CDN ${backupCdn}, not to CDN ${cdn}`);
    if (this.#signal.aborted) return;
    this.#state.addHistory(null, OWN_COPY, crConfig.stats, this.#clock.now());
    await this.#accept({ cdn, monitoring, crConfig, source: 'backup' }, monitoringDocument);
  }

  get #intervalMs(): number {
    const parameters = this.#state.accepted?.snapshot.monitoring.parameters;
    return pollIntervalMs(parameters, this.#options.fallbackIntervalMs);
  }

  #untilNextPoll(startedAt: number): number {
    const interval = this.#intervalMs;
    if (this.#pauseMs > 0) return Math.max(interval, this.#pauseMs);
    const left = startedAt + interval - this.#clock.now();
    return Math.min(interval, Math.max(0, left));
  }

  async #sleep(problem: string | undefined, delayMs: number): Promise<void> {
    if (problem !== undefined) {
      this.#report.trafficOpsFailed(problem, this.#state.accepted?.snapshot, delayMs);
    }
    await this.#clock.sleep(delayMs, this.#signal);
  }
}
