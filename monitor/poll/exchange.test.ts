import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { PathTime } from '../../common/path-time.ts';
import { ManualTimers } from '../../common/testing/manual-time.ts';
import { until } from '../../common/testing/waiting.ts';
import {
  answered,
  connectTo,
  failed,
  fetchOver,
  head,
  LIMIT,
  poll,
  pour,
  says,
  saysAndEnds,
} from '../testing/fetching.ts';
import { freePort, httpServer, onRequest, tcpServer } from '../testing/servers.ts';
import { BodyBudget } from './body-budget.ts';
import { Exchange } from './exchange.ts';
import type { FailureClass } from './fetch-failure.ts';
import type { FetchOutcome } from './fetch-outcome.ts';

describe('a poll succeeds', () => {
  const body = JSON.stringify({ ats: {}, text: 'é'.repeat(100) });
  const long = JSON.stringify(Array.from({ length: 10_000 }, (_, i) => i * 7919));
  const gzipped = (text: string): Buffer => gzipSync(text);
  const gzip = 'Content-Encoding: gzip\r\n';
  assert.ok(gzipped(body).length < 4096 && gzipped(long).length > 4096);

  const rows: readonly [name: string, parts: readonly (string | Buffer)[], body: string][] = [
    ['with a plain body', [head(Buffer.byteLength(body)), body], body],
    ['with a small gzip body', [head(gzipped(body).length, gzip), gzipped(body)], body],
    ['with a large gzip body', [head(gzipped(long).length, gzip), gzipped(long)], long],
    [
      'with GZIP in capitals',
      [head(gzipped(body).length, 'Content-Encoding: GZIP\r\n'), gzipped(body)],
      body,
    ],
    ['with gzip of two members', [head(gzipped('a').length * 2, gzip), gzipped('a'), gzipped('b')], 'ab'],
    ['with an empty body', [head(0)], ''],
    ['with an empty body that is declared as gzip', [head(0, gzip)], ''],
    [
      'in chunks',
      ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n'],
      'abc',
    ],
    ['after an interim response', ['HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n', head(2), 'ok'], 'ok'],
    ['with another status below 300', [head(2, '', '299 Fine'), 'ok'], 'ok'],
    ['with a body of the maximum size', [head(LIMIT), 'x'.repeat(LIMIT)], 'x'.repeat(LIMIT)],
    [
      'with gzip that decompresses to the maximum size',
      [head(gzipped('x'.repeat(LIMIT)).length, gzip), gzipped('x'.repeat(LIMIT))],
      'x'.repeat(LIMIT),
    ],
  ];
  for (const [name, parts, expected] of rows) {
    it(name, async (t) => assert.equal(answered(await poll(t, says(...parts))).body, expected));
  }

  it('with a body that ends when the connection closes', async (t) => {
    const outcome = await poll(t, saysAndEnds('HTTP/1.1 200 OK\r\nContent-Type: text/csv\r\n\r\n', 'a,b'));
    assert.deepEqual(answered(outcome), { body: 'a,b', contentType: 'text/csv' });
  });

  it('with the content type as received, or an empty one', async (t) => {
    const typed = head(2, '').replace('text/json', 'Text/JSON; charset=utf-8');
    assert.equal(answered(await poll(t, says(typed, '{}'))).contentType, 'Text/JSON; charset=utf-8');
    const untyped = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}';
    assert.equal(answered(await poll(t, says(untyped))).contentType, '');
  });
});

describe('a poll fails', () => {
  const small = gzipSync(Buffer.alloc(LIMIT * 2));
  const gzipped = gzipSync('a body that is small whichever way it comes');
  const large = gzipSync(Buffer.concat([Buffer.alloc(30_000_000), Buffer.from('end')]));
  assert.ok(small.length < 4096 && large.length > 4096 && large.length < LIMIT);
  const gzip = 'Content-Encoding: gzip\r\n';
  const flood = 'X-Flood: there is always one more header to come\r\n';

  type Row = readonly [
    name: string,
    onSocket: (socket: Socket) => void,
    failureClass: FailureClass,
    text: RegExp,
    timeoutMs?: number,
  ];
  const rows: readonly Row[] = [
    [
      'a reset after the request',
      (s) => onRequest(s, () => s.resetAndDestroy()),
      'reset',
      /^Get ".*": read: connection reset/,
    ],
    [
      'a close after the request',
      (s) => onRequest(s, () => s.destroy()),
      'reset',
      /^Get "http:.*\/_astats": EOF$/,
    ],
    ['a close after connecting', (s) => s.destroy(), 'reset', /^Get ".*": /],
    ['no response', () => {}, 'timeout', /^Get ".*": context deadline exceeded .*awaiting headers\)$/, 80],
    ['a stall in the headers', says('HTTP/1.1 200 OK\r\nX-'), 'timeout', /awaiting headers\)$/, 80],
    ['a stall in the body', says(head(100), 'half'), 'timeout', /^reading body: .*while reading body\)$/, 80],
    ['a close in the body', saysAndEnds(head(100), 'half'), 'reset', /^reading body: unexpected EOF$/],
    [
      'a reset in the body',
      (s) => onRequest(s, () => s.write(head(100), () => s.resetAndDestroy())),
      'reset',
      /: read: connection reset by peer$/,
    ],
    [
      'a reset in a body without a length',
      (s) => onRequest(s, () => s.write('HTTP/1.0 200 OK\r\n\r\nhalf', () => s.resetAndDestroy())),
      'reset',
      /^reading body: read: connection reset by peer$/,
    ],
    [
      'a length that is too large',
      says(head(LIMIT + 1), 'a'),
      'too_large',
      /larger than max_body_bytes \(100000\)$/,
    ],
    [
      'an endless body',
      pour('HTTP/1.1 200 OK\r\n\r\n', ' '.repeat(65_536)),
      'too_large',
      /^reading body: .*max_body_bytes/,
    ],
    [
      'a small gzip bomb',
      says(head(small.length, gzip), small),
      'too_large',
      /^reading body: the decompressed body is larger/,
    ],
    [
      'a large gzip bomb',
      says(head(large.length, gzip), large),
      'too_large',
      /^reading body: the decompressed body is larger/,
    ],
    ['invalid gzip', says(head(5, gzip), 'plain'), 'encoding', /^reading body: .*header/],
    [
      'truncated gzip',
      says(head(gzipped.length - 20, gzip), gzipped.subarray(0, -20)),
      'encoding',
      /^reading body: /,
    ],
    [
      'a flood of headers',
      pour('HTTP/1.1 200 OK\r\n', flood.repeat(1000)),
      'protocol',
      /headers exceeded 16384 bytes/,
    ],
    [
      'garbage instead of HTTP',
      saysAndEnds('\x16\x03\x01\x02\x00\x01 200 WHAT?\r\n: : :\r\n\r\n'),
      'protocol',
      /malformed HTTP response/,
    ],
    ['a status of 500', says(head(4, '', '500 No'), 'oops'), 'status', /^bad HTTP status: 500$/],
    ['a status of 404', says(head(0, '', '404 No')), 'status', /^bad HTTP status: 404$/],
    ['a status of 304', says(head(0, '', '304 No')), 'status', /^bad HTTP status: 304$/],
    [
      'a status of 503 and a stall',
      says(head(9, '', '503 No'), 'oops'),
      'status',
      /^bad HTTP status: 503$/,
      80,
    ],
    [
      'a status of 503 and a close',
      saysAndEnds(head(9, '', '503 No'), 'oops'),
      'status',
      /^bad HTTP status: 503$/,
    ],
    [
      'a status of 503 and an endless body',
      pour('HTTP/1.1 503 No\r\n\r\n', ' '.repeat(65_536)),
      'status',
      /^bad HTTP status: 503$/,
    ],
    [
      'an unrequested upgrade',
      says('HTTP/1.1 101 Switching\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n'),
      'reset',
      /^Get /,
    ],
  ];
  for (const [name, onSocket, failureClass, text, timeoutMs = 60_000] of rows) {
    it(`on ${name}`, async (t) => {
      const failure = failed(await poll(t, onSocket, { timeoutMs }));
      assert.equal(failure.class, failureClass, failure.text);
      assert.match(failure.text, text);
    });
  }

  it('when no server listens', async (t) => {
    const port = await freePort();
    const failure = failed(await fetchOver(connectTo(t, `http://127.0.0.1:${port}/`)));
    assert.deepEqual(failure, {
      class: 'refused',
      text: `Get "http://127.0.0.1:${port}/": dial tcp 127.0.0.1:${port}: connect: connection refused`,
    });
  });

  it('on a redirect, which is not followed', async (t) => {
    const elsewhere = await httpServer(t, (_request, response) => response.end('elsewhere'));
    const location = `Location: http://127.0.0.1:${elsewhere.port}/\r\n`;
    const failure = failed(await poll(t, says(head(0, location, '302 Found'))));
    assert.deepEqual(failure, { class: 'status', text: 'bad HTTP status: 302', status: 302 });
    assert.equal(elsewhere.connections(), 0);
  });

  it('at the deadline, even if a cache sends slowly all the time', async (t) => {
    const timers = new ManualTimers();
    let sent = 0;
    const drip = (socket: Socket): void =>
      onRequest(socket, () => {
        socket.write(head(LIMIT));
        const timer = setInterval(() => socket.write('x', () => sent++), 1);
        socket.on('close', () => clearInterval(timer));
      });
    let isOver = false;
    const outcome = poll(t, drip, { timeoutMs: 150, timers }).finally(() => {
      isOver = true;
    });
    for (const passed of [50, 99]) {
      const before = sent;
      await until('more of the answer', () => sent > before);
      timers.pass(passed);
    }
    const before = sent;
    await until('more of the answer', () => sent > before);
    assert.equal(isOver, false);
    timers.pass(1);
    assert.equal(failed(await outcome).class, 'timeout');
  });

  it('at the deadline while connecting, and closes the socket', async (t) => {
    // The TLS handshake never completes, so the request is never sent.
    const server = await tcpServer(t, () => {});
    const connection = connectTo(t, `https://127.0.0.1:${server.port}/`, { timeoutMs: 100 });
    assert.equal(failed(await fetchOver(connection)).class, 'timeout');
    await until('the socket is closed', () => server.open() === 0);
  });

  for (const [name, onSocket] of [
    ['a stall in the body', says(head(100), 'half')],
    ['an endless body', pour('HTTP/1.1 200 OK\r\n\r\n', ' '.repeat(65_536))],
  ] as const) {
    it(`and closes the socket after ${name}`, async (t) => {
      const server = await tcpServer(t, onSocket);
      const url = `http://127.0.0.1:${server.port}/`;
      failed(await fetchOver(connectTo(t, url, { timeoutMs: 100 })));
      await until('the socket is closed', () => server.open() === 0);
    });
  }
});

describe('a deadline that expires during an event loop stall', () => {
  /** Starts a poll to which the cache responds when the test calls `answer`. */
  async function slowPoll(t: TestContext) {
    const timers = new ManualTimers();
    const sockets: Socket[] = [];
    const outcomes: FetchOutcome[] = [];
    const { port } = await tcpServer(t, (socket) => onRequest(socket, () => sockets.push(socket)));
    connectTo(t, `http://127.0.0.1:${port}/`, { timeoutMs: 500, timers }).fetch((outcome) =>
      outcomes.push(outcome),
    );
    await until('the request', () => sockets.length === 1);
    return { timers, outcomes, answer: () => sockets[0]?.write(`${head(2)}ok`) };
  }

  it('does not fail a poll whose response is waiting to be read', async (t) => {
    const outcome = await poll(
      t,
      (socket) =>
        onRequest(socket, () => {
          socket.write(`${head(2)}ok`);
          // Blocks the event loop, as a long garbage collection or a SIGSTOP would.
          const endMs = performance.now() + 300;
          while (performance.now() < endMs);
        }),
      { timeoutMs: 100 },
    );
    assert.equal(answered(outcome).body, 'ok');
  });

  it('is extended by the lost time', async (t) => {
    const { timers, outcomes, answer } = await slowPoll(t);
    timers.stall(800);
    timers.pass(299);
    answer();
    await until('the answer', () => outcomes.length === 1);
    assert.equal(answered(outcomes[0] ?? assert.fail()).body, 'ok');
  });

  it('is extended only once, and by at most the timeout', async (t) => {
    for (const [stalledMs, thenMs] of [
      [800, 300],
      [60_000, 500],
    ] as const) {
      const { timers, outcomes } = await slowPoll(t);
      timers.stall(stalledMs);
      timers.pass(thenMs - 1);
      assert.deepEqual(outcomes, []);
      timers.stall(400);
      assert.equal(failed(outcomes[0] ?? assert.fail()).class, 'timeout');
    }
  });
});

describe('the deadline of a poll that has got a part of its body', () => {
  const rows = [
    ['stays for a near cache', null, 300, 40_960, 2000],
    ['grows by a round trip for the request and for each 4 KB of a far cache', 300, 300, 40_960, 5300],
    ['hardly grows if the cache responds quickly', 300, 2, 40_960, 2022],
    ['hardly grows for a slow cache on a short path', 2, 650, 40_960, 2022],
    ['grows by two round trips for a few bytes', 300, 300, 10, 2600],
    ['grows to at most five timeouts', 1000, 1000, 40_960, 10_000],
  ] as const;
  for (const [name, toOwnerMs, roundTripMs, bytes, deadlineMs] of rows) {
    const path = toOwnerMs === null ? undefined : new PathTime(() => toOwnerMs);
    it(name, async (t) => {
      const timers = new ManualTimers();
      const onBody = t.mock.method(Exchange.prototype, 'onBody');
      const outcomes: FetchOutcome[] = [];
      const { port } = await tcpServer(t, (socket) =>
        onRequest(socket, () => {
          timers.pass(roundTripMs);
          socket.write(head(LIMIT) + 'x'.repeat(bytes));
        }),
      );
      connectTo(t, `http://127.0.0.1:${port}/`, { timeoutMs: 2000, path, timers }).fetch((outcome) =>
        outcomes.push(outcome),
      );
      const received = (): number =>
        onBody.mock.calls.reduce((sum, { arguments: [, start, end] }) => sum + end - start, 0);
      await until('the part', () => received() === bytes);
      timers.pass(deadlineMs - roundTripMs - 1);
      assert.equal(outcomes.length, 0);
      timers.pass(1);
      assert.equal(failed(outcomes[0] ?? assert.fail()).class, 'timeout');
    });
  }
});

describe('the budget of all bodies', () => {
  const holder = () => ({
    evictions: 0,
    evict() {
      this.evictions++;
    },
  });

  it('evicts the largest body, old or new', () => {
    const budget = new BodyBudget(100_000);
    const [large, small, larger] = [holder(), holder(), holder()];
    assert.ok(budget.reserve(large, 70_000) && budget.reserve(small, 40_000));
    assert.equal(budget.reserve(larger, 80_000), false);
    assert.deepEqual([large.evictions, small.evictions, larger.evictions, budget.bytes], [1, 0, 0, 40_000]);
  });

  it('lets a single body have max_body_bytes, and never refuses a health poll', () => {
    const budget = new BodyBudget(100_000);
    const only = holder();
    assert.ok(budget.reserve(only, 500_000) && budget.reserve(holder(), 2000));
    assert.equal(only.evictions, 0);
  });

  it('fails only the poll of the cache whose large response stalls', async (t) => {
    const budget = new BodyBudget(100_000);
    const stalled = poll(t, says(head(90_000), 'x'), { budget });
    await until('the large answer has begun', () => budget.bytes === 90_000);
    const body = 'y'.repeat(30_000);
    assert.equal(answered(await poll(t, says(head(body.length), body), { budget })).body, body);
    assert.deepEqual(failed(await stalled), {
      class: 'too_large',
      text: 'reading body: too many large answers are in memory, and this one is the largest',
      isEvicted: true,
      status: 200,
    });
    assert.equal(budget.bytes, 0);
  });

  it('counts the decompressed size of a body', async (t) => {
    const budget = new BodyBudget(1_000_000);
    budget.reserve(holder(), 100_000);
    const bomb = gzipSync(Buffer.alloc(5_000_000));
    const options = { budget, maxBodyBytes: 10_000_000 };
    const outcome = await poll(t, says(head(bomb.length, 'Content-Encoding: gzip\r\n'), bomb), options);
    assert.match(failed(outcome).text, /too many large answers/);
    assert.equal(budget.bytes, 100_000);
  });
});
