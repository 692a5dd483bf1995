import { Ajv, type ValidateFunction } from 'ajv';
import { RE2JS } from 're2js';
import type { KubeObject } from '../api/rest.ts';

type Schema = Readonly<Record<string, unknown>>;

interface Definition extends Schema {
  readonly 'x-kubernetes-group-version-kind'?: readonly {
    readonly group: string;
    readonly version: string;
    readonly kind: string;
  }[];
}

/**
 * The API server's description of its kinds at `/openapi/v2`, including those of CustomResourceDefinitions.
 */
export interface OpenApi {
  readonly definitions: Readonly<Record<string, Definition>>;
}

/** Patterns are Go's: JavaScript has no `(?i)`. */
const re2 = Object.assign(
  (pattern: string) => {
    const compiled = RE2JS.compile(pattern);
    // Ajv distinguishes patterns by their text.
    return { test: (text: string): boolean => compiled.matcher(text).find(), toString: () => pattern };
  },
  { code: 're2' },
);

/** Checks manifests strictly: a field that the kind does not have is an error. */
export class ManifestSchemas {
  readonly #ajv = new Ajv({ strict: false, allErrors: true, code: { regExp: re2 } });
  /** `apiVersion kind` → the name of its definition. */
  readonly #names = new Map<string, string>();

  constructor({ definitions }: OpenApi) {
    for (const [name, definition] of Object.entries(definitions)) {
      for (const { group, version, kind } of definition['x-kubernetes-group-version-kind'] ?? [])
        this.#names.set(`${group === '' ? version : `${group}/${version}`} ${kind}`, name);
    }
    const strictDefinitions = Object.fromEntries(
      Object.entries(definitions).map(([name, definition]) => [name, strictDefinition(name, definition)]),
    );
    this.#ajv.addSchema({ $id: 'kubernetes', definitions: strictDefinitions });
  }

  has({ apiVersion, kind }: KubeObject): boolean {
    return this.#names.has(`${apiVersion} ${kind}`);
  }

  /** Returns the errors of a manifest, each with its path. */
  errorsIn(manifest: KubeObject): readonly string[] {
    const name = this.#names.get(`${manifest.apiVersion} ${manifest.kind}`);
    if (name === undefined) return [`unknown kind: ${manifest.apiVersion} ${manifest.kind}`];
    const validate = this.#ajv.getSchema(`kubernetes#/definitions/${name}`) as ValidateFunction;
    validate(manifest);
    return (validate.errors ?? []).map(
      ({ instancePath, message, params }) =>
        `${manifest.kind} ${manifest.metadata.name}: ${instancePath} ${message} ${Object.values(params)}`,
    );
  }
}

const strictDefinition = (name: string, definition: Definition): unknown =>
  /\.(IntOrString|Quantity)$/.test(name) ? { type: ['string', 'number'] } : strict(definition);

function strict(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(strict);
  if (!isRecord(schema)) return schema;
  // The formats exist only in Go.
  const { format: _, properties, ...others } = schema;
  const plain: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(others)) plain[key] = strict(value);
  if (!isRecord(properties)) return plain;
  plain['properties'] = Object.fromEntries(
    Object.entries(properties).map(([name, field]) => [name, strict(field)]),
  );
  const isOpen =
    schema['x-kubernetes-preserve-unknown-fields'] === true || schema['additionalProperties'] !== undefined;
  return isOpen ? plain : { ...plain, additionalProperties: false };
}

const isRecord = (value: unknown): value is Schema =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
