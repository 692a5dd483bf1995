import { parseDocument } from '../../json/document.ts';
import { Fields } from '../../json/fields.ts';
import { messageOf } from '../../log.ts';
import { type Clock, systemClock } from '../../time.ts';
import { type CdnFile, CdnFileError, FILE_TEXT, type FileVersion } from '../cdn-file/cdn-file.ts';
import { isAhead } from '../cr-config.ts';
import { BackupFiles } from './backup-files.ts';
import type { TrafficOpsFeedOptions } from './feed-options.ts';
import { FeedReport } from './feed-report.ts';
import { SnapshotRejected } from './feed-setbacks.ts';
import type { FeedState } from './feed-state.ts';
import { loadCdnFile } from './load-cdn-file.ts';
import { type Fetched, SnapshotIntake } from './snapshot-intake.ts';

/** The pause between reads. A file on disk must stay unchanged for this long. */
export const READ_EVERY_MS = 1000;

/** The loop of the feed for a CDN file: each version becomes a snapshot, as if Traffic Ops had sent it. */
export class CdnFileRun {
  readonly #options: TrafficOpsFeedOptions;
  readonly #state: FeedState;
  readonly #signal: AbortSignal;
  readonly #clock: Clock;
  readonly #report: FeedReport;
  readonly #intake: SnapshotIntake;
  /** The last valid version, whether it is in force or held back. */
  #valid: { readonly text: string; readonly fetched: Fetched } | null = null;
  /** The last invalid version, so that it is parsed only once. */
  #invalid: { readonly text: string; readonly error: CdnFileError } | null = null;

  constructor(options: TrafficOpsFeedOptions, state: FeedState, signal: AbortSignal) {
    this.#options = options;
    this.#state = state;
    this.#signal = signal;
    this.#clock = options.clock ?? systemClock;
    this.#report = new FeedReport(options.log, () => this.#clock.now());
    this.#intake = new SnapshotIntake(options, state, this.#report, signal);
  }

  /** Resolves when the signal is aborted. */
  async run(open: () => CdnFile | Promise<CdnFile>): Promise<void> {
    this.#state.usingDummyTo = false;
    await this.#intake.start();
    const file = await open();
    try {
      let offered: FileVersion | null = null;
      for (let waitedMs = 0; !this.#signal.aborted; waitedMs += READ_EVERY_MS) {
        const version = await file.read();
        // Offering a version again confirms it, or continues to hold it back or try it.
        const isDue = waitedMs >= this.#intake.intervalMs || this.#state.pause.signal.aborted;
        if (version !== null && (version !== offered || isDue)) {
          this.#state.pause = new AbortController();
          await this.#offer(file.name, version);
          [offered, waitedMs] = [version, 0];
        } else if (offered === null) await this.#intake.followSeed();
        await this.#clock.sleep(READ_EVERY_MS, this.#signal);
      }
    } finally {
      await file.close();
    }
  }

  async #offer(name: string, version: FileVersion): Promise<void> {
    const state = this.#state;
    let problem: string | null = null;
    try {
      const fetched = await this.#load(version);
      if (this.#signal.aborted) return;
      await this.#intake.offer(fetched);
      this.#report.fileUsed(name);
    } catch (error) {
      if (this.#signal.aborted) return;
      problem = `${name}: ${messageOf(error)}`;
      const [stats, nowMs] = [error instanceof SnapshotRejected ? error.stats : {}, this.#clock.now()];
      state.addHistory(problem, '', stats, nowMs);
      if (!(error instanceof SnapshotRejected)) {
        const dateMs = 'text' in version ? Math.floor(version.changedMs / 1000) * 1000 : null;
        state.shrinkGuard.clearHeldBack();
        state.setbacks.reject({ kind: 'refused', dateMs, reason: problem, untilMs: null }, null, nowMs);
        await this.#intake.followSeed();
      }
      await this.#intake.useBackups();
      await this.#intake.retryBackups();
      this.#report.fileNotUsed(problem, state.accepted?.snapshot);
    }
    // A bad file is a refused snapshot, not an outage.
    state.reachable = true;
    state.lastError = problem;
    state.isFileMissing = 'problem' in version;
    state.loginError = null;
    state.observe(null, this.#clock.now());
  }

  async #load(version: FileVersion): Promise<Fetched> {
    if ('problem' in version) throw new CdnFileError([version.problem]);
    const { text, changedMs } = version;
    if (text === this.#valid?.text) return this.#valid.fetched;
    if (text === this.#invalid?.text) throw this.#invalid.error;
    const { configuredCdn, monitorName } = this.#options;
    try {
      if (!/[\r\n]$/.test(text))
        refuseIfCutOff(text, this.#state.validFileText || (await this.#storedText()));
      const options = { date: this.#dateOf(changedMs), configuredCdn, monitorName };
      const fetched = await loadCdnFile(text, options, this.#state.accepted?.snapshot.monitoring);
      [this.#valid, this.#invalid] = [{ text, fetched }, null];
      this.#state.validFileText = text;
      return fetched;
    } catch (error) {
      if (error instanceof CdnFileError) this.#invalid = { text, error };
      throw error;
    }
  }

  /** Returns the text of the last good version from before this start, or an empty string if it is unknown. */
  async #storedText(): Promise<string> {
    const { backupFiles } = this.#options;
    const stored = this.#state.accepted ?? (backupFiles && (await new BackupFiles(backupFiles).loadSince(0)));
    if (!stored) return '';
    return new Fields(parseDocument(await stored.monitoringDocument.decompressAsync()), '').string(FILE_TEXT);
  }

  /** A file keeps its own date at a start. An edit is always newer than what it replaces, even if it restores an old file. */
  #dateOf(changedMs: number): number {
    const [changed, nowMs] = [Math.floor(changedMs / 1000), this.#clock.now()];
    const now = Math.floor(nowMs / 1000);
    const own = isAhead(changed, nowMs) ? now : changed;
    const last = this.#valid?.fetched.crConfig.stats.date;
    if (last !== undefined) return own > last ? own : Math.max(now, last + 1);
    const inForce = this.#state.accepted?.snapshot.crConfig.stats.date ?? 0;
    return Math.max(own, isAhead(inForce, nowMs) ? 0 : inForce);
  }
}

/** A copy that breaks off in `ip: 192.0.2.11` is still valid YAML, but has another address. */
function refuseIfCutOff(text: string, before: string): void {
  const isInLine = text !== '' && /^\S/.test(before.slice(text.length));
  if (!isInLine || !before.startsWith(text)) return;
  const line = text.split(/\r\n?|\n/).length;
  throw new CdnFileError([
    `line ${line}: the file breaks off in this line; if it is complete, end it with a line break`,
  ]);
}
