import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { decodeMonitoring } from '../../common/snapshot/decode-monitoring.ts';
import { type Documents, pollSettingsHash } from '../../common/snapshot/guards/poll-changes.ts';
import type { TrialResult } from '../../common/snapshot/guards/poll-trials.ts';
import { monitoringDocument } from '../../common/traffic-ops/testing/fixtures.ts';
import { monitorsTrial, type Tester } from './monitors-trial.ts';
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
