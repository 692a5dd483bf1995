import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { cdnName, groupName } from '../../common/ids.ts';
import {
  dnsLabel,
  groupObjectName,
  headlessServiceName,
  memberName,
  parseMemberName,
  routerServiceName,
  snapshotConfigMapName,
} from './names.ts';

test('a CDN name that Kubernetes allows stays as it is', () => {
  assert.equal(routerServiceName(cdnName('cdn1')), 'traffic-monitor-cdn1');
});

test('no two Services have the same name, whatever the names of groups and CDNs are', () => {
  const names = ['x', 'x-peers', 'peers-x', 'tm-x', 'traffic-monitor-x'];
  const services = names.flatMap((name) => [
    groupObjectName(groupName(name)),
    headlessServiceName(groupName(name)),
    routerServiceName(cdnName(name)),
  ]);
  assert.equal(new Set(services).size, services.length);
});

test('the name of a member contains its group and ordinal', () => {
  assert.deepEqual(parseMemberName(memberName(groupName('emea-1'), 12)), { group: 'emea-1', ordinal: 12 });
});

test('CDN names that differ only in forbidden characters give different object names', () => {
  const names = ['my cdn', 'my-cdn', 'my_cdn', 'My-cdn', 'my/cdn'].map((name) =>
    routerServiceName(cdnName(name)),
  );
  assert.equal(new Set(names).size, names.length);
});

test('object names are valid for every CDN name', async () => {
  await fc.assert(
    fc.property(fc.string({ minLength: 1, maxLength: 200 }), (text) => {
      assert.match(dnsLabel(text, 40), /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/);
      for (const name of [routerServiceName(cdnName(text)), snapshotConfigMapName(cdnName(text), 7)]) {
        assert.match(name, /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/);
      }
    }),
  );
});
