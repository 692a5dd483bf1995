import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { ask } from '../../monitor/testing/asking.ts';
import type { PublishedState } from '../../monitor/testing/monitor-child.ts';
import type { TrafficMonitorGroup } from '../../operator/api/v1alpha1/trafficmonitorgroup.ts';
import type { Behaviour } from '../../sim/simulated-cache.ts';
import { chartFolder, type Values } from '../chart/helm.ts';
import { skipIfExternal } from './found/settings.ts';
import { imageValues } from './image-name.ts';
import { whyNoCluster } from './requirements.ts';
import { raisePriority } from './testing/cpu-scheduling.ts';
import { GuardedCdn } from './testing/guarded-cdn.ts';
import { LocalCluster } from './testing/local-cluster.ts';

const title = 'mistakes in a release, with the real Helm:';
const skip = skipIfExternal(title) || (whyNoCluster() ?? false);

/** The caches refuse the pods of the third node. */
const REFUSED_PREFIX = '198.18.131.';
const onNode = (number: number): Values => ({
  podTemplate: { spec: { nodeSelector: { 'kubernetes.io/hostname': `node-${number}` } } },
});
const REFUSED = onNode(3);
const NO_IMAGE = { image: 'localhost/missing:1' };
const LIMIT_MS = 180_000;

describe(title, { skip, timeout: 3_000_000 }, () => {
  let cluster: LocalCluster;
  let guarded: GuardedCdn;
  let service: string;
  let isUnfinished = false;

  const kubectl = (line: string): Promise<string> => cluster.kubectl(...line.split(' '), '--namespace=cdn');
  const until = (what: string, check: () => Promise<boolean>) => cluster.until(what, check, LIMIT_MS);
  const monitors = (field: string) =>
    kubectl(`get pods --selector=app.kubernetes.io/component=monitor --output=jsonpath={.items[*].${field}}`);
  const groups = () => kubectl('get tmg --output=jsonpath={.items[*].metadata.name}');
  const groupOf = async (name: string): Promise<TrafficMonitorGroup> =>
    JSON.parse(await kubectl(`get tmg ${name} --output=json`));
  const serviceAddress = () =>
    kubectl('get service traffic-monitor-my-cdn --output=jsonpath={.spec.clusterIP}');
  const releaseStatus = async (): Promise<string> =>
    JSON.parse(await cluster.helm.run(['status', 'tm', '--namespace=cdn', '--output=json'])).info.status;

  function upgrade(specs: Values, more: Values = {}, ...args: readonly string[]): Promise<string> {
    return cluster.helm.run(['upgrade', '--install', 'tm', chartFolder, '--namespace=cdn', ...args], {
      cdn: 'my-cdn',
      trafficOps: { url: guarded.cdn.trafficOps.url, existingSecret: 'right' },
      image: { ...imageValues(cluster.image.name), pullPolicy: cluster.image.pullPolicy },
      operator: { replicas: 1 },
      wait: { enabled: true },
      groupDefaults: { strategy: 'buckets', ...onNode(2) },
      groups: specs,
      ...more,
    });
  }

  /** Waits until a condition has this reason, and returns its message. */
  async function untilReason(group: string, type: string, reason: string): Promise<string> {
    const condition = async () => (await groupOf(group)).status?.conditions?.find((one) => one.type === type);
    await until(`${type} of ${group} to be ${reason}`, async () => (await condition())?.reason === reason);
    return (await condition())?.message ?? '';
  }

  async function downAt(host: string, port: number): Promise<string[]> {
    const { text } = await ask({ host, port, path: '/publish/CrStates', timeoutMs: 10_000 });
    const caches: Record<string, PublishedState> = JSON.parse(text).caches;
    return Object.keys(caches).filter((name) => !caches[name]?.isAvailable);
  }

  /** The first cache is dead all the time, so no old monitor reaches it either. */
  const cacheAt = (index: number) => guarded.cdn.world.caches[index]?.name ?? assert.fail();
  const untilDown = (...indexes: readonly number[]): Promise<void> => {
    const expected = indexes.map(cacheAt).sort().join();
    return until(
      `only ${expected} to be down`,
      async () => (await downAt(service, 80)).sort().join() === expected,
    );
  };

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
    cluster = await LocalCluster.open();
    raisePriority();
    guarded = await GuardedCdn.start(cluster.hostAddress, REFUSED_PREFIX);
    await guarded.cdn.farm.update(cacheAt(0), { httpStatus: 500 });
    await cluster.createNamespace();
    const { username, password } = guarded.cdn.trafficOps;
    for (const [name, word] of Object.entries({ right: password, wrong: 'mistyped' }))
      await kubectl(
        `create secret generic ${name} --from-literal=username=${username} --from-literal=password=${word}`,
      );
    await upgrade({ one: {} });
    service = await serviceAddress();
  });

  after(async () => {
    await guarded?.close();
    await cluster?.close();
  });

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

  step('a wrong image.tag ends in a timeout, and only the list of pods has the cause', async () => {
    const pods = await monitors('metadata.uid');
    const image = { repository: 'localhost/missing', tag: 'typo', pullPolicy: cluster.image.pullPolicy };
    await assert.rejects(upgrade({ one: {} }, { image }, '--timeout=20s'), /timed out|deadline exceeded/);
    await until('the cause', async () =>
      /groups-apply.*(ErrImage|ImagePull)/.test(await kubectl('get pods')),
    );
    assert.match(await kubectl('get pods'), /operator\S* +1\/1 +Running/);
    await cluster.helm.run(['rollback', 'tm', '--namespace=cdn']);
    assert.equal(await monitors('metadata.uid'), pods);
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
    await kubectl('delete pod tm-one-0 tm-one-1');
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
      await kubectl(`delete pod ${pods}`);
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

    // One pod gets the settings of a monitor that holds nothing back. The operator would undo that.
    const released = publish('/_astat?');
    const scaleOperator = (replicas: number) => kubectl(`scale deployment --all --replicas=${replicas}`);
    await scaleOperator(0);
    await until('the operator to stop', async () => !(await kubectl('get pods')).includes('operator'));
    const cfg = JSON.parse(
      await kubectl('get configmap tm-one --output=jsonpath={.data.traffic_monitor\\.cfg}'),
    );
    const data = { 'traffic_monitor.cfg': JSON.stringify({ ...cfg, snapshot_shrink_hold_ms: 0 }) };
    await kubectl(`patch configmap tm-one --patch=${JSON.stringify({ data })}`);
    await replace('tm-one-0');
    await scaleOperator(1);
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

  step('the only monitor is replaced, but Helm fails with the cause and rolls back', async () => {
    const failing = upgrade({ three: { replicas: 1, ...REFUSED } }, {}, '--rollback-on-failure');
    await assert.rejects(failing, /ReachesLess: .*tm-three-0 cannot poll 12 caches/);
  });
});
