import assert from 'node:assert/strict';
import { ask } from '../../../monitor/testing/asking.ts';
import type { PublishedState } from '../../../monitor/testing/monitor-child.ts';
import type { TrafficMonitorGroup } from '../../../operator/api/v1alpha1/trafficmonitorgroup.ts';
import { chartFolder, type Values } from '../../chart/helm.ts';
import { imageValues } from '../image-name.ts';
import { raisePriority } from './cpu-scheduling.ts';
import { GuardedCdn } from './guarded-cdn.ts';
import { LocalCluster } from './local-cluster.ts';

export const onNode = (number: number): Values => ({
  podTemplate: { spec: { nodeSelector: { 'kubernetes.io/hostname': `node-${number}` } } },
});

/** The caches refuse the pods of the third node. */
export const REFUSED = onNode(3);
const REFUSED_PREFIX = '198.18.131.';
export const NO_IMAGE = { image: 'localhost/missing:1' };
const LIMIT_MS = 300_000;

/** A local cluster with a `GuardedCdn`, and commands for the release `tm` in it. Call `open` first. */
export function guardedRelease() {
  let cluster: LocalCluster;
  let guarded: GuardedCdn;
  const kubectl = (line: string): Promise<string> => cluster.kubectl(...line.split(' '), '--namespace=cdn');
  const until = (what: string, check: () => Promise<boolean>) => cluster.until(what, check, LIMIT_MS);
  const groupOf = async (name: string): Promise<TrafficMonitorGroup> =>
    JSON.parse(await kubectl(`get tmg ${name} --output=json`));
  const serviceAddress = () =>
    kubectl('get service traffic-monitor-my-cdn --output=jsonpath={.spec.clusterIP}');
  const cacheAt = (index: number) => guarded.cdn.world.caches[index]?.name ?? assert.fail();
  const values = (): Values => ({
    cdn: 'my-cdn',
    trafficOps: { url: guarded.cdn.trafficOps.url, existingSecret: 'right' },
    image: { ...imageValues(cluster.image.name), pullPolicy: cluster.image.pullPolicy },
    operator: { replicas: 1 },
    groupDefaults: { strategy: 'buckets', ...onNode(2) },
  });
  return {
    ...{ kubectl, until, groupOf, serviceAddress, cacheAt, values },
    async open() {
      cluster = await LocalCluster.open();
      raisePriority();
      guarded = await GuardedCdn.start(cluster.hostAddress, REFUSED_PREFIX);
      await cluster.createNamespace();
      const { username, password } = guarded.cdn.trafficOps;
      for (const [name, word] of Object.entries({ right: password, wrong: 'mistyped' }))
        await kubectl(
          `create secret generic ${name} --from-literal=username=${username} --from-literal=password=${word}`,
        );
      return { cluster, guarded };
    },
    async close(): Promise<void> {
      await guarded?.close();
      await cluster?.close();
    },
    monitors: (field: string) =>
      kubectl(
        `get pods --selector=app.kubernetes.io/component=monitor --output=jsonpath={.items[*].${field}}`,
      ),
    groups: () => kubectl('get tmg --output=jsonpath={.items[*].metadata.name}'),
    releaseStatus: async (): Promise<string> =>
      JSON.parse(await cluster.helm.run(['status', 'tm', '--namespace=cdn', '--output=json'])).info.status,
    upgrade: (groups: Values, more: Values = {}, ...args: readonly string[]): Promise<string> =>
      cluster.helm.run(['upgrade', '--install', 'tm', chartFolder, '--namespace=cdn', ...args], {
        ...values(),
        wait: { enabled: true },
        groups,
        ...more,
      }),
    async withoutOperator(work: () => Promise<void>): Promise<void> {
      await kubectl('scale deployment --all --replicas=0');
      await until('the operator to stop', async () => !(await kubectl('get pods')).includes('operator'));
      await work();
      await kubectl('scale deployment --all --replicas=1');
    },
    /** Waits until a condition has this reason, and returns its message. */
    async untilReason(group: string, type: string, reason: string): Promise<string> {
      const condition = async () =>
        (await groupOf(group)).status?.conditions?.find((one) => one.type === type);
      await until(`${type} of ${group} to be ${reason}`, async () => (await condition())?.reason === reason);
      return (await condition())?.message ?? '';
    },
    /** Waits until routers see exactly these caches down. */
    async untilDown(...indexes: readonly number[]): Promise<void> {
      const [host, expected] = [await serviceAddress(), indexes.map(cacheAt).sort().join()];
      await until(`only [${expected}] to be down`, async () => {
        const { text } = await ask({ host, port: 80, path: '/publish/CrStates', timeoutMs: 10_000 });
        const caches: Record<string, PublishedState> = JSON.parse(text).caches;
        return (
          Object.keys(caches)
            .filter((name) => !caches[name]?.isAvailable)
            .sort()
            .join() === expected
        );
      });
    },
  };
}
