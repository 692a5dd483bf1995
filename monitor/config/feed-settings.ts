import type { TrafficOpsFeedOptions } from '../../common/snapshot/feed/feed.ts';
import { openCdnFile } from './open-cdn-file.ts';
import { cdnFileName, type Settings, shortHostname } from './settings.ts';

export type TrialOptions = Pick<
  TrafficOpsFeedOptions,
  'trial' | 'needsNewSettings' | 'isReleased' | 'countAnswering'
>;

/** Returns the options of the Traffic Ops feed for these settings. */
export function buildFeedOptions(
  { monitor, ops }: Settings,
  rest: Pick<TrafficOpsFeedOptions, 'userAgent' | 'log' | 'onSnapshot' | 'onEvent'> & TrialOptions,
): TrafficOpsFeedOptions {
  return {
    ...rest,
    connection: {
      url: ops.url,
      username: ops.username,
      password: ops.password,
      insecure: ops.insecure,
      ca: ops.ca,
      clientCertificate: ops.clientCertificate,
    },
    cdnFile: cdnFileName(ops) === null ? undefined : () => openCdnFile({ monitor, ops }, rest),
    configuredCdn: ops.cdnName,
    monitorName: hasRecord({ monitor, ops }) ? shortHostname({ monitor, ops }) : '',
    backupFiles: { crConfig: monitor.crConfigBackupFile, monitoring: monitor.tmConfigBackupFile },
    seedDir: monitor.snapshotSeedDir ?? undefined,
    retry: {
      minMs: monitor.trafficOpsMinRetryIntervalMs,
      maxMs: monitor.trafficOpsMaxRetryIntervalMs,
      diskAfterFailures: monitor.trafficOpsDiskRetryMax,
    },
    fallbackIntervalMs: monitor.monitorConfigPollingIntervalMs,
    shrinkHoldMs: monitor.snapshotShrinkHoldMs,
    maxBytes: monitor.trafficOpsMaxBytes,
    pollingProtocol: monitor.cachePollingProtocol,
    needsHeldBackDates: monitor.distributedPolling,
    historyCount: monitor.crConfigHistoryCount,
  };
}

/** The operator's pods and developers' monitors have no server record in Traffic Ops. */
const hasRecord = ({ monitor, ops }: Settings): boolean =>
  ops.cdnName === '' || (monitor.assignmentConfigMap === null && monitor.developerCaches.length === 0);
