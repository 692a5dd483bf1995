import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, groupName } from '../../common/ids.ts';
import { FLAGS } from '../api/observations-route.ts';
import { readReportRequest } from '../fleet/reports/report-format.ts';
import { receivedCause, sentFindings } from '../health/explain.ts';
import { statusText } from '../health/status-text.ts';
import { upFromOf } from '../peers/cache-view.ts';
import { cacheServer, groupStatesOf, recordError, recordGood, recordPathLost } from '../testing/configs.ts';
import { verdictsOf } from '../testing/group-verdicts.ts';
import { findLostPaths } from './lost-paths.ts';

const NOW_MS = Date.UTC(2026, 4, 7);
const edge = cacheName('edge-1');

/** Returns the verdict of apac, which polls the cache, when only emea reaches it. */
function verdictWithLostPath() {
  const { states, reports, poll, clock } = verdictsOf('apac');
  poll({ kind: 'error', reason: 'connection refused' });
  const own = reports.answer(readReportRequest()) ?? assert.fail();
  clock.aheadMs += 1000;
  const nowMs = clock.now();
  reports.receive(
    groupName('emea'),
    {
      ...own,
      monitors: [['emea', 'emea-0', false, false, 0, 0, []]],
      verdicts: [[true, true, false, 'REPORTED - available']],
      caches: [[edge, 'ipv4', [[0, 0, FLAGS.CHECK, 0, null, 0, 0]]]],
    },
    nowMs,
    nowMs,
  );
  assert.equal(statusText(states.get(edge)?.verdict), 'REPORTED - available', 'the cache may have returned');
  clock.aheadMs += 30_000;
  poll({ kind: 'error', reason: 'connection refused' });
  return states.get(edge)?.verdict ?? assert.fail();
}

describe('the group that reaches a cache while its own monitors cannot', () => {
  const statesWith = () => groupStatesOf({ caches: [cacheServer(edge)] });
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

  it('is known to other monitors from the findings that they receive', () => {
    const verdict = verdictWithLostPath();
    assert.equal(statusText(verdict), 'REPORTED - down from apac, up from emea: connection refused');
    for (const cause of [verdict.cause, receivedCause(statusText(verdict), sentFindings(verdict.cause))]) {
      const states = statesWith();
      states.setPolledElsewhere(new Set([edge]));
      states.receive(edge, {
        verdict: { ...verdict, cause },
        lastPollMs: NOW_MS,
        from: 'apac',
        receivedMs: NOW_MS,
      });
      assert.equal(upFrom(states), 'emea');
    }
  });
});

describe('the lost paths of a monitor', () => {
  const [london, paris] = [cachegroupName('cg-london'), cachegroupName('cg-paris')];

  it('are counted by cachegroup and by the group that reaches the caches', () => {
    const states = groupStatesOf({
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
