import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, cdnName, groupName, monitorName } from '../../common/ids.ts';
import type { Assignment } from '../fleet/assignment/offers.ts';
import { groupsView } from '../fleet/groups-view.ts';
import { MemberRow } from '../fleet/verdicts/roster-rows.ts';
import { parseStatusText } from '../health/parse-status-text.ts';
import { legacyView } from '../peers/groups-view.ts';
import { NO_ANSWER } from '../peers/peer-answer.ts';
import { PEERS, PeerStates } from '../peers/peer-states.ts';
import { cacheServer, groupStatesOf, monitoringConfig, recordGood, statesOf } from '../testing/configs.ts';
import { monitorGroups } from './monitor-groups.ts';

const NOW_MS = 1_000_000;

const member = (name: string) => ({ name: monitorName(name), host: `${name}.cdn.test`, port: 8080 });

const assignment: Assignment = {
  source: 'file',
  document: {
    version: 1,
    revision: 7,
    cdn: cdnName('cdn-1'),
    group: groupName('emea'),
    redundancy: 2,
    groups: [
      { name: groupName('apac'), cachegroups: [], members: [member('apac-0')] },
      { name: groupName('emea'), cachegroups: [], members: [member('emea-0'), member('emea-1')] },
    ],
    handovers: [],
    failovers: [],
  },
};

const view = groupsView(
  assignment,
  monitorName('emea-0'),
  {
    known: {
      unreachableCachegroups: () => [],
      roster: {
        member: (name) => ({
          ...new MemberRow(0),
          isLive: false,
          seenWallMs: NOW_MS - (name === 'apac-0' ? 500 : 2000),
        }),
      },
    },
    peering: { isReachable: () => true },
    ownership: { standIns: [] },
    sources: { lastRefusal: { source: 'configmap', reason: 'too old', timeMs: Date.UTC(2026, 0, 2) } },
  },
  NOW_MS,
);

const documentOf = (states: ReturnType<typeof statesOf>) =>
  JSON.parse(monitorGroups(view, states.sorted, () => groupName('emea'), 'emea-0', NOW_MS));

describe('/api/monitor-groups', () => {
  it('has the groups, their live members, and the age of their verdicts', () => {
    const { mode, group, revision, source, redundancy, groups } = documentOf(statesOf({}));
    assert.deepEqual([mode, group, revision, source, redundancy], ['distributed', 'emea', 7, 'file', 2]);
    assert.deepEqual(
      groups.map(({ name, own, reachable, ageMs }: Record<string, unknown>) => [name, own, reachable, ageMs]),
      [
        ['apac', false, true, 500],
        ['emea', true, true, 0],
      ],
    );
    assert.deepEqual(
      groups[1].members.map(({ name, self, live }: Record<string, unknown>) => [name, self, live]),
      [
        ['emea-0', true, true],
        ['emea-1', false, false],
      ],
    );
  });

  it('names the cachegroups that no other group could take over', () => {
    assert.deepEqual(documentOf(statesOf({})).cachegroupsWithoutBackup, []);
    const groups = view.groups.map((group) => ({
      ...group,
      cachegroups: (group.own ? ['london', 'paris'] : ['tokyo']).map(cachegroupName),
      unreachableCachegroups: [cachegroupName(group.own ? 'tokyo' : 'paris')],
    }));
    const document = JSON.parse(monitorGroups({ ...view, groups }, [], () => null, 'emea-0', NOW_MS));
    assert.deepEqual(document.cachegroupsWithoutBackup, ['paris', 'tokyo']);
    assert.deepEqual(document.groups[0].unreachableCachegroups, ['paris']);
  });

  it('has the document that was refused last', () => {
    assert.deepEqual(documentOf(statesOf({})).refused, {
      source: 'configmap',
      reason: 'too old',
      time: '2026-01-02T00:00:00.000Z',
    });
  });

  it('has the source of the verdict on each cache, and its age', () => {
    const states = groupStatesOf({ caches: ['far', 'new', 'own'].map((name) => cacheServer(name)) });
    for (const ageMs of [200, 100]) recordGood(states, 'own', NOW_MS - ageMs);
    states.markPolled(cacheName('own'));
    const [far] = states.sorted;
    assert.ok(far !== undefined);
    states.receive(far.monitored.name, {
      verdict: { isAvailable: true, ipv4Available: true, ipv6Available: false, cause: parseStatusText('') },
      lastPollMs: 5,
      from: 'apac',
      receivedMs: NOW_MS - 300,
    });
    const { caches } = documentOf(states);
    assert.deepEqual(
      Object.entries(caches as Record<string, Record<string, unknown>>).map(([name, { from, ageMs }]) => [
        name,
        from,
        ageMs,
      ]),
      [
        ['far', 'apac', 300],
        ['new', null, null],
        ['own', 'emea-0', 100],
      ],
    );
  });

  it('marks only the caches whose state is unknown', () => {
    const { sorted } = statesOf({ caches: ['known', 'lost'].map((name) => cacheServer(name)) });
    const { caches } = JSON.parse(
      monitorGroups(
        view,
        sorted,
        () => null,
        'emea-0',
        NOW_MS,
        (name) => name === 'lost',
      ),
    );
    assert.equal(caches.lost.unknown, true);
    assert.equal('unknown' in caches.known, false);
  });

  it('has one group of this monitor and its peers in legacy mode', () => {
    const peers = new PeerStates<ReturnType<typeof monitorName>>(PEERS, () => {});
    peers.apply([monitorName('tm-2')], 1000);
    const poll = { peer: monitorName('tm-2'), monotonicMs: 0 };
    peers.record({ ...poll, endMs: NOW_MS - 9000, outcome: { kind: 'answer', answer: NO_ANSWER } });
    peers.record({ ...poll, endMs: NOW_MS - 3000, outcome: { kind: 'error', reason: 'refused' } });
    const config = monitoringConfig({ caches: [cacheServer('edge-1')] });
    const legacy = legacyView(cdnName('cdn-1'), config, monitorName('tm-1'), peers, NOW_MS);
    assert.equal(legacy.mode, 'legacy');
    assert.deepEqual(
      legacy.groups.map(({ cachegroups, members }) => [
        cachegroups,
        members.map(({ name, live, lastSeenMs }) => [name, live, lastSeenMs]),
      ]),
      [
        [
          ['cg-1'],
          [
            ['tm-1', true, NOW_MS],
            ['tm-2', false, NOW_MS - 9000],
          ],
        ],
      ],
    );
  });
});
