/** Whole monitors whose volume has an old snapshot and a fault, while the seed has a cache drained. */

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { loadCdnFile } from '../../common/snapshot/feed/load-cdn-file.ts';
import { writeSeed } from '../../common/snapshot/testing/write-seed.ts';
import { programFile } from '../../common/testing/programs.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { httpServer } from '../../monitor/testing/servers.ts';

const skip = spawnSync('unshare', ['-rm', 'true']).status !== 0 && 'needs unshare';

/** `$0` is the volume. Without its capabilities, the namespace's root is bound by permissions. */
const script = (fault: string): string =>
  `mount -t tmpfs -o size=256k tmpfs "$0" && cp "$0"/../old/* "$0" && cd "$0" && { ${fault}; } && cd / && exec setpriv --bounding-set -all "$@"`;

const FAULTS: Readonly<Record<string, readonly [fault: string, repair: string]>> = {
  full: ['! cat /dev/zero > filler', 'rm "$0"/filler'],
  'read-only': ['mount -o remount,ro,bind "$0"', 'mount -o remount,rw,bind "$0"'],
  unwritable: ['chmod 444 * && chmod 555 .', 'chmod 755 "$0"'],
  unreadable: ['chmod 0 .', 'chmod 755 "$0"'],
  // Opening a pipe blocks until its other end is opened.
  hanging: ['mkfifo tmconfig.backup.addresses', 'cd "$0" && mv *.addresses pipe && echo > pipe'],
};

async function documents(port: number, date: number, status: string, path = '/') {
  const text = `name: shop
profiles:
  default: { health.service.url: "http://\${hostname}:${port}${path}" }
parameters: { health.polling.interval: 300, tm.polling.interval: 1000 }
cachegroups:
  west: { caches: { edge-1: { ip: 127.0.0.1, status: ${status} }, edge-2: { ip: 127.0.0.1 }, edge-3: { ip: 127.0.0.1 } } }
`;
  const { crConfig, monitoring } = await loadCdnFile(text, { date, configuredCdn: '', monitorName: 'tm-01' });
  return { crConfig: crConfig.document.decompress(), monitoring: monitoring.document.decompress() };
}

describe('a monitor follows the seed while Traffic Ops is down', { skip, concurrency: true }, () => {
  for (const [name, [fault, repair]] of Object.entries(FAULTS))
    it(`and its volume is ${name}`, async (t) => {
      const { port } = await httpServer(t, (request, response) => {
        response.writeHead(request.url === '/gone' ? 404 : 200).end();
      });
      const trafficOps = await httpServer(t, (_, response) => void response.writeHead(503).end());
      const folder = await MonitorFolder.create(t, null);
      const [volume, old] = [join(folder.path, 'volume'), join(folder.path, 'old')];
      for (const one of [volume, old]) fs.mkdirSync(one);
      // The backup files are recent, but the caches no longer answer with their settings.
      const backup = await documents(port, 100, 'REPORTED', '/gone');
      fs.writeFileSync(join(old, 'crconfig.backup'), backup.crConfig);
      fs.writeFileSync(join(old, 'tmconfig.backup'), backup.monitoring);
      fs.writeFileSync(join(old, 'tmconfig.backup.holds'), '{"version":1,"holds":[{"cac');
      fs.writeFileSync(join(old, 'tmconfig.backup.history'), 'damaged');
      writeSeed(folder.path, await documents(port, 101, 'ADMIN_DOWN'));
      folder.write({
        ops: { url: `http://127.0.0.1:${trafficOps.port}` },
        monitor: {
          snapshot_seed_dir: folder.path,
          crconfig_backup_file: join(volume, 'crconfig.backup'),
          tmconfig_backup_file: join(volume, 'tmconfig.backup'),
        },
      });
      const wrapper = ['unshare', '-rm', 'sh', '-c', script(fault), volume];
      const child = folder.start(t, [process.execPath, programFile('monitor/main'), wrapper]);
      const available = async () =>
        Object.values(await folder.states()).map(({ isAvailable }) => isAvailable);
      const failing = async () =>
        /^tm_disk_write_failing (\d)$/m.exec((await folder.get('/metrics')).text)?.[1];

      await folder.untilOpen(child);
      assert.deepEqual(await available(), [false, true, true]);
      assert.equal(await failing(), '1');

      writeSeed(folder.path, await documents(port, 102, 'REPORTED'));
      await until('the cache is back', async () => !(await available()).includes(false));

      const inside = ['--target', `${child.pid}`, '--user', '--mount', '--preserve-credentials'];
      execFileSync('nsenter', [...inside, 'sh', '-c', repair, volume]);
      await until('the metric recovers', async () => (await failing()) === '0', 120_000);
    });
});
