import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupsOf, stateOfCachegroup } from './page/cachegroups.ts';
import { pollingsOf } from './page/groups.ts';
import { dotsOf, groupNews, hubsOf } from './page/map-data.ts';
import { reachRows } from './page/reach.ts';
import type { Cache, MonitorGroups, ReachMatrix } from './page/types.ts';

const cache = (changes: Partial<Cache> = {}) =>
  ({
    cachegroup: 'london',
    type: 'EDGE',
    condition: 'available',
    kbps: 10,
    capacityKbps: 100,
    ...changes,
  }) as Cache;
const cachegroups = (...caches: Cache[]) => cachegroupsOf(caches, () => '');

describe('a cachegroup with a healthy cache', () => {
  for (const [word, mark, other] of [
    ['Has room', 'up', {}],
    ['Has room', 'up', { condition: 'out' }],
    ['Up', 'up', { capacityKbps: 0 }],
    ['Kept up', 'trouble', { keptBy: 'cachegroup' }],
    ['Some down', 'trouble', { condition: 'down' }],
    ['Serves 5xx', 'trouble', { typicalErrorShare: 0.01 }],
    ['Path lost', 'trouble', { upFrom: 'amer' }],
    ['Nearly full', 'trouble', { kbps: 160 }],
    ['Full', 'trouble', { kbps: 190, keptBy: 'cachegroup' }],
    ['Unconfirmed', 'unknown', { condition: 'unconfirmed', isUnconfirmed: true }],
    ['Waiting', 'unknown', { condition: 'waiting' }],
  ] as const)
    it(`is "${word}" if the other has ${JSON.stringify(other)}`, () => {
      const states = cachegroups(cache(), cache(other as Partial<Cache>)).map(stateOfCachegroup);
      assert.deepEqual(
        states.map((state) => [state.word, state.mark]),
        [[word, mark]],
      );
    });
});

describe('the map after apac has lost power', () => {
  const group = (name: string, polled: string[], error: string | null = null) => ({
    name,
    cachegroups: polled,
    reachable: error === null,
    members: [{ name: `${name}-0`, live: error === null, error, since: { timeMs: 0 } }],
  });
  const moved = ['sydney', 'tokyo'].map((cachegroup) => ({ cachegroup, home: 'apac', standIn: 'emea' }));
  const documents = {
    'the operator': {
      groups: [group('emea', ['london', 'sydney', 'tokyo']), group('apac', [], 'timeout')],
      failovers: moved,
    },
    'the monitors': {
      groups: [group('emea', ['london']), group('apac', ['sydney', 'tokyo'], 'timeout')],
      failovers: [],
      takeovers: moved,
    },
  };
  const all = cachegroups(
    cache(),
    cache({ cachegroup: 'sydney' }),
    cache({ cachegroup: 'tokyo', condition: 'down' }),
  );
  const points = new Map(
    Object.entries({ london: { x: 0, y: 0 }, sydney: { x: 40, y: 10 }, tokyo: { x: 20, y: -10 } }),
  );

  for (const [who, parts] of Object.entries(documents))
    it(`shows the failover that ${who} made, and leaves the groups in their places`, () => {
      const document = { mode: 'distributed', ...parts } as unknown as MonitorGroups;
      const dots = dotsOf(all, pollingsOf(document));
      assert.deepEqual(
        dots.map(({ text }) => text),
        [
          'tokyo: Down, 0 of 1 up, polled by emea instead of apac',
          'sydney: Has room, 1 of 1 up, polled by emea instead of apac',
          'london: Has room, 1 of 1 up, polled by emea',
        ],
      );
      assert.deepEqual(hubsOf(document, dots, points), [
        { name: 'emea', isLost: false, point: { x: 0, y: 0 } },
        { name: 'apac', isLost: true, point: { x: 20, y: -10 } },
      ]);
      assert.deepEqual(hubsOf(document, dots, new Map()), []);
      assert.deepEqual(groupNews(document, dots), ['Group apac is lost: group emea takes tokyo, sydney.']);
    });

  it("draws a group at its monitors' own cachegroup", () => {
    const apac = group('apac', ['sydney', 'tokyo'], 'timeout');
    const members = apac.members.map((member) => ({ ...member, cachegroup: 'sydney' }));
    const groups = [{ ...apac, members }];
    const document = { mode: 'distributed', groups, failovers: [] } as unknown as MonitorGroups;
    assert.deepEqual(hubsOf(document, dotsOf(all, pollingsOf(document)), points), [
      { name: 'apac', isLost: true, point: points.get('sydney') },
    ]);
  });
});

describe('the reach matrix', () => {
  const matrix: ReachMatrix = {
    cachegroups: ['denver', 'london', 'sydney', 'tokyo'],
    groups: [
      { name: 'amer', isHeard: true, cachegroups: ['yes', 'partly', 'yes', 'no'], groups: ['yes', 'yes'] },
      {
        name: 'emea',
        isHeard: true,
        cachegroups: ['unknown', 'yes', 'no', 'unknown'],
        groups: ['no', 'yes'],
      },
    ],
  };
  const lines = (kind: 'groups' | 'cachegroups', search = '') =>
    reachRows(matrix, kind, search).map(({ name, problem }) => `${name}: ${problem}`);

  it('lists the worst first, and says what fails', () => {
    assert.deepEqual(lines('cachegroups'), [
      'tokyo: no group is known to reach it',
      'sydney: not from emea',
      'london: only partly from amer',
      'denver: ',
    ]);
    assert.deepEqual(lines('groups'), ['amer: no group is known to reach it', 'emea: ']);
  });

  it('is searched in any letter case', () =>
    assert.deepEqual(lines('cachegroups', 'SYD'), ['sydney: not from emea']));
});
