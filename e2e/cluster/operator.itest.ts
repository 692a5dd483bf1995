import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { type CacheName, cachegroupName } from '../../common/ids.ts';
import { reportTime } from '../../common/testing/timings.ts';
import { CacheFaults, cycleFaults } from '../distributed/testing/cache-faults.ts';
import { type PollingGap, Sampler } from '../distributed/testing/sampler.ts';
import { whyNoCluster } from './requirements.ts';
import { CdnFixture, isReady } from './testing/cdn-fixture.ts';
import { CpuWaitMeter } from './testing/cpu-scheduling.ts';
import { cdnSize, detectionMs, faultCycle, intervals, NEVER_FOUND_MS } from './testing/workload.ts';

const missing = whyNoCluster();
if (missing !== null) console.log(`SKIPPED: operator and monitors on a cluster: ${missing}`);

const groups = ['amer', 'apac', 'emea'];
/** The location of a group: a cachegroup of the simulated CDN. */
const locationOf = (group: string) =>
  cachegroupName({ amer: 'new-york', apac: 'tokyo', emea: 'london' }[group] ?? 'sao-paulo');
describe('operator and monitors on a cluster', { skip: missing ?? false, timeout: 1_200_000 }, () => {
  let fixture: CdnFixture;
  let truth: CacheFaults;
  let sampler: Sampler;
  let machine: CpuWaitMeter;
  let isOver = false;
  /** The period in which a cache was not polled because its group was down. */
  const unseen = new Map<CacheName, PollingGap>();
  let faults: Promise<void> = Promise.resolve();

  const nodeOf = (group: string): string => {
    const { nodes } = fixture.cluster.local;
    return nodes[groups.indexOf(group) % nodes.length]?.name ?? assert.fail(`no node for ${group}`);
  };
  const cachesOf = async (group: string): Promise<CacheName[]> => {
    const status = (await fixture.group(group))?.['status'] as { cachegroups?: string[] } | undefined;
    const owned = new Set<string>(status?.cachegroups ?? []);
    return fixture.cdn.world.caches.filter(({ cachegroup }) => owned.has(cachegroup)).map(({ name }) => name);
  };
  const until = (what: string, check: () => Promise<boolean>): Promise<void> =>
    fixture.cluster.until(what, check, 180_000);
  /** Waits for the check. Returns how long it took, in ms. */
  const timed = async (what: string, check: () => Promise<boolean>): Promise<number> => {
    const startMs = performance.now();
    await until(what, check);
    return performance.now() - startMs;
  };
  const settled = async (): Promise<boolean> => {
    for (const group of groups) {
      const status = (await fixture.group(group))?.['status'] as
        | { appliedMembers?: string; handovers?: unknown[]; failovers?: unknown[] }
        | undefined;
      if (
        status?.appliedMembers !== '2/2' ||
        status.handovers?.length !== 0 ||
        status.failovers?.length !== 0
      )
        return false;
    }
    return true;
  };
  /** Returns true if monitors of other groups poll all these caches directly. */
  const areTakenOver = async (caches: readonly CacheName[], from: string): Promise<boolean> => {
    const pods = fixture.pods.filter(
      (pod) => isReady(pod) && pod.metadata.labels?.['trafficcontrol.cdn/group'] !== from,
    );
    const views = await Promise.all(pods.map(({ metadata }) => fixture.groupsView(metadata.name)));
    return caches.every((cache) => views.some((view) => view.caches[cache]?.direct === true));
  };

  /** Waits until others poll the caches of a group that is down. @returns how long it took, in ms */
  const takenOver = async (caches: readonly CacheName[], from: string): Promise<number> => {
    const fromMs = performance.now();
    for (const cache of caches) unseen.set(cache, { fromMs, untilMs: Number.POSITIVE_INFINITY });
    const took = await timed('others to poll its caches', () => areTakenOver(caches, from));
    for (const cache of caches) unseen.set(cache, { fromMs, untilMs: performance.now() });
    // Monitors can take over by themselves, before the operator has noticed.
    await until('the operator to reassign its caches', async () => (await cachesOf(from)).length === 0);
    return took;
  };
  const hasBack = async (group: string, caches: number): Promise<boolean> =>
    (await settled()) && (await cachesOf(group)).length === caches;

  before(async () => {
    fixture = await CdnFixture.open(cdnSize);
    truth = new CacheFaults(fixture.cdn);
    machine = new CpuWaitMeter();
  });

  after(async () => {
    isOver = true;
    await faults;
    await sampler?.stop();
    await machine?.stop();
    await fixture?.close();
  });

  test('three groups of two monitors, spread over the nodes, share the caches of a CDN', async () => {
    const startMs = performance.now();
    for (const group of groups) await fixture.applyGroup(group, nodeOf(group), locationOf(group));
    await until('six ready monitors', async () => fixture.pods.filter(isReady).length === 6);
    await until('the groups to settle', settled);
    reportTime('six monitors ready and settled', performance.now() - startMs);
    for (const group of groups) {
      assert.equal((await cachesOf(group)).length, cdnSize.edges / groups.length, group);
      for (const pod of fixture.podsOf(group)) assert.equal(pod.spec.nodeName, nodeOf(group));
    }
    const caches = fixture.cdn.world.caches.map(({ name }) => name);
    const monitors = fixture.pods.map(({ metadata }) => fixture.sampled(metadata.name));
    sampler = new Sampler({
      monitors,
      truth,
      caches,
      recoveredAfterMs: detectionMs,
      pollTimeoutMs: intervals.timeout,
      unseen: (cache) => unseen.get(cache) ?? null,
    });
    sampler.start();
    faults = cycleFaults(truth, caches, () => isOver, faultCycle);
  });

  test('a new cache in the snapshot is polled by the right monitors', async () => {
    const [cache] = await cachesOf('apac');
    const cachegroup = fixture.cdn.world.caches.find(({ name }) => name === cache)?.cachegroup;
    assert.ok(cachegroup !== undefined);
    const added = await fixture.cdn.addEdge(cachegroup);
    const took = await timed('the new cache to be polled', async () => {
      const { healthPolls } = fixture.cdn.farm.cache(added);
      return healthPolls >= fixture.podsOf('apac').length && fixture.polls('apac', added);
    });
    reportTime('from a snapshot until its new cache is polled', took);
    assert.equal(await fixture.polls('emea', added), false);
  });

  test('a group whose monitors cannot restart fails over, and later gets its caches back', async () => {
    const caches = await cachesOf('emea');
    const admitNewPods = await fixture.refuseNewPods();
    let took = Number.POSITIVE_INFINITY;
    try {
      await fixture.killPodsOf('emea');
      took = await takenOver(caches, 'emea');
    } finally {
      await admitNewPods();
    }
    await until('the group to get its caches back', () => hasBack('emea', caches.length));
    reportTime('failover of a group without pods', took);
  });

  test('a group whose node is cut off fails over too', async () => {
    const caches = await cachesOf('amer');
    const node = nodeOf('amer');
    await fixture.cluster.local.cutOff(node);
    let took = Number.POSITIVE_INFINITY;
    try {
      took = await takenOver(caches, 'amer');
    } finally {
      await fixture.cluster.local.join(node);
    }
    await until('the group to get its caches back', () => hasBack('amer', caches.length));
    reportTime('failover of a group whose node is cut off', took);
  });

  test('a new group gets its share, and hands it over before it is deleted', async () => {
    await fixture.applyGroup('south', null, locationOf('south'));
    await until(
      'its monitors to poll',
      async () =>
        (await cachesOf('south')).length > 0 && fixture.podsOf('south').filter(isReady).length === 2,
    );
    for (const pod of fixture.podsOf('south')) sampler.add(fixture.sampled(pod.metadata.name));
    await until('the groups to settle', settled);
    await fixture.deleteGroup('south');
    await until(
      'it to be gone',
      async () => (await fixture.group('south')) === null && fixture.podsOf('south').length === 0,
    );
    await until('the groups to settle', settled);
    const shares = await Promise.all(groups.map(async (group) => (await cachesOf(group)).length));
    assert.equal(
      shares.reduce((sum, one) => sum + one, 0),
      fixture.cdn.world.caches.length,
    );
  });

  test('throughout, no healthy cache was reported unavailable, and every broken cache was found', async () => {
    isOver = true;
    await faults;
    await sampler.stop();
    const { verdicts, answers, falseDowns, longestMs, longestWhere, refusals } = sampler;
    const stalledMs = machine.longestMs;
    console.log(`${verdicts} verdicts in ${answers} answers; ${truth.changes} faults and recoveries`);
    reportTime('slowest detection', longestMs);
    reportTime('longest wait of a normal process for a CPU', stalledMs);
    console.log(
      `not answered with 200: ${[...refusals].map(([what, count]) => `${what} ${count}×`).join(', ') || 'never'}`,
    );
    assert.equal(
      falseDowns.length,
      0,
      `healthy caches reported unavailable: ${falseDowns.slice(0, 10).join('\n')}`,
    );
    assert.ok(longestMs <= NEVER_FOUND_MS, `${longestMs} ms at ${longestWhere}`);
    assert.ok(answers > 1000);
  });
});
