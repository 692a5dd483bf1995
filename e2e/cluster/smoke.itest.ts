import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cdnName } from '../../common/ids.ts';
import { reportTime } from '../../common/testing/timings.ts';
import { routerServiceName } from '../../operator/resources/names.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { chartFolder } from '../chart/helm.ts';
import { commandsOf } from '../documents/runners.ts';
import { kubernetesVersions } from '../tools/programs.ts';
import { imageValues } from './image-name.ts';
import { programArchive } from './program-image.ts';
import { whyNoCluster } from './requirements.ts';
import { inventory } from './testing/inventory.ts';
import { LocalCluster } from './testing/local-cluster.ts';
import { untilHolds } from './until-holds.ts';

/** Long enough for a simulated cache to answer on an overloaded host. */
const pollTimeoutMs = 10_000;
const requestTimeoutMs = 30_000;
const waitTimeoutMs = 300_000;

interface CrStates {
  readonly caches: Readonly<Record<string, { readonly isAvailable: boolean }>>;
  readonly deliveryServices: Readonly<Record<string, { readonly isAvailable: boolean }>>;
}

/** Returns each name with its availability, sorted. */
const availability = (states: CrStates['caches']): readonly string[] =>
  Object.entries(states)
    .map(([name, { isAvailable }]) => `${name} ${isAvailable}`)
    .sort();

/** Built once, even if a source file changes during the test. */
let archive: Promise<string> | null = null;

for (const version of kubernetesVersions) {
  const title = `Kubernetes ${version}: routers get CrStates after helm install, and helm uninstall leaves nothing`;
  const skip = whyNoCluster(version) ?? false;
  test(title, { skip }, async () => {
    archive ??= programArchive();
    const image = await archive;
    const startMs = performance.now();
    const cluster = await LocalCluster.open(version, image);
    let cdn: SimulatedCdn | null = null;
    try {
      reportTime(`cluster of Kubernetes ${version} up`, performance.now() - startMs);
      const nodes = await cluster.admin.list('/api/v1/nodes');
      assert.deepEqual(
        nodes.map(({ metadata }) => metadata.name),
        ['node-1', 'node-2', 'node-3'],
      );
      cdn = await SimulatedCdn.start({
        address: cluster.hostAddress,
        world: { edges: 12, cachegroups: 4, profile: { connectionTimeoutMs: pollTimeoutMs } },
      });
      await installAndRemove(cluster, cdn);
    } catch (error) {
      await cluster.local.printDiagnosis();
      throw error;
    } finally {
      await cdn?.close();
      await cluster.close();
    }
    reportTime(`smoke test on Kubernetes ${version}`, performance.now() - startMs);
  });
}

const until = (what: string, check: () => Promise<boolean>): Promise<void> =>
  untilHolds(what, check, waitTimeoutMs, async () => 'the state of the cluster is above');

async function installAndRemove(cluster: LocalCluster, cdn: SimulatedCdn): Promise<void> {
  const { namespace } = cluster;
  const { cachegroups, caches, deliveryServices } = cdn.world;
  const [broken] = caches;
  assert.ok(broken !== undefined);
  await cdn.farm.update(broken.name, { httpStatus: 500 });

  await cluster.createNamespace();
  const { url, username, password } = cdn.trafficOps;
  const login = [`--from-literal=username=${username}`, `--from-literal=password=${password}`];
  await cluster.kubectl('create', 'secret', 'generic', 'traffic-ops', `--namespace=${namespace}`, ...login);
  const before = await inventory(cluster);

  const installMs = performance.now();
  await cluster.helm.run(['install', 'tm', chartFolder, '--namespace', namespace, '--wait'], {
    cdn: cdn.world.cdn,
    trafficOps: { url, existingSecret: 'traffic-ops' },
    image: { ...imageValues(cluster.image.name), pullPolicy: cluster.image.pullPolicy },
    groups: {
      first: { location: cachegroups[0]?.cachegroup, replicas: 1 },
      second: { location: cachegroups[1]?.cachegroup, replicas: 1 },
    },
    // Allow for a busy host.
    hooks: { applySeconds: 300, removeSeconds: 300 },
    tests: { seconds: 300 },
  });

  const ask = async (): Promise<CrStates | null> => {
    const service = await cluster.reachService(routerServiceName(cdnName(cdn.world.cdn)), 80);
    const answer = await service?.('/publish/CrStates', requestTimeoutMs);
    return answer?.status === 200 ? (JSON.parse(answer.text) as CrStates) : null;
  };
  let states: CrStates | null = null;
  await until('a router to get CrStates with status 200', async () => {
    states = await ask();
    return states !== null;
  });
  reportTime('from helm install to the first CrStates', performance.now() - installMs);
  const names = caches.map(({ name }) => name as string).sort();
  assert.deepEqual(Object.keys((states as CrStates | null)?.caches ?? {}).sort(), names);

  const expected = names.map((name) => `${name} ${name !== broken.name}`);
  await until('only the broken cache to be unavailable', async () => {
    states = await ask();
    return `${availability(states?.caches ?? {})}` === `${expected}`;
  });
  assert.deepEqual(
    availability((states as CrStates | null)?.deliveryServices ?? {}),
    deliveryServices.map(({ xmlId }) => `${xmlId} true`).sort(),
  );

  await askForStatus(cluster, broken);

  assert.match(await cluster.helm.run(['test', 'tm', '--namespace', namespace]), /Succeeded/);

  await cluster.helm.run(['uninstall', 'tm', '--namespace', namespace, '--wait']);
  // The CRD is kept on purpose, so that an uninstall does not delete the groups of other releases.
  const definition = 'CustomResourceDefinition trafficmonitorgroups.trafficcontrol.cdn';
  const left = async (): Promise<readonly string[]> =>
    (await inventory(cluster)).filter((one) => !before.includes(one) && one !== definition);
  await until('all objects of the release to be gone', async () => (await left()).length === 0);
}

/** Runs the commands of docs/operations/status-command.md in a monitor whose group does not poll the broken cache. */
async function askForStatus(cluster: LocalCluster, broken: { readonly name: string }): Promise<void> {
  for (const { text } of commandsOf('e2e/cluster/smoke.itest.ts')) {
    const [, ...args] = text
      .replace('tm-emea-0', 'tm-second-0')
      .replace('traffic-control', cluster.namespace)
      .replace('edge-london-01', broken.name)
      .split(' ');
    const wanted = args.includes(broken.name)
      ? /^State: +down.*^Recent polls, measured by tm-first-0:/ms
      : new RegExp(`^${broken.name} .* down .*500`, 'm');
    let printed = '';
    const isShown = async (): Promise<boolean> => {
      // A cache is down, so the command exits with 1.
      printed = await cluster
        .kubectl(...args)
        .catch(({ code, stdout, stderr }) => `${stdout}${stderr}exit ${code}`);
      return wanted.test(printed) && printed.endsWith('exit 1');
    };
    await untilHolds(text, isShown, waitTimeoutMs, async () => printed);
  }
}
