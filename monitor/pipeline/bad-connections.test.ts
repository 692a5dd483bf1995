// Own process: it replaces a method of the shared host names.
import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import type { Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { HttpClient } from '../../common/http/client.ts';
import { hostNames } from '../../common/http/host-names.ts';
import { groupName, monitorName } from '../../common/ids.ts';
import { KubeTransport } from '../../common/kube/transport.ts';
import { resolveNameTo } from '../../common/testing/slow-server.ts';
import { until } from '../../common/testing/waiting.ts';
import { TrafficOpsSession } from '../../common/traffic-ops/session.ts';
import { MonitorClient } from '../fleet/links/monitor-client.ts';
import { GroupPeering } from '../fleet/peering/group-peering.ts';
import { answered, connectTo, fetchOver } from '../testing/fetching.ts';
import { verdictsOf } from '../testing/group-verdicts.ts';
import { legacyModeOf, linksOf } from '../testing/links.ts';
import { httpServer } from '../testing/servers.ts';
import { at, edge1, pollingOf } from './testing/polling.ts';

const { signal } = new AbortController();
const ignore = (): void => {};
const options = {
  intervalMs: 25,
  timeoutMs: 120_000,
  keepAlive: true,
  accept: 'text/json',
  maxBodyBytes: 1000,
};
const monitor = { userAgent: 'tm', onEvent: ignore, onFault: (error: unknown) => assert.fail(String(error)) };

/** A cache's payload, a monitor's CrStates and a response of Traffic Ops in one. */
const GOOD = JSON.stringify({
  response: {},
  caches: { 'edge-1': { isAvailable: true } },
  system: {
    'inf.name': 'eth0',
    'proc.net.dev': 'eth0:1 1 0 0 0 0 0 0 1',
    'proc.loadavg': '0.30 0.12 0.21 8/863 1421',
  },
});

/** Starts a server whose first connection for each URL only returns an error page with this status. */
function stuckServer(t: TestContext, status: number) {
  const first = new Map<string | undefined, Socket>();
  const listener: RequestListener = ({ url, socket }, response) => {
    if (!first.has(url)) first.set(url, socket);
    const isStuck = [...first.values()].includes(socket);
    if (isStuck) response.writeHead(status, { 'Content-Type': 'text/html' });
    response.end(isStuck ? '<html>' : GOOD);
  };
  return httpServer(t, listener);
}

for (const status of [502, 404, 200]) {
  describe(`a kept connection that returns an error page with status ${status}`, () => {
    it('is replaced for a cache', async (t) => {
      const { port } = await stuckServer(t, status);
      const { states, apply } = pollingOf(t);
      apply({ ...at('127.0.0.1'), port });
      await until('both pollers succeed', () =>
        (['health', 'stat'] as const).every((poller) => states.get(edge1)?.polls[poller].isAnswering),
      );
    });

    it('is replaced for a peer', async (t) => {
      const { port } = await stuckServer(t, status);
      const { peering, apply } = legacyModeOf(t);
      const targets = [{ peer: monitorName('tm-2'), url: `http://127.0.0.1:${port}` }];
      apply({ targets, options, pollIntervalMs: 25, quorumMin: 0 });
      await until('the peer is available', () => peering.states.available.length === 1);
    });

    it('is replaced for Traffic Ops', async (t) => {
      const server = await stuckServer(t, status);
      const connection = {
        url: `http://127.0.0.1:${server.port}`,
        username: 'u',
        password: 'p',
        insecure: false,
      };
      const session = new TrafficOpsSession({
        ...monitor,
        ...options,
        connection,
        versions: ['5.0'],
        now: Date.now,
      });
      t.after(() => session.close());
      await assert.rejects(session.get('cdns', signal));
      for (const _request of [1, 2]) await session.get('cdns', signal);
      assert.equal(server.connections(), 2);
    });

    it('is replaced for Kubernetes', async (t) => {
      const server = await stuckServer(t, status);
      const access = { headers: {}, tls: {} };
      const credentials = {
        server: `http://127.0.0.1:${server.port}`,
        access: async () => access,
        invalidate: ignore,
      };
      const transport = new KubeTransport({ ...monitor, credentials });
      t.after(() => transport.close());
      for (const text of ['<html>', GOOD])
        assert.equal(await (await transport.send({ method: 'GET', path: '/', signal })).body.text(), text);
    });

    it('is replaced for a group', async (t) => {
      const { port } = await stuckServer(t, status);
      const groups = new GroupPeering({
        ...monitor,
        ...verdictsOf('emea'),
        links: linksOf(t),
        onAnswer: ignore,
      });
      t.after(() => groups.poller.stop());
      const members = [{ name: monitorName('apac-0'), host: '127.0.0.1', port }];
      groups.apply([{ name: groupName('apac'), cachegroups: [], members }], null, options);
      await until('the group is available', () => groups.states.available.length === 1);
    });
  });
}

it('after a 502, second opinions use a new connection', async (t) => {
  const { port } = await stuckServer(t, 502);
  const client = new MonitorClient('tm');
  t.after(() => client.close());
  await assert.rejects(client.text(`http://127.0.0.1:${port}/`, { timeoutMs: 120_000, maxBytes: 1000 }), {
    status: 502,
  });
  assert.equal(await client.text(`http://127.0.0.1:${port}/`, { timeoutMs: 120_000, maxBytes: 1000 }), GOOD);
});

it('a kept connection is replaced once when its name has moved, although it still works', async (t) => {
  const server = await httpServer(t, (_, response) => response.end('ok'));
  resolveNameTo(t, 'moving.test', '127.0.0.1');
  const url = `http://moving.test:${server.port}/`;
  const connection = connectTo(t, url);
  const client = new HttpClient({ connections: 1, idleTimeoutMs: 600_000 });
  t.after(() => client.close());
  const connections: number[] = [];
  for (const moves of [0, 0, 1, 1]) {
    t.mock.method(hostNames, 'trackMoves', () => moves);
    answered(await fetchOver(connection));
    await (await client.get(url, { signal })).body.text();
    connections.push(server.connections());
  }
  assert.deepEqual(connections, [2, 2, 4, 4]);
});
