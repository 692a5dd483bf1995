import { join } from 'node:path';
import { test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { freePort } from '../../sim/listening.ts';
import { hasOpenssl, SiteAuthority, writeSiteCertificate } from '../../sim/sites/certificates.ts';

const skip = !hasOpenssl() && 'openssl is missing';

test('a reload warns of the expired certificates in use, and refuses other expired ones', {
  skip,
}, async (t) => {
  const folder = await MonitorFolder.create(t, null);
  const authority = new SiteAuthority();
  const expired = (name: string) =>
    writeSiteCertificate(join(folder.path, name), authority.issue('a', { days: -1 }));
  const [inUse, other] = [expired('in-use'), expired('other')];
  const save = (https: typeof inUse, site: typeof inUse): void =>
    folder.write({
      ops: { certFile: https.site_cert_file, keyFile: https.site_key_file },
      monitor: { ...site },
    });
  const logs = { log_location_error: 'stdout', log_location_warning: 'stdout', log_location_info: 'stdout' };
  folder.write({
    ops: { httpsListener: `127.0.0.1:${await freePort()}` },
    monitor: { site: 'a', site_listener: `127.0.0.1:${await freePort()}`, ...logs },
  });
  save(inUse, inUse);
  const child = folder.start(t);
  await until('the start', () => /certFile .* expired on/.test(child.stdout));
  for (const [https, site, result] of [
    [inUse, inUse, /site_cert_file .*expired on.*certFile .*expired on.*reloaded both config files/s],
    [inUse, other, /new config is refused.*site_cert_file .*other.* expired on/],
    [other, inUse, /new config is refused.*certFile .*other.* expired on/],
  ] as const) {
    save(https, site);
    child.signal('SIGHUP');
    await until(String(result), () => result.test(child.stdout));
  }
});
