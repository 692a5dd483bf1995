import assert from 'node:assert/strict';
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { type Certificates, makeCertificates } from '../testing/certificates.ts';
import { answered, connectTo, failed, fetchOver } from '../testing/fetching.ts';
import { portOf } from '../testing/servers.ts';
import { CacheAuthorities, contextWith } from './cache-authorities.ts';
import { readSettings } from './read-settings.ts';

const FQDN = 'edge-1.cdn.test';

function folderOf(t: TestContext): string {
  const folder = mkdtempSync(join(tmpdir(), 'authorities-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** The URL of a cache with this certificate. */
async function cacheWith(t: TestContext, { cert, key }: Certificates): Promise<string> {
  const server = createServer({ cert, key }, (_request, response) => response.end('ok'));
  server.on('tlsClientError', () => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  return `https://127.0.0.1:${portOf(server)}/`;
}

function authoritiesOf(t: TestContext) {
  const lines: string[] = [];
  const log = (message: string): unknown => lines.push(message);
  const authorities = new CacheAuthorities({
    error: (message) => log(`error: ${message}`),
    warning: log,
    info: log,
    debug: log,
  });
  t.after(() => authorities.stop());
  return { authorities, lines };
}

describe('the authorities of caches', { concurrency: true }, () => {
  it('are read again when their file is replaced; the last good ones stay if it is broken', async (t) => {
    const [right, other] = [makeCertificates(t, FQDN), makeCertificates(t, FQDN)];
    const url = await cacheWith(t, right);
    const folder = folderOf(t);
    const file = join(folder, 'ca.pem');
    writeFileSync(file, other.ca);
    const { authorities, lines } = authoritiesOf(t);
    await authorities.follow(file);
    const polled = connectTo(t, url, { secureContext: () => authorities.context });
    assert.equal(failed(await fetchOver(polled)).class, 'tls');

    const before = authorities.context;
    // Several authorities, with a byte order mark and the line ends of Windows.
    writeFileSync(join(folder, 'new'), `\uFEFF${other.ca}${right.ca}`.replaceAll('\n', '\r\n'));
    renameSync(join(folder, 'new'), file);
    await until('it is read', () => authorities.context !== before);
    assert.equal(answered(await fetchOver(polled)).body, 'ok');

    writeFileSync(file, '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n');
    await until('it is refused', () => lines.some((line) => line.startsWith('error:')));
    assert.match(lines.at(-1) ?? '', /ca\.pem cannot be used: .*; the last good ones stay in use/);
    const later = connectTo(t, url, { secureContext: () => authorities.context });
    assert.equal(answered(await fetchOver(later)).body, 'ok');

    await authorities.follow(null);
    assert.equal(authorities.context, undefined);
  });

  it('are needed by polls only if the process does not trust them', async (t) => {
    const made = makeCertificates(t, FQDN);
    const url = await cacheWith(t, made);
    assert.equal(failed(await fetchOver(connectTo(t, url))).class, 'tls');
    const secureContext = contextWith(made.ca.toString());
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
      const folder = folderOf(t);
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
