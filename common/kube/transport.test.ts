import assert from 'node:assert/strict';
import http from 'node:http';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { describe, type TestContext, test } from 'node:test';
import { beforeConnected, slowServer } from '../testing/slow-server.ts';
import { until } from '../testing/waiting.ts';
import { KubeApi } from './api.ts';
import type { Credentials } from './credentials.ts';
import { CONFIG_MAPS } from './objects.ts';
import { configMap, fakeApi, MAPS_PATH, NAMESPACE, plainCredentials } from './testing/harness.ts';
import { KubeTransport } from './transport.ts';

const AT = { namespace: NAMESPACE, name: 'a' };

function apiAt(t: TestContext, credentials: Credentials): KubeApi {
  const transport = new KubeTransport({ credentials, userAgent: 'test/1' });
  t.after(() => transport.close());
  return new KubeApi({ transport, limit: null });
}

/** Forwards all requests below a path to another server, as Rancher does for its clusters. */
async function pathProxy(t: TestContext, path: string, target: string): Promise<string> {
  const proxy = http.createServer((incoming, outgoing) => {
    const { method, headers, url = '' } = incoming;
    if (!url.startsWith(`${path}/`)) return outgoing.writeHead(404).end('no such cluster');
    const forwarded = http.request(`${target}${url.slice(path.length)}`, { method, headers }, (answer) => {
      outgoing.writeHead(answer.statusCode ?? 500, answer.headers);
      outgoing.flushHeaders();
      answer.pipe(outgoing);
    });
    forwarded.on('error', () => outgoing.destroy());
    outgoing.once('close', () => forwarded.destroy());
    return incoming.pipe(forwarded);
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  t.after(() => {
    proxy.closeAllConnections();
    proxy.close();
  });
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}${path}`;
}

for (const end of ['', '/']) {
  test(`an API server behind a path (${end || 'no slash'} at its end) is read, written and watched`, async (t) => {
    const { server } = await fakeApi(t);
    const url = await pathProxy(t, '/k8s/clusters/c-abc', server.url);
    const api = apiAt(t, plainCredentials(`${url}${end}`));
    await api.create(CONFIG_MAPS, configMap('a', '1'));
    const { items, resourceVersion } = await api.list(CONFIG_MAPS, { namespace: NAMESPACE });
    assert.deepEqual(
      items.map(({ data }) => data),
      [{ value: '1' }],
    );
    const stop = new AbortController();
    const watch = { resourceVersion, timeoutSeconds: 60, idleMs: 60_000, signal: stop.signal };
    const events = await api.watch(CONFIG_MAPS, { namespace: NAMESPACE, ...watch });
    server.objects.put(MAPS_PATH, configMap('b', '1'));
    const { value } = await events.next();
    assert.deepEqual([value?.type, value?.object?.metadata.name], ['ADDED', 'b']);
    stop.abort();
    await until('the end of the watch', () => server.watches === 0);
  });
}

describe('the deadline of a call holds', () => {
  const late = { name: 'UnreachableError', message: `GET ${MAPS_PATH}/a: no complete answer within 100 ms` };

  test('while connecting, and the next call connects again', async (t) => {
    const server = await slowServer(t);
    if (server === null) return;
    const api = apiAt(t, plainCredentials(`http://127.0.0.2:${server.port}`));
    for (const _call of [1, 2])
      await beforeConnected(assert.rejects(api.get(CONFIG_MAPS, AT, { deadlineMs: 100 }), late));
  });

  test('while the server ignores the TLS handshake', async (t) => {
    const sockets: Socket[] = [];
    const server = createServer((socket) => void sockets.push(socket.on('error', () => {})));
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    t.after(() => {
      for (const socket of sockets) socket.destroy();
      server.close();
    });
    const { port } = server.address() as AddressInfo;
    const api = apiAt(t, plainCredentials(`https://127.0.0.1:${port}`));
    await beforeConnected(assert.rejects(api.get(CONFIG_MAPS, AT, { deadlineMs: 100 }), late));
  });

  test('while the credential command of a kubeconfig hangs', async (t) => {
    const credentials = {
      ...plainCredentials('http://127.0.0.1:1'),
      access: () => new Promise<never>(() => {}),
    };
    const api = apiAt(t, credentials);
    await beforeConnected(assert.rejects(api.get(CONFIG_MAPS, AT, { deadlineMs: 100 }), late));
  });
});
