import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import { describe, it, type TestContext } from 'node:test';
import { createSecureContext, type SecureContext, type TLSSocket } from 'node:tls';
import { cacheName } from '../../common/ids.ts';
import { makeChain } from '../../common/testing/certificate-chain.ts';
import { issueCertificate } from '../../common/testing/issue-certificate.ts';
import { ManualTimers } from '../../common/testing/manual-time.ts';
import { until } from '../../common/testing/waiting.ts';
import { failed, optionsFor } from '../testing/fetching.ts';
import { freePort, httpServer, portOf } from '../testing/servers.ts';
import { BodyBudget } from './body-budget.ts';
import { CacheConnection } from './cache-connection.ts';
import { Exchange, type Expectations } from './exchange.ts';
import type { FetchOutcome } from './fetch-outcome.ts';
import type { Probe } from './poll-targets.ts';
import { connectProbe } from './probe-connection.ts';

const PAYLOAD = 'x'.repeat(20_000);
const sendPayload: RequestListener = (_, response) => response.end(PAYLOAD);

/** A cache with two servers. The one of the service URL is absent if `service` is null. */
async function cacheOf(
  t: TestContext,
  service: RequestListener | null,
  payload: RequestListener | null = sendPayload,
  expects: Expectations = {},
) {
  const server = service && (await httpServer(t, service));
  const url = `http://127.0.0.1:${server?.port ?? (await freePort())}/health`;
  const probe: Probe = {
    family: 'ipv4',
    service: { url, ...expects },
    ...(payload === null
      ? { kind: 'noop' }
      : { kind: 'http', url: `http://127.0.0.1:${(await httpServer(t, payload)).port}/metrics` }),
  };
  return { ...connectionOf(t, probe), server, url };
}

function connectionOf(t: TestContext, probe: Probe, context?: SecureContext) {
  const target = { cache: cacheName('edge-1'), fqdn: 'edge-1.cdn.test', format: '', timeoutMs: 2000 };
  const timers = new ManualTimers();
  const budget = new BodyBudget(30_000);
  const connection = connectProbe({ ...target, authorization: 'Basic YTpi', probes: [probe] }, probe, {
    ...{ accept: 'text/json', userAgent: 'tm', maxBodyBytes: 50_000, keepAlive: true, idleMs: 60_000 },
    ...{ timers, budget, retriesErrors: () => false, secureContext: () => context },
  });
  t.after(() => connection.close());
  const poll = (): Promise<FetchOutcome> => new Promise((resolve) => connection.fetch(resolve));
  return { poll, timers, budget, connection };
}

/** A cache whose payload has arrived, and whose service URL has not responded yet. */
async function waitingCacheOf(t: TestContext) {
  const responses: ServerResponse[] = [];
  const closed = Promise.withResolvers<void>();
  const cache = await cacheOf(
    t,
    (_, response) => responses.push(response),
    ({ socket }, response) => {
      // The monitor closes the socket when it has read the whole response.
      socket.once('end', closed.resolve);
      socket.write(
        `HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: ${PAYLOAD.length}\r\n\r\n${PAYLOAD}`,
      );
      t.after(() => response.destroy());
    },
  );
  const outcome = cache.poll();
  await closed.promise;
  await until('the request for the service', () => responses.length === 1);
  return { ...cache, outcome, respond: () => responses[0]?.end() };
}

const failureOf = (outcome: FetchOutcome) =>
  outcome.kind === 'failure' ? outcome.failure : assert.fail('no failure');
const bodyOf = (outcome: FetchOutcome) =>
  outcome.kind === 'answer' ? outcome.body.toString() : assert.fail(outcome.failure.text);

describe('a poll with a service URL', () => {
  for (const status of [200, 204, 301, 304, 399]) {
    it(`passes with status ${status}, follows no redirect and keeps its connection`, async (t) => {
      const { poll, server } = await cacheOf(t, (_, response) =>
        response.writeHead(status, { Location: '/health', 'Content-Encoding': 'gzip' }).end('no gzip'),
      );
      assert.deepEqual([bodyOf(await poll()), bodyOf(await poll())], [PAYLOAD, PAYLOAD]);
      assert.equal(server?.connections(), 1);
    });
  }

  for (const status of [400, 404, 503]) {
    it(`fails with status ${status}`, async (t) => {
      const { poll, url } = await cacheOf(t, (_, response) => response.writeHead(status).end());
      const failure = failureOf(await poll());
      assert.deepEqual([failure.text, failure.url], [`health.service.url: bad HTTP status: ${status}`, url]);
    });
  }

  it('passes if the body of the service has no end', async (t) => {
    const { poll } = await cacheOf(t, (_, response) => response.write(Buffer.alloc(200_000)));
    assert.equal(bodyOf(await poll()), PAYLOAD);
  });

  for (const status of [200, 302]) {
    it(`fails if the body of a ${status} breaks off`, async (t) => {
      const { poll } = await cacheOf(t, ({ socket }) =>
        socket.end(`HTTP/1.1 ${status} X\r\nContent-Length: 9\r\n\r\nab`),
      );
      assert.equal(failureOf(await poll()).text, 'health.service.url: reading body: unexpected EOF');
    });
  }

  for (const framing of ['', 'Transfer-Encoding: chunked\r\n']) {
    it(`fails if a reset ends a body ${framing === '' ? 'without a length' : 'between two chunks'}`, async (t) => {
      const { poll } = await cacheOf(t, ({ socket }) =>
        socket.write(`HTTP/1.1 200 OK\r\n${framing}\r\n2\r\nab\r\n`, () => socket.resetAndDestroy()),
      );
      assert.match(failureOf(await poll()).text, /reading body: read: connection reset by peer$/);
    });
  }

  it('replaces its connection after 15 s, and closes the old one afterwards', async (t) => {
    const open: unknown[] = [];
    const { poll, timers, server } = await cacheOf(t, (_, response) => {
      open.push(server?.open());
      response.end();
    });
    for (const ms of [0, 14_999, 1]) {
      timers.pass(ms);
      await poll();
    }
    assert.deepEqual(open, [1, 1, 2]);
    await until('the old connection to close', () => server?.open() === 1);
  });

  it('uses health.service.host for Host and SNI, and checks the certificate again', async (t) => {
    const chain = makeChain(t, 'DNS:video.cdn.test');
    const seen: unknown[] = [];
    const server = createServer(chain.server, ({ headers, socket }, response) => {
      seen.push([headers.host, (socket as TLSSocket).servername, headers['accept-encoding']]);
      response.end();
    }).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    const service = { url: `https://127.0.0.1:${portOf(server)}/`, host: 'video.cdn.test:8443' };
    const context = createSecureContext({ ca: chain.root });
    const { poll, timers } = connectionOf(t, { kind: 'noop', family: 'ipv4', service }, context);
    assert.equal((await poll()).kind, 'answer');
    assert.deepEqual(seen, [['video.cdn.test:8443', 'video.cdn.test', undefined]]);
    // With the same ticket keys, a resumed session would hide the expiry.
    const ticketKeys = server.getTicketKeys();
    server.setSecureContext({ ...chain.client({ days: -1, usage: 'serverAuth' }), ticketKeys });
    timers.pass(15_000);
    for (const outcome of [await poll(), await poll()])
      assert.match(failureOf(outcome).text, /certificate has expired/);
  });

  it("sends the cache's name, but not the credentials of the polling URL", async (t) => {
    const requests: IncomingMessage[] = [];
    const { poll } = await cacheOf(t, (request, response) => response.end(() => requests.push(request)));
    await poll();
    await until('the request', () => requests.length === 1);
    const { host, authorization, accept } = requests[0]?.headers ?? {};
    assert.deepEqual([host, authorization, accept], ['edge-1.cdn.test', undefined, '*/*']);
  });

  it('fails on a refusal, and says whether a payload came', async (t) => {
    const failure = failureOf(await (await cacheOf(t, null)).poll());
    assert.match(failure.text, /^health\.service\.url: Get ".*": dial tcp .* connection refused$/);
    assert.equal(failure.hasPayload, true);
    assert.equal(failureOf(await (await cacheOf(t, null, null)).poll()).hasPayload, false);
  });

  it('reports the failure of the payload if both fail', async (t) => {
    const { poll } = await cacheOf(t, null, (_, response) => response.writeHead(500).end());
    assert.equal(failureOf(await poll()).text, 'bad HTTP status: 500');
  });

  it('fails within the one timeout if the service hangs', async (t) => {
    const { outcome, timers, budget } = await waitingCacheOf(t);
    timers.pass(2000);
    const failure = failureOf(await outcome);
    assert.deepEqual([failure.class, failure.hasPayload, budget.bytes], ['timeout', true, 0]);
  });

  it('reports how long the payload has waited for the service', async (t) => {
    const { outcome, timers, respond } = await waitingCacheOf(t);
    timers.pass(700);
    respond();
    const answer = await outcome;
    assert.equal(answer.kind === 'answer' && answer.waitedMs, 700);
  });

  it('drops a waiting payload if smaller ones need the memory', async (t) => {
    const { outcome, budget, respond } = await waitingCacheOf(t);
    budget.reserve({ evict: () => assert.fail('the smaller body was dropped') }, 17_000);
    respond();
    assert.equal(failureOf(await outcome).isEvicted, true);
  });

  it('frees a waiting payload when it is closed', async (t) => {
    const { connection, budget, server } = await waitingCacheOf(t);
    assert.equal(budget.bytes, PAYLOAD.length);
    connection.close();
    assert.equal(budget.bytes, 0);
    await until('the closed connection', () => server?.open() === 0);
  });
});

describe('at the timeout, the body of a service URL', () => {
  for (const [what, length, lastByteMs, kind] of [
    ['never began', -1, null, 'failure'],
    ['has stalled', 1e9, 100, 'failure'],
    ['is small and incomplete', 100, 1900, 'failure'],
    ['is large and still flows', 1e9, 1900, 'answer'],
    ['is endless and still flows', -1, 1000, 'answer'],
  ] as const) {
    it(`${kind === 'answer' ? 'passes' : 'fails'} if it ${what}`, () => {
      const timers = new ManualTimers();
      const connection = new CacheConnection(optionsFor('http://127.0.0.1/', { timers, expects: {} }));
      const kinds: string[] = [];
      const exchange = new Exchange(connection, 2000, (outcome) => kinds.push(outcome.kind));
      exchange.onSent();
      exchange.onHead({
        status: 200,
        length,
        contentType: '',
        contentEncoding: '',
        location: '',
        date: '',
        etag: '',
      });
      timers.pass(lastByteMs ?? 0);
      if (lastByteMs !== null) exchange.onBody(Buffer.from('x'), 0, 1);
      timers.pass(2000 - (lastByteMs ?? 0));
      assert.deepEqual(kinds, [kind]);
    });
  }
});

describe('the expectations of a service URL', () => {
  const body = 'grün';
  const filler = (bytes: number): string => 'x'.repeat(bytes);
  const cases: [Expectations, status: number, pieces: (string | Buffer)[], problem: RegExp | null][] = [
    [{ statuses: ['200'] }, 302, [], /bad HTTP status: 302 \(health\.service\.status is 200\)$/],
    [{ statuses: ['200'] }, 204, [], /bad HTTP status: 204/],
    [{ statuses: ['2xx', '401'] }, 204, [], null],
    [{ statuses: ['2xx', '401'] }, 401, [], null],
    [{ statuses: ['204-404'] }, 203, [], /bad HTTP status: 203/],
    [{ statuses: ['204-404'] }, 204, [], null],
    [{ statuses: ['204-404'] }, 404, [], null],
    [{ statuses: ['204-404'] }, 405, [], /bad HTTP status: 405 \(health\.service\.status is 204-404\)$/],
    [{ body }, 200, [...Buffer.from(`is ${body}!`)].map((byte) => Buffer.of(byte)), null],
    [{ body }, 200, [filler(65_531), body, filler(100_000)], null],
    [
      { body },
      200,
      [filler(65_532), body],
      /the body of status 200 lacks the text of health\.service\.body$/,
    ],
    [{ body }, 302, [], /the body of status 302 lacks/],
    [{ body }, 500, [body], /bad HTTP status: 500$/],
    [{ body, statuses: ['404'] }, 404, [body], null],
  ];
  for (const [expects, status, pieces, problem] of cases)
    it(`${JSON.stringify(expects)} ${problem ? 'fails' : 'passes'} ${status} in ${pieces.length} pieces`, async (t) => {
      const send: RequestListener = (_, response) => {
        response.writeHead(status, { location: '/maintenance' });
        for (const piece of pieces) response.write(piece);
        response.end();
      };
      const outcome = await (await cacheOf(t, send, null, expects)).poll();
      assert.match(outcome.kind === 'failure' ? outcome.failure.text : 'passed', problem ?? /^passed$/);
    });

  for (const [text, headers, problem] of [
    ['ok', { 'content-encoding': 'gzip' }, /has Content-Encoding "gzip", so it cannot be searched/],
    ['ok', { 'content-encoding': 'br' }, /has Content-Encoding "br", so it cannot be searched/],
    ['ok', { 'content-type': 'text/plain; charset=UTF-16' }, /has the charset UTF-16, so it cannot/],
    [body, { 'content-type': 'text/plain; charset="latin1"' }, /has the charset latin1, so it cannot/],
    [body, { 'content-type': 'text/plain; charset=UTF-8' }, /lacks the text/],
    [
      'ok',
      { 'content-type': 'text/plain; charset=latin1', 'content-encoding': 'identity' },
      /lacks the text/,
    ],
  ] as const)
    it(`say why "${text}" is not found in a body with ${JSON.stringify(headers)}`, async (t) => {
      const send: RequestListener = (_, response) => response.writeHead(200, headers).end('other');
      assert.match(failed(await (await cacheOf(t, send, null, { body: text })).poll()).text, problem);
    });
});

it("even a single poll of an exporter finds that the cache's own port refuses connections", async (t) => {
  const [{ port }, closed] = [await httpServer(t, sendPayload), await freePort()];
  const own = { address: '127.0.0.1', ports: [closed], stated: [closed] };
  const { poll } = connectionOf(t, { kind: 'http', family: 'ipv4', url: `http://127.0.0.1:${port}/`, own });
  const { text, hasPayload } = failureOf(await poll());
  assert.deepEqual([text, hasPayload], [`connection refused at the cache's own port ${closed}`, true]);
});

it('the time of the service URL is measured', async (t) => {
  const cache = await cacheOf(
    t,
    (_, response) => {
      cache.timers.pass(1200);
      response.end();
    },
    null,
  );
  const outcome = await cache.poll();
  assert.deepEqual(outcome.kind === 'answer' && outcome.service, { durationMs: 1200, pathMs: 0 });
});

it('a renewed certificate shows on a connection that stays in use', async (t) => {
  const issue = (days: number) => issueCertificate({ subject: '/CN=edge', names: 'IP:127.0.0.1', days });
  const [old, renewed] = [issue(5), issue(90)];
  const server = createServer({ ...old, keepAliveTimeout: 0 }, sendPayload);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const probe: Probe = { kind: 'http', family: 'ipv4', url: `https://127.0.0.1:${portOf(server)}/` };
  const { poll, timers } = connectionOf(t, probe, createSecureContext({ ca: [old.cert, renewed.cert] }));
  const daysLeft = async (): Promise<number> => {
    const outcome = await poll();
    if (outcome.kind === 'failure') assert.fail(outcome.failure.text);
    return Math.round(((outcome.certificateEndMs ?? 0) - Date.now()) / 86_400_000);
  };
  assert.equal(await daysLeft(), 5);
  server.setSecureContext(renewed);
  for (let polls = 0; polls < 12; polls++) {
    assert.equal(await daysLeft(), 5);
    timers.pass(50_000);
  }
  assert.equal(await daysLeft(), 90);
});
