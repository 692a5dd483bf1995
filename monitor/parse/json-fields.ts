/** @deprecated Kept for formats written for version 0.1.0. Use `PayloadFields` from `format-api.ts`. */
import { isInteger, type JsonObject } from '../../common/json/fields.ts';
import { INT64_LIMIT } from './numbers.ts';
import { PayloadFields } from './payload-fields.ts';
import { Unreadable } from './unreadable.ts';

/** Returns '' if the field is missing. @throws Unreadable if it has another type */
export const stringField = (object: JsonObject, name: string): string =>
  new PayloadFields(object).string(name);

/** Returns false if the field is missing. @throws Unreadable if it has another type */
export const booleanField = (object: JsonObject, name: string): boolean =>
  new PayloadFields(object).boolean(name);

/** Returns an empty object if the field is missing. @throws Unreadable if it has another type */
export const objectField = (object: JsonObject, name: string): JsonObject =>
  new PayloadFields(object).dictionary(name);

/** Returns 0 if the field is missing. @throws Unreadable if it is not a 64-bit integer */
export function integerField(object: JsonObject, name: string): number {
  const fields = new PayloadFields(object);
  const value = fields.raw(name);
  if (typeof value === 'number' && !isInteger(value, -INT64_LIMIT, INT64_LIMIT))
    throw new Unreadable(`field '${name}' must be an integer of 64 bits, got ${value}`);
  return fields.integer(name);
}
