import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { createServer } from 'node:https';
import { describe, it, type TestContext } from 'node:test';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { beforeConnected, slowServer } from '../../../common/testing/slow-server.ts';
import { sleep, until } from '../../../common/testing/waiting.ts';
import { DeadlineError } from '../../poll/fetch-failure.ts';
import { makeCertificates } from '../../testing/certificates.ts';
import { httpServer, portOf } from '../../testing/servers.ts';
import { MonitorClient, StatusError } from './monitor-client.ts';

const limits = { timeoutMs: 120_000, maxBytes: 1000 };

it('a monitor that serves HTTPS redirects to it, and answers there', async (t) => {
  const made = makeCertificates(t, 'localhost');
  const trusted = getCACertificates('default');
  setDefaultCACertificates([...trusted, made.ca.toString()]);
  t.after(() => setDefaultCACertificates(trusted));
  const secure = createServer(made, (request, response) => response.end(`secure ${request.url}`));
  await new Promise<void>((resolve) => secure.listen(0, 'localhost', resolve));
  t.after(() => secure.close());
  const { port } = await httpServer(t, (request, response) => {
    response.writeHead(302, { Location: `https://localhost:${portOf(secure)}${request.url}` }).end();
  });
  const client = new MonitorClient('traffic_monitor/1.2.3');
  t.after(() => client.close());
  assert.equal(await client.text(`http://localhost:${port}/path?query=1`, limits), 'secure /path?query=1');
});

it('redirects to another host are not followed', async (t) => {
  const { port } = await httpServer(t, (_, response) => {
    response.writeHead(302, { Location: 'https://elsewhere.test/' }).end();
  });
  const client = new MonitorClient('traffic_monitor/1.2.3');
  t.after(() => client.close());
  await assert.rejects(client.text(`http://127.0.0.1:${port}/`, limits), new StatusError(302));
});

it('a request times out even while connecting', async (t) => {
  const server = await slowServer(t);
  if (server === null) return;
  const client = new MonitorClient('traffic_monitor/1.2.3');
  t.after(() => client.close());
  const text = client.text(`http://127.0.0.2:${server.port}/`, { ...limits, timeoutMs: 100 });
  await beforeConnected(assert.rejects(text, DeadlineError));
});

for (const [how, headers, body] of [
  ['plain', {}, 'x'.repeat(1001)],
  ['compressed', { 'Content-Encoding': 'gzip' }, gzipSync('x'.repeat(1001))],
] as const)
  it(`a ${how} response beyond its limit is refused`, async (t) => {
    const { port } = await httpServer(t, (_, response) => response.writeHead(200, headers).end(body));
    const client = new MonitorClient('test');
    t.after(() => client.close());
    await assert.rejects(client.text(`http://127.0.0.1:${port}/`, limits), /than 1000 bytes/);
  });

async function sourceOf(t: TestContext, listener: RequestListener, timeoutMs = 5000) {
  const { port } = await httpServer(t, listener);
  const source = new MonitorClient('test');
  t.after(() => source.close());
  return (signal = new AbortController().signal) =>
    source.lines(`http://127.0.0.1:${port}/path?query=1`, signal, { timeoutMs });
}

async function all(lines: AsyncIterable<string>): Promise<string[]> {
  const found: string[] = [];
  for await (const line of lines) found.push(line);
  return found;
}

describe('lines of another monitor', () => {
  it('arrive complete, however the network splits them', async (t) => {
    const lines = await sourceOf(t, (request, response) => {
      assert.equal(request.url, '/path?query=1');
      assert.equal(request.headers['user-agent'], 'test');
      const bytes = Buffer.from('first\nsecönd\n\nlast\n');
      for (let at = 0; at < bytes.length; at++) response.write(bytes.subarray(at, at + 1));
      response.end();
    });
    assert.deepEqual(await all(lines()), ['first', 'secönd', '', 'last']);
  });

  it('arrive compressed', async (t) => {
    const text = Array.from({ length: 50_000 }, (_, i) => `line ${i}\n`).join('');
    const lines = await sourceOf(t, (_request, response) => {
      response.setHeader('Content-Encoding', 'gzip');
      response.end(gzipSync(text));
    });
    const found = await all(lines());
    assert.deepEqual([found.length, found.at(-1)], [50_000, 'line 49999']);
  });

  const failing: readonly [what: string, listener: RequestListener, reason: RegExp][] = [
    ['a status other than 200', (_request, response) => response.writeHead(503).end('no'), /status: 503/],
    ['an end in the middle of a line', (_request, response) => response.end('one\ntw'), /middle of a line/],
    ['no answer', () => {}, /^no answer within 200 ms$/],
    ['an answer that stops', (_request, response) => response.write('one\n'), /[Tt]imeout/],
    [
      'a connection that breaks',
      (_request, response) => response.write('one\n', () => response.destroy()),
      /terminated|closed|aborted/,
    ],
    [
      'invalid gzip',
      (_request, response) => response.writeHead(200, { 'Content-Encoding': 'gzip' }).end('x'),
      /header|end of file/,
    ],
  ];
  for (const [what, listener, reason] of failing) {
    it(`fail on ${what}`, async (t) => {
      const lines = await sourceOf(t, listener, what.includes('answer') ? 200 : 60_000);
      await assert.rejects(all(lines()), (error) => error instanceof Error && reason.test(error.message));
    });
  }

  it('do not wait longer than the timeout for a connection to a dead monitor', async (t) => {
    const server = await slowServer(t);
    if (server === null) return;
    const source = new MonitorClient('test');
    t.after(() => source.close());
    const lines = source.lines(`http://127.0.0.2:${server.port}/`, new AbortController().signal, {
      timeoutMs: 200,
    });
    await beforeConnected(assert.rejects(all(lines), { message: 'no answer within 200 ms' }));
  });

  it('report to a late reader that they broke off, and cause no unhandled error', async (t) => {
    let isGone = false;
    const lines = await sourceOf(t, (_request, response) => {
      response.setHeader('Content-Encoding', 'gzip');
      response.once('close', () => {
        isGone = true;
      });
      response.write(gzipSync('one\n').subarray(0, -1), () => response.destroy());
    });
    const answer = lines();
    await until('the end of the connection', () => isGone);
    // An unhandled error fails this test.
    await sleep(50);
    await assert.rejects(all(answer), /terminated|closed|aborted/);
  });

  it('are requested immediately, and can be aborted', async (t) => {
    let isRequested = false;
    let isGone = false;
    const lines = await sourceOf(t, (request, response) => {
      isRequested = true;
      request.once('close', () => {
        isGone = true;
      });
      response.write('one\ntwo\n');
    });
    const gone = new AbortController();
    lines(gone.signal);
    await until('the request', () => isRequested);
    gone.abort();
    await until('the end of the request', () => isGone);
  });
});
