import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cacheName } from '../ids.ts';
import { decodeMonitoring, decodeMonitoringBytes } from './decode-monitoring.ts';
import { GzippedDocument } from './gzipped-document.ts';
import { changedStatuses, withStatuses } from './status-changes.ts';
import { goMonitoringBackup, monitoringWithCaches } from './testing/fixtures.ts';

const documentOf = (document: object): GzippedDocument =>
  new GzippedDocument(Buffer.from(JSON.stringify(document)));

test('the monitoring config counts first, then the CDN snapshot; without both, the old status stays', () => {
  const inForce = decodeMonitoring(monitoringWithCaches(5));
  const fresh = decodeMonitoringBytes(
    withStatuses(
      documentOf(monitoringWithCaches(2)),
      new Map([[cacheName('edge-1'), 'ADMIN_DOWN']]),
    ).unpack(),
  );
  const forRouters = {
    'edge-1': 'ONLINE',
    'edge-2': '',
    'edge-3': 'OFFLINE',
    'edge-4': '',
    'edge-9': 'ONLINE',
  };
  const caches = new Map(Object.entries(forRouters).map(([name, status]) => [cacheName(name), status]));
  assert.deepEqual(
    changedStatuses(inForce, { monitoring: fresh, crConfig: { caches } }, 'both'),
    new Map([
      ['edge-1', 'ADMIN_DOWN'],
      ['edge-3', 'OFFLINE'],
    ]),
  );
});

test('only the statuses in a document change, also in one of the Go Traffic Monitor', () => {
  for (const document of [monitoringWithCaches(2), goMonitoringBackup()]) {
    const before = decodeMonitoring(document);
    const name = cacheName('edge-1');
    const after = decodeMonitoringBytes(
      withStatuses(documentOf(document), new Map([[name, 'OFFLINE']])).unpack(),
    );
    assert.equal(after.caches.get(name)?.status, 'OFFLINE');
    const caches = new Map([...after.caches].map(([key, cache]) => [key, { ...cache, status: 'REPORTED' }]));
    assert.deepEqual({ ...after, caches }, before);
  }
});

test('a cache that could not be polled with the old snapshot is not switched on', () => {
  const inForce = decodeMonitoring(monitoringWithCaches(2));
  const withoutUrl = new Map(
    [...inForce.profiles].map(([name, profile]) => [name, { ...profile, pollingUrl: '' }]),
  );
  const old = new Map([...inForce.caches].map(([name, cache]) => [name, { ...cache, status: 'ONLINE' }]));
  const fresh = { monitoring: inForce, crConfig: { caches: new Map() } };
  assert.equal(changedStatuses({ caches: old, profiles: inForce.profiles }, fresh, 'both').size, 2);
  assert.equal(changedStatuses({ caches: old, profiles: withoutUrl }, fresh, 'both').size, 0);
});
