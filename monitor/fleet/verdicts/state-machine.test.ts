import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { DOWN } from '../../health/verdict.ts';
import { verdictsOf } from '../../testing/group-verdicts.ts';
import type { Effect } from './messages.ts';
import { StateMachine } from './state-machine.ts';
import { REPLIES } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';
import { catchUpMs, TICK_MS } from './timing.ts';

const edge1 = cacheName('edge-1');
const HTTP_ERROR = { kind: 'error', reason: 'bad HTTP status: 500' } as const;

/** The owner of a healthy cache. `effectsOf` returns the effects of an action. */
function owner(changes = {}) {
  const apac = verdictsOf('apac', changes);
  const effectsOf = (action: () => void): Effect[] => {
    const { length } = apac.steps;
    apac.clock.aheadMs += 1000;
    action();
    return apac.steps.slice(length).flatMap(({ effects }) => effects);
  };
  return { ...apac, effectsOf };
}

const published = (effects: readonly Effect[]) =>
  effects.flatMap((one) => (one.kind === 'publish' ? one.verdicts.get(edge1)?.verdict.isAvailable : []));

it('a late poll tests the network and tells the other monitors, but changes no verdict', () => {
  const { verdicts, effectsOf } = owner();
  const effects = effectsOf(() => verdicts.retried(edge1, 'ipv4'));
  assert.deepEqual(new Set(effects.map(({ kind }) => kind)), new Set(['ask', 'publish', 'notify']));
  assert.deepEqual(published(effects), [true]);
});

it('a test of the network confirms the first failure, although it takes time to send it', (t) => {
  const { states, clock, verdicts } = owner({ secondOpinionMs: 0 });
  const { cachegroup, timeoutMs } = verdicts.known.caches.get(edge1) ?? assert.fail();
  const poll = { cache: edge1, family: 'ipv4' } as const;
  const startMs = performance.now();
  t.mock.method(performance, 'now', () => startMs);
  clock.aheadMs += 2 * timeoutMs;
  verdicts.run({ kind: 'retrying', poll });
  clock.aheadMs += 5;
  const sentMs = clock.now();
  verdicts.run({ kind: 'retried', poll });
  const response = { evaluation: HTTP_ERROR, response: 'some', durationMs: 0, endMs: sentMs } as const;
  verdicts.run({ kind: 'probed', probe: { ...poll, cachegroup, sentMs, wasFailing: false }, poll: response });
  const times = { endMs: Date.now(), monotonicMs: sentMs, durationMs: timeoutMs };
  const timedOut = { ...poll, poller: 'health', outcome: HTTP_ERROR, ...times } as const;
  states.record(timedOut);
  verdicts.polled(timedOut, 'none');
  assert.equal(states.get(edge1)?.verdict?.isAvailable, false);
});

it('a failure takes the cache down at once if second opinions are off', () => {
  const { poll, effectsOf } = owner({ secondOpinionMs: 0 });
  assert.deepEqual(published(effectsOf(() => poll(HTTP_ERROR))), [false]);
});

it("a deputy's answer brings back a cache that fails its owner", () => {
  const { poll, verdicts, clock, effectsOf } = owner();
  const { own } = verdicts.known.caches.find(edge1, 'ipv4') ?? assert.fail();
  assert.deepEqual(published(effectsOf(() => poll(HTTP_ERROR))), [false]);
  const observer = { group: groupName('emea'), name: 'emea-0', sharesPaths: true };
  const report = (): void => {
    const observation = { ...(own ?? assert.fail()), observer, isScheduled: false, atMs: clock.now() };
    verdicts.run({ kind: 'heard', monitors: [observer], timeMs: clock.now() });
    verdicts.run({
      kind: 'reported',
      observations: [{ caches: [edge1], family: 'ipv4', observation }],
      summaries: [],
    });
  };
  assert.deepEqual(published(effectsOf(report)), [true]);
});

it('copies of the same inputs give the same effects, without the rest of the monitor', () => {
  const [emea, apac] = [verdictsOf('emea'), owner()];
  const { verdicts, reports, older, clock } = emea;
  const group = groupName('apac');
  for (const outcome of [undefined, HTTP_ERROR, HTTP_ERROR, undefined]) {
    apac.poll(outcome);
    const request = reports.request(group, { isWhole: true, cursor: 0, relay: [] });
    reports.receive(group, apac.reports.answer(request) ?? assert.fail(), clock.now(), clock.now());
    verdicts.run({ kind: 'tick', newsDelayMs: 0 });
  }
  older.receive(group, '', new Map([[edge1, { ...DOWN, lastPollMs: 1 }]]), clock.now());
  assert.ok(emea.steps.some(({ effects }) => effects.some(({ kind }) => kind === 'send-opinion')));
  const outline = (effects: readonly Effect[]) => [effects.map(({ kind }) => kind), published(effects)];
  for (const { self, steps } of [emea, apac]) {
    const machine = new StateMachine(self);
    for (const { input, moment, effects } of steps)
      assert.deepEqual(outline(machine.step(structuredClone(input), moment)), outline(effects));
  }
});

it('asking whether the monitor is cut off does not end its catch-up', () => {
  const { known } = owner().verdicts;
  const { network, config, nowMs } = known;
  network.catchUp.restart(known);
  assert.equal(network.cutOffReason(nowMs + catchUpMs(config)), null);
  assert.match(String(network.cutOffReason(nowMs)), /has not yet asked all/);
});

it('a monitor that has waited long for its first plan does not take the other groups for silent', () => {
  const { self, steps } = verdictsOf('emea');
  const { input, moment } = steps[0] ?? assert.fail();
  const machine = new StateMachine(self);
  const tickAt = (nowMs: number) => machine.step({ kind: 'tick', newsDelayMs: 0 }, { ...moment, nowMs });
  for (let ms = 0; ms < 20_000; ms += TICK_MS) tickAt(ms);
  assert.ok(input.kind === 'config');
  machine.step({ ...input, config: { ...input.config, peerIntervalMs: 3000 } }, { ...moment, nowMs: 20_000 });
  tickAt(20_000);
  assert.equal(machine.known.roster.isGroupSilent(groupName('apac')), false);
});

it('a host without IPv6 does not test its network when a poll over IPv6 is late', () => {
  const monitors = { 'a-0': { hostFamilies: new Set(['ipv4'] as const) } };
  const fleet = new ScriptedFleet({ families: ['ipv4', 'ipv6'], monitors }).pass(1000);
  const monitor = fleet.monitor('a-0');
  const { length } = monitor.effects('ask');
  monitor.verdicts.retried(cacheName('a1-0'), 'ipv6');
  assert.equal(monitor.effects('ask').length, length);
});

describe('a wait for second opinions', () => {
  /** a1-0 fails its owner, and the others need `delayMs` for their answer. */
  function failOwner(fleet: ScriptedFleet, delayMs: number) {
    const monitor = fleet.monitor('a-0');
    fleet.replyTo = ({ cache, group }) =>
      cache !== 'a1-0' ? 'healthy' : group === 'a' ? 'erroring' : { ...REPLIES.healthy, delayMs };
    fleet.until(() => monitor.verdicts.known.caches.doubts.size > 0);
    return monitor;
  }

  it("lasts for one deputy's slow answer, although another has failed", () => {
    const fleet = ScriptedFleet.settled();
    const monitor = failOwner(fleet, 1600);
    const { replyTo } = fleet;
    fleet.replyTo = (one) =>
      one.cache === 'a1-0' && one.group === 'c' ? { ...REPLIES.erroring, delayMs: 1100 } : replyTo(one);
    assert.equal(
      fleet.until(() => monitor.down.length > 0, 3000),
      Infinity,
    );
  });

  it('outlasts a pause of the process, during which the answers have arrived unread', () => {
    const fleet = ScriptedFleet.settled();
    const monitor = failOwner(fleet, 500);
    Object.assign(monitor.does, { tick: false, ask: false, poll: false });
    fleet.pass(4000);
    monitor.does.tick = true;
    assert.deepEqual(fleet.pass(2 * TICK_MS).monitor('a-0').down, []);
  });

  it('ends even if it has begun before the first tick', () => {
    const fleet = ScriptedFleet.settled();
    fleet.kill('a-0');
    const { does } = fleet.start('a-0');
    does.tick = false;
    const monitor = failOwner(fleet.pass(4000), 60_000);
    does.tick = true;
    assert.ok(fleet.until(() => monitor.down.includes('a1-0'), 5000) < Infinity);
  });
});

describe('a monitor that has failed to poll a cache, and reaches nothing beyond its uplink,', () => {
  const groups = {
    a: { members: 1, cachegroups: { a1: 1 } },
    b: { members: 1, cachegroups: { b1: 1 } },
    c: { members: 1, cachegroups: {} },
  };

  /** a and b share the uplink. `hear` reports that it has worked for a group while the poll failed. */
  function failUnconfirmed() {
    const fleet = new ScriptedFleet({ groups, settings: { secondOpinionMs: 0 } });
    const monitor = fleet.monitor('a-0');
    fleet.roundTripMs = (one, other) => ((one === 'c') === (other === 'c') ? 1 : 100);
    fleet.pass(15_000).canConnect = () => false;
    fleet.replyTo = ({ group, cachegroup }) => (group === 'a' && cachegroup !== 'b1' ? 'silent' : 'healthy');
    const own = () => monitor.verdicts.known.caches.find(cacheName('a1-0'), 'ipv4')?.own;
    fleet.until(() => own()?.result === 'failed');
    const timeMs = own()?.sinceMs ?? assert.fail();
    const hear = (group: string): boolean => {
      monitor.verdicts.run({ kind: 'uplink-worked', group: groupName(group), timeMs });
      fleet.pass(2 * TICK_MS);
      return monitor.down.includes('a1-0');
    };
    return { fleet, hear };
  }

  it('takes the cache down if the uplink has worked for a group that shares it', () => {
    assert.equal(failUnconfirmed().hear('b'), true);
  });

  it('keeps it up if only the uplink of another group has worked', () => {
    assert.equal(failUnconfirmed().hear('c'), false);
  });

  it('keeps it up if a snapshot has given it another port before that proof arrives', () => {
    const { fleet, hear } = failUnconfirmed();
    fleet.replan({ servers: { 'a1-0': { port: 8080 } } });
    assert.equal(hear('b'), false);
  });
});

it('an isolated monitor refuses routers, until a snapshot leaves nothing to poll', () => {
  const fleet = ScriptedFleet.settled();
  const monitor = fleet.monitor('a-0');
  for (const name of ['b-0', 'c-0']) fleet.kill(name);
  fleet.replyTo = ({ cachegroup }) => (cachegroup === 'a1' ? 'healthy' : 'silent');
  assert.match(String(fleet.pass(20_000).monitor('a-0').refusal), /hears no other group/);
  const names = monitor.states.sorted.map(({ monitored }) => monitored.name);
  fleet.replan({ servers: Object.fromEntries(names.map((name) => [name, { status: 'ONLINE' }])) });
  assert.ok(fleet.until(() => monitor.refusal === null, 10_000) < Infinity);
});
