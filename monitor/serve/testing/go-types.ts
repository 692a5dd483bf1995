/** Returns the problems that a Go client would have decoding the value. */
export type GoType = (value: unknown, place: string) => readonly string[];

/** A number as written: `1e3` is an integer in JavaScript, but not in Go. */
class Literal {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Parses a document and keeps its numbers as written. */
export function literalJson(text: string): unknown {
  const marked = text.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, (token) =>
    token.startsWith('"') ? token : `{"literal":"${token}"}`,
  );
  return JSON.parse(marked, (_, value) =>
    typeof value?.literal === 'string' ? new Literal(value.literal) : value,
  );
}

const shown = (value: unknown): string => (value instanceof Literal ? value.text : JSON.stringify(value));

const scalar =
  (name: string, isValid: (value: unknown) => boolean): GoType =>
  (value, place) =>
    isValid(value) ? [] : [`${place} must be ${name}, is ${shown(value)}`];

const isWhole = (text: string, min: bigint, max: bigint): boolean =>
  /^-?\d+$/.test(text) && BigInt(text) >= min && BigInt(text) <= max;
const isInt64 = (text: string): boolean => isWhole(text, -(2n ** 63n), 2n ** 63n - 1n);
const isUint64 = (text: string): boolean => isWhole(text, 0n, 2n ** 64n - 1n);
const isFloat = (text: string): boolean => text.trim() !== '' && Number.isFinite(Number(text));

const number = (name: string, isValid: (text: string) => boolean): GoType =>
  scalar(name, (value) => value instanceof Literal && isValid(value.text));
const text = (name: string, isValid: (text: string) => boolean): GoType =>
  scalar(name, (value) => typeof value === 'string' && isValid(value));

export const int64 = number('int64', isInt64);
export const uint64 = number('uint64', isUint64);
export const float64 = number('float64', isFloat);
export const bool = scalar('bool', (value) => typeof value === 'boolean');
export const string = text('string', () => true);
export const int64Text = text('a string with an int64', isInt64);
export const uint64Text = text('a string with a uint64', isUint64);
export const floatText = text('a string with a number', isFloat);
export const boolText = text('"true" or "false"', (value) => value === 'true' || value === 'false');
/** Sums of counters may need more than 64 bits. */
export const digits = text('a string of digits', (value) => /^\d+$/.test(value));
/** `time.Time`: RFC 3339, a date that exists. */
export const time = text(
  'time.Time',
  (value) => /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/.test(value) && !Number.isNaN(Date.parse(value)),
);
/** `interface{}`. */
export const any: GoType = () => [];

export const nullable =
  (type: GoType): GoType =>
  (value, place) =>
    value === null ? [] : type(value, place);

export const list =
  (type: GoType): GoType =>
  (value, place) =>
    Array.isArray(value)
      ? value.flatMap((item, index) => type(item, `${place}[${index}]`))
      : [`${place} must be a list, is ${shown(value)}`];

const membersOf = (value: unknown): readonly (readonly [string, unknown])[] | null =>
  typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Literal)
    ? Object.entries(value)
    : null;

/** An object whose keys are data. `known` overrides the type for specific keys. */
export const map =
  (type: GoType, known: Readonly<Record<string, GoType>> = {}): GoType =>
  (value, place) =>
    membersOf(value)?.flatMap(([key, item]) => (known[key] ?? type)(item, `${place}.${key}`)) ?? [
      `${place} must be an object, is ${shown(value)}`,
    ];

/** An object with all of these fields, perhaps with the `optional` ones, and with no others. */
export const struct =
  (fields: Readonly<Record<string, GoType>>, optional: Readonly<Record<string, GoType>> = {}): GoType =>
  (value, place) => {
    const members = membersOf(value);
    if (members === null) return [`${place} must be an object, is ${shown(value)}`];
    const present = new Set(members.map(([key]) => key));
    const missing = Object.keys(fields).filter((key) => !present.has(key));
    return [
      ...missing.map((key) => `${place}.${key} is missing`),
      ...members.flatMap(([key, item]) => {
        const type = fields[key] ?? optional[key];
        return type === undefined ? [`${place}.${key} has no Go type`] : type(item, `${place}.${key}`);
      }),
    ];
  };
