import assert from 'node:assert/strict';
import { rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { PlantedSecrets } from '../../../common/testing/planted-secrets.ts';
import { MonitorFolder } from '../../testing/monitor-child.ts';
import { assertFindings, check } from './testing/checking.ts';

const checkFiles = (folder: Parameters<typeof check>[0]) => check(folder, ['--files-only']);

describe('the check of the files', () => {
  test('passes good files, and only warns of an unknown key', async (t) => {
    const folder = await MonitorFolder.create(t, null);
    folder.write({ monitor: { max_event: 1, log_location_info: join(folder.path, 'new.log') } });
    const checked = await checkFiles(folder);
    assertFindings(checked, 0, [/^warning: .*"max_event".* did you mean "max_events"/]);
    assert.equal(checked.lines.at(-1), 'check passed (1 warning)');
  });

  test('reports every problem of both files once', async (t) => {
    const folder = await MonitorFolder.create(t, null);
    const missing = join(folder.path, 'missing');
    folder.write({
      ops: { insecure: 'no', url: null, cdn_name: 'x', credentialsDir: missing },
      monitor: {
        max_events: -1,
        drain_ms: 'x',
        cache_polling_ca_file: missing,
        log_location_info: folder.path,
      },
    });
    assertFindings(await check(folder), 2, [
      /^error: .*traffic_monitor.cfg: "drain_ms"/,
      /^error: .*traffic_monitor.cfg: "max_events"/,
      /^error: .*traffic_ops.cfg: "url" is missing/,
      /^error: .*traffic_ops.cfg: "insecure"/,
      /^warning: the key "cdn_name"/,
      /^warning: "credentialsDir" is ignored: ENOENT/,
      /^error: .*"cache_polling_ca_file": .* cannot be used: ENOENT/,
      /^error: "log_location_info" .*it is a folder/,
    ]);
  });

  test('reports a file that is not JSON and one that is missing', async (t) => {
    const folder = await MonitorFolder.create(t, null);
    writeFileSync(folder.config, '{ "max_events": 1, }');
    rmSync(folder.opsCfg);
    assertFindings(await check(folder), 2, [/line 1, .*not valid JSON/, /traffic_ops.cfg: cannot be read/]);
  });

  test('gives code 2 for a wrong argument', async (t) => {
    assertFindings(await check(await MonitorFolder.create(t, null), ['--pol']), 2, [
      /Unknown argument --pol/,
    ]);
  });

  const cases: [keys: (folder: string) => Parameters<MonitorFolder['write']>[0], code: number, RegExp][] = [
    [(at) => ({ monitor: { log_location_error: `${at}/no/log` } }), 2, /"log_location_error" .*ENOENT/],
    [(at) => ({ monitor: { log_location_error: `${at}/link` } }), 2, /"log_location_error" .*ENOENT/],
    [(at) => ({ monitor: { log_location_error: `${at}/traffic_ops.cfg/log` } }), 2, /ENOTDIR/],
    [(at) => ({ monitor: { crconfig_backup_file: `${at}/no/file` } }), 0, /"crconfig_backup_file" .*ENOENT/],
    [(at) => ({ monitor: { tmconfig_backup_file: at } }), 0, /"tmconfig_backup_file" .*not a regular file/],
    [(at) => ({ monitor: { tmconfig_backup_file: `${at}/crconfig.backup` } }), 0, /both backup files are/],
    [(at) => ({ monitor: { static_file_dir: at } }), 0, /static_file_dir cannot be read/],
    [(at) => ({ monitor: { statsd_mdm_socket: `${at}/no` } }), 0, /"statsd_mdm_socket" cannot be used/],
    [(at) => ({ monitor: { assignment_file: `${at}/no` } }), 2, /"assignment_file" .*ENOENT/],
    [(at) => ({ monitor: { cache_polling_ca_file: `${at}/traffic_ops.cfg` } }), 2, /no PEM certificate/],
    [() => ({ ops: { httpListener: '203.0.113.99:80' } }), 0, /not an address of this host/],
    [() => ({ ops: { url: 'http://to.example.net' } }), 0, /is not encrypted/],
  ];
  for (const [keys, code, finding] of cases) {
    test(`gives code ${code} for ${JSON.stringify(keys('.'))}`, async (t) => {
      const folder = await MonitorFolder.create(t, null);
      symlinkSync('no/log', join(folder.path, 'link'));
      folder.write(keys(folder.path));
      assertFindings(await checkFiles(folder), code, [finding]);
    });
  }

  test('prints no password, and no key that was pasted in place of a path', async (t) => {
    const folder = await MonitorFolder.create(t, null);
    const secrets = new PlantedSecrets();
    const keyFile = `-----BEGIN PRIVATE KEY-----\n${secrets.plantPlain('key')}\n-----END PRIVATE KEY-----`;
    const url = `ftp://user:${secrets.plantPlain('url')}@to.example.net`;
    const password = [secrets.plant('password')];
    folder.write({ ops: { url, password, httpsListener: ':443', certFile: keyFile, keyFile } });
    const checked = await check(folder);
    assertFindings(checked, 2, [/"password"/, /"url"/, /HTTPS cannot be served/]);
    assert.deepEqual(secrets.in(checked.lines.join('\n')), []);
  });
});
