/** Parses YAML into a tree that knows its lines. Values stay text, so `no`, `010` and `1.10` are never misread. */
import { isDeepStrictEqual } from 'node:util';
import { EVENT_ID, type Event, getScalarValue, parseEvents, SCALAR_STYLE, YAMLException } from 'js-yaml';
import { MAX_FILE_BYTES } from './cdn-file.ts';

export type YamlNode =
  /** `text` is null if the value is missing. */
  | { readonly kind: 'text'; readonly text: string | null }
  | { readonly kind: 'list'; readonly items: readonly YamlNode[] }
  | { readonly kind: 'map'; readonly entries: readonly Entry[] };

/** A key and its value. Duplicate keys are kept. */
export interface Entry {
  readonly key: string;
  readonly line: number;
  readonly value: YamlNode;
}

/** The text is not YAML that a CDN file can use. The message starts with the line. */
export class YamlError extends Error {
  readonly line: number;

  constructor(line: number, cause: string) {
    super(`line ${line}: ${cause}`);
    this.line = line;
  }
}

const NO_VALUE: YamlNode = { kind: 'text', text: null };

/** Each of these may start a few nodes, which cost the parser far more than their text. */
const ITEM = /\r\n?|[\n,[\]{]|[-?][ \t\u00A0]/g;

/** The most caches, with every key on a line of its own, need about four fifths of this. */
const MAX_ITEMS = 700_000;

/** The indentation of a line between braces, if it has a tab or the line closes them. */
const INDENT_IN_BRACES =
  /(?<=[{[,][ \t\u00A0]*(?:#.*)?\n)[ \u00A0]*\t[ \t\u00A0]*|^[ \t\u00A0]{0,15}(?=[}\]])/;

/** A value on the lines below `key: |` or `key: >`. Its braces are only text. */
const BLOCK_VALUE = /^(?<indent> *)[\w.]+: +[|>].*(?:\n+\k<indent> .*)*/;

const BLOCK_OR_INDENT = new RegExp(`${BLOCK_VALUE.source}|${INDENT_IN_BRACES.source}`, 'gm');

/** Text that was copied from a web page may have no-break spaces. */
export const withPlainSpaces = (text: string): string => text.replaceAll('\u00A0', ' ');

/** @throws YamlError */
export function parseYaml(text: string): YamlNode {
  refuseManyItems(text);
  const written = text
    .replace(/^\uFEFF/, '')
    .replace(/\r\n?/g, '\n')
    .replace(BLOCK_OR_INDENT, (found, indent?: string) => (indent === undefined ? ' '.repeat(16) : found));
  const source = withPlainSpaces(written);
  // js-yaml refuses tabs between braces. Values keep theirs, because they are read from `source`.
  const withoutTabs = source.replace(/\S.*/g, (line) => line.replaceAll('\t', ' '));
  try {
    return new TreeBuilder(source, written, parseEvents(withoutTabs, {})).document();
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    const index = error.mark?.line ?? 0;
    const line = source.split('\n', index + 1)[index]?.slice(0, 500) ?? '';
    throw new YamlError(index + 1, `not valid YAML: ${error.reason}${adviceFor(line)}`);
  }
}

function refuseManyItems(text: string): void {
  let [items, line] = [0, 1];
  for (const [mark] of text.matchAll(ITEM)) {
    if (++items > MAX_ITEMS)
      throw new YamlError(line, `the file has more than ${MAX_ITEMS} lines and items, which is the limit`);
    if (/^[\r\n]/.test(mark)) line++;
  }
}

function adviceFor(line: string): string {
  if (line.trimStart().startsWith('```')) return '; remove the lines with ```';
  return /:\s+>\S|[{,].*\$\{/.test(line) ? '; put the value in quotes' : '';
}

class TreeBuilder {
  readonly #source: string;
  /** `#source` with its no-break spaces, which count between quotes. */
  readonly #written: string;
  readonly #events: readonly Event[];
  readonly #anchors = new Map<string, { readonly node: YamlNode; readonly size: number }>();
  #next = 0;
  /** The offset that `#line` belongs to. Events come in the order of the text. */
  #offset = 0;
  #line = 1;
  /** The characters that aliases have repeated so far. */
  #repeated = 0;

  constructor(source: string, written: string, events: readonly Event[]) {
    this.#source = source;
    this.#written = written;
    this.#events = events;
  }

  /** Returns the only document that is not empty. */
  document(): YamlNode {
    let found = NO_VALUE;
    while (this.#events[this.#next++]?.type === EVENT_ID.DOCUMENT) {
      const first = this.#events[this.#next];
      if (first !== undefined && 'start' in first) this.#moveTo(first.start);
      const line = this.#line;
      for (const node of this.#untilEnd(() => this.#node())) {
        if (node === NO_VALUE) continue;
        if (found !== NO_VALUE)
          throw new YamlError(line, 'a second YAML document starts; a file has one CDN');
        found = node;
      }
    }
    return found;
  }

  #untilEnd<Item>(read: () => Item): Item[] {
    const items: Item[] = [];
    while ((this.#events[this.#next]?.type ?? EVENT_ID.POP) !== EVENT_ID.POP) items.push(read());
    this.#next++;
    return items;
  }

  #node(): YamlNode {
    const event = this.#events[this.#next++];
    if (event === undefined || !('anchorStart' in event)) return NO_VALUE;
    const anchor = this.#source.slice(event.anchorStart, event.anchorEnd);
    this.#moveTo(event.anchorStart);
    if (event.type === EVENT_ID.ALIAS) return this.#alias(anchor);
    this.#moveTo(event.type === EVENT_ID.SCALAR ? event.valueStart : event.start);
    const tag = this.#source.slice(event.tagStart, event.tagEnd);
    if (!/^(!!(str|int|float|bool|map|seq))?$/.test(tag))
      throw new YamlError(this.#line, `the YAML tag ${tag.slice(0, 40)} is not supported`);
    const before = this.#offset + this.#repeated;
    const node = this.#content(event);
    if (anchor !== '') this.#anchors.set(anchor, { node, size: this.#offset + this.#repeated - before + 1 });
    return node;
  }

  #content(event: Extract<Event, { tagStart: number }>): YamlNode {
    if (event.type === EVENT_ID.SEQUENCE) return { kind: 'list', items: this.#untilEnd(() => this.#node()) };
    if (event.type === EVENT_ID.MAPPING)
      return { kind: 'map', entries: merged(this.#untilEnd(() => this.#entry())) };
    this.#moveTo(event.valueEnd);
    if (event.style === SCALAR_STYLE.SINGLE_QUOTED || event.style === SCALAR_STYLE.DOUBLE_QUOTED)
      return { kind: 'text', text: getScalarValue(this.#written, event) };
    // The line break that ends a block belongs to the file, and a health page may not have one.
    const text = getScalarValue(this.#source, event).replace(/\n$/, '');
    return event.style === SCALAR_STYLE.PLAIN && /^(|~|null)$/i.test(text)
      ? NO_VALUE
      : { kind: 'text', text };
  }

  #entry(): Entry {
    const key = this.#node();
    const line = this.#line;
    if (key.kind !== 'text' || key.text === null) throw new YamlError(line, 'a key must be a name');
    return { key: key.text, line, value: this.#node() };
  }

  #alias(name: string): YamlNode {
    const anchored = this.#anchors.get(name);
    if (anchored === undefined)
      throw new YamlError(this.#line, `*${name.slice(0, 100)} has no anchor above it`);
    this.#repeated += anchored.size;
    if (this.#repeated > MAX_FILE_BYTES)
      throw new YamlError(
        this.#line,
        `aliases repeat more than ${MAX_FILE_BYTES / 2 ** 20} MiB; use fewer of them`,
      );
    return anchored.node;
  }

  #moveTo(offset: number): void {
    for (; this.#offset < offset; this.#offset++) if (this.#source[this.#offset] === '\n') this.#line++;
  }
}

/**
 * Replaces `<<: *anchor` with the entries that the mapping does not have itself. YAML parsers disagree on which of
 * two `<<` wins, so they must not give a key different values.
 */
function merged(entries: readonly Entry[]): readonly Entry[] {
  const merges = entries.filter(({ key }) => key === '<<');
  if (merges.length === 0) return entries;
  const all = entries.filter(({ key }) => key !== '<<');
  const ownKeys = new Set(all.map(({ key }) => key.toLowerCase()));
  const taken = new Map<string, Entry>();
  for (const merge of merges) {
    const offered = offeredBy(merge, ownKeys);
    for (const entry of offered) {
      const first = taken.get(entry.key.toLowerCase());
      if (first === undefined) all.push(entry);
      else if (!isDeepStrictEqual(first.value, entry.value))
        throw new YamlError(
          merge.line,
          `two << give a key different values, on lines ${first.line} and ${entry.line}; write <<: [*first, *second], where the first wins`,
        );
    }
    for (const entry of offered) taken.set(entry.key.toLowerCase(), entry);
  }
  return all;
}

/** Returns the entries of one `<<`, without `ownKeys`. In a list of aliases, the first that has a key wins. */
function offeredBy({ line, value }: Entry, ownKeys: ReadonlySet<string>): readonly Entry[] {
  const seen = new Set<string>();
  return (value.kind === 'list' ? value.items : [value]).flatMap((source) => {
    if (source.kind !== 'map') throw new YamlError(line, '<< must be followed by the alias of a mapping');
    const added = source.entries.filter(
      ({ key }) => ![ownKeys, seen].some((keys) => keys.has(key.toLowerCase())),
    );
    for (const { key } of added) seen.add(key.toLowerCase());
    return added;
  });
}
