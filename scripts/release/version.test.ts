import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readProjectFile } from '../project-files.ts';
import { withVersion } from './version.ts';

const table: readonly (readonly [before: string, after: string])[] = [
  [
    'name: traffic-monitor\nversion: 1.2.3\nappVersion: 1.2.3\n',
    'name: traffic-monitor\nversion: 2.0.0\nappVersion: 2.0.0\n',
  ],
  ['ARG VERSION=1.2.3-rc.1\n', 'ARG VERSION=2.0.0\n'],
  ['image:\n  tag: 1.2.3\n', 'image:\n  tag: 2.0.0\n'],
  [
    'registry.example.net/traffic-monitor-operator:1.2.3 ',
    'registry.example.net/traffic-monitor-operator:2.0.0 ',
  ],
  ['traffic-monitor-ts-1.2.3-1.x86_64.rpm', 'traffic-monitor-ts-2.0.0-1.x86_64.rpm'],
  ['traffic-monitor-ts_1.2.3-beta.2_amd64.deb', 'traffic-monitor-ts_2.0.0_amd64.deb'],
  ['traffic-monitor-1.2.3.tgz', 'traffic-monitor-2.0.0.tgz'],
  ['artifacthub.io/prerelease: "true"', 'artifacthub.io/prerelease: "false"'],
  ['Helm 3.17.0, Traffic Monitor 8.1.0, nginx:1.2.3', 'Helm 3.17.0, Traffic Monitor 8.1.0, nginx:1.2.3'],
];

for (const [before, after] of table) {
  test(`with a new version: ${after.trim().replaceAll('\n', ', ')}`, () =>
    assert.equal(withVersion(before, '2.0.0'), after));
}

test('a new version changes none of the upgrade steps', () => {
  const steps = readProjectFile('helm/traffic-monitor/UPGRADE.md');
  assert.match(steps, /^## To \d+\.\d+\.\d+, from \d+\.\d+\.\d+$/m);
  assert.equal(withVersion(steps, '99.0.0'), steps);
});
