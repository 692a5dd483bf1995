import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiError } from '../../../common/kube/api-error.ts';
import type { Stored } from '../../../common/kube/objects.ts';
import type { TrafficMonitorGroup } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import type { OperatorContext } from '../operator-context.ts';
import { FormerDefault, isDefaulted } from './former-default.ts';

const by = (operation: 'Apply' | 'Update', ...fields: string[]) => ({
  operation,
  fieldsV1: { 'f:spec': Object.fromEntries(fields.map((field) => [`f:${field}`, {}])) },
});
const [leftOut, written] = ['{"spec":{}}', '{"spec":{"statPolling":false}}'];
const creator = by('Update', 'cdn', 'statPolling');

for (const [what, managers, lastApplied, expected] of [
  ['server-side apply left it out', [by('Apply', 'cdn')], undefined, true],
  ['server-side apply set it', [by('Apply', 'cdn', 'statPolling')], leftOut, false],
  ['client-side apply left it out', [creator], leftOut, true],
  ['client-side apply set it', [creator], written, false],
  ['client-side apply set it to the stored value', [by('Apply', 'cdn')], written, false],
  ['a patch set it', [by('Update', 'cdn'), by('Update', 'statPolling')], leftOut, false],
  ['its creator kept no record', [creator], undefined, false],
  ['the managers were reset', undefined, undefined, false],
] as const)
  test(`statPolling false is ${expected ? 'a default' : 'kept'} if ${what}`, () =>
    assert.equal(isDefaulted(managers, lastApplied), expected));

const group = {
  metadata: { name: 'a', uid: '1' },
  spec: { statPolling: false },
} as Stored<TrafficMonitorGroup>;

for (const [what, answer, warnings] of [
  ['an old CRD restores the default', async () => group, 0],
  [
    'a policy refuses the change',
    () => Promise.reject(Object.assign(Object.create(ApiError.prototype), { code: 403 })),
    1,
  ],
] as const)
  test(`if ${what}, the group is written as it is, and not patched again`, async (t) => {
    const [mergePatch, warning] = [t.mock.fn(answer), t.mock.fn()];
    const api = { getManagers: async () => ({ managedFields: [by('Apply', 'cdn')] }), mergePatch };
    const former = new FormerDefault({
      api,
      log: { about: () => ({ warning }) },
    } as unknown as OperatorContext);
    for (const _ of [1, 2]) assert.equal(await former.remove('a', group, t.signal), false);
    assert.deepEqual([mergePatch.mock.callCount(), warning.mock.callCount()], [1, warnings]);
  });
