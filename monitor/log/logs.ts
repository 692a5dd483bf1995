import { closeSync, constants, openSync, write } from 'node:fs';
import { resolve } from 'node:path';
import { isDiskProblem } from '../../common/files.ts';
import { type Level, type Log, messageOf } from '../../common/log.ts';
import type { LogLocation } from '../config/key-kinds.ts';
import type { LogFormat, LogName } from '../config/settings.ts';
import { LINE_FORMATS, type LineFormat } from './lines.ts';
import { Sink, type SinkOptions } from './sink.ts';

/** All logs of the process. Only `reopen` throws. */
export interface MonitorLogs {
  /** Returns a log whose lines name this component. It stays valid after `reopen`. */
  for(component: string): Log;
  /**
   * Logs an INFO line that must be seen. It goes to the warning log if the info log is off, as it is by
   * default.
   */
  notice(component: string, message: string): void;
  /** False if the log is off, so that callers can skip formatting the line. */
  readonly eventEnabled: boolean;
  readonly accessEnabled: boolean;
  /** The format in use. `reopen` may change it. */
  readonly lines: LineFormat;
  /** Writes a line from `lines.event`. */
  event(line: string): void;
  /** Writes a line from `lines.access`. */
  access(line: string): void;
  /**
   * Reopens every log, for SIGHUP. Pending lines still go to the old files.
   *
   * @param format stays as it is if omitted
   * @throws {Error} if a file cannot be opened, naming the log and its path; the old files and format stay in use
   */
  reopen(locations: LogLocations, format?: LogFormat): void;
  /** Flushes pending lines for up to two seconds. Later lines are dropped. */
  close(): Promise<void>;
}

export type LogLocations = Readonly<Record<LogName, LogLocation>>;

export interface LogsOptions {
  /** Default: `text`. */
  readonly format?: LogFormat;
  /** Called when lines are lost. `location` is `stdout`, `stderr` or a path. */
  readonly onDropped: (location: string, lines: number) => void;
  /** ms since the epoch. */
  readonly now?: () => number;
  /** The buffer size for each file. Lines are dropped when it is full. */
  readonly limitBytes?: number;
  readonly retryMs?: number;
  /** The time that `close` and `reopen` allow for flushing the old files. Default: two seconds. */
  readonly closeDeadlineMs?: number;
}

const CLOSE_DEADLINE_MS = 2000;

/**
 * Opens the logs. Logs with the same path share one file. A log that is off costs nothing. A file on a read-only or
 * full disk is opened once that is possible.
 *
 * @throws {Error} if a file cannot be opened, naming the log and its path
 */
export const createLogs = (locations: LogLocations, options: LogsOptions): MonitorLogs =>
  new OpenLogs(locations, options);

class OpenLogs implements MonitorLogs {
  readonly #options: LogsOptions;
  readonly #now: () => number;
  #format: LogFormat;
  #sinks: ReadonlyMap<LogName, Sink>;
  #locations: LogLocations;
  readonly #closing = new Set<Promise<void>>();

  constructor(locations: LogLocations, options: LogsOptions) {
    this.#options = options;
    this.#now = options.now ?? Date.now;
    this.#format = options.format ?? 'text';
    this.#locations = locations;
    this.#sinks = this.#open(locations);
  }

  for(component: string): Log {
    const to = (level: Level) => (message: string) => this.#levelled(level, level, component, message);
    return { error: to('error'), warning: to('warning'), info: to('info'), debug: to('debug') };
  }

  notice(component: string, message: string): void {
    this.#levelled(this.#sinks.has('info') ? 'info' : 'warning', 'info', component, message);
  }

  get lines(): LineFormat {
    return LINE_FORMATS[this.#format];
  }

  get eventEnabled(): boolean {
    return this.#sinks.has('event');
  }

  get accessEnabled(): boolean {
    return this.#sinks.has('access');
  }

  event(line: string): void {
    this.#sinks.get('event')?.write(line);
  }

  access(line: string): void {
    this.#sinks.get('access')?.write(line);
  }

  reopen(locations: LogLocations, format = this.#format): void {
    const old = this.#sinks;
    this.#sinks = this.#open(locations);
    this.#locations = locations;
    this.#format = format;
    this.#retire(old);
  }

  async close(): Promise<void> {
    this.#retire(this.#sinks);
    await Promise.all(this.#closing);
  }

  #levelled(name: LogName, level: Level, component: string, message: string): void {
    this.#sinks.get(name)?.write(this.lines.levelled(level, component, this.#now(), message));
  }

  #retire(sinks: ReadonlyMap<LogName, Sink>): void {
    const closed = closeAll(sinks, this.#options.closeDeadlineMs ?? CLOSE_DEADLINE_MS).finally(() =>
      this.#closing.delete(closed),
    );
    this.#closing.add(closed);
  }

  #open(locations: LogLocations): ReadonlyMap<LogName, Sink> {
    const sinks = new Map<LogName, Sink>();
    for (const target of openTargets(locations, this.#locations)) {
      const sink = this.#sinkOf(target);
      for (const name of target.logs) sinks.set(name, sink);
    }
    return sinks;
  }

  #sinkOf({ location, fd, closesFd, logs }: Target): Sink {
    const { onDropped, limitBytes, retryMs } = this.#options;
    const what = `${logs.join(' and ')} log (${location})`;
    return new Sink({
      fd,
      closesFd,
      ...(limitBytes === undefined ? {} : { limitBytes }),
      ...(retryMs === undefined ? {} : { retryMs }),
      onDropped: (lines) => onDropped(location, lines),
      onFailure: (error) => {
        const message = `cannot write to the ${what}: ${error.message}; its lines are kept and written later; if too many queue up, the newest are dropped`;
        this.for('log').error(message);
        // The error log cannot show its own failure. If stderr fails too, there is no place left.
        if (closesFd && logs.includes('error'))
          write(2, `${this.lines.levelled('error', 'log', this.#now(), message)}\n`, () => {});
      },
      onDrained: (lost) =>
        this.for('log').warning(
          `lost ${lost} lines of the ${what}: it could not be written, and too many lines waited`,
        ),
    });
  }
}

/** The error and warning logs close last, because they report the failures and lost lines of the others. */
async function closeAll(sinks: ReadonlyMap<LogName, Sink>, deadlineMs: number): Promise<void> {
  const endMs = performance.now() + deadlineMs;
  const last = [sinks.get('error'), sinks.get('warning')];
  for (const sink of [...new Set(sinks.values())].sort((a, b) => last.indexOf(a) - last.indexOf(b)))
    await sink.close(Math.max(0, endMs - performance.now()));
}

/** One open file, and the logs that go there. */
interface Target {
  /** `stdout`, `stderr` or a path. */
  readonly location: string;
  readonly fd: SinkOptions['fd'];
  readonly closesFd: boolean;
  readonly logs: readonly LogName[];
}

// With O_NONBLOCK, opening a named pipe without a reader fails instead of blocking the process.
const APPEND = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK;
const MODE = 0o644;

/**
 * Opens each distinct location once.
 *
 * @param inUse only these files may wait for their disk. A reload refuses a new path that does not work.
 * @throws {Error} if a file cannot be opened, naming the log and its path; the other files are closed again
 */
function openTargets(locations: LogLocations, inUse: LogLocations): Target[] {
  const mayWait = new Set(Array.from(placesOf(inUse), ({ path }) => path));
  const opened: Target[] = [];
  try {
    for (const place of placesOf(locations)) opened.push(open(place, mayWait.has(place.path)));
    return opened;
  } catch (error) {
    for (const { fd, closesFd } of opened) if (closesFd && typeof fd === 'number') closeSync(fd);
    throw error;
  }
}

interface Place {
  readonly to: 'stdout' | 'stderr' | 'file';
  /** Empty for stdout and stderr. */
  readonly path: string;
  readonly logs: LogName[];
}

function placesOf(locations: Readonly<Record<LogName, LogLocation>>): Iterable<Place> {
  const places = new Map<string, Place>();
  for (const name of LOG_NAMES) {
    const location = locations[name];
    if (location.to === 'null') continue;
    const path = location.to === 'file' ? resolve(location.path) : '';
    const place = places.get(`${location.to} ${path}`);
    if (place === undefined) places.set(`${location.to} ${path}`, { to: location.to, path, logs: [name] });
    else place.logs.push(name);
  }
  return places.values();
}

const LOG_NAMES: readonly LogName[] = ['error', 'warning', 'info', 'debug', 'event', 'access'];

function open({ to, path, logs }: Place, mayWait: boolean): Target {
  if (to !== 'file') return { location: to, fd: to === 'stdout' ? 1 : 2, closesFd: false, logs };
  const openFile = (): number => openSync(path, APPEND, MODE);
  try {
    return { location: path, fd: openFile(), closesFd: true, logs };
  } catch (error) {
    if (mayWait && isDiskProblem(error)) return { location: path, fd: openFile, closesFd: true, logs };
    const reason = messageOf(error);
    throw new Error(`cannot open ${path} for the ${logs.join(' and ')} log: ${reason}`, { cause: error });
  }
}
