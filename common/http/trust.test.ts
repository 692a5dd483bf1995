import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { makeChain } from '../testing/certificate-chain.ts';
import { HttpExchange } from '../traffic-ops/exchange.ts';
import { HttpClient } from './client.ts';

const { signal } = new AbortController();

async function secureServer(t: TestContext) {
  const chain = makeChain(t, 'IP:127.0.0.1');
  const server = createServer(chain.server, (_, response) => response.end('ok'));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close().closeAllConnections());
  return { chain, url: `https://127.0.0.1:${(server.address() as AddressInfo).port}/` };
}

describe('the certificate of a server', () => {
  it('may be signed by any certificate in a CA file, or be in it', async (t) => {
    const { chain, url } = await secureServer(t);
    for (const ca of [chain.root, chain.intermediate, chain.leaf]) {
      const trafficOps = new HttpExchange({ insecure: false, ca, timeoutMs: 60_000 });
      const kubernetes = new HttpClient({ tls: { ca } });
      t.after(() => Promise.all([trafficOps.close(), kubernetes.close()]));
      assert.equal((await trafficOps.send({ method: 'GET', url, headers: {}, signal })).status, 200);
      assert.equal(await (await kubernetes.get(url, { signal })).body.text(), 'ok');
    }
  });

  it("may be signed by one of the system's authorities, unless Traffic Ops has a ca.crt", async (t) => {
    const secure = await secureServer(t);
    const other = makeChain(t, 'DNS:other.test');
    const program = `
      const { HttpExchange } = await import('${import.meta.resolve('../traffic-ops/exchange.ts')}');
      const request = { method: 'GET', url: '${secure.url}', headers: {}, signal: new AbortController().signal };
      for (const ca of [undefined, process.env.OTHER_CA]) {
        const exchange = new HttpExchange({ insecure: false, ca, timeoutMs: 60000 });
        console.log(await exchange.send(request).then(({ status }) => status, ({ message }) => message));
        exchange.close();
      }`;
    const env = { SSL_CERT_FILE: secure.chain.rootFile, OTHER_CA: other.root };
    const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], {
      env,
    });
    assert.match(stdout, /^200\nGET .*its certificate authority is not trusted/);
  });
});
