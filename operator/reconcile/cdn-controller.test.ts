import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cachegroupName } from '../../common/ids.ts';
import { plainSpec } from '../api/v1alpha1/testing/plain-spec.ts';
import { cdnOnFake } from './testing/cdn-on-fake.ts';

test('without Traffic Ops, each group gets its closest cachegroup from the saved snapshot', async (t) => {
  const { plan } = await cdnOnFake(t);
  assert.deepEqual(Object.fromEntries(plan()?.plan.owners ?? []), { 'cg-a': 'a', 'cg-b': 'b' });
});

test('a plan that changes nothing enqueues no group', async (t) => {
  const { pass, queued } = await cdnOnFake(t);
  queued.length = 0;
  await pass(5, ['a', 'b']);
  assert.deepEqual(queued, []);
});

test('a silent group fails over after the delay, and the failover target is enqueued first', async (t) => {
  const { plan, pass, queued } = await cdnOnFake(t);
  await pass(plainSpec.failoverAfterSeconds - 1, ['b']);
  assert.deepEqual(plan()?.plan.failovers, []);
  queued.length = 0;
  await pass(2, ['b']);
  assert.deepEqual(plan()?.plan.failovers, [{ cachegroup: 'cg-a', home: 'a', standIn: 'b' }]);
  assert.deepEqual(queued, ['cdn/b', 'cdn/a']);
});

test('a CDN is forgotten with its last group', async (t) => {
  const { context, cdns } = await cdnOnFake(t);
  const { groups } = context.cluster;
  for (const group of [...groups.values()]) groups.remove(group);
  await cdns.reconcile(plainSpec.cdn);
  assert.deepEqual([...cdns.cdns], []);
});

test('a group at 0,0 gets one warning', async (t) => {
  const { want, pass, warnings } = await cdnOnFake(t);
  want('b', { replicas: 1, location: cachegroupName('cg-unplaced') });
  await pass(3, ['a', 'b']);
  const [warning, ...more] = warnings.filter((line) => line.includes('is at 0,0'));
  assert.match(warning ?? '', /cg-unplaced/);
  assert.deepEqual(more, []);
});
