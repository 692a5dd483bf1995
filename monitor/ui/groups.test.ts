import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  badgeOf,
  canOpenMembers,
  healthOf,
  homesOf,
  othersOf,
  pollersOf,
  pollingsOf,
  refusingIn,
  sortedGroups,
  stateOf,
  webUiUrl,
} from './page/groups.ts';
import { factsOf, monitorsSummary } from './page/groups-facts.ts';
import type { GroupMember, MemberFacts, MonitorGroup, MonitorGroups } from './page/types.ts';

const member = (name: string, changes: Partial<GroupMember> = {}): GroupMember => ({
  name,
  host: '192.0.2.1',
  port: 80,
  self: false,
  live: true,
  lastSeenMs: 0,
  since: { timeMs: 0, isLonger: false },
  error: null,
  ...changes,
});

const group = (name: string, changes: Partial<MonitorGroup> = {}): MonitorGroup => ({
  name,
  own: false,
  cachegroups: [],
  members: [member(`${name}-0`), member(`${name}-1`)],
  reachable: true,
  ageMs: 500,
  unreachableCachegroups: [],
  since: { timeMs: 0, isLonger: false },
  error: null,
  ...changes,
});

const documentOf = (...groups: MonitorGroup[]): MonitorGroups => ({
  cdn: 'cdn',
  mode: 'distributed',
  group: 'emea',
  revision: 3,
  source: 'file',
  redundancy: 'All',
  cachegroupsWithoutBackup: [],
  caches: {},
  groups,
  refused: null,
  handovers: [],
  failovers: [],
});

describe('who polls a cachegroup', () => {
  it('is its group, and both groups while it is handed over', () => {
    const pollers = pollersOf(
      documentOf(
        group('apac', { cachegroups: ['tokyo', 'paris'] }),
        group('emea', { cachegroups: ['london', 'paris'] }),
      ),
    );
    assert.deepEqual(
      ['tokyo', 'london', 'paris', 'nowhere'].map((name) => pollers.get(name)),
      ['apac', 'emea', 'apac + emea', undefined],
    );
  });

  it('is not known to a monitor without groups', () => {
    const alone = documentOf(group('london', { cachegroups: ['london'] }));
    assert.equal(pollersOf({ ...alone, mode: 'legacy' }).size, 0);
    assert.equal(pollersOf(null).size, 0);
  });
});

it('a group that has taken over cachegroups is shown with their home groups', () => {
  const document = {
    ...documentOf(group('emea', { cachegroups: ['london', 'tokyo'] })),
    failovers: [{ cachegroup: 'tokyo', home: 'apac', standIn: 'emea' }],
  };
  assert.deepEqual([...homesOf(pollingsOf(document), 'emea')], [['tokyo', 'apac']]);
  assert.equal(homesOf(pollingsOf(document), 'amer').size, 0);
});

it('a monitor is lost only if its code says that it is silent, whatever the text of its error', () => {
  const error = 'id tm-2 url http://tm-2 fetch error: bad HTTP status: 503';
  assert.deepEqual(
    (['not-ready', 'unusable', 'silent'] as const).map((loss) => stateOf(member('a', { error, loss }), true)),
    ['not ready', 'unusable', 'lost'],
  );
});

describe('a group', () => {
  const rows: readonly [what: string, changes: Partial<MonitorGroup>, health: string][] = [
    ['all of whose members are live', {}, 'live'],
    ['one of whose members is not', { members: [member('a'), member('b', { live: false })] }, 'partly'],
    [
      'one of whose members was not polled yet',
      { members: [member('a'), member('b', { live: false, lastSeenMs: null })] },
      'live',
    ],
    [
      'of this monitor, one of whose members never responded',
      { own: true, members: [member('a', { self: true }), member('b', { live: false, lastSeenMs: null })] },
      'partly',
    ],
    ['none of whose members is', { members: [member('a', { live: false })] }, 'dead'],
    ['that cannot be reached', { reachable: false }, 'dead'],
    [
      'of this monitor, which never polls itself',
      { members: [member('a', { live: false, self: true })] },
      'live',
    ],
  ];
  for (const [what, changes, health] of rows) {
    it(`${what} is ${health}`, () => assert.equal(healthOf(group('emea', changes)), health));
  }
});

describe('the page of a member', () => {
  it('is where it listens', () => assert.equal(webUiUrl(member('a'), 'http:'), 'http://192.0.2.1:80/'));
  it('is in brackets if its host is an IPv6 address', () =>
    assert.equal(webUiUrl({ host: '2001:db8::1', port: 443 }, 'https:'), 'https://[2001:db8::1]:443/'));
});

it('the suggested other monitors are live ones, the nearest first', () => {
  const own = group('emea', { own: true, members: [member('emea-0', { self: true }), member('emea-1')] });
  const half = group('apac', { members: [member('apac-0', { live: false }), member('apac-1')] });
  assert.deepEqual(
    othersOf(documentOf(half, own), '192.0.2.1').map(({ name }) => name),
    ['emea-1', 'apac-1'],
  );
  assert.deepEqual(othersOf(null, ''), []);
});

it('pod addresses are offered only to a page that was opened at one', () => {
  const pods = documentOf(
    group('emea', { own: true, members: [member('emea-0', { self: true }), member('emea-1')] }),
  );
  const hosts = ['192.0.2.1', 'monitor.example.net', 'localhost:8080'];
  assert.deepEqual(
    hosts.map((host) => canOpenMembers(pods, host)),
    [true, false, false],
  );
  assert.deepEqual(othersOf(pods, 'monitor.example.net'), []);
  assert.ok(canOpenMembers({ ...pods, mode: 'legacy' }, 'monitor.example.net'));
  assert.ok(canOpenMembers({ ...pods, source: 'snapshot' }, 'monitor.example.net'));
});

describe('the state of a member', () => {
  const since = { timeMs: 0, isLonger: false };
  const cases: [changes: Partial<GroupMember>, state: string][] = [
    [{ since: null, error: null }, 'not polled yet'],
    [{ since, error: null }, 'live'],
    [{ since, error: null, live: false }, 'recovering'],
    [{ since, error: 'fetch error: refused', live: false, lastSeenMs: null }, 'lost'],
    [
      { since, error: 'id a url b its answer cannot be read: invalid JSON', loss: 'unreadable' },
      'unreadable',
    ],
  ];
  for (const [changes, state] of cases)
    it(state, () => assert.equal(stateOf(member('a', changes), false), state));
});

describe('what monitors report of themselves', () => {
  const DATE_MS = Date.UTC(2027, 0, 7, 3);
  const snapshot = { id: String(DATE_MS / 1000), dateMs: DATE_MS, lag: null };
  const reporting = (name: string, changes: Partial<MemberFacts> = {}) =>
    member(name, {
      facts: { version: '0.5.0', snapshot, refusal: null, heardMs: DATE_MS, isCurrent: true, ...changes },
    });
  const refusal = { code: 'cut-off', reason: 'no cache has answered' } as const;
  const [well, older] = [reporting('well'), member('older')];
  const refusing = reporting('refusing', { refusal });
  const behind = reporting('behind', { snapshot: { ...snapshot, lag: 'behind' } });
  const silent = reporting('silent', { isCurrent: false });
  const refusedOnce = reporting('refused-once', { refusal, isCurrent: false });

  for (const [monitor, texts] of [
    [well, ['answers them', '03:00:00 UTC', '0.5.0']],
    [refusing, ['refuses them: no cache has answered', '03:00:00 UTC', '0.5.0']],
    [behind, ['answers them', '03:00:00 UTC, behind', '0.5.0']],
    [older, ['unknown', 'unknown', 'unknown']],
    [silent, ['unknown since 03:00:00 UTC', 'last known: 03:00:00 UTC', 'last known: 0.5.0']],
  ] as const)
    it(`is listed for the monitor "${monitor.name}"`, () =>
      assert.deepEqual(
        factsOf(monitor, DATE_MS + 60_000).map(({ text }) => text),
        texts,
      ));

  for (const [monitors, text, level] of [
    [[well, well], 'All 2 monitors answer routers, with the same snapshot.', 'plain'],
    [[well, older, silent], 'well answers routers. The state of older, silent is unknown.', 'plain'],
    [[well, behind], 'behind has an older snapshot.', 'warn'],
    [[refusing, refusedOnce], 'refusing refuses routers. The state of refused-once is unknown.', 'bad'],
    [[refusing, refusing], 'All 2 monitors refuse routers.', 'bad'],
  ] as const)
    it(`is summed up as "${text}"`, () => assert.deepEqual(monitorsSummary(monitors), { text, level }));

  const up = { all: 12, available: 12, unconfirmed: 0, down: 0 };
  for (const [members, caches, text, level] of [
    [[well, older], up, 'all members live', 'good'],
    [[well, behind], up, 'snapshot behind', 'warn'],
    [[well, refusing], up, '1 of 2 refusing routers', 'warn'],
    [[refusing], up, 'refuses routers', 'bad'],
    [[older], { ...up, available: 8, unconfirmed: 4 }, 'caches unconfirmed', 'warn'],
    [[well], { ...up, available: 0, down: 12 }, 'no cache available', 'warn'],
    [[{ ...refusedOnce, live: false, error: 'timeout' }], up, 'no member live', 'bad'],
  ] as const)
    it(`heads the card of a group with "${text}"`, () =>
      assert.deepEqual(badgeOf(group('emea', { members: [...members] }), caches), { text, level }));

  it('names those that refuse routers now, at other sites too', () => {
    const site = group('tokyo', { site: true, monitors: [{ name: 'tokyo-0', facts: refusing.facts }] });
    const own = group('emea', { members: [well, refusing, refusedOnce] });
    assert.deepEqual(refusingIn(documentOf(own, site)), ['refusing', 'tokyo-0']);
  });

  it('sorts those that refuse routers before those that are behind', () => {
    const [sorted] = sortedGroups([group('emea', { members: [older, behind, refusing] })], 'condition');
    assert.deepEqual(
      sorted?.members.map(({ name }) => name),
      ['refusing', 'behind', 'older'],
    );
  });
});
