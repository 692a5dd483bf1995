import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { CacheTraffic, type SentTraffic } from './cache-traffic.ts';

const [edge1, edge2] = [cacheName('edge-1'), cacheName('edge-2')];
const sends = (bytesPerSecond: number) => ({ bytesPerSecond, hasChanged: bytesPerSecond > 0, hasSent: true });

describe('the traffic of caches', () => {
  it('is the sum over all caches that report, and the capacity is that of all', () => {
    const traffic = new CacheTraffic();
    traffic.record(edge1, sends(125), 20_000, 0);
    traffic.record(edge2, sends(1250), 20_000, 0);
    assert.equal(traffic.totalKbps, 11);
    assert.equal(traffic.totalCapacityKbps, 40_000);
    traffic.recordFailure(edge2);
    assert.equal(traffic.totalKbps, 1);
    traffic.record(edge2, sends(2500), 20_000, 0);
    assert.equal(traffic.totalKbps, 21);
    traffic.apply(new Set([edge1]));
    assert.equal(traffic.totalKbps, 1);
    assert.equal(traffic.totalCapacityKbps, 20_000);
  });

  it('has the last capacity while a Traffic Server that has just started has not read it', () => {
    const traffic = new CacheTraffic();
    traffic.record(edge1, sends(1000), 20_000, 0);
    traffic.record(edge1, sends(1000), null, 0);
    assert.equal(traffic.totalCapacityKbps, 20_000);
    traffic.record(edge1, sends(1000), 0, 0);
    assert.equal(traffic.totalCapacityKbps, 0);
  });
});

describe('whether stat polls suffice for the gate', () => {
  const still = sends(0);
  const cases: readonly [name: string, polls: readonly [SentTraffic, number][], enough: boolean][] = [
    ['not before the first', [], false],
    ['not after one', [[still, 1]], false],
    [
      'once the cache was seen sending',
      [
        [still, 1],
        [sends(100), 2],
      ],
      true,
    ],
    [
      'not while the counters stay the same',
      [
        [still, 1],
        [still, 2],
        [still, 11],
      ],
      false,
    ],
    [
      'after more than ten seconds of that',
      [
        [still, 1],
        [still, 11.001],
      ],
      true,
    ],
    ['immediately if the cache has never sent anything', [[{ ...still, hasSent: false }, 1]], true],
  ];
  for (const [name, polls, enough] of cases) {
    it(name, () => {
      const traffic = new CacheTraffic();
      let lastMs = 0;
      for (const [sent, seconds] of polls) {
        lastMs = seconds * 1000;
        traffic.record(edge1, sent, 0, lastMs);
      }
      assert.equal(traffic.hasEnoughPolls(edge1, lastMs), enough);
    });
  }
});
