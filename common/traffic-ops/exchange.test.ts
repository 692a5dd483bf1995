import assert from 'node:assert/strict';
import https from 'node:https';
import net from 'node:net';
import { describe, it, test } from 'node:test';
import { issueCertificate } from '../testing/issue-certificate.ts';
import { beforeConnected, resolveNameTo, slowServer } from '../testing/slow-server.ts';
import { withoutCredentials } from '../url-credentials.ts';
import { HttpExchange } from './exchange.ts';

const { signal } = new AbortController();

test('a self-signed certificate is refused, unless the check is off', async (t) => {
  const server = https.createServer(issueCertificate({ subject: '/CN=to' }), (_request, response) =>
    response.end('hello'),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  const port = typeof address === 'object' ? address?.port : 0;
  const request = { method: 'GET', url: `https://127.0.0.1:${port}/`, headers: {}, signal } as const;
  const verifying = new HttpExchange({ insecure: false, timeoutMs: 60_000 });
  const trusting = new HttpExchange({ insecure: true, timeoutMs: 60_000 });
  t.after(() => {
    verifying.close();
    trusting.close();
    server.close();
  });
  await assert.rejects(verifying.send(request), {
    kind: 'network',
    message: /: self-signed certificate; its certificate authority is not trusted: add it as ca\.crt, in Kub/,
  });
  const answer = await trusting.send(request);
  assert.equal(answer.body.toString(), 'hello');
  assert.equal(answer.remoteAddress, `127.0.0.1:${port}`);
});

test('the deadline of a request holds while the connection is being made', async (t) => {
  const server = await slowServer(t);
  if (server === null) return;
  const exchange = new HttpExchange({ insecure: false, timeoutMs: 100 });
  t.after(() => exchange.close());
  const url = `http://127.0.0.2:${server.port}/`;
  await beforeConnected(
    assert.rejects(exchange.send({ method: 'GET', url, headers: {}, signal }), {
      kind: 'network',
      message: `GET ${url}: no complete answer within 100 ms`,
    }),
  );
});

test('users and passwords in addresses are not shown', () => {
  assert.equal(withoutCredentials('https://me:se@cret@to.test/x@y'), 'https://to.test/x@y');
  assert.equal(withoutCredentials('https:///me:secret@to.test'), 'https:///to.test');
  assert.equal(withoutCredentials('https:\\\\me:secret@to.test\\a@b'), 'https:\\\\to.test\\a@b');
  assert.equal(withoutCredentials('https://to.test/?a=b@c'), 'https://to.test/?a=b@c');
});

describe('a name with several addresses', { concurrency: true }, () => {
  const send = (port: number, timeoutMs: number) => {
    const exchange = new HttpExchange({ insecure: false, timeoutMs });
    const request = { method: 'GET', url: `http://ops.test:${port}/`, headers: {}, signal } as const;
    return exchange.send(request).finally(() => exchange.close());
  };

  it('is reached at the first one, even if connecting takes a second', async (t) => {
    const server = await slowServer(t);
    if (server === null) return;
    resolveNameTo(t, 'ops.test', '127.0.0.2', '127.0.0.3');
    const answer = send(server.port, 60_000);
    // The first packet has been dropped by then, or the client connects at once.
    setTimeout(server.wake, 100);
    assert.equal((await answer).body.toString(), 'at last');
  });

  it('fails with the duration and the error of each address', async (t) => {
    const server = await slowServer(t);
    if (server === null) return;
    resolveNameTo(t, 'ops.test', '127.0.0.2', '127.0.0.3');
    const { port } = server;
    await assert.rejects(send(port, 10_000), {
      kind: 'network',
      message: new RegExp(
        `: timed out after \\d+\\.\\d s: connect ETIMEDOUT 127.0.0.2:${port}, connect ECONNREFUSED 127.0.0.3:${port}$`,
      ),
    });
  });
});

test('a response with a folded header, padding and a chunk extension is accepted, as in Go', async (t) => {
  const response =
    'HTTP/1.1 200 OK\r\nX-A: b\r\n c\r\nTransfer-Encoding: chunked\r\n\r\n2 \r\nhe\r\n3;a=b\r\nllo\r\n0\r\n\r\n';
  const server = net.createServer((socket) =>
    socket.on('error', () => {}).once('data', () => socket.end(response)),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const url = `http://127.0.0.1:${(server.address() as net.AddressInfo).port}/`;
  const exchange = new HttpExchange({ insecure: false, timeoutMs: 60_000 });
  t.after(() => exchange.close());
  assert.equal((await exchange.send({ method: 'GET', url, headers: {}, signal })).body.toString(), 'hello');
});
