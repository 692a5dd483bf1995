import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { monitorName } from '../../../common/ids.ts';
import { MemberLiveness, type MemberPollOutcome } from './member-liveness.ts';

const emea1 = monitorName('emea-1');
const emea2 = monitorName('emea-2');

const patience = { startTimeoutMs: 1000, peerIntervalMs: 100 };

function twoMembers(): MemberLiveness {
  const liveness = new MemberLiveness();
  liveness.track([emea2, emea1], patience, 0);
  return liveness;
}

const signs = { '+': 'answered', '-': 'failed', s: 'starting' } as const;
const signOf = (poll: string): MemberPollOutcome => signs[poll as keyof typeof signs];

/** Polls of emea-1, 100 ms apart: `+` answered, `s` starting, `-` failed; whether it is live after each. */
function after(liveness: MemberLiveness, polls: string): string {
  return [...polls]
    .map((poll, index) => {
      liveness.polled(emea1, signOf(poll), index * 100);
      return liveness.isLive(emea1) ? 'L' : 'D';
    })
    .join('');
}

describe('a member of the group', () => {
  it('counts as alive before it was asked', () => {
    assert.deepEqual(twoMembers().live, [emea1, emea2]);
  });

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
      assert.equal(after(twoMembers(), polls), standing);
    });
  }

  it('survives a restart, however often it is asked meanwhile', () => {
    const liveness = twoMembers();
    liveness.polled(emea1, 'answered', 0);
    for (const timeMs of [1000, 1010, 1020, 1049]) liveness.polled(emea1, 'failed', timeMs);
    assert.equal(liveness.isLive(emea1), true);
  });

  it('reports a change only for the poll with which it dies or comes back', () => {
    const liveness = twoMembers();
    const changes = [...'---++'].map((poll, index) => liveness.polled(emea1, signOf(poll), index * 100));
    assert.deepEqual(changes, [false, false, true, false, true]);
  });

  it('keeps its state when others join, and is forgotten when it leaves', () => {
    const liveness = twoMembers();
    after(liveness, '---');
    liveness.track([emea1, emea2, monitorName('emea-3')], patience, 0);
    assert.equal(liveness.isLive(emea1), false);
    liveness.track([emea2], patience, 0);
    liveness.track([emea1, emea2], patience, 0);
    assert.equal(liveness.isLive(emea1), true);
  });

  it('was last seen with its last answer', () => {
    const liveness = twoMembers();
    assert.equal(liveness.lastSeenMs(emea1), null);
    after(liveness, '-+-');
    assert.equal(liveness.lastSeenMs(emea1), 100);
  });
});
