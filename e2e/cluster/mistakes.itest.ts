import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { ask } from '../../monitor/testing/asking.ts';
import { CFG_ANNOTATIONS } from '../../operator/resources/pod-template.ts';
import type { Behaviour } from '../../sim/simulated-cache.ts';
import { whyNoCluster } from './requirements.ts';
import type { GuardedCdn } from './testing/guarded-cdn.ts';
import { guardedRelease, NO_IMAGE, REFUSED } from './testing/guarded-release.ts';
import type { LocalCluster } from './testing/local-cluster.ts';

const title = 'mistakes in a release, with the real Helm:';
const skip = whyNoCluster() ?? false;

describe(title, { skip, timeout: 3_000_000 }, () => {
  let cluster: LocalCluster;
  let guarded: GuardedCdn;
  let service: string;
  let isUnfinished = false;

  const release = guardedRelease();
  const { kubectl, until, monitors, groups, groupOf, serviceAddress, releaseStatus } = release;
  const { upgrade, untilReason, untilDown, cacheAt } = release;

  /** Afterwards routers have the same address and the right verdicts, and a new status arrives. */
  const step = (what: string, work: () => Promise<void>): void =>
    void test(what, async () => {
      assert.ok(!isUnfinished, 'an earlier step has failed');
      isUnfinished = true;
      await work();
      assert.equal(await serviceAddress(), service);
      guarded.publish((monitoring) => ({
        ...monitoring,
        trafficServers: monitoring.trafficServers.map((server) =>
          server.hostname === cacheAt(1) ? { ...server, status: 'ADMIN_DOWN' } : server,
        ),
      }));
      await untilDown(0, 1);
      guarded.publish();
      await untilDown(0);
      isUnfinished = false;
    });

  before(async () => {
    ({ cluster, guarded } = await release.open());
    // The first cache is dead all the time, so no old monitor reaches it either.
    await guarded.cdn.farm.update(cacheAt(0), { httpStatus: 500 });
    await upgrade({ one: {} });
    service = await serviceAddress();
  });

  after(release.close);

  step('a move to nodes that the caches refuse stalls', async () => {
    await assert.rejects(
      upgrade({ one: REFUSED }),
      /ReachesLess: .*tm-one-1 cannot poll 11 caches .*status: 403/,
    );
    assert.equal(await monitors('spec.nodeName'), 'node-2 node-3');
  });

  step('a stalled rollout keeps its good monitor while the caches are silent', async () => {
    await assert.rejects(upgrade({ one: NO_IMAGE }), /PodCannotStart: tm-one-1/);
    const pods = await monitors('metadata.uid');
    const behave = (behaviour: Behaviour) =>
      Promise.all(guarded.cdn.world.caches.map(({ name }) => guarded.cdn.farm.update(name, { behaviour })));
    await behave({ kind: 'hang' });
    await kubectl('wait pod/tm-one-0 --for=condition=Ready=false --timeout=120s');
    await untilReason('one', 'Available', 'NoMonitorReady');
    await behave({ kind: 'healthy' });
    await kubectl('wait pod/tm-one-0 --for=condition=Ready --timeout=120s');
    assert.equal(await monitors('metadata.uid'), pods);
    await upgrade({ one: {} });
  });

  step('a wrong password stalls, and can be forced', async () => {
    const wrong = { trafficOps: { url: guarded.cdn.trafficOps.url, existingSecret: 'wrong' } };
    await assert.rejects(upgrade({ one: {} }, wrong), /ReachesLess: .*tm-one-1 cannot use Traffic Ops/);
    await upgrade({ one: { forceRollout: true } }, wrong);
    await upgrade({ one: {} });
  });

  step('a group whose successor cannot start stays, even if that is deleted', async () => {
    const pods = await monitors('metadata.uid');
    await assert.rejects(upgrade({ two: NO_IMAGE }), /two: PodCannotStart/);
    await kubectl('delete tmg two --timeout=120s');
    await untilReason('one', 'Ready', 'UpToDate');
    await until('the pods of two to go', async () => (await monitors('metadata.uid')) === pods);
    await upgrade({ one: {} });
  });

  step('a group whose successor is refused by the caches stays, and Helm rolls back', async () => {
    const pods = await monitors('metadata.uid');
    const failing = upgrade({ two: REFUSED }, {}, '--rollback-on-failure');
    await assert.rejects(failing, /one: SuccessorReachesLess: .*status: 403/);
    assert.equal(await releaseStatus(), 'deployed');
    await until(
      'two to go',
      async () => (await groups()) === 'one' && (await monitors('metadata.uid')) === pods,
    );
  });

  step('a new pod does not get a snapshot that the monitors hold back', async () => {
    guarded.publish((monitoring) => JSON.parse(JSON.stringify(monitoring).replaceAll('/_astats', '/_astat')));
    assert.match(
      await untilReason('one', 'TrafficOpsReachable', 'SnapshotHeldBack'),
      /changes health.polling.url/,
    );
    await cluster.deletePods('tm-one-0', 'tm-one-1');
    await untilReason('one', 'Available', 'NoMonitorReady');
    await untilDown(0);
  });

  step('two groups hold a closed port back together, and follow it once a pod has served it', async () => {
    await upgrade({ one: {}, two: {} });
    const { world, trafficOps } = guarded.cdn;
    const closed = world.caches.flatMap(({ cachegroup }, index) =>
      cachegroup === world.caches[1]?.cachegroup ? index : [],
    );
    const publish = (path: string): number => {
      guarded.publish((monitoring) => ({
        ...JSON.parse(JSON.stringify(monitoring).replaceAll('/_astats?', path)),
        trafficServers: monitoring.trafficServers.map((server) =>
          closed.some((index) => cacheAt(index) === server.hostname) ? { ...server, port: 9 } : server,
        ),
      }));
      return trafficOps.content.snapshot.stats.date;
    };
    const fromPods = async (path: string): Promise<string[]> =>
      Promise.all(
        (await monitors('status.podIP'))
          .split(' ')
          .map(async (host) => (await ask({ host, port: 8080, path, timeoutMs: 10_000 })).text),
      );
    const dates = async (): Promise<number[]> =>
      (await fromPods('/publish/CrConfig')).map((text) => JSON.parse(text).stats.date);
    const untilAllHold = () =>
      until('all pods to hold the snapshot back', async () =>
        (await fromPods('/api/overview')).every((text) => JSON.parse(text).heldSnapshot !== null),
      );
    const replace = async (pods: string): Promise<void> => {
      await cluster.deletePods(...pods.split(' '));
      await until(
        'new pods',
        async () => (await monitors('status.containerStatuses[0].ready')) === 'true true true true',
      );
    };

    // The new path works, so the group without the closed port passes its own trial.
    const held = publish('/_astats?new&');
    await untilAllHold();
    await replace('tm-one-0 tm-two-0');
    await untilAllHold();
    assert.ok(!(await dates()).includes(held));
    await untilDown(0);

    // One pod gets the settings of a monitor that holds nothing back, while no operator could replace it.
    const released = publish('/_astat?');
    await release.withoutOperator(async () => {
      const cfg = await kubectl('get configmap tm-one --output=jsonpath={.data.traffic_monitor\\.cfg}');
      const setCfg = (text: string) => {
        const metadata = { annotations: { [CFG_ANNOTATIONS['traffic_monitor.cfg']]: text } };
        const patch = JSON.stringify({ spec: { template: { metadata } } });
        return cluster.kubectl('patch', 'statefulset/tm-one', '--namespace=cdn', '--patch', patch);
      };
      const revision = await kubectl('get statefulset tm-one --output=jsonpath={.status.updateRevision}');
      await setCfg(JSON.stringify({ ...JSON.parse(cfg), snapshot_shrink_hold_ms: 0 }));
      await replace('tm-one-0');
      await setCfg(`${cfg.trimEnd()}\n`);
      await kubectl(`label pod tm-one-0 controller-revision-hash=${revision} --overwrite`);
    });
    await until('all pods to follow', async () => (await dates()).every((date) => date === released));
    await until('the operator to follow', async () =>
      (await untilReason('one', 'TrafficOpsReachable', 'SnapshotHeldBack')).includes(
        new Date(released * 1000).toISOString(),
      ),
    );
    await replace('tm-one-0');
    await untilAllHold();
    assert.deepEqual([...new Set(await dates())], [released]);
    await untilDown(0, ...closed);
    guarded.publish();
    await untilDown(0);
    await upgrade({ one: {} });
  });

  step('a cluster without IPv6 gets a condition', async () => {
    const ipv6 = { address: '2001:db8::1', gateway: null, serviceAddress: true };
    guarded.publish((monitoring) => ({
      ...monitoring,
      trafficServers: monitoring.trafficServers.map((server) => ({
        ...server,
        interfaces: server.interfaces.map((one) => ({ ...one, ipAddresses: [...one.ipAddresses, ipv6] })),
      })),
    }));
    assert.match(await untilReason('one', 'IpFamiliesReachable', 'NoIPv6'), /ipv4forboth/);
  });

  const asObjects = { groupsAsObjects: true };

  step('groups become objects of the release without a new pod, and then follow the values', async () => {
    await upgrade({ one: { handoverTimeoutSeconds: 30, failbackAfterSeconds: 7 } });
    const pods = await monitors('metadata.uid');
    await upgrade({ one: { handoverTimeoutSeconds: 30, failbackAfterSeconds: 7 } }, asObjects);
    assert.match(
      await cluster.helm.run(['get', 'manifest', 'tm', '--namespace=cdn']),
      /^kind: TrafficMonitorGroup$/m,
    );
    await upgrade({ one: { handoverTimeoutSeconds: 40 } }, asObjects);
    const { handoverTimeoutSeconds, failbackAfterSeconds } = (await groupOf('one')).spec;
    assert.deepEqual([handoverTimeoutSeconds, failbackAfterSeconds], [40, 60]);
    assert.equal(await monitors('metadata.uid'), pods);
  });

  step('as objects too, a failed rename is rolled back, and a good one ends the old group', async () => {
    const pods = await monitors('metadata.uid');
    const failing = upgrade({ two: NO_IMAGE }, asObjects, '--rollback-on-failure', '--timeout=60s');
    await assert.rejects(failing, /has been rolled back/);
    await until(
      'two to go',
      async () => (await groups()) === 'one' && (await monitors('metadata.uid')) === pods,
    );
    const monitorConfig = { max_body_bytes: 1_000_000, log_location_debug: 'stdout' };
    await upgrade({ three: { replicas: 1, monitorConfig } }, asObjects);
    await until('one to go', async () => (await monitors('metadata.name')) === 'tm-three-0');
    const cfg = await kubectl('get configmap tm-three --output=jsonpath={.data.traffic_monitor\\.cfg}');
    assert.partialDeepStrictEqual(JSON.parse(cfg), monitorConfig);
    const three = await monitors('metadata.uid');
    await upgrade({ three: { replicas: 1, monitorConfig } });
    assert.equal(await monitors('metadata.uid'), three);
  });

  step('the only monitor returns from the last good template if it reaches no cache', async () => {
    const failing = upgrade({ three: { replicas: 1, ...REFUSED } });
    await assert.rejects(failing, /ReachesLess: .*tm-three-0 cannot poll 12 caches/);
    await untilDown(0);
    await untilReason('three', 'Stalled', 'ReachesLess');
    await cluster.helm.run(['rollback', 'tm', '--namespace=cdn']);
    await untilReason('three', 'Ready', 'UpToDate');
  });
});
