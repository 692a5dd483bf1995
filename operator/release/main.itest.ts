import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { test } from 'node:test';
import { temporaryFolder } from '../../common/testing/folders.ts';

test('the Job handles SIGTERM itself, because the first process of a container would ignore it', async (t) => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  using folder = temporaryFolder();
  const KUBECONFIG = path.join(folder.path, 'kubeconfig');
  const kubeconfig = {
    clusters: [{ name: 'c', cluster: { server: `http://127.0.0.1:${port}` } }],
    users: [{ name: 'u', user: { token: 't' } }],
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
    'current-context': 'c',
  };
  writeFileSync(KUBECONFIG, JSON.stringify({ apiVersion: 'v1', kind: 'Config', ...kubeconfig }));
  const job = spawn(process.execPath, [path.join(import.meta.dirname, 'main.ts'), 'check'], {
    env: { KUBECONFIG, RELEASE: 'one', CDN: 'my-cdn', SETTINGS_HASH: 'h', DEADLINE_SECONDS: '300' },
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
