import { keysOf } from '../../common/large-json.ts';
import type { JsonObject } from './json-value.ts';

/** Numbers, strings and booleans are comparable; anything else a payload holds is passed on as it is. */
export type StatValue = unknown;

/** A view of the payload's other statistics. Nothing is copied until it is read. */
export interface PayloadStats {
  get(name: string): StatValue | undefined;
  /** All names, in the payload's order. */
  keys(): Iterable<string>;
  /** Visits all of them, in the payload's order. */
  forEach(visitor: (value: StatValue, name: string) => void): void;
}

/** No statistics. */
export const NO_STATS: PayloadStats = new Map<string, StatValue>();

/** A view of a JSON object's entries, without the hidden ones. Names like `constructor` or `__proto__` are safe. */
export class ObjectStats implements PayloadStats {
  readonly #values: JsonObject;
  readonly #hidden: ReadonlySet<string>;

  constructor(values: JsonObject, hidden: ReadonlySet<string>) {
    this.#values = values;
    this.#hidden = hidden;
  }

  get(name: string): StatValue | undefined {
    return Object.hasOwn(this.#values, name) && !this.#hidden.has(name) ? this.#values[name] : undefined;
  }

  *keys(): Generator<string> {
    for (const name of keysOf(this.#values)) if (!this.#hidden.has(name)) yield name;
  }

  forEach(visitor: (value: StatValue, name: string) => void): void {
    for (const name of this.keys()) visitor(this.#values[name], name);
  }
}
