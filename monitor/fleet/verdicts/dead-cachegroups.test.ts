import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { described } from '../../health/findings.ts';
import { DOWN } from '../../health/verdict.ts';
import type { Address } from './address.ts';
import { DeadCachegroups } from './dead-cachegroups.ts';
import type { Observation } from './observation.ts';
import type { FleetOptions } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

const groupsWith = (caches: number): NonNullable<FleetOptions['groups']> => ({
  a: { members: 1, cachegroups: { a1: caches } },
  b: { members: 1, cachegroups: { b1: 1 } },
  c: { members: 1, cachegroups: { c1: 1 } },
});

const TIMEOUT_MS = 2000;

/** Monitor `b-0` has been failing on cachegroup `a1` for one timeout. */
function outage() {
  const fleet = new ScriptedFleet({ groups: groupsWith(6) });
  const { self, roster, paths, caches, nowMs } = fleet.monitor('b-0').verdicts.known;
  const addressOf = (index: number): Address =>
    caches.find(cacheName(`a1-${index}`), 'ipv4') ?? assert.fail();
  const { path } = addressOf(0);
  const sinceMs = nowMs - TIMEOUT_MS;
  const dead = new DeadCachegroups(paths);
  const other = roster.register({ group: groupName('c'), name: 'c-0', sharesPaths: true });
  paths.mergePath(self, path, { answeredMs: sinceMs - 1000, failingMs: sinceMs });

  const observe = (index: number, changes: Partial<Observation> = {}): Observation => {
    const one: Observation = {
      ...{ observer: self, result: 'failed', verdict: { ...DOWN, cause: described('timed out') } },
      ...{ isScheduled: false, isConfirmed: true, atMs: nowMs, sinceMs },
      ...{ lastPollMs: null, sequence: 1, changedMs: nowMs, ...changes },
    };
    addressOf(index).add(one, self.group, nowMs);
    return one;
  };
  const takeDown = (count: number, changes?: Partial<Observation>): void => {
    for (let index = 0; index < count; index++) dead.add(addressOf(index), observe(index, changes));
  };
  addressOf(5).setNeedsDeputies(true, nowMs);
  /** Returns true if the last cache is down without second opinions of its own. */
  const follows = (afterMs = TIMEOUT_MS): boolean => dead.failureFor(addressOf(5), nowMs + afterMs) !== null;
  return { fleet, self, other, paths, caches, path, nowMs, dead, addressOf, observe, takeDown, follows };
}

describe('the other caches of a silent cachegroup', () => {
  for (const [count, expected] of [
    [2, false],
    [3, true],
    [5, true],
  ] as const) {
    it(`${expected ? 'follow' : 'do not follow'} once ${count} have gone down`, () => {
      const { dead, path, takeDown, follows } = outage();
      takeDown(count);
      assert.deepEqual([dead.takeChanges().has(path), follows()], [expected, expected]);
    });
  }

  it('do not follow if only the statistics fail, while the service URLs pass', () => {
    const { takeDown, follows } = outage();
    takeDown(3, { verdict: { ...DOWN, cause: described('timed out', { overload: 'unmeasured' }) } });
    assert.equal(follows(), false);
  });

  it('do not follow if some monitor has had an answer since the failures began', () => {
    const { other, paths, path, nowMs, takeDown, follows } = outage();
    paths.mergePath(other, path, { answeredMs: nowMs - 500 });
    takeDown(3);
    assert.equal(follows(), false);
  });

  it('do not follow if the monitor that found three dead caches still reaches the cachegroup', () => {
    const { other, takeDown, follows } = outage();
    takeDown(3, { observer: other });
    assert.equal(follows(), false);
  });

  it('do not follow while they answer their poller', () => {
    const { nowMs, addressOf, takeDown, follows } = outage();
    takeDown(3);
    addressOf(5).setNeedsDeputies(false, nowMs);
    assert.equal(follows(), false);
  });

  const polls: readonly [title: string, poll: Partial<Observation>, expected: boolean][] = [
    ['follow immediately when their poller fails', { isScheduled: true }, true],
    [
      "get two timeouts if their poller's network is in doubt",
      { isScheduled: true, isConfirmed: false },
      false,
    ],
    ['get two timeouts if only a deputy has failed', {}, false],
  ];
  for (const [title, poll, expected] of polls) {
    it(title, () => {
      const { observe, takeDown, follows } = outage();
      takeDown(3);
      observe(5, poll);
      assert.deepEqual([follows(0), follows(TIMEOUT_MS)], [expected, true]);
    });
  }
});

describe('a dead cachegroup', () => {
  type Outage = ReturnType<typeof outage>;
  const cases: readonly [title: string, event: (outage: Outage) => void, staysDead: boolean][] = [
    [
      'comes back when any monitor gets an answer from it',
      ({ paths, other, path, nowMs }) => paths.mergePath(other, path, { answeredMs: nowMs + 1000 }),
      false,
    ],
    [
      'comes back when a dead cache answers a monitor whose paths are not known',
      ({ observe, other, nowMs }) => observe(0, { observer: other, result: 'healthy', atMs: nowMs + 1000 }),
      false,
    ],
    [
      'stays dead if an answer from before the outage arrives late',
      ({ observe, other, nowMs }) => observe(0, { observer: other, result: 'healthy', atMs: nowMs - 5000 }),
      true,
    ],
    [
      'stays dead while more polls fail',
      ({ observe, other, nowMs }) => observe(0, { observer: other, atMs: nowMs + 1000 }),
      true,
    ],
    [
      'gets second opinions again when a snapshot corrects the port of a dead cache',
      ({ fleet, dead, caches }) => {
        fleet.replan({ servers: { 'a1-0': { port: 8081 } } });
        dead.keepOnly(caches);
      },
      false,
    ],
  ];
  for (const [title, event, staysDead] of cases) {
    it(title, () => {
      const state = outage();
      state.takeDown(3);
      event(state);
      state.dead.takeChanges();
      assert.equal(state.follows(), staysDead);
    });
  }
});
