import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { countConnection, inNextIteration, Slicer } from './slicer.ts';
import { oneStep, type Work } from './work.ts';

/** A slicer whose work takes 1 ms a step. */
function slicerOf(isSerial = false) {
  const steps: string[] = [];
  const slicer = new Slicer({ isSerial, now: () => steps.length });
  function* work(name: string, count: number): Work<string> {
    for (let step = 0; step < count; step++) {
      steps.push(name);
      yield;
    }
    return name;
  }
  return { slicer, work, done: () => steps.join('') };
}

describe('a slicer', () => {
  it('works for 4 ms in an iteration of the event loop, however much work it has', async () => {
    const { slicer, work, done } = slicerOf();
    const results = Promise.all([slicer.run(work('a', 10)), slicer.run(work('b', 6))]);
    assert.deepEqual([done(), slicer.size], ['aaaa', 2]);
    assert.deepEqual(await results, ['a', 'b']);
    assert.deepEqual([done(), slicer.size], ['aaaaaaaabbbbaabb', 0]);
  });

  it('can have a longer slice', async () => {
    const done: number[] = [];
    const slicer = new Slicer({ sliceMs: 100, now: () => 40 * done.length });
    const results = [1, 2, 3, 4, 5].map((job) => slicer.run(oneStep(() => done.push(job))));
    assert.deepEqual(done, [1, 2, 3]);
    assert.deepEqual(await Promise.all(results), [1, 2, 3, 4, 5]);
  });

  it('can finish each piece of work before the next', async () => {
    const { slicer, work, done } = slicerOf(true);
    await Promise.all([slicer.run(work('a', 10)), slicer.run(work('b', 2))]);
    assert.equal(done(), 'aaaaaaaaaabb');
  });

  for (const [maxOverrunMs, expected] of [
    [0, 1],
    [8, 3],
    [100, 10],
  ] as const) {
    it(`with maxOverrunMs ${maxOverrunMs} continues in iteration ${expected} after a step of 40 ms`, async () => {
      let [nowMs, iterations] = [0, 0];
      const slicer = new Slicer({ maxOverrunMs, now: () => nowMs });
      void slicer.run(
        oneStep(() => {
          nowMs += 40;
        }),
      );
      void slicer.run(oneStep(() => {}));
      for (; slicer.size > 0; iterations++) await nextIteration();
      assert.equal(iterations, expected);
    });
  }

  it('continues after work that throws', async () => {
    const { slicer, work } = slicerOf(true);
    const broken = oneStep(() => assert.fail('broken'));
    const results = await Promise.allSettled(
      [work('a', 9), broken, work('b', 1)].map((one) => slicer.run(one)),
    );
    assert.deepEqual(
      results.map(({ status }) => status),
      ['fulfilled', 'rejected', 'fulfilled'],
    );
  });

  it('accepts work from within its own work', async () => {
    const { slicer, work } = slicerOf();
    assert.equal(await slicer.run(oneStep(() => slicer.run(work('inner', 9)))), 'inner');
  });
});

/** @returns after how many iterations the action ran, if a connection arrives in each of the first ones */
async function iterationsUntilAction(connections: number, iterationMs: number) {
  let iterations = 0;
  let hasRun = false;
  inNextIteration(
    () => {
      hasRun = true;
    },
    () => iterations * iterationMs,
  );
  while (!hasRun) {
    if (iterations++ < connections) countConnection();
    await nextIteration();
  }
  return iterations;
}

describe('work for the next iteration', () => {
  it('runs in that iteration if no client connects', async () =>
    assert.equal(await iterationsUntilAction(0, 1), 1));

  it('waits until no more clients connect', async () => assert.equal(await iterationsUntilAction(10, 1), 11));

  it('waits for 25 ms in a flood', async () => assert.equal(await iterationsUntilAction(1000, 1), 26));

  it('lets eight clients in even if iterations are slow', async () =>
    assert.equal(await iterationsUntilAction(1000, 40), 8));

  it('waits for 400 ms at most', async () => assert.equal(await iterationsUntilAction(1000, 300), 3));

  it('is spread over several iterations if it takes long, and keeps its order', async () => {
    let nowMs = 0;
    const iterations: number[][] = [];
    for (const number of [1, 2, 3, 4, 5]) {
      const slice = () => {
        nowMs += 4;
        iterations.at(-1)?.push(number);
      };
      inNextIteration(slice, () => nowMs);
    }
    while (nowMs < 20) {
      iterations.push([]);
      await nextIteration();
    }
    assert.deepEqual(iterations, [[1, 2], [3, 4], [5]]);
  });
});
