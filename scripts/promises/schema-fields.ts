/** The parts of a JSON schema that contain fields. */
export interface Schema {
  readonly $ref?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly patternProperties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema | boolean;
  readonly prefixItems?: readonly Schema[];
  readonly allOf?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
}

/**
 * Lists the paths of all fields, such as `groups.*.replicas` or `rows.*.3`. `*` stands for any key or index.
 * @param document the file that a `$ref` points into; no schema in it may contain itself
 */
export function fieldsOf(schema: Schema | boolean | undefined, document: unknown = schema): string[] {
  if (typeof schema !== 'object') return [];
  const { $ref, properties, patternProperties = {}, additionalProperties, items, prefixItems } = schema;
  const below = (name: string, child: Schema | boolean | undefined): string[] =>
    fieldsOf(child, document).map((field) => `${name}.${field}`);
  const variants = [schema.allOf, schema.anyOf, schema.oneOf, resolve($ref, document)].flat();
  return [
    ...Object.entries(properties ?? prefixItems ?? {}).flatMap(([name, child]) => [
      name,
      ...below(name, child),
    ]),
    ...[...Object.values(patternProperties), additionalProperties, items].flatMap((child) =>
      below('*', child),
    ),
    ...variants.flatMap((variant) => fieldsOf(variant, document)),
  ];
}

function resolve(reference: string | undefined, document: unknown): Schema | undefined {
  const keys = reference?.split('/').slice(1);
  return keys?.reduce((parent, key) => (parent as Record<string, unknown>)[key], document) as
    | Schema
    | undefined;
}
