import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { collectionPath } from '../../common/kube/objects.ts';
import { type FakeApi, fakeApi } from '../../common/kube/testing/harness.ts';
import { GROUPS } from '../kube/kinds.ts';
import { FINALIZER } from '../reconcile/finalizer.ts';
import { RELEASE_LABEL } from '../resources/names.ts';
import { impatient } from './testing/impatient-clock.ts';
import { CRDS, DEPLOYMENTS, uninstall } from './uninstall.ts';

const groupsPath = collectionPath(GROUPS, 'cdn');
const crdName = 'trafficmonitorgroups.trafficcontrol.cdn';
const deadlineMs = 2000;

function putGroup({ server }: FakeApi, name: string, release: string, path = groupsPath): void {
  const metadata = { name, namespace: 'cdn', labels: { [RELEASE_LABEL]: release }, finalizers: [FINALIZER] };
  const group = { metadata, spec: { cdn: 'video' } };
  server.objects.put(path, group);
}

function putDeployment({ server }: FakeApi, program: string, release: string, more: object = {}): void {
  const matchLabels = { 'app.kubernetes.io/name': program, [RELEASE_LABEL]: release };
  const deployment = { metadata: { name: 'any-name', ...more }, spec: { selector: { matchLabels } } };
  server.objects.put(collectionPath(DEPLOYMENTS, 'cdn'), deployment);
}

/** An API server with the CRD and group `emea` of release `my-cdn`. */
async function cluster(t: TestContext): Promise<FakeApi> {
  const fake = await fakeApi(t);
  fake.server.objects.put(collectionPath(CRDS, undefined), { metadata: { name: crdName } });
  putGroup(fake, 'emea', 'my-cdn');
  return fake;
}

/** Runs the Job of release `my-cdn`. */
async function run({ api }: FakeApi, shouldDeleteCrd = false): Promise<{ log: string; waitedMs: number }> {
  const lines: string[] = [];
  const clock = impatient();
  const release = { namespace: 'cdn', release: 'my-cdn', cdn: 'video', shouldDeleteCrd };
  await uninstall({ ...release, api, deadlineMs, clock, log: (line) => lines.push(line) });
  return { log: lines.join('\n'), waitedMs: clock.now() };
}

const emeaIn = ({ server }: FakeApi) => server.objects.get(groupsPath, 'emea');
const hasCrd = ({ server }: FakeApi): boolean =>
  server.objects.get(collectionPath(CRDS, undefined), crdName) !== undefined;

/** Makes deleted groups stay, as their finalizers would. The first `conflicts` patches fail. */
function holdGroups({ server }: FakeApi, conflicts = 0): void {
  let patches = 0;
  server.fault = ({ method }) => {
    if (method === 'DELETE') return { kind: 'status', code: 200, reason: '', message: '' };
    if (method !== 'PATCH') return null;
    patches += 1;
    return patches <= conflicts ? { kind: 'status', code: 409, reason: 'Conflict', message: '' } : null;
  };
}

test("groups and CRD stay while the release's operator exists, whatever its name is", async (t) => {
  const fake = await cluster(t);
  putDeployment(fake, 'traffic-monitor-operator', 'my-cdn');
  assert.match((await run(fake, true)).log, /^kept all groups: .* any-name exists\. No action is needed$/);
  assert.ok(emeaIn(fake) !== undefined && hasCrd(fake));
});

for (const [what, program, release, more] of [
  ['an operator that is being deleted', 'traffic-monitor-operator', 'my-cdn', { deletionTimestamp: 'now' }],
  ["another release's operator", 'traffic-monitor-operator', 'other', {}],
  ['another program with the same release name', 'other', 'my-cdn', {}],
] as const) {
  test(`${what} does not keep the groups`, async (t) => {
    const fake = await cluster(t);
    putDeployment(fake, program, release, more);
    await run(fake);
    assert.equal(emeaIn(fake), undefined);
    assert.ok(hasCrd(fake));
  });
}

test('if the Job cannot check for the operator, the groups stay, and the error says what to do', async (t) => {
  const fake = await cluster(t);
  fake.server.fault = ({ path }) =>
    path.includes('/deployments') ? { kind: 'status', code: 403, reason: 'Forbidden', message: 'no' } : null;
  await assert.rejects(run(fake), /keep running\. .* kubectl delete tmg NAME -n cdn$/);
  assert.ok(emeaIn(fake) !== undefined);
});

test('finalizers are removed without waiting for an operator, even after a conflict', async (t) => {
  const fake = await cluster(t);
  holdGroups(fake, 1);
  assert.ok((await run(fake)).waitedMs < deadlineMs);
  assert.deepEqual(emeaIn(fake)?.metadata?.finalizers, []);
});

test('if other groups of the CDN stay, the Job waits for a handover until its deadline', async (t) => {
  const fake = await cluster(t);
  putGroup(fake, 'amer', 'other');
  holdGroups(fake);
  const { log, waitedMs } = await run(fake);
  assert.match(log, /need another operator: amer/);
  assert.equal(waitedMs, deadlineMs);
  assert.deepEqual(emeaIn(fake)?.metadata?.finalizers, []);
  assert.deepEqual(fake.server.objects.get(groupsPath, 'amer')?.metadata?.finalizers, [FINALIZER]);
});

test('the CRD is deleted only if the cluster has no other groups', async (t) => {
  const fake = await cluster(t);
  const everywhere = collectionPath(GROUPS, undefined);
  putGroup(fake, 'amer', 'other', everywhere);
  assert.match((await run(fake, true)).log, /kept the CRD, because these groups use it: cdn\/amer$/);
  assert.ok(hasCrd(fake));
  fake.server.objects.remove(everywhere, 'amer');
  await run(fake, true);
  assert.ok(!hasCrd(fake));
});
