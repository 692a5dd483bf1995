import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { projectRoot, readProjectFile } from '../project-files.ts';
import { lastRelease, removedNames } from './last-release.ts';
import { kindsOfNames, publicNames } from './public-names.ts';

const git = (...args: readonly string[]) =>
  spawnSync('git', args, { cwd: projectRoot, encoding: 'utf8', maxBuffer: 2 ** 26 });

const skip =
  git('cat-file', '-e', lastRelease).status !== 0 &&
  `this clone lacks ${lastRelease}; run "git fetch --unshallow --tags"`;

const released = skip
  ? new Set<string>()
  : publicNames((file) => git('show', `${lastRelease}:${file}`).stdout);

test('the last release has public names of every kind', { skip }, () => {
  assert.deepEqual(new Set([...released].map((line) => line.split(': ')[0])), new Set(kindsOfNames));
});

test('they all still exist, except those that are listed as removed', { skip }, () => {
  const gone = [...released.difference(publicNames(readProjectFile))];
  // The fields, parameters and labels of a name go with it.
  const isPartOf = (line: string, whole: string) =>
    line.startsWith(whole) && /^[ .?{]/.test(line.slice(whole.length));
  const outermost = gone.filter((line) => !gone.some((whole) => isPartOf(line, whole)));
  assert.deepEqual(new Set(outermost), new Set(removedNames));
});

test('the newest section of the changelog has each removed name', () => {
  const [, newest = ''] = readProjectFile('CHANGELOG.md').split('\n## ');
  for (const line of removedNames) assert.ok(newest.includes(`${line.split(': ')[1]}\``), line);
});

for (const [from, to, lost] of [
  ['"demo"', '"show"', 'npm script: demo'],
  [
    '"title": "cachegroup"',
    '"title": "new" }, { "title": "cachegroup"',
    'position in /api/caches: cachegroup at 1',
  ],
  ['tm_peer_up{peer}', 'tm_peer_up{name}', 'metric: tm_peer_up{peer}'],
  ['"isAvailable"', '"available"', 'route: /publish/CrStates caches.*.isAvailable'],
  ['"replicas"', '"members"', 'chart value: groups.*.replicas'],
  ['failoverAfterSeconds:', 'failoverSeconds:', 'CRD field: v1alpha1 spec.failoverAfterSeconds'],
  [', SimulatedRouter }', ' }', 'export of the simulator: SimulatedRouter'],
] as const) {
  test(`the loss of a name is noticed: ${lost}`, { skip }, () => {
    const changed = publicNames((file) => readProjectFile(file).replaceAll(from, to));
    assert.ok(released.has(lost) && !changed.has(lost));
  });
}
