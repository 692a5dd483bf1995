/** Readers for JSON from other monitors. Each returns only the members that it names, or throws `Unreadable`. */
import { Unreadable } from '../../parse/unreadable.ts';

export type Shape<T> = (value: unknown, path: string) => T;

/** Longer texts are cut. */
const MAX_TEXT_LENGTH = 2000;

function refuse(path: string, expected: string): never {
  throw new Unreadable(`${path} is not ${expected}`);
}

export const text: Shape<string> = (value, path) =>
  typeof value === 'string' ? value.slice(0, MAX_TEXT_LENGTH) : refuse(path, 'a string');

export const flag: Shape<boolean> = (value, path) =>
  typeof value === 'boolean' ? value : refuse(path, 'a boolean');

export const number: Shape<number> = (value, path) =>
  typeof value === 'number' && Number.isFinite(value) ? value : refuse(path, 'a number');

export const amount: Shape<number> = (value, path) =>
  number(value, path) >= 0 ? (value as number) : refuse(path, 'at least 0');

export const nullable =
  <T>(shape: Shape<T>): Shape<T | null> =>
  (value, path) =>
    value === null ? null : shape(value, path);

/** For a member that earlier releases do not send. */
export const optional =
  <T>(shape: Shape<T>): Shape<T | undefined> =>
  (value, path) =>
    value === undefined ? undefined : shape(value, path);

export const list =
  <T>(shape: Shape<T>, maxLength: number): Shape<readonly T[]> =>
  (value, path) =>
    Array.isArray(value) && value.length <= maxLength
      ? value.map((item) => shape(item, path))
      : refuse(path, `a list of at most ${maxLength} items`);

export const record =
  <T extends object>(shapes: { readonly [K in keyof T]: Shape<T[K]> }): Shape<T> =>
  (value, path) => {
    if (typeof value !== 'object' || value === null) refuse(path, 'an object');
    const members = Object.entries<Shape<unknown>>(shapes).map(([key, shape]) => [
      key,
      shape((value as Record<string, unknown>)[key], `${path}.${key}`),
    ]);
    return Object.fromEntries(members) as T;
  };
