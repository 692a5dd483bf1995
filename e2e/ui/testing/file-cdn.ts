import fs from 'node:fs';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { dump } from 'js-yaml';
import { testFolder } from '../../../common/testing/folders.ts';
import { until } from '../../../common/testing/waiting.ts';
import { MonitorChild } from '../../../monitor/testing/monitor-child.ts';
import { httpServer } from '../../../monitor/testing/servers.ts';
import { freePort } from '../../../sim/listening.ts';

export interface FileCachegroup {
  readonly name: string;
  /** Latitude and longitude. */
  readonly at?: readonly [number, number];
  readonly caches?: number;
  readonly isDead?: boolean;
}

/** Starts a lone monitor whose CDN file has only liveness checks, and returns the address of its web UI. */
export async function watchFile(t: TestContext, cachegroups: readonly FileCachegroup[]): Promise<string> {
  const { port } = await httpServer(t, (_, response) => void response.end());
  const closedPort = await freePort();
  const entries = cachegroups.map(({ name, at, caches = 1, isDead }) => {
    // Only the first cache is polled, so that 10,000 of them need little CPU. The others are up, or out if it is dead.
    const cacheOf = (index: number) => ({
      ...{ ip: '127.0.0.1', port: isDead ? closedPort : port },
      ...(index > 0 && { status: isDead ? 'ADMIN_DOWN' : 'ONLINE' }),
    });
    const all = Array.from({ length: caches }, (_, index) => [`${name}-${index}`, cacheOf(index)]);
    return [name, { ...(at && { latitude: at[0], longitude: at[1] }), caches: Object.fromEntries(all) }];
  });
  const folder = testFolder(t);
  const file = path.join(folder, 'cdn.yaml');
  const profile = { 'health.service.url': 'http://${hostname}/', 'health.connection.timeout': '1m' };
  fs.writeFileSync(
    file,
    dump({ name: 'cdn', profiles: { default: profile }, cachegroups: Object.fromEntries(entries) }),
  );
  const monitor = new MonitorChild(t, ['--cdn', file, '--listen', '127.0.0.1:0']);
  await until('readiness', () => monitor.stdout.includes('ready after'), 300_000);
  return /the web UI is at (\S+)/.exec(monitor.stdout)?.[1] ?? '';
}
