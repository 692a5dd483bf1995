import assert from 'node:assert/strict';
import { once } from 'node:events';
import net, { type Socket } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { type OwnPorts, planProbes } from '../../common/snapshot/cache-probes.ts';
import { ManualTimers } from '../../common/testing/manual-time.ts';
import { until } from '../../common/testing/waiting.ts';
import { cacheServer, networkInterface, profile } from '../testing/configs.ts';
import { freePort } from '../testing/servers.ts';
import type { FetchOutcome } from './fetch-outcome.ts';
import { PortCheck } from './port-check.ts';

describe("the cache's own ports", () => {
  const EXPORTER = 'http://${hostname}:9100/metrics';
  const probesOf = (changes: Parameters<typeof profile>[0], port: number, httpsPort: number) => {
    const interfaces = [networkInterface(['127.0.0.1', '::1'])];
    const server = cacheServer('edge-1', { port, httpsPort, interfaces, managementAddress: '127.0.0.9' });
    const probes = planProbes(server, profile(changes), 'both');
    assert.ok(typeof probes !== 'string');
    return probes.map((probe) => (probe.kind === 'http' ? probe.own : undefined));
  };

  for (const [pollingFormat, pollingUrl, port, httpsPort, ports, stated] of [
    ['prometheus', EXPORTER, 8080, 8080, [8080], [8080]],
    ['prometheus', EXPORTER, 0, 8443, [80, 8443], [8443]],
    ['prometheus', EXPORTER, 0, 0, [80, 443], []],
    ['vstats', EXPORTER, 80, 443, [80, 443], [80, 443]],
    ['prometheus', 'http://${hostname}/metrics', 0, 0, null, null],
    ['astats', 'http://${hostname}/_astats', 8080, 0, null, null],
    ['astats', 'http://${hostname}:80/_astats', 80, 443, null, null],
    ['astats', 'http://${hostname}:8080/_astats', 0, 0, null, null],
    ['stats_over_http', 'https://${hostname}/_stats', 80, 0, null, null],
  ] as const) {
    it(`are ${ports ?? 'not checked'} for ${pollingFormat} at ${pollingUrl} with ${port} and ${httpsPort}`, () => {
      assert.deepEqual(
        probesOf({ pollingFormat, pollingUrl }, port, httpsPort),
        ['127.0.0.1', '::1'].map((address) => (ports === null ? undefined : { address, ports, stated })),
      );
    });
  }

  it('are not checked beside a service URL', () => {
    const changes = { pollingUrl: EXPORTER, service: { url: 'http://${hostname}/' } };
    assert.deepEqual(probesOf(changes, 80, 443), [undefined, undefined]);
  });
});

/** A cache's port that never gets a request. */
async function listen(t: TestContext, port: number, address = '127.0.0.1') {
  const sockets: Socket[] = [];
  const server = net.createServer((socket) =>
    sockets.push(socket.on('data', () => assert.fail('a request'))),
  );
  await once(server.listen(port, address), 'listening');
  const crash = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  t.after(crash);
  return { server, crash };
}

/** Checks these ports beside an exporter that answers when every connection but those to `silent` has a result. */
function checkOf(t: TestContext, own: Omit<OwnPorts, 'address'>, address = '127.0.0.1', silent = 0) {
  const [sockets, real, timers] = [[] as Socket[], net.connect, new ManualTimers()];
  const { mock } = t.mock.method(net, 'connect', (target: net.TcpNetConnectOpts) => {
    if (target.port === silent) return new net.Socket();
    const socket = real(target);
    sockets.push(socket);
    return socket;
  });
  const fetch = (done: (outcome: FetchOutcome) => void): void =>
    void until('the handshakes', () => sockets.every((one) => one.closed || one.readyState === 'open')).then(
      () => done({ kind: 'answer', body: Buffer.alloc(0), contentType: '' }),
    );
  const check = new PortCheck({ fetch, reconnect() {}, close() {} }, { ...own, address }, timers, 2000);
  t.after(() => check.close());
  const poll = async (): Promise<string> => {
    const outcome = await new Promise<FetchOutcome>((resolve) => check.fetch(resolve));
    return outcome.kind === 'answer' ? 'up' : outcome.failure.text.replace(/ \d+$/, '');
  };
  const closed = () => until('the close', () => sockets.every((one) => one.closed));
  return { poll, closed, timers, check, attempts: () => mock.callCount() };
}

const REFUSES = "connection refused at the cache's own port";

describe('a cache whose exporter answers', () => {
  for (const address of ['127.0.0.1', '::1']) {
    it(`is down from a crash until its restart, at ${address}`, async (t) => {
      const port = await freePort();
      const { crash } = await listen(t, port, address);
      const { poll, closed } = checkOf(t, { ports: [port], stated: [port] }, address);
      assert.equal(await poll(), 'up');
      crash();
      await closed();
      assert.deepEqual([await poll(), await poll()], [REFUSES, REFUSES]);
      await listen(t, port, address);
      assert.equal(await poll(), 'up');
    });
  }

  it('gets one connection in 15 s, which finds a closed listener', async (t) => {
    const port = await freePort();
    const { server } = await listen(t, port);
    const { poll, timers, attempts } = checkOf(t, { ports: [port], stated: [port] });
    for (let polls = 0; polls < 15; polls++) {
      assert.equal(await poll(), 'up');
      timers.pass(1000);
    }
    assert.equal(attempts(), 1);
    server.close();
    assert.equal(await poll(), REFUSES);
  });

  it('is up if it serves only HTTPS', async (t) => {
    const ports = [await freePort(), await freePort()] as const;
    await listen(t, ports[1]);
    const { poll, check, closed } = checkOf(t, { ports, stated: [ports[0]] });
    assert.equal(await poll(), 'up');
    check.close();
    await closed();
  });

  it('is down by a port that the config lacks only after that has been open', async (t) => {
    const ports = [await freePort(), await freePort()] as const;
    const { poll, timers, closed, attempts } = checkOf(t, { ports, stated: [] }, '127.0.0.1', ports[1]);
    assert.deepEqual([await poll(), await poll(), attempts()], ['up', 'up', 2]);
    const { crash } = await listen(t, ports[0]);
    timers.pass(15_000);
    assert.equal(await poll(), 'up');
    crash();
    timers.pass(15_000);
    await poll();
    await closed();
    assert.equal(await poll(), REFUSES);
  });

  it('is up if a firewall drops the packets to one of its ports', async (t) => {
    const ports = [await freePort(), await freePort()] as const;
    const { poll, timers } = checkOf(t, { ports, stated: ports }, '127.0.0.1', ports[1]);
    for (const ms of [2000, 15_000, 0]) {
      assert.equal(await poll(), 'up');
      timers.pass(ms);
    }
  });
});
