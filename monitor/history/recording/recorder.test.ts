import assert from 'node:assert/strict';
import { it } from 'node:test';
import { recordingLog } from '../../../common/kube/testing/harness.ts';
import { monitor, START_MS } from '../testing/monitor.ts';
import { HistoryRecorder, type RecorderSource, TICK_MS } from './recorder.ts';

const HOUR_MS = 3_600_000;

for (const jumpMs of [-2 * HOUR_MS, 30 * 24 * HOUR_MS]) {
  it(`a clock that jumps by ${jumpMs / HOUR_MS} hours is logged once, and the jump does not count as watched time`, () => {
    const { history, combined, states, apply } = monitor();
    apply([]);
    const served = {
      ...{ cdnHistory: history, combined, states, groups: null },
      ...{ peering: { quorumProblem: () => null }, gateClosedReason: () => null },
      usage: () => ({}),
      healthIntervalMs: () => HOUR_MS,
      valuesIntervalMs: () => 0,
    } as unknown as RecorderSource;
    const log = recordingLog();
    const recorder = new HistoryRecorder(served, log);
    for (let ms = 0; ms <= 20_000; ms += TICK_MS)
      recorder.record(START_MS + ms + (ms > 10_000 ? jumpMs : 0), ms);
    assert.equal(log.lines.length, 1);
    assert.match(String(log.lines), /the clock jumped from 2026-01-05 00:00:10 UTC to .*keeps all entries/);
    assert.deepEqual(
      new Set(history.watched.periods.map((period) => period.map((ms) => ms - START_MS).join(' to '))),
      new Set(['0 to 10000', `${jumpMs + 12_000} to ${jumpMs + 20_000}`]),
    );
  });
}
