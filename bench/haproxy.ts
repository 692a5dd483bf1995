/** HAProxy's HTTP health checks, with the same caches, URL and interval as the monitor's health polls. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { World } from '../sim/world.ts';
import { withSystemPath } from './nginx-caches.ts';

/** Returns HAProxy's version, or null if it is not installed. */
export function haproxyVersion(): string | null {
  const { status, stdout } = spawnSync('haproxy', ['-v'], { env: withSystemPath, encoding: 'utf8' });
  return status === 0 ? (/version (\S+)/.exec(stdout)?.[1] ?? 'unknown') : null;
}

/** Starts HAProxy as one process with one thread. Its CrStates route returns 200 while all checks pass. */
export async function startHaproxy(world: World, folder: string, port: number): Promise<ChildProcess> {
  const file = join(folder, 'haproxy.cfg');
  await writeFile(file, configuration(world, port));
  return spawn('haproxy', ['-db', '-q', '-f', file], {
    env: withSystemPath,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
}

function configuration({ caches, monitoring }: World, port: number): string {
  // The monitor polls at 97 % of the configured interval.
  const intervalMs = Math.round(Number(monitoring.config['heartbeat.polling.interval']) * 0.97);
  return `global
  maxconn 100
  nbthread 1
defaults
  mode http
  timeout connect 2s
  timeout client 2s
  timeout server 2s
frontend states
  bind 127.0.0.1:${port}
  monitor-uri /publish/CrStates
  monitor fail if { nbsrv(caches) lt ${caches.length} }
backend caches
  option httpchk GET /_astats?application=system&inf.name=bond0
  http-check expect string inf.speed
  default-server check inter ${intervalMs}
${caches.map((cache) => `  server ${cache.name} ${cache.address}:${cache.port}\n`).join('')}`;
}
