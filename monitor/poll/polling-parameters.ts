import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';

export interface PollingParameters {
  /** Time between two health polls of one cache. */
  readonly healthIntervalMs: number;
  readonly healthKeepAlive: boolean;
  /** Time between two stat polls of one cache. */
  readonly statIntervalMs: number;
  readonly statKeepAlive: boolean;
  /** Time between two polls of one peer or group. */
  readonly peerIntervalMs: number;
  readonly peerKeepAlive: boolean;
  /** Names the values that cannot be used as given. */
  readonly warnings: readonly string[];
}

/** Like the Go monitor, we poll slightly more often than configured, so that a late poll is still in time. */
export const INTERVAL_FACTOR = 0.97;

/** Reads the intervals and keep-alive switches from the `config` section of the monitoring config. */
export function pollingParameters({ parameters }: MonitoringConfig): PollingParameters {
  const interval = parameters.get('heartbeat.polling.interval');
  // Despite its name, this parameter is the interval of stat polls.
  const fallback = parameters.get('health.polling.interval');
  const peers = parameters.get('peers.polling.interval');
  const wanted = isInterval(interval) ? interval : isInterval(fallback) ? fallback : DEFAULT_INTERVAL_MS;
  const bounded = clamp(wanted);
  return {
    healthIntervalMs: bounded * INTERVAL_FACTOR,
    healthKeepAlive: keepsAlive(parameters.get('health.polling.keepalive')),
    statIntervalMs: clamp(isInterval(fallback) ? fallback : DEFAULT_INTERVAL_MS) * INTERVAL_FACTOR,
    statKeepAlive: keepsAlive(parameters.get('stat.polling.keepalive')),
    peerIntervalMs: clamp(isInterval(peers) ? peers : DEFAULT_INTERVAL_MS) * INTERVAL_FACTOR,
    peerKeepAlive: keepsAlive(parameters.get('peer.polling.keepalive')),
    warnings: interval === bounded ? [] : [intervalWarning(interval, bounded)],
  };
}

/** Used if neither parameter is usable. Decoding already rejects such documents, so this is a last resort. */
const DEFAULT_INTERVAL_MS = 6000;

/**
 * A shorter interval leaves no time for other work. A longer one, probably a typo, leaves the CDN
 * unmonitored.
 */
const MIN_INTERVAL_MS = 10;
const MAX_INTERVAL_MS = 3_600_000;

const clamp = (ms: number): number => Math.min(Math.max(Math.trunc(ms), MIN_INTERVAL_MS), MAX_INTERVAL_MS);

const intervalWarning = (given: unknown, used: number): string =>
  `heartbeat.polling.interval is ${given === undefined ? 'missing' : JSON.stringify(given)}: caches are polled every ${used} ms; set it in Traffic Ops to a whole number of ms from ${MIN_INTERVAL_MS} to ${MAX_INTERVAL_MS}`;

const isInterval = (value: unknown): value is number =>
  typeof value === 'number' && Number.isFinite(value) && value >= 1;

/** Only a string that does not begin with `t` turns keep-alive off; numbers and booleans are ignored. */
const keepsAlive = (value: unknown): boolean =>
  typeof value !== 'string' || value.toLowerCase().startsWith('t');
