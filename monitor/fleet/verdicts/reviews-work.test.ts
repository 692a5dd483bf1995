import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { FleetOptions } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { newsMs, SLOW_TICK_MS } from './timing.ts';

const CACHES = 12;
const groups = {
  a: { members: 1, cachegroups: { a1: CACHES } },
  b: { members: 1, cachegroups: { b1: 1 } },
  c: { members: 1, cachegroups: { c1: 1 } },
};
const NEWS_MS = newsMs({ peerIntervalMs: INTERVAL_MS });

const settled = (options?: FleetOptions) => ScriptedFleet.settled({ groups, ...options });

/** Lets time pass. Returns how many verdicts b-0 has published on the caches whose names begin like this. */
function publishedIn(fleet: ScriptedFleet, ms: number, prefix = 'a1'): number {
  const sinceMs = fleet.nowMs + 1;
  const effects = fleet.pass(ms).monitor('b-0').effects('publish', sinceMs);
  return effects.flatMap(({ verdicts }) => [...verdicts.keys()]).filter((one) => one.startsWith(prefix))
    .length;
}

/** Lets time pass. Returns how often a-0 has gone through the caches that are awake. */
function walksIn(fleet: ScriptedFleet, ms: number): number {
  const { awake } = fleet.monitor('a-0').verdicts.known.caches;
  let walks = 0;
  awake[Symbol.iterator] = () => {
    walks++;
    return awake.values();
  };
  fleet.pass(ms);
  return walks;
}

describe('a healthy CDN', () => {
  it("costs no verdict for another group's caches", () => {
    assert.equal(publishedIn(settled().pass(NEWS_MS), 3 * INTERVAL_MS), 0);
  });

  it('is not searched for expired results', () => {
    assert.equal(walksIn(settled().pass(2 * NEWS_MS), 4 * INTERVAL_MS), 0);
  });

  it('needs no second opinions, even when nothing has changed for a long time', () => {
    const { requests } = settled().pass(2 * NEWS_MS);
    assert.equal(requests.filter(({ kind }) => kind === 'opinion').length, 0);
  });

  it('needs none over IPv6 if the owner polls only IPv4', () => {
    const monitors = { 'a-0': { settings: { cachePollingProtocol: 'ipv4only' } } } as const;
    const { requests } = settled({ families: ['ipv4', 'ipv6'], monitors });
    assert.equal(requests.filter(({ kind }) => kind === 'opinion').length, 0);
  });
});

describe('an outage', () => {
  it('leaves no work behind for ticks, reports and takeovers', () => {
    const fleet = settled();
    fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'overloaded' : 'healthy');
    fleet.pass(2 * INTERVAL_MS).replyTo = () => 'healthy';
    const { doubts, awake } = fleet.pass(NEWS_MS + 3 * INTERVAL_MS).monitor('b-0').verdicts.known.caches;
    assert.deepEqual([doubts.size, awake.size], [0, 0]);
  });

  it('whose results expire one by one is searched for them only at slow ticks', () => {
    const fleet = settled({ groups: { ...groups, a: { members: 1, cachegroups: { a1: 30 } } } });
    const { does, verdicts } = fleet.monitor('a-0');
    does.poll = false;
    fleet.until(() => verdicts.known.caches.doubts.size > 0);
    assert.ok(walksIn(fleet, 4 * SLOW_TICK_MS) <= 4);
  });

  it('causes no review of a waiting cache without news', () => {
    const fleet = settled();
    fleet.replyTo = ({ cache }) => (cache === 'a1-0' ? 'silent' : 'healthy');
    const { does, verdicts } = fleet.monitor('b-0');
    fleet.until(() => verdicts.known.caches.doubts.size > 0);
    does.ask = false;
    assert.equal(publishedIn(fleet.pass(200), 500, 'a1-0'), 0);
  });

  it('causes no review of a dead cache when a path to its cachegroup changes', () => {
    const fleet = settled();
    fleet.replyTo = ({ cache }) => (cache === 'a1-0' ? 'erroring' : 'healthy');
    const { verdicts } = fleet.pass(8000).monitor('b-0');
    const { roster, paths, caches } = verdicts.known;
    const [address] = caches.doubts;
    const far = roster.observers.find(({ name }) => name === 'c-0');
    const { length } = fleet.monitor('b-0').effects('publish');
    paths.mergePath(far ?? assert.fail(), address?.path ?? assert.fail(), { failingMs: fleet.nowMs });
    verdicts.run({ kind: 'tick', newsDelayMs: 0 });
    assert.deepEqual(fleet.monitor('b-0').effects('publish').slice(length), []);
  });
});
