import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import { isSameMonitor, MemberRow } from './roster-rows.ts';

describe("one monitor's poll does not replace that of another", () => {
  const monitor = { group: groupName('amer'), name: 'monitor-0', sharesPaths: true };

  it('with the same pod name in another group', () => {
    assert.equal(isSameMonitor(monitor, { ...monitor }), true);
    assert.equal(isSameMonitor(monitor, { ...monitor, group: groupName('apac') }), false);
  });

  it('that ran in legacy mode under the same name', () => {
    assert.equal(isSameMonitor(monitor, { ...monitor, sharesPaths: false }), false);
  });
});

describe('a member that is polled out of turn', () => {
  /** The keys are times. The peer interval is 3 s. */
  function isLiveAfter(polls: Readonly<Record<number, 'answered' | 'failed'>>): boolean {
    const row = new MemberRow(0);
    for (const [timeMs, outcome] of Object.entries(polls))
      row.polled(outcome, { startTimeoutMs: 0, peerIntervalMs: 3000 }, Number(timeMs));
    return row.isLive;
  }

  it('keeps its share if it answers right after a failure', () => {
    assert.equal(isLiveAfter({ 0: 'failed', 3000: 'failed', 3100: 'answered', 6000: 'failed' }), true);
  });

  it('loses its share after three failures, even if the first comes right after an answer', () => {
    assert.equal(isLiveAfter({ 0: 'answered', 100: 'failed', 3000: 'failed', 6000: 'failed' }), false);
  });
});
