import Type from 'typebox';
import { isJsonObject } from '../../../common/json/fields.ts';

/** A CEL rule that the API server checks, and its error message. */
export interface Rule {
  readonly rule: string;
  readonly message: string;
}

interface Described {
  readonly description: string;
  readonly rules?: readonly Rule[];
}

const validations = (rules: readonly Rule[] | undefined) =>
  rules === undefined ? {} : { 'x-kubernetes-validations': rules };

interface TextOptions extends Described {
  readonly minLength?: number;
  /** Limits the cost of rules: without it the API server rejects the CRD. */
  readonly maxLength: number;
  readonly form?: Form;
  readonly default?: string;
}

/** The format of a string. It becomes a CEL rule, because for a `pattern` the error shows only the regular expression. */
export interface Form {
  readonly pattern: string;
  readonly message: string;
}

export const HTTP_URL: Form = {
  pattern: '^https?://[^\\s/?#@]+(/[^\\s?#]*)?$',
  message: 'must be an http or https URL without user, query or fragment',
};

export function text<Kind extends string = string>({ rules = [], form, ...options }: TextOptions) {
  const all =
    form === undefined
      ? rules
      : [{ rule: `self.matches(r'${form.pattern}')`, message: form.message }, ...rules];
  return Type.Unsafe<Kind>({
    type: 'string',
    minLength: 1,
    ...options,
    ...validations(all.length === 0 ? undefined : all),
  });
}

interface WholeOptions extends Described {
  readonly minimum: number;
  readonly maximum: number;
  readonly default?: number;
}

export function whole({ rules, ...options }: WholeOptions) {
  return Type.Unsafe<number>({ type: 'integer', format: 'int32', ...options, ...validations(rules) });
}

/** A number that only the operator writes. */
export function count(description: string) {
  return Type.Unsafe<number>({ type: 'integer', format: 'int64', description });
}

export function flag({ rules, ...options }: Described & { readonly default?: boolean }) {
  return Type.Unsafe<boolean>({ type: 'boolean', ...options, ...validations(rules) });
}

export function oneOf<const Choice extends string>(
  choices: readonly Choice[],
  { rules, ...options }: Described & { readonly default?: NoInfer<Choice> },
) {
  return Type.Unsafe<Choice>({ type: 'string', enum: choices, ...options, ...validations(rules) });
}

/** A list of names without duplicates. */
export function names<Kind extends string>({
  maxItems,
  ...options
}: Described & { readonly maxItems: number }) {
  return Type.Unsafe<readonly Kind[]>({
    type: 'array',
    'x-kubernetes-list-type': 'set',
    maxItems,
    default: [],
    items: { type: 'string', minLength: 1, maxLength: MAX_NAME },
    ...options,
  });
}

/** Longest name of a cachegroup. Traffic Ops accepts longer ones, but they do not occur in practice. */
export const MAX_NAME = 128;

export function texts(description: string) {
  return Type.Unsafe<Readonly<Record<string, string>>>({
    type: 'object',
    description,
    maxProperties: 64,
    additionalProperties: { type: 'string', maxLength: 4096 },
  });
}

/** An object that the API server stores without validating its fields. */
export function anything<Kind>(description: string) {
  return Type.Unsafe<Kind>({ type: 'object', description, 'x-kubernetes-preserve-unknown-fields': true });
}

interface GroupOptions extends Described {
  /** If the object is missing, the API server adds it, with the defaults of its fields. */
  readonly default?: Readonly<Record<string, unknown>>;
  /** Server-side apply replaces the object as a whole and does not merge its fields. */
  readonly 'x-kubernetes-map-type'?: 'atomic';
}

export function fields<const Properties extends Type.TProperties>(
  properties: Properties,
  { rules, ...options }: GroupOptions,
) {
  return Type.Object(properties, { ...options, ...validations(rules) });
}

/** Branded names are primitives, but TypeScript treats them as objects, so they come first. */
export type DeepReadonly<T> = T extends string | number | boolean
  ? T
  : T extends (infer Item)[]
    ? readonly DeepReadonly<Item>[]
    : T extends object
      ? { readonly [Key in keyof T]: DeepReadonly<T[Key]> }
      : T;

/** The schema for the CRD. Fields with a default are not required: the API server adds them. */
export function openApi(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(openApi);
  if (typeof schema !== 'object' || schema === null) return schema;
  const plain = Object.fromEntries(Object.entries(schema).map(([key, value]) => [key, openApi(value)]));
  const { properties, required } = plain;
  if (!isJsonObject(properties) || !Array.isArray(required)) return plain;
  const needed = required.filter((name) => {
    const property = properties[name];
    return !isJsonObject(property) || !('default' in property);
  });
  const { required: _, ...others } = plain;
  return needed.length === 0 ? others : { ...others, required: needed };
}
