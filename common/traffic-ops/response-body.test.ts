import assert from 'node:assert/strict';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { feedHarness, until } from '../snapshot/testing/feed-harness.ts';
import { type Clock, systemClock } from '../time.ts';
import { HttpExchange } from './exchange.ts';

const LIMIT = 100_000;

async function clientOf(t: TestContext, answer: RequestListener) {
  const server = createServer(answer);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const exchange = new HttpExchange({ insecure: false, timeoutMs: 120_000, maxBytes: LIMIT });
  t.after(() => {
    exchange.close();
    server.close().closeAllConnections();
  });
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return (more = {}) => exchange.send({ method: 'GET', url, headers: {}, signal: t.signal, ...more });
}

const gzipped =
  (bytes: number): RequestListener =>
  (_request, response) =>
    response.writeHead(200, { 'Content-Encoding': 'gzip' }).end(gzipSync(Buffer.alloc(bytes, 'x')));

describe('a Traffic Ops response', () => {
  // The first two never end, so only an early rejection passes.
  const tooLarge: Record<string, RequestListener> = {
    'its announced length': (_request, response) =>
      response.writeHead(200, { 'Content-Length': LIMIT + 1 }).write('{'),
    'the data received so far': (_request, response) => response.write(Buffer.alloc(LIMIT + 1)),
    'its decompressed size': gzipped(LIMIT + 1),
  };
  for (const [what, answer] of Object.entries(tooLarge)) {
    it(`is rejected if ${what} exceeds the limit`, async (t) => {
      const send = await clientOf(t, answer);
      const message = /larger than 100000 bytes; .* raise traffic_ops_max_bytes/;
      await assert.rejects(send(), { kind: 'too-large', message });
    });
  }

  it('may reach the limit, and is not decompressed again while it stays the same', async (t) => {
    const send = await clientOf(t, gzipped(LIMIT));
    const { body, checksum } = await send();
    assert.ok(body.equals(Buffer.alloc(LIMIT, 'x')));
    const again = await send({ knownChecksum: checksum });
    assert.deepEqual([again.body.length, again.checksum], [0, checksum]);
  });

  it('that is too large leaves the last snapshot in force, and is requested again after a minute', async (t) => {
    const pauseEnd = Promise.withResolvers<void>();
    let isPaused = false;
    const clock: Clock = {
      ...systemClock,
      sleep: (ms, signal) => {
        if (ms !== 60_000) return systemClock.sleep(ms, signal);
        isPaused = true;
        signal?.addEventListener('abort', () => pauseEnd.resolve());
        return pauseEnd.promise;
      },
    };
    const { trafficOps, feed, snapshots } = await feedHarness(t, { maxBytes: LIMIT, clock });
    feed.start();
    await until(() => snapshots.length === 1);
    const { snapshot } = trafficOps;
    trafficOps.snapshot = snapshot.replace('{', `{"padding":"${'x'.repeat(LIMIT)}",`);
    await until(() => isPaused);
    assert.match(JSON.stringify(feed.status.lastError), /larger than 100000 bytes/);
    assert.deepEqual([snapshots.length, trafficOps.lines.filter((line) => line.includes('/4.'))], [1, []]);
    trafficOps.snapshot = snapshot;
    pauseEnd.resolve();
    await until(() => feed.status.lastError === null);
  });
});
