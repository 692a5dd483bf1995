import assert from 'node:assert/strict';
import { createServer } from 'node:https';
import { describe, it } from 'node:test';
import { trustContext } from '../../common/http/trust.ts';
import { Fields } from '../../common/json/fields.ts';
import { decodeProfile } from '../../common/snapshot/decode-servers.ts';
import { makeChain } from '../../common/testing/certificate-chain.ts';
import { answered, connectTo, failed, fetchOver } from '../testing/fetching.ts';
import { httpServer, portOf } from '../testing/servers.ts';

const profileWith = (url: string) =>
  decodeProfile(new Fields({ name: 'EDGE', parameters: { 'health.polling.url': url } }, ''));

describe('credentials in health.polling.url', () => {
  for (const [written, sent] of [
    ['mon:secret', 'mon:secret'],
    ['mon', 'mon:'],
    ['m%40n:p%2Fss%ff%', 'm@n:p/ss\xff%'],
    ['mon:p@ss:word', 'mon:p@ss:word'],
    ['mon:p/ss?word#', 'mon:p/ss?word#'],
  ] as const) {
    it(`leave the URL if they are written as ${written}`, () => {
      const { pollingUrl, pollingAuthorization } = profileWith(
        `http://${written}@\${hostname}/_astats?a=b@c`,
      );
      assert.equal(pollingUrl, 'http://${hostname}/_astats?a=b@c');
      assert.equal(pollingAuthorization, `Basic ${btoa(sent)}`);
    });
  }

  it('are not mistaken for an @ in the path or query', () => {
    for (const url of ['http://${hostname}/a:b@c', 'http://proxy.test:80/?to=a@${hostname}']) {
      const { pollingUrl, pollingAuthorization } = profileWith(url);
      assert.deepEqual([pollingUrl, pollingAuthorization], [url, undefined]);
    }
  });

  it('follow a relative redirect but no other, as in Go', async (t) => {
    const seen: unknown[] = [];
    const { port } = await httpServer(t, ({ url, headers }, response) => {
      seen.push(headers.authorization);
      const location = { '/': '/near', '/near': `http://u:p@127.0.0.1:${port}/far` }[url ?? ''];
      response.writeHead(location ? 302 : 200, location ? { location } : {}).end();
    });
    const options = { authorization: 'Basic YTpi', aliases: () => [] };
    answered(await fetchOver(connectTo(t, `http://127.0.0.1:${port}/`, options)));
    assert.deepEqual(seen, ['Basic YTpi', 'Basic YTpi', undefined]);
  });
});

describe('the certificate of a cache', () => {
  for (const [names, host, isAccepted] of [
    ['IP:127.0.0.1', '127.0.0.1', true],
    ['IP:::1', '[::1]', true],
    ['DNS:localhost', 'localhost', true],
    ['DNS:edge-1.cdn.test', '[::1]', true],
    ['IP:127.0.0.2,DNS:edge-2.cdn.test', '127.0.0.1', false],
  ] as const) {
    it(`for ${names} is ${isAccepted ? 'accepted' : 'refused'} at ${host}, under an intermediate CA`, async (t) => {
      const chain = makeChain(t, names);
      const server = createServer(chain.server, (_, response) => response.end('ok'));
      await new Promise<void>((resolve) => server.listen(0, host === '[::1]' ? '::1' : '127.0.0.1', resolve));
      t.after(() => server.close().closeAllConnections());
      const context = trustContext({ ca: chain.intermediate });
      const url = `https://${host}:${portOf(server)}/`;
      const outcome = await fetchOver(connectTo(t, url, { secureContext: () => context }));
      if (isAccepted) answered(outcome);
      else assert.equal(failed(outcome).class, 'tls');
    });
  }
});
