import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { BatchedTimers } from './batched-timers.ts';

describe('batched timers', () => {
  it('run each action at its time, except those that were cleared', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const timers = new BatchedTimers();
    const run: number[] = [];
    const set = Array.from({ length: 200 }, (_, index) =>
      timers.set(() => run.push(index), index < 150 ? 10 : 20),
    );
    for (const timer of [...set.slice(1, 149), ...set.slice(1, 199)]) timers.clear(timer);
    t.mock.timers.tick(10);
    assert.deepEqual(run, [0]);
    t.mock.timers.tick(10);
    assert.deepEqual(run, [0, 199]);
  });

  it('run an action that is set after all others of its length were cleared', (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const timers = new BatchedTimers();
    const action = t.mock.fn();
    timers.clear(timers.set(assert.fail, 10));
    timers.set(action, 10);
    t.mock.timers.tick(10);
    assert.equal(action.mock.callCount(), 1);
  });

  it('give a later action its full delay', async (t) => {
    t.mock.timers.enable({ apis: ['setTimeout'] });
    const timers = new BatchedTimers();
    const run: string[] = [];
    timers.set(() => run.push('first'), 10);
    await new Promise(setImmediate);
    t.mock.timers.tick(5);
    timers.set(() => run.push('second'), 10);
    t.mock.timers.tick(9);
    assert.deepEqual(run, ['first']);
    t.mock.timers.tick(1);
    assert.deepEqual(run, ['first', 'second']);
  });
});
