import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { HEALTHY } from '../../health/cause.ts';
import type { PeerVerdict } from '../../peers/peer-answer.ts';
import type { FleetOptions, REPLIES, Request } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { SLOW_TICK_MS, TICK_MS } from './timing.ts';

const TIMEOUT_MS = 2000;

const settled = (options?: FleetOptions): ScriptedFleet => new ScriptedFleet(options).pass(3 * INTERVAL_MS);

/** Makes the caches whose names begin with `prefix` fail for these groups, or for all. */
function fail(fleet: ScriptedFleet, prefix: string, reply: keyof typeof REPLIES, groups = 'abc') {
  fleet.replyTo = ({ cache, group }) =>
    cache.startsWith(prefix) && groups.includes(group) ? reply : 'healthy';
  return fleet;
}

/** Lets time pass, and returns the number of second opinions of b-0 on a1-0 in that time. */
function opinionsIn(fleet: ScriptedFleet, ms: number): number {
  const count = fleet.requests.length;
  const isCounted = ({ monitor, kind, cache }: Request): boolean =>
    monitor === 'b-0' && kind === 'opinion' && cache === 'a1-0';
  return fleet.pass(ms).requests.slice(count).filter(isCounted).length;
}

/** A deputy polls at the first slow tick after each interval. */
function assertKeepsPolling(fleet: ScriptedFleet): void {
  for (const poll of [1, 2, 3]) {
    let waitedMs = 0;
    while (opinionsIn(fleet, TICK_MS) === 0) {
      waitedMs += TICK_MS;
      assert.ok(waitedMs <= INTERVAL_MS + SLOW_TICK_MS, `poll ${poll} is late`);
    }
  }
}

/** Replaces a group by a Go monitor that has these caches up. */
function replaceByGoMonitor(fleet: ScriptedFleet, group: string, caches: readonly string[]): ScriptedFleet {
  fleet.kill(`${group}-0`);
  const answer = (): void => {
    const verdict: PeerVerdict = {
      isAvailable: true,
      ipv4Available: true,
      ipv6Available: false,
      cause: HEALTHY,
      lastPollMs: fleet.nowMs,
    };
    const verdicts = new Map(caches.map((name) => [cacheName(name), verdict]));
    for (const { older } of fleet.monitors) older.receive(groupName(group), '', verdicts, fleet.nowMs);
    fleet.after(INTERVAL_MS, answer);
  };
  answer();
  return fleet.pass(6 * INTERVAL_MS);
}

function pause(fleet: ScriptedFleet, name: string, ms: number): ScriptedFleet {
  const { does } = fleet.monitor(name);
  Object.assign(does, { tick: false, poll: false, ask: false, answer: false });
  fleet.pass(ms);
  Object.assign(does, { tick: true, poll: true, ask: true, answer: true });
  return fleet;
}

describe('deputies poll a cache', () => {
  it("before the owner's poll has timed out", () => {
    assert.ok(opinionsIn(fail(settled(), 'a1-0', 'silent', 'a'), TIMEOUT_MS) > 0);
  });

  it('in every interval while its owner fails, and no longer once a stand-in has answers', () => {
    const fleet = fail(settled(), 'a1', 'erroring', 'a');
    assertKeepsPolling(fleet);
    fleet.monitor('c-0').pollOnly('a1', 'c1');
    assert.equal(opinionsIn(fleet.pass(4 * INTERVAL_MS), 2 * INTERVAL_MS), 0);
  });

  it('if its owner fails, although a Go monitor of another group has it up', () => {
    assertKeepsPolling(
      fail(replaceByGoMonitor(settled(), 'c', ['a1-0', 'c1-0', 'c1-1']), 'a1-0', 'erroring', 'a'),
    );
  });

  it('if its owner has never started, and go on when they become short of CPU', () => {
    const fleet = new ScriptedFleet();
    fleet.kill('a-0');
    assert.equal(opinionsIn(fleet, 2 * INTERVAL_MS + 2 * SLOW_TICK_MS), 1);
    fleet.monitor('b-0').stalls.stretch = 2;
    assertKeepsPolling(fleet);
  });

  it('if all other groups are dead, and go on right after a pause of their own', () => {
    const fleet = settled();
    fleet.kill('a-0');
    fleet.kill('c-0');
    assertKeepsPolling(pause(fleet.pass(4 * INTERVAL_MS), 'b-0', INTERVAL_MS));
  });
});

describe('deputies do not poll a cache', () => {
  it('that a Go owner has up', () => {
    const fleet = replaceByGoMonitor(settled(), 'a', ['a1-0', 'a1-1', 'a1-2']);
    assert.equal(opinionsIn(fleet, 2 * INTERVAL_MS), 0);
  });

  it('whose polls have expired during their own pause', () => {
    const fleet = pause(settled(), 'b-0', 6 * INTERVAL_MS + 500);
    assert.equal(opinionsIn(fleet, 2 * INTERVAL_MS), 0);
  });

  it('of a dead owner with group_failover_ms 0', () => {
    const fleet = settled({ settings: { groupFailoverMs: 0 } });
    fleet.kill('a-0');
    assert.equal(opinionsIn(fleet, 8 * INTERVAL_MS), 0);
  });

  for (const [title, reply, options] of [
    ['that is overloaded', 'overloaded', {}],
    ['that is ADMIN_DOWN and switched off', 'silent', { servers: { 'a1-0': { status: 'ADMIN_DOWN' } } }],
  ] as const) {
    it(`${title}, and no monitor asks for early reports`, () => {
      const fleet = fail(settled(options), 'a1-0', reply);
      const sinceMs = fleet.nowMs;
      assert.equal(opinionsIn(fleet, 2 * INTERVAL_MS), 0);
      assert.deepEqual(fleet.monitor('b-0').effects('ask', sinceMs), []);
    });
  }
});

describe('with second opinions off, deputies', () => {
  /** The owner reaches neither its caches nor the other groups, which still poll it. */
  function blindOwner(groupFailoverMs: number): ScriptedFleet {
    const fleet = settled({ settings: { secondOpinionMs: 0, groupFailoverMs } });
    fleet.canConnect = (from) => from.name !== 'a-0';
    return fail(fleet, '', 'silent', 'a');
  }

  it('do not poll a dead cache', () => {
    const fleet = fail(settled({ settings: { secondOpinionMs: 0 } }), 'a1-0', 'silent');
    assert.equal(opinionsIn(fleet, 3 * INTERVAL_MS), 0);
  });

  it('give the owner time to confirm a failure, and poll in every interval if it cannot', () => {
    const fleet = blindOwner(30_000);
    assert.equal(opinionsIn(fleet, 1.5 * TIMEOUT_MS), 0);
    assertKeepsPolling(fleet);
  });

  it('do not even poll then with group_failover_ms 0', () => {
    assert.equal(opinionsIn(blindOwner(0), 4 * INTERVAL_MS), 0);
  });
});

it('a dead cache goes down without a wait for a Go monitor, which gives no second opinions', () => {
  const fleet = replaceByGoMonitor(settled({ settings: { secondOpinionMs: 10_000 } }), 'c', ['c1-0', 'c1-1']);
  assert.deepEqual(fail(fleet, 'a1-0', 'erroring').pass(INTERVAL_MS).monitor('a-0').down, ['a1-0']);
});
