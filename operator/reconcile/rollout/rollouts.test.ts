import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { TEMPLATE_LABEL, templateHashOf } from '../../resources/names.ts';
import { refusedReport, reportWith } from '../testing/lease-reports.ts';
import { rollingGroups } from '../testing/rolling-groups.ts';

const blind = reportWith({ caches: { answering: 0, unanswered: 6, isBlind: true } });
const noLogin = reportWith({ trafficOpsProblem: 'wrong password' });

/** Starts a rollout of the image `new`, whose monitors send this report. */
async function changed(t: TestContext, replicas: Readonly<Record<string, number>>, report = reportWith()) {
  const groups = await rollingGroups(t, replicas);
  groups.reports.set('new', report);
  groups.change({ image: 'new' });
  return { ...groups, stalledReason: () => groups.resultOf('a')?.wait?.stalledReason };
}

for (const replicas of [{ a: 1 }, { a: 2 }, { a: 3 }, { a: 1, b: 1 }])
  test(`a good change replaces each pod of ${JSON.stringify(replicas)} once, and becomes the last good one`, async (t) => {
    const { run, images, evicted, waitOf, imageOf, reports, change } = await changed(t, replicas);
    await run();
    assert.deepEqual(images().split(' '), evicted().fill('new'));
    assert.equal(waitOf('a'), null);
    reports.set('worse', noLogin);
    change({ image: 'worse' });
    await run();
    assert.equal(imageOf('a'), 'new');
  });

test('the budget does not count the new monitor of a stalled rollout, which ends with its cause', async (t) => {
  const { run, images, reports, storeOf, context } = await changed(t, { a: 2 }, noLogin);
  const leftOut = () => Object(storeOf('PodDisruptionBudget').get('cdn/tm-a')).spec.selector.matchExpressions;
  await run();
  const values = [templateHashOf(context.cluster.pods.get('cdn/tm-a-1') ?? {})];
  assert.deepEqual([images(), leftOut()], ['old new', [{ key: TEMPLATE_LABEL, operator: 'NotIn', values }]]);
  reports.clear();
  await run();
  assert.equal(images(), 'new new');
});

for (const [replicas, report, expected] of [
  [{ a: 2 }, blind, /old/],
  [{ a: 3 }, noLogin, /old/],
  [{ a: 1, b: 1 }, noLogin, /old/],
  [{ a: 1 }, blind, /^old$/],
] as const)
  test(`a bad change stalls in ${JSON.stringify(replicas)}, whenever the operator and a pod are lost`, async (t) => {
    for (let ticks = 0; ticks < 12; ticks++) {
      const { run, lose, restart, runKubernetes, images, resultOf } = await changed(t, replicas, report);
      await run(ticks);
      lose('b' in replicas ? 'tm-b-0' : 'tm-a-0');
      restart();
      runKubernetes();
      await run();
      assert.match(images(), expected, `after ${ticks} ticks`);
      assert.ok(
        Object.keys(replicas).some((group) => resultOf(group)?.stall),
        `after ${ticks} ticks`,
      );
    }
  });

test('a new operator keeps a stall, although no old monitor confirms it', async (t) => {
  const groups = await changed(t, { a: 2 }, refusedReport('a/tm-a-0'));
  await groups.run();
  groups.reports.set('new', refusedReport());
  for (const pod of ['tm-a-0', 'tm-a-1']) groups.lose(pod);
  groups.restart();
  for (let tick = 0; tick < 30; tick++) {
    await groups.run(1);
    assert.equal(groups.stalledReason(), 'ReachesLess');
  }
  assert.equal(groups.images(), 'old new');
});

for (const [changes, expected] of [
  [{ image: 'old' }, 'old old'],
  [{ image: 'fixed' }, 'fixed fixed'],
  [{ forceRollout: true }, 'new new'],
] as const)
  test(`a stall ends with ${JSON.stringify(changes)}`, async (t) => {
    const { run, change, images, resultOf } = await changed(t, { a: 2 }, blind);
    await run();
    change(changes);
    await run();
    assert.deepEqual([images(), resultOf('a')?.wait, resultOf('a')?.stall], [expected, null, null]);
  });

test('a change can fix a template that Kubernetes has begun to refuse', async (t) => {
  const { run, lose, forbidden, images } = await changed(t, { a: 2 });
  forbidden.add('old');
  lose('tm-a-0');
  await run();
  assert.equal(images(), 'new new');
});

test('a change reaches a pod that cannot start, although the other one is on a dead node', async (t) => {
  const { run, runOperator, runKubernetes, change, evicted, images, context } = await changed(t, { a: 2 });
  await run();
  const { pods } = context.cluster;
  const [dead = assert.fail(), broken = assert.fail()] = [pods.get('cdn/tm-a-0'), pods.get('cdn/tm-a-1')];
  pods.set({ ...dead, metadata: { ...dead.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' } });
  pods.set({ ...broken, status: { phase: 'Pending' } });
  change({ image: 'fixed' });
  for (let tick = 0; tick < 10 && evicted().length === 2; tick++) {
    runKubernetes();
    await runOperator();
  }
  // The evicted pod takes some reconciles to end.
  await runOperator();
  await runOperator();
  runKubernetes();
  assert.equal(images(), 'new fixed');
});

test('a lost pod returns although Kubernetes refuses the new template', async (t) => {
  const { run, lose, forbidden, images } = await changed(t, { a: 2 });
  forbidden.add('new');
  await run();
  lose('tm-a-0');
  await run();
  assert.equal(images(), 'old');
});

test('a new source must work even if the old one has failed, but an outage blocks no other change', async (t) => {
  const { run, reports, images, context, waitOf } = await changed(t, { a: 2 }, noLogin);
  reports.set('old', noLogin);
  await run();
  assert.equal(images(), 'new new');
  context.settings = {
    ...context.settings,
    trafficOps: { ...context.settings.trafficOps, cdnConfigMap: 'cnd' },
  };
  await run();
  assert.match(waitOf('a') ?? '', /tm-a-1 cannot use the CDN file/);
});

for (const hasHappened of [true, false])
  test(`an eviction without an answer, which has ${hasHappened ? '' : 'not '}happened, spares the other group`, async (t) => {
    const groups = await changed(t, { a: 1, b: 1 }, noLogin);
    const { server, context, runOperator, evicted } = groups;
    server.fault = ({ path }) =>
      path.endsWith('/eviction') ? { kind: 'status', code: 504, message: 'timeout' } : null;
    while (evicted().length === 0) {
      groups.runKubernetes();
      await runOperator();
    }
    assert.match(groups.waitOf('a') ?? '', /has not confirmed the eviction of pod tm-a-0/);
    server.fault = () => null;
    // The fake API server has no pods.
    if (!hasHappened) t.mock.method(context.api, 'get', async () => context.cluster.pods.get('cdn/tm-a-0'));
    await runOperator();
    assert.deepEqual(evicted(), hasHappened ? ['tm-a-0'] : ['tm-a-0', 'tm-a-0']);
    await groups.run();
    assert.deepEqual([groups.images(), groups.stalledReason()], ['new old', 'ReachesLess']);
  });

test('a group that is paused just after its eviction does not block the rollout of another', async (t) => {
  const { run, pause, evicted, images, waitOf } = await changed(t, { a: 1, b: 1 });
  while (evicted().length === 0) await run(1);
  pause('a');
  await run();
  assert.deepEqual([waitOf('b'), images()], [null, 'new new']);
});

test('a group that is paused after an eviction without an answer does not block another', async (t) => {
  const groups = await changed(t, { a: 1, b: 1 });
  const { server, context, runOperator, runKubernetes, pause, see, evicted } = groups;
  server.fault = ({ path }) =>
    path.endsWith('/eviction') ? { kind: 'status', code: 504, message: 'timeout' } : null;
  while (evicted().length === 0) {
    runKubernetes();
    await runOperator();
  }
  server.fault = () => null;
  t.mock.method(context.api, 'get', async () => context.cluster.pods.get('cdn/tm-a-0'));
  pause('a');
  for (let pass = 0; pass < 5; pass++) {
    await runOperator();
    see('b');
  }
  assert.deepEqual(evicted(), ['tm-a-0', 'tm-b-0']);
});

test('two groups with one monitor are never replaced together, whenever the operator restarts', async (t) => {
  for (let ticks = 0; ticks < 20; ticks++) {
    const { runOperator, runKubernetes, restart, evicted, images } = await changed(t, { a: 1, b: 1 });
    for (let tick = 0; tick < 30; tick++) {
      if (tick === ticks) restart();
      const before = evicted().length;
      // The watch reports an eviction only after these reconciles.
      for (let pass = 0; pass < 1 + (ticks % 3); pass++) await runOperator();
      assert.ok(evicted().length <= before + 1, `restart after ${ticks} ticks`);
      runKubernetes();
    }
    assert.deepEqual([images(), evicted()], ['new new', ['tm-a-0', 'tm-b-0']], `after ${ticks} ticks`);
  }
});
