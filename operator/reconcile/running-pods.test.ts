import assert from 'node:assert/strict';
import { describe, it, test } from 'node:test';
import { isRollingOut } from './rollout-phase.ts';
import { countUpToDate, monitorsNow, surplusWaitsFor } from './running-pods.ts';
import { podsOfGroup } from './testing/pods-of-group.ts';

test('pods are being replaced while one is outdated, or while Kubernetes has not seen the change', () => {
  assert.equal(isRollingOut(podsOfGroup('a', ['ready', 'starting'])), false);
  assert.equal(isRollingOut(podsOfGroup('a', ['old', 'ready'])), true);
  assert.equal(isRollingOut(podsOfGroup('a', ['ready', 'ready'], { isSeen: false })), true);
  assert.equal(isRollingOut({ live: undefined, pods: [] }), false, 'there is no StatefulSet');
});

test('a pod is up to date unless it is old or being deleted', () => {
  const running = podsOfGroup('a', ['ready', 'starting', 'old, ready', 'ending, ready', 'missing']);
  assert.equal(countUpToDate(running), 2);
});

test('a pod is outdated if it is older than the ServiceAccount that it uses', () => {
  const { live, pods } = podsOfGroup('a', ['ready']);
  const at = (second: number) => ({ creationTimestamp: `2026-01-01T00:00:0${second}Z` });
  const account = { metadata: { name: 'tm-a', uid: 'a', resourceVersion: '1', ...at(1) } };
  const upToDate = (second: number, serviceAccountName: string): number =>
    countUpToDate({
      live,
      account,
      pods: pods.map(({ metadata }) => ({
        metadata: { ...metadata, ...at(second) },
        spec: { serviceAccountName },
      })),
    });
  assert.deepEqual([upToDate(0, 'tm-a'), upToDate(1, 'tm-a'), upToDate(0, 'own')], [0, 1, 1]);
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
