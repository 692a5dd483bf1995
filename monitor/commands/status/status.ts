/** The subcommand `traffic-monitor status`. See docs/operations/status-command.md. */
import { allowFarAddresses } from '../../../common/http/connections.ts';
import { messageOf } from '../../../common/log.ts';
import { handleHelpAndVersion } from '../../../common/program-info.ts';
import { parseStatusArguments, STATUS, type StatusOptions } from './arguments.ts';
import { readCacheReport } from './cache-report.ts';
import type { CacheStatus } from './cache-rows.ts';
import { readCdnReport } from './cdn-report.ts';
import { CommandError, EXIT, type ExitCode } from './exit-codes.ts';
import { findMonitor } from './monitor-address.ts';
import { readPastReport } from './past-report.ts';
import { cacheLines, cdnLines, pastLines } from './report-text.ts';
import { StatusClient } from './status-client.ts';
import { printable } from './terminal.ts';

export interface Outcome {
  readonly exitCode: ExitCode;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs the command with the arguments after `status`, prints its result, and sets the exit code. */
export async function runStatus(args: readonly string[]): Promise<void> {
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    // A reader such as `head` may leave early.
    if (error.code === 'EPIPE') return;
    console.error(`cannot write the status: ${error.message}`);
    process.exitCode = EXIT.usage;
  });
  if (handleHelpAndVersion(STATUS, args)) return;
  allowFarAddresses();
  const { exitCode, stdout, stderr } = await askStatus(args);
  process.exitCode = exitCode;
  if (stdout !== '') process.stdout.write(stdout);
  if (stderr !== '') console.error(stderr.trimEnd());
}

/** Asks the monitor, and returns what to print. It never throws, and leaves no request running. */
export async function askStatus(args: readonly string[]): Promise<Outcome> {
  const ended = new AbortController();
  try {
    const options = parseStatusArguments(args);
    using _timer = setTimeout(() => ended.abort(), options.timeoutMs);
    const client = new StatusClient(await findMonitor(options), ended.signal);
    const { report, lines, caches, isRefusing } = await collect(client, options);
    const stdout = textOf(options.isJson ? JSON.stringify(report, null, 2).split('\n') : lines());
    return { exitCode: exitCodeOf(isRefusing, caches), stdout, stderr: '' };
  } catch (error) {
    const { exitCode, message } =
      error instanceof CommandError
        ? error
        : {
            exitCode: EXIT.noAnswer,
            message: `cannot interpret the monitor's answer: ${messageOf(error)}; check that the address is that of a monitor`,
          };
    return { exitCode, stdout: '', stderr: textOf([message]) };
  } finally {
    ended.abort();
  }
}

async function collect(client: StatusClient, options: StatusOptions) {
  if (options.at !== null) {
    const report = await readPastReport(client, options.at, options);
    const isRefusing = report.refusal !== null;
    return { report, isRefusing, caches: report.caches, lines: () => pastLines(report, options) };
  }
  if (options.cache === null) {
    const report = await readCdnReport(client, options);
    const isRefusing = report.monitor.notReady !== null;
    return { report, isRefusing, caches: report.caches, lines: () => cdnLines(report, options.cachegroups) };
  }
  const report = await readCacheReport(client, options.cache);
  const isRefusing = report.monitor.notReady !== null;
  return { report, isRefusing, caches: [report.cache], lines: () => cacheLines(report) };
}

/** All output passes through here. */
const textOf = (lines: readonly string[]): string => `${lines.map(printable).join('\n')}\n`;

function exitCodeOf(isRefusing: boolean, caches: readonly CacheStatus[]): ExitCode {
  if (isRefusing) return EXIT.notReady;
  return caches.some(({ state }) => state === 'down') ? EXIT.down : EXIT.ok;
}
