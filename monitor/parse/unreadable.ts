import { messageOf } from '../../common/message-of.ts';

/** Why a payload cannot be read. Readers throw it, and `payloadFormat` turns it into an error outcome. */
export class Unreadable extends Error {}

/** Is in the reason of every payload that exceeds a limit. */
export const TOO_LARGE = 'the answer is too large';

/** A payload that exceeds a limit of the monitor. */
export class TooLarge extends Unreadable {
  constructor(excess: string) {
    super(`${TOO_LARGE}: ${excess}`);
  }
}

const LONGEST_QUOTE = 200;

/** Shortens a piece of the payload for a reason, because reasons are published and logged. */
export function quotable(piece: unknown): string {
  const text = typeof piece === 'string' ? piece : printed(piece);
  return text.length <= LONGEST_QUOTE ? text : `${text.slice(0, LONGEST_QUOTE)}…`;
}

/** Objects are not printed, only their type: they may have megabytes. */
function printed(piece: unknown): string {
  return typeof piece === 'object' && piece !== null ? typeName(piece) : String(piece);
}

/** The type of a JSON value, for people: `null` and `array` are not called objects. */
export function typeName(value: unknown): string {
  if (value === null) return 'null';
  return Array.isArray(value) ? 'array' : typeof value;
}

/** Calls `read`. If it fails, the prefix is put before the reason. */
export function explaining<T>(prefix: () => string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Unreadable(prefix() + reasonOf(error));
  }
}

/** The text of whatever was thrown, never empty. */
export function reasonOf(error: unknown): string {
  const text = messageOf(error);
  return text === '' ? 'payload cannot be read' : text;
}
