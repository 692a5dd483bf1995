import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type AssignmentDocument, encodeAssignment } from '../../common/assignment/document.ts';
import { cachegroupName, cdnName, groupName } from '../../common/ids.ts';
import type { KubeObject } from '../../common/kube/objects.ts';
import { Store } from '../../common/kube/store.ts';
import { jsonLog } from '../config/log.ts';
import { StoredDocuments } from './stored-documents.ts';

const [a, b] = [groupName('a'), groupName('b')];
const groups = { a: { name: a, cdn: cdnName('cdn1') }, b: { name: b, cdn: cdnName('cdn1') } };

const documentOf = (group: typeof a, changes: Partial<AssignmentDocument> = {}): AssignmentDocument => ({
  version: 1,
  revision: 3,
  cdn: cdnName('cdn1'),
  group,
  redundancy: 'All',
  groups: [
    { name: a, cachegroups: [cachegroupName('cg-1')], members: [] },
    { name: b, cachegroups: [cachegroupName('cg-2')], members: [] },
  ],
  handovers: [],
  failovers: [],
  ...changes,
});

function inForce(texts: Readonly<Record<string, string>>): { read: StoredDocuments; lines: string[] } {
  const store = new Store<KubeObject>();
  for (const [group, text] of Object.entries(texts)) {
    const metadata = { name: `tm-${group}`, namespace: 'cdn', uid: group, resourceVersion: '1' };
    store.set({ apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { 'assignment.json': text } } as never);
  }
  const lines: string[] = [];
  const log = jsonLog({ level: 'info', write: (line) => lines.push(line) });
  return { read: new StoredDocuments(store, 'cdn', log), lines };
}

test('documents of one revision share their common content', () => {
  const { read } = inForce({ a: encodeAssignment(documentOf(a)), b: encodeAssignment(documentOf(b)) });
  assert.deepEqual(read.of(groups.a), documentOf(a));
  assert.deepEqual(read.of(groups.b), documentOf(b));
  assert.equal(read.of(groups.a)?.groups, read.of(groups.b)?.groups);
});

test('a document with other content is decoded as it is', () => {
  const other = documentOf(b, { redundancy: 1, revision: 4 });
  const { read } = inForce({ a: encodeAssignment(documentOf(a)), b: encodeAssignment(other) });
  assert.deepEqual([read.of(groups.a), read.of(groups.b)], [documentOf(a), other]);
});

test('a planned document is returned itself once it is written, and not before', () => {
  const planned = documentOf(a);
  const { read } = inForce({ a: encodeAssignment(planned), b: encodeAssignment(documentOf(b)) });
  assert.equal(read.of(groups.a, planned), planned);
  assert.deepEqual(read.of(groups.b, documentOf(b, { revision: 4 })), documentOf(b));
});

test('a planned document is returned itself even if the ConfigMap was read before', () => {
  const { read } = inForce({ a: encodeAssignment(documentOf(a)) });
  read.of(groups.a);
  const planned = documentOf(a);
  assert.equal(read.of(groups.a, planned), planned);
});

test('a missing document and an unreadable one are null; the unreadable one is logged once', () => {
  const { read, lines } = inForce({ a: '{"version": 1' });
  assert.deepEqual([read.of(groups.a), read.of(groups.a), read.of(groups.b)], [null, null, null]);
  assert.equal(lines.length, 1);
});

test('a document of another CDN is null: it is left over from an older group of that name', () => {
  const { read } = inForce({ a: encodeAssignment(documentOf(a)) });
  const recreated = { name: a, cdn: cdnName('cdn2') };
  assert.equal(read.of(recreated), null);
  assert.equal(read.of(recreated, documentOf(a, { cdn: recreated.cdn })), null);
});
