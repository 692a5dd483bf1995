import { spawn } from 'node:child_process';
import type { Server } from 'node:net';

/** It gets a bare handle, so it accepts no connections itself. */
const HELPER_PROGRAM = `process.on('message', (count, handle) => {
  for (let left = count; left > 0; left--) process.send(left, handle);
})`;

const TIMEOUT_MS = 30_000;

/**
 * Returns more handles of a server's listening socket, for `listen`. Node.js has no `dup`, but a handle that returns
 * from another process has a new file descriptor. If that process fails, there are fewer handles or none.
 */
export function copySocket(server: Server, count: number): Promise<readonly object[]> {
  const copies: object[] = [];
  return new Promise((resolve) => {
    const helper = spawn(process.execPath, ['--disable-sigusr1', '--eval', HELPER_PROGRAM], {
      env: { ...process.env, NODE_OPTIONS: '' },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      timeout: TIMEOUT_MS,
    });
    helper.on('error', resolve).on('exit', resolve);
    helper.on('message', (left, handle) => {
      if (handle) copies.push(handle);
      if (left === 1) helper.kill();
    });
    helper.send(count, Reflect.get(server, '_handle'));
  }).then(
    () => copies,
    () => [],
  );
}
