import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { CostlyCaches } from './costly-caches.ts';

const edge = cacheName('edge-1');

function watched() {
  const warnings: string[] = [];
  return { warnings, costly: new CostlyCaches((message) => warnings.push(message)) };
}

describe('the cost of a cache', () => {
  it('has no effect if it is usual, or high only once', () => {
    const { costly, warnings } = watched();
    const pauses = [250, ...Array(100).fill(5)].map((cpuMs, at) =>
      costly.charge(edge, 'stat', cpuMs, at * 1000),
    );
    assert.deepEqual([Math.max(...pauses), warnings, costly.debts.stat.size], [0, [], 0]);
  });

  it('is held at 2 % of a core by pauses, with one warning that names the cache', () => {
    const { costly, warnings } = watched();
    let polls = 0;
    for (let nowMs = 0; nowMs < 1_000_000; polls++)
      nowMs += Math.max(1000, costly.charge(edge, 'health', 205, nowMs));
    assert.equal(polls, 102);
    assert.deepEqual([costly.throttled('health'), costly.throttled('stat')], [1, 0]);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0] ?? '', /^cache edge-1: its answers to health polls take too much CPU time/);
  });

  it('does not delay the second poll, which a starting monitor waits for', () => {
    assert.equal(watched().costly.charge(edge, 'stat', 3000, 0), 0);
  });

  it('never causes a pause of more than 30 s, and none once the cache is cheap again', () => {
    const { costly } = watched();
    costly.charge(edge, 'health', 3000, 0);
    assert.equal(costly.charge(edge, 'health', 3000, 0), 30_000);
    assert.equal(costly.charge(edge, 'health', 1, 30_000), 0);
    assert.equal(costly.throttled('health'), 0);
  });

  it('is forgotten with the cache', () => {
    const { costly } = watched();
    for (const nowMs of [0, 1000]) costly.charge(edge, 'health', 3000, nowMs);
    assert.equal(costly.throttled('health'), 1);
    costly.keepOnly(new Set());
    assert.equal(costly.throttled('health'), 0);
  });
});

describe('warnings about caches', () => {
  it('are repeated once an hour for each topic', () => {
    const { costly, warnings } = watched();
    for (const nowMs of [0, 3_599_999, 3_600_000]) costly.warn(edge, 'size', `at ${nowMs}`, nowMs);
    costly.warn(edge, 'history', 'other', 3_600_000);
    assert.deepEqual(
      warnings.map((line) => line.split(/[:;] /)[1]),
      ['at 0', 'at 3600000', 'other'],
    );
  });

  it('are limited to 100 a minute; the others come later', () => {
    const { costly, warnings } = watched();
    const warnAll = (nowMs: number) => {
      for (let index = 0; index < 150; index++) costly.warn(cacheName(`edge-${index}`), 'size', 'big', nowMs);
      return warnings.length;
    };
    assert.deepEqual([warnAll(0), warnAll(60_000)], [100, 150]);
  });
});
