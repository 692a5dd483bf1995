import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { resolveNameTo } from '../testing/slow-server.ts';
import { until } from '../testing/waiting.ts';
import { TrafficOpsError } from './errors.ts';
import { connectionRisk, TrafficOpsSession } from './session.ts';
import { FakeTrafficOps } from './testing/fake-traffic-ops.ts';
import { CDN } from './testing/fixtures.ts';

const SNAPSHOT = `cdns/${CDN}/snapshot`;
const never = new AbortController().signal;

async function setUp(
  t: TestContext,
  changes: {
    versions?: [string, ...string[]];
    url?: string;
    host?: string;
    timeoutMs?: number;
    urlPassword?: string;
  } = {},
) {
  const trafficOps = new FakeTrafficOps();
  await trafficOps.open();
  const time = { now: 1_000_000 };
  const host = changes.host ?? '127.0.0.1';
  const place = changes.urlPassword === undefined ? host : `me:${changes.urlPassword}@${host}`;
  const session = new TrafficOpsSession({
    connection: {
      url: changes.url ?? `${trafficOps.url.replace('127.0.0.1', place)}/`,
      username: 'tm',
      password: 'secret',
      insecure: false,
    },
    versions: changes.versions ?? ['4.1', '4.0'],
    userAgent: 'test/1',
    // Long enough for a busy machine; tests that wait for it set a shorter one.
    timeoutMs: changes.timeoutMs ?? 10_000,
    now: () => time.now,
  });
  t.after(async () => {
    session.close();
    await trafficOps.close();
  });
  return { trafficOps, session, time };
}

/** Returns the error with which `action` fails. */
async function failure(action: Promise<unknown>): Promise<TrafficOpsError> {
  try {
    await action;
  } catch (error) {
    assert.ok(error instanceof TrafficOpsError, String(error));
    assert.doesNotMatch(error.message, /secret/);
    return error;
  }
  throw new Error('did not fail');
}

test('a host that ends in a dot gets its cookies back', async (t) => {
  const { trafficOps, session } = await setUp(t, { host: 'ops.test.' });
  resolveNameTo(t, 'ops.test.', '127.0.0.1');
  await session.login(never);
  await session.get(SNAPSHOT, never);
  assert.equal(trafficOps.requests.at(-1)?.headers.cookie, 'mojolicious=session-1');
});

test('a request carries cookie and user agent, and its answer comes byte for byte', async (t) => {
  const { trafficOps, session } = await setUp(t);
  await session.login(never);
  const { document, remoteAddress } = await session.get(SNAPSHOT, never);
  assert.equal(document.decompress().toString(), trafficOps.snapshot);
  assert.equal(remoteAddress, trafficOps.address);
  const [login, get] = trafficOps.requests;
  assert.equal(login?.headers['content-type'], 'application/json');
  assert.equal(get?.headers['user-agent'], 'test/1');
  assert.equal(get?.headers.cookie, 'mojolicious=session-1');
  assert.equal(get?.headers['accept-encoding'], 'gzip');
  assert.equal(get?.headers.accept, undefined);
});

test('the address of Traffic Ops is known, even if it closes the connection', async (t) => {
  const { trafficOps, session } = await setUp(t);
  trafficOps.keepAlive = false;
  trafficOps.gzip = true;
  await session.login(never);
  assert.equal((await session.get(SNAPSHOT, never)).remoteAddress, trafficOps.address);
});

test('an expired cookie causes a new login and a retry', async (t) => {
  const { trafficOps, session } = await setUp(t);
  await session.login(never);
  trafficOps.expireSessions();
  await session.get(SNAPSHOT, never);
  assert.deepEqual(trafficOps.lines.slice(1), [
    `GET /api/4.1/${SNAPSHOT}`,
    'POST /api/4.1/user/login',
    `GET /api/4.1/${SNAPSHOT}`,
  ]);
});

test('a missing permission is named, and causes no login', async (t) => {
  const { trafficOps, session } = await setUp(t);
  await session.login(never);
  const text = 'missing required Permissions: CDN-SNAPSHOT:READ';
  trafficOps.faults = {
    snapshot: { status: 403, body: JSON.stringify({ alerts: [{ level: 'error', text }] }) },
  };
  const error = await failure(session.get(SNAPSHOT, never));
  assert.equal(
    error.message,
    `GET ${trafficOps.url}/api/4.1/${SNAPSHOT}: status 403 (the user lacks a permission: add it to the role of this user in Traffic Ops): ${text}`,
  );
  assert.equal(error.kind, 'status');
  assert.deepEqual(trafficOps.lines, ['POST /api/4.1/user/login', `GET /api/4.1/${SNAPSHOT}`]);
});

test('a request that is refused in spite of a new login is sent twice', async (t) => {
  const { trafficOps, session } = await setUp(t);
  trafficOps.faults = { snapshot: { status: 401 } };
  assert.equal((await failure(session.get(SNAPSHOT, never))).status, 401);
  assert.deepEqual(trafficOps.lines, [
    `GET /api/4.1/${SNAPSHOT}`,
    'POST /api/4.1/user/login',
    `GET /api/4.1/${SNAPSHOT}`,
  ]);
});

test('a retired session is used until it expires, without another login', async (t) => {
  const { trafficOps, session } = await setUp(t);
  await session.login(never);
  session.retire();
  await session.get(SNAPSHOT, never);
  trafficOps.expireSessions();
  assert.equal((await failure(session.get(SNAPSHOT, never))).status, 401);
  assert.equal(trafficOps.lines.filter((line) => line.startsWith('POST')).length, 1);
});

test('a refused login has the message of Traffic Ops', async (t) => {
  const { trafficOps, session } = await setUp(t);
  trafficOps.password = 'other';
  const error = await failure(session.login(never));
  assert.equal(error.kind, 'login');
  assert.equal(
    error.message,
    `POST ${trafficOps.url}/api/4.1/user/login: status 401: Invalid username or password.`,
  );
});

test('secrets that a server echoes are masked, even if the message is truncated', async (t) => {
  const { trafficOps, session } = await setUp(t, { urlPassword: 'p%2Fw-of-the-url' });
  for (let length = 180; length <= 205; length++) {
    const before = 'x'.repeat(length);
    trafficOps.faults = { snapshot: { status: 502, body: `${before}{"u":"tm","p":"secret"}` } };
    assert.doesNotMatch(
      (await failure(session.get(SNAPSHOT, never))).message,
      /x[^x]*"(?:s|se|sec|secr|secre)…?"?$/,
    );
  }
  const basic = Buffer.from('me:p/w-of-the-url').toString('base64');
  const body = `Bad gateway, sent: Basic ${basic}, p%2Fw-of-the-url`;
  trafficOps.faults = { snapshot: { status: 502, body } };
  assert.match(
    (await failure(session.get(SNAPSHOT, never))).message,
    /502: "Bad gateway, sent: Basic .*\*{5}, \*{5}"$/,
  );
});

test('a login response is not quoted, because it may contain a session key or the password', async (t) => {
  const { trafficOps, session } = await setUp(t);
  trafficOps.faults = { login: { status: 200, body: '{"token":"abc"}' } };
  assert.match(
    (await failure(session.login(never))).message,
    /status 200 \(no "Successfully logged in\."\)$/,
  );
  trafficOps.faults = { login: { status: 502, body: 'Request was {"p":"s&eacute;cret"}' } };
  assert.match((await failure(session.login(never))).message, /status 502$/);
});

test('a success status without the success alert is a failed login', async (t) => {
  const { trafficOps, session } = await setUp(t);
  trafficOps.faults = { login: { status: 200, body: '{"alerts":[{"level":"warning","text":"Hm."}]}' } };
  assert.match(
    (await failure(session.login(never))).message,
    /status 200 \(no "Successfully logged in\."\): Hm\.$/,
  );
});

test('501 steps down a minor version; the highest is tried again after a minute', async (t) => {
  const { trafficOps, session, time } = await setUp(t);
  trafficOps.versions = ['4.0'];
  await session.login(never);
  await session.get(SNAPSHOT, never);
  time.now += 59_000;
  await session.get(SNAPSHOT, never);
  time.now += 1_000;
  await session.get(SNAPSHOT, never);
  assert.deepEqual(
    trafficOps.lines.map((line) => line.slice(0, 14)),
    [
      'POST /api/4.1/',
      'POST /api/4.0/',
      'GET /api/4.0/c',
      'GET /api/4.0/c',
      'GET /api/4.1/c',
      'GET /api/4.0/c',
    ],
  );
});

test('it is an error if the lowest version does not exist either', async (t) => {
  const { trafficOps, session } = await setUp(t, { versions: ['5.0'] });
  trafficOps.versions = [];
  const error = await failure(session.login(never));
  assert.equal(error.status, 501);
  assert.match(error.message, /status 501.*Requested API version is not supported/);
});

test('an unchanged document is fetched conditionally, and stays the same object', async (t) => {
  const { trafficOps, session } = await setUp(t);
  trafficOps.etags = true;
  await session.login(never);
  const first = await session.get(SNAPSHOT, never);
  const second = await session.get(SNAPSHOT, never);
  assert.equal(second.document, first.document);
  assert.deepEqual(
    trafficOps.requests.map(({ status }) => status),
    [200, 200, 304],
  );
  trafficOps.snapshot = `${trafficOps.snapshot} `;
  await session.get(SNAPSHOT, never);
  assert.deepEqual(trafficOps.requests.at(-1)?.status, 200);
});

test('missing headers and an endless body fail at the deadline', async (t) => {
  const { trafficOps, session } = await setUp(t, { timeoutMs: 150 });
  for (const fault of ['hang', 'stall'] as const) {
    trafficOps.faults = { snapshot: fault };
    const error = await failure(session.get(SNAPSHOT, never));
    assert.equal(error.kind, 'network');
    assert.match(error.message, /^GET http.*snapshot: no complete answer within 150 ms$/);
  }
});

test('an aborted request does not wait for an answer', async (t) => {
  const { trafficOps, session } = await setUp(t);
  trafficOps.faults = { snapshot: 'hang' };
  const stop = new AbortController();
  const failed = failure(session.get(SNAPSHOT, stop.signal));
  await until('the request', () => trafficOps.lines.length === 1);
  stop.abort();
  assert.equal((await failed).kind, 'aborted');
  assert.equal((await failure(session.get(SNAPSHOT, stop.signal))).kind, 'aborted');
});

test('no server, a reset, an error status, garbage: each has its own message', async (t) => {
  const { trafficOps, session } = await setUp(t);
  trafficOps.faults = { snapshot: 'reset' };
  assert.match(
    (await failure(session.get(SNAPSHOT, never))).message,
    /snapshot: (socket hang up|read ECONNRESET)/,
  );
  trafficOps.faults = { snapshot: { status: 200, body: '<html>gateway</html>' } };
  const garbage = await failure(session.get(SNAPSHOT, never));
  assert.equal(garbage.kind, 'decode');
  assert.match(
    garbage.message,
    /status 200 \(.*expected a JSON object at byte 0, but there is "<"\): "<html>gateway/,
  );
  trafficOps.faults = { snapshot: { status: 200, body: '{"alerts":[]}' } };
  assert.match((await failure(session.get(SNAPSHOT, never))).message, /it has no "response"/);
  trafficOps.faults = { snapshot: { status: 502, body: '<html>Bad gateway</html>' } };
  assert.match(
    (await failure(session.get(SNAPSHOT, never))).message,
    /status 502: "<html>Bad gateway<\/html>"$/,
  );
  await trafficOps.close();
  assert.match((await failure(session.get(SNAPSHOT, never))).message, /connect ECONNREFUSED 127\.0\.0\.1/);
});

test('an invalid address has its own error, without the password in it', async (t) => {
  for (const url of ['', 'traffic-ops', 'ftp://x', 'http://']) {
    const { session } = await setUp(t, { url });
    assert.equal((await failure(session.login(never))).kind, 'config', url);
  }
  const { session } = await setUp(t, { url: 'http://me:secret@127.0.0.1:1' });
  assert.match((await failure(session.login(never))).message, /POST http:\/\/127\.0\.0\.1:1\/api/);
});

test('a compressed answer is decompressed', async (t) => {
  const { trafficOps, session } = await setUp(t);
  trafficOps.gzip = true;
  await session.login(never);
  assert.equal((await session.get(SNAPSHOT, never)).document.decompress().toString(), trafficOps.snapshot);
});

test('a keep-alive connection that the server has closed causes no failure', async (t) => {
  const { trafficOps, session } = await setUp(t);
  await session.login(never);
  for (let round = 0; round < 5; round++) {
    trafficOps.closeIdle();
    await session.get(SNAPSHOT, never);
  }
});

test('an unencrypted or unverified connection to Traffic Ops gives one warning', () => {
  const cases: [url: string, insecure: boolean, warning: RegExp | null][] = [
    ['https://to.test', false, null],
    [
      'http://me:secret@to.test:8080/x',
      false,
      /^the connection to Traffic Ops at to\.test:8080 is not .* "url"$/,
    ],
    ['HTTP://to.test', true, /not encrypted/],
    ['https://to.test', true, /certificate .* not verified.*"insecure"/],
    ['http://localhost:8080', false, null],
    ['http://127.0.0.1:8080', true, null],
    ['http://[::1]', false, null],
    ['http://127.example.net', false, /not encrypted/],
    ['', true, null],
  ];
  for (const [url, insecure, warning] of cases) {
    const risk = connectionRisk({ url, insecure });
    if (warning === null) assert.equal(risk, null, url);
    else assert.match(risk ?? '', warning);
  }
});
