import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type GroupName, groupName, monitorName } from '../../../common/ids.ts';
import { Pace } from './pace.ts';
import { NO_SITES } from './places.ts';
import { Roster } from './roster.ts';
import type { MonitorNews, Observer } from './roster-rows.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';
import { FORGET_MS, TICK_MS } from './timing.ts';
import { NO_CONFIG } from './verdicts-config.ts';

const [emea, amer, apac, tokyo] = [
  groupName('emea'),
  groupName('amer'),
  groupName('apac'),
  groupName('tokyo'),
];

/**
 * The roster of emea-0, with the groups amer and apac and the site tokyo. The peer interval is 3 s, so a group is
 * silent after 6.5 s without news, and a single monitor after 10.4 s.
 */
function rosterOf(members = ['emea-0', 'emea-1']) {
  const config = {
    ...{ ...NO_CONFIG, group: emea, members: members.map(monitorName), peerIntervalMs: 3000 },
    groups: new Map(
      [amer, apac, tokyo].map((one) => [one, { members: [monitorName(`${one}-0`)], cachegroups: [] }]),
    ),
    sites: { ...NO_SITES, others: new Map([[tokyo, []]]) },
  };
  const present = { config, pace: new Pace(config), nowMs: 0, wallMs: 0, delayMs: 0 };
  const roster = new Roster(present);
  roster.configure('emea-0');
  /** Returns the monitors that fall silent in this time. */
  const pass = (ms: number): string[] =>
    Array.from({ length: ms / TICK_MS }).flatMap(() => {
      present.wallMs = present.nowMs += TICK_MS;
      return roster.tick(false).map(({ name }) => name);
    });
  const hear = (name: string, news: Partial<MonitorNews> = {}): Observer => {
    const monitor = roster.register({ group: groupName(name.slice(0, -2)), name, sharesPaths: true });
    roster.hear(monitor, { ...monitor, heardMs: present.nowMs, ...news });
    return monitor;
  };
  const respond = (group: GroupName) => roster.noteResponse(group, present.nowMs - 50, present.nowMs);
  return { roster, present, pass, hear, respond };
}

describe('a monitor without news', () => {
  it('is silent after two missed reports if its whole group is', () => {
    const { pass, hear } = rosterOf();
    hear('amer-0');
    assert.deepEqual([pass(6000), pass(1000)], [[], ['amer-0']]);
  });

  it('gets a third report if another member is heard, because its news may take one more hop', () => {
    const { pass, hear } = rosterOf();
    hear('amer-0');
    pass(5000);
    hear('amer-1');
    assert.deepEqual([pass(5000), pass(1000)], [[], ['amer-0']]);
  });

  it('is not blamed for the reports that this monitor has missed while it was paused', () => {
    const { present, pass, hear } = rosterOf();
    pass(10_000);
    hear('amer-0');
    present.nowMs += 20_000;
    assert.deepEqual([pass(6000), pass(1000)], [[], ['amer-0']]);
  });

  it('gets two reports too if its group is not in the plan here yet', () => {
    const { pass, hear } = rosterOf();
    pass(10_000);
    hear('new-0');
    assert.deepEqual([pass(6000), pass(1000)], [[], ['new-0']]);
  });

  it('is forgotten after ten minutes, or when its group leaves the plan', () => {
    const { roster, present, hear } = rosterOf();
    const forgotten = (): string[] => roster.configure('emea-0').map(({ name }) => name);
    for (const name of ['amer-0', 'apac-0']) hear(name);
    present.config.groups.delete(apac);
    assert.deepEqual(forgotten(), ['apac-0']);
    present.nowMs += FORGET_MS + 1;
    assert.deepEqual(forgotten(), ['amer-0']);
  });
});

describe('the news of a monitor', () => {
  it('is not undone by older news that a relay passes on', () => {
    const { pass, hear } = rosterOf();
    pass(10_000);
    hear('amer-0');
    assert.equal(hear('amer-0', { heardMs: 1000, isStarting: true }).isStarting, false);
    assert.deepEqual(pass(6000), []);
  });

  it('vouches for the network only from its first arrival on, or from the end of its last silence', () => {
    const { pass, hear } = rosterOf();
    const returnedMs = [1000, 3000, 20_000].map((ms) => {
      pass(ms);
      return hear('amer-0').returnedMs;
    });
    assert.deepEqual(returnedMs, [1000, 1000, 24_000]);
  });
});

describe('another group', () => {
  it('is relayed by this monitor only while it responds', () => {
    const { roster, pass, respond } = rosterOf();
    assert.equal(roster.reaches(amer), false);
    respond(amer);
    assert.equal(roster.reaches(amer), true);
    roster.noteResult(monitorName('amer-0'), false);
    assert.equal(roster.reaches(amer), false);
    pass(1000);
    roster.noteResult(monitorName('amer-0'), true);
    assert.equal(roster.reaches(amer), true);
    assert.equal(roster.member(monitorName('amer-0')).seenWallMs, 1000);
  });

  it('needs a relay once its response is late, unless this monitor is short of CPU', () => {
    const { roster, present } = rosterOf();
    roster.noteRequest(amer);
    assert.deepEqual([roster.unreached(100), roster.unreached(1000)], [[], [amer]]);
    present.pace = new Pace(present.config, 2);
    assert.deepEqual(roster.unreached(1000), []);
  });

  it('has no distance until it responds', () => {
    const { roster, respond } = rosterOf();
    respond(amer);
    assert.deepEqual([roster.distanceTo(amer), roster.distanceTo(apac)], [50, null]);
  });

  for (const [who, members, group, isDeaf] of [
    ['this monitor', ['emea-0'], amer, true],
    ['another member', ['emea-0', 'emea-1'], amer, false],
    ['another group of this site', ['emea-0'], tokyo, false],
  ] as const) {
    it(`${isDeaf ? 'has' : 'has not yet'} stopped asking after two intervals if its requests may go to ${who}`, () => {
      const { roster, present, pass } = rosterOf([...members]);
      roster.noteAsked(group, 0);
      pass(7000);
      assert.equal(roster.isDeaf(group, present.pace), isDeaf);
    });
  }
});

describe('another member of this group', () => {
  it('gets its news relayed if it does not respond', () => {
    const { roster } = rosterOf();
    roster.noteResult(monitorName('emea-1'), false);
    assert.deepEqual(roster.unreached(0), [emea]);
  });

  it('does not count as a group that responds', () => {
    const { roster, respond } = rosterOf();
    assert.deepEqual([respond(emea), roster.hearsNoGroup], [null, true]);
  });
});

it('reports pass on the requests of sites, and to members also those of groups that do not respond', () => {
  const { roster, pass, respond } = rosterOf();
  assert.deepEqual(roster.requestAges(true), []);
  for (const group of [amer, apac, tokyo]) roster.noteAsked(group, 0);
  pass(1000);
  respond(amer);
  assert.deepEqual(Object.fromEntries(roster.requestAges(false)), { tokyo: 1000 });
  assert.deepEqual(Object.fromEntries(roster.requestAges(true)), { apac: 1000, tokyo: 1000 });
});

it('a group that is slow to start has its caches left alone by the others', () => {
  const fleet = new ScriptedFleet();
  fleet.monitor('a-0').does.poll = false;
  const opinions = fleet.pass(15_000).requests.filter(({ kind }) => kind === 'opinion');
  assert.deepEqual(opinions, []);
});

it('the only group waits for the second opinion of a member, although it knows no round trip to a group', () => {
  const fleet = new ScriptedFleet({ groups: { a: { members: 2, cachegroups: { a1: 2 } } } });
  for (const [index, monitor] of fleet.monitors.entries()) monitor.pollOnly(`a1-${index}`);
  fleet.pass(15_000).replyTo = ({ monitor, cache }) =>
    monitor === 'a-0' && cache === 'a1-0' ? 'erroring' : 'healthy';
  assert.equal(
    fleet.until(() => fleet.monitor('a-0').down.length > 0, 9000),
    Infinity,
  );
});
