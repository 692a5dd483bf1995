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

test('the status of a protection is printed once for all caches that share it', () => {
  const kept = 'REPORTED - loadavg too high; kept available: only 1 of 3 caches pass their thresholds';
  const news = new RouterNews((name) => (name === 'a' ? 'REPORTED - available' : kept));
  assert.deepEqual(news.about(traffic(3, 0, 0), 0).slice(1), [`b: ${kept}`]);
  assert.deepEqual(news.about(traffic(3, 0, 0), 1000), []);
});
