import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, groupName } from '../../../common/ids.ts';
import { SecondOpinions } from '../../distributed/reachability/second-opinions.ts';
import type { SecondOpinion } from '../../health/cause.ts';
import { statusText } from '../../health/status-text.ts';
import { cacheServer, recordError, recordGood, recordPathLost, statesOf } from '../../testing/configs.ts';
import { findLostPaths, upFromOf } from './lost-paths.ts';

const NOW_MS = Date.UTC(2026, 4, 7);
const edge = cacheName('edge-1');

/** The second opinion that emea gets when only amer reaches the cache. */
const opinion = (): Promise<SecondOpinion | null> =>
  new Promise((resolve) => {
    const ask = () => Promise.resolve({ isReached: true, isHealthy: true, reason: 'available' });
    const opinions = new SecondOpinions({ ask });
    opinions.apply({
      own: groupName('emea'),
      others: [groupName('amer')],
      pollIntervalMs: 1000,
      waitMs: 1000,
    });
    const about = {
      cache: edge,
      cachegroup: cachegroupName('cg-1'),
      family: 'ipv4',
      wasAvailable: true,
    } as const;
    opinions.request(about, resolve);
  });

describe('the group that reaches a cache while its own monitors cannot', () => {
  const statesWith = () => statesOf({ caches: [cacheServer(edge)] });
  const upFrom = (states: ReturnType<typeof statesWith>): string | null => {
    const state = states.get(edge);
    assert.ok(state !== undefined);
    return upFromOf(state);
  };

  it('is known to the monitor that polls the cache, until it reaches the cache again', () => {
    const states = statesWith();
    recordGood(states, edge, NOW_MS);
    assert.equal(upFrom(states), null);
    recordPathLost(states, edge, NOW_MS + 1000, 'amer');
    assert.equal(upFrom(states), 'amer');
    recordGood(states, edge, NOW_MS + 2000);
    assert.equal(upFrom(states), null);
  });

  it('is null if no group reaches the cache', () => {
    const states = statesWith();
    recordError(states, edge, NOW_MS, 'connection refused');
    assert.equal(upFrom(states), null);
  });

  it('is known to other monitors from the reason that they receive', async () => {
    const polling = statesWith();
    recordPathLost(polling, edge, NOW_MS, 'amer');
    const verdict = polling.get(edge)?.verdict;
    assert.ok(verdict != null);
    assert.ok(statusText(verdict).includes((await opinion())?.text ?? '?'), statusText(verdict));

    const states = statesWith();
    states.setPolledElsewhere(new Set([edge]));
    states.receive(edge, { verdict, lastPollMs: NOW_MS, from: 'emea', receivedMs: NOW_MS });
    assert.equal(upFrom(states), 'amer');
  });
});

describe('the lost paths of a monitor', () => {
  const [london, paris] = [cachegroupName('cg-london'), cachegroupName('cg-paris')];

  it('are counted by cachegroup and by the group that reaches the caches', () => {
    const states = statesOf({
      caches: [
        ...['edge-1', 'edge-2', 'edge-3'].map((name) => cacheServer(name, { cachegroup: london })),
        ...['edge-4', 'edge-5'].map((name) => cacheServer(name, { cachegroup: paris })),
      ],
    });
    for (const name of ['edge-1', 'edge-2', 'edge-4']) recordPathLost(states, name, NOW_MS, 'amer');
    recordPathLost(states, 'edge-3', NOW_MS, 'apac');
    recordError(states, 'edge-5', NOW_MS, 'gone');
    assert.deepEqual(findLostPaths(states.sorted), [
      { cachegroup: london, upFrom: 'amer', caches: 2 },
      { cachegroup: london, upFrom: 'apac', caches: 1 },
      { cachegroup: paris, upFrom: 'amer', caches: 1 },
    ]);
    for (const name of ['edge-1', 'edge-2', 'edge-3', 'edge-4']) recordGood(states, name, NOW_MS + 1000);
    assert.deepEqual(findLostPaths(states.sorted), []);
  });
});
