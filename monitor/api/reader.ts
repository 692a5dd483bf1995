/** Reads the JSON of other monitors. Each shape builds its reader once, which is much faster than walking a schema. */
import { isJsonObject } from '../../common/json/fields.ts';
import { Unreadable } from '../parse/unreadable.ts';

/** A symbol, so that the OpenAPI description leaves it out. */
export const READER = Symbol('reader');

export interface Reader<T> {
  /** Additional members, and additional elements of a row, always fit. */
  test(value: unknown): boolean;
  /** Takes a value that does not fit. */
  problemIn(value: unknown): { readonly path: readonly string[]; readonly expected: string };
  /** Takes a value that fits. See `readCopy`. */
  copy(value: unknown, offsetMs: number): T;
}

type Readable<T = unknown> = { readonly [READER]: Reader<T> };
type Members = Readonly<Record<string, Readable>>;

export const fits = <T>(shape: Readable<T>, value: unknown): value is T => shape[READER].test(value);

/**
 * Returns the value itself.
 * @throws Unreadable
 */
export function read<T>(shape: Readable<T>, value: unknown): T {
  if (fits(shape, value)) return value;
  const { path, expected } = shape[READER].problemIn(value);
  throw new Unreadable(path.length > 0 ? `invalid ${path[0]}` : `expected ${expected}`);
}

/**
 * Returns a copy that this monitor can serve as its own. It has only the described members, and long strings are cut.
 * @param offsetMs moves times from the sender's clock to the reader's
 * @throws Unreadable
 */
export function readCopy<T>(shape: Readable<T>, value: unknown, offsetMs = 0): T {
  if (fits(shape, value)) return shape[READER].copy(value, offsetMs);
  const { path, expected } = shape[READER].problemIn(value);
  throw new Unreadable(`${['response', ...path].join('.')} is not ${expected}`);
}

export const valueReader = <T>(
  expected: string,
  test: (value: unknown) => boolean,
  copy = (value: T, _offsetMs: number): T => value,
): Reader<T> => ({ test, problemIn: () => ({ path: [], expected }), copy });

/** Also accepts null, or a missing value. */
export const orAbsent = <T, Absent>(
  { test, problemIn, copy }: Reader<T>,
  absent: Absent,
): Reader<T | Absent> => ({
  test: (value) => value === absent || test(value),
  problemIn,
  copy: (value, offsetMs) => (value === absent ? absent : copy(value, offsetMs)),
});

export const listReader = <T>({ test, problemIn, copy }: Reader<T>): Reader<readonly T[]> => ({
  test: (value) => Array.isArray(value) && value.every(test),
  problemIn: (value) =>
    Array.isArray(value) ? problemIn(value.find((item) => !test(item))) : { path: [], expected: 'a list' },
  copy: (items: unknown[], offsetMs) => items.map((item) => copy(item, offsetMs)),
});

const readersOf = (required: Members, optional: Members) => [
  ...Object.entries(required).map(([name, shape]) => ({ name, ...shape[READER] })),
  ...Object.entries(optional).map(([name, shape]) => ({ name, ...orAbsent(shape[READER], undefined) })),
];

export function objectReader<T>(required: Members, optional: Members): Reader<T> {
  const members = readersOf(required, optional);
  return {
    test: (value) => isJsonObject(value) && members.every(({ name, test }) => test(value[name])),
    problemIn(value) {
      const wrong = isJsonObject(value) && members.find(({ name, test }) => !test(value[name]));
      if (!wrong) return { path: [], expected: 'an object' };
      const { path, expected } = wrong.problemIn(value[wrong.name]);
      return { path: [wrong.name, ...path], expected };
    },
    copy(value: Record<string, unknown>, offsetMs) {
      const present = members.filter(({ name }) => name in value);
      return Object.fromEntries(present.map(({ name, copy }) => [name, copy(value[name], offsetMs)])) as T;
    },
  };
}

export function rowReader(required: Members, optional: Members): Reader<readonly unknown[]> {
  const cells = readersOf(required, optional);
  return {
    test: (row) => Array.isArray(row) && cells.every(({ test }, at) => test(row[at])),
    problemIn(row) {
      const wrong = Array.isArray(row) && cells.find(({ test }, at) => !test(row[at]));
      return wrong ? { path: [wrong.name], expected: 'valid' } : { path: [], expected: 'a row' };
    },
    copy: (row: unknown[], offsetMs) =>
      cells.slice(0, row.length).map(({ copy }, at) => copy(row[at], offsetMs)),
  };
}
