import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, groupName, monitorName } from '../../../common/ids.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import type { PeerVerdict } from '../../peers/peer-answer.ts';
import { pathKey } from './paths.ts';
import { NO_SITES } from './places.ts';
import type { Script } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { NEVER, TICK_MS } from './timing.ts';

const [a, b] = [groupName('a'), groupName('b')];
const PAIR = { a: { members: 2, cachegroups: { a1: 2 } }, b: { members: 1, cachegroups: { b1: 1 } } };
const SINGLE = { ...PAIR, a: { ...PAIR.a, members: 1 } };

const verdictOf = (text: string, isAvailable: boolean): PeerVerdict => ({
  ...{ isAvailable, ipv4Available: isAvailable, ipv6Available: false },
  ...{ cause: parseStatusText(text), lastPollMs: 1 },
});
const UP = verdictOf('REPORTED - available', true);
const DEAD = verdictOf('REPORTED - id b1-0 url http://b1-0 fetch error: EOF', false);

describe('the polls of another member', () => {
  /** Returns the log lines and the number of new shares that three such polls cause. */
  function pollThrice(fleet: ScriptedFleet, outcome: 'answered' | 'failed') {
    const [monitor, sinceMs] = [fleet.monitor('a-0'), fleet.pass(1).nowMs];
    for (const _poll of [1, 2, 3]) {
      monitor.verdicts.run({ kind: 'member-polled', member: monitorName('a-1'), outcome });
      fleet.pass(INTERVAL_MS);
    }
    const lines = monitor.effects('log', sinceMs).map(({ text }) => text);
    return [lines.filter((one) => one.startsWith('member')), monitor.effects('redistribute', sinceMs).length];
  }

  it('move its share once when it dies, and once when it returns', () => {
    const fleet = ScriptedFleet.settled({ groups: PAIR });
    const line = (change: string): string[] => [`member a-1 of this group ${change}`];
    assert.deepEqual(pollThrice(fleet, 'failed'), [
      line('is down: the other members take over its caches'),
      1,
    ]);
    assert.deepEqual(pollThrice(fleet, 'answered'), [
      line('is back: it polls its share of the caches again'),
      1,
    ]);
  });

  it('give no share to a monitor that is cut off', () => {
    const fleet = ScriptedFleet.settled({ groups: PAIR });
    fleet.canConnect = () => false;
    fleet.replyTo = ({ monitor }) => (monitor === 'a-0' ? 'silent' : 'healthy');
    assert.deepEqual(pollThrice(fleet.pass(10_000), 'failed'), [[], 0]);
  });
});

describe('a monitor that firewalls keep from all other cachegroups', () => {
  it("takes its own down when it dies, because another group's caches still answer", () => {
    const fleet = new ScriptedFleet({ groups: SINGLE });
    fleet.replyTo = ({ group, cachegroup }) => (cachegroup.startsWith(group) ? 'healthy' : 'silent');
    fleet.pass(15_000).replyTo = ({ group, cachegroup }) =>
      group + cachegroup === 'bb1' ? 'healthy' : 'silent';
    assert.deepEqual(fleet.pass(15_000).monitor('a-0').down, ['a1-0', 'a1-1']);
  });

  it('takes none down for the responses that another group had during a partition', () => {
    // The monitors reach each other a moment before the caches return, at several points of a round of polls.
    for (const partitionMs of [9100, 9400, 9700]) {
      const groups = { a: { members: 1, cachegroups: { a1: 3 } }, b: { members: 1, cachegroups: { b1: 3 } } };
      const fleet = new ScriptedFleet({ groups, settings: { secondOpinionMs: 0 } });
      const usual: Script['replyTo'] = ({ group, cachegroup }) =>
        cachegroup.startsWith(group) ? 'healthy' : 'silent';
      fleet.replyTo = usual;
      fleet.pass(15_000).canConnect = () => false;
      fleet.replyTo = (request) => (request.group === a ? 'silent' : usual(request));
      fleet.pass(partitionMs).canConnect = () => true;
      fleet.pass(700).replyTo = usual;
      assert.equal(
        fleet.until(() => fleet.monitor('a-0').down.length > 0, 6000),
        Infinity,
      );
    }
  });

  /** All its caches fall silent, while an older monitor keeps sending one verdict on b1-0. */
  function besideOlder({ verdict = UP, group = b, reached = ['a1'], servers = {} }) {
    const fleet = new ScriptedFleet({ groups: SINGLE, servers });
    const monitor = fleet.monitor('a-0');
    fleet.kill('b-0');
    fleet.replyTo = ({ cachegroup }) => (reached.includes(cachegroup) ? 'healthy' : 'silent');
    for (let round = 0; round < 10; round++) {
      if (round === 4) fleet.replyTo = () => 'silent';
      const sentMs = fleet.pass(INTERVAL_MS - 100).nowMs;
      monitor.verdicts.run({ kind: 'responded', group, sentMs, arrivedMs: fleet.pass(100).nowMs });
      monitor.older.receive(group, '', new Map([[cacheName('b1-0'), verdict]]), sentMs);
    }
    return monitor;
  }

  it('does the same if that group has older monitors, and keeps serving routers', () => {
    const { down, refusal } = besideOlder({});
    assert.deepEqual([down, refusal], [['a1-0', 'a1-1'], null]);
  });

  for (const [situation, story] of Object.entries({
    'has its cache down too': { verdict: DEAD },
    'has a cache up only because it is ONLINE in its old snapshot': {
      verdict: verdictOf('ONLINE - available', true),
      servers: { 'b1-0': { status: 'ADMIN_DOWN' } },
    },
    'has a cache up that this monitor used to reach': { reached: ['a1', 'b1'] },
    'is in its own group, and may only repeat an old verdict': { group: a },
    'has a cache up, but none has ever answered this monitor': { reached: [] },
  })) {
    it(`refuses routers when its caches fall silent, if an older monitor ${situation}`, () => {
      assert.match(String(besideOlder(story).refusal), /no cache has answered/);
    });
  }
});

it('a monitor that restarts while no monitor can check a cache gets its last state from the others', () => {
  const fleet = ScriptedFleet.settled({ settings: { groupFailoverMs: 0 } });
  fleet.kill('a-0');
  fleet.pass(20_000).kill('b-0');
  const restarted = fleet.start('b-0');
  fleet.pass(1000);
  assert.equal(restarted.down.includes('a1-0'), false);
  assert.equal(restarted.verdicts.known.caches.isUnknown(cacheName('a1-0')), true);
});

describe('other monitors are told to ask early', () => {
  const relay = (fleet: ScriptedFleet): void =>
    fleet.monitor('a-0').verdicts.run({ kind: 'asked', group: groupName('c'), relay: [b] });

  function joinSite(fleet: ScriptedFleet): void {
    const { verdicts } = fleet.monitor('a-0');
    const { config, caches } = verdicts.known;
    const polling = new Map(Array.from(caches.all, (one) => [one.name, one]));
    verdicts.configure({ config: { ...config, sites: { ...NO_SITES, localGroups: [b] } }, polling });
  }

  /** A fleet in which a-0 hears only what a test tells it. */
  function quietFleet() {
    const fleet = ScriptedFleet.settled({ groups: { ...PAIR, c: { members: 1, cachegroups: {} } } });
    for (const { does } of fleet.monitors) Object.assign(does, { poll: false, ask: false, answer: false });
    const { verdicts, older } = fleet.pass(500).monitor('a-0');
    const idOf = (name: string) => ({ name, group: groupName(name.slice(0, 1)), sharesPaths: true });
    const notifies = (action: () => void): boolean => {
      const sinceMs = fleet.pass(1).nowMs;
      action();
      return fleet.monitor('a-0').effects('notify', sinceMs).length > 0;
    };
    const reportFailure = (name: string): void => {
      const { nowMs } = fleet;
      const times = { atMs: nowMs, sinceMs: nowMs, sequence: nowMs, lastPollMs: nowMs };
      const result = { result: 'failed', verdict: DEAD, isScheduled: true, isConfirmed: true } as const;
      const observation = { observer: idOf(name), ...result, ...times };
      const observations = [{ caches: [cacheName('b1-0')], family: 'ipv4', observation } as const];
      verdicts.run({ kind: 'reported', observations, summaries: [] });
    };
    const reportLostPath = (name: string): void => {
      const path = { answeredMs: NEVER, failingMs: fleet.nowMs, probeMs: 0 };
      const self = { heardMs: fleet.nowMs, respondedMs: NEVER, busyMs: NEVER, isStarting: false };
      const paths = [[pathKey('ipv4', cachegroupName('b1')), path]] as const;
      verdicts.run({ kind: 'monitors', news: [{ ...self, monitor: idOf(name), takesOver: true, paths }] });
      verdicts.run({ kind: 'tick', newsDelayMs: 0 });
    };
    return { fleet, older, notifies, reportFailure, reportLostPath };
  }

  for (const [source, name, prepare, expected] of [
    ['another member', 'a-1', undefined, true],
    ['a group that this monitor relays', 'b-0', relay, true],
    ['a group of the same site', 'b-0', joinSite, true],
    ['a group that all can ask themselves', 'b-0', undefined, false],
  ] as const) {
    it(`${expected ? 'after' : 'but not after'} a failed poll of ${source}`, () => {
      const { fleet, notifies, reportFailure } = quietFleet();
      prepare?.(fleet);
      assert.equal(
        notifies(() => reportFailure(name)),
        expected,
      );
    });
  }

  it('after a new verdict of an older monitor, which tells nobody itself', () => {
    const { fleet, older, notifies } = quietFleet();
    const receive = () => older.receive(b, '', new Map([[cacheName('b1-0'), DEAD]]), fleet.nowMs);
    assert.equal(notifies(receive), true);
  });

  for (const [situation, name, isWaiting, expected] of [
    ["after a member's failed probe for which a verdict waits", 'a-1', true, true],
    ['but not after such a probe of another group', 'c-0', true, false],
    ['but not after a failed probe once the cache is down', 'a-1', false, false],
  ] as const) {
    it(situation, () => {
      const { fleet, notifies, reportFailure, reportLostPath } = quietFleet();
      fleet.replyTo = () => 'erroring';
      reportFailure('b-0');
      if (isWaiting) fleet.pass(3 * TICK_MS);
      else fleet.until(() => fleet.monitor('a-0').down.length > 0);
      assert.equal(
        notifies(() => reportLostPath(name)),
        expected,
      );
    });
  }
});
