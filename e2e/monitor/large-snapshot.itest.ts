import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { MAX_INLINE_BYTES } from '../../common/snapshot/feed/load-documents.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { build } from '../../scripts/build/build.ts';
import { SimulatedCdn } from '../../sim/index.ts';

const EDGES = 1500;

test('a built monitor finds its worker thread, and serves a large snapshot', async (t) => {
  const cdn = await SimulatedCdn.start({
    world: { edges: EDGES, cachegroups: 10, deliveryServices: 100, intervals: { health: 2000 } },
  });
  t.after(() => cdn.close());
  assert.ok(JSON.stringify(cdn.world.monitoring).length > MAX_INLINE_BYTES);
  const folder = await MonitorFolder.create(t, cdn);
  const dist = join(folder.path, 'dist');
  await build(dist, ['monitor/main']);
  await folder.untilOpen(folder.start(t, [process.execPath, join(dist, 'monitor/main.js')]));
  assert.equal(Object.keys(await folder.states()).length, cdn.world.caches.length);
});

test('a built monitor does not make Node.js load its own copy of undici', async (t) => {
  const cdn = await SimulatedCdn.start();
  t.after(() => cdn.close());
  const folder = await MonitorFolder.create(t, cdn);
  await build(join(folder.path, 'dist'), ['monitor/main']);
  const main = join(folder.path, 'listing.mjs');
  await writeFile(
    main,
    "process.on('exit', () => console.error(process.moduleLoadList.join())); import('./dist/monitor/main.js');",
  );
  const child = folder.start(t, [process.execPath, main]);
  await folder.untilOpen(child);
  child.signal('SIGTERM');
  await child.ended;
  assert.match(child.stderr, /NativeModule _http_server/);
  assert.doesNotMatch(child.stderr, /undici/);
});
