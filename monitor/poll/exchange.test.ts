import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { ManualTimers } from '../../common/testing/manual-timers.ts';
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
import type { FetchOutcome } from './exchange.ts';
import type { FailureClass } from './fetch-failure.ts';

describe('a poll is answered', () => {
  const body = JSON.stringify({ ats: {}, text: 'é'.repeat(100) });
  const long = JSON.stringify(Array.from({ length: 10_000 }, (_, i) => i * 7919));
  const packed = (text: string): Buffer => gzipSync(text);
  const gzip = 'Content-Encoding: gzip\r\n';
  assert.ok(packed(body).length < 4096 && packed(long).length > 4096);

  const rows: readonly [name: string, parts: readonly (string | Buffer)[], body: string][] = [
    ['plainly', [head(Buffer.byteLength(body)), body], body],
    ['with a little gzip', [head(packed(body).length, gzip), packed(body)], body],
    ['with much gzip', [head(packed(long).length, gzip), packed(long)], long],
    ['with GZIP in capitals', [head(packed(body).length, 'Content-Encoding: GZIP\r\n'), packed(body)], body],
    ['with gzip of two members', [head(packed('a').length * 2, gzip), packed('a'), packed('b')], 'ab'],
    ['with nothing', [head(0)], ''],
    ['with gzip of nothing at all', [head(0, gzip)], ''],
    [
      'in chunks',
      ['HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n'],
      'abc',
    ],
    ['after an interim answer', ['HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n', head(2), 'ok'], 'ok'],
    ['with another status below 300', [head(2, '', '299 Fine'), 'ok'], 'ok'],
    ['with a body as large as may be', [head(LIMIT), 'x'.repeat(LIMIT)], 'x'.repeat(LIMIT)],
    [
      'with gzip as large as may be',
      [head(packed('x'.repeat(LIMIT)).length, gzip), packed('x'.repeat(LIMIT))],
      'x'.repeat(LIMIT),
    ],
  ];
  for (const [name, parts, expected] of rows) {
    it(name, async (t) => assert.equal(answered(await poll(t, says(...parts))).body, expected));
  }

  it('until the connection ends, if there is no length', async (t) => {
    const outcome = await poll(t, saysAndEnds('HTTP/1.1 200 OK\r\nContent-Type: text/csv\r\n\r\n', 'a,b'));
    assert.deepEqual(answered(outcome), { body: 'a,b', contentType: 'text/csv' });
  });

  it('with the content type as received; none is empty', async (t) => {
    const typed = head(2, '').replace('text/json', 'Text/JSON; charset=utf-8');
    assert.equal(answered(await poll(t, says(typed, '{}'))).contentType, 'Text/JSON; charset=utf-8');
    const untyped = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}';
    assert.equal(answered(await poll(t, says(untyped))).contentType, '');
  });
});

describe('a poll fails', () => {
  const small = gzipSync(Buffer.alloc(LIMIT * 2));
  const packed = gzipSync('a body that is small whichever way it comes');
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
      'reset when asked',
      (s) => onRequest(s, () => s.resetAndDestroy()),
      'reset',
      /^Get ".*": read: connection reset/,
    ],
    ['closed when asked', (s) => onRequest(s, () => s.destroy()), 'reset', /^Get "http:.*\/_astats": EOF$/],
    ['closed when connected', (s) => s.destroy(), 'reset', /^Get ".*": /],
    ['no answer', () => {}, 'timeout', /^Get ".*": context deadline exceeded .*awaiting headers\)$/, 80],
    ['a stall in the headers', says('HTTP/1.1 200 OK\r\nX-'), 'timeout', /awaiting headers\)$/, 80],
    ['a stall in the body', says(head(100), 'half'), 'timeout', /^reading body: .*while reading body\)$/, 80],
    ['an end in the body', saysAndEnds(head(100), 'half'), 'reset', /^reading body: unexpected EOF$/],
    [
      'a reset in the body',
      (s) => onRequest(s, () => s.write(head(100), () => s.resetAndDestroy())),
      'reset',
      /: read: connection reset by peer$/,
    ],
    [
      'a length that is too large',
      says(head(LIMIT + 1), 'a'),
      'too_large',
      /larger than max_body_bytes \(100000\)$/,
    ],
    [
      'a body without an end',
      pour('HTTP/1.1 200 OK\r\n\r\n', ' '.repeat(65_536)),
      'too_large',
      /^reading body: .*max_body_bytes/,
    ],
    [
      'a small gzip bomb',
      says(head(small.length, gzip), small),
      'too_large',
      /^reading body: the unpacked body is larger/,
    ],
    [
      'a large gzip bomb',
      says(head(large.length, gzip), large),
      'too_large',
      /^reading body: the unpacked body is larger/,
    ],
    ['gzip that is none', says(head(5, gzip), 'plain'), 'encoding', /^reading body: .*header/],
    [
      'gzip cut off',
      says(head(packed.length - 20, gzip), packed.subarray(0, -20)),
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
      'a status of 503 and an end',
      saysAndEnds(head(9, '', '503 No'), 'oops'),
      'status',
      /^bad HTTP status: 503$/,
    ],
    [
      'a status of 503 and no end',
      pour('HTTP/1.1 503 No\r\n\r\n', ' '.repeat(65_536)),
      'status',
      /^bad HTTP status: 503$/,
    ],
    [
      'an upgrade that nobody asked for',
      says('HTTP/1.1 101 Switching\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n'),
      'reset',
      /^Get /,
    ],
  ];
  for (const [name, onSocket, failureClass, text, timeoutMs = 60_000] of rows) {
    it(`by ${name}`, async (t) => {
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

  it('by a redirect, which is not followed', async (t) => {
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
    // TLS that never begins: the request has not been sent by then.
    const server = await tcpServer(t, () => {});
    const connection = connectTo(t, `https://127.0.0.1:${server.port}/`, { timeoutMs: 100 });
    assert.equal(failed(await fetchOver(connection)).class, 'timeout');
    await until('the socket is closed', () => server.open() === 0);
  });

  for (const [name, onSocket] of [
    ['a stall in the body', says(head(100), 'half')],
    ['a body without an end', pour('HTTP/1.1 200 OK\r\n\r\n', ' '.repeat(65_536))],
  ] as const) {
    it(`and closes the socket after ${name}`, async (t) => {
      const server = await tcpServer(t, onSocket);
      const url = `http://127.0.0.1:${server.port}/`;
      failed(await fetchOver(connectTo(t, url, { timeoutMs: 100 })));
      await until('the socket is closed', () => server.open() === 0);
    });
  }
});

describe('a deadline that this process notices late', () => {
  /** A poll of a cache that answers when the test says so. */
  async function slowPoll(t: TestContext) {
    const timers = new ManualTimers();
    const asked: Socket[] = [];
    const outcomes: FetchOutcome[] = [];
    const { port } = await tcpServer(t, (socket) => onRequest(socket, () => asked.push(socket)));
    connectTo(t, `http://127.0.0.1:${port}/`, { timeoutMs: 500, timers }).fetch((outcome) =>
      outcomes.push(outcome),
    );
    await until('the request', () => asked.length === 1);
    return { timers, outcomes, answer: () => asked[0]?.write(`${head(2)}ok`) };
  }

  it('fails no poll whose answer is waiting to be read', async (t) => {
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

  it('gives a cache the time that was lost', async (t) => {
    const { timers, outcomes, answer } = await slowPoll(t);
    timers.holdUp(800);
    timers.pass(299);
    answer();
    await until('the answer', () => outcomes.length === 1);
    assert.equal(answered(outcomes[0] ?? assert.fail()).body, 'ok');
  });

  it('gives no more than the timeout once more, even if this process is held up again', async (t) => {
    for (const [stalledMs, thenMs] of [
      [800, 300],
      [60_000, 500],
    ] as const) {
      const { timers, outcomes } = await slowPoll(t);
      timers.holdUp(stalledMs);
      timers.pass(thenMs - 1);
      assert.deepEqual(outcomes, []);
      timers.holdUp(400);
      assert.equal(failed(outcomes[0] ?? assert.fail()).class, 'timeout');
    }
  });
});
