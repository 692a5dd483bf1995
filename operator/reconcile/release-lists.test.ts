import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GROUP_LIST_ANNOTATION, GROUP_LIST_LABEL, RELEASE_LABEL } from '../resources/names.ts';
import { isDropped } from './release-lists.ts';

type Group = Parameters<typeof isDropped>[0];

function group(
  name: string,
  hash: string,
  { cdn = 'video', release = 'r', manager = 'Helm', more = {} } = {},
): Group {
  const labels = { [RELEASE_LABEL]: release, 'app.kubernetes.io/managed-by': manager };
  const metadata = {
    name,
    namespace: 'cdn',
    labels,
    annotations: { [GROUP_LIST_ANNOTATION]: hash },
    ...more,
  };
  return { metadata, spec: { cdn } } as unknown as Group;
}

const [one, two] = [group('one', 'before'), group('two', 'now')];

const cases: readonly (readonly [
  what: string,
  names: string,
  groups: [Group, ...Group[]],
  expected: boolean,
])[] = [
  ['its successor is applied', 'two', [one, two], true],
  ['it is listed', 'one two', [one, two], false],
  ['the list is empty', '', [one, two], false],
  ['a successor is missing', 'three two', [one, two], false],
  ['the change of its successor was refused', 'two', [one, group('two', 'before')], false],
  ['its successor is deleted', 'two', [one, group('two', 'now', { more: { deletionTimestamp: '' } })], false],
  ['its successor is of another CDN', 'two', [one, group('two', 'now', { cdn: 'other' })], false],
  ['it is of another CDN', 'two', [group('one', 'before', { cdn: 'other' }), two], false],
  ['it is of another release', 'two', [group('one', 'before', { release: 'other' }), two], false],
  ['the chart has never applied it', 'two', [group('one', '', { manager: '' }), two], false],
  ['it is a copy of a listed group', 'two', [group('one', 'now'), two], false],
];

for (const [what, names, groups, expected] of cases)
  test(`a group is ${expected ? '' : 'not '}retired if ${what}`, () => {
    const list = {
      metadata: { labels: { [GROUP_LIST_LABEL]: 'video' } },
      data: { release: 'r', hash: 'now', names },
    };
    const byKey = new Map(groups.map((found) => [`cdn/${found.metadata.name}`, found]));
    assert.equal(isDropped(groups[0], [list], byKey), expected);
  });
