import { keysOf } from '../../common/large-json.ts';
import { isJsonObject, type JsonObject } from './json-value.ts';
import { speedOf } from './speed.ts';
import { typeName, Unreadable } from './unreadable.ts';

const EMPTY: JsonObject = Object.freeze({});
const LARGEST_INT64 = 2 ** 63;

/**
 * Finds a field as the Go monitor does: by the exact name, otherwise in any case (reference 4.1). Null and
 * missing fields are both undefined. For fixed names only, never for names from a payload.
 */
function field(object: JsonObject, name: string): unknown {
  return object[name] ?? fieldInAnyCase(object, name) ?? undefined;
}

function fieldInAnyCase(object: JsonObject, name: string): unknown {
  for (const key of keysOf(object)) {
    if (key.length === name.length && key !== name && key.toLowerCase() === name.toLowerCase()) {
      return object[key];
    }
  }
  return undefined;
}

/** A text; empty if absent. */
export function stringField(object: JsonObject, name: string): string {
  const value = field(object, name) ?? '';
  if (typeof value !== 'string') throw wrongType(name, 'a string', value);
  return value;
}

/** A whole number of 64 bits; 0 if absent or anything else. For values that no verdict needs. */
export function integerField(object: JsonObject, name: string): number {
  const value = field(object, name);
  return typeof value === 'number' && Number.isInteger(value) && Math.abs(value) <= LARGEST_INT64 ? value : 0;
}

/** An interface's speed in whole Mbit/s; -1, not known, if it is absent or not a speed. */
export const speedField = (object: JsonObject, name: string): number => speedOf(field(object, name));

/** A boolean; false if absent. */
export function booleanField(object: JsonObject, name: string): boolean {
  const value = field(object, name) ?? false;
  if (typeof value !== 'boolean') throw wrongType(name, 'a boolean', value);
  return value;
}

/** Whether a cache sets a flag with which it asks not to be used. Anything counts but the usual ways to say no. */
export function flagField(object: JsonObject, name: string): boolean {
  const value = field(object, name) ?? false;
  if (typeof value === 'boolean') return value;
  return !/^(?:false|0|)$/i.test(typeof value === 'object' ? 'set' : String(value).trim());
}

/** An object of statistics; empty if absent or anything else, because load and interfaces are not in it. */
export function statsField(object: JsonObject, name: string): JsonObject {
  const value = field(object, name);
  return isJsonObject(value) ? value : EMPTY;
}

/** An object; empty if absent or null (D1). */
export function objectField(object: JsonObject, name: string): JsonObject {
  const value = field(object, name) ?? EMPTY;
  if (!isJsonObject(value)) throw wrongType(name, 'an object', value);
  return value;
}

function wrongType(name: string, expected: string, value: unknown): Unreadable {
  return new Unreadable(`field '${name}' must be ${expected}, got ${typeName(value)}`);
}
