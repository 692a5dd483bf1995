import type { TrafficOpsFeedOptions } from '../common/traffic-ops/feed.ts';
import type { Settings } from './config/settings.ts';
import { shortHostname } from './config/short-hostname.ts';

/** Options for reading Traffic Ops, from these settings; the caller supplies the rest. */
export function feedOptionsOf(
  { monitor, ops }: Settings,
  rest: Pick<TrafficOpsFeedOptions, 'userAgent' | 'log' | 'onSnapshot'>,
): TrafficOpsFeedOptions {
  return {
    ...rest,
    connection: {
      url: ops.url,
      username: ops.username,
      password: ops.password,
      insecure: ops.insecure,
      ca: ops.ca,
    },
    configuredCdn: ops.cdnName,
    monitorName: hasRecord({ monitor, ops }) ? shortHostname({ monitor, ops }) : '',
    backupFiles: { crConfig: monitor.crConfigBackupFile, monitoring: monitor.tmConfigBackupFile },
    startsFromBackups: monitor.snapshotSeedDir !== null,
    retry: {
      minMs: monitor.trafficOpsMinRetryIntervalMs,
      maxMs: monitor.trafficOpsMaxRetryIntervalMs,
      diskAfterFailures: monitor.trafficOpsDiskRetryMax,
    },
    fallbackIntervalMs: monitor.monitorConfigPollingIntervalMs,
    shrinkHoldMs: monitor.snapshotShrinkHoldMs,
    maxBytes: monitor.trafficOpsMaxBytes,
    pollingProtocol: monitor.cachePollingProtocol,
    historyCount: monitor.crConfigHistoryCount,
  };
}

/** Pods of the operator have no server record in Traffic Ops, nor have developers' monitors. */
const hasRecord = ({ monitor, ops }: Settings): boolean =>
  ops.cdnName === '' || (monitor.assignmentConfigMap === null && monitor.developerCaches.length === 0);
