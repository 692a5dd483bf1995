import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { monitorNow, Reader, setMonitorClock } from './page/monitor-api.ts';

describe('a reader that is refreshed while a request runs', () => {
  for (const [what, isStopped, requests] of [
    ['reads once more', false, 2],
    ['does not read again if it is stopped meanwhile', true, 1],
  ] as const) {
    it(what, async (t) => {
      Object.assign(globalThis, { document: Object.assign(new EventTarget(), { hidden: false }) });
      t.after(() => Reflect.deleteProperty(globalThis, 'document'));
      const answer = { status: 200, headers: new Map(), json: async () => ({}) };
      const fetch = t.mock.method(globalThis, 'fetch', async () => answer);
      const reader = new Reader({ route: 'api/cache', everyMs: 60_000, show: () => {} });
      t.after(() => reader.stop());
      reader.start();
      reader.refresh();
      if (isStopped) reader.stop();
      await nextIteration();
      assert.equal(fetch.mock.callCount(), requests);
    });
  }
});

it('durations use the clock of the monitor, even if the browser clock is wrong', () => {
  const hourAheadMs = Date.now() + 3_600_000;
  setMonitorClock(hourAheadMs);
  assert.ok(Math.abs(monitorNow() - hourAheadMs) < 5000);
});
