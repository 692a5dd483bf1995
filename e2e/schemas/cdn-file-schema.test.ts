import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv } from 'ajv';
import { load } from 'js-yaml';
import { EXAMPLE } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { translateCdnFile } from '../../common/snapshot/cdn-file/translate.ts';
import { readProjectFile } from '../../scripts/project-files.ts';
import { codeIn } from '../documents/markdown.ts';

const isValid = new Ajv({ strictTypes: false, allowMatchingProperties: true }).compile(
  JSON.parse(readProjectFile('schemas/cdn.schema.json')),
);
const verdicts = (text: string) => ({
  schema: isValid(load(text)),
  monitor: !('problems' in translateCdnFile(text, { date: 0, configuredCdn: '', monitorName: '' })),
});

test('the schema and the monitor accept the CDN files in the docs', () => {
  for (const page of ['README.md', 'docs/cdn-file.md']) {
    const example = codeIn(page, readProjectFile(page)).fences.find(({ text }) => text.startsWith('name: '));
    assert.deepEqual(verdicts(example?.text ?? ''), { schema: true, monitor: true }, page);
  }
});

test('the schema and the monitor agree about edits', () => {
  const edits: [from: string, to: string, isAccepted: boolean][] = [
    ['8080', '"8080"', true],
    ['ADMIN_DOWN', 'admin_down', true],
    ['loadavg: 25', 'node_load15: "<= 5"', true],
    [
      'cachegroups:',
      'parameters: { peer.polling.keepalive: false, distributed_polling.site.a: [https://a.test] }\n$&',
      true,
    ],
    ['caches:', 'monitors: { tm-1: { fqdn: tm.test } }\n    $&', true],
    ['caches:', 'monitors: { tm-1: { port: 80 } }\n    $&', false],
    ['8080', '80800', false],
    ['ADMIN_DOWN', 'DOWN', false],
    ['port:', 'prot:', false],
    ['ip: 192.0.2.10,', '', false],
    ['health.service.url', 'health.service', false],
    ['name: my-cdn', '', false],
  ];
  for (const [from, to, isAccepted] of edits)
    assert.deepEqual(verdicts(EXAMPLE.replace(from, to)), { schema: isAccepted, monitor: isAccepted }, to);
});
