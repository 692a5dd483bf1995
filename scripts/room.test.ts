import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { runWithin } from './room.ts';

/** Five jobs, with room for two or three. The test ends each job, and each look at the processors. */
function fiveJobs() {
  const jobs: PromiseWithResolvers<void>[] = [];
  let look = Promise.withResolvers<number>();
  const idleProcessors = () => {
    look = Promise.withResolvers<number>();
    return look.promise;
  };
  const all = runWithin({ least: 2, most: 3, idleProcessors }, [0, 1, 2, 3, 4], (index) => {
    jobs[index] = Promise.withResolvers();
    return jobs[index].promise;
  });
  const started = () => setImmediate().then(() => jobs.length);
  return {
    all,
    jobs,
    startedAfterIdle(processors: number) {
      look.resolve(processors);
      return started();
    },
    startedAfterEnd(index: number) {
      jobs[index]?.resolve();
      return started();
    },
  };
}

test('on busy processors, a job starts only when another one ends', async () => {
  const { startedAfterIdle, startedAfterEnd } = fiveJobs();
  assert.equal(await startedAfterIdle(0.1), 2);
  assert.equal(await startedAfterEnd(1), 3);
});

test('an idle processor gets one more job, up to the limit', async () => {
  const { startedAfterIdle, startedAfterEnd } = fiveJobs();
  assert.equal(await startedAfterIdle(1), 3);
  assert.equal(await startedAfterIdle(1), 3);
  assert.equal(await startedAfterEnd(0), 3);
  assert.equal(await startedAfterIdle(1), 4);
});

test('the run waits for the last job, and rejects with its error', async () => {
  const { all, jobs, startedAfterEnd } = fiveJobs();
  for (const index of [0, 1, 2, 3]) await startedAfterEnd(index);
  jobs[4]?.reject(new Error('cannot start'));
  await assert.rejects(all, /cannot start/);
});
