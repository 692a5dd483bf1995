import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { Deadline, HttpClient, type HttpClientOptions, retryIfStale } from './client.ts';

const signal = new AbortController().signal;

/** Starts a server and a client with a single connection. Both are closed after the test. */
async function setUp(t: TestContext, listener: RequestListener, options: HttpClientOptions = {}) {
  const server = createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const client = new HttpClient({ connections: 1, ...options });
  t.after(async () => {
    await client.close();
    server.closeAllConnections();
    server.close();
  });
  return { client, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/` };
}

describe('a GET request', () => {
  for (const drop of ['destroy', 'resetAndDestroy'] as const) {
    it(`is retried if the server drops a kept-alive connection with ${drop}`, async (t) => {
      let requests = 0;
      const { client, url } = await setUp(t, ({ socket }, response) => {
        if (++requests === 2) socket[drop]();
        else response.end(String(requests));
      });
      const text = async () => (await client.get(url, { signal })).body.text();
      assert.deepEqual([await text(), await text()], ['1', '3']);
    });
  }

  it('is retried only once, and never without keep-alive', async (t) => {
    let requests = 0;
    const { client, url } = await setUp(t, ({ socket }) => {
      requests++;
      socket.destroy();
    });
    await assert.rejects(client.get(url, { signal }));
    assert.equal(requests, 2);
    await assert.rejects(client.get(url, { signal, keepAlive: false }));
    assert.equal(requests, 3);
  });

  it('fails if the body exceeds the limit', async (t) => {
    const { client, url } = await setUp(t, (_, response) => response.end('x'.repeat(11)), {
      maxBodyBytes: 10,
    });
    await assert.rejects(async () => (await client.get(url, { signal })).body.text(), {
      code: 'UND_ERR_RES_EXCEEDED_MAX_SIZE',
    });
  });
});

it('a POST is not retried after a dropped connection', async (t) => {
  const send = t.mock.fn(() => Promise.reject(Object.assign(new Error('reset'), { code: 'ECONNRESET' })));
  await assert.rejects(retryIfStale('POST', send), { message: 'reset' });
  assert.equal(send.mock.callCount(), 1);
});

describe('a deadline', () => {
  const timeoutError = (ms: number) => new Error(`timed out after ${ms} ms`);

  it('fails a stalled body with its own error', async (t) => {
    const { client, url } = await setUp(t, (_, response) => response.write('half'));
    const deadline = new Deadline(timeoutError);
    const { body } = await client.get(url, { signal: deadline.signal });
    deadline.start(1);
    await assert.rejects(body.text(), { message: 'timed out after 1 ms' });
  });

  it('counts from its last start', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const deadline = new Deadline(timeoutError);
    for (const _start of [1, 2]) {
      deadline.start(100);
      t.mock.timers.tick(99);
    }
    assert.equal(deadline.signal.aborted, false);
    t.mock.timers.tick(1);
    assert.equal(deadline.signal.aborted, true);
  });

  it('follows its parent, also one that is already aborted', () => {
    const parent = new AbortController();
    const deadline = new Deadline(timeoutError, parent.signal);
    parent.abort();
    assert.equal(deadline.signal.aborted, true);
    assert.equal(new Deadline(timeoutError, parent.signal).signal.aborted, true);
  });

  it('leaves no timer and no listener once it is released', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const parent = new AbortController();
    const deadline = new Deadline(timeoutError, parent.signal);
    deadline.start(100);
    deadline[Symbol.dispose]();
    t.mock.timers.tick(100);
    assert.deepEqual([deadline.signal.aborted, getEventListeners(parent.signal, 'abort')], [false, []]);
  });
});
