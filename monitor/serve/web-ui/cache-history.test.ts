import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { RecentPolls } from '../../stats/recent-polls.ts';
import type { Reply } from '../http/reply.ts';
import { parseQuery } from '../http/url.ts';
import { cacheHistory } from './caches.ts';

const T = Date.UTC(2026, 4, 7, 4, 5, 6, 789);
const read = ({ body }: Reply) => JSON.parse(String(body));

describe('the history of a cache', () => {
  it('has the latest polls of that cache, oldest first', () => {
    const recent = new RecentPolls();
    const poll = { isAvailable: true, isAnswered: true, loadAverage: 0.25, kbpsOut: 8000, durationMs: 5 };
    recent.record(cacheName('edge-1'), { ...poll, timeMs: T });
    recent.record(cacheName('edge-2'), { ...poll, timeMs: T + 1 });
    const { cache, polls, polledBy } = read(cacheHistory(parseQuery('cache=edge-1'), recent));
    assert.deepEqual([cache, polls, polledBy], ['edge-1', [{ ...poll, timeMs: T }], null]);
    assert.deepEqual(read(cacheHistory(parseQuery('cache=nobody'), recent)).polls, []);
  });

  it('is refused without a name', () => {
    assert.equal(cacheHistory(parseQuery(''), new RecentPolls()).status, 400);
  });
});
