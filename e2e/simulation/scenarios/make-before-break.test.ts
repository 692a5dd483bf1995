import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { Redundancy } from '../../../common/assignment/document.ts';
import { groupName } from '../../../common/ids.ts';
import {
  CACHEGROUPS,
  documentOf,
  GROUPS,
  isHealthy,
  PEER_MS,
  POLL_MS,
  Simulation,
  START,
  STEP_MS,
  started,
} from '../handovers.ts';

type Happening =
  | { readonly kind: 'assign'; readonly owners: readonly number[] }
  | { readonly kind: 'turn'; readonly cache: number }
  | { readonly kind: 'kill'; readonly monitor: number }
  | { readonly kind: 'wait'; readonly steps: number };

const assign = fc.record({
  kind: fc.constant('assign' as const),
  owners: fc.array(fc.nat(2), { minLength: 6, maxLength: 6 }),
});
const turn = fc.record({ kind: fc.constant('turn' as const), cache: fc.nat(11) });
const wait = fc.record({ kind: fc.constant('wait' as const), steps: fc.integer({ min: 1, max: 60 }) });
const kill = fc.record({ kind: fc.constant('kill' as const), monitor: fc.nat(5) });

async function happen(simulation: Simulation, happening: Happening, redundancy: Redundancy): Promise<void> {
  switch (happening.kind) {
    case 'assign':
      simulation.assign(documentOf(happening.owners, redundancy));
      break;
    case 'wait':
      await simulation.run(happening.steps * STEP_MS);
      break;
    case 'turn': {
      const cache = simulation.caches[happening.cache];
      if (cache !== undefined) simulation.turn(cache);
      break;
    }
    case 'kill':
      // One at a time, and not before the last one knows its caches.
      simulation.restart();
      await simulation.run(4000);
      simulation.kill(happening.monitor);
  }
}

describe('monitors whose assignment changes at any moment, while caches fail and recover', () => {
  const cases: readonly (readonly [
    redundancy: Redundancy,
    happenings: readonly fc.Arbitrary<Happening>[],
  ])[] = [
    ['All', [assign, turn, wait]],
    ['All', [turn, wait, kill]],
    [1, [assign, turn, wait]],
  ];
  for (const [redundancy, kinds] of cases) {
    const what = kinds.includes(kill) ? 'one monitor dies' : 'assignments change';
    it(`report no healthy cache as down and no failed one as up for long: redundancy ${redundancy}, ${what}`, async () => {
      let samples = 0;
      await fc.assert(
        fc.asyncProperty(fc.array(fc.oneof(...kinds), { maxLength: 25 }), async (happenings) => {
          const simulation = await started(redundancy);
          for (const happening of happenings) await happen(simulation, happening, redundancy);
          await simulation.run(4000);
          samples += simulation.samples;
        }),
        { numRuns: 20, endOnFailure: true },
      );
      assert.ok(samples > 100_000);
    });
  }

  it('keep polling a cache that returns to its former group, until that group knows it again', async () => {
    const simulation = await started(1);
    simulation.assign(documentOf([1, 0, 0, 0, 0, 0], 1));
    await simulation.run(1250);
    simulation.assign(documentOf([0, 0, 0, 0, 0, 0], 1));
    await simulation.run(4000);
  });

  it('end a handover: each cache is polled by its new group only', async () => {
    await fc.assert(
      fc.asyncProperty(assign, async ({ owners }) => {
        const simulation = await started('All');
        simulation.assign(documentOf(owners, 'All'));
        await simulation.run(5000);
        for (const cache of simulation.caches) {
          const group = GROUPS[owners[CACHEGROUPS.indexOf(cache.cachegroup)] ?? 0];
          assert.deepEqual(simulation.pollersOf(cache), [`${group}-0`, `${group}-1`]);
        }
      }),
      { numRuns: 10, endOnFailure: true },
    );
  });
});

describe('a handover to a group that does not know of it', () => {
  it('does not end: the old group still polls the caches, and names each once', async () => {
    const simulation = await started('All');
    const [first, second] = simulation.caches;
    assert.ok(first !== undefined && second !== undefined);
    for (const monitor of simulation.monitors) {
      if (monitor.group !== 'emea') monitor.assign(documentOf([2, 0, 1, 1, 2, 2], 'All'));
    }
    await simulation.run(100_000);
    assert.deepEqual(simulation.pollersOf(first), ['amer-0', 'amer-1']);
    assert.deepEqual(
      simulation.monitors.map(({ log }) =>
        log.flatMap((line) => /does not report them: (.*);/.exec(line)?.[1]?.split(', ') ?? []),
      ),
      [[first.name, second.name], [first.name, second.name], [], [], [], []],
    );
    simulation.turn(first);
    await simulation.run(10_000);
  });
});

describe('monitors whose snapshots and assignments are of different ages', () => {
  const age = fc.record({
    unknown: fc.subarray([...Array(12).keys()], { maxLength: 6 }),
    owners: fc.array(fc.nat(2), { minLength: 6, maxLength: 6 }),
  });
  const ages = fc.array(age, { minLength: 6, maxLength: 6 });

  it('all open in the end, and know the state of each cache of their snapshot', async () => {
    await fc.assert(
      fc.asyncProperty(ages, fc.constantFrom<Redundancy>('All', 1), async (monitors, redundancy) => {
        const simulation = new Simulation(documentOf(START, redundancy));
        // A monitor reports a cache that it does not know as down.
        simulation.extraDelayMs = Number.POSITIVE_INFINITY;
        const missing = monitors.map(({ unknown }) =>
          simulation.caches.filter((_, index) => unknown.includes(index)),
        );
        for (const [number, { owners }] of monitors.entries()) {
          simulation.kill(number);
          simulation.restart(missing[number]);
          simulation.monitors[number]?.assign(documentOf(owners, redundancy));
        }
        const check = (): void => {
          for (const [number, monitor] of simulation.monitors.entries()) {
            assert.ok(monitor.answers, `${monitor.name} is open`);
            for (const cache of simulation.caches.filter((one) => !missing[number]?.includes(one)))
              assert.equal(
                monitor.isAvailable(cache.name),
                isHealthy(cache),
                `${monitor.name} about ${cache.name}`,
              );
          }
        };
        await simulation.run(60_000);
        check();
        const [failing] = simulation.caches;
        if (failing !== undefined) simulation.turn(failing);
        await simulation.run(5000);
        check();
      }),
      { numRuns: 10, endOnFailure: true },
    );
  });

  it('take over a cache that its group does not know, and leave it to the group once it does', async () => {
    const simulation = new Simulation(documentOf(START, 'All'));
    const added = simulation.caches.at(-1);
    assert.ok(added !== undefined);
    simulation.extraDelayMs = Number.POSITIVE_INFINITY;
    const restartItsGroup = (missing: typeof simulation.caches = []): void => {
      simulation.kill(4);
      simulation.kill(5);
      simulation.restart(missing);
    };
    restartItsGroup([added]);
    await simulation.run(30_000);
    assert.match(simulation.pollersOf(added).join(), /^(amer|apac)-0,\1-1$/);
    const reported = (): boolean[] =>
      simulation.monitors.slice(0, 4).map((one) => one.isAvailable(added.name));
    assert.deepEqual(reported(), [true, true, true, true]);
    simulation.turn(added);
    await simulation.run(5000);
    assert.deepEqual(reported(), [false, false, false, false]);
    simulation.turn(added);
    restartItsGroup();
    await simulation.run(5000);
    assert.deepEqual(simulation.pollersOf(added), ['emea-0', 'emea-1']);
    assert.deepEqual(reported(), [true, true, true, true]);
  });
});

describe('when a member of a group that shares its caches dies', () => {
  it('the others take its caches over, and give them back when it has returned', async () => {
    const simulation = await started(1);
    const [dead, member] = simulation.monitors;
    assert.ok(dead !== undefined && member !== undefined);
    const its = simulation.caches.filter((cache) => simulation.pollersOf(cache).includes(dead.name));
    assert.ok(its.length > 0);
    simulation.isCovered = false;
    simulation.kill(0);
    await simulation.run(3 * PEER_MS + PEER_MS);
    for (const cache of its) assert.deepEqual(simulation.pollersOf(cache), [member.name]);
    await simulation.run(2 * POLL_MS + 2 * PEER_MS);
    simulation.isCovered = true;
    simulation.restart();
    await simulation.run(10_000);
    for (const cache of its) assert.deepEqual(simulation.pollersOf(cache), [dead.name]);
  });
});

describe('when a whole group is out of reach', () => {
  it('its caches keep their last states, are polled by one other group after a while, and given back', async () => {
    const simulation = await started('All');
    const its = simulation.caches.filter(({ cachegroup }) => ['lima', 'lyon'].includes(cachegroup));
    simulation.isCovered = false;
    simulation.kill(0);
    simulation.kill(1);
    await simulation.run(14_000);
    for (const cache of its) assert.match(simulation.pollersOf(cache).join(), /^(apac|emea)-0,\1-1$/);
    const [failing] = its;
    assert.ok(failing !== undefined);
    simulation.turn(failing);
    await simulation.run(5000);
    simulation.restart();
    await simulation.run(5000);
    for (const cache of its) assert.deepEqual(simulation.pollersOf(cache), ['amer-0', 'amer-1']);
  });

  it('a clock that is set back does not make a group silent that answers just after it', async (t) => {
    const simulation = await started('All');
    const [monitor] = simulation.monitors;
    assert.ok(monitor !== undefined);
    const setMs = monitor.machine.nowMs - 3_600_000;
    monitor.read(({ ownership }) => {
      const wallClock = t.mock.method(Date, 'now', () => setMs);
      ownership.recordReport({ kind: 'group', name: groupName('emea') }, []);
      ownership.tick();
      wallClock.mock.restore();
      assert.deepEqual([...ownership.takeovers.silent], []);
    });
  });

  it("a monitor that starts meanwhile opens before the failover, once it has polled that group's caches", async () => {
    const simulation = new Simulation(documentOf(START, 'All'));
    simulation.kill(0);
    simulation.kill(1);
    await simulation.run(9000);
    assert.ok(
      simulation.monitors.every((one) => one.read(({ relievedGroups }) => relievedGroups.size === 0)),
    );
    assert.ok(simulation.monitors.every(({ answers, isAlive }) => answers === isAlive));
    await simulation.run(5000);
    assert.ok(simulation.monitors.every(({ answers, isAlive }) => answers === isAlive));
  });
});
