import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { collectionPath } from '../../common/kube/objects.ts';
import { type FakeApi, fakeApi } from '../../common/kube/testing/harness.ts';
import { GROUPS } from '../kube/kinds.ts';
import { GROUP_LIST_ANNOTATION, RELEASE_LABEL } from '../resources/names.ts';
import { type GroupList, RefusedError, ReleaseGroups } from './release-groups.ts';
import { impatient } from './testing/impatient-clock.ts';

const groupsPath = collectionPath(GROUPS, 'cdn');

const desired = (...names: readonly string[]): GroupList => ({
  groups: names.map((name) => ({ name, spec: {} })),
  hash: names.join('+'),
  owner: 'job',
});

/** The logic of the chart's Job for release `my-cdn`. */
function job({ api }: FakeApi, cdn = 'video'): ReleaseGroups {
  return new ReleaseGroups({
    api,
    namespace: 'cdn',
    release: 'my-cdn',
    cdn,
    labels: { team: 'cdn' },
    deadlineMs: 2000,
    clock: impatient(),
    log: () => {},
  });
}

/** An API server on which the release has these groups. */
async function installed(t: TestContext, ...names: readonly string[]): Promise<FakeApi> {
  const fake = await fakeApi(t);
  await job(fake).apply(desired(...names));
  return fake;
}

async function namesIn({ api }: FakeApi): Promise<string> {
  const { items } = await api.list(GROUPS, { namespace: 'cdn' });
  return items.map(({ metadata }) => metadata.name).join();
}

/** Marks a group as deleted, while the operator still holds it with its finalizer. */
function markDeleted({ server: { objects } }: FakeApi, name: string): void {
  const group = objects.get(groupsPath, name);
  const metadata = { ...group?.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
  objects.put(groupsPath, { ...group, metadata });
}

/** Matches a refusal with this text. */
const refused = (words: RegExp) => (error: unknown) =>
  error instanceof RefusedError && words.test(error.message);

const listsIn = ({ server: { objects } }: FakeApi, ...names: readonly string[]) =>
  names.map((name) => objects.get(groupsPath, name)?.metadata?.annotations?.[GROUP_LIST_ANNOTATION]);

test('groups get the hash of their list, and the others are left for the operator to retire', async (t) => {
  const fake = await installed(t, 'emea', 'amer');
  await job(fake).apply(desired('emea', 'apac'));
  assert.deepEqual(listsIn(fake, 'emea', 'amer', 'apac'), ['emea+apac', 'emea+amer', 'emea+apac']);
  assert.equal(fake.server.objects.get(groupsPath, 'apac')?.metadata?.labels?.['team'], 'cdn');
});

test('if Helm applies the groups, the Job creates none', async (t) => {
  const fake = await installed(t, 'emea', 'amer');
  await job(fake).apply({ ...desired('emea', 'apac'), owner: 'helm' });
  assert.equal(await namesIn(fake), 'emea,amer');
});

test('if one group is refused, no group changes, and the error says what has changed already', async (t) => {
  const fake = await installed(t, 'emea');
  fake.server.fault = ({ path }) =>
    path.endsWith('/amer') ? { kind: 'status', code: 422, reason: 'Invalid', message: 'redundancy' } : null;
  await assert.rejects(
    job(fake).apply(desired('apac', 'amer')),
    refused(
      /^no group was changed:\ngroup amer: .*redundancy\nThe new image .* helm rollback my-cdn -n cdn$/,
    ),
  );
  assert.equal(await namesIn(fake), 'emea');
});

test('groups are created even if a webhook does not support dry runs', async (t) => {
  const fake = await installed(t, 'emea');
  fake.server.fault = ({ query }) =>
    query.has('dryRun')
      ? {
          kind: 'status',
          code: 400,
          reason: 'BadRequest',
          message: 'admission webhook "audit.example.net" does not support dry run',
        }
      : null;
  await job(fake).apply(desired('emea', 'amer'));
  assert.equal(await namesIn(fake), 'emea,amer');
});

test('annotations keep Argo CD from deleting the groups, which are in no manifest, and let Helm adopt them', async (t) => {
  const fake = await installed(t, 'emea');
  assert.deepEqual(fake.server.objects.get(groupsPath, 'emea')?.metadata?.annotations, {
    'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
    'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
    'meta.helm.sh/release-name': 'my-cdn',
    'meta.helm.sh/release-namespace': 'cdn',
    [GROUP_LIST_ANNOTATION]: 'emea',
  });
});

test('the values of another CDN are refused, whatever the names of its groups are', async (t) => {
  const fake = await installed(t, 'emea', 'amer');
  for (const name of ['nord', 'emea']) {
    await assert.rejects(
      job(fake, 'software').apply(desired(name)),
      refused(
        /do not belong to CDN software: emea \(video\), amer \(video\)\..* helm rollback my-cdn -n cdn/,
      ),
    );
  }
  assert.equal(await namesIn(fake), 'emea,amer');
});

test('values without groups are refused until the existing groups are deleted', async (t) => {
  const fake = await installed(t, 'emea', 'amer');
  await assert.rejects(
    job(fake).apply(desired()),
    refused(/have no group.* CDN video .*has these groups: emea, amer/),
  );
  assert.equal(await namesIn(fake), 'emea,amer');
  for (const name of ['emea', 'amer']) markDeleted(fake, name);
  await job(fake).apply(desired());
});

test('if a deleted group is wanted again but still exists, the error says why and what to do', async (t) => {
  const fake = await installed(t, 'first', 'emea', 'amer');
  markDeleted(fake, 'first');
  await assert.rejects(
    job(fake).apply(desired('first')),
    /deleted groups still exist: first\. .* repair emea, amer, or .* under other names/,
  );
  assert.equal(await namesIn(fake), 'first,emea,amer');
  for (const name of ['emea', 'amer']) markDeleted(fake, name);
  await assert.rejects(job(fake).apply(desired('first')), /still exist: first\. Is the operator running\?/);
});

test('the error offers to adopt only a group of this CDN that no release has', async (t) => {
  for (const [cdn, labels, advice] of [
    ['video', {}, /: emea\. .*kubectl label tmg -n cdn emea \S+=my-cdn$/],
    ['video', { [RELEASE_LABEL]: 'first' }, /: emea \(release first\)\. .* another namespace$/],
    ['software', {}, /: emea \(CDN software\)\. .* another namespace$/],
  ] as const) {
    const fake = await fakeApi(t);
    fake.server.objects.put(groupsPath, { metadata: { name: 'emea', labels }, ...{ spec: { cdn } } });
    await assert.rejects(job(fake).apply(desired('emea')), refused(advice));
  }
});

test("an uninstall keeps the groups of another CDN, even if they have the release's label", async (t) => {
  const fake = await installed(t, 'emea');
  await job(fake, 'software').remove({ hasOperator: true });
  assert.equal(await namesIn(fake), 'emea');
});
