import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import type { Address } from './address.ts';
import { Probes } from './probes.ts';
import type { FleetOptions } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

const GROUPS = {
  a: { members: 1, cachegroups: { a1: 3, a2: 1 } },
  b: { members: 1, cachegroups: { b1: 1, b2: 1, b3: 1 } },
};

const fleetOf = (options?: FleetOptions): ScriptedFleet =>
  ScriptedFleet.settled({ groups: GROUPS, ...options });

/** Lets `a-0` go without any response for a moment. Returns a function that gives the caches that an action probes. */
function afterPause(fleet: ScriptedFleet) {
  const { does, verdicts } = fleet.monitor('a-0');
  const { known } = verdicts;
  Object.assign(does, { poll: false, ask: false });
  fleet.pass(600);
  const probes = new Probes(known);
  return (cache: string, action: (probes: Probes, address: Address) => void): string[] => {
    const before = known.effects.length;
    action(probes, known.caches.find(cacheName(cache), 'ipv4') ?? assert.fail());
    return known.effects.slice(before).flatMap((one) => (one.kind === 'send-probe' ? one.probe.cache : []));
  };
}

const neighbour = (probes: Probes, address: Address): void => probes.pollNeighbour(address);
const elsewhere = (probes: Probes, { cache }: Address): void => probes.pollElsewhere(cache);

describe('when a poll is overdue, the monitor probes a neighbour', () => {
  it('only once, however many polls are overdue together', () => {
    const probed = afterPause(fleetOf());
    assert.equal(['a1-0', 'a1-1', 'a1-2'].flatMap((cache) => probed(cache, neighbour)).length, 1);
  });

  it('and never the same cache', () => {
    assert.deepEqual(afterPause(fleetOf())('a2-0', neighbour), []);
  });

  const groups = { ...GROUPS, a: { members: 1, cachegroups: { a1: 2 } } };

  it('but not a drained one, which may be switched off at any time', () => {
    const fleet = fleetOf({ groups, servers: { 'a1-1': { status: 'ADMIN_DOWN' } } });
    assert.deepEqual(afterPause(fleet)('a1-0', neighbour), []);
  });

  it('even an overloaded one, because it answers', () => {
    const fleet = fleetOf({ groups });
    fleet.replyTo = ({ cache }) => (cache === 'a1-1' ? 'overloaded' : 'healthy');
    assert.deepEqual(afterPause(fleet.pass(6000))('a1-0', neighbour), ['a1-1']);
  });

  it('but not one whose own poll is overdue', () => {
    const fleet = fleetOf({ groups });
    fleet.replyTo = ({ cache }) => (cache === 'a1-1' ? 'silent' : 'healthy');
    fleet.monitor('a-0').poll('a1-1');
    assert.deepEqual(afterPause(fleet.pass(600))('a1-0', neighbour), []);
  });

  it('but not one that only this monitor fails to reach', () => {
    const fleet = fleetOf({
      groups: { ...groups, a: { ...groups.a, members: 2 } },
      settings: { healthProtocol: 'pessimistic' },
    });
    fleet.replyTo = ({ monitor, cache }) => (monitor === 'a-0' && cache === 'a1-1' ? 'silent' : 'healthy');
    assert.deepEqual(afterPause(fleet.pass(9000))('a1-0', neighbour), []);
  });
});

describe('when a poll is overdue, the monitor probes other cachegroups:', () => {
  /** These cachegroups have been the last to answer, in this order. */
  function afterAnswers(cachegroups: readonly string[], failing?: string) {
    const fleet = fleetOf();
    const probed = afterPause(fleet);
    const { self, paths, nowMs } = fleet.monitor('a-0').verdicts.known;
    for (const [index, one] of cachegroups.entries())
      paths.mergePath(self, `ipv4 ${one}`, { answeredMs: nowMs - 400 + index });
    if (failing !== undefined) paths.mergePath(self, `ipv4 ${failing}`, { failingMs: nowMs });
    return probed;
  }

  it('the one that has answered last, and the last one beyond its uplink', () => {
    assert.deepEqual(afterAnswers(['b2', 'a2'])('a1-0', elsewhere), ['a2-0', 'b2-0']);
  });

  it("not the cache's own, which may just have died", () => {
    assert.deepEqual(afterAnswers(['b2', 'a2', 'b1'])('b1-0', elsewhere), ['a2-0', 'b2-0']);
  });

  it('not one that has failed since', () => {
    assert.deepEqual(afterAnswers(['b2', 'a2', 'b1'], 'b1')('a1-0', elsewhere), ['a2-0', 'b2-0']);
  });
});

it('a cachegroup that falls silent for its owner is probed immediately, even if a probe has passed just before', () => {
  const fleet = fleetOf();
  const probed = afterPause(fleet);
  const silentSince = (sinceMs: number) =>
    probed('b1-0', (probes, address) => probes.probeFailing({ address, sinceMs }));
  silentSince(fleet.nowMs - 1000);
  const sinceMs = fleet.pass(1000).nowMs - 500;
  assert.deepEqual([silentSince(sinceMs), silentSince(sinceMs)], [['b1-0'], []]);
});
