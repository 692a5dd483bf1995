import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { type CacheName, cachegroupName } from '../../common/ids.ts';
import { breakAndMend } from '../distributed/testing/break-and-mend.ts';
import { Sampler, type Unseen } from '../distributed/testing/sampler.ts';
import { Truth } from '../distributed/testing/truth.ts';
import { spared } from './found/found-by.ts';
import type { ProvingNode } from './proving-cluster.ts';
import { boundMs, CdnGround, intervals, isReady } from './testing/cdn-ground.ts';
import { MachineHoldUps } from './testing/machine-hold-ups.ts';
import { whyNoProvingCluster } from './testing/open-cluster.ts';

const missing = whyNoProvingCluster();
if (missing !== null) console.log(`SKIPPED: operator and monitors on a cluster: ${missing}`);

const size = { edges: 300, cachegroups: 30 };
const groups = ['amer', 'apac', 'emea'];
/** The location of a group: a cachegroup of the simulated CDN. */
const locationOf = (group: string) =>
  cachegroupName({ amer: 'new-york', apac: 'tokyo', emea: 'london' }[group] ?? 'sao-paulo');
/** `failoverAfterSeconds` is 10; then the operator has to plan, and the others have to start polling. */
const takeoverLimitMs = 15_000;
/** Monitors ask Traffic Ops every 0.5 s and poll caches every second. */
const newsLimitMs = 2000;

describe('operator and monitors on a cluster', { skip: missing ?? false, timeout: 600_000 }, () => {
  let ground: CdnGround;
  let truth: Truth;
  let sampler: Sampler;
  let machine: MachineHoldUps;
  let isOver = false;
  /** The period in which a cache was not polled because its group was down. */
  const unseen = new Map<CacheName, Unseen>();
  let faults: Promise<void> = Promise.resolve();

  /** Returns the node for a group, or undefined for any node. */
  const nodeOf = (group: string): ProvingNode | undefined => {
    const { nodes } = ground.cluster;
    return nodes[groups.indexOf(group) % nodes.length];
  };
  const cachesOf = async (group: string): Promise<CacheName[]> => {
    const status = (await ground.group(group))?.['status'] as { cachegroups?: string[] } | undefined;
    const owned = new Set<string>(status?.cachegroups ?? []);
    return ground.cdn.world.caches.filter(({ cachegroup }) => owned.has(cachegroup)).map(({ name }) => name);
  };
  const until = (what: string, check: () => Promise<boolean>, limitMs = 60_000): Promise<void> =>
    ground.cluster.until(what, check, limitMs);
  /** Waits for the check. Returns how long it took, in ms. */
  const timed = async (what: string, check: () => Promise<boolean>, limitMs: number): Promise<number> => {
    const startMs = performance.now();
    await until(what, check, limitMs);
    return performance.now() - startMs;
  };
  const settled = async (): Promise<boolean> => {
    for (const group of groups) {
      const status = (await ground.group(group))?.['status'] as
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
    const pods = ground.pods.filter(
      (pod) => isReady(pod) && pod.metadata.labels?.['trafficcontrol.cdn/group'] !== from,
    );
    const views = await Promise.all(pods.map(({ metadata }) => ground.groupsView(metadata.name)));
    return caches.every((cache) => views.some((view) => view.caches[cache]?.direct === true));
  };

  /** Waits until others poll the caches of a group that is down. @returns how long it took, in ms */
  const takenOver = async (caches: readonly CacheName[], from: string): Promise<number> => {
    const fromMs = performance.now();
    for (const cache of caches) unseen.set(cache, { fromMs, untilMs: Number.POSITIVE_INFINITY });
    const took = await timed(
      'others to poll its caches',
      () => areTakenOver(caches, from),
      3 * takeoverLimitMs,
    );
    for (const cache of caches) unseen.set(cache, { fromMs, untilMs: performance.now() });
    return took;
  };
  const hasBack = async (group: string, caches: number): Promise<boolean> =>
    (await settled()) && (await cachesOf(group)).length === caches;

  before(async () => {
    ground = await CdnGround.open(size);
    truth = new Truth(ground.cdn);
    machine = new MachineHoldUps();
  });

  after(async () => {
    isOver = true;
    await faults;
    await sampler?.stop();
    await machine?.stop();
    await ground?.close();
  });

  test('three groups of two monitors, spread over the nodes, monitor a CDN of 300 caches', async () => {
    const startMs = performance.now();
    for (const group of groups) await ground.applyGroup(group, nodeOf(group), locationOf(group));
    await until('six ready monitors', async () => ground.pods.filter(isReady).length === 6, 120_000);
    await until('the groups to settle', settled);
    console.log(`six monitors ready and settled after ${seconds(performance.now() - startMs)}`);
    for (const group of groups) {
      assert.equal((await cachesOf(group)).length, size.edges / groups.length, group);
      const node = nodeOf(group);
      if (node === undefined) continue;
      for (const pod of ground.podsOf(group)) assert.equal(pod.spec.nodeName, node.name);
    }
    const caches = ground.cdn.world.caches.map(({ name }) => name);
    const monitors = ground.pods.map(({ metadata }) => ground.sampled(metadata.name));
    sampler = new Sampler({
      monitors,
      truth,
      caches,
      recoveredAfterMs: boundMs,
      pollTimeoutMs: intervals.timeout,
      unseen: (cache) => unseen.get(cache) ?? null,
    });
    sampler.start();
    faults = breakAndMend(truth, caches, () => isOver);
  });

  test('a new cache in the snapshot is polled by the right monitors within two seconds', async () => {
    const [cache] = await cachesOf('apac');
    const cachegroup = ground.cdn.world.caches.find(({ name }) => name === cache)?.cachegroup;
    assert.ok(cachegroup !== undefined);
    const added = await ground.cdn.addEdge(cachegroup);
    const took = await timed(
      'the new cache to be polled',
      async () => {
        const { healthPolls } = ground.cdn.farm.cache(added);
        return healthPolls >= ground.podsOf('apac').length && ground.polls('apac', added);
      },
      newsLimitMs * 3,
    );
    console.log(`a new cache was polled by its group's monitors after ${seconds(took)}`);
    assert.ok(took <= newsLimitMs + sampler.stalledMs, `${took} ms`);
    assert.equal(await ground.polls('emea', added), false);
  });

  test('a group whose monitors are killed and cannot restart has stand-ins, and gets everything back later', async () => {
    const caches = await cachesOf('emea');
    const admitNewPods = await ground.refuseNewPods();
    let took = Number.POSITIVE_INFINITY;
    try {
      await ground.killPodsOf('emea');
      took = await takenOver(caches, 'emea');
      console.log(`a group without pods was stood in for after ${seconds(took)}`);
    } finally {
      await admitNewPods();
    }
    await until('it to have everything back', () => hasBack('emea', caches.length), 120_000);
    assert.ok(took <= takeoverLimitMs, `${took} ms`);
  });

  const title = 'so is a group whose node is cut off from the network';
  test(title, { skip: spared(title) }, async () => {
    const caches = await cachesOf('amer');
    const node = nodeOf('amer')?.name ?? '';
    await ground.ownCluster.cutOff(node);
    let took = Number.POSITIVE_INFINITY;
    try {
      took = await takenOver(caches, 'amer');
      console.log(`a group on a node that is cut off was stood in for after ${seconds(took)}`);
    } finally {
      await ground.ownCluster.join(node);
    }
    await until('it to have everything back', () => hasBack('amer', caches.length), 120_000);
    assert.ok(took <= takeoverLimitMs, `${took} ms`);
  });

  test('a new group gets its share, and hands it over before it is deleted', async () => {
    await ground.applyGroup('south', undefined, locationOf('south'));
    await until(
      'its monitors to poll',
      async () => (await cachesOf('south')).length > 0 && ground.podsOf('south').filter(isReady).length === 2,
      120_000,
    );
    for (const pod of ground.podsOf('south')) sampler.add(ground.sampled(pod.metadata.name));
    await until('the groups to settle', settled);
    await ground.deleteGroup('south');
    await until(
      'it to be gone',
      async () => (await ground.group('south')) === null && ground.podsOf('south').length === 0,
      120_000,
    );
    await until('the groups to settle', settled);
    const shares = await Promise.all(groups.map(async (group) => (await cachesOf(group)).length));
    assert.equal(
      shares.reduce((sum, one) => sum + one, 0),
      ground.cdn.world.caches.length,
    );
  });

  test('during all this no healthy cache was reported as unavailable, and failed ones were reported in time', async () => {
    isOver = true;
    await faults;
    await sampler.stop();
    const { verdicts, answers, wrongs, longestMs, longestWhere, refusals } = sampler;
    const stalledMs = machine.longestMs;
    console.log(`${verdicts} verdicts in ${answers} answers; ${truth.changes} faults and recoveries`);
    console.log(
      `a failed cache was told as available for ${longestMs.toFixed(0)} ms at the longest (${longestWhere}); bound ${boundMs} ms; an ordinary program was held up for ${stalledMs.toFixed(0)} ms at most`,
    );
    console.log(
      `not answered with 200: ${[...refusals].map(([what, count]) => `${what} ${count}×`).join(', ') || 'never'}`,
    );
    assert.equal(wrongs.length, 0, `healthy caches told as unavailable: ${wrongs.slice(0, 10).join('\n')}`);
    assert.ok(longestMs <= boundMs + stalledMs, `${longestMs} ms at ${longestWhere}`);
    assert.ok(answers > 1000);
  });
});

const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
