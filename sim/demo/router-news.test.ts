import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cachegroupName, cacheName } from '../../common/ids.ts';
import type { CachegroupTraffic } from '../router/traffic-model.ts';
import { RouterNews } from './router-news.ts';

const traffic = (available: number, carriedBits: number, demandBits: number): CachegroupTraffic => ({
  cachegroup: cachegroupName('london'),
  caches: ['a', 'b', 'c'].map((name, index) => ({
    name: cacheName(name),
    isAvailable: index < available,
    isDead: false,
    kbps: 0,
    changes: 0,
  })),
  carriedBits,
  demandBits,
  possibleBits: demandBits,
});

test('a line appears after a change or ten seconds, with the share since the previous one', () => {
  const news = new RouterNews(() => '');
  const line = (available: number, share: number): string[] => [
    `london: ${available} of 3 caches available, ${share} % of the demand carried`,
  ];
  assert.deepEqual(news.about(traffic(3, 0, 0), 0), line(3, 100));
  assert.deepEqual(news.about(traffic(3, 10, 10), 1000), []);
  assert.deepEqual(news.about(traffic(2, 18, 20), 2000), line(2, 90));
  assert.deepEqual(news.about(traffic(2, 68, 120), 12_000), line(2, 50));
});

test('a protection is printed when it starts and ends, however its details change', () => {
  const kept = (second: number): string =>
    `REPORTED - kept available: only 1 of 3 caches pass their thresholds; held until 03:12:${second} UTC`;
  let status = kept(45);
  const news = new RouterNews((name) => (name === 'a' ? 'REPORTED - available' : status));
  const lines = (): string[] => news.about(traffic(3, 0, 0), 0);
  assert.deepEqual(lines().slice(1), [`b: ${status}`]);
  status = kept(47);
  assert.deepEqual(lines(), []);
  status = 'REPORTED - available';
  assert.deepEqual(lines(), ['london: no cache is kept available or held any more']);
  assert.deepEqual(lines(), []);
});
