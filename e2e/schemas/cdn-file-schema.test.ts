import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv } from 'ajv';
import { CORE_SCHEMA, load, mergeTag } from 'js-yaml';
import { EXAMPLE } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { translateCdnFile } from '../../common/snapshot/cdn-file/translate.ts';
import { readProjectFile } from '../../scripts/project-files.ts';
import { codeIn } from '../documents/markdown.ts';
import { recipeParameter } from '../other-caches/cache-programs.ts';

const exampleIn = (page: string): string =>
  codeIn(page, readProjectFile(page)).fences.find(({ text }) => text.startsWith('name: '))?.text ?? '';

const isValid = new Ajv({ strictTypes: false, allowMatchingProperties: true }).compile(
  JSON.parse(readProjectFile('schemas/cdn.schema.json')),
);
const verdicts = (text: string) => ({
  schema: isValid(load(text, { schema: CORE_SCHEMA.withTags(mergeTag) })),
  monitor: !('problems' in translateCdnFile(text, { date: 0, configuredCdn: '', monitorName: '' })),
});

test('the schema and the monitor accept the CDN files in the docs', () => {
  for (const page of ['README.md', 'docs/guides/cdn-file.md', 'docs/guides/cdn-file-in-production.md']) {
    assert.deepEqual(verdicts(exampleIn(page)), { schema: true, monitor: true }, page);
  }
});

test("the README's profile is that of the manual", () => {
  const profileIn = (page: string) =>
    (load(exampleIn(page)) as { profiles: { default: Record<string, unknown> } }).profiles.default;
  const profile = profileIn('README.md');
  assert.deepEqual(profile, profileIn('docs/guides/cdn-file.md'));
  for (const name of ['health.polling.format', 'health.polling.url', 'health.service.url'])
    assert.equal(profile[name], recipeParameter(name));
  for (const name of Object.keys(profile)) assert.match(name, /\.(url|format|threshold\.\w+)$/);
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
    ['ip: 192.0.2.10', 'fqdn: edge.test, managementAddress: 10.0.0.1', true],
    ['threshold.loadavg: 25', 'connection.timeout: 1m30s', true],
    ['threshold.loadavg: 25', 'connection.timeout: 2 days', false],
    ['threshold.loadavg: 25', 'service.status: [200, 3xx]', true],
    ['threshold.loadavg: 25', 'service.status: 204', true],
    ['cachegroups:', 'x-a: [1]\n.b: 2\nparameters:\n$&\n  rome:\n  paris:\n    caches:', true],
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
