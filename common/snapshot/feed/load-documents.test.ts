import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cacheName, deliveryServiceId } from '../../ids.ts';
import { GzippedDocument } from '../../traffic-ops/gzipped-document.ts';
import { monitoringWithCaches } from '../../traffic-ops/testing/fixtures.ts';
import { finish, STEP_ITEMS } from '../../work.ts';
import { decodeMonitoring } from '../decode-monitoring.ts';
import { packMonitoring, unpackMonitoring } from './cache-batches.ts';
import { DecodeOnce } from './decode-once.ts';
import {
  loadCrConfig,
  loadCrConfigServices,
  loadMonitoring,
  MAX_INLINE_BYTES,
  WorkerError,
  withStatuses,
} from './load-documents.ts';

const edge1 = cacheName('edge-1');

for (const [where, padding] of [
  ['in this thread', ''],
  ['in a worker thread', ' '.repeat(MAX_INLINE_BYTES)],
]) {
  const documentOf = (value: unknown) => new GzippedDocument(Buffer.from(JSON.stringify(value) + padding));

  test(`a monitoring config is decoded ${where}, and its caches share equal lists`, async () => {
    const config = await loadMonitoring(documentOf(monitoringWithCaches(3)));
    assert.deepEqual(config, decodeMonitoring(monitoringWithCaches(3)));
    assert.equal(new Set([...config.caches.values()].map((cache) => cache.deliveryServices)).size, 1);
  });

  test(`a new monitoring config that is decoded ${where} has new objects only for changed caches`, async () => {
    const document = documentOf(monitoringWithCaches(600));
    const before = await loadMonitoring(document);
    const changed = await withStatuses(document, new Map([[edge1, 'ADMIN_DOWN']]));
    const after = await loadMonitoring(changed, before);
    assert.deepEqual(after, await loadMonitoring(changed));
    const renewed = [...after.caches.values()].filter((cache) => cache !== before.caches.get(cache.name));
    assert.deepEqual(
      renewed.map(({ name }) => name),
      [edge1],
    );
    assert.equal(renewed[0]?.deliveryServices, before.caches.get(edge1)?.deliveryServices);
  });

  test(`a CDN snapshot is decoded ${where}, and keeps its bytes`, async () => {
    const contentServers = { 'edge-1': { status: 'ONLINE', deliveryServices: { demo: [] } } };
    const document = documentOf({ stats: { date: 5 }, contentServers });
    const crConfig = await loadCrConfig(document);
    assert.equal(crConfig.document, document);
    assert.deepEqual([crConfig.stats, crConfig.caches], [{ date: 5 }, new Map([[edge1, 'ONLINE']])]);
    const { assigned } = await loadCrConfigServices(crConfig);
    assert.deepEqual(assigned, new Map([[edge1, [deliveryServiceId('demo')]]]));
  });

  test(`statuses are replaced ${where}`, async () => {
    const changed = await withStatuses(documentOf(monitoringWithCaches(2)), new Map([[edge1, 'ADMIN_DOWN']]));
    assert.equal((await loadMonitoring(changed)).caches.get(edge1)?.status, 'ADMIN_DOWN');
  });

  test(`an unusable document is refused ${where}, with the reason`, async () => {
    await assert.rejects(loadMonitoring(documentOf({})), { message: /^MonitorConfig.TrafficServer empty/ });
  });
}

test('caches from another thread are read in steps, and keep their order', () => {
  const config = decodeMonitoring(monitoringWithCaches(4 * STEP_ITEMS + 1));
  assert.equal([...unpackMonitoring(packMonitoring(config), undefined)].length, 5);
  const { caches } = finish(unpackMonitoring(packMonitoring(config), undefined));
  assert.deepEqual([...caches], [...config.caches]);
});

test('a failed thread is reported, and the document gets another attempt', async (t) => {
  const damaged = new GzippedDocument(Buffer.alloc(MAX_INLINE_BYTES + 1), Buffer.from('not gzip'));
  const load = t.mock.fn(loadMonitoring);
  const once = new DecodeOnce(load);
  await assert.rejects(once.decode(damaged, undefined), WorkerError);
  await assert.rejects(once.decode(damaged, undefined), /the thread that decodes the document failed/);
  assert.equal(load.mock.callCount(), 2);
});
