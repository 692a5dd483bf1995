import { readBuildInfo } from '../common/build-info.ts';
import { allowFarAddresses } from '../common/connection-attempts.ts';
import { withoutCredentials } from '../common/secrets.ts';
import { connectionRisk } from '../common/traffic-ops/connection-risk.ts';
import { parseArguments } from './config/arguments.ts';
import { readStartSettings, type SettingsRead, urlMissing } from './config/read-settings.ts';
import type { Settings } from './config/settings.ts';
import { logUnknownKeys } from './config/unknown-key.ts';
import { collectByHeapSize } from './garbage-collection.ts';
import { createLogs, type MonitorLogs } from './log/logs.ts';
import { Reloading } from './reloading.ts';
import { type Identity, NO_REVISION } from './serve/identity.ts';
import { useSnapshotSeed } from './snapshot-seed.ts';
import { TrafficMonitor } from './traffic-monitor.ts';

const READY_LOOK_MS = 200;

function readIdentity(): Identity {
  const { version, revision, builtAt } = readBuildInfo();
  return {
    version,
    gitRevision: revision ?? NO_REVISION,
    buildTimestamp: builtAt ?? 'No Build Timestamp Specified. Please build with BUILD_TIMESTAMP set.',
    program: 'traffic_monitor',
    directory: process.cwd(),
    startedMs: Date.now(),
  };
}

/** A log that works again reports its lost lines itself. The total is written to stderr at the end. */
function openLogs(settings: SettingsRead): MonitorLogs {
  let dropped = 0;
  process.once('exit', () => {
    if (dropped > 0) process.stderr.write(`WARNING: log: ${dropped} lines in all could not be written\n`);
  });
  return createLogs(settings.monitor.logs, {
    onDropped: (_location, lines) => {
      dropped += lines;
    },
  });
}

/** Returns when the monitor runs. Throws if it cannot start. */
export async function runMonitor(args: readonly string[]): Promise<void> {
  allowFarAddresses();
  const files = parseArguments(args);
  const settings = await readStartSettings(files, process.env);
  collectByHeapSize(settings.monitor.statPolling);
  const logs = openLogs(settings);
  logUnknownKeys(settings, logs.for('config'));
  if (settings.ops.url === '')
    logs
      .for('config')
      .error(
        `${urlMissing(files.opsCfg, settings.ops).message}; until then the monitor works with the last snapshot on disk`,
      );
  const risk = connectionRisk(settings.ops);
  if (risk !== null) logs.for('config').warning(risk);
  const identity = readIdentity();
  const monitor = new TrafficMonitor(settings, identity, logs);
  process.on('uncaughtException', (error) => monitor.reportUnexpected(error));
  process.on('unhandledRejection', (reason) => monitor.reportUnexpected(reason));
  const started = useSnapshotSeed(settings.monitor, logs.for('config')).then(() => monitor.start());
  const reloading = new Reloading({ monitor, logs, files, environment: process.env, settings }, started);
  process.on('SIGHUP', () => reloading.reload());
  process.on('SIGUSR1', () => monitor.reopenLogs());
  handleEnd(monitor, logs, reloading, started);
  try {
    await started;
  } catch (error) {
    await logs.close();
    throw error;
  }
  logs.notice('main', startLine(identity, settings));
  announceReady(monitor, logs);
}

/** For the log: what runs, for which CDN, and where. */
export function startLine({ version, gitRevision }: Identity, { ops }: Settings): string {
  const revision = gitRevision === NO_REVISION ? '' : ` (revision ${gitRevision})`;
  // Traffic Ops decides, and the monitor has not asked it yet.
  const cdn = ops.cdnName === '' ? 'no CDN' : `CDN ${ops.cdnName}`;
  const listeners =
    ops.httpsListener === '' ? ops.httpListener : `${ops.httpsListener} and ${ops.httpListener}`;
  const trafficOps = ops.url === '' ? 'no Traffic Ops' : `Traffic Ops ${withoutCredentials(ops.url)}`;
  return `started version ${version}${revision}, configured for ${cdn} and ${trafficOps}, listening on ${listeners}`;
}

/** Logs once that routers may use this monitor. */
function announceReady(monitor: TrafficMonitor, logs: MonitorLogs): void {
  const look = setInterval(() => {
    if (monitor.notReadyBecause() !== null) return;
    clearInterval(look);
    const { cdn, available, all } = monitor.cacheCounts;
    const seconds = process.uptime().toFixed(1);
    logs.notice(
      'main',
      `ready after ${seconds} s: ${available} of ${all} caches of CDN ${cdn} are available`,
    );
  }, READY_LOOK_MS);
  look.unref();
}

function handleEnd(
  monitor: TrafficMonitor,
  logs: MonitorLogs,
  reloading: Reloading,
  started: Promise<void>,
): void {
  let isRunning = false;
  started.then(
    () => {
      isRunning = true;
    },
    () => {},
  );
  let stopping = false;
  const stop = async (drainMs: number): Promise<void> => {
    // A second signal means: do not wait.
    if (stopping) process.exit(1);
    stopping = true;
    if (!isRunning) process.exit(0);
    reloading.stop();
    await monitor.stop(drainMs);
    await logs.close();
    process.exit(0);
  };
  process.on('SIGTERM', () => void stop(monitor.drainMs));
  process.on('SIGINT', () => void stop(0));
}
