/** A logger. A message states what failed, on which object, what is kept and what to do. */
export interface Log {
  error(message: string): void;
  warning(message: string): void;
  info(message: string): void;
  debug(message: string): void;
}

export type Level = keyof Log;

/** Control characters, those that reverse the text, and those that some log readers treat as line breaks. */
const BREAKS = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu;

const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Writes each UTF-16 unit as `\uXXXX`, as JSON does. */
export const unicodeEscaped = (text: string): string =>
  text.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** Escapes control characters as in JSON, so that no message can forge a log line. */
export const oneLine = (text: string): string =>
  text.replace(BREAKS, (found) => SHORT_ESCAPES[found] ?? unicodeEscaped(found));

/**
 * Formats a JSON line of the operator or the monitor: `time`, `level`, the given fields, `message`.
 *
 * @param timeMs ms since the epoch
 */
export function jsonLine(
  timeMs: number,
  level: Level,
  fields: Readonly<Record<string, string | number | boolean>>,
  message: string,
): string {
  // JSON.stringify leaves U+007F to U+009F, U+2028 and U+2029 as they are.
  return oneLine(JSON.stringify({ time: new Date(timeMs).toISOString(), level, ...fields, message }));
}

/** Keeps a failing loop from flooding the log: each cause is logged at most once a minute. */
export class LogThrottle {
  readonly #quietMs: number;
  /** The time of the last log line, keyed by topic and then by cause. */
  readonly #loggedAt = new Map<string, Map<string, number>>();

  constructor(quietMs = 60_000) {
    this.#quietMs = quietMs;
  }

  /** Returns true if this failure should be logged now, and records the time if so. */
  admit(topic: string, cause: string, now: number): boolean {
    const causes = this.#loggedAt.getOrInsertComputed(topic, () => new Map<string, number>());
    const last = causes.get(cause);
    // A time in the future means that the clock was set back.
    if (last !== undefined && last <= now && now - last < this.#quietMs) return false;
    // Causes contain external text and may all differ, so the map needs a limit.
    if (causes.size >= 32) causes.clear();
    causes.set(cause, now);
    return true;
  }

  /** Marks `topic` as working. Returns true if it had failed before. */
  reset(topic: string): boolean {
    return this.#loggedAt.delete(topic);
  }
}

/** Node.js appends this hint to certificate errors. It does not help our users. */
const NODE_OPTION = /; if the root CA is installed locally, try running Node\.js with --use-system-ca/;

/** Returns the message of a thrown value. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message.replace(NODE_OPTION, '') : String(error);
}

/** Returns the message and stack trace, for unexpected errors. */
export function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/** Returns the code of a Node.js error, such as `ENOENT`, or an empty string. */
export const codeOf = (error: unknown): string =>
  error instanceof Error && 'code' in error && typeof error.code === 'string' ? error.code : '';
