import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName, monitorName } from '../../../common/ids.ts';
import type { Response } from '../../health/response.ts';
import { NO_SITES } from './places.ts';
import { Records } from './records.ts';
import type { FleetOptions } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';
import { Uplink } from './uplink.ts';
import { NO_CONFIG, type VerdictsConfig } from './verdicts-config.ts';

const groupsOf = (names: string): NonNullable<FleetOptions['groups']> =>
  Object.fromEntries([...names].map((name) => [name, { members: 1, cachegroups: { [`${name}1`]: 1 } }]));

describe('if the gateway of two groups fails, the cachegroups behind it', () => {
  for (const [what, roundTripMs, a, b, down] of [
    ['stay up if the groups are far apart, but state the same uplink', 30, 'gateway', 'gateway', []],
    ['go down if the groups are neighbours, but state different uplinks', 2, 'one', 'two', ['x1-0', 'y1-0']],
    ['stay up if the groups are neighbours, and only one states its uplink', 2, 'gateway', null, []],
  ] as const) {
    it(what, () => {
      const fleet = new ScriptedFleet({
        groups: {
          a: { members: 1, cachegroups: { a1: 1, x1: 1 } },
          b: { members: 1, cachegroups: { b1: 1, y1: 1 } },
        },
        monitors: { 'a-0': { settings: { uplink: a } }, 'b-0': { settings: { uplink: b } } },
      });
      fleet.roundTripMs = (place, other) => (place === other ? 1 : 'xy'.includes(other) ? 80 : roundTripMs);
      fleet.pass(15_000).replyTo = ({ cachegroup }) => (/[xy]/.test(cachegroup) ? 'silent' : 'healthy');
      for (const monitor of fleet.pass(15_000).monitors) assert.deepEqual(monitor.down, down);
    });
  }
});

it('a data centre with two groups that loses power is one fault, so its caches go down', () => {
  const fleet = new ScriptedFleet({ groups: groupsOf('abc') });
  fleet.roundTripMs = (place, other) => ((place === 'a') === (other === 'a') ? 2 : 100);
  fleet.pass(15_000).replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'healthy' : 'silent');
  for (const name of ['b-0', 'c-0']) fleet.kill(name);
  const { down, refusal } = fleet.pass(20_000).monitor('a-0');
  assert.deepEqual([down, refusal], [['b1-0', 'c1-0'], null]);
});

const [owner, edge] = [groupName('owner'), cachegroupName('edge')];

/** What a monitor knows of the cachegroup `edge`, and of its owner, which has responded after `ownerMs`. */
function uplinkOf(ownerMs: number | null, changes: Partial<VerdictsConfig> = {}, name?: string) {
  const known = new Records(monitorName('self-0'));
  const groups = new Map([[owner, { members: [], cachegroups: [edge] }]]);
  known.config = { ...NO_CONFIG, groups, homes: new Map([[edge, [owner]]]), ...changes };
  known.roster.configure('self-0');
  if (ownerMs !== null) known.roster.noteResponse(owner, 0, ownerMs, { name });
  const uplink = new Uplink(known);
  /** Records an answer on a new connection at each of these times. */
  const answer = (timesMs: readonly number[], handshakeMs: number, durationMs = 2 * handshakeMs): Uplink => {
    for (const endMs of timesMs) {
      known.nowMs = endMs;
      uplink.answered(edge, { response: 'some', handshakeMs, durationMs, endMs });
    }
    return uplink;
  };
  return { known, uplink, answer };
}

const THRICE = [0, 3000, 6000];

describe('two silent groups', () => {
  const [b, c] = [groupName('b'), groupName('c')];

  function faults(timesMs: readonly number[], { sharedWith = [] as string[], isOneCity = false }): number {
    const known = new Records(monitorName('self-0'));
    const group = { members: [], cachegroups: isOneCity ? [edge] : [] };
    known.config = { ...NO_CONFIG, groups: new Map([b, c].map((name) => [name, group])) };
    known.roster.configure('self-0');
    for (const durationMs of timesMs) {
      known.nowMs += 3000;
      for (const name of [b, c])
        known.roster.noteResponse(name, known.nowMs - durationMs, known.nowMs, { sharedWith });
    }
    return new Uplink(known).count([b, c]);
  }

  it('are one fault if they are far, and share an uplink', () => {
    assert.equal(faults([80, 80, 80, 80], { sharedWith: [b, c] }), 1);
  });

  it('are one fault if their coordinates put them in one far city', () => {
    assert.equal(faults([80, 80, 80, 80], { isOneCity: true }), 1);
  });

  it('are two faults if only delays make them seem far', () => {
    assert.equal(faults([31, 106, 176, 210], { sharedWith: [b, c] }), 2);
  });
});

it("a group's times from before it has named its delay prove no distance", () => {
  const { known, uplink } = uplinkOf(null);
  known.roster.noteDistance(owner, 21);
  for (known.nowMs = 3000; known.nowMs < 20_000; known.nowMs += 3000)
    known.roster.noteResponse(owner, known.nowMs - 21, known.nowMs, { delayMs: 19 });
  assert.equal(uplink.isBeyond(owner), false);
});

describe('with sites', () => {
  const sitesOf = (other: string) => ({ sites: { ...NO_SITES, others: new Map([[groupName(other), []]]) } });

  it('another site is beyond the uplink however near it is, and a group of this site never is', () => {
    assert.equal(uplinkOf(2, sitesOf(owner)).uplink.isBeyond(owner), true);
    assert.equal(uplinkOf(100, sitesOf('tokyo')).uplink.isBeyond(owner), false);
  });

  it('reports name a group as a neighbour only once it has responded, because it may state another uplink', () => {
    const sharedWith = [2, null].map((ms) => uplinkOf(ms, sitesOf('tokyo')).uplink.own.sharedWith);
    assert.deepEqual(sharedWith, [[owner], undefined]);
  });
});

describe('the answers of a cachegroup', () => {
  const isFar = (uplink: Uplink): boolean | null => uplink.isFar(edge);

  it('prove the uplink if its handshakes are slow at three moments, but not in one busy moment', () => {
    assert.equal(isFar(uplinkOf(2).answer(THRICE, 30)), true);
    assert.equal(isFar(uplinkOf(2).answer([0, 10, 20, 30], 30)), false);
  });

  it('prove it through a proxy only if they take about as long as those of its distant owner', () => {
    assert.equal(isFar(uplinkOf(80).answer(THRICE, 1, 80)), true);
    assert.equal(isFar(uplinkOf(80).answer(THRICE, 1)), false);
  });

  it('prove it if its owner is near, but states another uplink', () => {
    assert.equal(isFar(uplinkOf(9, { uplink: 'one' }, 'two').answer(THRICE, 1)), true);
  });

  it('do not show that it is near only because stalls were taken out of their time', () => {
    const { known, uplink, answer } = uplinkOf(2);
    answer(THRICE, 30);
    known.nowMs = 9100;
    uplink.answered(edge, { response: 'some', durationMs: 0, endMs: 9000 });
    assert.equal(isFar(uplink), true);
  });

  it('are needed to know its distance, which firewalls may therefore hide', () => {
    assert.equal(isFar(uplinkOf(80).uplink), null);
  });
});

describe('failed polls that had a handshake', () => {
  /** Returns for each poll whether its host took part. They are a second apart. */
  const areFromHost = (uplink: Uplink, response: Response, handshakesMs: readonly number[]): boolean[] =>
    handshakesMs.map((handshakeMs, index) =>
      uplink.isFromHost(edge, {
        response,
        handshakeMs,
        durationMs: handshakeMs,
        endMs: 10_000 + 1000 * index,
      }),
    );

  it('are from a distant host once they repeat', () => {
    assert.deepEqual(areFromHost(uplinkOf(2).answer(THRICE, 30), 'none', [30, 30]), [false, true]);
  });

  it('are from a firewall if they come too soon, even if a busy moment delays the first', () => {
    assert.deepEqual(areFromHost(uplinkOf(2).answer(THRICE, 30), 'refused', [40, 1]), [false, false]);
  });

  it('are from a near host if it refuses, but may be from a proxy if it seems to accept', () => {
    assert.deepEqual(areFromHost(uplinkOf(2).answer(THRICE, 1), 'refused', [1, 1]), [true, true]);
    assert.deepEqual(areFromHost(uplinkOf(2).answer(THRICE, 1), 'none', [1, 1]), [false, false]);
  });

  it('are from a near host that seemed distant while this monitor started', () => {
    assert.deepEqual(areFromHost(uplinkOf(2).answer([0], 30), 'refused', [1, 1]), [true, true]);
  });
});
