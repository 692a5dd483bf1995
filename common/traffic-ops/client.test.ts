import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { cdnName } from '../ids.ts';
import { TrafficOpsClient } from './client.ts';
import type { GzippedDocument } from './gzipped-document.ts';
import { FakeTrafficOps } from './testing/fake-traffic-ops.ts';
import { CDN, MONITOR } from './testing/fixtures.ts';

const never = new AbortController().signal;
const cdn = cdnName(CDN);
const asText = (document: GzippedDocument) => document.decompress().toString();

async function setUp(t: TestContext) {
  const trafficOps = new FakeTrafficOps();
  await trafficOps.open();
  const connection = { url: trafficOps.url, username: 'tm', password: 'secret', insecure: false };
  const client = new TrafficOpsClient({ connection, userAgent: 'test/1', timeoutMs: 20_000 });
  t.after(async () => {
    client.close();
    await trafficOps.close();
  });
  return { trafficOps, client };
}

test('a Traffic Ops with API 4.1 only can serve everything, also the snapshot', async (t) => {
  const { trafficOps, client } = await setUp(t);
  trafficOps.versions = ['4.1'];
  await client.login(never);
  assert.deepEqual(await client.findOwnCdn(MONITOR, never), { cdn: CDN, matches: 1 });
  assert.equal((await client.fetchMonitoring(cdn, asText, never)).value, trafficOps.monitoring);
  assert.equal((await client.fetchSnapshot(cdn, asText, never)).value, trafficOps.snapshot);
  assert.deepEqual(trafficOps.lines, [
    'POST /api/5.0/user/login',
    'POST /api/4.1/user/login',
    `GET /api/5.0/servers?hostName=${MONITOR}`,
    `GET /api/4.1/servers?hostName=${MONITOR}`,
    `GET /api/5.0/cdns/${CDN}/configs/monitoring`,
    `GET /api/4.1/cdns/${CDN}/configs/monitoring`,
    `GET /api/5.0/cdns/${CDN}/snapshot`,
    `GET /api/4.1/cdns/${CDN}/snapshot`,
  ]);
});

test('after any error with API 5.0, the client logs in and retries with 4.x', async (t) => {
  const { trafficOps, client } = await setUp(t);
  await client.login(never);
  trafficOps.faults = { '5.0/cdns': { status: 500 } };
  assert.equal((await client.fetchSnapshot(cdn, asText, never)).value, trafficOps.snapshot);
  const decode = (document: GzippedDocument) => {
    if (trafficOps.lines.at(-1)?.includes('/5.0/')) throw new Error('odd document');
    return document.size;
  };
  trafficOps.faults = {};
  assert.equal((await client.fetchSnapshot(cdn, decode, never)).value, trafficOps.snapshot.length);
});

test('a missing permission causes no login with API 4.x', async (t) => {
  const { trafficOps, client } = await setUp(t);
  await client.login(never);
  trafficOps.faults = { snapshot: { status: 403 } };
  for (let poll = 0; poll < 3; poll++)
    await assert.rejects(client.fetchSnapshot(cdn, asText, never), { kind: 'status', status: 403 });
  assert.equal(trafficOps.lines.filter((line) => line.startsWith('POST')).length, 1);
  // Perhaps only a proxy refuses API 5.0.
  trafficOps.faults = { '5.0/cdns': { status: 500 } };
  await client.fetchSnapshot(cdn, asText, never);
  trafficOps.faults = { '5.0/cdns': { status: 403 } };
  assert.equal((await client.fetchSnapshot(cdn, asText, never)).value, trafficOps.snapshot);
});

test('if both fail, the error has both reasons', async (t) => {
  const { trafficOps, client } = await setUp(t);
  await client.login(never);
  trafficOps.faults = { '5.0/cdns': { status: 500 }, '4.1/cdns': { status: 503 } };
  await assert.rejects(client.fetchSnapshot(cdn, asText, never), {
    name: 'TrafficOpsError',
    kind: 'status',
    status: 500,
    message: `with API 5.0: GET ${trafficOps.url}/api/5.0/cdns/${CDN}/snapshot: status 500; with API 4.x: GET ${trafficOps.url}/api/4.1/cdns/${CDN}/snapshot: status 503`,
  });
});

test('if both fail for the same reason, the error has it once', async (t) => {
  const { trafficOps, client } = await setUp(t);
  await client.login(never);
  trafficOps.faults = { cdns: { status: 503 } };
  await assert.rejects(client.fetchSnapshot(cdn, asText, never), {
    message: `GET ${trafficOps.url}/api/5.0/cdns/${CDN}/snapshot: status 503`,
  });
});

test('the error has the reason once, even if one version fails at its login', async (t) => {
  const { trafficOps, client } = await setUp(t);
  await client.login(never);
  trafficOps.faults = { cdns: { status: 503 }, 'user/login': { status: 503 } };
  await assert.rejects(client.fetchSnapshot(cdn, asText, never), {
    message: `GET ${trafficOps.url}/api/5.0/cdns/${CDN}/snapshot: status 503`,
  });
});

test('the name of the CDN is escaped in both paths', async (t) => {
  const { trafficOps, client } = await setUp(t);
  const odd = cdnName('a/b c?d');
  trafficOps.cdn = odd;
  await client.fetchMonitoring(odd, asText, never);
  await client.fetchSnapshot(odd, asText, never);
  assert.ok(trafficOps.lines.includes('GET /api/5.0/cdns/a%2Fb%20c%3Fd/snapshot'));
});

test('the CDN of the monitor comes from the first matching server record', async (t) => {
  const { trafficOps, client } = await setUp(t);
  const find = () => client.findOwnCdn(MONITOR, never);
  trafficOps.servers = [
    { hostName: 'other', cdnID: 1, cdn: 'x' },
    { hostName: MONITOR, cdnID: -1, cdn: 'y' },
    { HOSTNAME: MONITOR, cdnID: 1, cdn: 'first' },
    { hostName: MONITOR, cdnID: 2, cdn: 'second' },
  ];
  assert.deepEqual(await find(), { cdn: 'first', matches: 2 });
  trafficOps.versions = ['4.0'];
  trafficOps.servers = [
    { hostName: MONITOR, cdnName: null, profileNames: ['P'] },
    { hostName: MONITOR, cdnName: 'without profile', profileNames: [] },
    { hostName: MONITOR, cdnName: 'fits', profileNames: ['P'] },
  ];
  assert.deepEqual(await find(), { cdn: 'fits', matches: 1 });
  trafficOps.servers = [];
  await assert.rejects(find(), { kind: 'missing', message: /no server record for the host name "tm-1"/ });
});
