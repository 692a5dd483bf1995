import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { readBuildInfo } from '../../common/program-info.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';

test('with the default log settings, a monitor logs its version and settings, and when it is ready', async (t) => {
  const intervals = { health: 300, trafficOps: 500 };
  const cdn = await SimulatedCdn.start({ world: { edges: 6, cachegroups: 2, intervals } });
  t.after(() => cdn.close());
  const folder = await MonitorFolder.create(t, cdn);
  const url = new URL(cdn.trafficOps.url);
  Object.assign(url, { username: 'proxy', password: 'hidden' });
  const defaults = { log_location_warning: undefined, log_location_event: undefined };
  folder.write({ ops: { url: url.href, cdnName: cdn.world.cdn }, monitor: defaults });
  const child = folder.start(t);
  const notices = () => child.stdout.split('\n').filter((line) => line.startsWith('INFO: main: '));
  await until('it is ready', () => notices().length === 2);
  const [started = '', ready = ''] = notices();
  const { version, revision } = readBuildInfo();
  const build = revision === null ? version : `${version} (revision ${revision})`;
  const listener = `127.0.0.1:${folder.port}`;
  assert.equal(
    started.replace(/^.*Z: /, ''),
    `started version ${build}, configured for CDN ${cdn.world.cdn} and Traffic Ops ${cdn.trafficOps.url}, listening on ${listener}`,
  );
  assert.match(ready, /: ready after \d+\.\d s: 6 of 6 caches of CDN demo-cdn are available$/);
  assert.equal(await folder.statusOf('/readyz'), 200);
});

test('a monitor that starts from its backup files without a url logs what is wrong', async (t) => {
  const world = { edges: 2, cachegroups: 1, intervals: { health: 300, trafficOps: 500 } };
  const cdn = await SimulatedCdn.start({ world });
  t.after(() => cdn.close());
  const folder = await MonitorFolder.create(t, cdn);
  const first = folder.start(t);
  await folder.untilOpen(first);
  const backups = ['crconfig.backup', 'tmconfig.backup'].map((name) => path.join(folder.path, name));
  await until('the backup files exist', () => backups.every((file) => existsSync(file)));
  first.signal('SIGTERM');
  await first.ended;
  folder.write({ ops: { url: '' } });
  const second = folder.start(t);
  await folder.untilOpen(second);
  assert.match(
    second.stderr,
    /^ERROR: config: \S+ \S+traffic_ops\.cfg: "url" is missing .*; until then the monitor works with the last snapshot on disk$/m,
  );
});
