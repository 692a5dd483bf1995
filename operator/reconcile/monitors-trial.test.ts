import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { decodeMonitoring } from '../../common/snapshot/decode-monitoring.ts';
import { type Documents, pollSettingsHash } from '../../common/snapshot/guards/poll-changes.ts';
import type { TrialResult } from '../../common/snapshot/guards/poll-trials.ts';
import { monitoringDocument } from '../../common/traffic-ops/testing/fixtures.ts';
import { monitorsCount, monitorsTrial, type Tester } from './monitors-trial.ts';
import { reportWith, WITHOUT_REACH } from './testing/lease-reports.ts';

const fresh = { monitoring: decodeMonitoring(monitoringDocument()), crConfig: {} } as Documents;
const hash = pollSettingsHash(fresh);
const failure = { lost: 9, reason: 'the new snapshot changes health.polling.url' };

const live = (...changes: Parameters<typeof reportWith>): Tester => ({
  report: reportWith(...changes),
  isLive: true,
});
const passed = live({ triedSettings: { hash, failure: null } });
const failed = live({ triedSettings: { hash, failure } });
const behind = live({ triedSettings: { hash: 'earlier', failure } });
const cutOff = live({ trafficOpsProblem: 'timeout' });

describe("the operator's trial of a snapshot", () => {
  const cases: [what: string, testers: Tester[], expected: TrialResult][] = [
    ['passes if all monitors have passed it', [passed, passed], 'passed'],
    ['fails if any holds it back', [passed, failed], failure],
    ['waits for a monitor that has not tried it yet', [passed, behind], 'pending'],
    [
      'does not wait for one without Traffic Ops, or a dead one',
      [passed, cutOff, { ...failed, isLive: false }],
      'passed',
    ],
    ['waits if no monitor has Traffic Ops', [cutOff], 'pending'],
    ['keeps failing while all monitors restart', [{ ...failed, isLive: false }], failure],
    ['passes if no monitor can try it', [{ report: WITHOUT_REACH, isLive: true }], 'passed'],
  ];
  for (const [what, testers, expected] of cases)
    it(what, async () => {
      const changes = { inForce: fresh, fresh, caches: new Map(), polled: 0 };
      assert.deepEqual(await monitorsTrial(() => testers)(changes, AbortSignal.abort()), expected);
    });
});

it('the operator leaves a removal to the monitors if it may drop most of the caches that answer', () => {
  const named = (count: number) => Array.from({ length: count }, (_, index) => cacheName(`edge-${index}`));
  const removal = { missing: named(3), kept: named(6) };
  const { caches } = passed.report.reach ?? assert.fail();
  const countWith = (...answering: number[]) =>
    monitorsCount(() => answering.map((one) => live({ caches: { ...caches, answering: one } })))(removal);
  assert.equal(countWith(5, 5), null);
  for (const counts of [countWith(0, 6), countWith()]) assert.deepEqual(counts, { missing: 3, kept: 6 });
});
