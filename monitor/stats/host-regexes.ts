import { RE2JS } from 're2js';
import type { DeliveryServiceId } from '../../common/ids.ts';
import { messageOf } from '../../common/message-of.ts';
import { finish, type Work } from '../../common/work.ts';

/** The regexes for the host names of a delivery service. */
export interface HostRegexes {
  readonly xmlId: DeliveryServiceId;
  readonly regexes: readonly string[];
}

/** Classes of regexes, in the order in which lookups try them: reference 4.7. */
export interface RegexClasses {
  /** `.*\.X\..*`, by X: the second label of a host name. */
  readonly dotFoo: ReadonlyMap<string, DeliveryServiceId>;
  /** Whole host names. */
  readonly exact: ReadonlyMap<string, DeliveryServiceId>;
  /** All others, in the order of the config (D37). */
  readonly patterns: readonly { readonly regex: RE2JS; readonly xmlId: DeliveryServiceId }[];
  /** Which regexes are left out, and why; for people. */
  readonly warnings: readonly string[];
}

const DOT_FOO = /^\.\*\\\.(?<label>.*)\\\.\.\*$/s;
/** A plain label. The Go monitor compares other labels literally too, and never finds them (D42). */
const LITERAL = /^[\w-]+$/;
/** Characters that make a text a regex, not a name. */
const SYNTAX = /[[\]^\\:{}()|?+*,=%@<>!']/;

/** Real ones are shorter. */
const LONGEST_REGEX = 1000;

/**
 * Sorts regexes into classes. An invalid or duplicate regex is left out with a warning. The Go monitor would
 * stop updating everything that it derives from the config (D42).
 */
export function* classifyInSteps(all: readonly HostRegexes[]): Work<RegexClasses> {
  const dotFoo = new Map<string, DeliveryServiceId>();
  const exact = new Map<string, DeliveryServiceId>();
  const patterns: { regex: RE2JS; xmlId: DeliveryServiceId }[] = [];
  const owners = new Map<string, DeliveryServiceId>();
  const warnings: string[] = [];
  for (const { xmlId, regexes } of all) {
    for (const source of regexes) {
      yield;
      const warn = (why: string): void => {
        const name = JSON.stringify(source.length > 100 ? `${source.slice(0, 100)}…` : source);
        warnings.push(`delivery service "${xmlId}": the host regex ${name} is ignored: ${why}`);
      };
      const owner = owners.get(source);
      if (owner !== undefined) {
        if (owner !== xmlId) warn(`delivery service "${owner}" already has it`);
        continue;
      }
      owners.set(source, xmlId);
      const label = DOT_FOO.exec(source)?.groups?.['label'];
      if (label !== undefined && LITERAL.test(label)) dotFoo.set(label, xmlId);
      else if (!SYNTAX.test(source)) exact.set(source, xmlId);
      else {
        const regex = compiled(source);
        if (typeof regex === 'string') warn(regex);
        else patterns.push({ regex, xmlId });
      }
    }
  }
  return { dotFoo, exact, patterns, warnings };
}

export const classify = (all: readonly HostRegexes[]): RegexClasses => finish(classifyInSteps(all));

/** Compiles a regex as Go does: matching takes linear time. Returns the reason if it cannot be used. */
function compiled(source: string): RE2JS | string {
  if (source.length > LONGEST_REGEX) return `it is longer than ${LONGEST_REGEX} characters`;
  try {
    return RE2JS.compile(source);
  } catch (error) {
    return messageOf(error);
  }
}
