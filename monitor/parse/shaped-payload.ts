import { PART_BYTES } from '../../common/large-json.ts';
import { finish, type Work } from '../../common/work.ts';
import type { FlatReading } from './flat-shape.ts';
import { type JsonObject, readJsonObject } from './json-value.ts';
import type { Payload } from './sample.ts';
import type { ShapeMemory } from './shape-memory.ts';
import type { StatTable } from './stat-table.ts';

/** A payload whose statistics were read without the JSON parser. */
export interface ShapedPayload {
  readonly table: StatTable;
  /** The other members of the document. */
  readonly rest: JsonObject;
}

/** Too small for the hundred statistics that a shape needs, as most health polls are. */
const SMALL_BYTES = 800;

/** The known shapes, if they can be of use for this payload. */
export const shapesFor = ({ body, shapes }: Payload): ShapeMemory | null =>
  body.length < SMALL_BYTES ? null : (shapes ?? null);

/**
 * Reads a payload by a known shape; null: it has to be parsed as a whole. The result is the same as that of
 * the JSON parser.
 *
 * @param member name of the first member of the document, which holds the statistics
 */
export function* readShapedInSteps(
  { cache, body }: Payload,
  shapes: ShapeMemory,
  member: string,
): Work<ShapedPayload | null> {
  const reading = yield* shapes.readInSteps(cache, body);
  if (reading === null) return null;
  const rest = restOf(body, reading);
  // If two members have the same name, the last one counts.
  return rest === null || Object.hasOwn(rest, member) ? null : { table: reading.table, rest };
}

export const readShaped = (payload: Payload, member: string): ShapedPayload | null =>
  payload.shapes === undefined ? null : finish(readShapedInSteps(payload, payload.shapes, member));

/** Matches the separator before the next member, or the position before the end of the document. */
const NEXT_MEMBER = /^[ \t\r\n]*(?:,[ \t\r\n]*(?=")|(?=\}))/;

function restOf(body: Buffer, { end }: FlatReading): JsonObject | null {
  if (body.length - end > PART_BYTES) return null;
  const text = body.toString('utf8', end);
  if (!NEXT_MEMBER.test(text)) return null;
  try {
    return readJsonObject(text.replace(NEXT_MEMBER, '{'));
  } catch {
    // The JSON parser then reads the whole payload, and reports the reason.
    return null;
  }
}
