import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName } from '../ids.ts';
import { names } from './testing/plan-inputs.ts';
import { cachegroupsWithoutBackup, type GroupPaths } from './without-backup.ts';

const group = (name: string, polled: string[], unreachable: string[] = [], members = 1): GroupPaths => ({
  name: groupName(name),
  members: Array.from({ length: members }),
  cachegroups: names(...polled),
  unreachableCachegroups: names(...unreachable),
});

describe('the cachegroups without a backup group', () => {
  const rows: readonly [what: string, groups: GroupPaths[], expected: Record<string, string[]>][] = [
    [
      'are those that all other groups fail to reach, sorted',
      [group('a', ['z', 'y', 'x']), group('b', [], ['x', 'y', 'z']), group('c', [], ['z', 'x'])],
      { a: ['x', 'z'] },
    ],
    ['are none in a CDN with one group', [group('a', ['x'])], {}],
    ['are none if no other group has members', [group('a', ['x']), group('b', [], ['x'], 0)], {}],
    [
      'ignore a group without members',
      [group('a', ['x']), group('b', [], ['x']), group('c', [], [], 0)],
      { a: ['x'] },
    ],
    ['omit one that only its owner fails to reach', [group('a', ['x'], ['x']), group('b', [])], {}],
    [
      'include one that is handed over to a group that fails to reach it',
      [group('a', ['x']), group('b', ['x'], ['x'])],
      { a: ['x'] },
    ],
  ];
  for (const [what, groups, expected] of rows) {
    it(what, () => assert.deepEqual(Object.fromEntries(cachegroupsWithoutBackup(groups)), expected));
  }
});
