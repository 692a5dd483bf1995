import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { withCaches } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { describeOnGround } from './on-ground.ts';

describeOnGround('the operator with a CDN file', (at) => {
  const TWO_PLACES = `${withCaches(2)}  paris:\n    caches:\n      other: { ip: 127.2.0.1 }\n`;
  const save = (content: object) => {
    const { ground } = at();
    const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'caches' }, ...content };
    return ground.admin.apply(`${ground.path('v1', 'configmaps')}/caches`, map);
  };
  const named = (text: string): string => text.replace('my-cdn', at().ground.world.cdn);
  const untilPolled = (...cachegroups: string[]) =>
    at().plane.until(`${cachegroups} to be assigned`, async () => {
      return [...(await at().ground.owners('emea')).keys()].sort().join() === cachegroups.join();
    });
  const statefulSet = async () => (await at().ground.list('apps/v1', 'statefulsets'))[0];

  before(async () => {
    const { ground } = at();
    await ground.admin.delete(`${ground.path('v1', 'secrets')}/traffic-ops`);
    await ground.startOperator('operator-0', undefined, { cdnConfigMap: 'caches' });
    await ground.applyGroup('emea', { location: 'london' });
  });

  test('a missing ConfigMap is named', async () => {
    const message = await at().ground.untilReason('emea', 'TrafficOpsReachable', 'SourceMissing');
    assert.match(message, /^ConfigMap \S+\/caches: it does not exist; create it with the key cdn\.yaml/);
  });

  test('monitors get the ConfigMap, and need no Secret', async () => {
    const { ground } = at();
    await save({ data: { 'cdn.yaml': named(withCaches(2)) } });
    await untilPolled('london');
    await ground.untilSettled('emea');
    await ground.untilStatus('emea', 'TrafficOpsReachable', 'True');
    const spec = JSON.stringify((await statefulSet())?.['spec']);
    assert.match(spec, /cdnConfigMap\\": \\"caches/);
    assert.doesNotMatch(spec, /secret/i);
    const role = await ground.admin.get(`${ground.path('rbac.authorization.k8s.io/v1', 'roles')}/tm-emea`);
    assert.match(JSON.stringify(role?.['rules']), /"resourceNames":\["tm-emea","caches"\]/);
  });

  test('an edit changes the assignment but no pod, also in UTF-16', async () => {
    const before = (await statefulSet())?.['spec'];
    await save({ binaryData: { 'cdn.yaml': Buffer.from(named(TWO_PLACES), 'utf16le').toString('base64') } });
    await untilPolled('london', 'paris');
    assert.deepEqual((await statefulSet())?.['spec'], before);
  });

  test('a bad edit keeps the assignment, and the condition has its line', async () => {
    await save({ data: { 'cdn.yaml': named(withCaches(2)).replace('ip:', 'pi:') } });
    const message = await at().ground.untilReason('emea', 'TrafficOpsReachable', 'SnapshotRefused');
    assert.match(message, /caches: line 8: cache "edge-0" has the unknown key "pi".*; using the snapshot of/);
    await untilPolled('london', 'paris');
  });
});
