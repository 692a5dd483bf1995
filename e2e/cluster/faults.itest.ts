import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { reportTime } from '../../common/testing/timings.ts';
import { whyNoCluster } from './requirements.ts';
import { tryInlineCommands } from './testing/documents/inline-commands.ts';
import { controlPlaneFaults } from './testing/faults/control-plane-faults.ts';
import { type Allowed, type Fault, noFailures } from './testing/faults/fault.ts';
import { migration } from './testing/faults/migration.ts';
import { nodeFaults } from './testing/faults/node-faults.ts';
import { podFaults } from './testing/faults/pod-faults.ts';
import { namespaceDeleted, releaseFaults, upgradeAndBack } from './testing/faults/release-faults.ts';
import type { FailingCaches, RouterView } from './testing/faults/router-view.ts';
import { type Length, Stage } from './testing/faults/stage.ts';
import { document, problemsOf, type Row, table } from './testing/faults/table.ts';
import {
  trafficOpsFaults,
  withBadTrafficOps,
  withoutTrafficOps,
} from './testing/faults/traffic-ops-faults.ts';
import { detectionMs } from './testing/workload.ts';

const missing = whyNoCluster();
if (missing !== null) console.log(`SKIPPED: fault tests: ${missing}`);

const length: Length = process.env['FAULTS'] === 'full' ? 'full' : 'short';
/** Selects only the faults whose names contain this string. */
const only = process.env['FAULTS_ONLY'];
const write = process.env['FAULTS_WRITE'];
const mayWrite = (length === 'full' ? write !== 'no' : write === 'yes') && only === undefined;
const reportFile = path.join(import.meta.dirname, 'FAULTS.md');

const clusterFaults = [...nodeFaults, ...podFaults, ...controlPlaneFaults];
const faults = [
  ...clusterFaults,
  ...trafficOpsFaults,
  ...releaseFaults,
  namespaceDeleted,
  withBadTrafficOps(upgradeAndBack),
  migration,
  ...[...[...clusterFaults, ...releaseFaults].filter(({ only }) => only !== 'full'), upgradeAndBack].map(
    withoutTrafficOps,
  ),
].filter((fault) => (fault.only ?? length) === length && (only === undefined || fault.name.includes(only)));

describe('a router that sends ten requests a second to the Service', {
  skip: missing ?? false,
  timeout: length === 'full' ? 5_400_000 : 3_000_000,
}, () => {
  let stage: Stage;
  let view: RouterView;
  let firstAnswerMs = 0;
  let failing: FailingCaches;
  const rows: Row[] = [];

  const runFault = async (fault: Fault): Promise<void> => {
    if (fault.stopsMonitors) await stage.untilReconnected();
    const startMs = performance.now();
    view.begin();
    let allowed: Allowed = noFailures;
    try {
      allowed = await fault.run(stage, length);
      await stage.settle();
    } finally {
      // The next fault may have a stricter detection limit. The short run checks for late effects at the end
      // instead.
      if (length === 'full' && fault.stopsMonitors) await sleep(detectionMs);
      const row = { fault, allowed, observations: view.observations(), tookMs: performance.now() - startMs };
      rows.push(row);
      reportTime(`${fault.name}: slowest detection`, row.observations.slowestMs);
      console.log(table([row]).split('\n').at(-1));
    }
    const [row] = rows.slice(-1);
    const problems = row === undefined ? ['no result was recorded'] : problemsOf(row);
    for (const problem of problems) console.log(`${fault.name}: ${problem}`);
    assert.deepEqual(problems, []);
  };

  before(async () => {
    const startMs = performance.now();
    stage = await Stage.open();
    await stage.until('the first answer through the Service', async () => {
      const ask = await stage.routerService();
      return ask !== null && (await ask('/publish/CrStates', 2000)).status === 200;
    });
    firstAnswerMs = performance.now() - stage.fixture.installBeganMs;
    console.log(`cluster after ${seconds(stage.fixture.installBeganMs - startMs)}`);
    reportTime('from helm install to the first 200 through the Service', firstAnswerMs);
    await stage.settle();
    console.log(`settled after ${seconds(performance.now() - startMs)}`);
    const service = await stage.routerService();
    assert.ok(service !== null);
    failing = stage.startRouters(service);
    ({ view } = failing);
  });

  after(async () => {
    await failing?.restore();
    await view?.stop();
    console.log(table(rows));
    if (mayWrite) fs.writeFileSync(reportFile, document(rows, { length, firstAnswerMs }));
    await stage?.fixture.close();
  });

  for (const fault of faults) {
    test(`does not notice: ${fault.name}`, () => runFault(fault));
  }

  test('all inline commands in the docs work', async () => {
    // The commands may use any cache, so all caches must work.
    await failing.restore();
    assert.deepEqual(await tryInlineCommands(stage.fixture), []);
  });

  test('helm test succeeds', async () => {
    assert.match(await stage.fixture.helm('test'), /Succeeded/);
  });

  test('notices nothing between or after the faults', () => {
    view.observations();
    for (const row of rows) assert.deepEqual(problemsOf(row), [], `after: ${row.fault.name}`);
  });

  test('helm uninstall leaves only the CRD and the Secret', async () => {
    await view.stop();
    await stage.uninstall();
    const definition = 'CustomResourceDefinition trafficmonitorgroups.trafficcontrol.cdn';
    assert.deepEqual(await stage.leftovers(), [definition, 'Secret traffic-ops']);
  });
});

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
