import { allowFarAddresses } from '../common/http/connections.ts';
import { parseListenAddress } from '../common/listen-address.ts';
import { readBuildInfo } from '../common/program-info.ts';
import { isMountedAlone } from '../common/snapshot/cdn-file/file-on-disk.ts';
import { connectionRisk } from '../common/traffic-ops/session.ts';
import { withoutCredentials } from '../common/url-credentials.ts';
import { asksForCheck, parseArguments } from './config/arguments.ts';
import { createDataFolderLater, prepareDataFolder } from './config/data-folder.ts';
import { readCdnFile } from './config/open-cdn-file.ts';
import { hasSnapshot, readStartSettings, type SettingsRead, urlMissing } from './config/read-settings.ts';
import { cdnFileName, hasSource, type Settings } from './config/settings.ts';
import { logUnknownKeys } from './config/unknown-key.ts';
import { ConfigReloader } from './config-reloader.ts';
import { createLogs, type MonitorLogs } from './log/logs.ts';
import { formatUserAgent, type Identity, NO_REVISION } from './serve/identity.ts';
import { TrafficMonitor } from './traffic-monitor.ts';
import { tuneV8 } from './v8-tuning.ts';

const READY_CHECK_INTERVAL_MS = 200;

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

/** Opens the logs. The total number of dropped lines goes to stderr at exit. */
function openLogs(settings: SettingsRead): MonitorLogs {
  let dropped = 0;
  const logs = createLogs(settings.monitor.logs, {
    format: settings.monitor.logFormat,
    onDropped: (_location, lines) => {
      dropped += lines;
    },
  });
  process.once('exit', () => {
    const total = `a total of ${dropped} lines could not be written`;
    if (dropped > 0) process.stderr.write(`${logs.lines.levelled('warning', 'log', Date.now(), total)}\n`);
  });
  return logs;
}

/** Runs `--check`, and exits with its code once the output is written. */
async function checkAndExit(args: readonly string[]): Promise<never> {
  const { runCheck } = await import('./commands/check/check.ts');
  const userAgent = formatUserAgent(readIdentity());
  // A reader such as `head` may leave early. The exit code still gives the result.
  process.stdout.on('error', () => {});
  const code = await runCheck(args, { environment: process.env, userAgent, print: console.log });
  await new Promise((resolve) => process.stdout.write('', resolve));
  process.exit(code);
}

/** Starts the monitor and resolves when it runs, or runs `--check` and exits. Throws if it cannot start. */
export async function runMonitor(args: readonly string[]): Promise<void> {
  allowFarAddresses();
  if (asksForCheck(args)) return checkAndExit(args);
  const files = parseArguments(args);
  const settings = await readStartSettings(files, process.env);
  const dataWarning = files.data === undefined ? null : await prepareDataFolder(files.data);
  tuneV8(settings.monitor.statPolling);
  const logs = openLogs(settings);
  if (files.data !== undefined && dataWarning !== null) {
    logs.for('config').warning(dataWarning);
    createDataFolderLater(files.data);
  }
  logUnknownKeys(settings, logs.for('config'));
  if (!hasSource(settings.ops))
    logs
      .for('config')
      .error(
        `${urlMissing(files.opsCfg, settings.ops).message}; until then the monitor works with the last snapshot on disk`,
      );
  const risk = connectionRisk(settings.ops);
  if (risk !== null) logs.for('config').warning(risk);
  if (await isMountedAlone(settings.ops.cdnFile))
    logs
      .for('config')
      .warning(
        `${settings.ops.cdnFile} is mounted alone, so an edit that replaces the file does not arrive; mount its folder instead`,
      );
  const identity = readIdentity();
  // Without backup files there is no last good state to keep, so a bad file ends the start.
  if (settings.ops.cdnFile !== '' && !(await hasSnapshot(settings.monitor)))
    await readCdnFile(settings, { userAgent: formatUserAgent(identity), log: logs.for('config') });
  const monitor = new TrafficMonitor(settings, identity, logs);
  process.on('uncaughtException', (error) => monitor.reportUnexpected(error));
  process.on('unhandledRejection', (reason) => monitor.reportUnexpected(reason));
  const started = monitor.start();
  const reloader = new ConfigReloader({ monitor, logs, files, environment: process.env, settings }, started);
  process.on('SIGHUP', () => reloader.reload());
  process.on('SIGUSR1', () => monitor.reopenLogs());
  handleShutdown(monitor, logs, reloader, started);
  try {
    await started;
  } catch (error) {
    await logs.close();
    throw error;
  }
  logs.notice('main', startLine(identity, settings));
  if (files.cdn !== undefined)
    logs.notice('main', `the web UI is at ${webUiUrl(files.cdn.listen, monitor.port)}`);
  if (files.cdn !== undefined && settings.monitor.tmConfigBackupFile === '')
    logs.notice('main', 'a restart loses the history; to keep it, add --data FOLDER');
  announceReady(monitor, logs);
}

function webUiUrl(listen: string, port: number): string {
  const { host = '::' } = parseListenAddress(listen);
  const name = ['::', '0.0.0.0'].includes(host) ? 'localhost' : host;
  return `http://${name.includes(':') ? `[${name}]` : name}:${port}/`;
}

/** Returns the first log line: version, CDN, Traffic Ops and listeners. */
export function startLine({ version, gitRevision }: Identity, { ops }: Settings): string {
  const revision = gitRevision === NO_REVISION ? '' : ` (revision ${gitRevision})`;
  // This is only the configured name. Traffic Ops decides the CDN, and the monitor has not asked it yet.
  const cdn = ops.cdnName === '' ? 'no CDN' : `CDN ${ops.cdnName}`;
  const listeners =
    ops.httpsListener === '' ? ops.httpListener : `${ops.httpsListener} and ${ops.httpListener}`;
  const trafficOps = ops.url === '' ? 'no Traffic Ops' : `Traffic Ops ${withoutCredentials(ops.url)}`;
  const file = cdnFileName(ops);
  const source = file === null ? `${cdn} and ${trafficOps}` : `the CDN in ${file}`;
  return `started version ${version}${revision}, configured for ${source}, listening on ${listeners}`;
}

/** Logs once that routers may use this monitor. */
function announceReady(monitor: TrafficMonitor, logs: MonitorLogs): void {
  const timer = setInterval(() => {
    if (monitor.notReadyReason() !== null) return;
    clearInterval(timer);
    const { cdn, available, all } = monitor.cacheCounts;
    const seconds = process.uptime().toFixed(1);
    logs.notice(
      'main',
      `ready after ${seconds} s: ${available} of ${all} caches of CDN ${cdn} are available`,
    );
  }, READY_CHECK_INTERVAL_MS);
  timer.unref();
}

function handleShutdown(
  monitor: TrafficMonitor,
  logs: MonitorLogs,
  reloader: ConfigReloader,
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
    // A second signal ends the process without waiting.
    if (stopping) process.exit(1);
    stopping = true;
    if (!isRunning) process.exit(0);
    reloader.stop();
    await monitor.stop(drainMs);
    await logs.close();
    process.exit(0);
  };
  process.on('SIGTERM', () => void stop(monitor.drainMs));
  process.on('SIGINT', () => void stop(0));
}
