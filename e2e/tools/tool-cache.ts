import { createHash } from 'node:crypto';
import { createServer, type Server } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type KubernetesVersion, linterPackages, packages } from './programs.ts';

/** Returns the folder that caches programs and images for the tests. */
export function cacheFolder(environment: NodeJS.ProcessEnv = process.env): string {
  const own = environment['TRAFFIC_MONITOR_OPERATOR_CACHE'];
  if (own !== undefined && own !== '') return path.resolve(own);
  const xdg = environment['XDG_CACHE_HOME'];
  const base = xdg !== undefined && path.isAbsolute(xdg) ? xdg : path.join(os.homedir(), '.cache');
  return path.join(base, 'traffic-monitor-operator');
}

/** Returns the folder for a version's programs. */
export const toolFolder = (version: KubernetesVersion): string =>
  packageFolder(`kubernetes-${version}`, packages[version]);

/** Returns the folder for actionlint and shellcheck. */
export const linterFolder = (): string => packageFolder('linters', linterPackages);

/** The folder's name changes with the package list. */
export function packageFolder(name: string, list: readonly string[]): string {
  const hash = createHash('sha256').update(list.join(' ')).digest('hex').slice(0, 16);
  return path.join(cacheFolder(), 'tools', `${name}-${hash}`);
}

const checkIntervalMs = 100;

/**
 * Runs `action` under a host-wide lock of this name. The lock is a socket, so the kernel releases it when its
 * process dies.
 */
export async function withLock<T>(name: string, onWait: () => void, action: () => Promise<T>): Promise<T> {
  // Only Linux has abstract sockets. Elsewhere two processes may repeat the work, which is harmless.
  if (process.platform !== 'linux') return action();
  let lock = await tryLock(name);
  if (lock === null) onWait();
  while (lock === null) {
    await sleep(checkIntervalMs);
    lock = await tryLock(name);
  }
  try {
    return await action();
  } finally {
    lock.close();
  }
}

function tryLock(name: string): Promise<Server | null> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'EADDRINUSE') resolve(null);
      else reject(error);
    });
    server.listen(`\0traffic-monitor-operator:${name}`, () => resolve(server));
  });
}
