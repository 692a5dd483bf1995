import { isAhead } from '../../../common/snapshot/cr-config.ts';
import type { FeedEvent } from '../../../common/snapshot/feed/feed.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import type { DistributedMode } from '../../fleet/distributed-mode.ts';
import type { OwnershipConfig } from '../../fleet/ownership/cache-ownership.ts';
import type { Plan } from '../../fleet/plans/plan.ts';
import type { Report, ReportCauses, ReportRequest } from '../../fleet/reports/report-format.ts';
import { type MonitorRun, MonitorStarts, type RecordedChanges } from '../causes/monitor-starts.ts';
import { movesBetween, type Polling } from '../causes/moves.ts';
import { SnapshotCauses } from '../causes/snapshot-causes.ts';
import { whoPolls } from '../causes/who-polls.ts';
import type { NewChange } from '../change.ts';

/** A reader that does not ask for everything gets only the starts of this last time. */
const NEW_START_MS = 15_000;

export interface CauseRecorderOptions {
  readonly own: MonitorRun;
  readonly add: (change: NewChange) => void;
  readonly recorded?: RecordedChanges;
  /** Null in legacy mode. */
  readonly distributed: Pick<DistributedMode, 'ownership' | 'reports' | 'silenceMs' | 'peering'> | null;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}

/** Adds the causes to the timeline: snapshots, Traffic Ops outages, handovers, failovers and restarts. */
export class CauseRecorder implements ReportCauses {
  readonly starts: MonitorStarts;
  readonly #options: CauseRecorderOptions;
  readonly #snapshots: SnapshotCauses;
  #config: OwnershipConfig | null = null;
  #pollings: ReadonlyMap<string, Polling> = new Map();

  constructor(options: CauseRecorderOptions) {
    this.#options = options;
    const add = (change: NewChange): void => this.#guarded(() => options.add(change));
    this.starts = new MonitorStarts(options.own, add, options.recorded);
    this.#snapshots = new SnapshotCauses(add);
    options.distributed?.reports.shareCauses(this);
  }

  feedEvent(event: FeedEvent): void {
    this.#guarded(() => this.#snapshots.feedEvent(event));
  }

  /** Call before a plan changes any cache. */
  applying({ snapshot, caches, peers, groups }: Plan, nowMs: number): void {
    // A developer's monitor has a made-up assignment.
    this.#config = groups === null || groups.ownership.onlyCaches ? null : groups.ownership;
    const newer = this.#options.distributed?.reports.statuses.origin ?? null;
    const isAlone =
      peers.targets.length === 0 && !groups?.otherGroups.some(({ members }) => members.length > 0);
    this.#guarded(() =>
      this.#snapshots.applying({ snapshot, inForce: caches.monitoring, newer, isAlone }, nowMs),
    );
  }

  notApplied(snapshot: Snapshot, reason: string): void {
    this.#guarded(() => this.#snapshots.notApplied(snapshot, reason, Date.now()));
  }

  /** Call whenever the ownership of caches may have changed. */
  reviewOwnership(nowMs: number): void {
    const [{ distributed, own, add }, config] = [this.#options, this.#config];
    const responsibility = distributed?.ownership.responsibility ?? null;
    if (distributed === null || config === null || responsibility === null) return;
    this.#guarded(() => {
      const before = this.#pollings;
      const input = {
        config,
        responsibility,
        ownSite: own.site,
        uptimeMs: nowMs - own.startedMs,
        cachegroups: new Set(config.monitoredCaches.map(({ server }) => server.cachegroup)),
        takeovers: distributed.ownership.takeovers.current,
      };
      this.#pollings = whoPolls({ ...input, silenceMs: (group) => distributed.silenceMs(group) }, before);
      // Until then, a newer assignment only corrects the state found at the start.
      if (distributed.peering.hasAsked)
        for (const move of movesBetween(before, this.#pollings, nowMs)) add(move);
    });
  }

  addToReport(report: Report, { isWhole, wantsPaths = true }: ReportRequest, nowMs: number): Report {
    const snapshotEntry = report.snapshot && this.#snapshots.entryOf(report.snapshot.date * 1000);
    return {
      ...report,
      ...(isWhole && { starts: this.starts.rows(nowMs, wantsPaths ? undefined : NEW_START_MS) }),
      ...(snapshotEntry && { snapshotEntry }),
    };
  }

  readReport(
    { starts, snapshot, snapshotEntry }: Report,
    group: string,
    timeMs: number,
    tookMs: number,
  ): void {
    this.#guarded(() => {
      this.starts.receive(starts, timeMs, timeMs - tookMs);
      const knownDate = this.#options.distributed?.reports.statuses.date ?? 0;
      if (snapshot !== undefined && snapshot.date > knownDate && !isAhead(snapshot.date, timeMs))
        this.#snapshots.reported(snapshotEntry, snapshot.date * 1000, group, timeMs);
    });
  }

  /** A bug in the timeline must not keep a snapshot from being applied. */
  #guarded(record: () => void): void {
    try {
      record();
    } catch (error) {
      this.#options.onFault(error);
    }
  }
}
