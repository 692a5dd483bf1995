import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { buildRpm } from '../../packages/rpm.ts';
import { withStagedFiles } from '../../packages/staged-files.ts';
import { commandsOf } from '../documents/runners.ts';
import { buildGoMonitor } from './go-monitor.ts';
import { whyNoMachine } from './machine.ts';
import { home, MonitorServer, opsFile, service, settingsFile } from './monitor-server.ts';

const goService = 'traffic_monitor';
const shadow = `${service}-shadow`;
const shadowPort = 8080;
/** Compressing takes most of the time of a build. `FULL=yes` tests the package as it is released. */
const uncompressed = { _binary_payload: 'w0.ufdio' };

describe('the .rpm on a server with a Go monitor', { skip: whyNoMachine() ?? false }, () => {
  const server = new MonitorServer(commandsOf('e2e/packages/rpm.itest.ts'));
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-rpm-'));

  const isRunning = async (unit: string) => (await server.propertyOf(unit, 'ActiveState')) === 'active';
  const untilGoMonitor = () =>
    until('the Go monitor answers', async () => (await server.ask('/').catch(() => '')) === 'the Go monitor');

  before(async () => {
    await server.boot();
    // Debian's rpm does not know the packages of dpkg, and needs options to continue anyway.
    const rpm = '#!/bin/sh\nexec /usr/bin/rpm --force-debian --nodeps "$@"\n';
    fs.writeFileSync(server.file('/usr/local/bin/rpm'), rpm, { mode: 0o755 });
    const opsCfg = await server.startCdn(path.join(folder, 'cdn'));

    // The builder's umask may forbid others to read files.
    const umask = process.umask(0o077);
    await withStagedFiles((staged) => {
      const ours = buildRpm(staged, folder, process.env['FULL'] === 'yes' ? {} : uncompressed);
      fs.cpSync(ours, server.file(path.basename(ours)));
      const newer = buildRpm(staged, folder, { project_version: '1000', ...uncompressed });
      fs.cpSync(newer, server.file(`/${service}-NEW.x86_64.rpm`));
    });
    fs.cpSync(buildGoMonitor(folder, opsCfg), server.file('/go-monitor.rpm'));
    process.umask(umask);

    await server.run('rpm', '--install', '/go-monitor.rpm');
    await server.systemctl('start', goService);
    await untilGoMonitor();
  });
  after(async () => {
    await server.close();
    fs.rmSync(folder, { recursive: true });
  });

  test('compares a shadow monitor with the Go monitor, without changing its files', async () => {
    const list = () => server.run('find', home, '-type', 'f', '-printf', '%p %u %m %s %T@\n');
    await server.follow('Install');
    const before = await list();
    await server.follow('Compare');
    await server.untilWatched(shadowPort);
    assert.match(await server.follow('Compare'), /^AGREED/m);
    await server.follow('Compare');
    await until('the comparison in the background ends', async () =>
      /: AGREED/.test(await server.run('journalctl', '--unit=compare')),
    );
    assert.equal(await list(), before);
    await untilGoMonitor();
  });

  test('the shadow monitor listens only on loopback', async () => {
    const listening = await server.run('ss', '--tcp', '--listening', '--numeric', '--no-header');
    assert.deepEqual(new Set(listening.match(/\S+:8080\b/g)), new Set(['127.0.0.1:8080']));
  });

  test('reloads the shadow monitor, unless a file is bad', async () => {
    await server.assertReloadFails(shadow, '{ "max_events": -1 }', /error: .*"max_events" \(line 1\) is -1/);
    await server.systemctl('reload', shadow);
    await server.untilWatched(shadowPort);
  });

  test('restarts the shadow monitor when it was killed', async () => {
    const pid = await server.propertyOf(shadow, 'MainPID');
    await server.systemctl('kill', '--signal=KILL', shadow);
    await server.untilWatched(shadowPort);
    assert.notEqual(await server.propertyOf(shadow, 'MainPID'), pid);
  });

  test('takes over from the Go monitor: its files, port and log, with the new web UI', async () => {
    const settings = server.read(settingsFile);
    await server.follow('Switch');
    await server.untilWatched();
    assert.deepEqual(await Promise.all([goService, shadow].map(isRunning)), [false, false]);
    assert.equal(server.read(settingsFile), settings);
    assert.match(await server.ask('/'), /<title>Traffic Monitor/);
    const owner = await server.run('stat', '--format=%U', `${home}/var/log/traffic_monitor.log`);
    assert.equal(owner, 'traffic_monitor\n');
  });

  test('does not run as root', async () => {
    const pid = await server.propertyOf(service, 'MainPID');
    const status = await server.run('cat', `/proc/${pid}/status`);
    const user = (await server.run('id', '--user', 'traffic_monitor')).trim();
    assert.match(status, new RegExp(`^Uid:\\t${user}\\t${user}\\t${user}\\t${user}$`, 'm'));
    // Root runs these files during a rollback, so the monitor must not be able to write them.
    const mounts = await server.run('cat', `/proc/${pid}/mounts`);
    for (const name of ['bin', 'conf']) assert.match(mounts, new RegExp(` ${home}/${name} \\S+ ro,`));
    // Only CAP_NET_BIND_SERVICE.
    assert.match(status, /^CapBnd:\t0000000000000400$/m);
  });

  test('stops when the Go monitor is started again', async () => {
    await server.follow('Go back');
    await untilGoMonitor();
    assert.equal(await isRunning(service), false);
  });

  test('can replace the Go monitor permanently, and needs no file of its package', async () => {
    await server.systemctl('start', service);
    await server.follow('Stay');
    assert.equal(await server.propertyOf(service, 'UnitFileState'), 'enabled');
    const files = [opsFile, settingsFile, '/etc/logrotate.d/traffic_monitor'];
    const before = files.map((file) => server.read(file));
    await server.follow('Stay');
    assert.equal(fs.existsSync(server.file(`${home}/bin/traffic_monitor`)), false);
    const [ops, settings, rotation] = files.map((file) => server.read(file));
    assert.deepEqual([ops, settings], before.slice(0, 2));
    assert.match(rotation ?? '', /^\S+\.log \{\n +su traffic_monitor traffic_monitor\n +copytruncate\n\}\n$/);
    assert.ok(fs.existsSync(server.file(`${home}/backup`)));
  });

  test('reloads its configuration without a restart', async () => {
    assert.match(await server.follow('Check'), /^ok: logged in .*^check passed/ms);
    await server.follow('Start');
    await server.untilWatched();
    const pid = await server.propertyOf(service, 'MainPID');
    const log = '/var/log/traffic_monitor/info.log';
    const settings = JSON.parse(server.read(settingsFile)) as object;
    // Replaces the file by a new one that only root can read, as many tools do.
    fs.rmSync(server.file(settingsFile));
    const changed = JSON.stringify({ ...settings, log_location_info: `${home}/var/log/info.log` });
    fs.writeFileSync(server.file(settingsFile), changed, { mode: 0o600 });
    await server.follow('Run it');
    const hasLog = () => fs.existsSync(server.file(log));
    await until(
      'the reload is logged',
      () => hasLog() && server.read(log).includes('reloaded both config files'),
    );
    assert.equal(await server.propertyOf(service, 'MainPID'), pid);
  });

  test('restarts when it was killed, and for a new version', async () => {
    const pid = await server.propertyOf(service, 'MainPID');
    await server.systemctl('kill', '--signal=KILL', service);
    await server.untilWatched();
    const second = await server.propertyOf(service, 'MainPID');
    assert.notEqual(second, pid);
    await server.follow('Upgrade');
    await server.untilWatched();
    assert.notEqual(await server.propertyOf(service, 'MainPID'), second);
  });

  test('leaves only its configuration when it is removed', async () => {
    await server.follow('Remove');
    assert.equal(await isRunning(service), false);
    assert.equal(fs.existsSync(server.file('/usr/libexec/traffic-monitor-ts')), false);
    assert.match(server.read(opsFile), /"cdnName"/);
    assert.deepEqual(server.left, []);
  });

  test('restores log rotation as root for a Go monitor that is installed later', async () => {
    const rotation = '/etc/logrotate.d/traffic_monitor';
    assert.match(server.read(rotation), /su traffic_monitor/);
    await server.run('rpm', '--install', `/${service}-NEW.x86_64.rpm`);
    await server.run('rpm', '--install', '/go-monitor.rpm');
    await server.run('rpm', '--erase', service);
    assert.match(server.read(rotation), /^\S+\.log \{\n +copytruncate\n\}\n$/);
  });
});
