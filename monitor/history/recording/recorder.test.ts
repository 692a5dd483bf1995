import assert from 'node:assert/strict';
import { it } from 'node:test';
import { recordingLog } from '../../../common/kube/testing/harness.ts';
import { recordError, recordGood } from '../../testing/configs.ts';
import { EDGE, monitor, START_MS } from '../testing/monitor.ts';
import { HistoryRecorder, type RecorderSource, TICK_MS } from './recorder.ts';

const HOUR_MS = 3_600_000;

for (const jumpMs of [-2 * HOUR_MS, 30 * 24 * HOUR_MS]) {
  it(`a clock that jumps by ${jumpMs / HOUR_MS} hours is logged once, and the jump does not count as watched time`, () => {
    const { history, combined, states, apply } = monitor();
    apply([]);
    const served = {
      ...{
        cdnHistory: history,
        combined,
        states: states.tracked,
        network: { refusal: null, isUnknown: () => false },
      },
      ...{ refusalReason: () => null, gateClosedReason: () => null },
      fullCachegroups: () => new Map(),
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

it('with rare polls, the history has all its points and all the uptime, from a few counts', () => {
  const { history, combined, states } = monitor();
  recordGood(states, EDGE, START_MS);
  let counts = 0;
  const served = {
    ...{
      cdnHistory: history,
      combined,
      states: states.tracked,
      network: { refusal: null, isUnknown: () => false },
    },
    ...{ refusalReason: () => null, gateClosedReason: () => null, fullCachegroups: () => new Map() },
    ...{ healthIntervalMs: () => 300_000, valuesIntervalMs: () => 0 },
    usage: () => ({ kbps: ++counts }),
    valuesOf: () => ({ kbps: 1, loadAverage: 1 }),
  } as unknown as RecorderSource;
  const recorder = new HistoryRecorder(served, recordingLog());
  for (let ms = 0; ms <= 600_000; ms += TICK_MS) {
    if (ms === 100_000) recordError(states, EDGE, START_MS + ms, 'refused');
    if (ms === 102_000) recordGood(states, EDGE, START_MS + ms);
    recorder.record(START_MS + ms, ms);
  }
  const { points } = history.trends;
  const usual = points[0]?.down ?? 0;
  assert.deepEqual([points.length, points.filter(({ down }) => down > usual).length, counts], [40, 1, 5]);
  const { watchedMs, downMs } = history.ofCache(EDGE, START_MS + 600_000).availability.day;
  assert.deepEqual([watchedMs, downMs], [600_000, 2000]);
});
