import os from 'node:os';
import type { MonitorSettings, SiteSettings } from './monitor-settings.ts';
import type { OpsSettings } from './ops-settings.ts';

export type { MonitorSettings, OpsSettings, SiteSettings };

/** With `optimistic`, a cache is up if any monitor sees it up; with `pessimistic`, only if all do. */
export type HealthProtocol = 'optimistic' | 'pessimistic';

export type LogFormat = 'text' | 'json';

export type LogName = 'access' | 'debug' | 'error' | 'event' | 'info' | 'warning';

/** Both files, as read at startup or on SIGHUP. The object is replaced, never changed. */
export interface Settings {
  readonly monitor: MonitorSettings;
  readonly ops: OpsSettings;
}

/** Returns the name of the CDN file or its ConfigMap, or null if snapshots come from Traffic Ops. */
export const cdnFileName = ({ cdnFile, cdnConfigMap }: OpsSettings): string | null =>
  cdnConfigMap === '' ? cdnFile || null : `ConfigMap ${cdnConfigMap}`;

/** Returns true if the settings name Traffic Ops or a CDN file. */
export const hasSource = (ops: OpsSettings): boolean => ops.url !== '' || cdnFileName(ops) !== null;

/** Read once: if the host is renamed later, Traffic Ops and the peers still use the old name. */
const hostnameAtStart = os.hostname();

/** Returns this monitor's name in Traffic Ops or in the assignment document. */
export function shortHostname({ monitor }: Settings): string {
  if (monitor.shortHostnameOverride !== '') return monitor.shortHostnameOverride;
  return hostnameAtStart.split('.', 1)[0] ?? '';
}

const isDeveloperMonitor = ({ monitor }: Settings): boolean => monitor.developerCaches.length > 0;

/** Returns a changed key of `traffic_monitor.cfg` that needs a restart, or null. */
export function keyNeedingRestart(inUse: Settings, wanted: Settings): string | null {
  const { statPolling, distributedPolling, leaseDurationMs, site } = inUse.monitor;
  if (wanted.monitor.statPolling !== statPolling) return 'stat_polling';
  if (isDeveloperMonitor(wanted) !== isDeveloperMonitor(inUse)) return 'developer_caches';
  if (wanted.monitor.site?.name !== site?.name) return 'site';
  if (wanted.monitor.site?.listener !== site?.listener) return 'site_listener';
  if (wanted.monitor.distributedPolling !== distributedPolling) return 'distributed_polling';
  if (distributedPolling && wanted.monitor.leaseDurationMs !== leaseDurationMs) return 'lease_duration_ms';
  // The name decides which caches this monitor polls, and whose statistics it collects.
  if (distributedPolling && shortHostname(wanted) !== shortHostname(inUse)) return 'short_hostname_override';
  return null;
}
