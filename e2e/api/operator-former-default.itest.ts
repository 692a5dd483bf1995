import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { describeOnGround } from './on-ground.ts';

const CRD = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/trafficmonitorgroups.trafficcontrol.cdn';
const DEFAULT = '/spec/versions/0/schema/openAPIV3Schema/properties/spec/properties/statPolling/default';

describeOnGround(
  'groups that were stored while statPolling had the default false',
  (at) => {
    test('lose that default, and keep a false that the user wrote', async (t) => {
      const { plane, ground } = at();
      const groups = ground.path('trafficcontrol.cdn/v1alpha1', 'trafficmonitorgroups');
      const manifest = (name: string, more = {}) => ({
        apiVersion: 'trafficcontrol.cdn/v1alpha1',
        kind: 'TrafficMonitorGroup',
        metadata: { name, namespace: ground.namespace },
        spec: {
          cdn: ground.world.cdn,
          location: ground.world.cachegroups[0]?.cachegroup,
          replicas: 1,
          ...more,
        },
      });
      const statPollingOf = (group: unknown) =>
        (group as { spec: { statPolling?: boolean } }).spec.statPolling;
      const changeDefault = async (op: 'add' | 'remove', wanted?: false): Promise<void> => {
        await plane.admin.ask(
          'PATCH',
          CRD,
          [{ op, path: DEFAULT, value: wanted }],
          'application/json-patch+json',
        );
        const tried = () => plane.admin.create(`${groups}?dryRun=All`, manifest('trial'));
        await plane.until('the changed CRD', async () => statPollingOf(await tried()) === wanted);
      };

      await changeDefault('add', false);
      const file = path.join(testFolder(t), 'groups.json');
      const items = [manifest('client-unset'), manifest('client-false', { statPolling: false })];
      fs.writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
      await plane.kubectl('apply', '-f', file);
      await plane.admin.apply(`${groups}/server-unset`, manifest('server-unset'));
      await plane.admin.apply(`${groups}/server-false`, manifest('server-false', { statPolling: false }));
      await changeDefault('remove');
      await ground.startOperator('operator-0');

      for (const name of ['client-unset', 'client-false', 'server-unset', 'server-false']) {
        const isUnset = name.endsWith('unset');
        const set = () => ground.object('apps/v1', 'statefulsets', `tm-${name}`);
        await plane.until(`the StatefulSet of ${name}`, async () => (await set()) !== null);
        assert.equal(JSON.stringify(await set()).includes('stat_polling_on_demand'), isUnset, name);
        assert.equal(statPollingOf(await ground.group(name)), isUnset ? undefined : false, name);
      }
    });
  },
  { ownServer: true },
);
