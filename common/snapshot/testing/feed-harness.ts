import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { ManualTimers } from '../../testing/manual-time.ts';
import { until as untilNamed } from '../../testing/waiting.ts';
import { FakeTrafficOps } from '../../traffic-ops/testing/fake-traffic-ops.ts';
import { MONITOR } from '../../traffic-ops/testing/fixtures.ts';
import { TrafficOpsFeed, type TrafficOpsFeedOptions } from '../feed/feed.ts';
import type { Snapshot } from '../monitoring.ts';

export interface FeedHarness {
  readonly trafficOps: FakeTrafficOps;
  readonly feed: TrafficOpsFeed;
  readonly options: TrafficOpsFeedOptions;
  readonly snapshots: Snapshot[];
  readonly logLines: string[];
  readonly files: { readonly crConfig: string; readonly monitoring: string };
}

/** Creates a stopped feed and a running fake Traffic Ops. Both are cleaned up after the test. */
export async function feedHarness(
  test: TestContext,
  changes: Partial<TrafficOpsFeedOptions> = {},
): Promise<FeedHarness> {
  const trafficOps = new FakeTrafficOps();
  await trafficOps.open();
  const directory = await mkdtemp(path.join(tmpdir(), 'traffic-ops-feed-'));
  const files = {
    crConfig: path.join(directory, 'crconfig.backup'),
    monitoring: path.join(directory, 'tmconfig.backup'),
  };
  const snapshots: Snapshot[] = [];
  const logLines: string[] = [];
  const write = (level: string) => (message: string) => void logLines.push(`${level}: ${message}`);
  const options: TrafficOpsFeedOptions = {
    connection: { url: trafficOps.url, username: 'tm', password: 'secret', insecure: false },
    configuredCdn: '',
    monitorName: MONITOR,
    userAgent: 'test/1',
    backupFiles: files,
    retry: { minMs: 2, maxMs: 10, diskAfterFailures: 1 },
    fallbackIntervalMs: 20,
    shrinkHoldMs: 0,
    historyCount: 10,
    log: { error: write('error'), warning: write('warning'), info: write('info'), debug: write('debug') },
    onSnapshot: (snapshot) => void snapshots.push(snapshot),
    requestTimeoutMs: 120_000,
    timers: new ManualTimers(),
    ...changes,
  };
  const feed = new TrafficOpsFeed(options);
  test.after(async () => {
    await feed.stop();
    await trafficOps.close();
    await rm(directory, { recursive: true });
  });
  return { trafficOps, feed, options, snapshots, logLines, files };
}

/** Waits until a condition is true. The timeout error shows the condition's source code. */
export const until = (isTrue: () => boolean | Promise<boolean>): Promise<void> =>
  untilNamed(String(isTrue), isTrue);

/** Waits for at least three more polls of Traffic Ops. Use it to check that something does not happen. */
export async function waitForPolls(trafficOps: FakeTrafficOps): Promise<void> {
  const requests = (): number => trafficOps.lines.filter((line) => line.includes('monitoring')).length;
  const before = requests();
  // One request may be on its way already, and a new snapshot makes a poll ask twice.
  await until(() => requests() >= before + 5);
}
