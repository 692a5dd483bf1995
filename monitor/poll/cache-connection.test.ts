import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { createServer as createTlsServer, getCACertificates, setDefaultCACertificates } from 'node:tls';
import { ManualTimers, settle } from '../../common/testing/manual-time.ts';
import { beforeConnected, slowServer } from '../../common/testing/slow-server.ts';
import { until } from '../../common/testing/waiting.ts';
import { makeCertificates } from '../testing/certificates.ts';
import { answered, connectTo, failed, fetchOver, head, says } from '../testing/fetching.ts';
import { freePort, httpServer, onRequest, portOf, tcpServer } from '../testing/servers.ts';
import type { ConnectionOptions } from './cache-connection.ts';
import type { FetchOutcome } from './fetch-outcome.ts';

describe('the request of a poll', () => {
  async function headOf(t: TestContext, changes: Partial<ConnectionOptions> = {}): Promise<string[]> {
    let seen = '';
    const { port } = await tcpServer(t, (socket) =>
      onRequest(socket, (_number, request) => {
        seen = request;
        socket.write(head(2));
        socket.write('ok');
      }),
    );
    const url = `http://127.0.0.1:${port}/_astats?application=system&inf.name=bond0`;
    answered(await fetchOver(connectTo(t, url, changes)));
    return seen.replaceAll(String(port), 'PORT').split('\r\n');
  }

  it('names the cache, the monitor and the accepted type', async (t) => {
    const [line, ...headers] = await headOf(t, { accept: 'text/csv' });
    assert.equal(line, 'GET /_astats?application=system&inf.name=bond0 HTTP/1.1');
    assert.deepEqual(headers.map((header) => header.toLowerCase()).sort(), [
      'accept-encoding: gzip',
      'accept: text/csv',
      'connection: keep-alive',
      'host: edge-1.cdn.test',
      'user-agent: traffic_monitor/1.2.3',
    ]);
  });

  it('names the host of the URL for a cache without an fqdn', async (t) => {
    const headers = await headOf(t, { fqdn: '' });
    assert.ok(
      headers.some((header) => header.toLowerCase() === 'host: 127.0.0.1:port'),
      headers.join(),
    );
  });

  it('has "connection: close" if keep-alive is off', async (t) => {
    const headers = await headOf(t, { keepAlive: false });
    assert.ok(
      headers.some((header) => header.toLowerCase() === 'connection: close'),
      headers.join(),
    );
  });
});

describe('the connection of polls', () => {
  it('times out while connecting', async (t) => {
    const server = await slowServer(t);
    if (server === null) return;
    const connection = connectTo(t, `http://127.0.0.2:${server.port}/`, { timeoutMs: 100 });
    for (const _poll of [1, 2])
      assert.equal(failed(await beforeConnected(fetchOver(connection))).class, 'timeout');
  });

  it('is reused', async (t) => {
    const server = await httpServer(t, (_request, response) => response.end('ok'));
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`);
    for (let i = 0; i < 5; i++) answered(await fetchOver(connection));
    assert.equal(server.connections(), 1);
  });

  it('is replaced after a bad status', async (t) => {
    let status = 500;
    const server = await httpServer(t, (_request, response) => {
      response.statusCode = status;
      response.end('x');
    });
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`);
    failed(await fetchOver(connection));
    status = 200;
    answered(await fetchOver(connection));
    assert.equal(server.connections(), 2);
  });

  it('is new for each poll if keep-alive is off', async (t) => {
    const server = await httpServer(t, (_request, response) => response.end('ok'));
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`, { keepAlive: false });
    for (let i = 0; i < 3; i++) answered(await fetchOver(connection));
    assert.equal(server.connections(), 3);
  });

  for (const [how, hangUp] of [
    ['closes', (socket: Socket) => socket.end()],
    ['resets', (socket: Socket) => socket.resetAndDestroy()],
  ] as const) {
    it(`is replaced without a failure if the cache ${how} it just as it is reused`, async (t) => {
      let requests = 0;
      const server = await tcpServer(t, (socket) =>
        onRequest(socket, (number) => {
          requests++;
          if (number > 1) hangUp(socket);
          else socket.write(`${head(2)}ok`);
        }),
      );
      const connection = connectTo(t, `http://127.0.0.1:${server.port}/`);
      for (let i = 0; i < 3; i++) assert.equal(answered(await fetchOver(connection)).body, 'ok');
      assert.equal(server.connections(), 3);
      assert.equal(requests, 5);
    });
  }

  it('is replaced without a failure if it was reset while the event loop was busy', async (t) => {
    const sockets: Socket[] = [];
    const server = await tcpServer(t, (socket) => {
      sockets.push(socket);
      onRequest(socket, () => socket.write(`${head(2)}ok`));
    });
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`);
    answered(await fetchOver(connection));
    // The connection has to be idle.
    await settle();
    // The reset and the poll happen in one event loop iteration, as after a stall.
    sockets[0]?.resetAndDestroy();
    // An unhandled error fails this test.
    assert.equal(answered(await fetchOver(connection)).body, 'ok');
    assert.equal(server.connections(), 2);
  });

  it('is replaced only once: a cache that closes the new one too has failed', async (t) => {
    let requests = 0;
    const server = await tcpServer(t, (socket) =>
      onRequest(socket, () => {
        requests++;
        if (requests === 1) socket.write(`${head(2)}ok`);
        else socket.end();
      }),
    );
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`);
    answered(await fetchOver(connection));
    assert.equal(failed(await fetchOver(connection)).class, 'reset');
    assert.equal(requests, 3);
    // A connection that never carried an answer was not idle, so this failure counts.
    failed(await fetchOver(connection));
    assert.equal(requests, 4);
  });

  it('is not replaced after a part of the answer has arrived', async (t) => {
    let requests = 0;
    const server = await tcpServer(t, (socket) =>
      onRequest(socket, (number) => {
        requests++;
        if (number === 1) socket.write(`${head(2)}ok`);
        else socket.end(`${head(10)}half`);
      }),
    );
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`);
    answered(await fetchOver(connection));
    failed(await fetchOver(connection));
    assert.equal(requests, 2);
  });

  it('never gives the late response of a timed-out poll to the next poll', async (t) => {
    const timers = new ManualTimers();
    let requests = 0;
    let answerFirst = (): void => {};
    const server = await tcpServer(t, (socket) =>
      onRequest(socket, () => {
        const answer = `${head(1)}${++requests}`;
        if (requests === 1) answerFirst = () => socket.write(answer);
        else socket.write(answer);
      }),
    );
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`, { timeoutMs: 500, timers });
    const outcomes: FetchOutcome[] = [];
    connection.fetch((outcome) => outcomes.push(outcome));
    await until('the request', () => requests === 1);
    timers.pass(500);
    assert.equal(outcomes.length, 1);
    const next = fetchOver(connection);
    answerFirst();
    assert.equal(answered(await next).body, '2');
    assert.equal(outcomes.length, 1);
    assert.equal(outcomes[0]?.kind, 'failure');
    assert.equal(answered(await fetchOver(connection)).body, '3');
  });

  it('recovers immediately when a cache that refused comes back', async (t) => {
    const port = await freePort();
    const connection = connectTo(t, `http://127.0.0.1:${port}/`);
    assert.equal(failed(await fetchOver(connection)).class, 'refused');
    await tcpServer(t, says(head(2), 'ok'), port);
    assert.equal(answered(await fetchOver(connection)).body, 'ok');
  });

  it('reports nothing about a running poll after it was closed', async (t) => {
    const timers = new ManualTimers();
    const server = await tcpServer(t, () => {});
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`, { timeoutMs: 500, timers });
    let outcomes = 0;
    connection.fetch(() => outcomes++);
    await until('the connection', () => server.connections() === 1);
    connection.close();
    await until('the connection is closed', () => server.open() === 0);
    assert.equal(timers.nextMs, null);
    assert.equal(outcomes, 0);
  });

  it('sends nothing after it was closed, and reports no failure', async (t) => {
    const timers = new ManualTimers();
    const server = await tcpServer(t, says(head(2), 'ok'));
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`, { timers });
    connection.close();
    let outcomes = 0;
    connection.fetch(() => outcomes++);
    assert.equal(timers.nextMs, null);
    // An earlier connection would have been accepted before this one.
    answered(await fetchOver(connectTo(t, `http://127.0.0.1:${server.port}/`)));
    assert.deepEqual([outcomes, server.connections()], [0, 1]);
  });
});

describe('polls over HTTPS', () => {
  it('check the certificate for the fqdn (D24)', async (t) => {
    const certificates = makeCertificates(t, 'edge-1.cdn.test');
    const names: unknown[] = [];
    const server = createTlsServer({ cert: certificates.cert, key: certificates.key }, (socket) => {
      socket.on('error', () => {});
      names.push(socket.servername);
      onRequest(socket, () => socket.write(`${head(2)}ok`));
    });
    // A client that rejects the certificate disconnects.
    server.on('tlsClientError', () => {});
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => server.close());
    const url = `https://127.0.0.1:${portOf(server)}/`;

    const distrusted = failed(await fetchOver(connectTo(t, url)));
    assert.equal(distrusted.class, 'tls');
    assert.match(distrusted.text, /certificate/);

    const trusted = getCACertificates();
    setDefaultCACertificates([...trusted, certificates.ca.toString()]);
    t.after(() => setDefaultCACertificates(trusted));
    const connection = connectTo(t, url);
    assert.equal(answered(await fetchOver(connection)).body, 'ok');
    assert.equal(answered(await fetchOver(connection)).body, 'ok');
    assert.deepEqual(names, ['edge-1.cdn.test']);
    connection.close();

    const misnamed = failed(await fetchOver(connectTo(t, url, { fqdn: 'edge-2.cdn.test' })));
    assert.equal(misnamed.class, 'tls');
    assert.match(misnamed.text, /edge-2\.cdn\.test/);
  });

  it('fail with class tls if the server does not speak TLS', async (t) => {
    const { port } = await tcpServer(t, (socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
    const failure = failed(await fetchOver(connectTo(t, `https://127.0.0.1:${port}/`)));
    assert.equal(failure.class, 'tls', failure.text);
  });
});
