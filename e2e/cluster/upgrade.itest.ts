import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { cdnName } from '../../common/ids.ts';
import { reportTime } from '../../common/testing/timings.ts';
import { routerServiceName } from '../../operator/resources/names.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { chartFolder, type Values } from '../chart/helm.ts';
import { buildLastRelease, type ReleasedChart } from '../releases/last-release.ts';
import { imageValues } from './image-name.ts';
import { programArchive } from './program-image.ts';
import { whyNoCluster } from './requirements.ts';
import { isReady, type Pod } from './testing/cdn-fixture.ts';
import { raisePriority } from './testing/cpu-scheduling.ts';
import { type FailingCaches, watchFailingCaches } from './testing/faults/router-view.ts';
import { objectsWithIds } from './testing/inventory.ts';
import { LocalCluster } from './testing/local-cluster.ts';
import { createVolumes } from './testing/volumes.ts';
import { untilWebUi } from './testing/web-ui.ts';
import { cdnSize, intervals, NEVER_FOUND_MS } from './testing/workload.ts';

const missing = whyNoCluster();
if (missing !== null) console.log(`SKIPPED: an upgrade from the last release: ${missing}`);

const earlierImage = 'localhost/traffic-monitor-operator:earlier';
const groups = { amer: 'new-york', apac: 'tokyo', emea: 'london' };
const timeoutMs = 300_000;

describe('an upgrade from the last release', { skip: missing ?? false, timeout: 1_800_000 }, () => {
  let earlier: ReleasedChart;
  let cluster: LocalCluster;
  let cdn: SimulatedCdn;
  let failing: FailingCaches;

  const run = async (image: string, ...args: readonly string[]): Promise<void> => {
    const values: Values = {
      persistence: { enabled: true, storageClass: 'local' },
      webUi: { host: 'monitor.test', ingress: { enabled: true } },
      cdn: cdn.world.cdn,
      trafficOps: { url: cdn.trafficOps.url, existingSecret: 'traffic-ops' },
      image: { ...imageValues(image), pullPolicy: 'Never' },
      groups: Object.fromEntries(
        Object.entries(groups).map(([name, location]) => [name, { location, replicas: 2 }]),
      ),
    };
    const isRollback = args[0] === 'rollback';
    const line = [...args, '--namespace', cluster.namespace, '--wait'];
    await cluster.helm.run(line, isRollback ? null : values);
    await cluster.until(`monitors of ${image}`, () => isSettled(image), timeoutMs);
  };

  const isSettled = async (image: string): Promise<boolean> => {
    const { admin, namespace } = cluster;
    const found = await admin.list(
      `/apis/trafficcontrol.cdn/v1alpha1/namespaces/${namespace}/trafficmonitorgroups`,
    );
    const selector = 'labelSelector=app.kubernetes.io%2Fname%3Dtraffic-monitor';
    const pods = (await admin.list(`/api/v1/namespaces/${namespace}/pods?${selector}`)) as readonly Pod[];
    return (
      found.length === 3 &&
      found.every(({ status }) => (status as { appliedMembers?: string }).appliedMembers === '2/2') &&
      pods.length === 6 &&
      pods.every((pod) => isReady(pod) && pod.spec.containers?.[0]?.image === image)
    );
  };

  before(async () => {
    earlier = await buildLastRelease();
    const present = await programArchive();
    cluster = await LocalCluster.open(undefined, earlier.archive);
    // Both images have the same name.
    await cluster.local.tagImage(cluster.image.name, earlierImage);
    await cluster.local.importImage(present);
    raisePriority();
    cdn = await SimulatedCdn.start({
      address: cluster.hostAddress,
      world: { ...cdnSize, intervals, profile: { connectionTimeoutMs: intervals.timeout } },
    });
    await cluster.createNamespace();
    const { username, password } = cdn.trafficOps;
    await cluster.admin.create(`/api/v1/namespaces/${cluster.namespace}/secrets`, {
      metadata: { name: 'traffic-ops' },
      stringData: { username, password },
    });
    await createVolumes(cluster, 6);
    await run(earlierImage, 'install', 'tm', earlier.chart);
    const ask = await cluster.reachService(routerServiceName(cdnName(cdn.world.cdn)), 80);
    assert.ok(ask !== null);
    // kube-proxy learns of ready pods a moment later than this test.
    const isServed = async (): Promise<boolean> => (await ask('/publish/CrStates', 2000)).status === 200;
    await cluster.until('the first answer through the Service', isServed, timeoutMs);
    failing = watchFailingCaches(cdn, ask);
  });

  after(async () => {
    await failing?.restore();
    await failing?.view.stop();
    await cdn?.close();
    await cluster?.close();
    earlier?.remove();
  });

  /** Runs a step and returns the objects that it recreated or deleted. */
  const watched = async (what: string, step: () => Promise<void>): Promise<readonly string[]> => {
    const before = await objectsWithIds(cluster);
    await step();
    const { samples, refusals, falseDownExamples, longestGapMs, slowestMs, slowestWhere } =
      failing.view.observations();
    // Requests between two steps count for the next one.
    failing.view.begin();
    const now = await objectsWithIds(cluster);
    console.log(`${what}: ${samples} requests, longest gap ${longestGapMs.toFixed(0)} ms`);
    await untilWebUi(cluster);
    reportTime(`${what}: slowest detection`, slowestMs);
    assert.deepEqual([refusals, falseDownExamples], [[], []]);
    assert.ok(slowestMs <= NEVER_FOUND_MS, `broken but available: ${slowestWhere}`);
    return [...before].filter(([name, uid]) => now.get(name) !== uid).map(([name]) => name);
  };
  const upgrade = () => run(cluster.image.name, 'upgrade', 'tm', chartFolder);

  test('does not affect routers, and recreates only pods and Jobs', async () => {
    const changed = await watched('upgrade', upgrade);
    const isExpected = /^(Pod|Job) /;
    assert.deepEqual(
      changed.filter((name) => !isExpected.test(name)),
      [],
    );
  });

  test('does not affect routers if the image goes first, under the old chart', async () => {
    await watched('rollback', () => run(earlierImage, 'rollback', 'tm', '1'));
    await watched('new image', () => run(cluster.image.name, 'upgrade', 'tm', earlier.chart));
    await watched('new chart', upgrade);
  });

  test('can be rolled back and repeated without affecting routers', async () => {
    await watched('rollback', () => run(earlierImage, 'rollback', 'tm', '1'));
    await watched('upgrade', async () => {
      await upgrade();
      // Waits for the open requests, so that they count too.
      await failing.view.stop();
    });
  });
});
