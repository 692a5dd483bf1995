import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { monitorName } from '../../../../common/ids.ts';
import { programFile } from '../../../../common/testing/programs.ts';
import type { WorldMonitor } from '../../../../sim/world-parts.ts';
import { detectionMs } from '../workload.ts';
import { type Fault, noFailures } from './fault.ts';
import { SingleMonitors } from './single-monitors.ts';
import type { Stage } from './stage.ts';
import { TrafficRouter } from './traffic-router.ts';

const compareProgram = programFile('monitor/compare');
/** Duration of each step; in a real migration it is a day. */
const stepMs = { short: 1500, full: 10_000 };

/** Steps 2 to 4 of docs/guides/migrate-from-go.md; the release exists already, which is the first step. */
export const migration: Fault = {
  name: 'migration, and back',
  about:
    'routers move from two standalone monitors to the Service and back, as in [the migration guide](../../docs/guides/migrate-from-go.md); requests go to the monitors that the routers currently use',
  async run(stage, length) {
    const { cdn, cluster } = stage.fixture;
    const before = cdn.world.monitors;
    const service = await recordOfService(stage);
    const old = await SingleMonitors.prepare(cdn.trafficOps, cluster.hostAddress, service.cachegroup);
    const bootstrap = old.records.map(addressOf);
    const routers: TrafficRouter[] = [];
    const router = (hosts: readonly string[]): TrafficRouter => {
      const one = new TrafficRouter(hosts);
      routers.push(one);
      return one;
    };
    const step = () => sleep(stepMs[length]);
    const start = async () => {
      await old.start();
      await stage.until('the old monitors to answer', () => old.areReady());
      old.matchPodPriority();
    };
    const takeSnapshot = async (monitors: readonly WorldMonitor[]): Promise<void> => {
      await cdn.relay({ monitors });
      const online = monitors.filter(({ status }) => status === 'ONLINE').map(addressOf);
      await stage.until(`routers to know ${online}`, async () =>
        routers.every((router) => `${router.online}` === `${online}`),
      );
      await step();
    };
    try {
      await cdn.relay({ monitors: old.records });
      await start();
      const [first, others] = [router(bootstrap), router(bootstrap)];
      stage.routers = [first.ask, others.ask];
      await takeSnapshot(old.records);

      await compare(`http://${addressOf(service)}`, `http://${bootstrap[0]}`);

      first.configure({ bootstrap: [addressOf(service)], isLocal: true });
      await step();
      await takeSnapshot([...old.records, service]);
      await stage.until('the old monitors to receive states from the Service', () =>
        old.receivesFrom(service.name),
      );
      others.configure({ bootstrap: [addressOf(service)], isLocal: false });
      await takeSnapshot([...withStatus('OFFLINE', old.records), service]);
      await old.stop();
      const late = router([addressOf(service)]);
      await stage.until('a router that starts now to have a snapshot', async () => late.online.length > 0);
      await step();

      await start();
      for (const router of routers) router.configure({ bootstrap, isLocal: true });
      await step();
      await takeSnapshot([...old.records, ...withStatus('OFFLINE', [service])]);
      for (const router of routers) router.configure({ bootstrap, isLocal: false });
      await step();
    } finally {
      stage.routers = [];
      await Promise.all(routers.map((router) => router.close()));
      await old.close();
      await cdn.relay({ monitors: before });
    }
    return noFailures;
  },
};

const addressOf = ({ fqdn, port }: WorldMonitor): string => `${fqdn}:${port}`;

const withStatus = (status: string, monitors: readonly WorldMonitor[]): readonly WorldMonitor[] =>
  monitors.map((monitor) => ({ ...monitor, status }));

/** The server record in Traffic Ops for the routers' Service. */
async function recordOfService(stage: Stage): Promise<WorldMonitor> {
  const address = await stage.routerServiceAddress();
  const [place] = stage.fixture.cdn.world.cachegroups;
  if (place === undefined) throw new Error('the CDN has no cachegroup');
  return {
    name: monitorName('traffic-monitor'),
    fqdn: address,
    ip: address,
    port: 80,
    cachegroup: place.cachegroup,
    status: 'ONLINE',
  };
}

/** Runs the comparison program. Throws with its report if the monitors disagree for too long. */
async function compare(ours: string, theirs: string): Promise<void> {
  // Caches fail continuously here, and each side needs time to notice.
  const toleranceMs = detectionMs + 3000;
  const options = ['--seconds', `${Math.ceil(toleranceMs / 1000) + 2}`, '--tolerance', `${toleranceMs}`];
  const { stdout } = await promisify(execFile)(process.execPath, [
    compareProgram,
    '--ours',
    ours,
    '--theirs',
    theirs,
    ...options,
  ]);
  if (!/^AGREED/m.test(stdout)) throw new Error(stdout);
}
