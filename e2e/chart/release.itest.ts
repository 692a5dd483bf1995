import assert from 'node:assert/strict';
import http from 'node:http';
import { after, before, describe, test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { closeServer } from '../../sim/listening.ts';
import { SimulatedTrafficOps } from '../../sim/traffic-ops.ts';
import { buildWorld } from '../../sim/world.ts';
import { ControlPlane } from '../api/control-plane.ts';
import type { KubeObject, Rest } from '../api/rest.ts';
import { SimulatedMembers } from '../api/simulated-members.ts';
import { programSets } from '../tools/programs.ts';
import { findTools, whyMissing } from '../tools/tools.ts';
import { chartFolder, Helm, type Values } from './helm.ts';
import { ReleaseOperators } from './release-operators.ts';
import { ReleasePods } from './release-pods.ts';

const missing = whyMissing([...programSets.api, ...programSets.chart]);
if (missing !== null) console.log(`SKIPPED: releases of the chart: ${missing}`);

const groupsPath = '/apis/trafficcontrol.cdn/v1alpha1';
const crdPath =
  '/apis/apiextensions.k8s.io/v1/customresourcedefinitions/trafficmonitorgroups.trafficcontrol.cdn';

describe('releases of the chart, on a real API server,', { skip: missing ?? false }, () => {
  let plane: ControlPlane;
  let namespace: string;
  let helm: Helm;
  let pods: ReleasePods;
  let members: SimulatedMembers;
  let trafficOps: SimulatedTrafficOps;
  let operators: ReleaseOperators;

  const world = buildWorld({ cachePort: 1, cachegroups: 4, edges: 4, intervals: { trafficOps: 500 } });
  const location = world.cachegroups[0]?.cachegroup;
  const commonLabels = { team: 'cdn' };
  const values = (groups: Values, more: Values = {}): Values => ({
    cdn: world.cdn,
    trafficOps: { url: trafficOps.url, username: trafficOps.username, password: trafficOps.password },
    groupDefaults: { location },
    groups,
    commonLabels,
    ...more,
  });
  /** Skips Helm's own validation, which takes half of its CPU time; manifests.itest.ts covers it. */
  const install = (release: string, all: Values): Promise<string> =>
    helm.run(
      [
        'upgrade',
        '--install',
        release,
        chartFolder,
        '--namespace',
        namespace,
        '--disable-openapi-validation',
      ],
      all,
    );
  /** Used for a failure that every attempt would have. */
  const rejectsWithoutRetry = async (installed: Promise<string>): Promise<void> => {
    pods.tries = 1;
    await assert.rejects(installed);
    pods.tries = 3;
  };
  const groups = async (): Promise<readonly KubeObject[]> =>
    plane.admin.list(`${groupsPath}/namespaces/${namespace}/trafficmonitorgroups`);
  /** Output of the last pod of a hook. */
  const lastLog = (): string => [...pods.logs.values()].at(-1) ?? '';
  /** Every object in the namespace, by kind and name. */
  const everything = async (): Promise<readonly string[]> => {
    const all = (await namespacedKinds(plane.admin)).map(async ({ version, plural }) => {
      const objects = await plane.admin.list(`${version}/namespaces/${namespace}/${plural}`);
      return objects.map(({ metadata }) => `${plural} ${metadata.name}`);
    });
    return (await Promise.all(all)).flat();
  };
  /** The objects that existed before. */
  let foreign: readonly string[];
  /** The spec of a group. */
  const specOf = async (name: string): Promise<Values> => {
    const found = (await groups()).find(({ metadata }) => metadata.name === name);
    assert.ok(found !== undefined, name);
    return found['spec'] as Values;
  };
  const names = async (): Promise<readonly string[]> => (await groups()).map(({ metadata }) => metadata.name);

  before(async () => {
    const { tools } = findTools(programSets.chart);
    assert.ok(tools !== null);
    plane = await ControlPlane.start();
    namespace = await plane.createNamespace('chart');
    await plane.admin.mergePatch(`/api/v1/namespaces/${namespace}`, {
      metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } },
    });
    await plane.until('the objects that Kubernetes creates in every namespace', async () => {
      return (await plane.admin.get(`/api/v1/namespaces/${namespace}/configmaps/kube-root-ca.crt`)) !== null;
    });
    foreign = await everything();
    helm = new Helm(tools.helm, plane.kubeconfigFile('admin', namespace));
    trafficOps = await SimulatedTrafficOps.start(world);
    pods = new ReleasePods(plane, namespace);
    pods.start();
    operators = new ReleaseOperators(plane, namespace, pods);
    members = new SimulatedMembers(plane.admin, namespace);
    members.start();
  });

  after(async () => {
    await operators?.close();
    await members?.stop();
    await pods?.stop();
    await trafficOps?.close();
    helm?.close();
    await plane?.stop();
  });

  test('an install creates CRD, operator and groups in one step', async () => {
    await install('one', values({ emea: { replicas: 3 }, apac: {} }));
    assert.deepEqual(await names(), ['apac', 'emea']);
    const { cdn, replicas, location: place } = await specOf('emea');
    assert.deepEqual([cdn, replicas, place], [world.cdn, 3, location]);
    await operators.start('one');
    await plane.until('pods of both groups', async () => {
      const selector = encodeURIComponent('app.kubernetes.io/component=monitor');
      const found = await plane.admin.list(`/api/v1/namespaces/${namespace}/pods?labelSelector=${selector}`);
      return found.length === 5;
    });
    const selector = encodeURIComponent('app.kubernetes.io/managed-by=traffic-monitor-operator');
    const kinds = (await namespacedKinds(plane.admin)).map(({ version, plural }) =>
      plane.admin.list(`${version}/namespaces/${namespace}/${plural}?labelSelector=${selector}`),
    );
    const created = [...(await groups()), ...(await Promise.all(kinds)).flat()];
    const unlabelled = created.filter(({ metadata }) => metadata.labels?.['team'] !== commonLabels.team);
    assert.deepEqual(
      unlabelled.map(({ metadata }) => metadata.name),
      [],
    );
  });

  test('the operator and its hooks run under Pod Security "restricted"', async () => {
    const where = `/api/v1/namespaces/${namespace}/pods?labelSelector=app.kubernetes.io%2Fcomponent%3Doperator`;
    await plane.until('two pods', async () => (await plane.admin.list(where)).length === 2);
  });

  test('an upgrade adds groups and removes them, in this order', async () => {
    await install('one', values({ emea: { replicas: 3 }, amer: {} }));
    await plane.until('apac to go', async () => (await names()).join() === 'amer,emea');
  });

  test('a field of a group can become empty', async () => {
    const some = {
      resources: { requests: { cpu: 1 }, limits: { memory: '2Gi' } },
      podTemplate: { spec: { nodeSelector: { disk: 'ssd' } } },
    };
    await install('one', values({ emea: { replicas: 3, ...some }, amer: some }));
    const none = { resources: {}, podTemplate: { spec: {} } };
    const less = {
      resources: { requests: { cpu: 1 }, limits: {} },
      podTemplate: { spec: { nodeSelector: {} } },
    };
    await install('one', values({ emea: { replicas: 3, ...none }, amer: less }));
    const { resources, podTemplate } = await specOf('emea');
    assert.deepEqual([resources, podTemplate], [{}, undefined]);
    assert.deepEqual((await specOf('amer'))['resources'], less.resources);
  });

  test('if one group is refused, no group changes, and the reason is shown; the new image is used', async () => {
    const bad = { emea: { replicas: 1 }, amer: { redundancy: 9 } };
    await assert.rejects(install('one', values(bad, { image: { tag: 'next' } })));
    assert.match(lastLog(), /no group was changed:\ngroup amer: .*redundancy may not be more than replicas/);
    assert.equal((await specOf('emea'))['replicas'], 3);
    const operator = `/apis/apps/v1/namespaces/${namespace}/deployments/one-traffic-monitor-operator`;
    const image = { name: 'MONITOR_IMAGE', value: 'traffic-monitor-operator:next' };
    assert.ok(JSON.stringify(await plane.admin.get(operator)).includes(JSON.stringify(image)));
  });

  test('the values of another CDN are refused, and those without any group', async () => {
    await assert.rejects(install('one', values({ nord: {} }, { cdn: 'second' })));
    assert.match(lastLog(), /do not belong to CDN second: amer \(.*\), emea \(.*\)/);
    await assert.rejects(install('one', values({})));
    assert.match(lastLog(), /the values have no groups/);
    assert.deepEqual(await names(), ['amer', 'emea']);
  });

  test('groups can be replaced even if their first successors never start, and brought back', async () => {
    members.die('tm-nord');
    await install('one', values({ nord: {} }));
    const staying = (await groups()).filter(({ metadata }) => metadata['deletionTimestamp'] === undefined);
    assert.equal(staying.length, 3);
    await install('one', values({ emea: {} }));
    await plane.until('the old group to take over', async () => (await names()).join() === 'emea');
    await install('one', values({ south: {} }));
    await plane.until('the new group to take over', async () => (await names()).join() === 'south');
    members.revive('tm-nord');
  });

  test('a rollback brings the groups back too', async () => {
    await helm.run(['rollback', 'one', '1', '--namespace', namespace]);
    await plane.until('the groups of revision 1', async () => (await names()).join() === 'apac,emea');
  });

  test('helm test sends the requests of a router, and fails while no monitor answers', async () => {
    const states = { caches: { a: { isAvailable: true }, b: { isAvailable: false } }, deliveryServices: {} };
    let body: string | null = null;
    const router = http.createServer((_request, response) => {
      response.statusCode = body === null ? 503 : 200;
      response.end(body ?? 'Service Unavailable: 2 caches are not known yet');
    });
    await new Promise<void>((resolve) => router.listen(0, '127.0.0.1', resolve));
    const { port } = router.address() as { readonly port: number };
    pods.replaced.set('ROUTER_URL', `http://127.0.0.1:${port}/publish/CrStates`);
    pods.replaced.set('DEADLINE_SECONDS', '1');
    try {
      await until('the groups without pods to fail the test', async () => {
        await assert.rejects(helm.run(['test', 'one', '--namespace', namespace]));
        return /the rollout has made no progress/.test(lastLog());
      });
      // This CDN has no groups, so no rollout is stuck.
      pods.replaced.set('CDN', 'other');
      // On a very busy machine, the program may get no answer in time.
      await until('the answer of the router', async () => {
        await assert.rejects(helm.run(['test', 'one', '--namespace', namespace]));
        return !/: no answer: /.test(lastLog());
      });
      assert.match(lastLog(), /503: Service Unavailable: 2 caches are not known yet\. Look at the groups/);
      body = JSON.stringify(states);
      pods.replaced.set('DEADLINE_SECONDS', '60');
      await helm.run(['test', 'one', '--namespace', namespace]);
      assert.match(lastLog(), /1 of 2 caches are available/);
    } finally {
      pods.replaced.clear();
      await closeServer(router);
    }
  });

  test('a second CDN can run in the same namespace', async () => {
    const second = (groups: Values): Values =>
      values(groups, { cdn: 'second', crds: { enabled: false }, groupDefaults: { strategy: 'buckets' } });
    await assert.rejects(install('two', second({ emea: {} })));
    assert.match(lastLog(), /do not belong to release two: emea/);
    assert.equal((await specOf('emea'))['cdn'], world.cdn);
    await install('two', second({ nord: {} }));
    await operators.start('two');
    await plane.until('the group', async () => {
      const sets = await plane.admin.list(`/apis/apps/v1/namespaces/${namespace}/statefulsets`);
      const leases = await plane.admin.list(`/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`);
      return (
        (await names()).join() === 'apac,emea,nord' &&
        sets.length === 2 &&
        leases.filter(({ metadata }) => metadata.name.startsWith('traffic-monitor-operator-')).length === 2
      );
    });
    await helm.run(['uninstall', 'two', '--namespace', namespace]);
    assert.deepEqual(await names(), ['apac', 'emea']);
  });

  test('an uninstall leaves only the CRD and the objects of others', async () => {
    await helm.run(['uninstall', 'one', '--namespace', namespace]);
    assert.deepEqual(await names(), []);
    assert.ok((await plane.admin.get(crdPath)) !== null);
    await operators.stop();
    let left: readonly string[] = [];
    await plane
      .until('all to be gone', async () => {
        left = (await everything()).filter((one) => !foreign.includes(one));
        return left.length === 0;
      })
      .catch(() => assert.deepEqual(left, []));
  });

  test('the same release can be installed again, and its uninstall removes the CRD if configured', async () => {
    await install('one', values({ emea: {} }, { crds: { keep: false } }));
    // No operator runs that would add or remove it.
    await plane.admin.mergePatch(`${groupsPath}/namespaces/${namespace}/trafficmonitorgroups/emea`, {
      metadata: { finalizers: ['trafficcontrol.cdn/hand-over'] },
    });
    await helm.run(['uninstall', 'one', '--namespace', namespace, '--wait']);
    await plane.until('the definition to go', async () => (await plane.admin.get(crdPath)) === null);
  });

  test('an incomplete release can be uninstalled without the CRD', async () => {
    await rejectsWithoutRetry(
      install('one', values({ emea: {} }, { crds: { enabled: false }, hooks: { applySeconds: 1 } })),
    );
    assert.match(lastLog(), /does not know TrafficMonitorGroups: install the chart with crds\.enabled=true/);
    await helm.run(['uninstall', 'one', '--namespace', namespace]);
  });
});

interface Kind {
  /** /api/v1 or /apis/GROUP/VERSION */
  readonly version: string;
  readonly plural: string;
}

/** All kinds whose objects are in namespaces and can be listed, except events. */
async function namespacedKinds(admin: Rest): Promise<readonly Kind[]> {
  const { groups } = (await admin.ask('GET', '/apis')).body as {
    readonly groups: readonly { readonly preferredVersion: { readonly groupVersion: string } }[];
  };
  const versions = ['/api/v1', ...groups.map((group) => `/apis/${group.preferredVersion.groupVersion}`)];
  const kinds = versions.map(async (version) => {
    const { resources } = (await admin.ask('GET', version)).body as {
      readonly resources: readonly {
        readonly name: string;
        readonly namespaced: boolean;
        readonly verbs: readonly string[];
      }[];
    };
    return resources
      .filter(({ name, namespaced, verbs }) => namespaced && verbs.includes('list') && name !== 'events')
      .map(({ name }) => ({ version, plural: name }));
  });
  return (await Promise.all(kinds)).flat();
}
