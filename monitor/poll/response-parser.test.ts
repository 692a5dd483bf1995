import assert from 'node:assert/strict';
import { type IncomingMessage, request } from 'node:http';
import { Duplex } from 'node:stream';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { randomRuns } from '../../common/testing/full-run.ts';
import { ResponseParser } from './response-parser.ts';

const RUNS = randomRuns(1500, 100_000).numRuns;

/** Parses a response with our parser. Returns null if it is rejected or incomplete. */
function ours(text: string, cuts: number[] = []) {
  const bytes = Buffer.from(text, 'latin1');
  const seen = { status: 0, contentType: '', body: '' };
  const parser = new ResponseParser({
    onHead: ({ status, contentType }) => Object.assign(seen, { status, contentType }),
    onBody: (piece, start, end) => {
      seen.body += piece.toString('latin1', start, end);
    },
  });
  const ends = [...new Set([...cuts.map((cut) => cut % bytes.length), bytes.length])].sort((a, b) => a - b);
  let start = 0;
  for (const end of ends) {
    // Unrelated bytes follow the piece, as in the shared read buffer.
    const piece = Buffer.concat([bytes.subarray(start, end), Buffer.from('\n:\r\n')]);
    try {
      const used = parser.feed(piece, end - start);
      if (used >= 0) return { ...seen, size: start + used };
    } catch (error) {
      assert.equal((error as Error).name, 'ResponseError');
      return null;
    }
    piece.fill(0);
    start = end;
  }
  return parser.endsAtClose ? { ...seen, size: bytes.length } : null;
}

/** Parses a response with llhttp, the strict parser of Node.js. */
function strict(text: string) {
  return new Promise((resolve) => {
    const socket = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() });
    let response: IncomingMessage | null = null;
    let body = '';
    const end = () => {
      if (!response?.complete) return resolve(null);
      body += response.read() ?? '';
      const contentType = response.headers['content-type'] ?? '';
      resolve({ status: response.statusCode, contentType, body, size: text.length });
    };
    request({ createConnection: () => socket })
      .on('socket', () => {
        socket.push(Buffer.from(text, 'latin1'));
        socket.push(null);
      })
      .on('response', (answer) => {
        response = answer.setEncoding('latin1').on('error', () => {});
        answer.on('data', (piece) => {
          body += piece;
        });
      })
      .on('error', end)
      .on('close', () => setImmediate(end))
      .end();
  });
}

const chunk = (text: string) => `${text.length.toString(16)}\r\n${text}\r\n`;

const valid = fc
  .record({
    interim: fc.constantFrom('', 'HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n', 'HTTP/1.1 100 Go\r\n\r\n'),
    version: fc.constantFrom('1.1', '1.0'),
    status: fc.constantFrom('200 OK', '200 ', '200', '404 Not Found', '302 Found', '299 é'),
    headers: fc.shuffledSubarray([
      'Content-Type: text/json',
      'content-TYPE:\ttext/csv; charset=x  ',
      'Connection: close',
      'Connection: keep-alive',
      'X-Empty:',
      'Server: ATS/9.2 é',
    ]),
    framing: fc.constantFrom('length', 'chunks', 'trailers', 'close'),
    parts: fc.array(fc.string({ minLength: 1, unit: fc.constantFrom('a', '\r', '\n', '0', 'é') }), {
      maxLength: 4,
    }),
  })
  .map(({ interim, version, status, headers, framing, parts }) => {
    const head = `${interim}HTTP/${version} ${status}\r\n${headers.map((line) => `${line}\r\n`).join('')}`;
    const body = parts.join('');
    if (framing === 'close') return `${head}\r\n${body}`;
    if (framing === 'length') return `${head}Content-Length: ${body.length}\r\n\r\n${body}`;
    const last = framing === 'trailers' ? '0;a=b\r\nX-Sum: 1\r\n' : '0\r\n';
    return `${head}Transfer-Encoding: chunked\r\n\r\n${parts.map(chunk).join('')}${last}\r\n`;
  });

const edit = fc.tuple(
  fc.nat(),
  fc.nat(2),
  fc.constantFrom(
    ...['', '\r', '\n', '\r\n', ' ', '\t', ':', '\0', '\x7f', '1', 'f', '-', ';', ',', '"', 'é'],
    ...['Content-Length: 1\r\n', 'Transfer-Encoding: chunked\r\n'],
  ),
);

const damaged = fc.tuple(valid, fc.array(edit, { minLength: 1, maxLength: 3 })).map(([text, edits]) =>
  edits.reduce((now, [place, removed, added]) => {
    const at = place % now.length;
    return now.slice(0, at) + added + now.slice(at + removed);
  }, text),
);

const cuts = fc.array(fc.nat(), { maxLength: 40 });

describe('the parser of responses', () => {
  it('reads valid responses like the parser of Node.js, however they are split', async () => {
    const property = fc.asyncProperty(valid, cuts, async (text, at) => {
      assert.deepEqual(ours(text, at), (await strict(text)) ?? assert.fail('not valid'));
    });
    await fc.assert(property, { numRuns: RUNS / 5 });
  });

  it('reads a damaged response like the parser of Node.js, if that accepts it', async () => {
    let accepted = 0;
    const property = fc.asyncProperty(damaged, cuts, async (text, at) => {
      const read = ours(text);
      assert.deepEqual(ours(text, at), read);
      // llhttp differs from Go on a tab after `chunked`, and on a list of encodings in HTTP/1.0.
      if (read === null || /chunked *\t|Encoding:[^\r]*,/.test(text)) return;
      // A repeated header is such a list too.
      if (/^HTTP\/1\.0.*Transfer-Encoding:.*Transfer-Encoding:/ms.test(text)) return;
      const expected = await strict(text.slice(0, read.size));
      if (expected === null) return;
      accepted++;
      assert.deepEqual(read, expected);
    });
    await fc.assert(property, { numRuns: RUNS });
    assert.ok(accepted > RUNS / 10 && accepted < RUNS * 0.9, `${accepted}`);
  });

  const OK = 'HTTP/1.1 200 OK\r\n';
  const CHUNKED = `${OK}Transfer-Encoding: chunked\r\n\r\n`;
  const TYPE = 'Content-Type: text/json\r\n';
  const BODY = 'Content-Length: 2\r\n\r\nok';
  for (const [name, text] of [
    [
      'chunk extensions of any form',
      `${OK}${TYPE}Transfer-Encoding: chunked\r\n\r\n1; a=b\r\no\r\n1;a="x\\"y";\r\nk\r\n0\r\n\r\n`,
    ],
    ['padded chunk sizes', `${OK}${TYPE}Transfer-Encoding: chunked\r\n\r\n0002 \t\r\nok\r\n0 \r\n\r\n`],
    ['a padded status line', `HTTP/1.1  200  OK\r\n${TYPE}${BODY}`],
    ['a folded header that polls ignore', `${OK}${TYPE}X-A: b\r\n c\r\n\tContent-Length: 9\r\n${BODY}`],
    [
      'folded headers that polls use',
      `${OK}Content-Type:\r\n text/json\r\nContent-Length:\r\n\t2 \r\n\r\nok`,
    ],
    ['bare line feeds', `${OK}${TYPE}${BODY}`.replaceAll('\r', '')],
    ['a space in the name of a header', `${OK}${TYPE}Content-Length : 9\r\n${BODY}`],
    ['the same length twice', `${OK}${TYPE}Content-Length: 2\r\n${BODY}`],
    [
      'a length beside chunks',
      `${OK}${TYPE}Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n${chunk('ok')}0\r\nContent-Length: 2\r\n\r\n`,
    ],
  ] as const) {
    it(`accepts ${name}, as Go does`, () => {
      const expected = { status: 200, contentType: 'text/json', body: 'ok', size: text.length };
      assert.deepEqual(ours(text), expected);
      for (let cut = 1; cut < text.length; cut++)
        assert.deepEqual(ours(text, [cut]), expected, `cut at ${cut}`);
    });
  }

  it('refuses a response whose length is ambiguous', () => {
    for (const header of ['Content-Length: 1', 'Content-Length: 2\r\n 2', 'Transfer-Encoding: gzip'])
      assert.equal(ours(`${OK}${header}\r\n${BODY}`), null, header);
  });

  for (const [name, begin, repeated, maxBytes] of [
    ['headers', OK, 'a:\r\n', 16_400],
    ['one header', `${OK}a:`, 'x', 16_400],
    ['folded lines', `${OK}Date: a\r\n`, ' b\r\n', 16_400],
    ['empty lines', '', '\r\n', 16_400],
    ['interim responses', '', 'HTTP/1.1 103 Hints\r\n\r\n', 16_500],
    ['trailers', `${CHUNKED}0\r\n`, 'a:\r\n', 16_500],
    ['a chunk extension', `${CHUNKED}1;`, 'x', 16_500],
    ['chunks of one byte', CHUNKED, chunk('x'), 350_000],
  ] as const) {
    it(`cuts off endless ${name}`, () => {
      const parser = new ResponseParser({ onHead() {}, onBody() {} });
      const more = Buffer.from(repeated);
      parser.feed(Buffer.from(begin), begin.length);
      assert.throws(
        () => {
          for (let fed = 0; fed < maxBytes; fed += more.length) parser.feed(more, more.length);
        },
        { name: 'ResponseError' },
      );
    });
  }

  it('accepts a large body with one chunk per line', () => {
    const line = 'proxy.process.http.total_client_connections,1\n';
    assert.equal(ours(`${CHUNKED}${chunk(line).repeat(100_000)}0\r\n\r\n`)?.body, line.repeat(100_000));
  });
});
