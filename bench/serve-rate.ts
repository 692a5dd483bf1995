import { execFile, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { MonitorUnderTest } from './monitor-under-test.ts';
import type { NginxCaches } from './nginx-caches.ts';
import { chosenNumbers, chosenWindow, inTurns, median, printHeader, printRow, ratioCell } from './turns.ts';

/** Prints the CrStates responses per second as a ratio to `plain-server.ts`. The monitor polls throughout. */
export async function compareServing(nginx: NginxCaches, port: number): Promise<void> {
  const [caches = 0] = chosenNumbers('BENCH_CACHES', [4000]);
  const seconds = Math.ceil(chosenWindow().measureMs / 1000);
  const monitor = await startServing(caches, nginx, port);
  const statesUrl = `${monitor.url}/publish/CrStates`;
  const plain = fork(join(import.meta.dirname, 'plain-server.ts'), [statesUrl]);
  try {
    const [plainPort] = await once(plain, 'message', { signal: AbortSignal.timeout(60_000) });
    const urls = { plain: `http://127.0.0.1:${plainPort}`, monitor: monitor.url };
    // Warms up both servers.
    for (const url of Object.values(urls)) await requestRate(url, 1);
    const ratesOf = await inTurns(['plain', 'monitor'] as const, (name) => requestRate(urls[name], seconds));
    const { byteLength } = await (await fetch(urls.plain)).arrayBuffer();
    printHeader('caches', 'body', 'responses per second, times plain-server.ts');
    printRow(caches, `${(byteLength / 1000).toFixed(0)} KB`, ratioCell(ratesOf('monitor'), ratesOf('plain')));
    console.log(
      `\nResponses per second: monitor ${median(ratesOf('monitor')).toFixed(0)}, plain server ${median(ratesOf('plain')).toFixed(0)}`,
    );
  } finally {
    plain.kill();
    await monitor.stop();
  }
}

/** Starts a monitor that polls each cache once a second, and lets it warm up. */
async function startServing(caches: number, nginx: NginxCaches, port: number): Promise<MonitorUnderTest> {
  const world = { cachePort: nginx.port, edges: caches, intervals: { health: 1000 } };
  const tested = await MonitorUnderTest.start('monitor', port, world, { stat_polling: false });
  await sleep(3000);
  return tested;
}

/** Requests CrStates as fast as possible over eight connections, and returns the responses per second. */
async function requestRate(url: string, seconds: number): Promise<number> {
  const args = ['-t1', '-c8', `-d${seconds}s`, `${url}/publish/CrStates`];
  const { stdout } = await promisify(execFile)('wrk', args);
  if (stdout.includes('Non-2xx'))
    throw new Error(`${url} answered with errors, so its rate is not valid:\n${stdout}`);
  return Number(/Requests\/sec:\s+([\d.]+)/.exec(stdout)?.[1] ?? Number.NaN);
}
