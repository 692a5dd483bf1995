import assert from 'node:assert/strict';
import { describe, it, test } from 'node:test';
import type { Stored } from '../../common/kube/objects.ts';
import type { PodObject } from '../kube/kinds.ts';
import { isRollingOut, monitorsNow, type StatefulSetFacts, surplusWaitsFor } from './running-pods.ts';
import { podsOfGroup } from './testing/pods-of-group.ts';

const set: StatefulSetFacts = {
  metadata: { generation: 2 },
  spec: { replicas: 2 },
  status: { observedGeneration: 2, updateRevision: 'new' },
};
const podsOf = (...revisions: readonly string[]): Stored<PodObject>[] =>
  revisions.map((revision) => ({
    metadata: { name: 'a', uid: 'a', resourceVersion: '1', labels: { 'controller-revision-hash': revision } },
  }));

test('pods are being replaced while one is outdated, or while Kubernetes has not seen the change', () => {
  assert.equal(isRollingOut(set, podsOf('new', 'new')), false);
  assert.equal(isRollingOut(set, podsOf('old', 'new')), true);
  assert.equal(isRollingOut({ ...set, metadata: { generation: 3 } }, podsOf('new', 'new')), true);
  assert.equal(isRollingOut(undefined, []), false, 'there is no StatefulSet');
});

describe('a group that is scaled from two monitors to one', () => {
  it('has one as soon as its StatefulSet has', () =>
    assert.equal(monitorsNow(1, podsOfGroup('a', ['ready'])), 1));

  it('has two until then', () => {
    assert.equal(monitorsNow(1, podsOfGroup('a', ['ready', 'ready'])), 2);
    assert.equal(monitorsNow(1, podsOfGroup('a', ['starting', 'ready'])), 2);
  });

  it('has one if none serves', () => {
    assert.equal(monitorsNow(1, { live: undefined, pods: [] }), 1);
    assert.equal(monitorsNow(1, podsOfGroup('a', ['starting', 'starting'])), 1);
  });
});

describe('surplus monitors', () => {
  it('stay while the others do not serve, or still have to be replaced', () => {
    assert.match(surplusWaitsFor(1, podsOfGroup('a', ['starting', 'ready'])) ?? '', /is ready$/);
    assert.match(surplusWaitsFor(1, podsOfGroup('a', ['missing', 'ready'])) ?? '', /is ready$/);
    assert.match(surplusWaitsFor(1, podsOfGroup('a', ['old, ready', 'ready'])) ?? '', /are replaced$/);
    const unseen = podsOfGroup('a', ['ready', 'ready'], { isSeen: false });
    assert.match(surplusWaitsFor(1, unseen) ?? '', /are replaced$/);
  });

  it('go if they do not serve, although the others still have to be replaced', () =>
    assert.equal(surplusWaitsFor(1, podsOfGroup('a', ['old, ready', 'starting'])), null));

  it('go when the others serve, even if they are outdated themselves', () =>
    assert.equal(surplusWaitsFor(1, podsOfGroup('a', ['ready', 'old, ready'])), null));
});
