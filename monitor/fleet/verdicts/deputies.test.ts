import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { DOWN } from '../../health/verdict.ts';
import type { Address } from './address.ts';
import { DEPUTIES, haveMostDeputiesFailed, silentSinceMs } from './deputies.ts';
import type { Observation } from './observation.ts';
import { newObserver, type Observer, type Path } from './roster-rows.ts';
import type { Request } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

/** The round trip from each group to `a`, the only one with more than one cache. */
const DISTANCES: Readonly<Record<string, number>> = { a: 1, b: 20, c: 120, d: 130, e: 250 };

function fleetOf(membersOfB = 1): ScriptedFleet {
  const groups = Object.keys(DISTANCES).map((name) => [
    name,
    { members: name === 'b' ? membersOfB : 1, cachegroups: name === 'a' ? { a1: 3 } : { [`${name}1`]: 1 } },
  ]);
  const fleet = new ScriptedFleet({ groups: Object.fromEntries(groups) });
  fleet.roundTripMs = (place, other) => (other === 'a' ? (DISTANCES[place] ?? 0) : place === other ? 1 : 50);
  return fleet;
}

const silentIf =
  (fails: (request: Request) => boolean): ScriptedFleet['replyTo'] =>
  (request) =>
    fails(request) ? 'silent' : 'healthy';

/** Lets a cache die, and returns the groups of the monitors that give a second opinion. */
function deputiesOfDeadCache(fleet: ScriptedFleet): string[] {
  const { replyTo } = fleet.pass(9000);
  fleet.replyTo = (request) => (request.cache === 'a1-0' ? 'silent' : replyTo(request));
  const opinions = fleet.pass(9000).requests.filter(({ kind }) => kind === 'opinion');
  return [...new Set(opinions.map(({ monitor }) => monitor))].map((name) => name.slice(0, 1)).sort();
}

describe('a dead cache is polled', () => {
  it('by the three nearest monitors', () => {
    assert.deepEqual(deputiesOfDeadCache(fleetOf()), ['b', 'c', 'd']);
  });

  it('from three groups, even if the nearest has three members', () => {
    assert.deepEqual(deputiesOfDeadCache(fleetOf(3)), ['b', 'c', 'd']);
  });

  it('by a distant monitor, if a firewall blocks a nearer one', () => {
    const fleet = fleetOf();
    fleet.replyTo = silentIf(({ group, cachegroup }) => group === 'b' && cachegroup === 'a1');
    assert.deepEqual(deputiesOfDeadCache(fleet), ['c', 'd', 'e']);
  });

  it('by only three monitors, even if all are equally near', () => {
    const fleet = fleetOf();
    fleet.roundTripMs = (place, other) => (place === other ? 1 : 50);
    assert.equal(deputiesOfDeadCache(fleet).length, DEPUTIES);
  });
});

it('a cachegroup that only the farthest group still reaches stays up', () => {
  const fleet = fleetOf().pass(9000);
  fleet.replyTo = silentIf(({ cachegroup, group }) => cachegroup === 'a1' && group !== 'e');
  assert.equal(
    fleet.until(() => fleet.monitors.some(({ down }) => down.length > 0), 10_000),
    Infinity,
  );
});

const NOW = 100_000;
const PATH = 'ipv4 a1';

function monitorOf(name: string, path: Partial<Path> = {}, sharesPaths = true): Observer {
  const monitor = newObserver({ group: groupName(name), name, sharesPaths });
  monitor.paths.set(PATH, { answeredMs: NOW - 5000, failingMs: null, probeMs: 0, ...path });
  return monitor;
}

const failure = (observer: Observer, changes: Partial<Observation> = {}): Observation => ({
  ...{ observer, result: 'failed', verdict: DOWN, isScheduled: false, isConfirmed: true },
  ...{ atMs: NOW, sinceMs: NOW - 1000, lastPollMs: null, sequence: 1, changedMs: NOW, ...changes },
});

describe('after one deputy has failed, the wait for a busy one', () => {
  const cases: readonly [title: string, second: Observation, ends: boolean][] = [
    ['ends when a second deputy fails', failure(monitorOf('c')), true],
    [
      'goes on if the cache has answered since that failure',
      failure(monitorOf('c'), { atMs: NOW - 4000 }),
      false,
    ],
    [
      'goes on if the second has lost the whole cachegroup',
      failure(monitorOf('c', { failingMs: NOW })),
      false,
    ],
    [
      'goes on if the second is an older monitor, which may have lost it',
      failure(monitorOf('c', {}, false)),
      false,
    ],
  ];
  for (const [title, second, ends] of cases) {
    it(title, () => {
      const observations = [failure(monitorOf('b')), second];
      assert.equal(haveMostDeputiesFailed({ observations, path: PATH, answeredMs: NOW - 3000 }), ends);
    });
  }
});

describe('all monitors probe a cachegroup', () => {
  const owner = (changes: Partial<Observation>, path?: Partial<Path>): Observation =>
    failure(monitorOf('a', path), { isScheduled: true, ...changes });
  const cases: readonly [title: string, observations: readonly Observation[], isSilent: boolean][] = [
    ["if the owner's poll fails, and no other cache has answered it", [owner({})], true],
    ["as soon as the owner's poll is overdue", [owner({ result: 'healthy', atMs: NOW - 4000 })], true],
    ['unless another cache has answered the owner', [owner({}, { answeredMs: NOW })], false],
    ['unless the cache is only overloaded', [owner({ result: 'unhealthy' })], false],
    [
      'even if it answers a deputy, for which only this cache fails',
      [owner({}), failure(monitorOf('b', { answeredMs: NOW }))],
      true,
    ],
  ];
  for (const [title, observations, isSilent] of cases) {
    it(title, () => {
      const { caches } = new ScriptedFleet().monitor('c-0').verdicts.known;
      const address = caches.find(cacheName('a1-0'), 'ipv4') ?? assert.fail();
      for (const one of observations) address.add(one, groupName('c'), NOW);
      assert.equal(silentSinceMs(address) !== null, isSilent);
    });
  }
});

describe('in a cachegroup that has just fallen silent, a new answer makes a better deputy than a short distance,', () => {
  const cases = [
    ['even if IPv6 has long been failing', 'a1-0', 'ipv6', true],
    ['even if a drained cache has long been switched off', 'a1-1', 'ipv4', false],
  ] as const;
  for (const [title, oldCache, oldFamily, isInService] of cases) {
    it(title, () => {
      const { known } = new ScriptedFleet({ families: ['ipv4', 'ipv6'] }).monitor('c-0').verdicts;
      const { self, roster, paths, caches, deputies } = known;
      const [owner, near] = ['a', 'b'].map((group) =>
        roster.register({ group: groupName(group), name: `${group}-0`, sharesPaths: true }),
      ) as [Observer, Observer];
      const fail = (cache: string, family: Family, sinceMs: number, needsDeputies: boolean): Address => {
        const address = caches.find(cacheName(cache), family) ?? assert.fail();
        address.add(failure(owner, { isScheduled: true, sinceMs }), self.group, NOW);
        address.setNeedsDeputies(needsDeputies, NOW);
        paths.mergePath(owner, address.path, { failingMs: NOW - 1000 });
        return address;
      };
      fail(oldCache, oldFamily, NOW - 60_000, isInService);
      paths.mergePath(near, PATH, { answeredMs: NOW - 20_000, probeMs: 20 });
      paths.mergePath(self, PATH, { answeredMs: NOW, probeMs: 250 });
      assert.equal(deputies.of(fail('a1-0', 'ipv4', NOW - 1000, true))[0], self);
    });
  }
});
