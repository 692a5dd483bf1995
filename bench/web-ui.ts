import { once } from 'node:events';
import { createServer, get, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Browser } from 'playwright-core';
import { temporaryFolder } from '../common/testing/folders.ts';
import { launchBrowser, missingBrowser, openPage } from '../e2e/ui/browser.ts';
import { portOf } from '../monitor/testing/servers.ts';
import { measureHistory } from './history-memory.ts';
import { largeCdn } from './large-cdn.ts';
import { MonitorUnderTest } from './monitor-under-test.ts';
import type { NginxCaches } from './nginx-caches.ts';
import { cpuSeconds } from './process-usage.ts';
import { median } from './turns.ts';

const LOADS = 7;
const ROUNDS = 5;
const SETTLE_MS = 10_000;
const WINDOW_MS = 30_000;

/** The URL fragments of the ten open pages. */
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

/** The first row of each view that is timed. */
const FIRST_ROWS = {
  caches: '#caches-grid .rows .row:not([hidden])',
  cachegroups: '#cachegroups-rows tr',
  events: '#events-all .event',
};

/** Measures the time to a page's first rows with a full history, and the monitor's CPU cost for ten open pages. */
export async function measureWebUi(caches: number, nginx: NginxCaches, port: number): Promise<void> {
  if (missingBrowser !== null) throw new Error(missingBrowser);
  // The worst case: a peer takes one cache down and up in turn, so the verdicts change every second.
  let isAvailable = true;
  const peer = createServer((request, response) => {
    if (!request.url?.startsWith('/publish/')) return void response.writeHead(404).end();
    isAvailable = !isAvailable;
    response.end(
      JSON.stringify({
        caches: { [flapping]: { isAvailable, ipv4Available: isAvailable } },
        deliveryServices: {},
      }),
    );
  });
  await once(peer.listen(0, '127.0.0.1'), 'listening');
  const intervals = { health: 6000, peers: 1000 };
  const world = largeCdn({ caches, cachePort: nginx.port, peerPort: portOf(peer), intervals });
  const flapping = String(world.caches[2]?.name);
  using folder = temporaryFolder();
  const backup = join(folder.path, 'backup');
  await measureHistory(
    world.cdn,
    world.caches.map(({ name }) => name),
    `${backup}.history`,
  );
  const monitor = await MonitorUnderTest.startOn(world, port, {
    settings: { stat_polling: false, health_protocol: 'pessimistic', tmconfig_backup_file: backup },
    isProbed: true,
    nodeFlags: ['--v8-pool-size=1'],
  });
  const browser = await launchBrowser();
  try {
    await measureLoading(monitor);
    await sleep(SETTLE_MS);
    for (const [view, row] of Object.entries(FIRST_ROWS)) {
      const times = [];
      for (let load = 0; load < LOADS; load++)
        times.push(await firstRowsMs(browser, `${monitor.url}/#${view}`, row));
      console.log(`First rows of #${view}: median ${median(times)} ms, of ${times.join(', ')}`);
    }
    const requests = await requestsOfPages(browser, monitor.url, fragments(flapping));
    const added = [];
    for (let round = 0; round < ROUNDS; round++) {
      const alone = await corePercent(monitor.pid, () => sleep(WINDOW_MS));
      // Pages that have just been opened get a few early versions of the tables. This measures pages that stay open.
      await replay(requests, SETTLE_MS);
      const watched = await corePercent(monitor.pid, () => replay(requests, WINDOW_MS));
      console.log(
        `The monitor takes ${alone.toFixed(1)} % of a core alone, and ${watched.toFixed(1)} % with ten pages`,
      );
      added.push(watched - alone);
    }
    console.log(
      `Ten pages (${requests.length} requests in ${WINDOW_MS / 1000} s) add ${median(added).toFixed(1)} % of a core in the median`,
    );
  } finally {
    await browser.close();
    await monitor.stop();
    peer.close();
  }
}

/** Waits until a monitor that has just become ready has read its history. */
async function measureLoading(monitor: MonitorUnderTest): Promise<void> {
  const startMs = performance.now();
  await monitor.loopStats();
  const hasWeek = async (): Promise<boolean> => {
    const { historyFromMs } = JSON.parse(await (await fetch(`${monitor.url}/api/changes?to=0`)).text());
    return historyFromMs !== null && Date.now() - historyFromMs > 60_000;
  };
  while (!(await hasWeek())) await sleep(250);
  const tookMs = Math.round(performance.now() - startMs);
  const { blockCpuMs } = await monitor.loopStats();
  console.log(
    `The history is read ${tookMs} ms after the monitor is ready; longest turn: ${Math.round(blockCpuMs)} ms of CPU`,
  );
}

/** Measures from the start of navigation, with an empty browser cache. */
async function firstRowsMs(browser: Browser, url: string, row: string): Promise<number> {
  const page = await browser.newPage();
  await page.goto(url, { waitUntil: 'commit' });
  const ms = await page.evaluate<number>(`(async () => {
    while (!document.querySelector('${row}')) await new Promise(requestAnimationFrame);
    await new Promise(requestAnimationFrame);
    return Math.round(performance.now());
  })()`);
  await page.close();
  return ms;
}

interface PageRequest {
  readonly page: string;
  readonly url: string;
  /** The time since the recording began. */
  readonly atMs: number;
}

/**
 * Records what open pages request. Measuring with the browser running would be wrong on a small machine: it takes
 * all cores, and so makes every poll of the monitor cost more CPU time.
 */
async function requestsOfPages(
  browser: Browser,
  url: string,
  shown: readonly string[],
): Promise<PageRequest[]> {
  const pages = [];
  for (const fragment of shown)
    pages.push((await openPage(browser, `${url}/${fragment}`, undefined, '#live[data-live="true"]')).page);
  await sleep(SETTLE_MS);
  const requests: PageRequest[] = [];
  const startMs = performance.now();
  for (const page of pages)
    page.on('request', (request) =>
      requests.push({ page: page.url(), url: request.url(), atMs: performance.now() - startMs }),
    );
  await sleep(WINDOW_MS);
  for (const page of pages) await page.close();
  return requests.filter(({ atMs }) => atMs < WINDOW_MS);
}

/** Sends the requests at their times, with gzip and entity tags as a browser does. */
async function replay(requests: readonly PageRequest[], forMs: number): Promise<void> {
  const tags = new Map<string, string>();
  const send = async ({ page, url, atMs }: PageRequest): Promise<void> => {
    await sleep(atMs);
    const headers = { 'Accept-Encoding': 'gzip', 'If-None-Match': tags.get(page + url) ?? '""' };
    const response = await new Promise<IncomingMessage>((resolve, reject) =>
      get(url, { headers }, resolve).on('error', reject),
    );
    if (response.statusCode !== 200 && response.statusCode !== 304)
      throw new Error(`${url}: status ${response.statusCode}`);
    tags.set(page + url, response.headers.etag ?? '""');
    await once(response.resume(), 'end');
  };
  await Promise.all([sleep(forMs), ...requests.filter(({ atMs }) => atMs < forMs).map(send)]);
}

async function corePercent(pid: number, during: () => Promise<void>): Promise<number> {
  const [before, startMs] = [cpuSeconds(pid), performance.now()];
  await during();
  return ((cpuSeconds(pid) - before) * 100_000) / (performance.now() - startMs);
}
