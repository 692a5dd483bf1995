import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { makeChain } from '../../../common/testing/certificate-chain.ts';
import { until } from '../../../common/testing/waiting.ts';
import { hasOpenssl, SiteAuthority, writeSiteCertificate } from '../../../sim/sites/certificates.ts';
import { SiteCertificate, type SitePem } from '../links/certificate.ts';
import { CertificateFiles, type CertificateFilesOptions } from './certificate-files.ts';

const skip = !hasOpenssl() && 'openssl is missing: apt-get install openssl';
const DAY_MS = 86_400_000;

function filesOf(t: TestContext, pem: SitePem, more: Pick<CertificateFilesOptions, 'hosts' | 'now'> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'site-'));
  const paths = writeSiteCertificate(folder, pem);
  const seen = { errors: [] as string[], changes: 0 };
  const files = new CertificateFiles({
    ...more,
    settings: () => ({
      certFile: paths.site_cert_file,
      keyFile: paths.site_key_file,
      caFile: paths.site_ca_file,
    }),
    log: { error: (text) => void seen.errors.push(text), warning() {}, info() {}, debug() {} },
    onChange: () => void seen.changes++,
  });
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  // The tests call `reload` themselves.
  const start = (): Promise<void> => files.start().finally(() => files.stop());
  return { folder, paths, files, seen, start };
}

describe("a site's certificate files", { skip }, () => {
  it('keep the last good certificate while a renewal is half done', async (t) => {
    const authority = new SiteAuthority();
    const [old, next] = [authority.issue('london'), authority.issue('london')];
    const { folder, paths, files, seen, start } = filesOf(t, old);
    await start();
    const before = files.current;
    writeFileSync(paths.site_cert_file, next.cert);
    await files.reload();
    assert.equal(seen.errors.length, 0);
    for (let check = 0; check < 2; check++) await files.reload();
    assert.equal(files.current, before);
    assert.equal(seen.errors.length, 1);
    assert.match(
      seen.errors[0] ?? '',
      /site_key_file is not the key of site_cert_file; the last good certificate stays/,
    );
    writeSiteCertificate(folder, next);
    for (let check = 0; check < 2; check++) await files.reload();
    assert.deepEqual([files.current.pem.cert, seen.changes], [next.cert, 1]);
  });

  const unusable: [what: string, issue: (authority: SiteAuthority) => SitePem, problem: RegExp][] = [
    ['has expired', (ca) => ca.issue('london', { days: -1 }), /it expired on/],
    [
      'is from another CA',
      (ca) => ({ ...new SiteAuthority('other').issue('london'), ca: ca.cert }),
      /untrusted/,
    ],
    ['is for another host', (ca) => ca.issue('london', { names: 'DNS:paris.test' }), /names lack 127.0.0.1/],
    [
      'may not sign',
      (ca) => ca.issue('london', { more: 'keyUsage=critical,cRLSign' }),
      /it (lacks|fails|is invalid)/,
    ],
  ];
  for (const [what, issue, problem] of unusable)
    it(`keep a working certificate if its replacement ${what}`, async (t) => {
      const authority = new SiteAuthority();
      const { folder, files, seen, start } = filesOf(t, authority.issue('london'), {
        hosts: () => ['127.0.0.1'],
      });
      await start();
      writeSiteCertificate(folder, issue(authority));
      for (let check = 0; check < 3; check++) await files.reload();
      assert.deepEqual([seen.changes, seen.errors.length], [0, 1]);
      assert.match(seen.errors[0] ?? '', problem);
    });

  it('switch to a certificate when it becomes valid', async (t) => {
    const authority = new SiteAuthority();
    const old = authority.issue('london');
    const startOf = ({ cert }: SitePem): number => new X509Certificate(cert).validFromDate.getTime();
    let [next, nowMs] = [old, startOf(old)];
    await until('a certificate of a later second', () => {
      next = authority.issue('london');
      return startOf(next) > nowMs;
    });
    const { folder, files, seen, start } = filesOf(t, old, { now: () => nowMs });
    await start();
    writeSiteCertificate(folder, next);
    for (let check = 0; check < 2; check++) await files.reload();
    assert.match(seen.errors.join(), /not valid before .* the last good certificate stays in use/);
    nowMs = startOf(next);
    await files.reload();
    assert.deepEqual([files.current.pem.cert, seen.changes], [next.cert, 1]);
  });

  it('take any replacement for a certificate that does not work', async (t) => {
    const authority = new SiteAuthority();
    const { folder, files, seen, start } = filesOf(t, authority.issue('london', { days: -1 }));
    await start();
    writeSiteCertificate(folder, authority.issue('london', { days: -1 }));
    await files.reload();
    assert.equal(seen.changes, 1);
  });

  it('work as Windows saves them', async (t) => {
    const pem = new SiteAuthority().issue('london');
    const { paths, files, start } = filesOf(t, pem);
    writeFileSync(paths.site_cert_file, `\uFEFFBag Attributes\r\n${pem.cert.replaceAll('\n', '\r\n')}`);
    writeFileSync(paths.site_key_file, `\uFEFF${pem.key.replaceAll('\n', '\r\n')}`, 'utf16le');
    await start();
    assert.deepEqual(files.current.pem, new SiteCertificate(pem).pem);
  });

  for (const key of ['site_cert_file', 'site_key_file', 'site_ca_file'] as const) {
    it(`stop the start if ${key} is empty`, async (t) => {
      const { paths, start } = filesOf(t, new SiteAuthority().issue('london'));
      writeFileSync(paths[key], '');
      await assert.rejects(start(), new RegExp(`cannot be loaded from .*: ${key} is not valid`));
    });
  }
});

describe("the status of a site's certificate", { skip }, () => {
  it('names the time when it is not valid', () => {
    const certificate = new SiteCertificate(new SiteAuthority().issue('london', { days: 90 }));
    const { expires, problem } = certificate.status(Date.now());
    assert.deepEqual([Math.round((Date.parse(expires) - Date.now()) / DAY_MS), problem], [90, null]);
    assert.equal(certificate.status(Date.now() + 91 * DAY_MS).problem, `it expired on ${expires}`);
    assert.match(certificate.status(Date.now() - DAY_MS).problem ?? '', /^it is not valid before 2/);
  });

  it('counts a CA that expires first', () => {
    const certificate = new SiteCertificate(new SiteAuthority().issue('london', { days: 5000 }));
    const { expires, problem } = certificate.status(Date.now() + 4000 * DAY_MS);
    assert.equal(problem, `its CA "CN=sites" expired on ${expires}`);
  });

  it('follows the chain to a trusted CA', (t) => {
    const chain = makeChain(t, 'IP:127.0.0.1');
    const problemWith = (ca: string) =>
      new SiteCertificate({ ...chain.server, ca }).status(Date.now()).problem;
    const other = new SiteAuthority().cert;
    assert.deepEqual([other + chain.root, chain.intermediate, other].map(problemWith), [
      null,
      null,
      'it is untrusted: its CA "CN=intermediate" is not in site_ca_file',
    ]);
  });
});
