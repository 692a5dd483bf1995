import { UNDECODABLE } from '../../common/text-encoding.ts';
import { type JsonMember, JsonSyntaxError, jsonMembers } from './json-members.ts';
import type { Key } from './key-kinds.ts';

/**
 * A settings file cannot be used. The message lists all problems in one line. It leaves out whether a restart or
 * a signal is needed, because only the caller knows that.
 */
export class SettingsError extends Error {
  readonly file: string;
  readonly problems: readonly string[];

  constructor(file: string, problems: readonly string[], options?: ErrorOptions) {
    super(`${file}: ${problems.join('; ')}; correct the file`, options);
    this.name = 'SettingsError';
    this.file = file;
    this.problems = problems;
  }
}

/** The keys of one settings file, by the name that the file uses. */
export type KeyTable = Readonly<Record<string, Key<unknown>>>;

export type ValuesOf<Table extends KeyTable> = {
  readonly [Name in keyof Table]: Table[Name] extends Key<infer Value> ? Value : never;
};

/** Keys that cause a warning. */
export interface KeyWarnings {
  /** Each unknown key once, as spelled and ordered in the file. This is the only way to notice a misspelled key. */
  readonly unknownKeys: readonly string[];
  /** Known keys whose value is not valid UTF-8. */
  readonly garbledKeys: readonly string[];
}

export type Parsed<Settings> = Settings & KeyWarnings;

export interface KeysRead<Table extends KeyTable> {
  readonly values: ValuesOf<Table>;
  readonly warnings: KeyWarnings;
  /** One message for each invalid key. Such a key keeps its previous value. */
  readonly problems: string[];
  readonly invalidKeys: readonly string[];
}

/** Names the file's JSON schema, for editors. */
const SCHEMA_KEY = '$schema';

/**
 * Reads a settings file. As in the Go monitor, keys are case-insensitive, the last duplicate wins, and a missing
 * key has its default.
 *
 * @param ignored lower-case keys that are neither used nor reported as unknown
 * @throws {SettingsError} if the text is not one JSON object
 */
export function readKeys<Table extends KeyTable>(
  table: Table,
  text: string,
  file: string,
  ignored: ReadonlySet<string> = new Set(),
): KeysRead<Table> {
  const names = new Map(Object.keys(table).map((name) => [name.toLowerCase(), name]));
  const values = new Map(Object.entries(table).map(([name, key]) => [name, key.initial]));
  const unknownKeys = new Set<string>();
  const garbledKeys = new Set<string>();
  const invalid: { name: string; problem: string }[] = [];
  for (const member of membersOf(text, file)) {
    const name = names.get(member.key.toLowerCase());
    const key = name === undefined ? undefined : table[name];
    if (name === undefined || key === undefined) {
      if (member.key !== SCHEMA_KEY && !ignored.has(member.key.toLowerCase())) unknownKeys.add(member.key);
      continue;
    }
    const value = key.read(member.value, values.get(name));
    if (typeof member.value === 'string' && member.value.includes(UNDECODABLE)) garbledKeys.add(name);
    if (value === undefined) invalid.push({ name, problem: problemOf(member, key) });
    else values.set(name, value);
  }
  // Each value comes from the key's own `initial` or `read`, so the map has the types of the table.
  return {
    values: Object.fromEntries(values) as ValuesOf<Table>,
    warnings: Object.freeze({
      unknownKeys: Object.freeze([...unknownKeys]),
      garbledKeys: Object.freeze([...garbledKeys]),
    }),
    problems: invalid.map(({ problem }) => problem),
    invalidKeys: invalid.map(({ name }) => name),
  };
}

function membersOf(text: string, file: string): JsonMember[] {
  try {
    return jsonMembers(text);
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
    throw new SettingsError(file, [
      `line ${error.line}, column ${error.column}: not valid JSON: ${error.message}`,
    ]);
  }
}

function problemOf(member: JsonMember, key: Key<unknown>): string {
  const at = `"${member.key}" (line ${member.line})`;
  const refusal = key.refusal?.(member.value);
  if (refusal !== undefined) return `${at}: ${refusal}; must be ${key.rule}`;
  const hint = isValidWithoutQuotes(member.value, key) ? '; write it without quotes' : '';
  return `${at} is ${key.secret ? 'not shown' : shown(member.value)}: must be ${key.rule}${hint}`;
}

/** Templates often put quotes around numbers, `true` and `false`. */
function isValidWithoutQuotes(value: unknown, key: Key<unknown>): boolean {
  if (typeof value !== 'string' || !/^(?:true|false|0|[1-9]\d*)$/.test(value)) return false;
  return key.read(JSON.parse(value), key.initial) !== undefined;
}

const MAX_SHOWN_LENGTH = 100;

/** Returns the value as JSON, cut if it is long, and without the credentials that a wrong URL may contain. */
function shown(value: unknown): string {
  const json = JSON.stringify(value, (_, part: unknown) =>
    typeof part === 'string' ? part.replace(/^([a-z][a-z\d+.-]*:[\\/]{2,})?.*@/is, '$1***@') : part,
  );
  return json.length > MAX_SHOWN_LENGTH ? `${json.slice(0, MAX_SHOWN_LENGTH)}...` : json;
}
