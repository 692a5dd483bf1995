import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { monitorName } from '../../common/ids.ts';
import { GROUPS } from '../kube/kinds.ts';
import type { LeaseReport } from '../leases/lease-report.ts';
import { RETIRED_ANNOTATION } from '../resources/names.ts';
import { LASTING_MS } from './rollout/reach-gaps.ts';
import { groupsOnFake, pathOf } from './testing/groups-on-fake.ts';
import { refusedReport, reportWith } from './testing/lease-reports.ts';
import type { PodState } from './testing/pods-of-group.ts';

const good = reportWith();
const noLogin = reportWith({ trafficOpsProblem: 'wrong password' });

/** Groups with these numbers of monitors, whose StatefulSets exist. */
async function running(t: TestContext, replicas: Readonly<Record<string, number>>) {
  const fake = await groupsOnFake(t);
  const reports = new Map<string, LeaseReport>();
  let nowMs = 0;
  Object.assign(fake.context, { nowMs: () => nowMs, wallMs: () => nowMs });
  for (const [group, count] of Object.entries(replicas)) {
    fake.want(group, { replicas: count });
    await fake.reconcile(group);
    fake.see(group);
  }
  return {
    ...fake,
    monitor(name: string, state: PodState, report = good): void {
      fake.pod(name, state);
      reports.set(name, report);
    },
    /** Lets time pass while all monitors renew their Leases, and reconciles these groups. */
    async after(ms: number, ...groups: readonly string[]): Promise<void> {
      nowMs += ms;
      for (const [name, report] of reports)
        fake.context.liveness.observe(name, { ...report, renewTime: `${nowMs}` }, nowMs);
      for (const group of groups) {
        await fake.reconcile(group);
        fake.see(group);
        await fake.reconcile(group);
      }
    },
  };
}

describe('a rollout whose new monitor reaches less', () => {
  it('stalls with the cause, and goes on when it is forced', async (t) => {
    const { monitor, after, evicted, want, resultOf } = await running(t, { a: 2 });
    monitor('tm-a-0', 'old, ready');
    monitor('tm-a-1', 'ready', refusedReport('a/tm-a-0'));
    await after(1, 'a');
    assert.equal(resultOf('a')?.wait?.stalledReason, null);
    await after(LASTING_MS, 'a');
    assert.equal(resultOf('a')?.wait?.stalledReason, 'ReachesLess');
    assert.match(resultOf('a')?.wait?.message ?? '', /tm-a-1 cannot poll 2 caches .*403.*forceRollout/);
    assert.deepEqual(evicted(), []);
    want('a', { replicas: 2, forceRollout: true });
    await after(1, 'a');
    assert.deepEqual(evicted(), ['tm-a-0']);
  });

  it('keeps the surplus monitors of a group that shrinks', async (t) => {
    const { monitor, after, want, replicasOf } = await running(t, { a: 2 });
    monitor('tm-a-0', 'ready', noLogin);
    monitor('tm-a-1', 'old, ready');
    want('a', { replicas: 1 });
    await after(1, 'a');
    assert.equal(replicasOf('a'), 2);
    monitor('tm-a-0', 'ready');
    await after(1, 'a');
    assert.equal(replicasOf('a'), 1);
  });

  it('spares the other groups with one monitor, until its cause is gone', async (t) => {
    const { monitor, after, evicted, waitOf } = await running(t, { a: 1, b: 1 });
    for (const name of ['tm-a-0', 'tm-b-0']) monitor(name, 'old, ready');
    await after(1, 'a', 'b');
    monitor('tm-a-0', 'ready', noLogin);
    await after(1, 'a', 'b');
    assert.match(waitOf('a') ?? '', /wrong password/);
    assert.deepEqual(evicted(), ['tm-a-0']);
    monitor('tm-a-0', 'ready');
    await after(1, 'a', 'b');
    assert.deepEqual([waitOf('a'), evicted()], [null, ['tm-a-0', 'tm-b-0']]);
  });

  it('stays stalled under a new operator, which has not seen the only old monitor', async (t) => {
    const { monitor, after, evicted, want, resultOf, restart } = await running(t, { a: 1, b: 1 });
    monitor('tm-a-0', 'ready', noLogin);
    monitor('tm-b-0', 'old, ready');
    want('a', { replicas: 1 }, { conditions: { Stalled: 'ReachesLess' } });
    restart();
    await after(1, 'b', 'a', 'b');
    assert.deepEqual([resultOf('a')?.wait?.stalledReason, evicted()], ['ReachesLess', []]);
  });

  it('spares the other groups while another problem hides the stall from the condition', async (t) => {
    const { monitor, after, evicted, want, restart } = await running(t, { a: 1, b: 1 });
    monitor('tm-a-0', 'ready', noLogin);
    monitor('tm-b-0', 'old, ready');
    const cause = { monitor: monitorName('tm-a-0'), subject: 'source', size: 2, message: 'no login' };
    const stall = { reason: 'ReachesLess', change: 'new', ...cause } as const;
    want('a', { replicas: 1 }, { conditions: { Stalled: 'ApplyFailed' }, stall });
    restart();
    await after(1, 'b', 'a', 'b');
    assert.deepEqual(evicted(), []);
  });

  it('leaves no stall to a new group of the same name', async (t) => {
    const { monitor, after, want, resultOf, server } = await running(t, { a: 2 });
    monitor('tm-a-0', 'old, ready');
    monitor('tm-a-1', 'ready', noLogin);
    await after(1, 'a');
    await after(LASTING_MS, 'a');
    assert.ok(resultOf('a')?.stall);
    server.objects.remove(pathOf(GROUPS), 'a');
    want('a', { replicas: 2 });
    await after(1, 'a');
    assert.equal(resultOf('a')?.stall, null);
  });
});

describe('a restart of groups with one monitor', () => {
  it('waits for the first new monitor under a new operator too', async (t) => {
    const { monitor, after, evicted, restart } = await running(t, { a: 1, b: 1 });
    for (const name of ['tm-a-0', 'tm-b-0']) monitor(name, 'old, waiting');
    await after(1, 'a', 'b');
    monitor('tm-a-0', 'starting');
    restart();
    await after(1, 'b', 'a', 'b');
    assert.deepEqual(evicted(), ['tm-a-0']);
    monitor('tm-a-0', 'ready');
    await after(1, 'a', 'b');
    assert.deepEqual(evicted(), ['tm-a-0', 'tm-b-0']);
  });
});

describe('a group that is leaving', () => {
  const retired = { metadata: { annotations: { [RETIRED_ANNOTATION]: 'true' } } };
  const deleted = (atMs: number) => ({
    metadata: { deletionTimestamp: new Date(atMs).toISOString() },
    conditions: { Progressing: 'HandingOver' },
  });

  async function renamed(t: TestContext, how: Parameters<Awaited<ReturnType<typeof running>>['want']>[2]) {
    const fake = await running(t, { a: 1, b: 2 });
    fake.monitor('tm-a-0', 'ready');
    fake.want('a', { replicas: 1 }, how);
    const writes = (name: string) =>
      fake.server.requests
        .filter(({ method, path }) => method !== 'GET' && path.endsWith(`trafficmonitorgroups/${name}`))
        .map(({ method }) => method);
    return { ...fake, writes };
  }

  for (const [what, how, write] of [
    ['retired', retired, 'DELETE'],
    ['deleted', deleted(0), 'PATCH'],
  ] as const)
    it(`stays, if ${what}, until its successors are ready and reach what it reaches`, async (t) => {
      const { monitor, after, waitOf, resultOf, writes } = await renamed(t, how);
      monitor('tm-b-0', 'ready');
      monitor('tm-b-1', 'starting');
      await after(1, 'a');
      assert.match(waitOf('a') ?? '', /not ready: tm-b-1$/);
      monitor('tm-b-1', 'ready', refusedReport('a/tm-a-0'));
      await after(1, 'a');
      await after(LASTING_MS, 'a');
      assert.deepEqual([resultOf('a')?.wait?.stalledReason, writes('a')], ['SuccessorReachesLess', []]);
      monitor('tm-b-1', 'ready');
      await after(1, 'a');
      assert.equal(writes('a')[0], write);
    });

  it('does not wait for successors if it runs no monitor', async (t) => {
    const { monitor, after, writes } = await renamed(t, retired);
    monitor('tm-a-0', 'starting');
    await after(1, 'a');
    assert.equal(writes('a')[0], 'DELETE');
  });

  it('stays while its only pod is recreated, also under a new operator', async (t) => {
    const { monitor, after, writes, resultOf, want, restart, storeOf } = await renamed(t, retired);
    for (const name of ['tm-b-0', 'tm-b-1']) monitor(name, 'ready', noLogin);
    await after(1, 'a');
    monitor('tm-a-0', 'starting', { ...noLogin, ready: false });
    await after(LASTING_MS, 'a');
    want('a', { replicas: 1 }, { ...retired, stall: resultOf('a')?.stall ?? null });
    restart();
    await after(1, 'a');
    assert.deepEqual([resultOf('a')?.wait?.stalledReason, writes('a')], ['SuccessorReachesLess', []]);
    assert.partialDeepStrictEqual(storeOf('PodDisruptionBudget').get('cdn/tm-a'), {
      spec: { maxUnavailable: 0 },
    });
  });

  it('is no longer retired when its only successor is deleted', async (t) => {
    const { after, want, stored } = await renamed(t, retired);
    want('b', { replicas: 2 }, deleted(0));
    await after(1, 'a');
    assert.deepEqual(stored('a')?.metadata?.annotations, {});
  });

  it('keeps serving if its successor is deleted much later than it was, but not if both go together', async (t) => {
    for (const [laterMs, expected] of [
      [60_000, []],
      [1000, ['PATCH']],
    ] as const) {
      const { after, want, writes } = await renamed(t, deleted(0));
      want('b', { replicas: 2 }, deleted(laterMs));
      await after(laterMs, 'a', 'b');
      assert.deepEqual([writes('a').slice(0, 1), writes('b')[0]], [expected, 'PATCH']);
    }
  });
});
