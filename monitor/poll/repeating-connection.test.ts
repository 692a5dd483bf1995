import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { ManualTimers } from '../../common/testing/manual-timers.ts';
import { until } from '../../common/testing/waiting.ts';
import { answered, failed, fetchOver, head, optionsFor } from '../testing/fetching.ts';
import { freePort, onRequest, type RunningServer, tcpServer } from '../testing/servers.ts';
import { Exchange } from './exchange.ts';
import { RepeatingConnection } from './repeating-connection.ts';

const TIMEOUT_MS = 2000;

/** A connection to a port, which ends with the test, and the timers that it goes by. */
function wayTo(t: TestContext, port: number, doubtsRefusals = false) {
  const timers = new ManualTimers();
  const options = optionsFor(`http://127.0.0.1:${port}/`, { timeoutMs: TIMEOUT_MS, timers });
  const way = new RepeatingConnection({ ...options, doubtsRefusals: () => doubtsRefusals });
  t.after(() => way.close());
  return { way, timers };
}

/** A server that keeps its requests, to be answered by the test. */
async function askedServer(t: TestContext): Promise<{ server: RunningServer; asked: Socket[] }> {
  const asked: Socket[] = [];
  const server = await tcpServer(t, (socket) => onRequest(socket, () => asked.push(socket)));
  return { server, asked };
}

const answer = (socket: Socket | undefined): void => void socket?.write(`${head(2)}ok`);

/** Polls and answers at once, as is usual. */
async function pollQuickly(way: RepeatingConnection, asked: readonly Socket[]): Promise<void> {
  const before = asked.length;
  const outcome = fetchOver(way);
  await until('the request', () => asked.length > before);
  answer(asked.at(-1));
  answered(await outcome);
}

describe('a kept connection', { concurrency: true }, () => {
  it('that a firewall has forgotten costs no poll: after half of the timeout a new one is used', async (t) => {
    const { server, asked } = await askedServer(t);
    const { way, timers } = wayTo(t, server.port);
    await pollQuickly(way, asked);
    const outcome = fetchOver(way);
    await until('the request over the old one', () => asked.length === 2);
    timers.pass(TIMEOUT_MS / 2 - 1);
    assert.equal(server.connections(), 1);
    timers.pass(1);
    await until('the request over a new one', () => asked.length === 3);
    answer(asked[2]);
    answered(await outcome);
    await pollQuickly(way, asked);
    assert.equal(server.connections(), 2);
    assert.equal(asked[3], asked[2]);
    await until('the old one is closed', () => server.open() === 1);
  });

  it('to a slow cache still yields its answer; only the first slow poll sends two requests', async (t) => {
    const { server, asked } = await askedServer(t);
    const { way, timers } = wayTo(t, server.port);
    await pollQuickly(way, asked);
    for (const requests of [3, 4, 5]) {
      const first = asked.length;
      const outcome = fetchOver(way);
      await until('the request', () => asked.length === first + 1);
      timers.pass(0.7 * TIMEOUT_MS);
      await until('all requests', () => asked.length === requests);
      answer(asked[first]);
      assert.equal(answered(await outcome).body, 'ok');
    }
    assert.equal(asked.length, 5);
    await until('the second one is closed', () => server.open() === 1);
  });

  it('to a cache that hangs fails at the timeout, and later polls send one request only', async (t) => {
    const { server, asked } = await askedServer(t);
    const { way, timers } = wayTo(t, server.port);
    await pollQuickly(way, asked);
    let outcome = fetchOver(way);
    await until('the request', () => asked.length === 2);
    timers.pass(TIMEOUT_MS / 2);
    await until('the second request', () => asked.length === 3);
    timers.pass(TIMEOUT_MS / 2);
    assert.equal(failed(await outcome).class, 'timeout');
    outcome = fetchOver(way);
    await until('the next request', () => asked.length === 4);
    timers.pass(TIMEOUT_MS);
    assert.equal(failed(await outcome).class, 'timeout');
    assert.equal(asked.length, 4);
    await until('all are closed', () => server.open() === 0);
  });
});

describe('a kept connection whose answer has begun to arrive', () => {
  it('is not replaced', async (t) => {
    const { server, asked } = await askedServer(t);
    const { way, timers } = wayTo(t, server.port);
    await pollQuickly(way, asked);
    const begun = t.mock.method(Exchange.prototype, 'onHead');
    const outcome = fetchOver(way);
    await until('the request', () => asked.length === 2);
    asked[1]?.write(`${head(2)}o`);
    await until('it has arrived', () => begun.mock.callCount() === 1);
    timers.pass(0.7 * TIMEOUT_MS);
    asked[1]?.write('k');
    assert.equal(answered(await outcome).body, 'ok');
    assert.deepEqual([asked.length, server.connections()], [2, 1]);
  });
});

describe('a refusal', { concurrency: true }, () => {
  const hangsUp = (socket: Socket): void => onRequest(socket, () => socket.end());

  it('ends the poll at once if refusals are not doubted', async (t) => {
    const server = await tcpServer(t, hangsUp);
    assert.equal(failed(await fetchOver(wayTo(t, server.port).way)).class, 'reset');
    assert.equal(server.connections(), 1);
  });

  it('counts, if doubted, when it comes again after half of the timeout', async (t) => {
    const { way, timers } = wayTo(t, await freePort(), true);
    const outcome = fetchOver(way);
    await until('it waits to ask again', () => timers.nextMs === TIMEOUT_MS / 2);
    timers.pass(TIMEOUT_MS / 2);
    assert.equal(failed(await outcome).class, 'refused');
  });

  it('that is only temporary costs no poll, if doubted', async (t) => {
    const port = await freePort();
    const { way, timers } = wayTo(t, port, true);
    const outcome = fetchOver(way);
    await until('it waits to ask again', () => timers.nextMs === TIMEOUT_MS / 2);
    await tcpServer(t, (socket) => onRequest(socket, () => answer(socket)), port);
    timers.pass(TIMEOUT_MS / 2);
    assert.equal(answered(await outcome).body, 'ok');
  });

  it('is not an answer with a bad status: this is never doubted', async (t) => {
    const server = await tcpServer(t, (socket) =>
      onRequest(socket, () => socket.write(head(0, '', '403 Forbidden'))),
    );
    assert.equal(failed(await fetchOver(wayTo(t, server.port, true).way)).class, 'status');
    assert.equal(server.connections(), 1);
  });

  it('is not followed by another request after the connection was closed', async (t) => {
    const server = await tcpServer(t, hangsUp);
    const { way, timers } = wayTo(t, server.port, true);
    let outcomes = 0;
    way.fetch(() => outcomes++);
    await until('it waits to ask again', () => timers.nextMs === TIMEOUT_MS / 2);
    way.close();
    assert.equal(timers.nextMs, null);
    timers.pass(TIMEOUT_MS);
    assert.deepEqual([server.connections(), outcomes], [1, 0]);
  });
});
