/** Reads the mappings of a CDN file, and collects every problem with its line. Keys ignore letter case. */

import { someNames, truncated } from '../../message-text.ts';
import { closestName } from '../../spelling.ts';
import { UNDECODABLE } from '../../text-encoding.ts';
import { withoutCredentialsInText } from '../../url-credentials.ts';
import { HEADER_ADVICE, isMeantAsHeader, withoutHeaderValue } from '../poll-headers.ts';
import { MAX_CACHES } from './cdn-file.ts';
import { isName, type Key, type Keys, NAME_RULE, type Value } from './keys.ts';
import { type Entry, withPlainSpaces, YamlError, type YamlNode } from './yaml-tree.ts';

/** Reading stops at this many problems. */
const MAX_PROBLEMS = 10;

/** Some rules take long for a longer value. Lists have no limit. */
const MAX_VALUE_LENGTH = 8192;

/** YAML takes such a text, like a JSON body or an IPv6 address in brackets, for a mapping or a list. */
const QUOTE_ADVICE = 'put a value that starts with { or [ in single quotes';

/** The keys of one mapping, in their proper spelling. */
export interface Fields {
  /** The valid values. */
  readonly values: ReadonlyMap<string, Value>;
  /** All known keys that are present, also those with an invalid value. */
  readonly entries: ReadonlyMap<string, Entry>;
  /** False if a problem in it has been reported. A key that seems missing may then be misspelled. */
  readonly isClean: boolean;
}

/** Quotes a text of the file for a message. It may be a URL or a header in the wrong place. */
export function quoted(text: string): string {
  return JSON.stringify(truncated(withoutCredentialsInText(withoutHeaderValue(text)), 80));
}

export class TreeReader {
  readonly #problems: YamlError[] = [];

  /** @throws AggregateError of `YamlError`s once there are many problems */
  refuse(line: number, cause: string): void {
    if (this.#problems.push(new YamlError(line, cause)) >= MAX_PROBLEMS) this.finish();
  }

  /** @throws AggregateError of `YamlError`s if there was any problem */
  finish(): void {
    const sorted = this.#problems.toSorted((a, b) => a.line - b.line);
    if (sorted.length > 0) throw new AggregateError(sorted);
  }

  /**
   * Returns the entries of a mapping whose keys are names, such as `caches`.
   * @param lines the lines of the names so far, by name in lower case. It gets the new ones.
   * @throws YamlError if there are too many
   */
  named(section: Entry | undefined, noun: string, lines: Map<string, number>): Entry[] {
    if (section === undefined) return [];
    return this.#entriesOf(section, quoted(section.key)).filter(({ key, line }) => {
      const first = lines.get(key.toLowerCase());
      if (first !== undefined) this.refuse(line, `${noun} ${quoted(key)} is already on line ${first}`);
      else if (!isName(key))
        this.refuse(line, `the name of ${noun} ${quoted(key)} ${brokenRule(key, NAME_RULE)}`);
      lines.set(key.toLowerCase(), first ?? line);
      if (lines.size > MAX_CACHES)
        throw new YamlError(line, `the file has more than ${MAX_CACHES} ${noun}s, which is the limit`);
      return first === undefined;
    });
  }

  /**
   * Reads a mapping with known keys.
   * @param owner its name in messages
   * @param sections further keys, whose values the caller reads
   */
  fields(mapping: Entry, owner: string, keys: Keys, sections: readonly string[] = []): Fields {
    const before = this.#problems.length;
    const values = new Map<string, Value>();
    const entries = new Map<string, Entry>();
    for (const entry of this.#entriesOf(mapping, owner)) {
      if (keys.ignored?.test(entry.key)) continue;
      const { line } = entry;
      const [name, key] = lookUp(withoutHeaderValue(entry.key), keys, sections);
      const first = entries.get(name ?? '');
      if (name === undefined) this.refuse(line, unknownKey(entry.key, owner, keys, sections));
      else if (first !== undefined) this.refuse(line, `${owner} already has ${name} on line ${first.line}`);
      else {
        entries.set(name, entry);
        const value = key && this.#valueOf(entry, `${name} of ${owner}`, key);
        if (value !== undefined) values.set(name, value);
      }
    }
    return { values, entries, isClean: this.#problems.length === before };
  }

  #entriesOf({ line, value }: Entry, owner: string): readonly Entry[] {
    if (value.kind === 'map') return value.entries;
    if (isEmpty(value)) return [];
    const found = value.kind === 'list' ? 'is a list' : 'is a single value';
    this.refuse(line, `${owner} ${found}: it must have lines of the form "name: value", indented below it`);
    return [];
  }

  #valueOf({ line, value: node }: Entry, place: string, key: Key): Value | undefined {
    const text = textOf(node, key);
    if (text !== null && text.length > MAX_VALUE_LENGTH && !key.isList) {
      this.refuse(line, `${place} has more than ${MAX_VALUE_LENGTH} characters, which is the limit`);
      return undefined;
    }
    const value = text === null || text.includes(UNDECODABLE) ? undefined : key.read(text);
    if (value !== undefined) return value;
    const found = node.kind === 'text' ? ' has no value:' : ' is not a single value:';
    const shown = text === null ? found : key.isSecret ? '' : ` is ${quoted(text)}:`;
    const remedy = node.kind === 'text' ? key.remedy?.(text ?? '') : QUOTE_ADVICE;
    this.refuse(line, `${place}${shown} ${brokenRule(text ?? '', key.rule)}${remedy ? `; ${remedy}` : ''}`);
    return undefined;
  }
}

/** A section is left like this when its last line is commented out, or when a template's loop has no items. */
const isEmpty = (node: YamlNode): boolean =>
  node.kind === 'list' ? node.items.length === 0 : node.kind === 'text' && node.text === null;

function textOf(node: YamlNode, key: Key): string | null {
  if (node.kind === 'text')
    return key.isVerbatim || node.text === null ? node.text : withPlainSpaces(node.text).trim();
  if (node.kind !== 'list' || !key.isList) return null;
  const texts = node.items.map((item) => (item.kind === 'text' ? item.text : null));
  return texts.includes(null) ? null : withPlainSpaces(texts.join(','));
}

const brokenRule = (text: string, rule: string): string =>
  text.includes(UNDECODABLE) ? 'has invalid characters; save the file as UTF-8' : `must be ${rule}`;

/** Returns the proper spelling of a key, and its rules unless it is a section. */
function lookUp(typed: string, { named, prefixed = {} }: Keys, sections: readonly string[]): [string?, Key?] {
  const lower = typed.toLowerCase();
  if (sections.includes(lower)) return [lower];
  const name = Object.hasOwn(named, typed)
    ? typed
    : Object.keys(named).find((known) => known.toLowerCase() === lower);
  const key = name === undefined ? undefined : named[name];
  if (name !== undefined && key !== undefined) return [name, key];
  for (const [prefix, open] of Object.entries(prefixed))
    if (lower.startsWith(prefix) && lower !== prefix) return [prefix + typed.slice(prefix.length), open];
  return [];
}

function unknownKey(typed: string, owner: string, keys: Keys, sections: readonly string[]): string {
  if (isMeantAsHeader(typed))
    return `${owner} has the unknown key ${quoted(typed)}: in a profile, ${HEADER_ADVICE}`;
  const known = [...Object.keys(keys.named), ...sections];
  const meant = closestName(typed, known);
  // Without a space, YAML takes the value for a part of the key. It may have a password.
  const [start = '', ...rest] = typed.split(/[:=]/);
  const advice =
    rest.length > 0
      ? 'put a colon and a space between key and value'
      : (keys.remedy?.(typed.toLowerCase()) ??
        (meant === null ? `its keys are ${someNames(known, 12, ', …')}` : `did you mean ${meant}?`));
  return `${owner} has the unknown key ${quoted(start)}: ${advice}`;
}
