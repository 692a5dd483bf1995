import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { withPauses } from '../../../common/slicer.ts';
import { sleep, until } from '../../../common/testing/waiting.ts';
import { ask, type TestRequest } from '../../testing/asking.ts';
import { httpServer } from '../../testing/servers.ts';
import type { Pieces } from './pieces.ts';
import { json, send, sentBytes, setWriteTimeout } from './reply.ts';

const PIECE = 'x'.repeat(1 << 16);

/** Serves pieces, and records what happens to them. */
async function serve(t: TestContext, pieces: () => Generator<string>) {
  const progress = { made: 0, ended: false, sent: 0 };
  function* counted(): Generator<string> {
    try {
      for (const piece of pieces()) {
        progress.made++;
        yield piece;
      }
    } finally {
      progress.ended = true;
    }
  }
  const { port } = await httpServer(t, (request, response) => {
    response.once('close', () => {
      progress.sent = sentBytes(response);
    });
    send(request, response, json({ pieces: counted() }), () => {});
  });
  return { progress, port, get: (question: Omit<TestRequest, 'port'> = {}) => ask({ port, ...question }) };
}

function* times(count: number, piece: string): Generator<string> {
  for (let made = 0; made < count; made++) yield piece;
}

describe('a body in pieces', () => {
  it('arrives whole, and is counted for the access log', async (t) => {
    const { get, progress } = await serve(t, () => times(50, PIECE));
    const { status, headers, body } = await get();
    assert.deepEqual([status, headers['content-length'], headers['etag']], [200, undefined, undefined]);
    assert.equal(body.length, 50 * PIECE.length);
    await until('the bytes to be counted', () => progress.sent === body.length);
  });

  it('is compressed if the client accepts that', async (t) => {
    const { get, progress } = await serve(t, () => times(50, PIECE));
    const { headers, body } = await get({ headers: { 'Accept-Encoding': 'gzip' } });
    assert.equal(headers['content-encoding'], 'gzip');
    assert.equal(gunzipSync(body).length, 50 * PIECE.length);
    await until('the bytes to be counted', () => progress.sent === body.length);
  });

  it('is not built for HEAD', async (t) => {
    const { get, progress } = await serve(t, () => times(50, PIECE));
    assert.equal((await get({ method: 'HEAD' })).status, 200);
    assert.equal(progress.made, 0);
  });

  it('is built only as fast as the client reads, and stops when the client disconnects', async (t) => {
    const { port, progress } = await serve(t, () => times(10_000, PIECE));
    const socket = connect(port, '127.0.0.1');
    socket.pause();
    socket.write('GET / HTTP/1.1\r\nHost: x\r\n\r\n');
    await until('the first piece', () => progress.made > 0);
    let before = -1;
    await until('building to pause', async () => {
      await sleep(100);
      const stands = progress.made === before;
      before = progress.made;
      return stands;
    });
    assert.ok(progress.made < 1000, `${progress.made} pieces were made for a client that reads nothing`);
    socket.destroy();
    await until('building to end', () => progress.ended);
    assert.ok(progress.made < 1000);
  });

  it('is aborted, not ended, if a piece cannot be built', async (t) => {
    const { get } = await serve(t, function* () {
      yield PIECE;
      throw new Error('a fault');
    });
    await assert.rejects(get());
  });
});

it('the event loop keeps running while pieces are built', async () => {
  let iterations = 0;
  let busy = true;
  const count = (): void => {
    iterations++;
    if (busy) setImmediate(count);
  };
  setImmediate(count);
  function* slow(): Generator<string> {
    for (let made = 0; made < 20; made++) {
      const endMs = performance.now() + 3;
      while (performance.now() < endMs);
      yield 'x';
    }
  }
  let text = '';
  const pieces: Pieces = slow();
  for await (const piece of withPauses(pieces)) text += piece;
  busy = false;
  assert.equal(text.length, 20);
  assert.ok(iterations >= 8, `${iterations} iterations in 60 ms`);
});

it('the write timeout of a streamed response restarts with each piece', async (t) => {
  const timer = setTimeout(() => {}, 3_600_000);
  const refresh = t.mock.method(timer, 'refresh');
  const { port } = await httpServer(t, (request, response) => {
    t.mock.method(globalThis, 'setTimeout', () => timer, { times: 1 });
    setWriteTimeout(response, 10_000);
    send(request, response, json({ pieces: times(50, PIECE) }), () => {});
  });
  assert.equal((await ask({ port })).body.length, 50 * PIECE.length);
  assert.ok(refresh.mock.callCount() >= 50);
});

it('the write timeout of a paced response restarts with each chunk', async (t) => {
  const timer = setTimeout(() => {}, 3_600_000);
  const refresh = t.mock.method(timer, 'refresh');
  const { port } = await httpServer(t, (request, response) => {
    t.mock.method(globalThis, 'setTimeout', () => timer, { times: 1 });
    setWriteTimeout(response, 10_000);
    send(request, response, { ...json(PIECE.repeat(10)), isPaced: true }, () => {});
  });
  assert.equal((await ask({ port })).body.length, 10 * PIECE.length);
  assert.ok(refresh.mock.callCount() >= 10);
});
