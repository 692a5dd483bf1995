import assert from 'node:assert/strict';
import type { Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { sleep, until } from '../../../common/testing/waiting.ts';
import { monotonicNow } from '../../../common/time.ts';
import type { PollTarget } from '../../poll/poll-targets.ts';
import { httpServer, tcpServer } from '../../testing/servers.ts';
import { IsolationDetector } from './isolation-detector.ts';
import { ReferencePolls, sampleOf } from './reference-polls.ts';

const target = (name: string, port: number): PollTarget => ({
  cache: cacheName(name),
  fqdn: `${name}.cdn.test`,
  format: 'astats',
  timeoutMs: 120_000,
  probes: [{ kind: 'http', family: 'ipv4', url: `http://127.0.0.1:${port}/_astats` }],
});

/** A monitor that has no answer yet, while a poll waits. */
function waiting(
  t: TestContext,
  pools: readonly (readonly PollTarget[])[],
  down: readonly string[] = [],
  isPolling = true,
) {
  const isolation = new IsolationDetector();
  isolation.configure({ otherGroups: 1, pollIntervalMs: 60_000, peerIntervalMs: 60_000 }, 0);
  isolation.setCaches(new Set(), 100);
  const polls = new ReferencePolls({
    userAgent: 'traffic_monitor/1.2.3',
    isolation,
    isAvailable: (cache) => !down.includes(cache),
  });
  t.after(() => polls.stop());
  polls.apply({ pools, accept: 'text/json', maxBodyBytes: 1000, isPolling: () => isPolling });
  return { polls, hasAnswer: () => isolation.isolationReason(monotonicNow()) === null };
}

describe('a reference cache', { concurrency: true }, () => {
  const answers: readonly (readonly [what: string, port: (t: TestContext) => Promise<number>])[] = [
    ['reports its state', async (t) => (await httpServer(t, (_, response) => response.end('{}'))).port],
    [
      'does not let monitors in',
      async (t) => (await httpServer(t, (_, response) => response.writeHead(403).end())).port,
    ],
  ];
  for (const [what, portOf] of answers) {
    it(`counts as an answer if it ${what}`, async (t) => {
      const { hasAnswer } = waiting(t, [[], [target('edge-1', await portOf(t))]]);
      await until('it has answered', hasAnswer);
    });
  }

  const silences: readonly (readonly [what: string, onSocket: (socket: Socket) => void])[] = [
    ['says nothing', () => {}],
    ['hangs up, as a firewall may in its place', (socket) => socket.resetAndDestroy()],
  ];
  for (const [what, onSocket] of silences) {
    it(`does not count as an answer if it ${what}; then the next one is asked`, async (t) => {
      const silent = await tcpServer(t, onSocket);
      const { hasAnswer } = waiting(t, [[target('edge-1', silent.port)], []]);
      await until('it is asked again', () => silent.connections() > 2);
      assert.equal(hasAnswer(), false);
    });
  }

  it('is one that is available, if there is any', async (t) => {
    const down = await tcpServer(t, () => {});
    const up = await httpServer(t, (_, response) => response.end('{}'));
    const pool = [target('edge-1', down.port), target('edge-2', down.port), target('edge-3', up.port)];
    const { hasAnswer } = waiting(t, [pool], ['edge-1', 'edge-2']);
    await until('it has answered', hasAnswer);
    assert.equal(down.connections(), 0);
  });

  it('is the next one each time, if none is available', async (t) => {
    const down = await tcpServer(t, () => {});
    const up = await httpServer(t, (_, response) => response.end('{}'));
    const pool = [target('edge-1', down.port), target('edge-2', up.port), target('edge-3', down.port)];
    const { hasAnswer } = waiting(t, [pool], ['edge-1', 'edge-2', 'edge-3']);
    await until('it has answered', hasAnswer);
  });

  it('is asked over each family by a monitor that polls nothing: it may have no IPv4', async (t) => {
    const { port } = await httpServer(t, (_, response) => response.end('{}'));
    const none = await tcpServer(t, (socket) => socket.resetAndDestroy());
    const dual: PollTarget = {
      ...target('edge-1', 0),
      probes: [none.port, port].flatMap((each) => target('edge-1', each).probes),
    };
    const { hasAnswer } = waiting(t, [[], [dual]], [], false);
    await until('it has answered', hasAnswer);
  });

  it('is each of its pool in turn, however many pools there are', async (t) => {
    const silent = await Promise.all([1, 2, 3, 4].map(() => tcpServer(t, () => {})));
    const targets = silent.map(({ port }, index) => target(`edge-${index}`, port));
    waiting(t, [targets.slice(0, 2), targets.slice(2)]);
    await until('all are asked', () => silent.every((server) => server.connections() > 0));
  });

  it('is not polled after the monitor stops', async (t) => {
    const silent = await tcpServer(t, () => {});
    const { polls } = waiting(t, [[target('edge-1', silent.port)]]);
    await until('it is asked', () => silent.connections() > 0);
    polls.stop();
    await until('its connections are closed', () => silent.open() === 0);
    const asked = silent.connections();
    await sleep(200);
    assert.equal(silent.connections(), asked);
  });
});

describe('some of many caches', () => {
  it('are fifty at most, from all over the list', () => {
    const many = (count: number) => Array.from({ length: count }, (_, index) => target(`edge-${index}`, 80));
    for (const [count, some] of [
      [0, 0],
      [7, 7],
      [50, 50],
      [51, 26],
      [5000, 50],
    ] as const)
      assert.equal(sampleOf(many(count)).length, some);
    assert.equal(sampleOf(many(5000)).at(-1)?.cache, 'edge-4900');
  });
});
