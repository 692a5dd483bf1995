import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { cacheServer, sample, statesOf } from '../testing/configs.ts';

it('failed polls over a family keep their start and last error until one succeeds over that family', () => {
  const cache = cacheName('edge');
  const states = statesOf({ caches: [cacheServer(cache)] });
  let endMs = 0;
  /** Polls over IPv4 with success, and then over IPv6. */
  const round = (reason: string | null) => {
    for (const family of ['ipv4', 'ipv6'] as const) {
      const outcome =
        family === 'ipv4' || reason === null
          ? ({ kind: 'sample', sample: sample() } as const)
          : ({ kind: 'error', reason } as const);
      endMs += 1000;
      states.record({ cache, poller: 'health', family, endMs, monotonicMs: endMs, durationMs: 5, outcome });
    }
    return states.get(cache)?.polls.failing.ipv6;
  };
  assert.deepEqual(['a', 'b', null, 'c'].map(round), [
    { timeMs: 2000, isLonger: true, error: 'a' },
    { timeMs: 2000, isLonger: true, error: 'b' },
    null,
    { timeMs: 8000, isLonger: false, error: 'c' },
  ]);
});
