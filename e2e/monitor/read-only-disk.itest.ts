/** Whole monitors on a disk that is mounted read-only, and later writable. */

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { programFile } from '../../common/testing/programs.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorChild, MonitorFolder, type Program } from '../../monitor/testing/monitor-child.ts';

const skip = spawnSync('unshare', ['-rm', 'true']).status !== 0 && 'needs unshare';

const READ_ONLY = 'mount --bind "$0" "$0" && mount -o remount,ro,bind "$0" && exec "$@"';

const CDN = `name: shop
profiles:
  default: { health.service.url: "http://\${hostname}/" }
parameters: { health.polling.interval: 300, tm.polling.interval: 1000 }
cachegroups:
  west: { caches: { edge-1: { ip: 127.0.0.1, status: ONLINE } } }
`;

test('a monitor starts on a read-only disk, and writes its files once it can', { skip }, async (t) => {
  const folder = await MonitorFolder.create(t, null);
  const [disk, cdnFile] = [join(folder.path, 'disk'), join(folder.path, 'cdn.yaml')];
  const [data, errorLog] = [join(disk, 'new', 'data'), join(disk, 'error.log')];
  fs.mkdirSync(disk);
  fs.writeFileSync(cdnFile, CDN);
  const logs = { log_location_error: errorLog, log_location_warning: 'stdout' };
  folder.write({ monitor: logs });
  const wrapper = ['unshare', '-rm', 'sh', '-c', READ_ONLY, disk];
  const program: Program = [process.execPath, programFile('monitor/main'), wrapper];
  const args = ['--cdn', cdnFile, '--config', folder.config, '--data', data];
  args.push('--listen', `127.0.0.1:${folder.port}`);

  const check = new MonitorChild(t, [...args, '--check'], program);
  assert.equal((await check.ended).code, 0, check.stdout);
  assert.match(check.stdout, /error\.log cannot be opened: EROFS.*--data \S+ cannot be written: EROFS/s);

  const child = new MonitorChild(t, args, program);
  await folder.untilOpen(child);
  await until('the warning', () => /^WARNING.*--data \S+ cannot be written: EROFS/m.test(child.stdout));
  await until('the message', () => /cannot write to the error log .*EROFS/.test(child.stderr));
  child.signal('SIGHUP');
  await until('the reload', () => child.stdout.includes('reloaded both config files'));
  // Requests before the monitor was ready have counted as errors too.
  const errors = async () => /^tm_errors_total (\d+)$/m.exec((await folder.get('/metrics')).text)?.[1];
  const errorsBefore = await errors();
  folder.write({ monitor: { log_location_error: join(disk, 'other.log') } });
  child.signal('SIGHUP');
  // No good version of the file follows, so only a retry can write the backup files.
  fs.writeFileSync(cdnFile, 'broken');
  await until('the bad file', () => child.stdout.includes('the last good version stays in force'));
  await until('the refusal', async () => (await errors()) !== errorsBefore);

  const inside = ['--target', `${child.pid}`, '--user', '--mount', '--preserve-credentials'];
  execFileSync('nsenter', [...inside, 'mount', '-o', 'remount,rw,bind', disk]);
  const files = [join(data, 'crconfig.backup'), join(data, 'tmconfig.backup'), errorLog];
  await until('the files', () => files.every((file) => fs.existsSync(file)));
  await until('the kept line', () => /refused.*other\.log/.test(fs.readFileSync(errorLog, 'utf8')));
  assert.equal(fs.statSync(data).mode & 0o777, 0o700);
});
