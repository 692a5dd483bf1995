import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Ajv } from 'ajv';
import { MONITOR_KEYS } from '../../monitor/config/monitor-keys.ts';
import { IGNORED, OPS_KEYS } from '../../monitor/config/ops-settings.ts';
import { type KeyTable, readKeys } from '../../monitor/config/read-keys.ts';
import { monitorCfg, opsCfg } from '../../operator/resources/monitor-files.ts';
import { groupPlan } from '../../operator/resources/testing/group-plans.ts';
import { readProjectFile } from '../../scripts/project-files.ts';
import { userDocuments } from '../documents/document-commands.ts';
import { codeIn } from '../documents/markdown.ts';

/** Every key gets every value. */
const VALUES: readonly unknown[] = [
  ...[
    null,
    true,
    false,
    [],
    {},
    1.5,
    -1,
    0,
    1,
    99,
    100,
    999,
    1000,
    2 ** 31 - 1,
    2 ** 31,
    -(2 ** 31),
    -(2 ** 31) - 1,
  ],
  ...[
    '',
    ' ',
    ', ,',
    'true',
    '5',
    'stdout',
    '/var/log/a.log',
    'edge-1, edge-2',
    '-----BEGIN KEY',
    'a\nLS0tLS1CRUdJT',
  ],
  ...['both', 'IPv4Only', 'ipv6forboth', 'ipv5only', 'Optimistic', 'pessimistic', 'text', 'JSON', 'jsonl'],
  ...[
    ':0',
    ':80',
    ':65535',
    ':65536',
    ':https',
    'host',
    'host:',
    'host:0',
    'host:8125',
    'host:70000',
    'a b:80',
  ],
  ...[
    '[::1]:8080',
    '[host]:80',
    '::1:80',
    '192.0.2.1:80',
    'ftp://example.net',
    'http://',
    'http://[::1]:8080',
  ],
  ...[
    'HTTPS://example.net/a/',
    'https://u:p@example.net',
    'https://example.net?a',
    'http://example.net/#/alerts',
  ],
];

const shown = userDocuments()
  .flatMap((document) => codeIn(document, readProjectFile(document)).fences)
  .filter(({ language, text }) => language === 'json' && /^\s*[{"]/.test(text))
  .map(({ document, line, text }) => ({ at: `${document}:${line}`, text }));

const files: readonly [name: string, table: KeyTable, byOperator: string][] = [
  ['traffic_monitor', MONITOR_KEYS, monitorCfg(groupPlan())],
  ['traffic_ops', OPS_KEYS, opsCfg(groupPlan())],
];

for (const [file, table, byOperator] of files) {
  describe(`the schema of ${file}.cfg`, () => {
    const schema = JSON.parse(readProjectFile(`schemas/${file}.schema.json`));
    const ajv = new Ajv({
      strictTypes: false,
      allowMatchingProperties: true,
      keywords: ['patternErrorMessage'],
    });
    const validate = ajv.compile(schema);
    const read = (settings: object) => readKeys(table, JSON.stringify(settings), file, IGNORED);

    test('accepts the same values as the monitor, for every key', () => {
      const disagreements = Object.keys(table)
        .flatMap((name) => VALUES.map((value) => ({ [name]: value })))
        .filter((settings) => validate(settings) !== (read(settings).problems.length === 0));
      assert.deepEqual(disagreements, []);
    });

    test("has the monitor's defaults", () => {
      const defaults = Object.fromEntries(
        Object.entries(table).flatMap(([name, { initialText }]) =>
          initialText === 'unset' ? [] : [[name, schema.properties[name].default]],
        ),
      );
      assert.ok(validate(defaults));
      assert.deepEqual(read(defaults), read({}));
    });

    test('flags a misspelled key, but no comment', () => {
      assert.equal(validate({ [`${Object.keys(table)[0]}s`]: '' }), false);
      assert.ok(validate({ _why: 'a', '//': ['b'], myComment: 'c' }));
    });

    test('may be named in the file, and the monitor does not report that key', () => {
      const settings = { $schema: `schemas/${file}.schema.json` };
      assert.ok(validate(settings));
      assert.deepEqual(read(settings), read({}));
    });

    test('accepts the files of the packages, the operator and the documents', () => {
      const packaged = `packages/files/usr/libexec/traffic-monitor-ts/conf/${file}.cfg`;
      const examples = shown.filter(({ text }) => isOf(table, text));
      assert.ok(examples.length > 0);
      const own = [
        { at: packaged, text: readProjectFile(packaged) },
        { at: 'the operator', text: byOperator },
      ];
      for (const { at, text } of [...own, ...examples])
        assert.ok(validate(settingsIn(text)), `${at}: ${ajv.errorsText(validate.errors)}`);
    });
  });
}

/** Documents may show only some members, without braces. */
function settingsIn(text: string): object {
  return JSON.parse(text.trimStart().startsWith('{') ? text : `{${text}}`);
}

/** Other JSON may share a key or two with a cfg file, such as `url`. */
function isOf(table: KeyTable, text: string): boolean {
  const keys = text.match(/(?<=")[\w$]+(?=":)/g) ?? [];
  return keys.filter((key) => key in table).length >= keys.length / 2;
}
