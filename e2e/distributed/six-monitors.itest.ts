import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type CachegroupName,
  type CacheName,
  cachegroupName,
  type GroupName,
  groupName,
} from '../../common/ids.ts';
import { sleep, until } from '../../common/testing/waiting.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { CacheFaults } from './testing/cache-faults.ts';
import { Fleet, type Owners } from './testing/fleet.ts';
import { KnownVerdicts } from './testing/known-verdicts.ts';
import { Sampler } from './testing/sampler.ts';

const POLL_MS = 2000;
const POLL_TIMEOUT_MS = 300;
const PEER_MS = 1000;

/**
 * The length of the timing-sensitive test, which needs an idle host, or 0 to skip it. `npm run
 * test:hand-over` sets five minutes.
 */
const DURATION_MS =
  Number(process.env['HAND_OVER_SECONDS'] ?? (process.env['FULL'] === 'yes' ? 60 : 0)) * 1000;

/** A failed cache may be reported as available for this long. */
const BOUND_MS = 2 * POLL_MS + PEER_MS;

const GROUPS = ['amer', 'apac', 'emea'];
const EDGES = 24;

const world = {
  edges: EDGES,
  cachegroups: 6,
  intervals: { health: POLL_MS, peers: PEER_MS, trafficOps: 5000 },
  profile: { connectionTimeoutMs: POLL_TIMEOUT_MS, thresholds: { loadavg: '25.0' } },
};

/** Gives each group two of the six cachegroups, then moves the first one on `moves` times. */
function ownersOf(cachegroups: readonly CachegroupName[], moves: number): Map<GroupName, CachegroupName[]> {
  const owners = new Map(GROUPS.map((group) => [groupName(group), [] as CachegroupName[]]));
  for (const [index, cachegroup] of cachegroups.entries()) {
    const home = Math.floor(index / 2);
    const group = GROUPS[index === 0 ? moves % GROUPS.length : home];
    if (group !== undefined) owners.get(groupName(group))?.push(cachegroup);
  }
  return owners;
}

describe('six monitors of three groups, while caches fail and recover', () => {
  it('keep every verdict while a cachegroup changes hands and a monitor dies', async (t) => {
    const cdn = await SimulatedCdn.start({
      world: {
        ...world,
        edges: 12,
        // Long enough that slow caches and monitors on a busy host do not count as dead.
        intervals: { health: 1000, peers: 5000, trafficOps: 5000 },
        profile: { ...world.profile, connectionTimeoutMs: 30_000 },
      },
    });
    t.after(() => cdn.close());
    const cachegroups = [...new Set(cdn.world.caches.map(({ cachegroup }) => cachegroup))];
    const options = { groups: GROUPS, membersEach: 2, redundancy: 'All' } as const;
    const fleet = await Fleet.start(t, cdn, options, ownersOf(cachegroups, 0));
    const victim = fleet.monitors[3];
    const cacheIn = (at: number) =>
      cdn.world.caches.find(({ cachegroup }) => cachegroup === cachegroups[at])?.name;
    const [moving, another, ofVictim] = [cacheIn(0), cacheIn(5), cacheIn(2)];
    assert.ok(victim && moving && another && ofVictim);
    await fleet.untilOpen();
    const verdicts = new KnownVerdicts(t, cdn, fleet, victim);
    await verdicts.untilAllUp();

    await verdicts.change(moving, { httpStatus: 500 }, false);
    await verdicts.change(another, { loadAverage: 60 }, false);
    fleet.assign(ownersOf(cachegroups, 1));
    await untilSettled(cdn, fleet, ownersOf(cachegroups, 1));
    await verdicts.change(moving, { httpStatus: 200 }, true);

    await fleet.kill(victim);
    await verdicts.change(ofVictim, { notAvailable: true }, false);
    const { owners, both, handovers } = stepsOfMove(cachegroups, 2);
    fleet.assign(both, handovers);
    await untilSettled(cdn, fleet, both);
    fleet.assign(owners);
    await untilSettled(cdn, fleet, owners);

    fleet.restart(victim);
    await fleet.untilOpen();
    await untilSettled(cdn, fleet, owners);
    await verdicts.change(ofVictim, { notAvailable: false }, true);
    await verdicts.change(another, { loadAverage: 0.2 }, true);
    t.diagnostic(`${await verdicts.stop()} answers read`);
  });

  if (DURATION_MS === 0) return;

  it(`have the right verdict on every cache for ${DURATION_MS / 1000} s of kills and handovers`, async (t) => {
    const cdn = await SimulatedCdn.start({ world });
    t.after(() => cdn.close());
    const cachegroups = [...new Set(cdn.world.caches.map(({ cachegroup }) => cachegroup))].map(
      cachegroupName,
    );
    const caches = cdn.world.caches.map(({ name }) => name);
    const options = {
      groups: GROUPS,
      membersEach: 2,
      redundancy: 'All',
      monitorCfg: { http_timeout_ms: 500 },
    } as const;
    const fleet = await Fleet.start(t, cdn, options, ownersOf(cachegroups, 0));
    await fleet.untilOpen();

    const truth = new CacheFaults(cdn);
    const monitors = fleet.monitors.map(({ name, folder }) => ({
      name,
      read: () => folder.get('/publish/CrStates'),
      explain: async (cache: CacheName) => (await folder.get(`/api/cache?name=${cache}`)).text,
    }));
    const sampler = new Sampler({
      monitors,
      truth,
      caches,
      recoveredAfterMs: BOUND_MS,
      pollTimeoutMs: POLL_TIMEOUT_MS,
    });
    sampler.start();
    const startMs = performance.now();
    const elapsedMs = (): number => performance.now() - startMs;
    const isOver = (): boolean => elapsedMs() >= DURATION_MS;
    let assignments = 0;

    const cycleFaults = async (): Promise<void> => {
      for (let step = 0; !isOver(); step++) {
        // Every cache has its turn; at most a third is broken.
        const cache = caches[(step * 7) % caches.length];
        const isBroken = cache !== undefined && truth.brokenForMs(cache, performance.now()) !== null;
        if (cache !== undefined && (isBroken || truth.broken < EDGES / 3)) await truth.toggle(cache);
        await sleep(700);
      }
    };
    const reassign = async (): Promise<void> => {
      for (let moves = 1; !isOver(); moves++) {
        await sleep(Math.min(15_000, DURATION_MS / 4));
        if (isOver()) return;
        await move(fleet, cachegroups, moves);
        assignments++;
        await sleep(15_000);
      }
    };
    const killOne = async (): Promise<void> => {
      const victim = fleet.monitors[3];
      assert.ok(victim !== undefined);
      await sleep(DURATION_MS / 3);
      await fleet.kill(victim);
      await sleep(Math.min(20_000, DURATION_MS / 4));
      fleet.restart(victim);
    };
    await Promise.all([cycleFaults(), reassign(), killOne()]);
    await sampler.stop();

    const { verdicts, answers, falseDowns, longestMs, longestWhere, stalledMs, refusals } = sampler;
    t.diagnostic(
      `${verdicts} verdicts in ${answers} answers; ${truth.changes} faults and recoveries; ${assignments} assignments`,
    );
    t.diagnostic(
      `a failed cache was reported available for ${longestMs.toFixed(0)} ms at most (${longestWhere}); bound ${BOUND_MS} ms; the test itself stalled for ${stalledMs.toFixed(0)} ms at most`,
    );
    t.diagnostic(
      `not answered with 200: ${[...refusals].map(([what, count]) => `${what} ${count}×`).join(', ')}`,
    );
    assert.deepEqual(falseDowns, [], 'healthy caches that were reported unavailable');
    assert.ok(longestMs <= BOUND_MS + stalledMs, `${longestMs} ms`);
    const victim = fleet.monitors[3]?.name ?? '';
    assert.deepEqual(
      [...refusals.keys()].filter((what) => !what.startsWith(`${victim}:`)),
      [],
      'only the killed monitor may refuse',
    );
    assert.ok(assignments >= 2);
    await untilSettled(cdn, fleet, ownersOf(cachegroups, assignments));
  });
});

/** Returns the assignments that move one cachegroup to the next group. In `both`, two groups own it. */
function stepsOfMove(cachegroups: readonly CachegroupName[], moves: number) {
  const owners: Owners = ownersOf(cachegroups, moves);
  const from = groupName(GROUPS[(moves - 1) % GROUPS.length] ?? '');
  const to = groupName(GROUPS[moves % GROUPS.length] ?? '');
  const moving = cachegroups.slice(0, 1);
  const both: Owners = new Map([...owners, [from, [...(owners.get(from) ?? []), ...moving]]]);
  return { owners, both, handovers: moving.map((cachegroup) => ({ cachegroup, from, to })) };
}

/** Moves a cachegroup, alternating between a direct move and a handover. */
async function move(fleet: Fleet, cachegroups: readonly CachegroupName[], moves: number): Promise<void> {
  const { owners, both, handovers } = stepsOfMove(cachegroups, moves);
  if (moves % 2 === 0) {
    fleet.assign(both, handovers);
    await sleep(2 * POLL_MS);
  }
  fleet.assign(owners);
}

/** Waits until each cache is polled only by the groups that own it. */
async function untilSettled(cdn: SimulatedCdn, fleet: Fleet, owners: Owners): Promise<void> {
  await until('handovers end', async () => {
    for (const { folder, group, child } of fleet.monitors) {
      if (!child.running) continue;
      const { text } = await folder.get('/api/monitor-groups');
      const { caches, revision } = JSON.parse(text) as {
        revision: number;
        caches: Record<string, { cachegroup: CachegroupName; direct: boolean }>;
      };
      if (revision !== fleet.revision) return false;
      const mine = owners.get(group) ?? [];
      const isSettled = Object.values(caches).every(
        (cache) => cache.direct === mine.includes(cache.cachegroup),
      );
      if (!isSettled || Object.keys(caches).length !== cdn.world.caches.length) return false;
    }
    return true;
  });
}
