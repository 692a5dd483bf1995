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

test('one line sums up 15 s, unless it would repeat the previous one', () => {
  const news = new RouterNews(() => '');
  const line = (available: string, share: number): string[] => [
    `london: ${available} of 3 caches available, ${share} % of the demand carried`,
  ];
  assert.deepEqual(news.about(traffic(3, 0, 0), 0), []);
  assert.deepEqual(news.about(traffic(1, 10, 10), 1000), []);
  assert.deepEqual(news.about(traffic(2, 18, 20), 15_000), line('1 to 3', 90));
  assert.deepEqual(news.about(traffic(2, 18, 20), 15_000), []);
  assert.deepEqual(news.about(traffic(2, 68, 120), 30_000), line('2', 50));
  assert.deepEqual(news.about(traffic(2, 68, 120), 30_000), []);
  assert.deepEqual(news.about(traffic(2, 120, 220), 45_000), []);
});

test('the line says if the protection has kept caches in service', () => {
  let status = 'REPORTED - kept available: only 1 of 3 caches pass their thresholds';
  const news = new RouterNews(() => status);
  news.about(traffic(3, 0, 0), 0);
  status = 'REPORTED - available';
  assert.match(news.about(traffic(3, 0, 0), 15_000).join(), /overloaded ones are kept in service/);
});
