import { isInteger } from '../../common/json/fields.ts';
import { POLLING_PROTOCOLS, type PollingProtocol } from '../../common/snapshot/polling-protocols.ts';

/** The destination of a log; `'null'` turns it off. */
export type LogLocation =
  { readonly to: 'stdout' | 'stderr' | 'null' } | { readonly to: 'file'; readonly path: string };

/**
 * The documentation of a key. The tables in docs/reference/configuration.md and the JSON schemas are generated from it.
 */
export interface KeyDoc {
  readonly meaning: string;
  /** Completes "In Go: …" if the Go monitor treats the key differently. */
  readonly inGo?: string;
  /** The Go monitor does not have this key. */
  readonly isNew?: true;
}

/** One key of a settings file. */
export interface Key<T> extends KeyDoc {
  /** The kind of value, such as `path`. The JSON schema shows it as the title. */
  readonly type: string;
  readonly initial: T;
  readonly initialText: string;
  /** Completes "must be ...". */
  readonly rule: string;
  /** The limits of an integer. */
  readonly range?: { readonly min: number; readonly max: number };
  /** The only valid strings, in lower case. */
  readonly names?: readonly string[];
  /** Its value must not appear in a message. */
  readonly secret?: boolean;
  /**
   * Converts the value in the file, or returns undefined if it breaks the rule. `current` is the default, or the
   * value of an earlier occurrence of the same key.
   */
  read(value: unknown, current: T): T | undefined;
  /** Replaces the text "is <value>: must be <rule>". */
  refusal?(value: unknown): string;
}

/** The longest delay of a Node.js timer, 24.8 days. It also limits counts, so that each fits an array. */
const MAX_INTEGER = 2_147_483_647;

interface IntegerDoc extends KeyDoc {
  readonly min?: number;
}

/** A count. null keeps the value, as in the Go monitor. */
export const integer = (initial: number, doc: IntegerDoc): Key<number> => {
  const { min = 0 } = doc;
  return {
    ...doc,
    type: 'integer',
    initial,
    initialText: String(initial),
    range: { min, max: MAX_INTEGER },
    rule: `a whole number, ${min < 0 ? `${min} to ${MAX_INTEGER}` : `${min} or more and at most ${MAX_INTEGER}`}`,
    read: (value, current) => {
      if (value === null) return current;
      return isInteger(value, min, MAX_INTEGER) ? value : undefined;
    },
  };
};

/** A count that may be negative. */
export const signedInteger = (initial: number, doc: KeyDoc): Key<number> =>
  integer(initial, { ...doc, min: -MAX_INTEGER - 1 });

/** A duration. null restores the default, as in the Go monitor. */
export const milliseconds = (initial: number, doc: IntegerDoc): Key<number> => {
  const count = integer(initial, doc);
  return { ...count, read: (value) => count.read(value ?? initial, initial) };
};

export const boolean = (initial: boolean, doc: KeyDoc): Key<boolean> => ({
  ...doc,
  type: 'boolean',
  initial,
  initialText: String(initial),
  rule: 'true or false',
  read: (value, current) => {
    if (value === null) return current;
    return typeof value === 'boolean' ? value : undefined;
  },
});

interface StringDoc<T> extends KeyDoc {
  readonly type?: string;
  readonly rule?: string;
  readonly secret?: boolean;
  readonly names?: readonly string[];
  /** Returns undefined if the string breaks the rule. */
  readonly as: (text: string) => T | undefined;
}

/** A string that is converted to another type. null means the empty string, as in the Go monitor. */
export const parsedString = <T>(initialText: string, initial: T, doc: StringDoc<T>): Key<T> => ({
  ...doc,
  type: doc.type ?? 'string',
  initial,
  initialText: initialText === '' ? 'empty' : initialText,
  rule: doc.rule ?? 'a string in double quotes',
  read: (value) => {
    const text = value ?? '';
    return typeof text === 'string' ? doc.as(text) : undefined;
  },
});

export const string = (initial: string, doc: Omit<StringDoc<string>, 'as' | 'rule'>): Key<string> =>
  parsedString(initial, initial, { ...doc, as: (value) => value });

/** A string that is null if it is empty. */
export const optionalString = (doc: Omit<StringDoc<string>, 'as' | 'rule'>): Key<string | null> =>
  parsedString<string | null>('', null, { ...doc, as: (value) => (value === '' ? null : value) });

export const logLocation = (initialText: string, doc: KeyDoc): Key<LogLocation> =>
  parsedString(initialText, locationOf(initialText), {
    ...doc,
    type: 'log location',
    rule: '"stdout", "stderr", "null" (or empty: off) or the path of a file',
    as: locationOf,
  });

/** Case-insensitive. It refuses null, as in the Go monitor. Its value is null if the key is absent. */
export const protocol = (doc: KeyDoc): Key<PollingProtocol | null> => ({
  ...doc,
  type: 'string',
  initial: null,
  initialText: 'unset',
  names: PROTOCOLS,
  rule: '"both", "ipv4only", "ipv6only", "ipv4forboth" or "ipv6forboth", in any case',
  read: (value) => PROTOCOLS.find((name) => typeof value === 'string' && value.toLowerCase() === name),
  // Go prints the value without quotes. A line break in it must not break the message.
  refusal: (value) => `parsed invalid PollingProtocol: ${JSON.stringify(value).replace(/^"|"$/g, '')}`,
});

/** One of several lower-case names, in any case. The first is the default. */
export const choice = <const Name extends string>(
  names: readonly [Name, ...Name[]],
  doc: KeyDoc,
): Key<Name> =>
  parsedString(names[0], names[0], {
    ...doc,
    names,
    rule: `${names.map((name) => `"${name}"`).join(' or ')}, in any case`,
    as: (value) => names.find((name) => value.toLowerCase() === name),
  });

const PROTOCOLS = Object.keys(POLLING_PROTOCOLS) as PollingProtocol[];

function locationOf(value: string): LogLocation {
  const to = value.trim().toLowerCase() || 'null';
  return Object.freeze(
    to === 'stdout' || to === 'stderr' || to === 'null' ? { to } : { to: 'file', path: value },
  );
}
