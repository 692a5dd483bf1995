import assert from 'node:assert/strict';
import { renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { trustContext } from '../../common/http/trust.ts';
import { makeChain } from '../../common/testing/certificate-chain.ts';
import { testFolder } from '../../common/testing/folders.ts';
import type { FetchOutcome } from '../poll/fetch-outcome.ts';
import { type Certificates, makeCertificates } from '../testing/certificates.ts';
import { answered, connectTo, failed, fetchOver } from '../testing/fetching.ts';
import { portOf } from '../testing/servers.ts';
import { CacheTls, type TlsSettings } from './cache-tls.ts';
import { readSettings } from './read-settings.ts';

const FQDN = 'edge-1.cdn.test';

const failureOf = (outcome: FetchOutcome) => (outcome.kind === 'failure' ? outcome.failure : assert.fail());

/** The URL of a cache with this certificate. */
async function cacheWith(t: TestContext, { cert, key }: Certificates): Promise<string> {
  const server = createServer({ cert, key }, (_request, response) => response.end('ok'));
  server.on('tlsClientError', () => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  return `https://127.0.0.1:${portOf(server)}/`;
}

const NO_FILES: TlsSettings = {
  cachePollingCaFile: null,
  cachePollingCertFile: null,
  cachePollingKeyFile: null,
};

describe('the authorities of caches', { concurrency: true }, () => {
  it('are read again when their file is replaced; the last good ones stay if it is broken', async (t) => {
    const [right, other] = [makeCertificates(t, FQDN), makeCertificates(t, FQDN)];
    const url = await cacheWith(t, right);
    const folder = testFolder(t);
    const file = join(folder, 'ca.pem');
    writeFileSync(file, other.ca);
    const [authorities, settings] = [new CacheTls(), { ...NO_FILES, cachePollingCaFile: file }];
    assert.deepEqual([await authorities.load(settings), await authorities.load(settings)], [true, false]);
    const polled = connectTo(t, url, { secureContext: () => authorities.context });
    assert.equal(failed(await fetchOver(polled)).class, 'tls');

    // Several authorities, with a byte order mark and the line ends of Windows.
    writeFileSync(join(folder, 'new'), `\uFEFF${other.ca}${right.ca}`.replaceAll('\n', '\r\n'));
    renameSync(join(folder, 'new'), file);
    await authorities.load(settings);
    assert.equal(answered(await fetchOver(polled)).body, 'ok');

    writeFileSync(file, '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n');
    await assert.rejects(authorities.load(settings), /ca\.pem" cannot be used: /);
    const later = connectTo(t, url, { secureContext: () => authorities.context });
    assert.equal(answered(await fetchOver(later)).body, 'ok');

    await authorities.load(NO_FILES);
    assert.equal(authorities.context, trustContext());
  });

  it('are needed by polls only if the process does not trust them', async (t) => {
    const made = makeCertificates(t, FQDN);
    const url = await cacheWith(t, made);
    const failure = failureOf(await fetchOver(connectTo(t, url)));
    assert.deepEqual([failure.class, failure.untrusted], ['tls', 'server']);
    assert.doesNotMatch(failure.text, /Node\.js/);
    const secureContext = trustContext({ ca: made.ca });
    const polled = connectTo(t, url, { secureContext: () => secureContext });
    assert.equal(answered(await fetchOver(polled)).body, 'ok');
    const misnamed = connectTo(t, url, { fqdn: 'edge-2.cdn.test', secureContext: () => secureContext });
    assert.match(failed(await fetchOver(misnamed)).text, /edge-2\.cdn\.test/);
  });

  for (const [what, content, reason] of [
    ['missing', null, /ENOENT/],
    ['empty', '', /it contains no PEM certificate/],
    ['no certificate', 'garbage', /it contains no PEM certificate/],
  ] as const) {
    it(`a file that is ${what} refuses the settings`, async (t) => {
      const folder = testFolder(t);
      const [config, opsCfg, ca] = ['tm.cfg', 'to.cfg', 'ca.pem'].map((name) => join(folder, name));
      assert.ok(config && opsCfg && ca);
      if (content !== null) writeFileSync(ca, content);
      writeFileSync(config, JSON.stringify({ cache_polling_ca_file: ca }));
      writeFileSync(opsCfg, '{}');
      await assert.rejects(readSettings({ config, opsCfg }), (error: Error) => {
        assert.match(error.message, /tm\.cfg: "cache_polling_ca_file": ".*ca\.pem" cannot be used: /);
        assert.match(error.message, reason);
        return true;
      });
    });
  }
});

it('a client certificate is sent, and only a usable one replaces it', async (t) => {
  const chain = makeChain(t, `DNS:${FQDN}`);
  const server = createServer({ ...chain.server, ca: chain.root, requestCert: true }, (_, response) =>
    response.end('ok'),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const [tls, file] = [new CacheTls(), join(testFolder(t), 'client.pem')];
  const poll = () =>
    fetchOver(connectTo(t, `https://127.0.0.1:${portOf(server)}/`, { secureContext: () => tls.context }));
  const load = ({ cert, key }: { cert: string; key: string }) => {
    writeFileSync(file, key + cert);
    return tls.load({ ...NO_FILES, cachePollingCaFile: chain.rootFile, cachePollingCertFile: file });
  };
  await tls.load({ ...NO_FILES, cachePollingCaFile: chain.rootFile });
  assert.equal(failureOf(await poll()).untrusted, 'client');
  await load(chain.client({ subject: '/CN=tm' }));
  await assert.rejects(load(chain.client({ days: -1 })), /"cache_polling_cert_file": .* is valid only from/);
  await assert.rejects(load({ ...chain.client(), key: chain.server.key }), /does not match the certificate/);
  assert.equal(answered(await poll()).body, 'ok');
});
