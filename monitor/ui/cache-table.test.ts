import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { cacheTableFields } from '../api/cache-routes.ts';
import { conditionOf } from './page/cache-rows.ts';
import { CacheIndex, CacheTable, countCaches, pick, sinceOf } from './page/cache-table.ts';
import { initialState } from './page/page-state.ts';
import type { CacheFilter, CacheTableDocument, Condition } from './page/types.ts';

const cachegroups = ['london', 'paris'];

interface Row {
  readonly name: string;
  readonly cachegroup?: number;
  readonly type?: string;
  readonly status?: string;
  readonly state?: string;
  readonly own?: boolean | null;
  readonly sinceMs?: number | null;
  readonly isLonger?: boolean;
  readonly kbps?: number | null;
  readonly reason?: string;
  readonly upFrom?: string | null;
}

const document = (...rows: readonly Row[]): CacheTableDocument => ({
  fields: [...cacheTableFields],
  cachegroups,
  disputed: [],
  rows: rows.map(
    ({
      name,
      cachegroup = 0,
      type = 'EDGE',
      status = 'REPORTED',
      state = 'available',
      own = state === 'unknown' ? null : state === 'available',
      sinceMs = null,
      isLonger = false,
      kbps = 800,
      reason = '',
      upFrom = null,
    }) => [
      name,
      cachegroup,
      type,
      status,
      state,
      own,
      sinceMs,
      isLonger,
      true,
      null,
      0.2,
      kbps,
      kbps === null ? 0 : 1000,
      3,
      7,
      1,
      reason,
      upFrom,
    ],
  ),
});

function tableOf(...rows: readonly Row[]): CacheTable {
  const table = new CacheTable();
  table.update(document(...rows), 1000);
  return table;
}

const names = (table: CacheTable, filter: Partial<CacheFilter>): string[] =>
  pick(table.all, { ...initialState, ...filter }).map(({ name }) => name);

const four = tableOf(
  { name: 'edge-4', cachegroup: 1, state: 'down', kbps: null, reason: 'REPORTED - loadavg too high' },
  { name: 'edge-1', kbps: 900 },
  { name: 'mid-1', type: 'MID', status: 'ADMIN_DOWN', state: 'down', reason: 'ADMIN_DOWN - available' },
  { name: 'edge-2', state: 'unknown', kbps: 100 },
);

describe('the condition of a cache', () => {
  const rows: readonly [state: string, status: string, condition: Condition][] = [
    ['available', 'REPORTED', 'available'],
    ['available', 'ONLINE', 'available'],
    ['down', 'REPORTED', 'down'],
    ['down', 'ADMIN_DOWN', 'out'],
    ['unknown', 'OFFLINE', 'out'],
    ['unknown', 'REPORTED', 'waiting'],
  ];
  for (const [state, status, condition] of rows) {
    it(`that is ${state} and ${status} is ${condition}`, () =>
      assert.equal(conditionOf(state, status), condition));
  }
});

describe('caches are picked', () => {
  const rows: readonly [what: string, filter: Partial<CacheFilter>, names: readonly string[]][] = [
    ['all, the worst first', {}, ['edge-4', 'edge-2', 'mid-1', 'edge-1']],
    ['by a word of the reason', { text: 'LOADAVG' }, ['edge-4']],
    ['by several words, each of which has to be there', { text: 'edge paris' }, ['edge-4']],
    ['by cachegroup', { cachegroup: 'paris' }, ['edge-4']],
    ['by type', { type: 'MID' }, ['mid-1']],
    ['by condition', { condition: 'waiting' }, ['edge-2']],
    ['by all of these', { text: 'edge', cachegroup: 'london', condition: 'available' }, ['edge-1']],
    ['none, if nothing matches', { text: 'nobody' }, []],
    ['in order of names', { sort: 'name' }, ['edge-1', 'edge-2', 'edge-4', 'mid-1']],
    ['in order of traffic, the unknown last', { sort: 'kbps' }, ['edge-2', 'mid-1', 'edge-1', 'edge-4']],
    [
      'in the other order, the unknown last again',
      { sort: 'kbps', descending: true },
      ['edge-1', 'mid-1', 'edge-2', 'edge-4'],
    ],
    ['in order of use', { sort: 'use', descending: true }, ['edge-1', 'mid-1', 'edge-2', 'edge-4']],
  ];
  for (const [what, filter, expected] of rows) {
    it(what, () => assert.deepEqual(names(four, filter), expected));
  }

  it('in order of their last change, the newest first', () => {
    const table = tableOf(
      { name: 'always', sinceMs: 900, isLonger: true },
      { name: 'old', sinceMs: 100 },
      { name: 'new', sinceMs: 500 },
      { name: 'unknown' },
    );
    assert.deepEqual(names(table, { sort: 'since' }), ['new', 'old', 'always', 'unknown']);
  });

  it('in order of who polls them', () => {
    const pollerOf = (cachegroup: string): string => (cachegroup === 'paris' ? 'apac' : 'emea');
    const picked = pick(four.all, { ...initialState, sort: 'polledBy' }, pollerOf);
    assert.equal(picked[0]?.name, 'edge-4');
  });

  it('once each, whatever the order', async () => {
    const sorts = ['condition', 'name', 'kbps', 'use', 'reason', 'loadAverage'] as const;
    await fc.assert(
      fc.property(
        fc.uniqueArray(
          fc.record({
            name: fc.string({ minLength: 1 }),
            kbps: fc.option(fc.nat()),
            state: fc.constant('down'),
          }),
          { selector: ({ name }) => name },
        ),
        fc.constantFrom(...sorts),
        fc.boolean(),
        (rows, sort, descending) => {
          const picked = names(tableOf(...rows), { sort, descending });
          assert.deepEqual([...picked].sort(), rows.map(({ name }) => name).sort());
        },
      ),
    );
  });
});

describe('an update of the table', () => {
  it('keeps the object of a cache that stays, and notes when its condition changed', () => {
    const table = tableOf({ name: 'edge-1' }, { name: 'edge-2' });
    const [before] = table.all;
    table.update(document({ name: 'edge-1', state: 'down' }, { name: 'edge-2' }), 2000);
    assert.equal(table.get('edge-1'), before);
    assert.deepEqual(
      table.all.map(({ name, condition, changedMs }) => [name, condition, changedMs]),
      [
        ['edge-1', 'down', 2000],
        ['edge-2', 'available', 0],
      ],
    );
  });

  it('forgets caches that are gone, and treats new ones as unchanged', () => {
    const table = tableOf({ name: 'edge-1' });
    table.update(document({ name: 'edge-2' }), 2000);
    assert.deepEqual([table.get('edge-1'), table.get('edge-2')?.changedMs], [undefined, 0]);
  });

  it('shows when this monitor and its peers differ', () => {
    const table = tableOf({ name: 'edge-1' }, { name: 'edge-2', own: false }, { name: 'edge-3', own: null });
    assert.deepEqual(names(table, { text: 'disputed' }), ['edge-2']);
    assert.deepEqual(names(table, { condition: 'disputed' }), ['edge-2']);
    assert.deepEqual(names(table, {}), ['edge-2', 'edge-1', 'edge-3'], 'before all others that are up');
    assert.equal(countCaches(table.all).numbers.disputed, 1);
    assert.equal(table.get('edge-2')?.condition, 'available');
  });

  it('shows which caches only another group reaches, unless they are down', () => {
    const table = tableOf(
      { name: 'edge-1' },
      { name: 'edge-2', upFrom: 'amer' },
      { name: 'edge-3', upFrom: 'amer', state: 'down' },
    );
    assert.deepEqual(names(table, { condition: 'path-lost' }), ['edge-2']);
    assert.deepEqual(names(table, { text: 'path lost' }), ['edge-2']);
    assert.deepEqual(names(table, {}), ['edge-3', 'edge-2', 'edge-1'], 'before all others that are up');
    assert.equal(countCaches(table.all).numbers['path-lost'], 1);
    table.update(document({ name: 'edge-2' }), 2000);
    assert.deepEqual(names(table, { condition: 'path-lost' }), []);
    assert.deepEqual(names(table, { text: 'path lost' }), []);
  });

  it('lets a cache be found by its new reason', () => {
    const table = tableOf({ name: 'edge-1', reason: 'REPORTED - available' });
    table.update(document({ name: 'edge-1', reason: 'REPORTED - connection refused' }), 2000);
    assert.deepEqual(names(table, { text: 'refused' }), ['edge-1']);
    assert.deepEqual(names(table, { text: 'available' }), []);
  });
});

it('caches are counted by condition and by cachegroup', () => {
  const { all, numbers, cachegroups: groups, types } = countCaches(four.all);
  assert.equal(all, 4);
  const rare = { unconfirmed: 0, disputed: 0, 'path-lost': 0, kept: 0, held: 0, errors: 0 };
  assert.deepEqual(numbers, { down: 1, waiting: 1, out: 1, available: 1, ...rare });
  assert.deepEqual(groups.get('london'), { all: 3, available: 1, unconfirmed: 0, down: 0 });
  assert.deepEqual(groups.get('paris'), { all: 1, available: 0, unconfirmed: 0, down: 1 });
  assert.deepEqual(types, ['EDGE', 'MID']);
});

describe('a table with trouble', () => {
  const [since, troubleSince] = [1000, { timeMs: 9000, isLonger: false }];
  const rows = [
    { name: 'a-up', responseMs: 5 },
    { name: 'b-drained', status: 'ADMIN_DOWN', state: 'down', responseMs: 20 },
    { name: 'c-path-lost', upFrom: 'amer', troubleSince, responseMs: 1400 },
    { name: 'd-unconfirmed', isUnconfirmed: true, troubleSince },
    { name: 'e-down', state: 'down', isUnconfirmed: true },
  ].map(
    (row): Record<string, unknown> => ({ status: 'REPORTED', state: 'available', sinceMs: since, ...row }),
  );
  const table = new CacheTable();
  const fields = [...cacheTableFields];
  table.update({ ...document(), rows: rows.map((row) => fields.map((field) => row[field] ?? null)) }, 0);

  it('has a drained cache below those with trouble', () =>
    assert.deepEqual(names(table, {}), ['e-down', 'd-unconfirmed', 'c-path-lost', 'b-drained', 'a-up']));

  it('does not count an unconfirmed cache as up', () => {
    assert.deepEqual(names(table, { condition: 'available' }), ['c-path-lost', 'a-up']);
    assert.partialDeepStrictEqual(countCaches(table.all).numbers, { available: 2, unconfirmed: 1, down: 1 });
  });

  it('dates an available cache with trouble by the start of that', () =>
    assert.deepEqual(
      table.all.map((cache) => sinceOf(cache)?.timeMs),
      [since, since, 9000, 9000, since],
    ));

  it('sorts by response time, with the caches that do not answer last', () =>
    assert.equal(
      names(table, { sort: 'healthMs', descending: true }).join(' '),
      'c-path-lost b-drained a-up d-unconfirmed e-down',
    ));
});

describe('a search with the index', () => {
  const table = new CacheTable();
  table.update(document({ name: 'edge-1' }, { name: 'edge-2', cachegroup: 1 }), 0);
  const index = new CacheIndex({
    caches: [
      {
        name: 'edge-1',
        fqdn: 'edge-1.uk.example.net',
        addresses: ['192.0.2.1/24', '2001:DB8::1'],
        services: 0,
      },
      { name: 'edge-2', fqdn: 'edge-2.fr.example.net', addresses: ['192.0.2.2/24'], services: 1 },
    ],
    serviceLists: [
      ['movies', 'paris-news'],
      ['movies', 'Radio'],
    ],
  });
  const cases: [filter: Partial<CacheFilter>, names: string][] = [
    [{ text: '192.0.2.2' }, 'edge-2'],
    [{ text: '2001:db8::' }, 'edge-1'],
    [{ text: 'EDGE-1.uk.example.net' }, 'edge-1'],
    [{ text: 'edge-1.uk.example.net.' }, 'edge-1'],
    [{ text: 'movies london' }, 'edge-1'],
    [{ text: 'radio' }, 'edge-2'],
    [{ text: 'news' }, 'edge-1'],
    [{ text: 'paris' }, 'edge-2'],
    [{ ds: 'Radio' }, 'edge-2'],
    [{ ds: 'movie' }, ''],
  ];
  for (const [filter, found] of cases) {
    it(`${JSON.stringify(filter)} finds "${found}"`, () => {
      const picked = pick(table.all, { ...initialState, ...filter }, undefined, index);
      assert.equal(picked.map(({ name }) => name).join(), found);
    });
  }
});
