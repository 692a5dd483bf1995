/**
 * Builds the shapes of responses. A shape is a JSON schema that also has a type and a reader. Objects, rows and
 * enumerations stay open, because later releases add to them.
 */
import { isJsonObject } from '../../common/json/fields.ts';
import {
  fits,
  listReader,
  objectReader,
  orAbsent,
  READER,
  type Reader,
  rowReader,
  valueReader,
} from './reader.ts';

export type Schema = Readonly<Record<string, unknown>>;
export type Fields = Readonly<Record<string, Schema>>;

export type Shape<T = unknown> = Schema & { readonly [READER]: Reader<T> };
export type Shapes = Readonly<Record<string, Shape>>;

export type TypeOf<S> = S extends { readonly [READER]: Reader<infer T> } ? T : never;
export type TypesOf<S> = { readonly [Name in keyof S]: TypeOf<S[Name]> };
type OptionalTypesOf<S> = { readonly [Name in keyof S]?: TypeOf<S[Name]> | undefined };
type CellsOf<S extends readonly Shapes[]> = { [At in keyof S]: TypeOf<S[At][keyof S[At]]> };

export const about = <T>(shape: Shape<T>, description: string | undefined): Shape<T> =>
  description === undefined ? shape : { ...shape, description };

const plain =
  <T>(schema: Schema, reader: Reader<T>) =>
  (description?: string): Shape<T> =>
    about({ ...schema, [READER]: reader }, description);

const MAX_COPIED_LENGTH = 2000;

const isString = (value: unknown) => typeof value === 'string';
const isBoolean = (value: unknown) => typeof value === 'boolean';
const isNatural = (value: unknown) => Number.isSafeInteger(value) && (value as number) >= 0;
const isTime = (value: unknown) => typeof value === 'number' && Math.abs(value) < 1e15;
const stringReader = valueReader<string>('a string', isString, (text) => text.slice(0, MAX_COPIED_LENGTH));
const anyReader = valueReader('anything', () => true);

export const string = plain({ type: 'string' }, stringReader);
export const boolean = plain<boolean>({ type: 'boolean' }, valueReader('a boolean', isBoolean));
// Without these formats, generated clients use 32 bits.
const INT64 = { type: 'integer', format: 'int64' };
const DOUBLE = { type: 'number', format: 'double' };
export const integer = plain<number>(INT64, valueReader('an integer', Number.isSafeInteger));
export const natural = plain<number>({ ...INT64, minimum: 0 }, valueReader('a natural number', isNatural));
export const number = plain<number>(DOUBLE, valueReader('a number', Number.isFinite));
export const dateTime = plain({ type: 'string', format: 'date-time' }, stringReader);
export const anything = plain({}, anyReader);
export const NULL: Shape<null> = { type: 'null', [READER]: valueReader('null', (value) => value === null) };

/** @param what is completed by the unit */
export const timeMs = (what: string): Shape<number> => ({
  ...number(`${what}, in ms since 1970.`),
  [READER]: valueReader<number>('a time', isTime, (ms, offsetMs) => Math.round(ms + offsetMs)),
});

/** Adds a condition to the reader. */
export function refined<T>(shape: Shape<T>, expected: string, holds: (value: T) => boolean): Shape<T> {
  const { test, problemIn, copy } = shape[READER];
  const reader: Reader<T> = {
    test: (value) => test(value) && holds(value as T),
    problemIn: (value) => (test(value) ? { path: [], expected } : problemIn(value)),
    copy,
  };
  return { ...shape, [READER]: reader };
}

export const amount = refined({ ...number(), minimum: 0 }, 'at least 0', (value) => value >= 0);

export const atMost = <T>(maxItems: number, shape: Shape<readonly T[]>): Shape<readonly T[]> =>
  refined({ ...shape, maxItems }, `a list of at most ${maxItems} items`, ({ length }) => length <= maxItems);

/** For a member that its user checks, so that an invalid one does not spoil the whole response. */
export const unchecked = (shape: Shape): Shape => ({ ...shape, [READER]: anyReader });

/** For a member that this release always writes, but that stored data may lack. */
export const mayBeAbsent = <T>(shape: Shape<T>): Shape<T | undefined> => ({
  ...shape,
  [READER]: orAbsent(shape[READER], undefined),
});

/** The reader accepts any string. */
export const oneOf = <const T extends string>(values: readonly T[], description?: string) =>
  about({ ...string(), enum: values }, description) as Shape<T>;

/** The reader accepts only these values. */
export const onlyOneOf = <const T extends string>(values: readonly T[]): Shape<T> =>
  refined(oneOf(values), values.join(' or '), (value) => values.includes(value));

export const list = <T>(items: Shape<T>, description?: string): Shape<readonly T[]> =>
  about({ type: 'array', items, [READER]: listReader(items[READER]) }, description);

export const map = <T>(values: Shape<T>, description: string): Shape<Readonly<Record<string, T>>> => ({
  type: 'object',
  additionalProperties: values,
  description,
  [READER]: valueReader('a valid map', (all) => isJsonObject(all) && fits(list(values), Object.values(all))),
});

export const object = <Required extends Shapes, Optional extends Shapes = Record<never, Shape>>(
  required: Required,
  optional?: Optional,
): Shape<NoInfer<TypesOf<Required> & OptionalTypesOf<Optional>>> => ({
  type: 'object',
  ...(Object.keys(required).length > 0 && { required: Object.keys(required) }),
  properties: { ...required, ...optional },
  [READER]: objectReader(required, optional ?? {}),
});

/** An array whose elements each have their own meaning. Their names become titles. */
export const row = (required: Shapes, optional: Shapes = {}): Shape<readonly unknown[]> => ({
  type: 'array',
  minItems: Object.keys(required).length,
  prefixItems: Object.entries({ ...required, ...optional }).map(([title, cell]) => ({ title, ...cell })),
  [READER]: rowReader(required, optional),
});

/** A row with typed elements. Each is an object of its own, because types do not know the order of members. */
export const tuple = <
  const Required extends readonly Shapes[],
  const Optional extends readonly Shapes[] = [],
>(
  required: Required,
  optional?: Optional,
) =>
  row(Object.assign({}, ...required), Object.assign({}, ...(optional ?? []))) as Shape<
    readonly [...CellsOf<Required>, ...Partial<CellsOf<Optional>>]
  >;

export const either = <Choices extends readonly Shape[]>(
  ...anyOf: Choices
): Shape<TypeOf<Choices[number]>> => ({
  anyOf,
  [READER]: valueReader('of a known type', (value) => anyOf.some((choice) => fits(choice, value))),
});

export function nullable<T>(shape: Shape<T>, description?: string): Shape<T | null> {
  const { type, enum: values } = shape;
  const widened =
    typeof type === 'string'
      ? { ...shape, type: [type, 'null'], ...(Array.isArray(values) && { enum: [...values, null] }) }
      : either(shape, NULL);
  return about({ ...widened, [READER]: orAbsent(shape[READER], null) }, description);
}

const components = new Map<string, Schema>();

/** Gives a shape the name that its type has in a generated client, and returns a reference to it. */
export function named<T>(name: string, shape: Shape<T>, description?: string): Shape<T> {
  if (components.has(name)) throw new Error(`two schemas are named ${name}; rename one`);
  components.set(name, about(shape, description));
  return { $ref: `#/components/schemas/${name}`, [READER]: shape[READER] };
}

export const namedSchemas = (): Fields =>
  Object.fromEntries([...components].sort(([a], [b]) => (a < b ? -1 : 1)));
