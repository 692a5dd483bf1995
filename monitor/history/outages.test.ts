import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheServer } from '../testing/configs.ts';
import { DAY_MS, HOUR_MS } from './availability.ts';
import { MAX_RANKED, rankOutages } from './outages.ts';
import { EDGE, monitor, START_MS, veteran } from './testing/monitor.ts';
import { WEEK_MS } from './watched-time.ts';

it('a cache has the same figures in the ranking as in its details, and its last outage', () => {
  const tm = veteran();
  tm.sees(2 * 86_400, 'down');
  tm.until(2 * 86_400 + 60);
  const ranking = (spanMs: number) => rankOutages(tm.history, tm.combined, spanMs, tm.nowMs());
  const { day, week } = tm.past().availability;
  assert.deepEqual([day.outages, week.outages], [1, 2]);
  assert.partialDeepStrictEqual(ranking(DAY_MS), { count: 1, caches: [{ name: EDGE, ...day }] });
  assert.partialDeepStrictEqual(ranking(WEEK_MS).caches, [
    { cachegroup: 'cg-1', ...week, lastOutage: { timeMs: START_MS + 2 * DAY_MS } },
  ]);
  tm.apply([cacheServer('edge-2')], tm.nowMs());
  assert.deepEqual(ranking(WEEK_MS), { count: 0, caches: [] });
});

it('the ranking has the caches with the most outages, and those that were down longest', () => {
  const { history, combined, apply } = monitor();
  const flapping = Array.from({ length: MAX_RANKED + 10 }, (_, at) => `flapping-${at}`);
  apply([...flapping, 'dead', 'steady'].map((name) => cacheServer(name)));
  history.hours.advance(START_MS, new Set());
  for (const [at, name] of flapping.entries())
    for (let step = 0; step <= 2 * (at + 2); step++)
      history.hours.observe(name, step % 2 ? 'down' : 'up', START_MS + step);
  history.hours.observe('dead', 'down', START_MS);
  history.hours.observe('steady', 'up', START_MS);
  const { count, caches } = rankOutages(history, combined, WEEK_MS, START_MS + HOUR_MS);
  assert.deepEqual(
    [count, caches.length, caches[0]?.name, caches.at(-1)?.name],
    [MAX_RANKED + 11, MAX_RANKED + 1, flapping.at(-1), 'dead'],
  );
});
