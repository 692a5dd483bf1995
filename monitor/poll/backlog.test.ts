import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { Backlog } from './backlog.ts';

describe('a backlog', () => {
  it('runs a burst in slices, yielding to the event loop in between', async () => {
    const done: number[] = [];
    const backlog = new Backlog(() => done.length / 2);
    for (let number = 0; number < 20; number++) backlog.add(() => done.push(number));
    const counts = [done.length];
    while (done.length < 20) {
      await turn();
      counts.push(done.length);
    }
    assert.deepEqual(counts, [0, 8, 16, 20]);
    assert.deepEqual(done, [...Array(20).keys()]);
  });

  it('gets half as much time as other work has taken since its last slice', async () => {
    let [done, otherMs] = [0, 0];
    const backlog = new Backlog(() => done + otherMs);
    for (let number = 0; number < 200; number++) backlog.add(() => done++);
    await turn();
    otherMs = 200;
    await turn();
    assert.equal(done, 4 + 100);
  });

  it('runs an action that another one adds, once and after the others', async () => {
    const done: string[] = [];
    const backlog = new Backlog(() => 0);
    backlog.add(() => backlog.add(() => done.push('added')));
    backlog.add(() => done.push('second'));
    await turn();
    backlog.add(() => done.push('later'));
    await turn();
    assert.deepEqual(done, ['second', 'added', 'later']);
  });
});
