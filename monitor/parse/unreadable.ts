import { messageOf } from '../../common/log.ts';

/** A payload cannot be read. Readers throw this, and `payloadFormat` turns it into an error outcome. */
export class Unreadable extends Error {}

/** The reason for every payload that exceeds a limit contains this text. */
export const TOO_LARGE = 'the answer is too large';

/** A payload that exceeds a limit of the monitor. */
export class TooLarge extends Unreadable {
  constructor(excess: string) {
    super(`${TOO_LARGE}: ${excess}`);
  }
}

const MAX_QUOTE_LENGTH = 200;

/** Shortens a piece of the payload for a reason, because reasons are published and logged. */
export function quotable(piece: unknown): string {
  const text = typeof piece === 'string' ? piece : printed(piece);
  return text.length <= MAX_QUOTE_LENGTH ? text : `${text.slice(0, MAX_QUOTE_LENGTH)}…`;
}

/** Prints only the type of an object, which may be megabytes in size. */
function printed(piece: unknown): string {
  return typeof piece === 'object' && piece !== null ? typeName(piece) : String(piece);
}

/** Returns the JSON type for a message. Unlike `typeof`, it separates `null` and `array` from `object`. */
export function typeName(value: unknown): string {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'array' : typeof value;
}

/** Calls `read`, and prefixes the reason if it fails. */
export function withErrorPrefix<T>(prefix: () => string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw withPrefix(prefix(), error);
  }
}

export const withPrefix = (prefix: string, error: unknown): Unreadable =>
  new Unreadable(prefix + reasonOf(error), { cause: error });

/** Returns true for a `TooLarge`, even if it has been given a prefix. */
export const isTooLarge = (error: unknown): boolean =>
  error instanceof TooLarge || (error instanceof Unreadable && isTooLarge(error.cause));

/** Returns the message of any thrown value. It is never empty. */
export function reasonOf(error: unknown): string {
  const text = messageOf(error);
  return text === '' ? 'payload cannot be read' : text;
}
