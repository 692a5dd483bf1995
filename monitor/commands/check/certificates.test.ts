import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { makeChain } from '../../../common/testing/certificate-chain.ts';
import { hasOpenssl, SiteAuthority, writeSiteCertificate } from '../../../sim/sites/certificates.ts';
import { MonitorFolder } from '../../testing/monitor-child.ts';
import { assertFindings, check, smallCdn } from './testing/checking.ts';

const checkFiles = (folder: Parameters<typeof check>[0]) => check(folder, ['--files-only']);

describe('the check of certificates', { skip: !hasOpenssl() && 'openssl is missing' }, () => {
  test('finds an expired or expiring certificate, a wrong key and a shared port', async (t) => {
    const folder = await MonitorFolder.create(t, null);
    const authority = new SiteAuthority();
    const issue = (days: number) =>
      writeSiteCertificate(join(folder.path, String(days)), authority.issue('a', { days }));
    const [good, soon, expired] = [issue(90), issue(3), issue(-1)];
    const checkWith = (files: typeof good, httpsListener = ':443') => {
      const ops = { httpsListener, certFile: files.site_cert_file, keyFile: files.site_key_file };
      folder.write({ ops, monitor: { site: 'a', ...files, cache_polling_ca_file: files.site_ca_file } });
      return checkFiles(folder);
    };
    assertFindings(await checkWith(good), 0, []);
    assertFindings(await checkWith(soon), 0, [/"certFile" .*expires on/, /"site_cert_file" .*expires on/]);
    assertFindings(await checkWith(expired), 2, [/"certFile" .*expired on/, /"site_cert_file" .*expired on/]);
    assertFindings(await check(folder, ['--files-only', '--for-reload']), 0, [
      /^warning: "certFile" .*expired on/,
      /^warning: "site_cert_file" .*expired on/,
    ]);
    assertFindings(await checkWith({ ...good, site_key_file: soon.site_key_file }), 2, [
      /HTTPS cannot be served .*mismatch/,
      /site_key_file is not the key of site_cert_file/,
    ]);
    assertFindings(await checkWith(good, '127.0.0.1:8443'), 2, [
      /"httpsListener" .*"site_listener" .*same port/,
    ]);
    assertFindings(await checkWith({ ...good, site_ca_file: expired.site_cert_file }), 2, [
      /"site_cert_file" .*untrusted/,
      /^warning: "cache_polling_ca_file" .*expired on/,
    ]);
  });

  test('finds what would make another site refuse the certificate', async (t) => {
    const monitorParameters = { 'distributed_polling.site.london': 'https://a.test,https://b.test' };
    const { folder } = await smallCdn(t, { world: { monitorParameters } });
    const authority = new SiteAuthority();
    const checkWith = (options: Parameters<SiteAuthority['issue']>[1]) => {
      folder.write({
        monitor: { site: 'London', ...writeSiteCertificate(folder.path, authority.issue('a', options)) },
      });
      return check(folder);
    };
    const names = 'DNS:a.test,DNS:b.test';
    assertFindings(await checkWith({ names }), 0, []);
    assertFindings(await checkWith({ names: 'DNS:a.test' }), 0, [/^warning: .*names lack b.test,/]);
    assertFindings(await checkWith({ names: 'DNS:c.test' }), 2, [/^error: .*names lack a.test and b.test,/]);
    assertFindings(await checkWith({ names, more: 'keyUsage=critical,cRLSign' }), 2, [
      /other sites refuse it/,
    ]);
  });

  test('finds an expired client certificate and a broken CA of Traffic Ops', async (t) => {
    const folder = await MonitorFolder.create(t, null);
    const pair = makeChain(t, 'IP:127.0.0.1').client({ days: -1 });
    const credentialsDir = join(folder.path, 'credentials');
    const clientCertFile = join(credentialsDir, 'client.pem');
    mkdirSync(credentialsDir);
    writeFileSync(clientCertFile, `${pair.cert}${pair.key}`);
    writeFileSync(join(credentialsDir, 'ca.crt'), 'nonsense');
    folder.write({ ops: { url: 'https://127.0.0.1:9', clientCertFile, credentialsDir } });
    assertFindings(await checkFiles(folder), 2, [
      /"clientCertFile" .*expired on/,
      /ca.crt .*no PEM certificate/,
    ]);
  });
});
