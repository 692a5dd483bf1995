/** Builds JSON schemas for responses. Objects and rows stay open, because later releases add to them. */

export type Schema = Readonly<Record<string, unknown>>;
export type Fields = Readonly<Record<string, Schema>>;

export const about = (schema: Schema, description: string | undefined): Schema =>
  description === undefined ? schema : { ...schema, description };

const plain =
  (schema: Schema) =>
  (description?: string): Schema =>
    about(schema, description);

export const string = plain({ type: 'string' });
export const boolean = plain({ type: 'boolean' });
// Without these formats, generated clients use 32 bits.
export const integer = plain({ type: 'integer', format: 'int64' });
export const number = plain({ type: 'number', format: 'double' });
export const dateTime = plain({ type: 'string', format: 'date-time' });
export const anything = plain({});

/** @param what is completed by the unit */
export const timeMs = (what: string): Schema => number(`${what}, in ms since 1970.`);

export const oneOf = (values: readonly string[], description?: string): Schema =>
  about({ type: 'string', enum: values }, description);

export const list = (items: Schema, description?: string): Schema =>
  about({ type: 'array', items }, description);

export const map = (values: Schema, description: string): Schema => ({
  type: 'object',
  additionalProperties: values,
  description,
});

export const object = (required: Fields, optional: Fields = {}): Schema => ({
  type: 'object',
  ...(Object.keys(required).length > 0 && { required: Object.keys(required) }),
  properties: { ...required, ...optional },
});

/** An array whose elements each have their own meaning. Their names become titles. */
export const row = (required: Fields, optional: Fields = {}): Schema => ({
  type: 'array',
  minItems: Object.keys(required).length,
  prefixItems: Object.entries({ ...required, ...optional }).map(([title, cell]) => ({ title, ...cell })),
});

export const either = (...choices: readonly Schema[]): Schema => ({ anyOf: choices });

export function nullable(schema: Schema, description?: string): Schema {
  const { type, enum: values } = schema;
  if (typeof type !== 'string') return about(either(schema, { type: 'null' }), description);
  const widened = {
    ...schema,
    type: [type, 'null'],
    ...(Array.isArray(values) && { enum: [...values, null] }),
  };
  return about(widened, description);
}

const components = new Map<string, Schema>();

/** Gives a schema the name that its type has in a generated client, and returns a reference to it. */
export function named(name: string, schema: Schema, description?: string): Schema {
  if (components.has(name)) throw new Error(`two schemas are named ${name}; rename one`);
  components.set(name, about(schema, description));
  return { $ref: `#/components/schemas/${name}` };
}

export const namedSchemas = (): Fields =>
  Object.fromEntries([...components].sort(([a], [b]) => (a < b ? -1 : 1)));
