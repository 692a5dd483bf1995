/**
 * For a `pattern` in the values' schema, Helm's error shows only the regular expression. So the schema has
 * `form` instead, with a sentence, and the templates check it: `tm.checkFormats`.
 */
import { isJsonObject } from '../../common/json/fields.ts';

type Schema = Readonly<Record<string, unknown>>;

/** Returns a string's schema. @param message completes the sentence "VALUE …" */
export const formed = (pattern: string, message: string): Schema => ({
  type: 'string',
  form: { pattern, message },
});

/** Returns the schema for Helm. */
export function withoutForms(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(withoutForms);
  if (!isJsonObject(schema)) return schema;
  const entries = Object.entries(schema).filter(([key]) => key !== 'form');
  return Object.fromEntries(entries.map(([key, inner]) => [key, withoutForms(inner)]));
}

const PARTS: readonly string[] = ['properties', 'propertyNames', 'additionalProperties', 'items'];

/** Returns only the forms of a schema and the paths to them, or undefined if it has none. */
export function onlyForms(schema: unknown): Schema | undefined {
  if (!isJsonObject(schema)) return undefined;
  return mapDefined(schema, (key, inner) => {
    if (key === 'form') return inner;
    if (key === 'properties') return mapDefined(inner as Schema, (_, property) => onlyForms(property));
    return PARTS.includes(key) ? onlyForms(inner) : undefined;
  });
}

function mapDefined(object: Schema, map: (key: string, value: unknown) => unknown): Schema | undefined {
  const entries = Object.entries(object)
    .map(([key, value]) => [key, map(key, value)])
    .filter(([, value]) => value !== undefined);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}
