import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { it, type TestContext } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { ask } from '../../testing/asking.ts';
import { Port } from './port.ts';

const hello = (): Server => createServer((_request, response) => response.end('hello'));

async function open(t: TestContext, server = hello(), address = '127.0.0.1:0'): Promise<Port> {
  const port = await new Port(server, address).open('httpListener');
  t.after(() => port.close(0));
  await port.acceptorsAdded;
  return port;
}

/** Fills the kernel's queue from another process, while this one's event loop is blocked. */
function connectWhileBlocked({ number }: Port, clients: number): void {
  const connect = `require('net').connect(${number}, '127.0.0.1', function () { this.unref(); })`;
  execFileSync(process.execPath, ['-e', `for (let i = 0; i < ${clients}; i++) ${connect}`]);
}

it('a busy server accepts waiting clients in far fewer iterations than there are clients', {
  skip: process.platform !== 'linux',
}, async (t) => {
  const port = await open(t);
  let [accepted, iterations] = [0, 0];
  port.server.on('connection', () => accepted++);
  connectWhileBlocked(port, 100);
  for (; accepted < 100; iterations++) await nextIteration();
  assert.ok(iterations < 50, `${iterations} iterations`);
});

it('a second server cannot share the port, and the first one answers every client', async (t) => {
  const { number } = await open(t);
  const second = createServer((_request, response) => response.end('second'));
  await assert.rejects(open(t, second, `127.0.0.1:${number}`), /cannot listen on httpListener .*EADDRINUSE/);
  await assert.rejects(open(t, second, `:${number}`), /EADDRINUSE/);
  const answers = await Promise.all(Array.from({ length: 50 }, () => ask({ port: number })));
  assert.deepEqual(new Set(answers.map(({ text }) => text)), new Set(['hello']));
});

it('a socket with SO_REUSEPORT cannot share the port', { skip: process.platform !== 'linux' }, async (t) => {
  const { number: port } = await open(t);
  const other = hello().listen({ host: '127.0.0.1', port, reusePort: true });
  t.after(() => other.close());
  await assert.rejects(once(other, 'listening'), { code: 'EADDRINUSE' });
});

it('a port works without the helper process', async (t) => {
  const { execPath } = process;
  process.execPath = `${execPath}-missing`;
  const { number } = await open(t).finally(() => Object.assign(process, { execPath }));
  assert.equal((await ask({ port: number })).text, 'hello');
});

it('closing waits for every response in progress, and frees the port', async (t) => {
  const [allAsked, ends] = [Promise.withResolvers<void>(), [] as (() => void)[]];
  const server = createServer((_request, response) => {
    if (ends.push(() => response.setHeader('Connection', 'close').end('late')) === 20) allAsked.resolve();
  });
  const port = await open(t, server);
  const { number } = port;
  const answers = Promise.all(Array.from({ length: 20 }, () => ask({ port: number })));
  await allAsked.promise;
  const endsAtClose = port.close(3_600_000).then(() => ends.length);
  await assert.rejects(ask({ port: number }), { code: 'ECONNREFUSED' });
  while (ends.length > 0) {
    ends.pop()?.();
    await nextIteration();
  }
  assert.equal(await endsAtClose, 0);
  assert.deepEqual(new Set((await answers).map(({ text }) => text)), new Set(['late']));
  await open(t, hello(), `127.0.0.1:${number}`);
});

it('the limit of connections holds for the whole port', async (t) => {
  const server = Object.assign(hello(), { maxConnections: 2 });
  const port = await open(t, server);
  const counts = { accepted: 0, dropped: 0 };
  // An unread socket does not notice that its client has left.
  server.removeAllListeners('connection').on('drop', () => counts.dropped++);
  server.on('connection', (socket) => {
    counts.accepted++;
    port.connections.add(socket);
  });
  connectWhileBlocked(port, 10);
  while (counts.accepted + counts.dropped < 10) await nextIteration();
  assert.deepEqual(counts, { accepted: 2, dropped: 8 });
});
