import type { Reach } from '../common/assignment/reach.ts';
import type { Settings } from './config/settings.ts';
import type { DistributedOptions } from './fleet/distributed-options.ts';
import type { AvailabilityEvent } from './health/events.ts';
import type { MonitorLogs } from './log/logs.ts';
import type { ConnectionOptions } from './poll/cache-connection.ts';
import type { Identity } from './serve/identity.ts';
import type { Statistics } from './stats/statistics.ts';

export interface MonitoringOptions {
  readonly identity: Identity;
  readonly settings: () => Settings;
  readonly secureContext: ConnectionOptions['secureContext'];
  readonly siteFiles?: DistributedOptions['siteFiles'];
  readonly logs: MonitorLogs;
  readonly statistics: Statistics;
  /** Returns the reason why this monitor is not ready, or null if it is. */
  readonly notReadyReason: () => string | null;
  /** Returns a lasting problem with Traffic Ops, or null if there is none. */
  readonly trafficOpsProblem: () => string | null;
  /** Returns how the last request to Traffic Ops has ended. */
  readonly trafficOpsReach: () => Omit<Reach, 'caches' | 'lostFamily'>;
  /** Asks Traffic Ops early. */
  readonly fetchSnapshot: () => void;
  readonly onEvent: (event: AvailabilityEvent) => void;
  /** Called when other monitors should poll this one early. */
  readonly notifyPeers: () => void;
  readonly onError: (component: string, message: string) => void;
  /** Called with internal errors. */
  readonly onFault: (error: unknown) => void;
}
