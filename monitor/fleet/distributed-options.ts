import type { Reach } from '../../common/assignment/reach.ts';
import type { CdnName, MonitorName } from '../../common/ids.ts';
import type { Settings } from '../config/settings.ts';
import type { CacheStates } from '../health/cache-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import type { MonitorLogs } from '../log/logs.ts';
import type { PeerStates } from '../peers/peer-states.ts';
import type { Statistics } from '../stats/statistics.ts';
import type { OnNews } from './links/change-listener.ts';
import type { Links } from './links/links.ts';
import type { CertificateFiles } from './sites/certificate-files.ts';
import type { ValuesExchangeOptions } from './values/values-exchange.ts';
import type { CdnVerdictsOptions } from './verdicts/verdicts-config.ts';

export interface DistributedOptions
  extends Pick<
    CdnVerdictsOptions,
    'minimums' | 'sendPoll' | 'pollSoon' | 'notifyPeers' | 'stretch' | 'snapshots'
  > {
  readonly self: MonitorName;
  readonly checksOf: ValuesExchangeOptions['checksOf'];
  readonly settings: () => Settings;
  readonly userAgent: string;
  readonly links: Links;
  /** The start of the process, in ms since the epoch. */
  readonly startedMs: number;
  /** Null or absent without the key `site`. */
  readonly siteFiles?: Pick<CertificateFiles, 'current'> | null | undefined;
  readonly logs: MonitorLogs;
  readonly onNews?: OnNews;
  readonly states: CacheStates;
  readonly statistics: Statistics;
  /** The other members of this monitor's group, with their last answers. */
  readonly members: PeerStates<MonitorName>;
  /** Returns the CDN of the latest snapshot, even if that is not applied yet. */
  readonly cdn: () => CdnName | null;
  readonly notReadyReason: () => string | null;
  readonly trafficOpsProblem: () => string | null;
  /** Returns the parts of the report for the operator that do not come from the verdicts. */
  readonly reach: () => Omit<Reach, 'caches'>;
  readonly onEvent: (event: AvailabilityEvent) => void;
  readonly onError: (component: string, message: string) => void;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
  /** Called when a new assignment document is accepted. */
  readonly onAssignment: () => void;
  /** Called when `ownership.polledElsewhere` changes under the same assignment. */
  readonly onOwnershipChange: () => void;
  /** Called when `verdicts.statuses` changes the snapshot. */
  readonly onStatuses: () => void;
  /** Called when the readiness gate may have less to wait for. */
  readonly onProgress: () => void;
}
