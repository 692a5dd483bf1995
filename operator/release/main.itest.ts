import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { test } from 'node:test';

test('the Job handles SIGTERM itself, because the first process of a container would ignore it', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const job = spawn(process.execPath, [path.join(import.meta.dirname, 'main.ts'), 'check'], {
    env: { ROUTER_URL: `http://127.0.0.1:${port}/`, DEADLINE_SECONDS: '300' },
    stdio: 'ignore',
  });
  t.after(() => server.close().closeAllConnections());
  const exit = once(job, 'exit');
  server.once('request', () => job.kill('SIGTERM'));
  assert.deepEqual(await exit, [143, null]);
});

test('the Job fails a release with a bad CDN file, before it changes any group', () => {
  const { status, stderr } = spawnSync(
    process.execPath,
    [path.join(import.meta.dirname, 'main.ts'), 'apply'],
    {
      env: { CDN: 'my-cdn', CDN_FILE: '/dev/null' },
      encoding: 'utf8',
    },
  );
  assert.equal(status, 2);
  assert.match(stderr, /^cdnFile\.content is refused:\nline 1: the file is empty\n/);
});
