import { type CdnName, cdnName, monitorName } from '../../ids.ts';
import { messageOf } from '../../log.ts';
import { type Clock, systemClock } from '../../time.ts';
import { pollIntervalMs } from '../../traffic-ops/backoff.ts';
import type { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { newNames } from '../cache-identity.ts';
import { crConfigProblem, dateMsOf } from '../cr-config.ts';
import { changesCaches, type Documents, type PollChanges, pollChanges } from '../guards/poll-changes.ts';
import { prepareChecks } from '../guards/prepare-checks.ts';
import {
  changedStatuses,
  type GuardConditions,
  lostPolls,
  RECENT_BACKUP_MS,
  ShrinkGuard,
  type TrialFailure,
  whileHeldBack,
} from '../guards/shrink-guard.ts';
import { snapshotId } from '../guards/snapshot-id.ts';
import type { CrConfig, MonitoringConfig, Snapshot } from '../monitoring.ts';
import type { PollingProtocol } from '../polling-protocols.ts';
import { type BackupDocuments, BackupError, BackupFiles } from './backup-files.ts';
import { configuredCdnOf, type TrafficOpsFeedOptions } from './feed-options.ts';
import type { FeedReport } from './feed-report.ts';
import { SnapshotRejected } from './feed-setbacks.ts';
import { type Accepted, type FeedState, isSameSnapshot, OWN_COPY } from './feed-state.ts';
import { loadMonitoring, snapshotSlicer, withProfilesOf, withStatuses } from './load-documents.ts';
import { readSeed, seedWrittenMs } from './snapshot-seed.ts';
import { beatsAccepted, isSameCdn, readStoredSnapshots } from './stored-snapshots.ts';

/** Both documents, as Traffic Ops has just sent them, or as made from a CDN file. */
export interface Fetched {
  readonly source: 'traffic-ops' | 'file';
  readonly cdn: CdnName;
  readonly monitoring: { readonly value: MonitoringConfig; readonly document: GzippedDocument };
  readonly crConfig: CrConfig;
  readonly remoteAddress: string;
}

/** Decides which snapshot is in force: the newest from Traffic Ops, the previous one, or a stored copy. */
export class SnapshotIntake {
  readonly #options: TrafficOpsFeedOptions;
  readonly #state: FeedState;
  readonly #report: FeedReport;
  readonly #signal: AbortSignal;
  readonly #clock: Clock;
  readonly #backups: BackupFiles | undefined;

  constructor(options: TrafficOpsFeedOptions, state: FeedState, report: FeedReport, signal: AbortSignal) {
    this.#options = options;
    this.#state = state;
    this.#report = report;
    this.#signal = signal;
    this.#clock = options.clock ?? systemClock;
    this.#backups = options.backupFiles && new BackupFiles(options.backupFiles);
  }

  /** The time between polls of Traffic Ops. */
  get intervalMs(): number {
    const parameters = this.#state.accepted?.snapshot.monitoring.parameters;
    return pollIntervalMs(parameters?.get('tm.polling.interval'), this.#options.fallbackIntervalMs);
  }

  /**
   * Puts a snapshot in force. While its trial or the guard has no result, only its statuses apply.
   *
   * @throws SnapshotRejected if it is refused or held back
   */
  async offer(fetched: Fetched): Promise<void> {
    const { source, cdn, monitoring, crConfig, remoteAddress } = fetched;
    const state = this.#state;
    state.remoteAddress = remoteAddress;
    const fresh = { crConfig, monitoring: monitoring.value };
    await this.#preferRecentBackups(cdn, fresh);
    const hasTrials = this.#options.trial !== undefined;
    await snapshotSlicer.run(
      prepareChecks(state.accepted?.snapshot, fresh, this.#pollingProtocol, hasTrials),
    );
    // A file may go back to an earlier date, and must not get past the guard by naming another CDN.
    const isFile = source === 'file';
    const refusal = crConfigProblem(
      crConfig.stats,
      isFile ? undefined : state.previousOf(cdn),
      this.#clock.now(),
    );
    if (refusal === undefined) state.waitingSeed = undefined;
    const accepted = isFile || state.accepted?.snapshot.cdn === cdn ? state.accepted : undefined;
    const isReleased =
      refusal === undefined && accepted !== undefined && this.#isReleased(accepted.snapshot, fresh);
    const inForce = isReleased ? await this.#follow(accepted, fetched) : accepted?.snapshot;
    const failure = refusal === undefined && inForce !== undefined ? await this.#try(inForce, fresh) : null;
    if (failure === 'pending' || this.#signal.aborted) return;
    const nowMs = this.#clock.now();
    if (refusal !== undefined) state.shrinkGuard.clearHeldBack();
    else state.shrinkGuard.record(inForce, fresh, this.#guardConditions(nowMs), failure);
    if (state.shrinkGuard.isUndecided) {
      state.withdrawRejection(nowMs);
      return this.#applyStatuses(fresh);
    }
    const problem = refusal ?? state.shrinkGuard.heldBack?.problem;
    if (problem !== undefined) {
      state.recordRejection(problem, crConfig.stats, monitoring.document, nowMs);
      if (state.shrinkGuard.heldBack !== null) await this.#applyStatuses(fresh);
      throw new SnapshotRejected(problem, crConfig.stats, remoteAddress);
    }
    state.addHistory(null, remoteAddress, crConfig.stats, nowMs);
    state.setbacks.accept(dateMsOf(crConfig.stats), monitoring.document, nowMs);
    await this.#accept({ cdn, ...fresh, source }, monitoring.document);
    await this.#saveBackups(crConfig.document, monitoring.document);
  }

  /** Returns true if routers may have a snapshot with other caches than those in force. */
  #isReleased(inForce: Documents, fresh: Documents): boolean {
    const id = snapshotId(fresh);
    return (
      id !== snapshotId(inForce) && this.#options.isReleased?.(id) === true && changesCaches(inForce, fresh)
    );
  }

  /**
   * Puts a released snapshot in force with the old profiles, which routers do not see, so that only the new ones
   * remain to be tried. Returns it, or undefined if there is no reason to keep them.
   */
  async #follow({ snapshot, monitoringDocument }: Accepted, fetched: Fetched): Promise<Snapshot | undefined> {
    const { cdn, source, crConfig, monitoring } = fetched;
    const fresh = { crConfig, monitoring: monitoring.value };
    const isRisky = (before: Documents): boolean =>
      (pollChanges(before, fresh) ?? lostPolls(before, fresh, this.#pollingProtocol)) !== undefined;
    if (this.#state.shrinkGuard.heldBack !== null) this.#report.released(cdn);
    if (this.#options.shrinkHoldMs === 0 || !isRisky(snapshot)) return undefined;
    const { caches } = snapshot.monitoring;
    const renamed = newNames(caches, fresh.monitoring.caches);
    const profiles = new Map([...caches].map(([name, { profile }]) => [renamed.get(name) ?? name, profile]));
    const document = await withProfilesOf(monitoring.document, monitoringDocument, profiles);
    const mixed = { cdn, source, crConfig, monitoring: await loadMonitoring(document, fresh.monitoring) };
    if (!isRisky(mixed) || (await this.#needsNewSettings(mixed, fresh))) return undefined;
    await this.#accept(mixed, document);
    return mixed;
  }

  /** Tries the new poll settings of a snapshot. Returns null if they pass, or need no trial. */
  async #try(inForce: Documents, fresh: Documents): Promise<TrialFailure | 'pending' | null> {
    const { trial } = this.#options;
    const state = this.#state;
    const changes = this.#changesToTry(inForce, fresh);
    if (trial === undefined || changes === null || state.trials.resultOf(changes) === 'passed') return null;
    if (state.trials.resultOf(changes) === 'pending') state.withdrawRejection(this.#clock.now());
    await this.#applyStatuses(fresh);
    await this.#untilNextPoll(state.trials.run(changes, trial));
    const result = state.trials.resultOf(changes);
    return result === 'passed' ? null : result;
  }

  async #needsNewSettings(old: Documents, fresh: Documents): Promise<boolean> {
    const changes = this.#changesToTry(old, fresh);
    return changes !== null && (await this.#options.needsNewSettings?.(changes, this.#signal)) === true;
  }

  /** Settings that cannot work at all are held back without a trial. */
  #changesToTry(inForce: Documents, fresh: Documents): PollChanges | null {
    const { trial, shrinkHoldMs } = this.#options;
    const changes = trial === undefined || shrinkHoldMs === 0 ? null : pollChanges(inForce, fresh);
    return changes === null || lostPolls(inForce, fresh, this.#pollingProtocol) !== undefined
      ? null
      : changes;
  }

  /** Waits for a trial, but for at most one interval, so that long timeouts do not delay the next statuses. */
  async #untilNextPoll<Result>(running: Promise<Result>): Promise<Result | null> {
    const ended = new AbortController();
    const due = this.#clock.sleep(
      this.intervalMs,
      AbortSignal.any([ended.signal, this.#signal, this.#state.pause.signal]),
    );
    return Promise.race([running, due.then(() => null)]).finally(() => ended.abort());
  }

  #guardConditions(nowMs: number): GuardConditions {
    return {
      holdBackMs: this.#options.shrinkHoldMs,
      intervalMs: this.intervalMs,
      nowMs,
      pollingProtocol: this.#pollingProtocol,
      isFile: this.#options.cdnFile !== undefined,
      countAnswering: this.#options.countAnswering,
    };
  }

  get #pollingProtocol(): PollingProtocol {
    return this.#options.pollingProtocol ?? 'both';
  }

  /**
   * After a restart there is no current snapshot to compare a new one with. If this monitor might have held
   * the new one back without the restart, it uses the backup files first.
   */
  async #preferRecentBackups(cdn: CdnName, fresh: Documents): Promise<void> {
    const isNeeded = this.#state.accepted === undefined && this.#options.shrinkHoldMs > 0;
    if (!isNeeded || this.#backups === undefined) return;
    const nowMs = this.#clock.now();
    const backup = await this.#backups.loadSince(nowMs - RECENT_BACKUP_MS);
    if (backup === null || backup.crConfig.stats.CDN_name !== cdn) return;
    const conditions = this.#guardConditions(nowMs);
    const holdBackMs = conditions.holdBackMs - (nowMs - backup.inForceMs);
    const guard = new ShrinkGuard();
    if (holdBackMs > 0) guard.record(backup, fresh, { ...conditions, holdBackMs });
    const problem =
      holdBackMs > 0 ? guard.heldBack?.problem : lostPolls(backup, fresh, conditions.pollingProtocol);
    if (problem !== undefined || guard.isUndecided || !(await this.#skipsTrial(backup, fresh)))
      await this.#acceptCopy(backup);
    else this.#options.onEvent?.({ kind: 'found', timeMs: nowMs, snapshot: backup });
  }

  /** Other monitors may hold new settings back, so a start skips their trial only if the old ones have stopped working. */
  async #skipsTrial(backup: Documents, fresh: Documents): Promise<boolean> {
    if (this.#changesToTry(backup, fresh) === null) return true;
    return (await this.#untilNextPoll(this.#needsNewSettings(backup, fresh))) === true;
  }

  /**
   * Applies only the cache statuses of a held-back snapshot, so that operators can still switch caches on and
   * off. They also go into the backup files, to survive a restart.
   */
  async #applyStatuses(fresh: Documents): Promise<void> {
    const { accepted } = this.#state;
    if (accepted === undefined) return;
    let { snapshot, monitoringDocument } = accepted;
    const statuses = changedStatuses(snapshot.monitoring, fresh, this.#pollingProtocol);
    const hasNewDate = snapshot.heldBack?.date !== (fresh.crConfig.stats.date ?? 0);
    if (statuses.size > 0 || (hasNewDate && this.#options.needsHeldBackDates)) {
      if (statuses.size > 0) monitoringDocument = await withStatuses(monitoringDocument, statuses);
      const monitoring = await loadMonitoring(monitoringDocument, snapshot.monitoring);
      snapshot = whileHeldBack({ ...snapshot, monitoring }, fresh);
      this.#state.accepted = { ...accepted, snapshot, monitoringDocument };
      if (statuses.size > 0) this.#report.statusesChanged(snapshot.cdn, statuses);
      await this.#deliver(this.#state.accepted);
    }
    await this.#saveBackups(snapshot.crConfig.document, monitoringDocument);
  }

  async #accept(snapshot: Snapshot, monitoringDocument: GzippedDocument): Promise<void> {
    const before = this.#state.accepted?.snapshot;
    this.#state.accepted = { snapshot, monitoringDocument, acceptedAt: this.#clock.now() };
    this.#state.trials.reset();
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
    const state = this.#state;
    try {
      await this.#backups?.save({ crConfig, monitoring });
      if (state.backupProblem !== null) this.#report.backupWrittenAgain();
      state.backupProblem = null;
    } catch (error) {
      if (state.backupProblem === null) this.#report.backupNotWritten(messageOf(error));
      state.backupProblem = error instanceof BackupError ? error.problem : messageOf(error);
    }
  }

  /** Repeats a failed write of the backup files. Call it after a failed poll; a good one writes them anyway. */
  async retryBackups(): Promise<void> {
    const { accepted, backupProblem } = this.#state;
    if (accepted !== undefined && backupProblem !== null)
      await this.#saveBackups(accepted.snapshot.crConfig.document, accepted.monitoringDocument);
  }

  /** Puts the newest stored snapshot in force, if there is none yet and the options have a seed. */
  async start(): Promise<void> {
    const { loadSeed, seedDir } = this.#options;
    if (this.#state.accepted !== undefined) return;
    const given = await loadSeed?.();
    if (given) await this.#acceptSeed(given);
    if (seedDir === undefined) return;
    const nowMs = this.#clock.now();
    this.#state.seedWrittenMs = await seedWrittenMs(seedDir).catch(() => null);
    const { backup, newerSeed } = await readStoredSnapshots(this.#backups, seedDir, nowMs, (problem) =>
      this.#report.seedNotUsed(problem),
    );
    const usable = typeof backup === 'string' ? null : backup;
    if (newerSeed !== null) {
      const isRecent = usable !== null && usable.inForceMs >= nowMs - RECENT_BACKUP_MS;
      if (isRecent && (await this.#needsBackup(usable, newerSeed)))
        await this.#holdSeedBack(usable, newerSeed);
      else await this.#acceptSeed(newerSeed);
    }
    if (usable !== null && this.#state.accepted === undefined) await this.#acceptCopy(usable).catch(() => {});
  }

  /** Returns true if the caches can be polled with the backup's settings, but not with the seed's. */
  async #needsBackup(backup: Documents, seed: Documents): Promise<boolean> {
    if (!isSameCdn(backup, seed)) return false;
    return this.#stopsPolls(backup, seed) || this.#needsNewSettings(seed, backup);
  }

  #stopsPolls(inForce: Documents, seed: Documents): boolean {
    return this.#options.shrinkHoldMs > 0 && lostPolls(inForce, seed, this.#pollingProtocol) !== undefined;
  }

  /** The backup has the seed's statuses from the start, so that a drained cache is never served. */
  async #holdSeedBack(backup: BackupDocuments, seed: BackupDocuments): Promise<void> {
    const statuses = changedStatuses(backup.monitoring, seed, this.#pollingProtocol);
    const monitoringDocument = await withStatuses(backup.monitoringDocument, statuses);
    const monitoring = await loadMonitoring(monitoringDocument);
    await this.#acceptCopy({ ...backup, monitoring, monitoringDocument }).catch(() => {});
    this.#state.waitingSeed = seed;
  }

  /** Puts a newer seed in force. Call it whenever Traffic Ops or the CDN file fails to deliver a snapshot. */
  async followSeed(): Promise<void> {
    const [state, { seedDir }] = [this.#state, this.#options];
    if (seedDir === undefined) return;
    try {
      const writtenMs = await seedWrittenMs(seedDir);
      if (writtenMs !== state.seedWrittenMs) {
        state.seedWrittenMs = writtenMs;
        const seed = await readSeed(seedDir);
        if (seed !== null && (state.accepted === undefined || beatsAccepted(seed, state.accepted)))
          state.waitingSeed = seed;
      }
      const seed = state.waitingSeed;
      if (seed === undefined) return;
      if (await this.#passesTrial(seed)) await this.#acceptSeed(seed);
      else this.#report.seedHeldBack(seedDir);
    } catch (error) {
      this.#report.seedNotUsed(messageOf(error));
    }
  }

  /** Returns true if a seed may replace the snapshot in force. Until then, only its statuses apply. */
  async #passesTrial(seed: Documents): Promise<boolean> {
    const [{ accepted, trials }, { trial }] = [this.#state, this.#options];
    if (accepted === undefined) return true;
    const changes = this.#changesToTry(accepted.snapshot, seed);
    if (changes === null && !this.#stopsPolls(accepted.snapshot, seed)) return true;
    await this.#applyStatuses(seed);
    if (changes === null || trial === undefined) return false;
    if (trials.resultOf(changes) !== 'passed') await this.#untilNextPoll(trials.run(changes, trial));
    return trials.resultOf(changes) === 'passed';
  }

  /** The seed is in force whether or not it can be written to the backup files. */
  async #acceptSeed(seed: BackupDocuments): Promise<void> {
    const { seedDir } = this.#options;
    try {
      await this.#acceptCopy(seed);
      if (this.#signal.aborted) return;
      if (seedDir !== undefined) this.#report.seedUsed(seedDir, seed.crConfig.stats.date ?? 0);
      await this.#saveBackups(seed.crConfig.document, seed.monitoringDocument);
    } catch (error) {
      this.#report.backupNotUsed(messageOf(error));
    }
    this.#state.waitingSeed = undefined;
  }

  /** Missing or unusable files are not a problem yet: `useBackups` reports them if Traffic Ops fails too. */
  async startFromBackups(): Promise<void> {
    if (this.#state.accepted !== undefined || this.#backups === undefined) return;
    try {
      await this.#acceptCopy(await this.#backups.load());
    } catch {}
  }

  /** Uses the backup files if there is no snapshot yet. */
  async useBackups(): Promise<void> {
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
    const cdn =
      this.#state.confirmedCdn ?? (isOurs ? backupCdn : configuredCdnOf(this.#options)) ?? backupCdn;
    if (cdn !== backupCdn) throw new Error(`the backup files belong to CDN ${backupCdn}, not to CDN ${cdn}`);
    if (this.#signal.aborted) return;
    this.#state.addHistory(null, OWN_COPY, crConfig.stats, this.#clock.now());
    await this.#accept({ cdn, monitoring, crConfig, source: 'backup' }, monitoringDocument);
  }
}
