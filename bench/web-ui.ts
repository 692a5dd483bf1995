import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Browser } from 'playwright-core';
import { launchBrowser, missingBrowser, openPage } from '../e2e/ui/browser.ts';
import { portOf } from '../monitor/testing/servers.ts';
import { largeCdn } from './large-cdn.ts';
import { MonitorUnderTest } from './monitor-under-test.ts';
import type { NginxCaches } from './nginx-caches.ts';
import { cpuSeconds } from './process-figures.ts';

const LOADS = 7;
const ROUNDS = 3;
const SETTLE_MS = 10_000;
const WINDOW_MS = 30_000;

/** What the ten pages show. */
const fragments = (cache: string): readonly string[] => [
  '#caches',
  '#caches?state=down',
  '#caches?sort=use&order=down',
  `#caches?cache=${cache}`,
  '#caches?ds=ds-1',
  '#caches?q=127.1.0.1',
  '#services',
  '#groups',
  '#events',
  '#trends',
];

const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1] ?? 0;

/** How soon a page shows its first rows, and how much CPU time ten open pages cost the monitor. */
export async function measureWebUi(caches: number, nginx: NginxCaches, port: number): Promise<void> {
  if (missingBrowser !== null) throw new Error(missingBrowser);
  // A peer changes its verdict on one cache with each answer, so the monitor can never reuse its tables for long.
  let isAvailable = true;
  const peer = createServer((request, response) => {
    if (!request.url?.startsWith('/publish/')) return void response.writeHead(404).end();
    isAvailable = !isAvailable;
    response.end(JSON.stringify({ caches: { [flapping]: { isAvailable } }, deliveryServices: {} }));
  });
  await once(peer.listen(0, '127.0.0.1'), 'listening');
  const intervals = { health: 6000, peers: 1000 };
  const world = largeCdn({ caches, cachePort: nginx.port, peerPort: portOf(peer), intervals });
  const flapping = String(world.caches[2]?.name);
  const monitor = await MonitorUnderTest.startOn(world, port, {
    settings: { stat_polling: false },
    nodeFlags: ['--v8-pool-size=1'],
  });
  const browser = await launchBrowser();
  try {
    await sleep(SETTLE_MS);
    const times = [];
    for (let load = 0; load < LOADS; load++) times.push(await firstRowsMs(browser, monitor.url));
    console.log(`First rows of ${caches} caches: median ${median(times)} ms, of ${times.join(', ')}`);
    const added = [];
    for (let round = 0; round < ROUNDS; round++) {
      const alone = await corePercent(monitor.pid);
      const pages = [];
      for (const fragment of fragments(flapping))
        pages.push(
          await openPage(browser, `${monitor.url}/${fragment}`, undefined, '#live[data-live="true"]'),
        );
      const watched = await corePercent(monitor.pid);
      for (const { page } of pages) await page.close();
      console.log(
        `The monitor takes ${alone.toFixed(1)} % of a core alone, and ${watched.toFixed(1)} % with ten pages`,
      );
      added.push(watched - alone);
    }
    console.log(`Ten pages add ${median(added).toFixed(1)} % of a core in the median`);
  } finally {
    await browser.close();
    await monitor.stop();
    peer.close();
  }
}

/** From the start of the navigation, with an empty browser cache. */
async function firstRowsMs(browser: Browser, url: string): Promise<number> {
  const page = await browser.newPage();
  await page.goto(url, { waitUntil: 'commit' });
  await page.locator('#caches-grid .rows .row:not([hidden])').first().waitFor();
  const ms = Math.round(await page.evaluate(() => performance.now()));
  await page.close();
  return ms;
}

async function corePercent(pid: number): Promise<number> {
  await sleep(SETTLE_MS);
  const [before, startMs] = [cpuSeconds(pid), performance.now()];
  await sleep(WINDOW_MS);
  return ((cpuSeconds(pid) - before) * 100_000) / (performance.now() - startMs);
}
