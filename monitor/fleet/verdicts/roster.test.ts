import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName, monitorName } from '../../../common/ids.ts';
import { USUAL_PACE } from './pace.ts';
import { NO_SITES } from './places.ts';
import { Roster } from './roster.ts';
import type { MemberOutcome } from './roster-rows.ts';
import { NO_CONFIG } from './verdicts-config.ts';

const [emea1, apac0] = [monitorName('emea-1'), monitorName('apac-0')];
const [amer, apac, tokyo] = [groupName('amer'), groupName('apac'), groupName('tokyo')];
const FAILOVER_MS = 60_000;

/** The roster of emea-0 at the time 0, with the groups amer and apac and the site tokyo. */
function rosterOf() {
  const present = { config: NO_CONFIG, pace: USUAL_PACE, nowMs: 0, wallMs: 0, delayMs: 0 };
  const roster = new Roster(present);
  const plan = (members = [emea1], groups = [amer, apac, tokyo]): void => {
    present.config = {
      ...{ ...NO_CONFIG, group: groupName('emea'), members, startTimeoutMs: 1000, peerIntervalMs: 100 },
      groups: new Map(groups.map((one) => [one, { members: [monitorName(`${one}-0`)], cachegroups: [] }])),
      sites: { ...NO_SITES, others: new Map([[tokyo, []]]) },
    };
    roster.configure('emea-0');
  };
  const poll = (outcome: MemberOutcome, timeMs: number): boolean => {
    present.nowMs = present.wallMs = timeMs;
    return roster.notePoll(emea1, outcome);
  };
  /** Ticks every second. Returns the groups that have failed over by then. */
  const pass = (seconds: number, isCutOff = false): string[] => {
    for (let left = seconds; left > 0; left--) {
      present.nowMs += 1000;
      roster.tick(isCutOff);
    }
    return [amer, apac].filter((one) => roster.hasFailedOver(one, FAILOVER_MS));
  };
  const hear = (group = apac): void => {
    const monitor = roster.register({ group, name: `${group}-0`, sharesPaths: true });
    roster.hear(monitor, { ...monitor, heardMs: present.nowMs });
  };
  plan();
  roster.tick(false);
  return { roster, present, plan, poll, pass, hear };
}

describe('a member of the group', () => {
  const OUTCOMES: Readonly<Record<string, MemberOutcome>> = { '+': 'answered', '-': 'failed', s: 'starting' };
  const pollAll = ({ poll }: ReturnType<typeof rosterOf>, polls: string): boolean[] =>
    [...polls].map((sign, index) => poll(OUTCOMES[sign] ?? assert.fail(), index * 100));

  it('counts as alive before it was asked', () => {
    assert.equal(rosterOf().roster.member(emea1).isLive, true);
  });

  // The polls are 100 ms apart: `+` answered, `s` starting, `-` failed. After each, it is live or dead.
  const histories: readonly (readonly [what: string, polls: string, standing: string])[] = [
    ['dies with the third failure in a row', '---', 'LLD'],
    ['survives lost polls in between', '--+--+--', 'LLLLLLLL'],
    ['is back with the second answer in a row', '---+-++', 'LLDDDDL'],
    ['may take its time to start', 'sssss+', 'LLLLLL'],
    ['that does not get ready in time is dead', 'sssssssssssss', 'LLLLLLLLLLLLD'],
    ['that restarts after it was known is dead after three polls', '+sss', 'LLLD'],
    ['that comes and goes stays dead', '---+-+-+', 'LLDDDDDD'],
  ];
  for (const [what, polls, standing] of histories) {
    it(what, () => {
      const { roster, poll } = rosterOf();
      const after = [...polls].map((sign, index) => {
        poll(OUTCOMES[sign] ?? assert.fail(), index * 100);
        return roster.member(emea1).isLive ? 'L' : 'D';
      });
      assert.equal(after.join(''), standing);
    });
  }

  it('survives a restart, however often it is asked meanwhile', () => {
    const { roster, poll } = rosterOf();
    poll('answered', 0);
    for (const timeMs of [1000, 1010, 1020, 1049]) poll('failed', timeMs);
    assert.equal(roster.member(emea1).isLive, true);
  });

  it('moves the shares only with the poll with which it dies or comes back', () => {
    assert.deepEqual(pollAll(rosterOf(), '---++'), [false, false, true, false, true]);
  });

  it('keeps its state when others join, and is forgotten when it leaves', () => {
    const made = rosterOf();
    pollAll(made, '---');
    made.plan([emea1, monitorName('emea-2')]);
    assert.equal(made.roster.member(emea1).isLive, false);
    made.plan([]);
    made.plan([emea1]);
    assert.equal(made.roster.member(emea1).isLive, true);
  });

  it('was last seen with its last answer', () => {
    const made = rosterOf();
    assert.equal(made.roster.member(emea1).seenWallMs, null);
    pollAll(made, '-+-');
    assert.equal(made.roster.member(emea1).seenWallMs, 100);
  });
});

describe('a group without news', () => {
  it('fails over after a while, until it is heard again', () => {
    const { pass, hear } = rosterOf();
    pass(30);
    hear(amer);
    assert.deepEqual([pass(29), pass(1)], [[], [apac]]);
    hear(apac);
    assert.deepEqual(pass(1), []);
  });

  it('never fails over if that is switched off', () => {
    const { roster, pass } = rosterOf();
    pass(1000);
    assert.equal(roster.hasFailedOver(apac, 0), false);
  });

  it('is forgotten with the plan that named it, so a new group of that name starts afresh', () => {
    const { roster, pass, plan } = rosterOf();
    roster.noteResult(apac0, false);
    assert.deepEqual([pass(60), roster.unreached(0)], [[amer, apac], [apac]]);
    plan([], [amer]);
    plan([], [amer, apac]);
    assert.deepEqual([pass(1), roster.unreached(0)], [[amer], []]);
  });

  it('is not blamed for the time in which this monitor was stopped', () => {
    const { present, pass } = rosterOf();
    pass(10);
    present.nowMs += 90_000;
    assert.deepEqual([pass(50), pass(1)], [[], [amer, apac]]);
  });

  it('is not blamed for the time in which this monitor was cut off', () => {
    const { pass } = rosterOf();
    assert.deepEqual([pass(10), pass(90, true), pass(49), pass(1)], [[], [], [], [amer, apac]]);
  });

  it('fails over at once if it is a site that this monitor has never heard, but not after its first news', () => {
    const { roster, hear } = rosterOf();
    assert.equal(roster.hasFailedOver(tokyo, FAILOVER_MS), true);
    hear(tokyo);
    assert.equal(roster.hasFailedOver(tokyo, FAILOVER_MS), false);
  });
});
