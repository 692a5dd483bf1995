import {
  type FieldRules,
  Fields,
  isInteger,
  isJsonObject,
  type JsonObject,
} from '../../common/json/fields.ts';
import { INT64_LIMIT } from './numbers.ts';
import { typeName, Unreadable } from './unreadable.ts';

const PAYLOAD_RULES: FieldRules = {
  lookup: 'exact first',
  error: (name, value, wanted) =>
    new Unreadable(
      `field '${name}' must be ${wanted === 'true or false' ? 'a boolean' : wanted}, got ${typeName(value)}`,
    ),
};

/** The fields of one object in a response. The methods added here never throw: an odd value must not fail a poll. */
export class PayloadFields extends Fields {
  constructor(object: JsonObject) {
    super(object, '', PAYLOAD_RULES);
  }

  /** Returns a 64-bit integer, or 0 for anything else. */
  integerOrZero(key: string): number {
    const value = this.raw(key);
    return isInteger(value, -INT64_LIMIT, INT64_LIMIT) ? value : 0;
  }

  /** Returns an object of statistics, or an empty one for anything else. */
  stats(key: string): JsonObject {
    const value = this.raw(key);
    return isJsonObject(value) ? value : {};
  }

  /** Reads a flag with which a cache takes itself out of service. Anything except false, 0 and '' sets it. */
  flag(key: string): boolean {
    const value = this.raw(key) ?? false;
    if (typeof value === 'boolean') return value;
    return typeof value === 'object' || !/^(?:false|0|)$/i.test(String(value).trim());
  }
}
