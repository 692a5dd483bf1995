import type { RunContext } from './canonical.ts';
import { isEqual, isObject, type Json, type JsonObject } from './json.ts';
import { followsTokens, hasTokens, match } from './matchers.ts';

/** A place where a response does not match its expectation. */
export interface Mismatch {
  /** JSON pointer into the answer. */
  readonly path: string;
  readonly why: string;
  readonly expected: Json | undefined;
  readonly actual: Json | undefined;
}

/**
 * Lists the mismatches between a response and an expectation. In the expectation, strings may be matchers and
 * objects may be `@each`, `@unordered` or `@optional`.
 */
export function compare(
  expected: Json,
  actual: Json | undefined,
  context: RunContext,
  path = '',
  parent?: Json,
): Mismatch[] {
  const mismatch = (why: string): Mismatch => ({ path: path || '/', why, expected, actual });
  if (typeof expected === 'string') {
    const why = compareText(expected, actual, context, parent);
    return why === null ? [] : [mismatch(why)];
  }
  if (Array.isArray(expected)) {
    if (!Array.isArray(actual)) return [mismatch('is not an array')];
    const mismatches =
      actual.length === expected.length
        ? []
        : [mismatch(`has ${actual.length} members, not ${expected.length}`)];
    const shared = expected.slice(0, actual.length);
    return mismatches.concat(
      shared.flatMap((one, i) => compare(one, actual[i], context, `${path}/${i}`, actual)),
    );
  }
  if (isObject(expected)) {
    if ('@each' in expected || '@unordered' in expected) {
      if (!Array.isArray(actual)) return [mismatch('is not an array')];
      return '@each' in expected
        ? compareEach(expected, actual, context, path)
        : compareUnordered(expected['@unordered'] as Json[], actual, context, path);
    }
    if (!isObject(actual)) return [mismatch('is not an object')];
    return compareObjects(expected, actual, context, path);
  }
  return isEqual(expected, actual) ? [] : [mismatch('differs')];
}

function compareText(
  expected: string,
  actual: Json | undefined,
  context: RunContext,
  parent?: Json,
): string | null {
  let fits: boolean;
  // A literal that begins with @ is written with @@.
  if (expected.startsWith('@@')) fits = actual === expected.slice(1);
  else if (expected.startsWith('@')) return match(expected, actual, context, parent);
  else if (hasTokens(expected)) fits = typeof actual === 'string' && followsTokens(expected, actual);
  else fits = actual === expected;
  return fits ? null : 'differs';
}

function compareEach(
  expected: JsonObject,
  actual: readonly Json[],
  context: RunContext,
  path: string,
): Mismatch[] {
  const [low, high] = expected['@len'] as [number, number];
  const each = expected['@each'] as Json;
  const mismatches = actual.flatMap((member, i) =>
    compare(each, member, context, `${path}/${i}`, [...actual]),
  );
  if (actual.length < low || actual.length > high) {
    const why = `has ${actual.length} members, not ${low}..${high}`;
    mismatches.unshift({ path: path || '/', why, expected, actual: [...actual] });
  }
  return mismatches;
}

function compareUnordered(
  expected: readonly Json[],
  actual: readonly Json[],
  context: RunContext,
  path: string,
): Mismatch[] {
  const mismatches: Mismatch[] = [];
  const left = [...actual];
  for (const one of expected) {
    const index = left.findIndex((member) => compare(one, member, context).length === 0);
    if (index >= 0) left.splice(index, 1);
    else mismatches.push({ path, why: 'lacks this member', expected: one, actual: [...actual] });
  }
  const unexpected = { path, why: 'has an unexpected member', expected: undefined };
  return mismatches.concat(left.map((member) => ({ ...unexpected, actual: member })));
}

function compareObjects(
  expected: JsonObject,
  actual: JsonObject,
  context: RunContext,
  path: string,
): Mismatch[] {
  const mismatches: Mismatch[] = [];
  const at = (key: string): string => `${path}/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`;
  for (const [key, one] of Object.entries(expected)) {
    const optional = isObject(one) ? one['@optional'] : undefined;
    if (key in actual)
      mismatches.push(
        ...compare(optional === undefined ? one : optional, actual[key], context, at(key), actual),
      );
    else if (optional === undefined) {
      mismatches.push({ path: at(key), why: 'is missing', expected: one, actual: undefined });
    }
  }
  for (const [key, value] of Object.entries(actual)) {
    if (key in expected) continue;
    mismatches.push({ path: at(key), why: 'is unexpected', expected: undefined, actual: value });
  }
  return mismatches;
}

const maxLengthShown = 300;

/** Formats a mismatch for the report. */
export function describe({ path, why, expected, actual }: Mismatch): string[] {
  const lines = [`${path} ${why}`];
  if (expected !== undefined) lines.push(`  expected ${shorten(expected)}`);
  return [...lines, `  actual   ${shorten(actual)}`];
}

function shorten(value: Json | undefined): string {
  const text = value === undefined ? 'nothing' : JSON.stringify(value);
  return text.length > maxLengthShown ? `${text.slice(0, maxLengthShown)}…` : text;
}
