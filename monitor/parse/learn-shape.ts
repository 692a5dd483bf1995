import { keysOf } from '../../common/large-json.ts';
import { finish, STEP_ITEMS, type Work } from '../../common/work.ts';
import { FlatShape, LONGEST_SHAPED_TEXT, type ShapeParts } from './flat-shape.ts';
import type { JsonObject } from './json-value.ts';
import { StatNames } from './stat-table.ts';

/** Which member of a payload holds its statistics, and what else belongs to their table. */
export interface FlatMember {
  readonly name: string;
  /** Names in it that describe the system and are not statistics. */
  readonly hidden: ReadonlySet<string>;
  /** Statistics that the reader of the format adds after those of the member. */
  readonly added: readonly string[];
}

/** With fewer statistics the JSON parser is fast enough. */
const LEAST_MEMBERS = 100;

const STRING = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;
const SCALAR = String.raw`(?:${STRING}|[-\d][\d.eE+-]*|true|false|null)`;

/** Whether an object has enough members for a shape to be worth its memory. */
export const isLarge = (object: JsonObject): boolean => keysOf(object).length >= LEAST_MEMBERS;

/**
 * Makes the shape of a body that the JSON parser has read. null if that is impossible: too few statistics,
 * nested ones, long texts, duplicate names, names in another order than JavaScript keeps them, or anything before the
 * member.
 *
 * @param object the member's value, from the JSON parser
 */
export function* learnShapeInSteps(
  body: Buffer,
  member: FlatMember,
  object: JsonObject,
): Work<FlatShape | null> {
  if (!isLarge(object)) return null;
  const found = keysOf(object);
  const hidden = [...member.hidden].filter((name) => Object.hasOwn(object, name));
  if (member.added.some((name) => Object.hasOwn(object, name))) return null;
  const shownCount = found.length - hidden.length + member.added.length;
  const shown: string[] = [];
  const columns = new Uint32Array(found.length);
  for (const [index, name] of found.entries()) {
    if (!isFlat(object[name])) return null;
    columns[index] = member.hidden.has(name) ? shownCount + hidden.indexOf(name) : shown.push(name) - 1;
    if (index % STEP_ITEMS === 0) yield;
  }
  const gaps = yield* gapsOf(body, member.name, found);
  if (gaps === null) return null;
  return new FlatShape({
    ...gaps,
    columns,
    names: new StatNames(shown.concat(member.added, hidden), shownCount),
  });
}

export const learnShape = (body: Buffer, member: FlatMember, object: JsonObject): FlatShape | null =>
  finish(learnShapeInSteps(body, member, object));

const isFlat = (value: unknown): boolean =>
  typeof value === 'string'
    ? value.length <= LONGEST_SHAPED_TEXT
    : typeof value !== 'object' || value === null;

/** The bytes before each value and after the last; null if the text does not have these names in order. */
function* gapsOf(
  body: Buffer,
  memberName: string,
  names: readonly string[],
): Work<Pick<ShapeParts, 'gaps' | 'gapEnds'> | null> {
  // One character for each byte, so that positions in the text and in the body are equal.
  const text = body.toString('latin1');
  const head = new RegExp(String.raw`^\s*\{\s*"${memberName}"\s*:\s*\{`).exec(text);
  if (head === null) return null;
  const next = new RegExp(String.raw`(\s*(${STRING})\s*:\s*)(${SCALAR})\s*([,}])`, 'y');
  next.lastIndex = head[0].length;
  const gaps = Buffer.allocUnsafeSlow(body.length);
  const gapEnds = new Uint32Array(names.length + 1);
  let size = 0;
  let gapStart = 0;
  for (const [index, name] of names.entries()) {
    const start = next.lastIndex;
    const [, before = '', token = '', value = '', end = ''] = next.exec(text) ?? [];
    const isPlainName = token === `"${name}"` && !/[\\\x80-\xff]/.test(token);
    if (!isPlainName && parsedName(body, start + before.indexOf('"'), token) !== name) return null;
    if ((end === '}') !== (index === names.length - 1)) return null;
    size += body.copy(gaps, size, gapStart, start + before.length);
    gapEnds[index] = size;
    gapStart = start + before.length + value.length;
    if (index % STEP_ITEMS === 0) yield;
  }
  size += body.copy(gaps, size, gapStart, next.lastIndex);
  gapEnds[names.length] = size;
  return { gaps: new Uint8Array(gaps.subarray(0, size)), gapEnds };
}

function parsedName(body: Buffer, start: number, token: string): unknown {
  return token === '' ? null : JSON.parse(body.toString('utf8', start, start + token.length));
}
