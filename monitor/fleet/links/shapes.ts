/** Checks the shape of another monitor's JSON. Additional members and elements pass. */
import { isJsonObject } from '../../../common/json/fields.ts';
import { Unreadable } from '../../parse/unreadable.ts';

export type Test = (value: unknown) => boolean;

export const text: Test = (value) => typeof value === 'string';
export const flag: Test = (value) => typeof value === 'boolean';
export const integer: Test = Number.isSafeInteger;
export const age: Test = (value) => integer(value) && (value as number) >= 0;
export const orNull =
  (test: Test): Test =>
  (value) =>
    value === null || test(value);
export const listOf =
  (test: Test): Test =>
  (value) =>
    Array.isArray(value) && value.every(test);
export const row =
  (...tests: Test[]): Test =>
  (value) =>
    Array.isArray(value) && tests.every((test, index) => test(value[index]));
export const optional =
  (test: Test): Test =>
  (value) =>
    value === undefined || test(value);
export const object =
  (tests: Readonly<Record<string, Test>>): Test =>
  (value) =>
    isJsonObject(value) && Object.entries(tests).every(([key, test]) => test(value[key]));

/** @throws Unreadable */
export function checked<T>(
  value: Readonly<Record<string, unknown>>,
  tests: Readonly<Record<string, Test>>,
): T {
  for (const [key, test] of Object.entries(tests))
    if (!test(value[key])) throw new Unreadable(`invalid ${key}`);
  return value as T;
}
