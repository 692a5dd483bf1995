import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Redundancy } from '../../../common/assignment/document.ts';
import { isHealthy, POLL_MS, type Simulation, started } from '../handovers.ts';

async function begun(redundancy: Redundancy, cachesEach: number): Promise<Simulation> {
  const simulation = await started(redundancy, cachesEach);
  simulation.isCovered = false;
  return simulation;
}

describe('monitors that are cut off from the network and connected again report no healthy cache as down', () => {
  // Within a poll, between polls, until the gate closes, and until the caches of other groups are taken over.
  const cutsMs = [250, 1500, 2600, 12_000];
  const cases: readonly (readonly [what: string, cutOff: readonly number[], redundancy: Redundancy])[] = [
    ['one monitor', [0], 'All'],
    ['one monitor of each of two groups, on one node, that reach each other', [0, 2], 'All'],
    ['the same, where each cache has one poller', [0, 2], 1],
    ['a whole group', [0, 1], 'All'],
  ];
  for (const [what, cutOff, redundancy] of cases) {
    for (const cachesEach of [1, 2, 10]) {
      it(`${what}, ${cachesEach} caches in each cachegroup`, async () => {
        for (const cutMs of cutsMs) {
          const simulation = await begun(redundancy, cachesEach);
          for (const number of cutOff) simulation.cutOff(number);
          await simulation.run(cutMs);
          simulation.reconnect();
          await simulation.run(2 * POLL_MS);
        }
      });
    }
  }
});

describe('a monitor that starts while it is cut off', () => {
  it('does not open before it can know its caches', async () => {
    const simulation = await begun('All', 2);
    simulation.kill(0);
    simulation.cutOff(0);
    simulation.restart();
    await simulation.run(10 * POLL_MS);
    simulation.reconnect();
    await simulation.run(6 * POLL_MS);
    for (const { answers, name } of simulation.monitors) assert.equal(answers, true, name);
  });
});

describe('a group that loses all its caches at once', () => {
  it('reports them as down as soon as a single one, because caches of others answer', async () => {
    const simulation = await begun('All', 10);
    for (const cache of simulation.caches)
      if (['lima', 'lyon'].includes(cache.cachegroup)) simulation.turn(cache);
    await simulation.run(10 * POLL_MS);
    for (const cache of simulation.caches) if (!isHealthy(cache)) simulation.turn(cache);
    await simulation.run(5 * POLL_MS);
  });
});

describe('when all caches of the CDN fall silent at once', () => {
  const silenced = async (redundancy: Redundancy): Promise<Simulation> => {
    const simulation = await begun(redundancy, 2);
    for (const cache of simulation.caches) simulation.turn(cache);
    await simulation.run(6 * POLL_MS);
    return simulation;
  };
  const answering = ({ monitors }: Simulation): string[] =>
    monitors.filter(({ answers }) => answers).map(({ name }) => name);
  const assertWellAgain = async (simulation: Simulation): Promise<void> => {
    for (const cache of simulation.caches) simulation.turn(cache);
    await simulation.run(5 * POLL_MS);
    assert.equal(answering(simulation).length, simulation.monitors.length);
  };

  it('all monitors report that they are cut off, because only the network can have caused this', async () => {
    const simulation = await silenced('All');
    assert.deepEqual(answering(simulation), []);
    await assertWellAgain(simulation);
  });

  for (const [what, restarted] of [
    ['one monitor is', [0]],
    ['all monitors are', [0, 1, 2, 3, 4, 5]],
  ] as const) {
    it(`it stays so if ${what} restarted meanwhile`, async () => {
      const simulation = await silenced('All');
      for (const number of restarted) simulation.kill(number);
      await simulation.run(POLL_MS);
      simulation.restart();
      await simulation.run(20 * POLL_MS);
      assert.deepEqual(answering(simulation), []);
      await assertWellAgain(simulation);
    });
  }

  it('none takes over from others, because it could not do more than they do', async () => {
    const simulation = await silenced(1);
    const pollers = simulation.caches.map((cache) => simulation.pollersOf(cache));
    await simulation.run(20 * POLL_MS);
    assert.deepEqual(
      simulation.caches.map((cache) => simulation.pollersOf(cache)),
      pollers,
    );
    assert.ok(pollers.every(({ length }) => length === 1));
  });
});
