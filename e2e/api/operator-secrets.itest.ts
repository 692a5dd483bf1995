import assert from 'node:assert/strict';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, before, test } from 'node:test';
import { closeServer } from '../../sim/listening.ts';
import { DocumentRecorder } from './document-recorder.ts';
import { describeOnGround } from './on-ground.ts';
import type { GroupSpec } from './operator-ground.ts';
import { Rest } from './rest.ts';

describeOnGround('a user who may create groups, but not read Secrets,', (at) => {
  const requests: string[] = [];
  const foreign = http.createServer((request, response) => {
    requests.push(`${request.method} ${request.url}`);
    response.end('{}');
  });
  let url = '';
  let creator: Rest;
  const groups = () => at().ground.path('trafficcontrol.cdn/v1alpha1', 'trafficmonitorgroups');
  const create = (name: string, trafficOps: GroupSpec, cdn: string = at().ground.world.cdn) => {
    const { world } = at().ground;
    const spec = { cdn, location: world.cachegroups[0]?.cachegroup, trafficOps };
    const type = { apiVersion: 'trafficcontrol.cdn/v1alpha1', kind: 'TrafficMonitorGroup' };
    return creator.create(groups(), { ...type, metadata: { name }, spec });
  };
  const podsOf = async (name: string): Promise<string[]> => {
    const pods = await at().ground.list('v1', 'pods');
    return pods.map((pod) => pod.metadata.name).filter((pod) => pod.startsWith(`tm-${name}-`));
  };
  const urlOfPods = async (name: string): Promise<string | undefined> => {
    const set = await at().ground.object('apps/v1', 'statefulsets', `tm-${name}`);
    const { template } = (set?.['spec'] ?? {}) as {
      template?: { metadata: { annotations: Record<string, string> } };
    };
    const cfg = template?.metadata.annotations['trafficcontrol.cdn/traffic-ops-cfg'];
    return cfg === undefined ? undefined : JSON.parse(cfg).url;
  };

  before(async () => {
    const { plane, ground } = at();
    await new Promise<void>((listening) => foreign.listen(0, '127.0.0.1', listening));
    url = `http://127.0.0.1:${(foreign.address() as AddressInfo).port}`;
    const rules = [
      { apiGroups: ['trafficcontrol.cdn'], resources: ['trafficmonitorgroups'], verbs: ['create', 'patch'] },
    ];
    await plane.grant('creator', ground.namespace, rules);
    creator = new Rest(plane.access('creator'));
    await ground.startOperator();
    await ground.applyGroup('emea');
    await ground.untilSettled('emea');
  });

  after(async () => {
    await creator?.close();
    await closeServer(foreign);
  });

  test('cannot have the credentials of the operator sent to their own URL', async () => {
    const { ground } = at();
    await assert.rejects(creator.get(`${ground.path('v1', 'secrets')}/traffic-ops`), /403/);
    await create('aaa', { url, secretRef: { name: 'traffic-ops' } });
    const message = await ground.untilReason('aaa', 'Degraded', 'ApplyFailed');
    assert.match(message, /credentials in Secret traffic-ops may not be sent to http:.* key "url"/);
    assert.deepEqual(await podsOf('aaa'), []);
    assert.deepEqual(requests, []);
  });

  test('cannot do that with the first group of another CDN either', async () => {
    const { plane, ground } = at();
    await create('first', { url, secretRef: { name: 'traffic-ops' } }, 'other-cdn');
    const message = await ground.untilReason('first', 'TrafficOpsReachable', 'Unreachable');
    assert.deepEqual(requests, []);
    assert.match(message, /credentials in Secret traffic-ops may not be sent to/);
    await ground.deleteGroup('first');
    await plane.until('the end of the group', async () => (await ground.group('first')) === null);
  });

  test('does not disturb the other groups of the CDN, although their group is the first by name', async () => {
    const { ground } = at();
    const { status, message } = (await ground.condition('emea', 'TrafficOpsReachable')) ?? {};
    assert.equal(status, 'True', message);
    await ground.applyGroup('apac', { location: ground.world.cachegroups[6]?.cachegroup });
    await ground.untilSettled('emea', 'apac');
  });

  test('cannot point a running group to their URL: its monitors keep theirs, and still get assignments', async () => {
    const { plane, ground } = at();
    const [cachegroup] = ground.world.cachegroups;
    await creator.mergePatch(`${groups()}/emea`, {
      spec: { trafficOps: { url, secretRef: { name: 'traffic-ops' } }, exclude: [cachegroup?.cachegroup] },
    });
    await ground.untilReason('emea', 'Degraded', 'ApplyFailed');
    await plane.until('the assignment without the excluded cachegroup', async () => {
      const owners = await ground.owners('emea');
      return owners.get(cachegroup?.cachegroup ?? '')?.join() === 'apac';
    });
    assert.equal(await urlOfPods('emea'), ground.trafficOps.url);
    await ground.patchGroup('emea', { trafficOps: null, exclude: [] });
    await ground.untilSettled('emea', 'apac');
    assert.deepEqual(requests, []);
  });

  test('gets monitors when the owner of the Secret allows the URL, and they take over from deleted groups', async () => {
    const { plane, ground } = at();
    const cachegroups = ground.world.cachegroups.map(({ cachegroup }) => cachegroup);
    const recorder = new DocumentRecorder(ground.admin, ground.namespace, () => cachegroups);
    recorder.start();
    await ground.deleteGroup('emea');
    await ground.deleteGroup('apac');
    await ground.admin.mergePatch(`${ground.path('v1', 'secrets')}/traffic-ops`, { stringData: { url } });
    await plane.until('only his group', async () => {
      const groups = await Promise.all(['emea', 'apac'].map((name) => ground.group(name)));
      return groups.every((group) => group === null);
    });
    await plane.until('both pods of his group', async () => (await podsOf('aaa')).length === 2);
    assert.equal(await urlOfPods('aaa'), url);
    await recorder.stop();
  });
});
