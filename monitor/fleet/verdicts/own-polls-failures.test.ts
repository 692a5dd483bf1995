import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, groupName } from '../../../common/ids.ts';
import { type FleetOptions, REPLIES } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { TICK_MS } from './timing.ts';

const cache = cacheName('a1-0');
const BOTH = ['ipv4', 'ipv6'] as const;
const TIMEOUT_MS = 2000;
const ONE_GROUP = { a: { members: 1, cachegroups: { a1: 2 } } };

/** The only monitor of a CDN, so that its confirmed failures decide. It polls only when a test says so. */
function alone(options: FleetOptions = {}) {
  const fleet = ScriptedFleet.settled({ groups: ONE_GROUP, ...options });
  const monitor = fleet.monitor('a-0');
  monitor.does.poll = false;
  return {
    fleet,
    monitor,
    /** Only the cache a1-0 fails. */
    fail(reply: keyof typeof REPLIES): void {
      fleet.replyTo = (request) => (request.cache === cache ? reply : 'healthy');
    },
    /** Lets all polls fail for several intervals. The network is still down afterwards. */
    outage(): void {
      fleet.replyTo = () => 'silent';
      for (let turn = 0; turn < 8; turn++) {
        monitor.poll(cache, options.families?.[turn % 2]);
        fleet.pass(INTERVAL_MS);
      }
    },
    /** Polls a1-0 until its timeout. Returns the families over which the monitor then wants early polls. */
    poll(family: 'ipv4' | 'ipv6' = 'ipv4'): string[] {
      const startMs = fleet.nowMs + 1;
      monitor.poll(cache, family);
      fleet.pass(TIMEOUT_MS);
      return monitor.effects('poll-soon', startMs).flatMap((one) => (one.cache === cache ? one.family : []));
    },
  };
}

describe('a cache that dies', () => {
  it('goes down with its first timeout, and its later retries cause no work', () => {
    const { fleet, monitor, fail, poll } = alone();
    fail('silent');
    poll();
    assert.deepEqual([monitor.down, monitor.verdicts.isUnsure], [[cache], false]);
    const { nowMs } = fleet.pass(TIMEOUT_MS / 2);
    monitor.verdicts.retried(cache, 'ipv4');
    assert.deepEqual([monitor.effects('ask', nowMs), monitor.effects('publish', nowMs)], [[], []]);
  });

  it('needs two timeouts if its monitor is far away', () => {
    const { fleet, monitor, fail, poll } = alone();
    const apply = monitor.apply.bind(monitor);
    monitor.apply = ({ caches, ...plan }) => {
      const monitoredCaches = caches.health.monitoredCaches.map((one) => ({ ...one, isFar: true as const }));
      apply({ ...plan, caches: { ...caches, health: { ...caches.health, monitoredCaches } } });
    };
    fleet.replan({});
    fail('silent');
    assert.deepEqual([poll(), monitor.down], [['ipv4'], []]);
    assert.deepEqual([poll(), monitor.down], [[], [cache]]);
  });

  it('has its neighbour probed, even if it sends an error page', () => {
    const { fleet, monitor, fail } = alone();
    fail('erroring');
    monitor.poll(cache);
    const { kind, cache: probed } = fleet.pass(10).requests.at(-1) ?? assert.fail();
    assert.deepEqual([kind, probed], ['probe', 'a1-1']);
  });

  for (const [title, profile, expected] of [
    [
      'is not polled early over a family that is overloaded',
      { protection: { 'health.min.available.percent': 0 } },
      [],
    ],
    [
      'is polled early over an overloaded family if a minimum may keep that',
      { protection: { 'health.min.available.percent': 50 } },
      ['ipv6'],
    ],
  ] as const) {
    it(title, () => {
      const { fail, poll } = alone({ families: BOTH, profile });
      fail('overloaded');
      poll('ipv6');
      fail('erroring');
      assert.deepEqual(poll('ipv4'), expected);
    });
  }

  it('is not polled early over a family that has been switched off', () => {
    const { fleet, fail, poll } = alone({ families: BOTH });
    fleet.replan({ settings: { cachePollingProtocol: 'ipv4only' } });
    fail('erroring');
    assert.deepEqual(poll(), []);
  });
});

describe('a monitor that loses its network', () => {
  it('polls again early and asks the others for answers, but gives up after a timeout', () => {
    const { fleet, monitor, poll } = alone({ settings: { secondOpinionMs: 0 } });
    const wantsAnswers = () =>
      monitor.reports.request(groupName('b'), { isWhole: false, cursor: 0, relay: [] }).wantsAnswers;
    fleet.replyTo = () => 'silent';
    assert.deepEqual(poll(), ['ipv4']);
    assert.equal(wantsAnswers(), true);
    const { nowMs } = fleet.pass(1);
    fleet.pass(TICK_MS);
    assert.deepEqual(monitor.effects('ask', nowMs), [{ kind: 'ask' }]);
    fleet.pass(TIMEOUT_MS + TICK_MS);
    assert.deepEqual([wantsAnswers(), monitor.down], [undefined, []]);
  });

  it('sends no early polls and no early requests once the outage lasts', () => {
    const { fleet, monitor, outage, poll } = alone({ families: BOTH });
    outage();
    const sinceMs = fleet.nowMs;
    assert.deepEqual([poll('ipv4'), poll('ipv6'), monitor.effects('ask', sinceMs)], [[], [], []]);
  });

  it('takes no cache down if the network returns only for a moment', () => {
    const { fleet, monitor, outage, fail, poll } = alone();
    outage();
    fail('healthy');
    monitor.poll('a1-1');
    fleet.replyTo = () => 'silent';
    poll();
    fleet.pass(TIMEOUT_MS + 2 * TICK_MS);
    assert.deepEqual([monitor.down, monitor.verdicts.isUnsure], [[], false]);
  });

  for (const families of [['ipv4'], BOTH] as const) {
    it(`takes down a cache that has died meanwhile with one more poll, over ${families.join(' and ')}`, () => {
      const { fleet, monitor, outage, fail, poll } = alone(families.length > 1 ? { families } : {});
      outage();
      fail('silent');
      monitor.poll('a1-1');
      poll(families.at(-1));
      fleet.pass(2 * TICK_MS);
      assert.deepEqual(monitor.down, [cache]);
    });
  }

  it('repeats the poll over IPv6 early, and only once, when it gets error pages over IPv4 again', () => {
    const { outage, fail, poll } = alone({ families: BOTH });
    outage();
    fail('erroring');
    assert.deepEqual([poll('ipv4'), poll('ipv4')], [['ipv6'], []]);
  });
});

it('a monitor takes down the caches of the only other site as soon as it misses its requests', () => {
  const groups = { a: { members: 2, cachegroups: { a1: 3 } }, b: { members: 1, cachegroups: { b1: 2 } } };
  const fleet = new ScriptedFleet({ groups });
  const monitor = fleet.monitor('a-0');
  monitor.pollOnly('a1', 'b1');
  fleet.pass(16_400).kill('b-0');
  fleet.replyTo = ({ cachegroup }) => (cachegroup === 'b1' ? 'silent' : 'healthy');
  const { roster, pace } = monitor.verdicts.known;
  fleet.until(() => roster.isDeaf(groupName('b'), pace));
  assert.deepEqual(fleet.pass(TICK_MS).monitor('a-0').down, ['b1-0', 'b1-1']);
});

for (const [title, options] of [
  ['alone', { groups: ONE_GROUP }],
  ['one of three groups', {}],
] as const) {
  it(`a monitor that is ${title} does not check all failures of a lasting outage at every tick`, (t) => {
    const fleet = ScriptedFleet.settled(options);
    const monitor = fleet.monitor('a-0');
    fleet.canConnect = () => false;
    fleet.replyTo = ({ group }) => (group === 'a' ? 'silent' : 'healthy');
    fleet.pass(15_000);
    const { mock } = t.mock.method(monitor.verdicts.known.network, 'worked');
    fleet.pass(INTERVAL_MS);
    assert.ok(mock.callCount() < INTERVAL_MS / TICK_MS);
  });
}

describe('a cache that was dead before its owner was cut off', () => {
  function cutOff(settings: FleetOptions['settings'] = {}) {
    const fleet = ScriptedFleet.settled({ settings });
    const owner = fleet.monitor('a-0');
    fleet.replyTo = (request) => (request.cache === cache ? 'silent' : 'healthy');
    fleet.pass(6000);
    fleet.canConnect = (from, to) => from !== owner && to !== owner;
    fleet.replyTo = ({ group }) => (group === 'a' ? 'silent' : 'healthy');
    return { fleet, owner };
  }

  it('is still reported as dead, and not as a last known state', () => {
    const { fleet, owner } = cutOff();
    fleet.pass(18_000);
    assert.ok(owner.down.includes(cache));
    assert.doesNotMatch(owner.statusOf(cache), /last known state/);
  });

  for (const [title, stretch] of [
    ['', 1],
    [', even if that is short of CPU', 8],
  ] as const) {
    it(`and has recovered stays up with \`pessimistic\` when the owner returns${title}`, () => {
      const { fleet, owner } = cutOff({ healthProtocol: 'pessimistic' });
      owner.stalls.stretch = stretch;
      // The network returns just after the last request to the cache.
      fleet.pass(6 * INTERVAL_MS + TIMEOUT_MS / 2 + TICK_MS);
      fleet.canConnect = () => true;
      fleet.replyTo = () => 'healthy';
      const other = fleet.monitor('b-0');
      owner.poll('a1-2');
      fleet.pass(TICK_MS).fetchReport(other, owner);
      assert.equal(
        fleet.until(() => other.down.length > 0, 6000),
        Infinity,
      );
    });
  }
});

describe('a cache that only a deputy reaches', () => {
  function covered(profile: FleetOptions['profile'] = {}) {
    const groups = { a: { members: 1, cachegroups: { a1: 3 } }, b: { members: 1, cachegroups: { b1: 2 } } };
    const fleet = ScriptedFleet.settled({ groups, profile });
    fleet.replyTo = (request) => (request.cache === cache && request.group === 'a' ? 'erroring' : 'healthy');
    fleet.pass(9000);
    const [owner, deputy] = [fleet.monitor('a-0'), fleet.monitor('b-0')];
    return { fleet, deputy, untilDown: (ms: number) => fleet.until(() => owner.down.includes(cache), ms) };
  }

  it('goes down once that deputy is gone', () => {
    const { fleet, untilDown } = covered();
    fleet.kill('b-0');
    assert.ok(untilDown(30_000) < Infinity);
  });

  it('stays up while that deputy is too busy to renew its answer', () => {
    const { deputy, untilDown } = covered();
    deputy.does.tick = false;
    assert.equal(untilDown(12_000), Infinity);
  });

  it('stays up while that deputy is silent for less than two of its timeouts', () => {
    const { fleet, untilDown } = covered({ connectionTimeoutMs: 8000 });
    fleet.kill('b-0');
    assert.equal(untilDown(12_000), Infinity);
  });
});

describe('a refusal', () => {
  /** The neighbour answers just before the first poll of a1-0 is refused. Returns the times of its polls. */
  function refuse(replyTo: ScriptedFleet['replyTo'], ms: number) {
    const { fleet, monitor } = alone();
    monitor.poll('a1-1');
    const { nowMs } = fleet.pass(10);
    fleet.replyTo = replyTo;
    monitor.poll(cache);
    let polled = 0;
    while (fleet.pass(1).nowMs < nowMs + ms) {
      const wanted = monitor.effects('poll-soon', nowMs).length;
      if (wanted > polled) monitor.poll(cache);
      polled = wanted;
    }
    const polls = fleet.requests.filter((one) => one.kind === 'scheduled' && one.sentMs >= nowMs);
    return { down: monitor.down, seconds: polls.map(({ sentMs }) => Math.floor((sentMs - nowMs) / 1000)) };
  }

  it('counts as soon as it is repeated after the answer of another cache', () =>
    assert.deepEqual(
      refuse((request) => (request.cache === cache ? 'refusing' : 'healthy'), 20),
      { down: [cache], seconds: [0, 0] },
    ));

  it('does not count if only earlier polls were answered, and is then repeated for a few seconds', () =>
    assert.deepEqual(
      refuse(() => 'refusing', 6000),
      { down: [], seconds: [0, 0, 1, 2, 3] },
    ));
});

it('a refusal that a stall has dated back is not confirmed by an answer from before it was read', () => {
  const { fleet, monitor } = alone();
  const endMs = fleet.nowMs;
  monitor.poll('a1-1');
  const { nowMs } = fleet.pass(10);
  for (const monotonicMs of [endMs, nowMs]) {
    const { outcome, response } = REPLIES.refusing;
    const poll = { cache, family: 'ipv4', poller: 'health', outcome, durationMs: 0 } as const;
    monitor.states.record({ ...poll, endMs: monotonicMs, monotonicMs }, response);
  }
  assert.deepEqual([monitor.down, monitor.verdicts.isUnsure], [[], true]);
});

it('the retry of a silent cache needs no probe if its neighbour has just answered', () => {
  const { fleet, monitor, fail } = alone();
  fail('silent');
  monitor.poll(cache);
  fleet.pass(TIMEOUT_MS / 2 - 50);
  monitor.poll('a1-1');
  const { nowMs } = fleet;
  fleet.pass(50);
  assert.deepEqual(monitor.effects('send-probe', nowMs), []);
});
