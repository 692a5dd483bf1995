import type { Reach } from '../../common/assignment/reach.ts';
import type { CdnName, MonitorName } from '../../common/ids.ts';
import type { Lifetime } from '../../common/lifetime.ts';
import type { Settings } from '../config/settings.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { MonitorLogs } from '../log/logs.ts';
import type { CombinedStates } from '../peers/combined-states.ts';
import type { MovedCaches } from '../peers/moved-caches.ts';
import type { OlderPeers } from '../peers/older-peers.ts';
import type { ReadinessGate } from '../peers/readiness-gate.ts';
import type { PollProcessor } from '../pipeline/poll-processor.ts';
import type { ConnectionOptions } from '../poll/cache-connection.ts';
import type { EventLoopStalls } from '../poll/event-loop-stalls.ts';
import type { OwnDelay } from '../poll/own-delay.ts';
import type { Statistics } from '../stats/statistics.ts';
import type { MemberReport } from './assignment/member-lease.ts';
import type { ExtraPolls } from './extra-polls.ts';
import type { OnNews } from './links/change-listener.ts';
import type { Mode } from './mode.ts';
import type { Peering } from './peering/peering.ts';
import type { CertificateFiles } from './sites/certificate-files.ts';

/** What all parts of a monitor may use: who it is, its settings, and where its messages go. */
export interface MonitorContext {
  readonly self: MonitorName;
  readonly userAgent: string;
  /** The start of the process, in ms since the epoch. */
  readonly startedMs: number;
  readonly settings: () => Settings;
  readonly secureContext: ConnectionOptions['secureContext'];
  /** Null without the key `site`. */
  readonly siteFiles: Pick<CertificateFiles, 'current'> | null;
  readonly logs: MonitorLogs;
  readonly lifetime: Lifetime;
  /** Tells other monitors to poll this one early. */
  readonly notifyPeers: () => void;
  readonly onEvent: (event: AvailabilityEvent) => void;
  readonly onError: (component: string, message: string) => void;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}

/**
 * The parts that a monitor has in both modes, and the calls that point up to `Monitoring`. A mode is created before the
 * parts from `gate` on, so it must not read those in its constructor.
 */
export interface MonitorParts {
  readonly stalls: EventLoopStalls;
  readonly delay: Pick<OwnDelay, 'ms'>;
  readonly states: CacheStates;
  readonly combined: CombinedStates;
  readonly statistics: Statistics;
  /** With groups, its peers are the other members of this monitor's group. */
  readonly peering: Peering;
  readonly olderPeers: OlderPeers;
  readonly moved: MovedCaches;
  readonly mode: Mode;
  readonly gate: ReadinessGate;
  readonly polling: PollProcessor;
  readonly extraPolls: ExtraPolls;
  readonly causes: {
    readonly starts: { receiveEtag(peer: MonitorName, etag: string, timeMs: number): void };
  };
  readonly onNews: OnNews;
  /** The CDN of the latest snapshot, even if that is not applied yet. */
  readonly cdn: CdnName | null;
  ownReport(): OwnReport;
  /** Makes a new plan from the latest snapshot. */
  applyAgain(): void;
  /** Follows a change of `mode.polledElsewhere` under the same plan. */
  updateOwnership(): void;
  /** Asks Traffic Ops early. */
  fetchSnapshot(): void;
  /** As in `MonitorContext`, but only while this monitor answers them. */
  notifyPeers(): void;
}

/** The members of the report for the operator that do not come from the verdicts. */
export interface OwnReport
  extends Pick<MemberReport, 'notReadyReason' | 'trafficOpsProblem' | 'diskProblem' | 'memoryProblem'> {
  readonly reach: Omit<Reach, 'caches'>;
}
