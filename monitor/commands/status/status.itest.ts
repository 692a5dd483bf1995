import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { programFile } from '../../../common/testing/programs.ts';
import { httpServer, tcpServer } from '../../testing/servers.ts';
import { fakeMonitor } from './testing/fake-monitor.ts';

it('the program lists 20,000 caches into a pipe, also one that closes early, and uses no proxy', async (t) => {
  const rows = Array.from({ length: 20_000 }, (_, index) => ({ name: `edge-${index}` }));
  const { port } = await httpServer(t, fakeMonitor(rows));
  const proxy = await tcpServer(t, (socket) => socket.destroy());
  const env = {
    PATH: process.env['PATH'],
    NODE_USE_ENV_PROXY: '1',
    http_proxy: `http://127.0.0.1:${proxy.port}`,
    NODE_NO_WARNINGS: '1',
  };
  const main = programFile('monitor/main');
  const pipeInto = (reader: string) => {
    const command = `"$0" "$1" status --all --timeout 600 --url 127.0.0.1:${port} | ${reader}`;
    return promisify(execFile)('bash', ['--norc', '-o', 'pipefail', '-c', command, process.execPath, main], {
      env,
    });
  };
  const [whole, head] = await Promise.all([pipeInto('wc -l'), pipeInto('head -1')]);
  assert.equal(Number(whole.stdout), 20_004);
  assert.equal(
    head.stdout + head.stderr,
    'CDN my-cdn, seen by tm-1: 20,000 of 20,000 caches available, 0 down\n',
  );
  assert.equal(proxy.connections(), 0);
});
