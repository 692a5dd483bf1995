import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { reportTime } from '../../common/testing/timings.ts';
import { ask } from '../../monitor/testing/asking.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { copyManifests, type Names, shellWith, withNames } from '../chart/document-ground.ts';
import { commandsOf } from '../documents/runners.ts';
import { runCommands, type Shell } from '../documents/shell.ts';
import { imageValues } from './image-name.ts';
import { whyNoCluster } from './requirements.ts';
import { raisePriority } from './testing/cpu-scheduling.ts';
import { type FailingCaches, watchFailingCaches } from './testing/faults/router-view.ts';
import { LocalCluster } from './testing/local-cluster.ts';
import { intervals } from './testing/workload.ts';

const title = 'kubectl and Helm on three nodes, while a router reads CrStates:';
const skip = whyNoCluster() ?? false;
const namespace = 'traffic-control';

describe(title, { skip, timeout: 1_800_000 }, () => {
  let cluster: LocalCluster;
  let cdn: SimulatedCdn;
  let shell: Shell;
  let names: Names;
  let failing: FailingCaches | undefined;
  let upgrade: string;

  const run = (commands: string): Promise<string> => runCommands(withNames(commands, names), shell);
  const failureOf = (commands: string): Promise<string> =>
    run(commands).then(
      () => assert.fail(`no error from ${commands}`),
      ({ stderr }: { stderr: string }) => stderr,
    );
  const untilReady = (): Promise<string> =>
    run('kubectl wait tmg --all --for=condition=Ready --timeout=170s');

  /** A step during which no request of the router may fail. */
  const step = (what: string, work: () => Promise<void>): void =>
    void test(what, async () => {
      const { view } = failing ?? assert.fail('the install has failed');
      view.begin();
      await work();
      const { samples, refusals, falseDownExamples } = view.observations();
      console.log(`${what}: ${samples} requests`);
      assert.deepEqual([refusals, falseDownExamples], [[], []]);
    });

  before(async () => {
    cluster = await LocalCluster.open();
    raisePriority();
    cdn = await SimulatedCdn.start({
      address: cluster.hostAddress,
      world: {
        cdn: 'my-cdn',
        edges: 36,
        cachegroups: 12,
        intervals,
        profile: { connectionTimeoutMs: intervals.timeout },
      },
    });
    const { url, password } = cdn.trafficOps;
    names = [
      ['https://traffic-ops.example.net', url],
      ["'the password'", password],
      ['registry.example.net/&', cluster.image.name],
      ['cg-', ''],
    ];
    shell = shellWith(cluster.local.tools, cluster.local.kubeconfigFile);
    copyManifests(shell.folder, names);
    // The cluster's own file stays as it is.
    const kubeconfig = path.join(shell.folder, 'kubeconfig');
    fs.copyFileSync(cluster.local.kubeconfigFile, kubeconfig);
    shell = { ...shell, environment: { ...shell.environment, KUBECONFIG: kubeconfig } };
    await run(`kubectl config set-context --current --namespace ${namespace}`);
    const { repository, tag } = imageValues(cluster.image.name);
    upgrade = `helm upgrade --install my-cdn helm/traffic-monitor --set cdn=my-cdn --set image.repository=${repository} \
      --set image.tag=${tag} --set trafficOps.url=${url} --set trafficOps.existingSecret=traffic-ops \
      --set groupDefaults.strategy=nearest --set groups.emea.location=london --set groups.amer.location=denver \
      --set wait.enabled=true`;
  });

  after(async () => {
    await failing?.restore();
    await failing?.view.stop();
    await cdn?.close();
    await cluster?.close();
    if (shell !== undefined) fs.rmSync(shell.folder, { recursive: true, force: true });
  });

  test('the manifest and the samples alone give monitors that answer routers', async () => {
    for (const { title, text } of commandsOf('e2e/chart/kubectl.itest.ts'))
      if (['Install', 'Create groups'].includes(title)) console.log(await run(text));
    const address = await run(
      "kubectl get service traffic-monitor-my-cdn --output jsonpath='{.spec.clusterIP}'",
    );
    const get = (where: string, timeoutMs: number) =>
      ask({ host: address, port: 80, path: where, timeoutMs });
    const { caches } = JSON.parse((await get('/publish/CrStates', 30_000)).text) as { caches: object };
    assert.equal(Object.keys(caches).length, cdn.world.caches.length);
    failing = watchFailingCaches(cdn, get);
  });

  step('kubectl replace --force gives a group that is never degraded', async () => {
    await run('kubectl replace --force --filename crds/samples/emea.yaml');
    await untilReady();
    assert.doesNotMatch(await run('kubectl get events --field-selector type=Warning'), /Degraded is True/);
    assert.doesNotMatch(
      await run('kubectl logs --selector app.kubernetes.io/component=operator --tail=-1'),
      /not reconciled/,
    );
  });

  step('a group recovers when its ServiceAccount is deleted', async () => {
    const startMs = performance.now();
    await run('kubectl delete serviceaccount tm-amer; kubectl wait tmg amer --for=condition=Ready=false');
    await untilReady();
    reportTime('from deleting a ServiceAccount until the group is ready', performance.now() - startMs);
  });

  step('the errors of a later helm install say what to do', async () => {
    await run(/kubectl delete .*/.exec(await failureOf(upgrade))?.[0] ?? assert.fail());
    await run(/kubectl label [^"]*/.exec(await failureOf(upgrade))?.[0] ?? assert.fail());
    await run(upgrade);
    await run('helm test my-cdn');
  });

  step('an upgrade to a wrong image fails with the cause, and is rolled back', async () => {
    const startMs = performance.now();
    const printed = await failureOf(
      `${upgrade} --set groupDefaults.image=localhost/tm:typo --set groupDefaults.imagePullPolicy=Never --wait --rollback-on-failure`,
    );
    reportTime(
      'from helm upgrade with a wrong image until the rollback has ended',
      performance.now() - startMs,
    );
    assert.match(printed, /emea: PodCannotStart: tm-emea-1 \(ErrImageNeverPull: localhost\/tm:typo\)/);
    assert.match(printed, /has been rolled back/);
    await run('helm test my-cdn');
  });

  step('an upgrade over the quota fails with the cause, and so does helm test', async () => {
    await run('kubectl create quota full --hard=requests.cpu=2');
    const cause = /PodCannotStart: .*exceeded quota: full/;
    assert.match(await failureOf(`${upgrade} --set groups.emea.resources.requests.cpu=1500m`), cause);
    assert.match(await failureOf('helm test my-cdn'), cause);
    assert.match(await run('kubectl get tmg emea'), / True +MonitorsDown /);
    await run(`kubectl delete quota full; ${upgrade}`);
  });
});
