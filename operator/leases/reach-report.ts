import Type from 'typebox';
import { Check } from 'typebox/value';
import type { Reach } from '../../common/assignment/reach.ts';
import { tryParseJson } from '../../common/json/fields.ts';

const orNull = <Schema extends Type.TSchema>(schema: Schema) => Type.Union([schema, Type.Null()]);

const schema = Type.Object({
  holder: Type.String(),
  trafficOpsProblem: orNull(Type.String()),
  isSnapshotRejected: Type.Boolean(),
  triedSettings: orNull(
    Type.Object({
      hash: Type.String(),
      failure: orNull(Type.Object({ lost: Type.Number(), reason: Type.String() })),
    }),
  ),
  snapshotId: Type.Optional(Type.String()),
  lostFamily: orNull(Type.Union([Type.Literal('ipv4'), Type.Literal('ipv6')])),
  caches: Type.Object({
    answering: Type.Number(),
    unanswered: Type.Number(),
    missed: Type.Number(),
    missedBy: Type.Array(Type.String()),
    missedCachegroups: Type.Array(Type.String()),
    example: Type.String(),
    isBlind: Type.Boolean(),
  }),
});

/** Reads the annotation of a Lease. Returns null if it is missing or invalid, or if an earlier holder left it behind. */
export function parseReach(text: string | undefined, holder: string | undefined): Reach | null {
  const value = tryParseJson(text);
  return Check(schema, value) && value.holder === holder ? value : null;
}
