import assert from 'node:assert/strict';
import { get } from 'node:https';
import { describe, it, type TestContext } from 'node:test';
import { makeChain } from '../../../common/testing/certificate-chain.ts';
import { until } from '../../../common/testing/waiting.ts';
import { hasOpenssl, SiteAuthority } from '../../../sim/sites/certificates.ts';
import { SiteCertificate, type SitePem } from '../../fleet/links/certificate.ts';
import { MonitorClients } from '../../fleet/links/site-client.ts';
import { freePort } from '../../testing/servers.ts';
import { SiteListener } from './site-listener.ts';

const skip = !hasOpenssl() && 'openssl is missing: apt-get install openssl';

async function portWith(t: TestContext, pem: SitePem) {
  const state = { requests: 0, statuses: [] as number[], warnings: [] as string[] };
  const log = {
    error() {},
    info() {},
    debug() {},
    warning: (text: string) => void state.warnings.push(text),
  };
  const address = `127.0.0.1:${await freePort()}`;
  const listener = await SiteListener.open(
    address,
    (request, response) => {
      state.requests++;
      response.writeHead(state.statuses.shift() ?? 200).write('news');
      if (request.url !== '/stream') response.end();
    },
    pem,
    log,
  );
  t.after(() => listener.close(0));
  const url = `https://${address}`;
  const request = (own: SitePem, path = '/') => {
    const clients = new MonitorClients({}, () => own);
    t.after(() => clients.close());
    return clients.for(url).get(url + path, { signal: t.signal });
  };
  return { state, listener, url, request };
}

describe('the site port', { skip }, () => {
  it("serves a certificate of the sites' CA, and reads no request of anyone else", async (t) => {
    const authority = new SiteAuthority();
    const good = authority.issue('london');
    const { state, url, request } = await portWith(t, good);
    await assert.rejects(
      new Promise((resolve, reject) => get(url, { ca: good.ca, agent: false }, resolve).on('error', reject)),
    );
    // This CA has the right name, but another key.
    const stranger = { ...new SiteAuthority().issue('tokyo'), ca: good.ca };
    await assert.rejects(
      request(stranger),
      /^CertificateError: it refuses this site's certificate, which is untrusted/,
    );
    await assert.rejects(request(authority.issue('tokyo', { days: -1 })), /which has expired/);
    assert.equal(state.requests, 0);
    assert.match(
      state.warnings[1] ?? '',
      /^the site port refuses 127.0.0.1: its certificate "CN=tokyo" has expired/,
    );
    assert.equal(await (await request(good)).body.text(), 'news');
  });

  it('is refused by a client if its certificate is for another host', async (t) => {
    const pem = new SiteAuthority().issue('london', { names: 'DNS:london.test' });
    const { request } = await portWith(t, pem);
    await assert.rejects(request(pem), /its certificate is not for the host in the site's URL/);
  });

  it('works with a root or an intermediate certificate as the CA, also after a renewal', async (t) => {
    const chain = makeChain(t, 'IP:127.0.0.1');
    for (const ca of [chain.root, chain.intermediate]) {
      const { pem }: SiteCertificate = new SiteCertificate({ ...chain.server, ca });
      const { listener, request } = await portWith(t, pem);
      assert.equal((await request(pem)).statusCode, 200);
      listener.renew(pem);
      assert.equal((await request(pem)).statusCode, 200);
    }
  });

  it('ends the connections of a CA that is no longer trusted', async (t) => {
    const old = new SiteAuthority().issue('london');
    const { listener, request } = await portWith(t, old);
    const { body } = await request(old, '/stream');
    body.on('error', () => {}).resume();
    listener.renew({ ...old, ca: new SiteAuthority('next').cert });
    await until('the stream ends', () => body.destroyed);
    await assert.rejects(request(old), /which is untrusted/);
  });

  it('is asked again, up to three times, if the balancer has chosen a starting monitor', async (t) => {
    const pem = new SiteAuthority().issue('london');
    const { state, request } = await portWith(t, pem);
    state.statuses.push(503, 503, 503, 503, 503);
    assert.deepEqual([(await request(pem)).statusCode, (await request(pem)).statusCode], [503, 200]);
  });
});
