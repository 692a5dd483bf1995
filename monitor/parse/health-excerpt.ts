/**
 * Cuts a `stats_over_http` payload down to what a health poll needs. The plugin always sends thousands of
 * statistics, and searching for a few names costs a fraction of reading them all.
 */
import type { BodyKind } from './content-type.ts';
import { HEALTH_STATS } from './health-stats.ts';
import { NameSearch } from './name-search.ts';

/** Smaller bodies are cheap to parse. Larger ones are parsed in steps, and within the limit on values. */
const MIN_BYTES = 4096;
const MAX_BYTES = 2 ** 20;

const SYSTEM_PREFIX = 'plugin.system_stats.';

const search = new NameSearch([
  SYSTEM_PREFIX,
  ...HEALTH_STATS.filter((name) => !name.startsWith(SYSTEM_PREFIX)),
]);

/** `system_stats` has 25 entries for each interface, of which a verdict needs three. */
const NEEDED = [
  String.raw`plugin\.system_stats\.(?:loadavg\.\w+|net\.[^"\n,]{1,128}\.(?:[rt]x_bytes|speed))`,
  ...HEALTH_STATS.map((name) => name.replaceAll('.', '\\.')),
].join('|');

/** No entry that the patterns below match is longer. */
const MAX_ENTRY_BYTES = 320;

/** Each pattern matches the name of a needed entry. It captures the value, unless that is unusual. */
const ENTRY: Readonly<Record<BodyKind, RegExp>> = {
  json: new RegExp(
    String.raw`"(?:${NEEDED})"(\s{0,16}:\s{0,16}(?:"[^"]{0,64}"|[-+.\w]{1,64})(?=\s{0,16}[,}]))?`,
    'g',
  ),
  csv: new RegExp(String.raw`\n(?:${NEEDED}),([^\n]{0,64}(?=\n))?`, 'g'),
};

/** Returns a small payload with the same load, interfaces and `HEALTH_STATS`, or null if all of it must be parsed. */
export function healthExcerpt(body: Buffer, kind: BodyKind): Buffer | null {
  if (body.length < MIN_BYTES || body.length > MAX_BYTES) return null;
  if (kind === 'json' && !isFlatGlobal(body)) return null;
  const entry = ENTRY[kind];
  const entries: string[] = [];
  for (const text of passagesOf(body)) {
    entry.lastIndex = 0;
    for (let match = entry.exec(text); match !== null; match = entry.exec(text)) {
      if (match[1] === undefined) return null;
      entries.push(match[0]);
    }
  }
  return Buffer.from(kind === 'json' ? `{"global":{${entries.join(',')}}}` : entries.join(''), 'latin1');
}

/** Returns the parts of the body that hold the names, each with the character before its first name. */
function passagesOf(body: Buffer): readonly string[] {
  const starts = search.findIn(body);
  const passages: string[] = [];
  let first: number | null = null;
  for (const [index, start] of starts.entries()) {
    first ??= start;
    const end = start + MAX_ENTRY_BYTES;
    if ((starts[index + 1] ?? Number.POSITIVE_INFINITY) <= end) continue;
    passages.push((first === 0 ? '\n' : '') + body.toString('latin1', first - 1, end));
    first = null;
  }
  return passages;
}

const HEAD = /^\s*\{\s*"global"\s*:\s*\{/;
const TAIL = /^\}\s*\}\s*$/;
const EDGE_BYTES = 64;

/**
 * Returns true if the body is `{"global":{…}}` with no other brace and no escape. It is then complete, and every
 * quoted name before a colon is a member of `global`.
 */
function isFlatGlobal(body: Buffer): boolean {
  const head = HEAD.exec(body.toString('latin1', 0, EDGE_BYTES));
  if (head === null || body.includes('{', head[0].length) || body.includes('\\')) return false;
  const end = body.indexOf('}');
  return end >= body.length - EDGE_BYTES && TAIL.test(body.toString('latin1', end));
}
