import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { foundCluster, spared } from './found/found-by.ts';
import { boundMs } from './testing/cdn-ground.ts';
import { tryInlineCommands } from './testing/documents/inline-commands.ts';
import { type FailingCaches, watchFailingCaches } from './testing/faults/failing-caches.ts';
import { type Allowed, type Fault, nothing } from './testing/faults/fault.ts';
import { problemsOf, type Row } from './testing/faults/limits.ts';
import { faultsOfControlPlane } from './testing/faults/of-control-plane.ts';
import { migration } from './testing/faults/of-migration.ts';
import { faultsOfNodes } from './testing/faults/of-nodes.ts';
import { faultsOfPods } from './testing/faults/of-pods.ts';
import { faultsOfRelease, namespaceDeleted, upgradeAndBack } from './testing/faults/of-release.ts';
import { amongLies, faultsOfTrafficOps, withoutTrafficOps } from './testing/faults/of-traffic-ops.ts';
import type { RouterView } from './testing/faults/router-view.ts';
import { edges, type Length, Stage } from './testing/faults/stage.ts';
import { document, table } from './testing/faults/table.ts';
import { whyNoProvingCluster } from './testing/open-cluster.ts';

const missing = whyNoProvingCluster();
if (missing !== null) console.log(`SKIPPED: faults of every kind: ${missing}`);

const length: Length = process.env['FAULTS'] === 'full' ? 'full' : 'short';
/** Selects only the faults whose names contain this string. */
const only = process.env['FAULTS_ONLY'];
const mayWrite =
  (length === 'full' || process.env['FAULTS_WRITE'] === 'yes') && only === undefined && foundCluster === null;
const figuresFile = path.join(import.meta.dirname, '../../docs/faults.md');

const ofCluster = [...faultsOfNodes, ...faultsOfPods, ...faultsOfControlPlane];
const faults = [
  ...ofCluster,
  ...faultsOfTrafficOps,
  ...faultsOfRelease,
  namespaceDeleted,
  amongLies(upgradeAndBack),
  migration,
  ...[...[...ofCluster, ...faultsOfRelease].filter(({ only }) => only !== 'full'), upgradeAndBack].map(
    withoutTrafficOps,
  ),
].filter((fault) => (fault.only ?? length) === length && (only === undefined || fault.name.includes(only)));

describe('a router that sends ten requests a second to the Service', {
  skip: missing ?? false,
  timeout: length === 'full' ? 5_400_000 : 1_800_000,
}, () => {
  let stage: Stage;
  let view: RouterView;
  let firstAnswerMs = 0;
  let failing: FailingCaches;
  const rows: Row[] = [];

  const meet = async (fault: Fault): Promise<void> => {
    if (fault.takesMonitors) await stage.untilHeeded();
    const startMs = performance.now();
    view.begin();
    let allowed: Allowed = nothing;
    try {
      allowed = await fault.run(stage, length);
      await stage.settle();
    } finally {
      // The next fault may have a stricter detection limit. The short run checks for late effects at the end
      // instead.
      if (length === 'full' && fault.takesMonitors) await sleep(boundMs);
      const row = { fault, allowed, sight: view.sight(), tookMs: performance.now() - startMs };
      rows.push(row);
      console.log(table([row]).split('\n').at(-1));
    }
    const [row] = rows.slice(-1);
    const problems = row === undefined ? ['nothing was seen'] : problemsOf(row);
    for (const problem of problems) console.log(`${fault.name}: ${problem}`);
    assert.deepEqual(problems, []);
  };

  before(async () => {
    const startMs = performance.now();
    stage = await Stage.open(length);
    await stage.until('the first answer through the Service', async () => {
      const ask = await stage.routerService();
      return ask !== null && (await ask('/publish/CrStates', 2000)).status === 200;
    });
    firstAnswerMs = performance.now() - stage.ground.installBeganMs;
    console.log(`cluster after ${seconds(stage.ground.installBeganMs - startMs)}`);
    console.log(`from helm install to the first 200 through the Service: ${seconds(firstAnswerMs)}`);
    await stage.settle();
    console.log(`settled after ${seconds(performance.now() - startMs)}`);
    const service = await stage.routerService();
    assert.ok(service !== null);
    failing = watchFailingCaches(stage.ground.cdn, stage.askAsRouter(service));
    ({ view } = failing);
  });

  after(async () => {
    await failing?.mend();
    await view?.stop();
    console.log(table(rows));
    if (mayWrite)
      fs.writeFileSync(figuresFile, document(rows, { caches: edges[length], length, firstAnswerMs }));
    await stage?.ground.close();
  });

  for (const fault of faults) {
    const skip = fault.onlyOnOwn === true && spared(fault.name);
    test(`does not notice: ${fault.name}`, { skip }, () => meet(fault));
  }

  test('can be examined by the commands in the documents, which all work', async () => {
    // The commands may use any cache, so all caches must work.
    await failing.mend();
    assert.deepEqual(await tryInlineCommands(stage.ground), []);
  });

  test('gets the same answers as helm test', async () => {
    assert.match(await stage.ground.helm('test'), /Succeeded/);
  });

  test('has noticed nothing between and after the faults either', () => {
    view.sight();
    for (const row of rows) assert.deepEqual(problemsOf(row), [], `after: ${row.fault.name}`);
  });

  test('is warned in time: after helm uninstall only definition and Secret are left', async () => {
    await view.stop();
    await stage.uninstall();
    const definition = 'CustomResourceDefinition trafficmonitorgroups.trafficcontrol.cdn';
    assert.deepEqual(await stage.leftovers(), [
      ...(stage.ground.cluster.needsDefinition ? [definition] : []),
      'Secret traffic-ops',
    ]);
  });
});

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
