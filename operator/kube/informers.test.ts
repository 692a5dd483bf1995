import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CONFIG_MAPS, LEASES } from '../../common/kube/objects.ts';
import { configMap, fakeApi, MAPS_PATH, NAMESPACE, recordingLog } from '../../common/kube/testing/harness.ts';
import { until } from '../../common/testing/waiting.ts';
import { Informers } from './informers.ts';

test('informers know which kinds are still missing, and fill one store for each kind', async (t) => {
  const { server, api } = await fakeApi(t);
  server.objects.put(MAPS_PATH, configMap('a', 'x'));
  let isForbidden = true;
  server.fault = ({ path }) =>
    isForbidden && path.endsWith('/leases') ? { kind: 'status', code: 403, reason: 'Forbidden' } : null;
  const informers = new Informers({ api, log: recordingLog() });
  t.after(() => informers.stop());
  const selection = { namespace: NAMESPACE };
  const changed: string[] = [];
  const maps = informers.add(CONFIG_MAPS, {
    selection,
    indexers: { value: ({ data }) => [data?.['value'] ?? ''] },
    onChange: ({ object }) => void changed.push(object.metadata.name),
  });
  informers.add(LEASES, { selection, onChange: () => {} });
  assert.deepEqual(informers.missing, ['ConfigMap', 'Lease']);
  informers.start();
  await until('ConfigMaps are known', () => informers.missing.length === 1);
  assert.deepEqual(informers.missing, ['Lease']);
  isForbidden = false;
  await informers.synced();
  assert.deepEqual(
    [
      informers.missing,
      changed,
      maps.find('value', 'x').length,
      informers.watched.map(({ objects }) => objects),
    ],
    [[], ['a'], 1, [1, 0]],
  );
});
