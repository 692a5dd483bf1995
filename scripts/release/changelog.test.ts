import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readProjectFile } from '../project-files.ts';
import { projectVersion, withVersion } from './version.ts';

const changelog = readProjectFile('CHANGELOG.md');
const versions = Array.from(changelog.matchAll(/^## (.+)$/gm), ([, version = '']) => version);

test('the changelog has the current version, or the release that a prerelease leads to', () => {
  assert.ok(versions.includes(projectVersion().replace(/-.*/, '')), 'add a section to CHANGELOG.md');
});

test('the newest version links to its upgrade steps', () => {
  const [newest, last] = versions.map((version) => version.replaceAll('.', ''));
  assert.deepEqual(changelog.match(/(?<=UPGRADE\.md#)[\w-]+/g), [`to-${newest}-from-${last}`]);
});

test('a new version changes nothing in the changelog', () => {
  assert.equal(withVersion(changelog, '99.0.0'), changelog);
});
