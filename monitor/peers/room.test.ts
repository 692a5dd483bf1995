import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { hasRoom } from './room.ts';
import { firstOf, ProtectedCdn } from './testing/protected-cdn.ts';

const at = (kbps: number | null, fullKbps: number | null = 80) => ({ kbps, fullKbps });

for (const [title, passing, overloaded, expected] of [
  ['several caches share the traffic', [at(30), at(30)], [at(100)], true],
  ['the others would pass their limits', [at(31), at(30)], [at(100)], false],
  ['there is room for one of two', [at(30), at(30)], [at(90), at(90)], false],
  ['a cache that has lost its traffic needs none', [at(80)], [at(0)], true],
  ['a cache of unknown speed may take one cache', [at(10, null)], [at(100)], true],
  ['a cache of unknown traffic may be idle', [at(null)], [at(80)], true],
  ['one unknown cache cannot take a whole cachegroup', [at(null, null)], [at(90), at(90)], false],
  ['nothing is known', [at(null, null)], [at(null, null)], true],
] as const)
  it(`room is ${expected ? 'enough' : 'too little'} if ${title}`, () => {
    assert.equal(hasRoom(passing, overloaded), expected);
  });

describe('the minimum of the CDN', () => {
  /** The caches of `a` are nearly full, and those of `b` have this traffic. */
  function start(options = {}) {
    const cdn = new ProtectedCdn({ cachegroups: { a: 4, b: 4 }, monitors: 3, cdnMinPercent: 50, ...options });
    const load = (kbps: number, monitors = cdn.monitors) => {
      for (const monitor of monitors) monitor.trafficOf = (cache) => at(cache.startsWith('a') ? 78 : kbps);
      return cdn;
    };
    return { cdn, load };
  }

  it('keeps a full cache from the first moment if the others have no room', () => {
    const cdn = start().load(70).set(['a0'], { answer: 'overloaded' });
    cdn.run(30, () => assert.deepEqual(cdn.down, []));
    assert.match(
      cdn.status('a0'),
      /^REPORTED - kept available: the other edge caches .* no room for its traffic; /,
    );
    assert.equal(cdn.first.combined.sorted[0]?.changes, 0);
  });

  it('lets a full cachegroup spill to a neighbour that has room', () => {
    const cdn = start().load(2).set(firstOf('a', 4), { answer: 'overloaded' });
    assert.deepEqual(cdn.run(2).down, firstOf('a', 4));
  });

  it('takes a dead cache down without room', () => {
    const cdn = start().load(70).set(['a0'], { answer: 'overloaded' }).set(['a1'], { answer: 'dead' });
    assert.deepEqual(cdn.run(2).down, ['a1']);
  });

  it('ends ten seconds after there is room again', () => {
    const { load } = start();
    load(70).set(['a0'], { answer: 'overloaded' }).run(5);
    assert.equal(load(10).runUntil('a0', false), 10);
  });

  it('is in force on all monitors if only one finds no room', () => {
    const { cdn, load } = start();
    load(10);
    load(70, cdn.monitors.slice(2)).set(['a0'], { answer: 'overloaded' }).run(2);
    cdn.run(30, () => assert.deepEqual(cdn.down, []));
  });

  it('ignores the room if it is 0', () => {
    const cdn = start({ cdnMinPercent: 0 }).load(70).set(['a0'], { answer: 'overloaded' });
    assert.deepEqual(cdn.run(2).down, ['a0']);
  });
});
