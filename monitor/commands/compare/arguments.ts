import { parseArgs } from 'node:util';
import type { Program } from '../../../common/program-info.ts';
import { standardUrl, withoutCredentials } from '../../../common/url-credentials.ts';

export interface CompareOptions {
  readonly ours: string;
  readonly theirs: string;
  readonly intervalMs: number;
  readonly toleranceMs: number;
  /** Null means until the program is stopped. */
  readonly seconds: number | null;
  /** Null means that no metrics are served. */
  readonly metricsPort: number | null;
  /** Skips certificate verification. */
  readonly insecure: boolean;
}

/** The command name and help text. */
export const COMPARE: Program = {
  command: 'traffic-monitor-compare',
  module: 'monitor/compare',
  help: (command) => `${command} --ours URL --theirs URL [options]

Compares the CrStates of two Traffic Monitors of one CDN until Ctrl-C.

  --ours URL, --theirs URL   the monitors, e.g. http://tm-1.example.net; a URL with a path is requested unchanged
  --interval MS              time between two samples, default 1000
  --tolerance MS             disagreements up to this length are counted, but are not a failure, default 5000
  --seconds N                stop after N seconds
  --metrics-port N           serve Prometheus metrics at /metrics
  --insecure                 do not verify TLS certificates
  --help, -h                 show this text
  --version                  show the version

Exit status: 0 they agree, 1 they disagreed for longer than the tolerance, 2 they could not be compared.`,
};

/** @throws {Error} naming the argument and what it must be */
export function parseCompareArguments(args: readonly string[]): CompareOptions {
  const text = { type: 'string' } as const;
  const { values } = parseArgs({
    args: [...args],
    options: {
      ours: text,
      theirs: text,
      interval: text,
      tolerance: text,
      seconds: text,
      'metrics-port': text,
      insecure: { type: 'boolean' },
    },
  });
  return {
    ours: urlOf(values.ours, '--ours'),
    theirs: urlOf(values.theirs, '--theirs'),
    intervalMs: integerOf(values.interval, '--interval', 50, 3_600_000) ?? 1000,
    toleranceMs: integerOf(values.tolerance, '--tolerance', 0, 86_400_000) ?? 5000,
    seconds: integerOf(values.seconds, '--seconds', 1, 31_536_000),
    metricsPort: integerOf(values['metrics-port'], '--metrics-port', 0, 65_535),
    insecure: values.insecure ?? false,
  };
}

function urlOf(value: string | undefined, name: string): string {
  if (value === undefined) throw new Error(`the argument ${name} is required: the URL of a Traffic Monitor`);
  const url = URL.parse(standardUrl(value));
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new Error(`${name} is "${withoutCredentials(value)}": must be an http or https URL`);
  if (url.pathname === '/') {
    url.pathname = '/publish/CrStates';
    // Marks the request as not coming from a router. Monitors ignore the query.
    url.search ||= 'comparison';
  }
  return url.href;
}

function integerOf(value: string | undefined, name: string, min: number, max: number): number | null {
  if (value === undefined) return null;
  const number = Number(value);
  if (!/^\d+$/.test(value) || number < min || number > max)
    throw new Error(`${name} is "${value}": must be a whole number from ${min} to ${max}`);
  return number;
}
