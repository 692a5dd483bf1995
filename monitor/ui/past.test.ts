import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { healthOf, pollingsOf } from './page/groups.ts';
import { groupsAt, pastNotices, pastTiles } from './page/past.ts';
import type { Moment, MonitorGroups } from './page/types.ts';

const caches = { all: 9, available: 9, down: 0, outOfService: 0, unconfirmed: 0, unknown: 0 };
const calm: Moment = {
  ...{ atMs: 60_000, nowMs: 120_000, historyFromMs: 0, coverage: 'recorded', notes: [], refusal: null },
  ...{ caches, traffic: null, fullCachegroups: [], failovers: [], lostGroups: [], servicesDown: [] },
  ...{ added: [], removed: [], table: { fields: [], cachegroups: [], rows: [] } },
};
const refusal = { monitor: 'tm-1', reason: 'no quorum', fromMs: 0, toMs: null };

describe('the tiles of a past moment', () => {
  const cases: [what: string, changes: Partial<Moment>, shown: string][] = [
    ['a calm CDN', {}, 'good 9, unknown ?, good 0, good 0, good served'],
    [
      'an outage',
      { caches: { ...caches, available: 7, down: 2 }, servicesDown: ['live'], lostGroups: ['apac'] },
      'bad 7, unknown ?, bad 1, bad 1, good served',
    ],
    [
      'unconfirmed caches',
      { caches: { ...caches, available: 5, unconfirmed: 4 } },
      'warn 5, unknown ?, good 0, good 0, good served',
    ],
    [
      'a refusal',
      { coverage: 'no-verdicts', refusal },
      'bad ?, unknown ?, unknown ?, unknown ?, bad refused',
    ],
    ['a gap', { coverage: 'not-recorded' }, 'unknown ?, unknown ?, unknown ?, unknown ?, unknown ?'],
  ];
  for (const [what, changes, shown] of cases)
    it(`show ${what}`, () => {
      const tiles = pastTiles({ ...calm, ...changes });
      assert.equal(tiles.map(({ level, figure }) => `${level} ${figure}`).join(', '), shown);
    });
});

it('the notice of a past moment is red if routers got no answer', () => {
  assert.deepEqual(pastNotices(calm), []);
  assert.deepEqual(pastNotices({ ...calm, notes: ['A gap.'] }), [{ isBad: false, text: 'A gap.' }]);
  assert.deepEqual(pastNotices({ ...calm, notes: ['503.'], refusal }), [{ isBad: true, text: '503.' }]);
});

it("the map of a past moment has that time's failovers and lost groups, and not today's", () => {
  const today = {
    mode: 'distributed',
    groups: [
      {
        name: 'emea',
        own: true,
        reachable: true,
        cachegroups: ['london', 'tokyo'],
        members: [{ self: true }],
      },
      { name: 'apac', own: false, reachable: false, cachegroups: [], members: [] },
    ],
    failovers: [{ cachegroup: 'tokyo', home: 'apac', standIn: 'emea' }],
  } as unknown as MonitorGroups;
  const failovers = [{ cachegroup: 'london', home: 'emea', standIn: 'apac', sinceMs: 0 }];
  const then = groupsAt(today, { ...calm, failovers, lostGroups: ['emea'] });
  assert.deepEqual(then?.groups.map(healthOf), ['dead', 'live']);
  assert.deepEqual(Object.fromEntries(pollingsOf(then)), {
    london: { groups: ['apac'], home: 'emea' },
    tokyo: { groups: ['apac'], home: null },
  });
  assert.equal(groupsAt(today, { ...calm, coverage: 'not-recorded' }), null);
});
