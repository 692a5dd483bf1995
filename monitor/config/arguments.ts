import { type Program, startedAs } from '../../common/program-info.ts';

export interface Arguments {
  /** Path of `traffic_ops.cfg`. */
  readonly opsCfg: string;
  /** Path of `traffic_monitor.cfg`. */
  readonly config: string;
}

const usageOf = (command: string): string => `usage: ${command} --opsCfg FILE --config FILE`;

/** The monitor's command name and help text. */
export const MONITOR: Program = {
  command: 'traffic-monitor',
  module: 'monitor/main',
  help: (command) => `${usageOf(command)}

Polls the caches of a CDN and serves their availability to Traffic Router, as Apache Traffic Monitor does.

  --opsCfg FILE   traffic_ops.cfg: URL of Traffic Ops, user, password, CDN, and the port to serve on
  --config FILE   traffic_monitor.cfg: logs, intervals, limits; {} is enough
  --help, -h      show this text
  --version       show the version

The files of the Go Traffic Monitor work unchanged. Environment variables that override traffic_ops.cfg:

  TRAFFIC_OPS_USERNAME, TRAFFIC_OPS_PASSWORD

Signals: SIGHUP reads both files again and reopens the logs, SIGTERM stops the monitor.

All keys are in docs/configuration.md, common problems in docs/troubleshooting.md. The folder docs/ is part of the
sources and of the npm package.`,
};

/**
 * Parses the arguments after the program's name. Flags take one or two dashes, as `--opsCfg FILE` or
 * `--opsCfg=FILE`; the last duplicate wins. The Go monitor notices a missing `--config` only after logging in to
 * Traffic Ops; here both files are checked immediately.
 *
 * @throws {Error} naming the argument that is missing, unknown or has no file
 */
export function parseArguments(argv: readonly string[]): Arguments {
  const files = { opsCfg: '', config: '' };
  const args = argv[Symbol.iterator]();
  for (const arg of args) {
    const { name, value } = /^--?(?<name>opsCfg|config)(?:=(?<value>.*))?$/s.exec(arg)?.groups ?? {};
    if (name !== 'opsCfg' && name !== 'config')
      throw new Error(`Unknown argument ${arg}; ${usageOf(startedAs(MONITOR))}`);
    files[name] = value ?? fileAfter(name, args.next().value);
  }
  if (files.opsCfg === '') throw new Error('The --opsCfg argument is required');
  if (files.config === '') throw new Error('The --config argument is required');
  return files;
}

function fileAfter(name: string, arg: string | undefined): string {
  if (arg === undefined || arg.startsWith('-'))
    throw new Error(`--${name} needs a file after it; ${usageOf(startedAs(MONITOR))}`);
  return arg;
}
