import assert from 'node:assert/strict';
import { test } from 'node:test';
import { specTable, statusTable } from './field-reference.ts';

const rows = (table: string): readonly string[] => table.split('\n').slice(2);

test('a default that only the description states moves to its column', () => {
  const properties = {
    timeoutMs: { type: 'integer', description: 'Timeout. Default: 2000. Disabled by 0.' },
    polls: { type: 'integer', description: "Polls. Default: the profile's `history.count`." },
  };
  assert.deepEqual(rows(specTable({ properties })), [
    '| `timeoutMs` | integer | `2000` | Timeout. Disabled by 0. |',
    "| `polls` | integer | the profile's `history.count` | Polls. |",
  ]);
});

test('inner fields without a row are named in the row of their object', () => {
  const others = { type: 'array', items: { properties: { name: { type: 'string' } } } };
  const service = { description: 'A Service.', properties: { type: { default: 'ClusterIP' }, others } };
  const meaning = 'A Service. Fields: `type` (default `ClusterIP`), `others[].name`.';
  assert.deepEqual(rows(specTable({ properties: { service } })), [
    `| \`service\` | object |  | ${meaning} |`,
  ]);
  assert.deepEqual(rows(statusTable({ properties: { service } })), [`| \`service\` | ${meaning} |`]);
});
