import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { describe, it } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { until } from '../../../common/testing/waiting.ts';
import { askRaw } from '../../testing/asking.ts';
import { serveApp } from '../testing/served-app.ts';
import { json, type Reply } from './reply.ts';

describe('a data route', () => {
  it('counts its responses, separately for monitors and health clients', async (t) => {
    const { state, get } = await serveApp(t);
    await get('/publish/CrStates');
    await get('/publish/CrStates/?raw');
    await get('/publish/CrStates', { headers: { 'User-Agent': 'Go-http-client/1.1' } });
    state.closed = 'not all caches are known';
    await get('/publish/CrStates');
    await get('/api/open');
    assert.deepEqual(
      Object.fromEntries([...state.answers.routes].map(([path, codes]) => [path, [...codes]])),
      {
        '/publish/CrStates': [
          [200, 1],
          [503, 1],
        ],
        '/publish/CrStates?': [[200, 2]],
        '/api/other': [
          [200, 0],
          [503, 0],
        ],
        '/api/open': [
          [200, 1],
          [503, 0],
        ],
      },
    );
  });

  for (const path of [
    '/publish/CrStates',
    '/publish/CrStates/',
    '/publish/CrStates/anything/else',
    '/publish/CrStates?raw',
  ]) {
    it(`answers ${path}`, async (t) => {
      const { get } = await serveApp(t);
      const { status, headers, text } = await get(path);
      assert.deepEqual([status, text], [200, '{}']);
      assert.equal(headers['content-type'], 'application/json');
      assert.equal(headers['permissions-policy'], 'interest-cohort=()');
      assert.equal(headers['x-powered-by'], undefined);
    });
  }

  it('gets the query and the percent-encoded path segment that follows it', async (t) => {
    const { state, get } = await serveApp(t);
    await get('/publish/CrStates/edge%201/zzz?raw&a=b+c');
    const [request] = state.requests;
    assert.equal(request?.argument, 'edge%201');
    assert.deepEqual(
      [...(request?.query ?? [])],
      [
        ['raw', ['']],
        ['a', ['b c']],
      ],
    );
    await get('/publish/CrStates');
    assert.equal(state.requests[1]?.argument, '');
  });

  for (const method of ['POST', 'PUT', 'DELETE', 'OPTIONS', 'PATCH']) {
    it(`answers ${method} like GET`, async (t) => {
      const { get } = await serveApp(t);
      const { status, text } = await get('/publish/CrStates', { method });
      assert.deepEqual([status, text], [200, '{}']);
    });
  }

  it('is found if a proxy sends the whole URL', async (t) => {
    const { state, port } = await serveApp(t);
    const url = 'http://tm.test/publish/CrStates/edge-1?raw';
    const answer = await askRaw(port, `GET ${url} HTTP/1.1\r\nHost: tm.test\r\nConnection: close\r\n\r\n`);
    assert.match(answer, /^HTTP\/1\.1 200 /);
    assert.equal(state.requests[0]?.argument, 'edge-1');
    assert.ok(state.requests[0]?.query.has('raw'));
  });

  it('answers HEAD without a body', async (t) => {
    const { get } = await serveApp(t);
    const { status, text, headers } = await get('/publish/CrStates', { method: 'HEAD' });
    assert.deepEqual([status, text, headers['content-length']], [200, '', '2']);
  });

  it('that throws answers 500, and the error is reported', async (t) => {
    const { state, get } = await serveApp(t, () => {
      throw new Error('no snapshot');
    });
    const { status, text, headers } = await get('/publish/CrStates?x');
    assert.deepEqual([status, text], [500, 'Internal Server Error']);
    assert.equal(headers['content-type'], 'text/plain; charset=utf-8');
    assert.deepEqual(state.errors, ['Request Error: /publish/CrStates?x: no snapshot']);
    assert.equal((await get('/api/other')).status, 200);
  });

  it('that fails while it is sent closes the connection and is logged, unless the client left', async (t) => {
    function* broken() {
      yield '{"a":';
      throw new Error('no statistics');
    }
    function* endless() {
      for (;;) yield 'x'.repeat(10_000);
    }
    let pieces: Iterable<string> = broken();
    const { state, get, port } = await serveApp(t, () => json({ pieces }));
    await assert.rejects(get('/publish/CrStates'));
    assert.deepEqual(state.errors, ['Request Error: /publish/CrStates: no statistics']);
    pieces = endless();
    const socket = connect({ host: '127.0.0.1', port });
    socket.write('GET /publish/CrStates HTTP/1.1\r\nHost: a\r\n\r\n');
    socket.once('data', () => socket.destroy());
    await until('both requests are logged as ended', () => state.records.length === 2);
    assert.equal(state.errors.length, 1);
  });

  it('is compressed if the client accepts that', async (t) => {
    const { get } = await serveApp(t, () => json('{"a":"b"}'));
    const { body } = await get('/publish/CrStates', { headers: { 'Accept-Encoding': 'gzip' } });
    assert.equal(gunzipSync(body).toString(), '{"a":"b"}');
  });

  it('is aborted when its client reads too slowly', async (t) => {
    const { state, port } = await serveApp(t, () => json(Buffer.alloc(50_000_000)));
    state.writeTimeoutMs = 100;
    const socket = connect({ host: '127.0.0.1', port });
    t.after(() => socket.destroy());
    socket.on('error', () => {});
    socket.write('GET /publish/CrStates HTTP/1.1\r\nHost: a\r\n\r\n');
    await until('the request is logged as ended', () => state.records.length === 1);
  });

  it('is never aborted with a write timeout of 0', async (t) => {
    const { state, get } = await serveApp(t, () => json('x'.repeat(1_000_000)));
    state.writeTimeoutMs = 0;
    assert.equal((await get('/publish/CrStates')).text.length, 1_000_000);
  });
});

describe('while the gate is closed', () => {
  it('data routes answer 503 in the form of the Go monitor', async (t) => {
    const { state, get } = await serveApp(t);
    state.closed = 'service still starting, some caches unpolled: edge-1';
    const { status, text, headers } = await get('/publish/CrStates?raw');
    assert.deepEqual([status, text], [503, 'Service Unavailable']);
    assert.equal(headers['content-type'], 'text/plain; charset=utf-8');
    assert.equal(headers['permissions-policy'], undefined);
    assert.deepEqual(state.errors, [
      'Request Error: /publish/CrStates?raw: service still starting, some caches unpolled: edge-1',
    ]);
    assert.equal(state.requests.length, 0);
  });

  it('data routes close the connection, so that a router reaches another monitor', async (t) => {
    const refused: Reply = { status: 503, contentType: 'text/plain', body: 'no quorum' };
    const { state, get } = await serveApp(t, () => (state.closed === null ? refused : json('{}')));
    const connection = async (path: string): Promise<string | undefined> =>
      (await get(path, { headers: { Connection: 'keep-alive' } })).headers.connection;
    assert.deepEqual(
      [await connection('/publish/CrStates'), await connection('/api/other')],
      ['close', 'keep-alive'],
    );
    state.closed = 'starting';
    assert.deepEqual(
      [await connection('/api/other'), await connection('/api/open')],
      ['close', 'keep-alive'],
    );
  });

  it('the refusal is logged once a second per route, not for each request', async (t) => {
    const { state, get } = await serveApp(t);
    state.closed = 'starting';
    const clock = t.mock.method(performance, 'now', () => 5000);
    for (const path of ['/publish/CrStates', '/publish/CrStates', '/api/other']) await get(path);
    assert.equal(state.errors.length, 2);
    clock.mock.mockImplementation(() => 6000);
    await get('/publish/CrStates');
    assert.equal(state.errors.length, 3);
  });

  it('data routes answer as soon as it opens', async (t) => {
    const { state, get } = await serveApp(t);
    state.closed = 'starting';
    await get('/publish/CrStates');
    state.closed = null;
    assert.equal((await get('/publish/CrStates')).status, 200);
  });

  it('ungated routes answer', async (t) => {
    const { state, get } = await serveApp(t);
    state.closed = 'starting';
    assert.equal((await get('/api/open')).text, '3');
    assert.deepEqual(state.errors, []);
  });

  it('streams begin, and no write timeout ends them', async (t) => {
    const { state, get } = await serveApp(t);
    state.closed = 'starting';
    state.writeTimeoutMs = 50;
    assert.equal((await get('/api/stream')).text, 'begun');
  });

  it('pages, health and unknown paths answer as usual', async (t) => {
    const { state, get } = await serveApp(t);
    state.closed = 'starting';
    assert.equal((await get('/')).status, 200);
    assert.equal((await get('/healthz')).status, 200);
    assert.equal((await get('/nothing')).status, 404);
  });
});

describe('health', () => {
  it('is ok while the process answers; readiness is separate', async (t) => {
    const { state, get } = await serveApp(t);
    const probe = async (path: string) => {
      const { status, text } = await get(path);
      return [status, text];
    };
    assert.deepEqual(await probe('/healthz'), [200, 'ok']);
    assert.deepEqual(await probe('/readyz'), [200, 'ready']);
    state.notReady = 'the reason';
    assert.deepEqual(await probe('/readyz'), [503, 'not ready: the reason']);
    assert.deepEqual(await probe('/healthz'), [200, 'ok']);
  });

  it('metrics are served, compressed on request, whether the gate is open or not', async (t) => {
    const { state, get } = await serveApp(t);
    state.closed = 'still starting';
    const { status, text } = await get('/metrics');
    assert.deepEqual([status, text], [200, 'tm_ready 1\n']);
    const { body } = await get('/metrics', { headers: { 'Accept-Encoding': 'gzip' } });
    assert.equal(gunzipSync(body).toString(), 'tm_ready 1\n');
  });

  it('metrics that cannot be collected are a 500 and an error', async (t) => {
    const { state, get } = await serveApp(t);
    state.metrics = () => {
      throw new Error('no values');
    };
    assert.equal((await get('/metrics')).status, 500);
    assert.deepEqual(state.errors, ['Request Error: /metrics: no values']);
  });
});

describe('other paths', () => {
  for (const path of [
    '/nothing',
    '/index.html',
    '/publish',
    '/publish/CrStatesX',
    '/publish/crstates',
    '/PUBLISH/CrStates',
    '/%zz',
  ]) {
    it(`${path} is 404 in Go's form`, async (t) => {
      const { get } = await serveApp(t);
      const { status, text, headers } = await get(path);
      assert.deepEqual([status, text], [404, '404 page not found\n']);
      assert.equal(headers['content-type'], 'text/plain; charset=utf-8');
      assert.equal(headers['x-content-type-options'], 'nosniff');
    });
  }

  const unclean: readonly [path: string, location: string][] = [
    ['//publish/CrStates', '/publish/CrStates'],
    ['//evil.test/x', '/evil.test/x'],
    ['/publish//CrStates?raw&x=1', '/publish/CrStates?raw&x=1'],
    ['/publish/../api/other', '/api/other'],
    ['/./', '/'],
  ];
  for (const [path, location] of unclean) {
    it(`${path} is redirected to ${location}`, async (t) => {
      const { get } = await serveApp(t);
      const { status, headers } = await get(path);
      assert.deepEqual([status, headers['location']], [301, location]);
    });
  }

  it('a plain page has its content type, no ETag and no compression', async (t) => {
    const { get } = await serveApp(t);
    const { status, text, headers } = await get('/', { headers: { 'Accept-Encoding': 'gzip' } });
    assert.deepEqual([status, text], [200, '<html></html>']);
    assert.equal(headers['content-type'], 'text/html; charset=utf-8');
    assert.equal(headers['permissions-policy'], 'interest-cohort=()');
    assert.equal(headers['etag'], undefined);
    assert.equal(headers['content-encoding'], undefined);
  });

  it('bytes that are not HTTP end the connection and nothing else', async (t) => {
    const { port, get } = await serveApp(t);
    assert.match(await askRaw(port, '\x16\x03\x01\x00\r\n\r\n'), /^HTTP\/1\.1 400 /);
    assert.equal((await get('/publish/CrStates')).status, 200);
  });
});

describe('access records', () => {
  it('are written when a request to a data route has ended', async (t) => {
    const { state, get } = await serveApp(t, () => {
      const endMs = performance.now() + 60;
      while (performance.now() < endMs);
      return json('{"a":1}');
    });
    const before = Date.now();
    const startMs = performance.now();
    await get('/publish/CrStates/edge%201?raw=%20', { headers: { 'User-Agent': 'router' } });
    await until('it is logged', () => state.records.length === 1);
    const [record] = state.records;
    assert.ok(record);
    const { timeMs, durationMs, remotePort, ...rest } = record;
    assert.deepEqual(rest, {
      remoteAddress: '127.0.0.1',
      method: 'GET',
      path: '/publish/CrStates/edge 1',
      query: 'raw=%20',
      status: 200,
      bytes: 7,
      userAgent: 'router',
    });
    assert.ok(timeMs >= before && timeMs <= Date.now());
    assert.ok(durationMs >= 50 && durationMs <= performance.now() - startMs, `${durationMs}, not in ms`);
    assert.ok((remotePort ?? 0) > 0);
  });

  it('include refusals, and count the bytes that were sent', async (t) => {
    const { state, get } = await serveApp(t);
    state.closed = 'starting';
    await get('/publish/CrStates');
    await until('it is logged', () => state.records.length === 1);
    const [{ status, bytes } = { status: 0, bytes: 0 }] = state.records;
    assert.deepEqual([status, bytes], [503, 'Service Unavailable'.length]);
  });

  it('do not include pages, health, redirects and unknown paths', async (t) => {
    const { state, get } = await serveApp(t);
    for (const path of ['/', '/healthz', '//', '/nothing', '/publish/CrStates']) await get(path);
    await until('one is logged', () => state.records.length > 0);
    assert.equal(state.records.length, 1);
  });

  it('are not written while the access log is off', async (t) => {
    const { state, get } = await serveApp(t);
    state.logging = false;
    await get('/publish/CrStates');
    assert.equal(state.records.length, 0);
  });
});
