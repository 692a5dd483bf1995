/** The JSON schemas of the two cfg files, for editors. Rules that involve several keys are left to `--check`. */

import type { Fields, Schema } from '../../monitor/api/shapes.ts';
import type { Key } from '../../monitor/config/key-kinds.ts';
import { MEMBER_HOST_NAME, type MONITOR_KEYS } from '../../monitor/config/monitor-keys.ts';
import type { OPS_KEYS } from '../../monitor/config/ops-settings.ts';
import type { KeyTable } from '../../monitor/config/read-keys.ts';

/** Patterns in a schema have no flags. */
export const inAnyCase = (word: string): string =>
  word.replace(/[a-z]/gi, (letter) => `[${letter.toLowerCase()}${letter.toUpperCase()}]`);

const HTTP = inAnyCase('http');
const IPV6 = String.raw`\[[\da-fA-F.]*:[\da-fA-F:.]*(%[^\]]+)?\]`;
const PORT_NUMBER = String.raw`(\d{1,4}|[0-5]\d{4}|6[0-4]\d{3}|65[0-4]\d\d|655[0-2]\d|6553[0-5])`;
const PORT = `(${PORT_NUMBER}|https?)`;
const LISTENER = String.raw`(${IPV6}|[\w.-]*):${PORT}`;
const NO_PEM = String.raw`^(?![\s\S]*(-----BEGIN|LS0tLS1CRUdJT))`;

/** For the keys that refuse some strings. A test compares them with the reader. */
const PATTERNS: Readonly<Record<string, string>> = {
  alertmanager_url: String.raw`^\s*(${HTTP}[sS]?://[^/?#@\s]+(/[^?#]*)?(#/[a-z]*)?\s*)?$`,
  developer_caches: String.raw`^$|[^\s,]`,
  developer_monitor: String.raw`^((${HTTP}://|(?!.*://))/*([^/@]*@)?(${IPV6}|[^ :/@\[]+)(:(?!0+\b)${PORT_NUMBER}?)?([/?#].*)?)?$`,
  member_host_name: `^$|${MEMBER_HOST_NAME.source}`,
  site_listener: `^${LISTENER}$`,
  statsd_address: String.raw`^((${IPV6}|[\w.-]+):(?!0+$)${PORT})?$`,
  url: String.raw`^(${HTTP}[sS]?://\S+)?$`,
  clientCertFile: NO_PEM,
  clientKeyFile: NO_PEM,
  httpListener: `^(${LISTENER})?$`,
  httpsListener: `^(${LISTENER})?$`,
  webUiListener: `^(${LISTENER})?$`,
} satisfies Partial<Record<keyof typeof MONITOR_KEYS | keyof typeof OPS_KEYS, string>>;

/** @param ignored keys that the monitor accepts without using them */
export function settingsSchema(file: string, table: KeyTable, ignored: Fields = {}): Schema {
  const keys = Object.entries(table).map(([name, key]) => [name, keySchema(key, PATTERNS[name])]);
  return {
    // Editors support this draft best.
    $schema: 'http://json-schema.org/draft-07/schema#',
    $comment: 'Made from monitor/config by "npm run generate": change it there.',
    title: file,
    description: `The keys of ${file} for Traffic Monitor. "traffic-monitor --check" also checks how they fit together.`,
    type: 'object',
    properties: {
      $schema: { type: 'string', description: 'The path or URL of this schema. The monitor ignores it.' },
      ...Object.fromEntries(keys),
      ...ignored,
    },
    patternProperties: { [`^([^a-zA-Z]|$)|${inAnyCase('comment')}`]: { description: 'A comment.' } },
    additionalProperties: false,
  };
}

function keySchema(key: Key<unknown>, pattern: string | undefined): Schema {
  const { initial, initialText, range, names, rule } = key;
  const type = range ? 'integer' : typeof initial === 'boolean' ? 'boolean' : 'string';
  const isNullAllowed = key.read(null, initial) !== undefined;
  return {
    ...(key.type !== type && { title: key.type }),
    description: descriptionOf(key),
    type: isNullAllowed ? [type, 'null'] : type,
    ...(initialText !== 'unset' && {
      default: type !== 'string' ? initial : initialText === 'empty' ? '' : initialText,
    }),
    ...(range && { minimum: range.min, maximum: range.max }),
    // Editors offer the first list, and the pattern allows other spellings.
    ...(names && { anyOf: [{ enum: names }, { pattern: `^(${names.map(inAnyCase).join('|')})$` }] }),
    ...(key.type === 'log location' && { examples: ['stdout', 'stderr', 'null'] }),
    // Visual Studio Code shows this message in place of the pattern.
    ...(pattern !== undefined && { pattern, patternErrorMessage: `Must be ${rule}.` }),
  };
}

/** Links are relative to docs/, so only their text is kept. */
const descriptionOf = ({ meaning, inGo, isNew }: Key<unknown>): string =>
  [
    meaning.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1'),
    ...(inGo === undefined ? [] : [`In Go: ${inGo}`]),
    ...(isNew ? ['The Go monitor does not have this key.'] : []),
  ].join(' ');
