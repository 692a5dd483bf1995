import assert from 'node:assert/strict';
import dns from 'node:dns';
import { createServer } from 'node:https';
import type { LookupFunction } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { HttpClient } from '../common/http/client.ts';
import { hostNames } from '../common/http/host-names.ts';
import { trustContext } from '../common/http/trust.ts';
import { issueCertificate } from '../common/testing/issue-certificate.ts';
import { HttpExchange } from '../common/traffic-ops/exchange.ts';
import { connectionRisk } from '../common/traffic-ops/session.ts';
import { StatusClient } from './commands/status/status-client.ts';
import { redirectedTo, secureUrl } from './poll/redirect.ts';
import { answered, connectTo, fetchOver } from './testing/fetching.ts';
import { httpServer, portOf } from './testing/servers.ts';

const { signal } = new AbortController();
const pair = issueCertificate({ subject: '/CN=server', names: 'DNS:server.test' });
const ca = pair.cert;
const context = trustContext({ ca });

/** Every name resolves to this server. It notes the names that are looked up, and the TLS names. */
async function namedServer(t: TestContext) {
  const seen = { lookedUp: new Set<string>(), tlsNames: [] as unknown[] };
  const lookup: LookupFunction = (name, { all }, done) => {
    seen.lookedUp.add(name);
    process.nextTick(done, null, all ? [{ address: '127.0.0.1', family: 4 }] : '127.0.0.1', 4);
  };
  const server = createServer(pair, ({ socket }, response) => {
    seen.tlsNames.push((socket as TLSSocket).servername);
    response.end('{"ok":true}');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close().closeAllConnections());
  t.mock.method(hostNames, 'lookup', lookup);
  t.mock.method(dns, 'lookup', lookup);
  return { seen, port: portOf(server) };
}

const readStatus = (url: string) =>
  new StatusClient({ url: new URL(url), ca, foundIn: null }, signal).read<{ ok: true }>('api', 'ok');

describe('a final dot', () => {
  const clients: Readonly<Record<string, (t: TestContext, url: string) => Promise<unknown>>> = {
    'a polling URL or a peer': async (t, url) =>
      answered(await fetchOver(connectTo(t, url, { fqdn: '', secureContext: () => context }))),
    "a cache's FQDN": async (t, url) =>
      answered(await fetchOver(connectTo(t, url, { fqdn: 'server.test.', secureContext: () => context }))),
    'a site or another monitor': async (t, url) => {
      const client = new HttpClient({ tls: { ca } });
      t.after(() => client.close());
      return (await client.get(url, { signal })).body.text();
    },
    'Traffic Ops': (t, url) => {
      const exchange = new HttpExchange({ insecure: false, ca, timeoutMs: 60_000 });
      t.after(() => exchange.close());
      return exchange.send({ method: 'GET', url, headers: {}, signal });
    },
    'the monitor that status asks': (_, url) => readStatus(url),
    'a monitor that redirects status to HTTPS without the dot': async (t, url) => {
      const location = url.replace('test.', 'test');
      const { port } = await httpServer(t, (_, response) => response.writeHead(301, { location }).end());
      return readStatus(`http://server.test.:${port}/`);
    },
  };
  for (const [name, request] of Object.entries(clients))
    it(`reaches the resolver, but not TLS, for ${name}`, async (t) => {
      const { seen, port } = await namedServer(t);
      await request(t, `https://server.test.:${port}/`);
      seen.lookedUp.delete('127.0.0.1');
      assert.deepEqual(seen, { lookedUp: new Set(['server.test.']), tlsNames: ['server.test'] });
    });

  it("does not make a monitor's redirect to HTTPS one to another host", () => {
    assert.equal(secureUrl('https://tm.test:8443/a', 'http://tm.test./a'), 'https://tm.test.:8443/a');
    assert.equal(secureUrl('https://tm.test./a', 'http://tm.test/a'), 'https://tm.test/a');
  });

  it("does not cost a cache's redirect its password", () => {
    const from = { url: 'http://edge.test./a', host: 'edge.test.', authorization: 'Basic YTpi' };
    assert.deepEqual(redirectedTo('//edge.test/b', from, [], []), { ...from, url: 'http://edge.test./b' });
  });

  it('does not make localhost a remote Traffic Ops', () => {
    assert.equal(connectionRisk({ url: 'http://localhost.:3000', insecure: false }), null);
  });
});
