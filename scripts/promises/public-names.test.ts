import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { projectRoot, readProjectFile } from '../project-files.ts';
import { kindsOfNames, publicNames, type ReadFile } from './public-names.ts';
import { namesAddedBy } from './released-lists.ts';
import { releases } from './releases.ts';

const readCurrent: ReadFile = (file) =>
  fs.existsSync(path.join(projectRoot, file)) ? readProjectFile(file) : null;

for (const release of releases) {
  test(`every public name of ${release} still exists`, () => {
    const current = publicNames(readCurrent);
    assert.deepEqual(
      namesAddedBy(release).filter((name) => !current.has(name)),
      [],
    );
  });
}

test('the releases have names of every kind', () => {
  const kinds = releases.flatMap(namesAddedBy).map((line) => line.split(': ')[0]);
  assert.deepEqual(new Set(kinds), new Set(kindsOfNames));
});

for (const [from, to, lost] of [
  ['"test:quick"', '"test:fast"', 'npm script: test:quick'],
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
  test(`the loss of a name is noticed: ${lost}`, () => {
    const changed = publicNames((file) => readCurrent(file)?.replaceAll(from, to) ?? null);
    assert.ok(releases.flatMap(namesAddedBy).includes(lost) && !changed.has(lost));
  });
}
