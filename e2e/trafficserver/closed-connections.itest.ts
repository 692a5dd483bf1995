import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { describe, type TestContext, test } from 'node:test';
import { reportTime } from '../../common/testing/timings.ts';
import { until } from '../../common/testing/waiting.ts';
import { freePort } from '../../sim/listening.ts';
import { ask } from '../../sim/testing/ask.ts';
import { missingNginx, ReloadableNginx } from './reloadable-nginx.ts';
import { missingParts, TrafficServer } from './traffic-server.ts';
import { type HealthPolls, WatchingMonitor } from './watching-monitor.ts';

/** Well above a keep-alive timeout of 1 s, which Traffic Server checks only once a second. */
const INTERVAL_MS = 4000;

/** A stall of the machine can move a poll by an interval, so a case gets several tries to show its timing. */
const TRIES = 4;

type Server = ReloadableNginx | TrafficServer;

const PROGRAMS = [
  {
    name: 'nginx',
    missing: missingNginx,
    create: (port: number, keepAliveSeconds: number): Server => new ReloadableNginx(port, keepAliveSeconds),
  },
  {
    name: 'Traffic Server',
    missing: missingParts(),
    create: (port: number, keepAliveSeconds: number): Server =>
      new TrafficServer(port, [], { isManaged: true, keepAliveSeconds }),
  },
];

const intervalsBetween = (from: HealthPolls, to: HealthPolls): number =>
  ((to.lastMs ?? Number.NaN) - (from.lastMs ?? Number.NaN)) / INTERVAL_MS;

/** Starts the server and a monitor of its own, and waits until the cache is up. */
async function watch(t: TestContext, server: Server) {
  t.after(() => server.destroy());
  await server.start();
  const monitor = await WatchingMonitor.start({
    ...{ cachePort: server.port, monitorPort: await freePort() },
    ...{ interfaceName: 'lo', accept: 'text/json', healthIntervalMs: INTERVAL_MS },
  });
  t.after(() => monitor.stop());
  await monitor.until('up', (status) => status.combined_available);
  const verdictsBefore = await monitor.verdicts();
  return { monitor, changes: async () => (await monitor.verdicts()) - verdictsBefore };
}

/** Repeats `attempt`, with the numbers from 1, until it returns true. */
async function showsOnce(what: string, attempt: (number: number) => Promise<boolean>): Promise<void> {
  for (let number = 1; number <= TRIES; number++) if (await attempt(number)) return;
  assert.fail(`none of ${TRIES} tries showed ${what}`);
}

/** Returns how many more good polls there were than intervals. */
function extraPolls(t: TestContext, from: HealthPolls, to: HealthPolls): number {
  const [polls, intervals] = [to.goodPolls - from.goodPolls, Math.round(intervalsBetween(from, to))];
  t.diagnostic(`polls: ${polls}, intervals: ${intervals}`);
  return polls - intervals;
}

async function crash(t: TestContext, name: string, server: Server): Promise<void> {
  const { monitor, changes } = await watch(t, server);
  await showsOnce('the cache down in the first half of the interval', async (number) => {
    // After a failed poll, closed connections are ignored for two intervals.
    const lastGood = await monitor.afterGoodPolls(number === 1 ? 2 : 3);
    await server.kill();
    await monitor.until('down', (status) => !status.combined_available);
    const intervals = intervalsBetween(lastGood, await monitor.healthPolls());
    assert.equal(await monitor.isAvailable(), false);
    await server.start();
    await monitor.until('up again', (status) => status.combined_available);
    await monitor.afterGoodPolls(1);
    assert.equal(await changes(), 2 * number);
    t.diagnostic(`failed polls so far: ${await monitor.metric('tm_poll_failures_total')}`);
    reportTime(`from the last good poll of ${name} until it is down`, intervals * INTERVAL_MS);
    return intervals < 0.5;
  });
}

async function reload(t: TestContext, server: Server): Promise<void> {
  const { monitor, changes } = await watch(t, server);
  await showsOnce('at most one extra poll', async (number) => {
    const before = await monitor.afterGoodPolls(2);
    const redirected = `/reload-${number}`;
    await server.reload(redirected);
    await until('the new configuration', async () => (await ask(server.origin + redirected)).status === 301);
    const after = await monitor.afterGoodPolls(2);
    assert.equal(await changes(), 0);
    return extraPolls(t, before, after) <= 1;
  });
}

async function shortKeepAlive(t: TestContext, server: Server): Promise<void> {
  const { monitor, changes } = await watch(t, server);
  // Shows that the timeout is in force: the usual one is longer than `until` waits.
  const socket = connect(server.port, '127.0.0.1').resume();
  t.after(() => socket.destroy());
  socket.write('GET /_stats HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n');
  await until('the server to close an idle connection', () => socket.closed);
  await showsOnce('one poll per interval', async () => {
    const before = await monitor.healthPolls();
    const after = await monitor.afterGoodPolls(4);
    assert.equal(await changes(), 0);
    return extraPolls(t, before, after) <= 0;
  });
}

describe('a real cache that closes its connections', { concurrency: true }, () => {
  for (const { name, missing, create } of PROGRAMS) {
    const options = { skip: missing ?? false };

    test(`${name} is down before its next regular poll after kill -9, and comes back`, options, async (t) =>
      crash(t, name, create(await freePort(), 120)),
    );

    test(`${name} stays up during a reload, with at most one extra poll`, options, async (t) =>
      reload(t, create(await freePort(), 120)),
    );

    test(`${name} gets one poll per interval with a keep-alive timeout of 1 s`, options, async (t) =>
      shortKeepAlive(t, create(await freePort(), 1)),
    );
  }
});
