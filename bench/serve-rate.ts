import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { MonitorUnderTest } from './monitor-under-test.ts';
import type { NginxCaches } from './nginx-caches.ts';

export interface RequestRate {
  readonly requestsPerSecond: number;
  readonly p99: string;
}

export interface ServeRate extends RequestRate {
  readonly caches: number;
  readonly bodyBytes: number;
}

/** Measures CrStates requests per second while the monitor polls its caches. */
export async function measureServeRate(caches: number, nginx: NginxCaches, port: number): Promise<ServeRate> {
  const tested = await startServing(caches, nginx, port);
  try {
    const body = await (await fetch(`${tested.url}/publish/CrStates`)).text();
    return { caches, bodyBytes: body.length, ...(await requestRate(tested, 6)) };
  } finally {
    await tested.stop();
  }
}

/**
 * Starts a monitor that polls each cache once a second, and lets it warm up.
 * @param root the checkout to run; defaults to this one
 */
export async function startServing(
  caches: number,
  nginx: NginxCaches,
  port: number,
  root?: string,
): Promise<MonitorUnderTest> {
  const world = { cachePort: nginx.port, edges: caches, intervals: { health: 1000 } };
  const tested = await MonitorUnderTest.start('monitor', port, world, { stat_polling: false }, root);
  await sleep(3000);
  return tested;
}

/** Requests CrStates as fast as possible over eight connections. Needs `wrk`. */
export async function requestRate({ url }: MonitorUnderTest, seconds: number): Promise<RequestRate> {
  const flags = ['-t1', '-c8', `-d${seconds}s`, '--latency'];
  const { stdout } = await promisify(execFile)('wrk', [...flags, `${url}/publish/CrStates`]);
  return {
    requestsPerSecond: Number(/Requests\/sec:\s+([\d.]+)/.exec(stdout)?.[1] ?? Number.NaN),
    p99: /99%\s+(\S+)/.exec(stdout)?.[1] ?? '?',
  };
}
