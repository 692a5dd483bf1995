import assert from 'node:assert/strict';
import dgram from 'node:dgram';
import net from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { MonitorChild, MonitorFolder } from '../../testing/monitor-child.ts';
import { assertFindings, check, smallCdn, stateOf } from './testing/checking.ts';

test('the check runs beside a monitor: it opens no port, writes no file and sends no metrics', async (t) => {
  const { cdn, folder: live } = await smallCdn(t, { world: { intervals: { health: 200, stat: 200 } } });
  const monitor = live.start(t);
  // The running monitor writes to its own folder, so the check gets another one, with the same port.
  const folder = await MonitorFolder.create(t, cdn);
  folder.write({
    ops: { httpListener: `127.0.0.1:${live.port}` },
    monitor: {
      ...{ log_location_info: join(folder.path, 'info.log'), log_location_error: folder.config },
      ...{ stat_polling: true, statsd_address: '127.0.0.1:9', statsd_interval_ms: 100 },
    },
  });
  const before = stateOf(folder.path);
  await live.untilOpen(monitor);

  const child = new MonitorChild(t, [
    '--check',
    '--poll',
    '--opsCfg',
    folder.opsCfg,
    '--config',
    folder.config,
  ]);
  const spies = [
    t.mock.method(net.Server.prototype, 'listen'),
    t.mock.method(dgram.Socket.prototype, 'send'),
  ];
  const bind = t.mock.method(dgram.Socket.prototype, 'bind');
  const connect = t.mock.method(dgram.Socket.prototype, 'connect');
  assertFindings(await check(folder, ['--poll']), 0, []);
  // Only the lookup of a route binds a socket, by connecting it to the discard port of a cache.
  assert.deepEqual(
    bind.mock.calls.map((call) => call.this),
    connect.mock.calls.filter((call) => call.arguments[0] === 9).map((call) => call.this),
  );
  for (const call of bind.mock.calls)
    assert.throws(() => (call.this as dgram.Socket).address(), { code: 'ERR_SOCKET_DGRAM_NOT_RUNNING' });
  for (const spy of spies) assert.equal(spy.mock.callCount(), 0);
  assert.deepEqual(await child.ended, { code: 0, signal: null }, child.stdout);
  assert.match(child.stdout, /^ok: 3 of 3 caches would be available\ncheck passed\n$/m);
  assert.equal(child.stderr, '');
  assert.equal(stateOf(folder.path), before);
  assert.equal(await live.statusOf('/publish/CrStates'), 200);
});

test('the program exits with the code of the check', async (t) => {
  const { opsCfg, config } = await MonitorFolder.create(t, null);
  const child = new MonitorChild(t, ['--check', '--opsCfg', opsCfg, '--config', config]);
  assert.equal((await child.ended).code, 3, child.stdout);
});
