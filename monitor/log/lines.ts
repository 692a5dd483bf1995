import { jsonLine, type Level, oneLine } from '../../common/log.ts';
import type { LogFormat } from '../config/settings.ts';
import type { AvailabilityEvent } from '../health/events.ts';

/**
 * Formats `<LEVEL>: <component>: <RFC 3339, UTC>: <message>`. The Go monitor has file and line in place of
 * the component.
 *
 * @param timeMs ms since the epoch
 */
export const levelledLine = (level: Level, component: string, timeMs: number, message: string): string =>
  `${level.toUpperCase()}: ${component}: ${new Date(timeMs).toISOString()}: ${oneLine(message)}`;

/** Formats a line of the event log like the Go monitor, but escapes control characters and quotes. */
export const eventLine = (event: AvailabilityEvent): string =>
  `${unixSeconds(event.timeMs)} host="${quotable(event.name)}", type=${oneLine(event.type)}, ` +
  `available=${event.isAvailable}, ipv4Available=${event.ipv4Available}, ` +
  `ipv6Available=${event.ipv6Available}, msg="${quotable(event.description)}"`;

/** One completed request. */
export interface AccessRecord {
  /** End of the request, ms since the epoch. */
  readonly timeMs: number;
  readonly durationMs: number;
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  readonly method: string;
  /** Percent-decoded. */
  readonly path: string;
  /** The raw query, without the question mark. */
  readonly query: string;
  readonly status: number;
  /** The size of the body after compression. */
  readonly bytes: number;
  readonly userAgent: string;
}

/**
 * Formats a line of the access log like the Go monitor, but escaped. The `?` is there even without a query.
 */
export const accessLine = (record: AccessRecord): string =>
  `${unixSeconds(record.timeMs)} chi=${remote(record)} cqhm=${oneLine(record.method)} ` +
  `url="${quotable(record.path)}?${quotable(record.query)}" pssc=${record.status} b=${record.bytes} ` +
  `ttms=${Math.floor(record.durationMs)} uas="${quotable(record.userAgent)}"`;

const unixSeconds = (timeMs: number): string => (timeMs / 1000).toFixed(3);

/**
 * Formats the client like Go: IPv6 in brackets, an IPv4-mapped address as IPv4, `-` if the client is gone.
 */
function remote({ remoteAddress, remotePort }: AccessRecord): string {
  if (remoteAddress === undefined) return '-';
  const address = remoteAddress.replace(/^::ffff:(?=[\d.]+$)/i, '');
  return `${address.includes(':') ? `[${address}]` : address}:${remotePort ?? 0}`;
}

/** Also escapes quotes and backslashes, so that the quoted text is a valid JSON string. */
const quotable = (text: string): string => oneLine(text.replace(/["\\]/g, '\\$&'));

/** Formats the lines of all logs. */
export interface LineFormat {
  levelled(level: Level, component: string, timeMs: number, message: string): string;
  event(event: AvailabilityEvent): string;
  access(record: AccessRecord): string;
}

const JSON_LINES: LineFormat = {
  levelled: (level, component, timeMs, message) => jsonLine(timeMs, level, { component }, message),
  event: ({ timeMs, type, name, isAvailable, ipv4Available, ipv6Available, description }) => {
    const verdict = { available: isAvailable, ipv4Available, ipv6Available };
    return jsonLine(
      timeMs,
      'info',
      { component: 'event', kind: type, object: name, ...verdict },
      description,
    );
  },
  access: (record) => {
    const { timeMs, method, path, query, status, bytes, userAgent } = record;
    const request = { client: remote(record), method, path, query, userAgent };
    const response = { status, bytes, durationMs: Math.floor(record.durationMs) };
    return jsonLine(
      timeMs,
      'info',
      { component: 'access', ...request, ...response },
      `${method} ${path} ${status}`,
    );
  },
};

/** Keyed by the value of `log_format`. */
export const LINE_FORMATS: Readonly<Record<LogFormat, LineFormat>> = {
  text: { levelled: levelledLine, event: eventLine, access: accessLine },
  json: JSON_LINES,
};
