import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { makeChain } from '../../common/testing/certificate-chain.ts';
import { until } from '../../common/testing/waiting.ts';
import { buildDeb } from '../../packages/deb.ts';
import { withStagedFiles } from '../../packages/staged-files.ts';
import { commandsOf } from '../documents/runners.ts';
import { whyNoMachine } from './machine.ts';
import { home, MonitorServer, opsFile, service, settingsFile } from './monitor-server.ts';

const program = '/usr/libexec/traffic-monitor-ts';
const rotation = '/etc/logrotate.d/traffic_monitor';

describe('the .deb on a server without a monitor', { skip: whyNoMachine() ?? false }, () => {
  const server = new MonitorServer(commandsOf('e2e/packages/deb.itest.ts'));
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-deb-'));
  let opsCfg = '';

  before(async () => {
    await server.boot();
    opsCfg = await server.startCdn(path.join(folder, 'cdn'));
    const compression = ['-Znone'];
    await withStagedFiles((staged) => {
      const ours = buildDeb(staged, folder, { compression });
      fs.cpSync(ours, server.file(path.basename(ours)));
      const newer = buildDeb(staged, folder, { compression, version: '1000' });
      fs.cpSync(newer, server.file(`/${service}_NEW_amd64.deb`));
    });
  });
  after(async () => {
    await server.close();
    fs.rmSync(folder, { recursive: true });
  });

  test('installs the folders of the Go monitor and samples, and starts nothing', async () => {
    await server.follow('Install');
    const files = [
      home,
      `${home}/backup`,
      '/var/log/traffic_monitor',
      opsFile,
      settingsFile,
      rotation,
      program,
      '/usr/share/traffic-monitor-ts/rules/availability.yaml',
      '/usr/share/traffic-monitor-ts/dashboards/cdn-overview.json',
      `${program}/docs/operations/troubleshooting.md`,
    ];
    assert.deepEqual((await server.run('stat', '--format=%U %a %n', ...files)).trim().split('\n'), [
      'traffic_monitor 755 /opt/traffic_monitor',
      'traffic_monitor 755 /opt/traffic_monitor/backup',
      'traffic_monitor 755 /var/log/traffic_monitor',
      'traffic_monitor 600 /opt/traffic_monitor/conf/traffic_ops.cfg',
      'traffic_monitor 600 /opt/traffic_monitor/conf/traffic_monitor.cfg',
      'root 644 /etc/logrotate.d/traffic_monitor',
      'root 755 /usr/libexec/traffic-monitor-ts',
      'root 644 /usr/share/traffic-monitor-ts/rules/availability.yaml',
      'root 644 /usr/share/traffic-monitor-ts/dashboards/cdn-overview.json',
      'root 644 /usr/libexec/traffic-monitor-ts/docs/operations/troubleshooting.md',
    ]);
    assert.equal(await server.propertyOf(service, 'ActiveState'), 'inactive');
    assert.equal(await server.propertyOf(service, 'UnitFileState'), 'disabled');
  });

  test('monitors the CDN of traffic_ops.cfg', async () => {
    fs.writeFileSync(server.file(opsFile), opsCfg);
    // The host name of this server is not in Traffic Ops.
    fs.writeFileSync(server.file(settingsFile), '{ "short_hostname_override": "tm-01" }');
    const shadow = `${service}-shadow`;
    await server.systemctl('start', shadow);
    await server.systemctl('enable', '--now', service);
    await until(
      'the shadow monitor stops',
      async () => (await server.propertyOf(shadow, 'ActiveState')) === 'inactive',
    );
    await server.untilWatched();
  });

  const log = '/var/log/traffic_monitor/info.log';
  const settingsWith = (keys: object): string =>
    JSON.stringify({ short_hostname_override: 'tm-01', log_location_info: log, ...keys });

  test('reloads while Traffic Ops is unreachable', async () => {
    fs.writeFileSync(
      server.file(opsFile),
      JSON.stringify({ ...JSON.parse(opsCfg), url: 'http://127.0.0.1:9' }),
    );
    fs.writeFileSync(server.file(settingsFile), settingsWith({}));
    await server.systemctl('reload', service);
    assert.ok(fs.existsSync(server.file(log)));
    fs.writeFileSync(server.file(opsFile), opsCfg);
  });

  test('reloads with an expired certificate, and warns', async (t) => {
    const pair = makeChain(t, 'IP:127.0.0.1').client({ days: -1 });
    const ops = {
      ...JSON.parse(opsCfg),
      url: 'https://127.0.0.1:9',
      clientCertFile: `${home}/conf/client.pem`,
    };
    fs.writeFileSync(server.file(ops.clientCertFile), pair.cert + pair.key);
    fs.writeFileSync(server.file(opsFile), JSON.stringify(ops));
    await server.systemctl('reload', service);
    await until('the warning', async () =>
      /warning: "clientCertFile" .*expired on/.test(await server.run('journalctl', `--unit=${service}`)),
    );
    fs.writeFileSync(server.file(opsFile), opsCfg);
  });

  test('fails to reload a bad file, but reopens its logs and keeps serving', async () => {
    fs.renameSync(server.file(log), server.file(`${log}.1`));
    await server.assertReloadFails(service, '{ "max_events": 5, }', /error: .*line 1, .*not valid JSON/);
    await until('the log is reopened', () => fs.existsSync(server.file(log)));
    await server.untilWatched();
  });

  test('fails to reload a key that needs a restart', async () => {
    const reason = /not reloaded.*stat_polling cannot be changed while the monitor runs; restart it/;
    await server.assertReloadFails(service, settingsWith({ stat_polling: false }), reason);
  });

  test('restarts for a new version, and keeps the configuration', async () => {
    const pid = await server.propertyOf(service, 'MainPID');
    await server.follow('Upgrade');
    await server.untilWatched();
    assert.notEqual(await server.propertyOf(service, 'MainPID'), pid);
    assert.equal(server.read(opsFile), opsCfg);
  });

  test('leaves configuration and backups when it is removed and purged', async () => {
    await server.follow('Remove');
    await server.run('dpkg', '--purge', service);
    assert.deepEqual(server.left, []);
    assert.equal(await server.propertyOf(service, 'LoadState'), 'not-found');
    for (const file of [program, rotation, '/usr/bin/traffic-monitor'])
      assert.equal(fs.existsSync(server.file(file)), false, file);
    assert.equal(server.read(opsFile), opsCfg);
    assert.match(server.read(`${home}/crconfig.backup`), /"contentServers"/);
  });
});
