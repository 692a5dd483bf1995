import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer, type Server } from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { reportTime } from '../../common/testing/timings.ts';
import { portOf } from '../../sim/listening.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { chartFolder } from '../chart/helm.ts';
import { singleCommands } from '../documents/document-commands.ts';
import { commandsOf } from '../documents/runners.ts';
import { imageValues } from './image-name.ts';
import { whyNoCluster } from './requirements.ts';
import { LocalCluster } from './testing/local-cluster.ts';

const title = 'a release without Traffic Ops, with two groups:';
const skip = whyNoCluster() ?? false;
const LIMIT_MS = 300_000;

describe(title, { skip, timeout: 1_800_000 }, () => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-cdn-file-'));
  const broken = new Set<string>();
  let cluster: LocalCluster;
  let caches: Server;
  let pods: string;

  const kubectl = (line: string): Promise<string> => cluster.kubectl(...line.split(' '), '--namespace=cdn');
  const podIds = () =>
    kubectl(
      'get pods --selector=app.kubernetes.io/component!=groups --output=jsonpath={.items[*].metadata.uid}{..restartCount}',
    );
  const condition = (field: string) =>
    kubectl(`get tmg uk --output=jsonpath={.status.conditions[?(@.type=="TrafficOpsReachable")].${field}}`);

  /** One server answers for all caches, and tells them apart by their FQDN. */
  function cdnFile(edit = (text: string): string => text): string {
    const cache = (name: string) =>
      `${name}: { ip: ${cluster.hostAddress}, port: ${portOf(caches)}, fqdn: ${name} }`;
    return edit(`name: my-cdn
profiles:
  default:
    health.service.url: http://\${hostname}/cache-health
    health.connection.timeout: 10000
parameters: { health.polling.interval: 1000, peers.polling.interval: 1000 }
cachegroups:
  london: { latitude: 51.5, longitude: -0.1, caches: { ${cache('edge-1')}, ${cache('edge-2')} } }
  paris: { latitude: 48.9, longitude: 2.4, caches: { ${cache('edge-3')}, ${cache('edge-4')} } }
`);
  }

  const commonValues = () => ({
    image: { ...imageValues(cluster.image.name), pullPolicy: cluster.image.pullPolicy },
    operator: { replicas: 1 },
    groupDefaults: { replicas: 1, strategy: 'nearest' },
    wait: { enabled: true },
  });

  /** Runs the command of docs/guides/cdn-file.md. */
  async function release(text: string): Promise<void> {
    fs.writeFileSync(path.join(folder, 'cdn.yaml'), text);
    const block = commandsOf('e2e/chart/quick-start.itest.ts').find(
      ({ document }) => document === 'docs/guides/cdn-file.md',
    );
    const [command = ''] = singleCommands(block?.text ?? '');
    const [, ...args] = command
      .replace(/ --set image\S+/, '')
      .replace('helm/traffic-monitor', chartFolder)
      .replace('traffic-control', 'cdn')
      .replace('=cdn.yaml', `=${folder}/cdn.yaml`)
      .split(' ');
    await cluster.helm.run(args, commonValues());
  }

  async function ask(group: string, route: string): Promise<{ status: number; text: string } | null> {
    const service = await cluster.reachService(`tm-${group}`, 80);
    return (await service?.(route, 10_000)) ?? null;
  }

  /** Waits until both groups return these status codes for the four caches. */
  async function untilHealth(...codes: number[]): Promise<void> {
    for (const group of ['uk', 'fr']) {
      const health = () =>
        Promise.all(codes.map(async (_, n) => (await ask(group, `/api/cache-health/edge-${n + 1}`))?.status));
      await cluster.until(
        `${group} to return ${codes}`,
        async () => `${await health()}` === `${codes}`,
        LIMIT_MS,
      );
    }
  }

  const drained = (text: string): string => text.replace('fqdn: edge-1', '$&, status: ADMIN_DOWN');

  before(async () => {
    cluster = await LocalCluster.open();
    caches = createServer(({ headers }, response) =>
      response.writeHead(broken.has(headers.host?.split(':')[0] ?? '') ? 500 : 204).end(),
    );
    await once(caches.listen(0, cluster.hostAddress), 'listening');
    await cluster.createNamespace();
    await release(cdnFile());
    pods = await podIds();
  });

  after(async () => {
    caches?.close().closeAllConnections();
    await cluster?.close();
    fs.rmSync(folder, { recursive: true });
  });

  test('each group polls its cachegroup, and both know all verdicts', async () => {
    await untilHealth(200, 200, 200, 200);
    assert.equal(
      await kubectl('get tmg uk fr --output=jsonpath={.items[*].status.cachegroups[*]}'),
      'london paris',
    );
    broken.add('edge-4');
    await untilHealth(200, 200, 200, 503);
    assert.equal(await condition('status'), 'True');
  });

  test('an edit applies, shows once in the timeline, and restarts no pod', async () => {
    const startMs = performance.now();
    await Promise.all([
      release(cdnFile(drained)),
      untilHealth(503, 200, 200, 503).then(() =>
        reportTime('from helm upgrade to the verdict', performance.now() - startMs),
      ),
    ]);
    const { changes } = JSON.parse((await ask('fr', '/api/changes?only=all'))?.text ?? '');
    assert.deepEqual(
      changes.flatMap((one: Record<string, string>) => (one['subject'] === 'snapshot' ? one['reason'] : [])),
      ['status: REPORTED → ADMIN_DOWN for cache edge-1'],
    );
    assert.equal(await podIds(), pods);
  });

  test('a bad edit fails the release, and a new pod starts from the last good version', async () => {
    await assert.rejects(
      release(cdnFile().replace('latitude', 'lattitude')),
      /line 8: cachegroup .*did you mean latitude/,
    );
    await cluster.until('the refusal', async () => /line 8: /.test(await condition('message')), LIMIT_MS);
    await cluster.deletePods('tm-uk-0');
    await untilHealth(503, 200, 200, 503);
  });

  test('an edit that breaks the polls is held back', async () => {
    await release(cdnFile((text) => drained(text).replace('${hostname}', '$&:1')));
    await cluster.until('the hold', async () => (await condition('reason')) === 'SnapshotHeldBack', LIMIT_MS);
    await untilHealth(503, 200, 200, 503);
  });

  test('a rollback restores the first file', async () => {
    await cluster.helm.run(['rollback', 'my-cdn', '1', '--namespace=cdn']);
    await untilHealth(200, 200, 200, 503);
    await cluster.until('a valid file', async () => (await condition('status')) === 'True', LIMIT_MS);
    for (const pod of ['tm-uk-0', 'tm-fr-0'])
      assert.doesNotMatch(await kubectl(`logs ${pod}`), /Traffic Ops/);
  });

  test('a mistyped ConfigMap fails the release, and the list of groups shows it', async () => {
    const upgrade = ['upgrade', 'my-cdn', chartFolder, '--namespace=cdn', '--reuse-values'];
    await assert.rejects(
      cluster.helm.run(upgrade, { cdnFile: { content: '', existingConfigMap: 'cnd' } }),
      /SourceMissing: ConfigMap cdn\/cnd: it does not exist/,
    );
    assert.match(await kubectl('get tmg uk'), /SourceMissing$/m);
    assert.doesNotMatch(await kubectl('get tmg --output=jsonpath={..message}'), /Traffic Ops/);
    await release(cdnFile());
    await untilHealth(200, 200, 200, 503);
  });

  test('the release can move to Traffic Ops, and back', async (t) => {
    const cdn = await SimulatedCdn.start({
      address: cluster.hostAddress,
      world: { cdn: 'my-cdn', edges: 4, mids: 0, cachegroups: 2, date: Math.ceil(Date.now() / 1000) },
    });
    t.after(() => cdn.close());
    const { url, username, password } = cdn.trafficOps;
    const [uk, fr] = cdn.world.cachegroups.map(({ cachegroup }) => ({ location: cachegroup }));
    await cluster.helm.run(['upgrade', 'my-cdn', chartFolder, '--namespace=cdn'], {
      ...commonValues(),
      ...{ cdn: 'my-cdn', trafficOps: { url, username, password }, groups: { uk, fr } },
    });
    const route = `/api/cache-health/${cdn.world.caches[0]?.name}`;
    await cluster.until(
      'a cache of Traffic Ops',
      async () => (await ask('uk', route))?.status === 200,
      LIMIT_MS,
    );
    await release(cdnFile());
    await untilHealth(200, 200, 200, 503);
  });
});
