/** A parsed JSON object. Every key is an own property, including `__proto__`. */
export type JsonObject = Readonly<Record<string, unknown>>;

/** Parses JSON. Returns undefined if the text is missing or invalid. */
export function tryParseJson(text: string | undefined): unknown {
  try {
    return text ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}

/** The ways in which the documents that `Fields` reads differ. */
export interface FieldRules {
  /**
   * - `strict`: keys are case-sensitive; a missing or null field is an error.
   * - `exact first`: the exact key, or else the first one in another case.
   * - `last wins`: the last non-null key in any case, as Go's encoding/json fills a struct.
   *
   * With the last two, a missing or null field reads as the zero value of its type.
   */
  readonly lookup: 'strict' | 'exact first' | 'last wins';
  readonly error: (place: string, value: unknown, wanted: string) => Error;
}

/** A value from Traffic Ops has the wrong type. The message names the place and the value. */
export class FieldError extends Error {
  override readonly name = 'FieldError';
}

export function wrongType(place: string, value: unknown, wanted: string): FieldError {
  return new FieldError(`${place} is ${describeValue(value)}: must be ${wanted}`);
}

const TRAFFIC_OPS_RULES: FieldRules = { lookup: 'last wins', error: wrongType };
const EMPTY: JsonObject = Object.freeze({});

/** Reads typed fields of a parsed JSON object. Unknown keys are ignored; errors name the place of the value. */
export class Fields {
  readonly #object: JsonObject;
  readonly #rules: FieldRules;
  #place: string;
  #keys: readonly string[] | undefined;

  constructor(value: unknown, place: string, rules = TRAFFIC_OPS_RULES) {
    const object = rules.lookup === 'strict' ? value : (value ?? EMPTY);
    if (!isJsonObject(object)) throw rules.error(place, object, 'an object');
    this.#object = object;
    this.#rules = rules;
    this.#place = place;
  }

  /** Adds the object's name to error messages: `trafficServers[3] "edge-1"`. */
  setName(name: string): void {
    this.#place += ` ${JSON.stringify(name)}`;
  }

  place(key: string): string {
    return this.#place === '' ? key : `${this.#place} ${key}`;
  }

  /** Creates the error for a field that is not what is `wanted`. */
  error(key: string, wanted: string): Error {
    return this.#rules.error(this.place(key), this.raw(key), wanted);
  }

  /** Returns the unchecked value, or undefined if it is missing. `key` must be a constant, never input. */
  raw(key: string): unknown {
    const object = this.#object;
    const { lookup } = this.#rules;
    if (lookup === 'strict') return object[key];
    let found = lookup === 'exact first' ? (object[key] ?? undefined) : undefined;
    if (found !== undefined) return found;
    this.#keys ??= keysOf(object);
    for (const name of this.#keys) {
      if (name.length !== key.length || (name !== key && name.toLowerCase() !== key.toLowerCase())) continue;
      found = object[name] ?? found;
      if (lookup === 'exact first' && name !== key) break;
    }
    return found;
  }

  string(key: string): string {
    const value = this.#rawOr(key, '');
    if (typeof value === 'string') return value;
    throw this.error(key, 'a string');
  }

  optionalString(key: string): string | undefined {
    return this.raw(key) === undefined ? undefined : this.string(key);
  }

  boolean(key: string): boolean {
    const value = this.#rawOr(key, false);
    if (typeof value === 'boolean') return value;
    throw this.error(key, 'true or false');
  }

  integer(key: string, wanted = 'an integer', min?: number, max?: number): number {
    const value = this.#rawOr(key, 0);
    if (isInteger(value, min, max)) return value;
    throw this.error(key, wanted);
  }

  optionalInteger(key: string): number | undefined {
    return this.raw(key) === undefined ? undefined : this.integer(key);
  }

  optionalUnsigned(key: string): number | undefined {
    const value = this.optionalInteger(key);
    if (value !== undefined && value < 0) throw this.error(key, 'an integer from 0 up');
    return value;
  }

  /** Refuses numbers like `1e999`, which JSON allows but which parse as Infinity. */
  number(key: string): number {
    const value = this.#rawOr(key, 0);
    if (typeof value === 'number' && Number.isFinite(value)) return value;
    throw this.error(key, 'a finite number');
  }

  list(key: string): readonly unknown[] {
    const value = this.#rawOr(key, []);
    if (Array.isArray(value)) return value;
    throw this.error(key, 'an array');
  }

  strings(key: string): string[] {
    return this.list(key).map((item, index) => {
      if (item === null || typeof item === 'string') return item ?? '';
      throw this.#rules.error(`${this.place(key)}[${index}]`, item, 'a string');
    });
  }

  object(key: string): Fields {
    return new Fields(this.raw(key), this.place(key), this.#rules);
  }

  objects(key: string): Fields[] {
    return this.list(key).map((item, index) => new Fields(item, `${this.place(key)}[${index}]`, this.#rules));
  }

  /** Returns an object whose keys are data, and therefore case-sensitive. */
  dictionary(key: string): JsonObject {
    const value = this.#rawOr(key, EMPTY);
    if (isJsonObject(value)) return value;
    throw this.error(key, 'an object');
  }

  /** Returns the entries of a small `dictionary`, in document order. */
  entries(key: string): [string, unknown][] {
    const object = this.dictionary(key);
    return keysOf(object).map((name) => [name, object[name]]);
  }

  #rawOr(key: string, zero: unknown): unknown {
    return this.#rules.lookup === 'strict' ? this.raw(key) : (this.raw(key) ?? zero);
  }
}

export const isJsonObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

export const isInteger = (value: unknown, min = -Infinity, max = Infinity): value is number =>
  typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;

/** `parseLargeJson` records the keys of its large objects here, because `Object.keys` would take tens of ms. */
export const largeObjectKeys = new WeakMap<object, readonly string[]>();

export const keysOf = (object: object): readonly string[] =>
  largeObjectKeys.get(object) ?? Object.keys(object);

export const MAX_QUOTED_LENGTH = 80;

/** Describes a value for an error message. A long string is not cut, because only whole secrets can be redacted. */
export function describeValue(value: unknown): string {
  if (Array.isArray(value)) return 'an array';
  if (isJsonObject(value)) return 'an object';
  if (typeof value !== 'string') return value === undefined ? 'missing' : String(value);
  return value.length > MAX_QUOTED_LENGTH ? `a string of ${value.length} characters` : JSON.stringify(value);
}
