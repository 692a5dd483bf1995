import { UNDECODABLE } from './file-text.ts';
import { type JsonMember, JsonSyntaxError, jsonMembers } from './json-members.ts';
import type { Key } from './key-kinds.ts';
import { SettingsError } from './settings-error.ts';

/** The keys of one settings file, by the name that the file uses. */
export type KeyTable = Readonly<Record<string, Key<unknown>>>;

export type ValuesOf<Table extends KeyTable> = {
  readonly [Name in keyof Table]: Table[Name] extends Key<infer Value> ? Value : never;
};

/** Keys of the file that are worth a warning. */
export interface DoubtfulKeys {
  /** As spelt in the file, in its order, each key once. A misspelt key can be noticed only through these. */
  readonly unknownKeys: readonly string[];
  /** Known keys whose value has letters in another encoding than UTF-8. */
  readonly garbledKeys: readonly string[];
}

export type Parsed<Settings> = Settings & DoubtfulKeys;

export interface KeysRead<Table extends KeyTable> {
  readonly values: ValuesOf<Table>;
  readonly doubtful: DoubtfulKeys;
  /** What is wrong: one text for each key. A key with a fault keeps its previous value. */
  readonly faults: string[];
}

/**
 * Reads `text` by `table`. Upper and lower case of keys are equal; the last of a repeated key wins; a missing
 * key has its default (reference 1.2, 1.3).
 *
 * @param ignored keys, in lower case, that are neither used nor reported as unknown.
 * @throws {SettingsError} if the text is not one JSON object: then nothing in it can be trusted.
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
  const faults: string[] = [];
  for (const member of membersOf(text, file)) {
    const name = names.get(member.key.toLowerCase());
    const key = name === undefined ? undefined : table[name];
    if (name === undefined || key === undefined) {
      if (!ignored.has(member.key.toLowerCase())) unknownKeys.add(member.key);
      continue;
    }
    const value = key.read(member.value, values.get(name));
    if (typeof member.value === 'string' && member.value.includes(UNDECODABLE)) garbledKeys.add(name);
    if (value === undefined) faults.push(faultOf(member, key));
    else values.set(name, value);
  }
  // Each value comes from the key's own `initial` or `read`, so the map has the types of the table.
  return {
    values: Object.fromEntries(values) as ValuesOf<Table>,
    doubtful: Object.freeze({
      unknownKeys: Object.freeze([...unknownKeys]),
      garbledKeys: Object.freeze([...garbledKeys]),
    }),
    faults,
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

function faultOf(member: JsonMember, key: Key<unknown>): string {
  const at = `"${member.key}" (line ${member.line})`;
  const refusal = key.refusal?.(member.value);
  if (refusal !== undefined) return `${at}: ${refusal}; must be ${key.rule}`;
  const advice = isRightWithoutQuotes(member.value, key) ? '; write it without quotes' : '';
  return `${at} is ${key.secret ? 'not shown' : shown(member.value)}: must be ${key.rule}${advice}`;
}

/** Templates often put quotes around numbers, `true` and `false`. */
function isRightWithoutQuotes(value: unknown, key: Key<unknown>): boolean {
  if (typeof value !== 'string' || !/^(?:true|false|0|[1-9]\d*)$/.test(value)) return false;
  return key.read(JSON.parse(value), key.initial) !== undefined;
}

const LONGEST_SHOWN = 100;

/** Returns the value as JSON, cut if it is long, and without the credentials that a wrong URL may contain. */
function shown(value: unknown): string {
  const json = JSON.stringify(value, (_, part: unknown) =>
    typeof part === 'string' ? part.replace(/^([a-z][a-z\d+.-]*:[\\/]{2,})?.*@/is, '$1***@') : part,
  );
  return json.length > LONGEST_SHOWN ? `${json.slice(0, LONGEST_SHOWN)}...` : json;
}
