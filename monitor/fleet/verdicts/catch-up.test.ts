import assert from 'node:assert/strict';
import { it } from 'node:test';
import { monitorName } from '../../../common/ids.ts';
import { CatchUp } from './catch-up.ts';
import { ObservedCaches } from './observed-caches.ts';
import { Records } from './records.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

it('a monitor that was cut off never serves a cache that has died meanwhile', () => {
  const fleet = ScriptedFleet.settled();
  const monitor = fleet.monitor('a-0');
  fleet.canConnect = (from, to) => from !== monitor && to !== monitor;
  fleet.replyTo = ({ group, cache }) => (group === 'a' || cache === 'b1-0' ? 'silent' : 'healthy');
  fleet.pass(20_000);
  fleet.canConnect = () => true;
  fleet.replyTo = ({ cache }) => (cache === 'b1-0' ? 'silent' : 'healthy');
  assert.ok(fleet.until(() => monitor.refusal === null) < 15_000);
  assert.deepEqual(monitor.down, ['b1-0']);
});

it('catching up lasts until the last states have had their second opinions, and later waits do not resume it', () => {
  /** The test says whether a cache that has been in doubt since the outage is waiting for second opinions. */
  class Caches extends ObservedCaches {
    isWaiting = true;
    override awaitsOpinions(): boolean {
      return this.isWaiting;
    }
  }
  const caches = new Caches();
  const known = Object.assign(new Records(monitorName('a-0')), { caches });
  const catchUp = new CatchUp();
  catchUp.restart(known);
  const running = [true, false, true].map((isWaiting) => {
    known.nowMs += 10_000;
    caches.isWaiting = isWaiting;
    catchUp.review(known);
    return catchUp.isRunning(caches, known.nowMs);
  });
  assert.deepEqual(running, [true, false, false]);
});
