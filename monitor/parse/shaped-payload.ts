import type { JsonObject } from '../../common/json/fields.ts';
import { PART_BYTES } from '../../common/json/large-json.ts';
import type { Work } from '../../common/work.ts';
import { readJsonObject } from './json-value.ts';
import type { StatTable } from './payload-stats.ts';
import type { Payload } from './sample.ts';
import type { ShapeMemory } from './shape-memory.ts';

/** A payload whose statistics were read without the JSON parser. */
interface ShapedPayload {
  readonly table: StatTable;
  /** The other members of the document. */
  readonly rest: JsonObject;
}

/** A smaller body, like that of most health polls, cannot hold the hundred statistics that a shape needs. */
const MIN_SHAPED_BYTES = 800;

/** Returns the known shapes, or null if they are of no use for this payload. */
export const shapesFor = ({ body, shapes }: Payload): ShapeMemory | null =>
  body.length < MIN_SHAPED_BYTES ? null : (shapes ?? null);

/** Matches the separator before the next member, or the position before the end of the document. */
const NEXT_MEMBER = /^[ \t\r\n]*(?:,[ \t\r\n]*(?=")|(?=\}))/;

/**
 * Reads a payload by a known shape, with the same result as the JSON parser. Returns null if it has to be parsed.
 * @param member the first member of the document, which holds the statistics
 */
export function* readShaped(
  { cache, body }: Payload,
  shapes: ShapeMemory,
  member: string,
): Work<ShapedPayload | null> {
  const reading = yield* shapes.read(cache, body);
  if (reading === null || body.length - reading.end > PART_BYTES) return null;
  const text = body.toString('utf8', reading.end);
  if (!NEXT_MEMBER.test(text)) return null;
  try {
    const rest = readJsonObject(text.replace(NEXT_MEMBER, '{'));
    // A later member with the same name would replace the statistics.
    return Object.hasOwn(rest, member) ? null : { table: reading.table, rest };
  } catch {
    // The JSON parser then reads the whole payload, and reports the reason.
    return null;
  }
}
