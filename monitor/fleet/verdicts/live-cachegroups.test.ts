import assert from 'node:assert/strict';
import { it } from 'node:test';
import { liveCachegroups } from './live-cachegroups.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';

it("another group's healthy polls show that its cachegroup answers, although calm paths are rarely reported", () => {
  const fleet = ScriptedFleet.settled();
  const { reports, verdicts } = fleet.monitor('a-0');
  const request = reports.request.bind(reports);
  reports.request = (group, wanted) => request(group, { ...wanted, wantsPaths: false });
  // One interval is for the poll, and one for its report.
  const sinceMs = fleet.pass(12_000).nowMs - 2 * INTERVAL_MS;
  const answering = liveCachegroups(verdicts.known).filter(({ answeredMs }) => answeredMs >= sinceMs);
  assert.deepEqual(answering.map(({ name }) => name).sort(), ['a1', 'b1', 'c1']);
});
