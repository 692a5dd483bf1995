import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { it, type TestContext } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { httpServer } from '../../testing/servers.ts';
import { MonitorClient } from '../links/monitor-client.ts';
import { type PollerDetails, writeDetails } from './details-format.ts';
import { MAX_HOPS, MAX_SHARED, RemoteDetails } from './remote-details.ts';

const NOW_MS = Date.UTC(2026, 4, 7);
const edge = cacheName('edge-1');

/** The details from a monitor whose clock shows `nowMs`. Its last poll was two seconds ago. */
function detailsAt(nowMs: number): PollerDetails {
  const timeMs = nowMs - 2000;
  const health = { lastMs: timeMs, error: null, spanMs: 1, goodDurationMs: 1, goodPolls: 1 };
  return {
    poller: { monitor: 'tm-2', group: 'emea', site: null },
    measured: {
      ...{ loadAverage: 1, kbps: 2, capacityKbps: 3, connections: 4, health, stat: health },
      ...{ limits: [], interfaces: [] },
      familyFailures: { ipv4: null, ipv6: { timeMs, isLonger: false, error: 'no route' } },
    },
    verdicts: [],
    polls: [{ timeMs, isAvailable: true, isAnswered: true, loadAverage: 1, kbpsOut: 2, durationMs: 1 }],
  };
}

const bodyAt = (nowMs: number): string =>
  writeDetails('cdn', edge, { details: detailsAt(nowMs), error: null }, nowMs);
const good: RequestListener = (_request, response) => response.end(bodyAt(NOW_MS));

async function start(t: TestContext, listeners: readonly RequestListener[], timeoutMs = 600_000) {
  const state = { nowMs: 0, requests: 0, paths: [] as { url: string; error?: unknown }[] };
  for (const listener of listeners) {
    const { port } = await httpServer(t, (request, response) => {
      state.requests++;
      listener(request, response);
    });
    state.paths.push({ url: `http://127.0.0.1:${port}` });
  }
  const client = new MonitorClient('test');
  const remote = new RemoteDetails({
    ...{ client, cdn: () => 'cdn', pathsTo: () => state.paths, timeoutMs },
    ...{ now: () => state.nowMs, wallNow: () => NOW_MS },
  });
  t.after(() => client.close());
  return { state, remote };
}

for (const offsetMs of [0, 3_600_000, -3_600_000])
  it(`times keep their age if the poller's clock is off by ${offsetMs} ms`, async (t) => {
    const { remote } = await start(t, [(_request, response) => response.end(bodyAt(NOW_MS + offsetMs))]);
    assert.deepEqual((await remote.fetch(edge)).details, detailsAt(NOW_MS));
  });

it('only the first monitor tries another path, and none waits for a monitor that is known to fail', async (t) => {
  const { state, remote } = await start(t, [(_request, response) => response.writeHead(500).end(), good]);
  assert.equal((await remote.fetch(edge)).error, null);
  assert.equal((await remote.fetch(edge, 2)).error, 'bad HTTP status: 500');
  for (const path of state.paths) path.error = new Error('no route');
  assert.deepEqual([(await remote.fetch(cacheName('edge-2'))).error, state.requests], ['no route', 3]);
});

it('a loop ends', async (t) => {
  const { state, remote } = await start(t, [
    async ({ url = '' }, response) => {
      const result = await remote.fetch(edge, Number(/hops=(\d+)/.exec(url)?.[1]));
      response.end(writeDetails('cdn', edge, result, NOW_MS));
    },
  ]);
  assert.match(`${(await remote.fetch(edge)).error}`, /disagree/);
  assert.equal(state.requests, MAX_HOPS);
});

it('viewers share requests, and cannot cause more than a fixed number per second', async (t) => {
  const { state, remote } = await start(t, [good]);
  await Promise.all([remote.fetch(edge), remote.fetch(edge)]);
  await remote.fetch(edge);
  assert.equal(state.requests, 1);
  for (let index = 0; index < 2 * MAX_SHARED; index++) await remote.fetch(cacheName(`other-${index}`));
  assert.equal(state.requests, MAX_SHARED);
  assert.match(`${(await remote.fetch(cacheName('last'))).error}`, /too many/);
  state.nowMs += 1000;
  await remote.fetch(edge);
  assert.equal(state.requests, MAX_SHARED + 1);
});

it('a response that stalls is given up', async (t) => {
  const { remote } = await start(t, [(_request, response) => response.write('{')], 30);
  assert.equal((await remote.fetch(edge)).error, 'no answer in time');
});

for (const [body, problem] of [
  ['<html>', /does not share them/],
  ['null', /not an object/],
  [bodyAt(NOW_MS).replace('"kbps":2', '"kbps":{}'), /kbps is not a number/],
  [bodyAt(NOW_MS).replace('"cdn":"cdn"', '"cdn":"other"'), /of CDN "other"/],
  [' '.repeat(2 ** 21), /more than 1048576 bytes/],
] as const)
  it(`a response is refused with ${problem}`, async (t) => {
    const { remote } = await start(t, [(_request, response) => response.end(body)]);
    assert.match(`${(await remote.fetch(edge)).error}`, problem);
  });
