import type { TestContext } from 'node:test';
import { cachegroupName, monitorName } from '../../../common/ids.ts';
import { type MonitorChild, MonitorFolder } from '../../../monitor/testing/monitor-child.ts';
import { SimulatedCdn, type SimulatedCdnOptions } from '../../../sim/simulated-cdn.ts';
import type { WorldMonitor } from '../../../sim/world-parts.ts';

/** A simulated CDN and its monitor as a separate process. Both end with the test. */
export interface WatchedCdn {
  readonly cdn: SimulatedCdn;
  readonly folder: MonitorFolder;
  readonly monitor: MonitorChild;
  readonly url: string;
}

export async function watchCdn(
  t: TestContext,
  options: SimulatedCdnOptions,
  settings: Readonly<Record<string, unknown>> = {},
): Promise<WatchedCdn> {
  const cdn = await SimulatedCdn.start(options);
  t.after(() => cdn.close());
  const folder = await MonitorFolder.create(t, cdn);
  folder.write({ monitor: settings });
  const monitor = folder.start(t);
  await folder.untilOpen(monitor);
  return { cdn, folder, monitor, url: `http://127.0.0.1:${folder.port}/` };
}

/** The monitor under test, and a peer that listens on this port. */
export const withPeerAt = (port: number): readonly WorldMonitor[] =>
  [1, port].map((each, index) => ({
    name: monitorName(`tm-0${index + 1}`),
    fqdn: '127.0.0.1',
    ip: '127.0.0.1',
    port: each,
    cachegroup: cachegroupName('london'),
    status: 'ONLINE',
  }));
