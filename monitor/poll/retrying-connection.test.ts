import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { ManualTimers } from '../../common/testing/manual-time.ts';
import { until } from '../../common/testing/waiting.ts';
import { answered, failed, fetchOver, head, optionsFor } from '../testing/fetching.ts';
import { freePort, onRequest, type RunningServer, tcpServer } from '../testing/servers.ts';
import { Exchange } from './exchange.ts';
import { attemptStartMs } from './fetch-outcome.ts';
import { RetryingConnection } from './retrying-connection.ts';

const TIMEOUT_MS = 2000;

/** Creates a connection with manual timers. It is closed after the test. */
function connectionTo(t: TestContext, port: number, retriesErrors = false) {
  const timers = new ManualTimers();
  const options = optionsFor(`http://127.0.0.1:${port}/`, { timeoutMs: TIMEOUT_MS, timers });
  const connection = new RetryingConnection({ ...options, retriesErrors: () => retriesErrors });
  t.after(() => connection.close());
  return { connection, timers };
}

/** Starts a server that holds its requests, so that the test can respond to them. */
async function holdingServer(t: TestContext): Promise<{ server: RunningServer; sockets: Socket[] }> {
  const sockets: Socket[] = [];
  const server = await tcpServer(t, (socket) => onRequest(socket, () => sockets.push(socket)));
  return { server, sockets };
}

const answer = (socket: Socket | undefined): void => void socket?.write(`${head(2)}ok`);

/** Runs one poll with an immediate response. */
async function pollQuickly(connection: RetryingConnection, sockets: readonly Socket[]): Promise<void> {
  const before = sockets.length;
  const outcome = fetchOver(connection);
  await until('the request', () => sockets.length > before);
  answer(sockets.at(-1));
  answered(await outcome);
}

describe('a poll on a kept-alive connection', { concurrency: true }, () => {
  it('is retried on a new one after half the timeout if a firewall drops it', async (t) => {
    const { server, sockets } = await holdingServer(t);
    const { connection, timers } = connectionTo(t, server.port);
    await pollQuickly(connection, sockets);
    const outcome = fetchOver(connection);
    await until('the request over the old one', () => sockets.length === 2);
    timers.pass(TIMEOUT_MS / 2 - 1);
    assert.equal(server.connections(), 1);
    timers.pass(1);
    await until('the request over a new one', () => sockets.length === 3);
    answer(sockets[2]);
    assert.equal(attemptStartMs(await outcome, 0), TIMEOUT_MS / 2, 'the silence is not query time');
    await pollQuickly(connection, sockets);
    assert.equal(server.connections(), 2);
    assert.equal(sockets[3], sockets[2]);
    await until('the old one is closed', () => server.open() === 1);
  });

  it('still gets the response of a slow cache, and only the first slow poll is sent twice', async (t) => {
    const { server, sockets } = await holdingServer(t);
    const { connection, timers } = connectionTo(t, server.port);
    await pollQuickly(connection, sockets);
    for (const requests of [3, 4, 5]) {
      const first = sockets.length;
      const outcome = fetchOver(connection);
      await until('the request', () => sockets.length === first + 1);
      timers.pass(0.7 * TIMEOUT_MS);
      await until('all requests', () => sockets.length === requests);
      answer(sockets[first]);
      assert.equal(answered(await outcome).body, 'ok');
      assert.equal(attemptStartMs(await outcome, -1), -1, 'all the time is query time');
    }
    assert.equal(sockets.length, 5);
    await until('the second one is closed', () => server.open() === 1);
  });

  it('times out if the cache hangs, and later polls are sent only once', async (t) => {
    const { server, sockets } = await holdingServer(t);
    const { connection, timers } = connectionTo(t, server.port);
    await pollQuickly(connection, sockets);
    let outcome = fetchOver(connection);
    await until('the request', () => sockets.length === 2);
    timers.pass(TIMEOUT_MS / 2);
    await until('the second request', () => sockets.length === 3);
    timers.pass(TIMEOUT_MS / 2);
    assert.equal(failed(await outcome).class, 'timeout');
    outcome = fetchOver(connection);
    await until('the next request', () => sockets.length === 4);
    timers.pass(TIMEOUT_MS);
    assert.equal(failed(await outcome).class, 'timeout');
    assert.equal(sockets.length, 4);
    await until('all are closed', () => server.open() === 0);
  });
});

describe('a poll that was sent twice', { concurrency: true }, () => {
  /** Fails one of the two requests with a 503, and returns the other one's socket. */
  async function withOneError(t: TestContext, failing: 1 | 2) {
    const { server, sockets } = await holdingServer(t);
    const { connection, timers } = connectionTo(t, server.port);
    await pollQuickly(connection, sockets);
    const outcome = fetchOver(connection);
    await until('the request', () => sockets.length === 2);
    timers.pass(TIMEOUT_MS / 2);
    await until('the second request', () => sockets.length === 3);
    sockets[failing]?.write(head(0, '', '503 Busy'));
    await until('the error has arrived', () => server.open() === 1);
    return { outcome, timers, other: sockets[3 - failing] };
  }

  for (const failing of [1, 2] as const) {
    it(`gets the good answer although request ${failing} has failed before`, async (t) => {
      const { outcome, other } = await withOneError(t, failing);
      answer(other);
      assert.equal(answered(await outcome).body, 'ok');
    });

    it(`reports the status of request ${failing} if the other one times out`, async (t) => {
      const { outcome, timers } = await withOneError(t, failing);
      timers.pass(TIMEOUT_MS / 2);
      assert.equal(failed(await outcome).text, 'bad HTTP status: 503');
    });
  }
});

it('the time until a kept-alive connection is reset is not query time', async (t) => {
  const { server, sockets } = await holdingServer(t);
  const { connection, timers } = connectionTo(t, server.port);
  await pollQuickly(connection, sockets);
  const outcome = fetchOver(connection);
  await until('the request', () => sockets.length === 2);
  timers.pass(900);
  sockets[1]?.resetAndDestroy();
  await until('the request over a new one', () => sockets.length === 3);
  answer(sockets[2]);
  assert.equal(attemptStartMs(await outcome, 0), 900);
});

describe('a poll whose response headers have arrived', () => {
  it('is not retried', async (t) => {
    const { server, sockets } = await holdingServer(t);
    const { connection, timers } = connectionTo(t, server.port);
    await pollQuickly(connection, sockets);
    const onHead = t.mock.method(Exchange.prototype, 'onHead');
    const outcome = fetchOver(connection);
    await until('the request', () => sockets.length === 2);
    sockets[1]?.write(`${head(2)}o`);
    await until('it has arrived', () => onHead.mock.callCount() === 1);
    timers.pass(0.7 * TIMEOUT_MS);
    sockets[1]?.write('k');
    assert.equal(answered(await outcome).body, 'ok');
    assert.deepEqual([sockets.length, server.connections()], [2, 1]);
  });
});

describe('a request without a response', { concurrency: true }, () => {
  const closesOnRequest = (socket: Socket): void => onRequest(socket, () => socket.end());
  const speaksNoHttp = (socket: Socket): void => onRequest(socket, () => socket.end('SSH-2.0\r\n\r\n'));

  it('fails the poll immediately if retries are off', async (t) => {
    const server = await tcpServer(t, speaksNoHttp);
    assert.equal(failed(await fetchOver(connectionTo(t, server.port).connection)).class, 'protocol');
    assert.equal(server.connections(), 1);
  });

  it('fails the poll immediately if it is refused or reset', async (t) => {
    assert.equal(
      failed(await fetchOver(connectionTo(t, await freePort(), true).connection)).class,
      'refused',
    );
    const server = await tcpServer(t, closesOnRequest);
    assert.equal(failed(await fetchOver(connectionTo(t, server.port, true).connection)).class, 'reset');
    assert.equal(server.connections(), 1);
  });

  it('fails the poll if the retry after half the timeout fails too', async (t) => {
    const server = await tcpServer(t, speaksNoHttp);
    const { connection, timers } = connectionTo(t, server.port, true);
    const outcome = fetchOver(connection);
    await until('the retry is scheduled', () => timers.nextMs === TIMEOUT_MS / 2);
    timers.pass(TIMEOUT_MS / 2);
    assert.equal(failed(await outcome).class, 'protocol');
    assert.equal(server.connections(), 2);
  });

  it('does not fail the poll if the retry succeeds', async (t) => {
    let sockets = 0;
    const server = await tcpServer(t, (socket) =>
      sockets++ === 0 ? speaksNoHttp(socket) : onRequest(socket, () => answer(socket)),
    );
    const { connection, timers } = connectionTo(t, server.port, true);
    const outcome = fetchOver(connection);
    await until('the retry is scheduled', () => timers.nextMs === TIMEOUT_MS / 2);
    timers.pass(TIMEOUT_MS / 2);
    assert.equal(answered(await outcome).body, 'ok');
    assert.equal(attemptStartMs(await outcome, 0), TIMEOUT_MS / 2);
  });

  it('differs from a bad status, which is never retried', async (t) => {
    const server = await tcpServer(t, (socket) =>
      onRequest(socket, () => socket.write(head(0, '', '403 Forbidden'))),
    );
    assert.equal(failed(await fetchOver(connectionTo(t, server.port, true).connection)).class, 'status');
    assert.equal(server.connections(), 1);
  });

  it('is not retried after the connection was closed', async (t) => {
    const server = await tcpServer(t, speaksNoHttp);
    const { connection, timers } = connectionTo(t, server.port, true);
    let outcomes = 0;
    connection.fetch(() => outcomes++);
    await until('the retry is scheduled', () => timers.nextMs === TIMEOUT_MS / 2);
    connection.close();
    assert.equal(timers.nextMs, null);
    timers.pass(TIMEOUT_MS);
    assert.deepEqual([server.connections(), outcomes], [1, 0]);
  });
});
