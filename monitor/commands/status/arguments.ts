import { parseArgs } from 'node:util';
import { messageOf } from '../../../common/log.ts';
import type { Program } from '../../../common/program-info.ts';
import { standardUrl, withoutCredentials } from '../../../common/url-credentials.ts';
import { AT_EXAMPLES, type AtTime, parseAtTime } from './at-time.ts';
import { FLAGS, RECORDED_FLAGS, STATES, wordFor } from './cache-rows.ts';
import { CommandError, EXIT } from './exit-codes.ts';

export interface StatusOptions {
  /** Null asks for the whole CDN. */
  readonly cache: string | null;
  /** Null asks for the present. */
  readonly at: AtTime | null;
  /** Null means the monitor on this machine. */
  readonly url: URL | null;
  readonly opsCfg: string | null;
  readonly caFile: string | null;
  readonly cachegroups: readonly string[];
  /** States and flags to list. Empty means every cache that is not simply available. */
  readonly states: readonly string[];
  readonly isJson: boolean;
  readonly timeoutMs: number;
}

const DEFAULT_SECONDS = 10;
const MAX_SECONDS = 3600;

/** The command name and help text. */
export const STATUS: Program = {
  command: 'traffic-monitor',
  module: 'monitor/main',
  help: (command) => `usage: ${command} status [CACHE] [options]

Asks a running monitor what is down, since when and why. With CACHE, shows that cache and how close it is to each
of its thresholds.

  --at TIME            what routers got then, e.g. ${AT_EXAMPLES};
                       in UTC unless it has an offset
  --url URL            the monitor, e.g. http://tm-1.example.net; default: the one on this machine or in this pod
  --opsCfg FILE        find the port of the local monitor in this traffic_ops.cfg
  --ca FILE            trust only these certificate authorities (PEM) for HTTPS
  --cachegroup NAMES   only these cachegroups, separated by commas
  --state NAMES        list caches in these states: ${STATES.map(wordFor).join(', ')}
                       or with these flags: ${FLAGS.join(', ')}
  --all                list all caches
  --json               print JSON
  --timeout SECONDS    time limit for the whole command, default ${DEFAULT_SECONDS}
  --help, -h           show this text
  --version            show the version

Exit status: 0 no cache shown is down, 1 one is down (out of service does not count), 2 wrong arguments or an
unknown name, 3 no usable answer from the monitor, or no record of that time, 4 the monitor refuses routers, or did
then. See docs/operations/status-command.md.`,
};

const usageError = (problem: string): CommandError => new CommandError(EXIT.usage, `${problem}; see --help`);

/** Parses the arguments after `status`. @throws {CommandError} naming the argument and what it must be */
export function parseStatusArguments(args: readonly string[]): StatusOptions {
  const { values, positionals } = split(args);
  const [cache = null, extra] = positionals;
  if (values.at !== undefined && cache !== null && /^(?:[A-Z]{1,3}[SD]?T|MSK)$/.test(cache))
    throw usageError(`--at takes no time zone such as "${cache}": give an offset, as in 03:00+02:00`);
  if (extra !== undefined || cache === '') throw usageError('name one cache, or none for the whole CDN');
  const states = listOf(values.state).map((word) => stateNamed(word.toLowerCase()));
  if (values.all && states.length > 0) throw usageError('use either --all or --state');
  if (values.url !== undefined && values.opsCfg !== undefined)
    throw usageError('use either --url or --opsCfg');
  if (cache !== null && (values.all || values.state || values.cachegroup))
    throw usageError(
      '--all, --state and --cachegroup filter the list, so they do not work with the name of a cache',
    );
  const seconds = Number(values.timeout ?? DEFAULT_SECONDS);
  if (!(seconds > 0 && seconds <= MAX_SECONDS))
    throw usageError(
      `--timeout is "${values.timeout}": must be a number of seconds above 0, at most ${MAX_SECONDS}`,
    );
  return {
    cache,
    at: values.at === undefined ? null : atTimeOf(values.at, states),
    url: values.url === undefined ? null : urlOf(values.url),
    opsCfg: values.opsCfg ?? null,
    caFile: values.ca ?? null,
    cachegroups: listOf(values.cachegroup),
    states: values.all ? STATES : states,
    isJson: values.json ?? false,
    timeoutMs: Math.ceil(seconds * 1000),
  };
}

/** Takes the name of a flag, or that of a state in the table or in the JSON. */
function stateNamed(word: string): string {
  const state =
    STATES.find((one) => word === one || word === wordFor(one)) ?? FLAGS.find((one) => word === one);
  if (state !== undefined) return state;
  throw usageError(`--state is "${word}": must be one of ${[...STATES.map(wordFor), ...FLAGS].join(', ')}`);
}

function atTimeOf(value: string, states: readonly string[]): AtTime {
  const unrecorded = FLAGS.find((flag) => states.includes(flag) && !RECORDED_FLAGS.includes(flag));
  if (unrecorded !== undefined)
    throw usageError(
      `--state ${unrecorded} does not work with --at: of the flags, the history has only ${RECORDED_FLAGS.join(', ')}`,
    );
  const at = parseAtTime(value);
  if (at !== null) return at;
  throw usageError(
    `--at is "${value}": must be a time such as ${AT_EXAMPLES}, in UTC unless it has an offset`,
  );
}

/** Joins the words of a time without quotes, and one such as `-2h`, which looks like an option. */
function withWholeTime(args: readonly string[]): readonly string[] {
  const at = args.indexOf('--at');
  const count = [4, 3, 2, 1].find((length) => parseAtTime(args.slice(at + 1, at + 1 + length).join(' ')));
  if (at === -1 || count === undefined) return args;
  return args.toSpliced(at, count + 1, `--at=${args.slice(at + 1, at + 1 + count).join(' ')}`);
}

function split(args: readonly string[]) {
  const [text, list, flag] = [
    { type: 'string' },
    { type: 'string', multiple: true },
    { type: 'boolean' },
  ] as const;
  try {
    return parseArgs({
      // The monitor itself takes this option with one dash too.
      args: withWholeTime(args).map((arg) => arg.replace(/^-opsCfg\b/, '--opsCfg')),
      allowPositionals: true,
      options: {
        at: text,
        url: text,
        opsCfg: text,
        ca: text,
        timeout: text,
        cachegroup: list,
        state: list,
        all: flag,
        json: flag,
      },
    });
  } catch (error) {
    // The sentences after the first give advice for other programs.
    throw usageError(messageOf(error).split(/\.\s/, 1).join());
  }
}

const listOf = (lists: readonly string[] = []): readonly string[] =>
  lists.flatMap((list) => list.split(',').map((name) => name.trim())).filter(Boolean);

/** `HOST:PORT` means HTTP. A path is the prefix of the routes, as behind an Ingress. */
function urlOf(value: string): URL {
  const whole = value.includes('://') ? value : `http://${value}`;
  const url = URL.parse(standardUrl(whole));
  if (url === null || !/^https?:$/.test(url.protocol))
    throw usageError(`--url is "${withoutCredentials(whole)}": must be an http or https URL`);
  if (!url.pathname.endsWith('/')) url.pathname += '/';
  [url.search, url.hash] = ['', ''];
  return url;
}
