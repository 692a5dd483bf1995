import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Threshold } from '../../common/snapshot/monitoring.ts';
import { TestStates } from '../testing/test-states.ts';
import type { ParsedPoll } from './parsed-poll.ts';
import { NO_PROTECTION } from './protection.ts';
import { statusText } from './status-text.ts';
import { configOf, failedPoll, goodPoll, monitoredCache, SECOND, sampleOf } from './testing/builders.ts';

const eth0 = { name: 'eth0', monitor: true, maxBandwidth: null, mtu: null, addresses: [] };
const memoryThreshold: Threshold = { stat: 'free.memory', comparator: '>', value: 100 };
const withMemory = (free: unknown) => sampleOf({ stats: { 'free.memory': free } });
const tooLow = 'REPORTED - free.memory too low (50.00 < 100.00)';

/** Sets up one cache, gated by stat polls, and collects its events. */
function watched(changes: Parameters<typeof monitoredCache>[0] = {}) {
  const states = new TestStates();
  const { events } = states;
  states.apply(configOf([monitoredCache(changes)], { gatedBy: 'stat' }), 0);
  const state = () => {
    const [only] = states.sorted;
    if (only === undefined) throw new Error('no cache');
    return only;
  };
  return { states, events, state };
}

describe('health and stat polls of one cache', () => {
  it('have separate rates, so that no rate is computed between two polls in quick succession', () => {
    const { states, state } = watched({ monitoredInterfaces: [{ ...eth0 }] });
    const at = (poller: 'health' | 'stat', endMs: number, sent: bigint) =>
      states.record(goodPoll({ poller, endMs }, sampleOf({ sent: { eth0: sent } })));
    at('health', SECOND, 1000n);
    at('stat', SECOND + 5, 1625n);
    at('health', 2 * SECOND, 126_000n);
    at('stat', 2 * SECOND + 5, 126_625n);
    assert.equal(state().polls.health.vitals?.kbpsOut, 1000);
    assert.equal(state().polls.stat.vitals?.kbpsOut, 1000);
  });

  it('never vote together: only health polls change the verdict', () => {
    const { states, events, state } = watched({ hasIpv6: false });
    states.record(goodPoll({ poller: 'stat' }));
    assert.equal(state().verdict, null);
    states.record(goodPoll({ poller: 'health' }));
    for (let poll = 0; poll < 20; poll++) states.record(failedPoll({ poller: 'stat' }));
    assert.equal(state().verdict?.isAvailable, true);
    states.record(failedPoll({ poller: 'health' }, 'gone'));
    states.record(goodPoll({ poller: 'stat' }));
    assert.deepEqual(
      events.map(({ description }) => description),
      ['Protocol (IPv4) REPORTED - available (health) ', 'Protocol (IPv4) REPORTED - gone (health) '],
    );
  });

  it('count separately: a stat poll is none of the polls of health.fall', () => {
    const protection = { ...NO_PROTECTION, fall: 3 };
    const { states, state } = watched({ hasIpv6: false, protection });
    states.record(goodPoll());
    for (const poller of ['health', 'stat', 'health', 'stat'] as const) states.record(failedPoll({ poller }));
    assert.equal(state().verdict?.isAvailable, true);
    states.record(failedPoll());
    assert.equal(state().verdict?.isAvailable, false);
  });

  it('mark a cache down without flapping if it answers only stat polls, whatever their timing', () => {
    for (const [afterMs, durationMs] of [
      [1000, 5],
      [1000, 2000],
      [3000, 2000],
      [5000, 2000],
    ] as const) {
      const { states, events } = watched({ hasIpv6: false });
      states.record(goodPoll({ endMs: 1000 }));
      for (let endMs = 6000; endMs < 600_000; endMs += 6000) {
        states.record(goodPoll({ poller: 'stat', endMs: endMs - 2000 + afterMs, durationMs: 5 }));
        states.record(failedPoll({ poller: 'health', endMs, durationMs }));
      }
      const changes = events.map(({ isAvailable }) => isAvailable);
      assert.ok(changes.length <= 4 && changes.at(-1) === false, `${changes} ${afterMs} ${durationMs}`);
    }
  });

  it('agree on an overload: a cache goes down once', () => {
    const overload: Threshold = { stat: 'availableBandwidthInKbps', comparator: '>', value: 1_750_000 };
    const { states, events, state } = watched({
      computedThresholds: [overload],
      monitoredInterfaces: [eth0],
      historyPolls: 30,
      hasIpv6: false,
    });
    let bytes = 10 ** 12;
    for (let second = 0; second < 1200; second += 2) {
      bytes += (second < 600 ? 3 : 9.5) * 2 * 1.25e8;
      const sample = sampleOf({ sent: { eth0: BigInt(bytes) } });
      if (second % 6 === 0) states.record(goodPoll({ endMs: second * SECOND }, sample));
      if (second % 10 === 0)
        states.record(goodPoll({ poller: 'stat', endMs: second * SECOND + 500 }, sample));
    }
    assert.equal(state().verdict?.isAvailable, false);
    assert.deepEqual(
      events.map(({ isAvailable }) => isAvailable),
      [true, false],
    );
  });

  it('do not bring a cache back with an answer to an older request', () => {
    const { states, state } = watched();
    states.record(goodPoll({ poller: 'health', endMs: SECOND }));
    states.record(failedPoll({ poller: 'health', endMs: 4 * SECOND, durationMs: 5 }));
    states.record(goodPoll({ poller: 'stat', endMs: 5 * SECOND, durationMs: 3 * SECOND }));
    assert.equal(state().verdict?.isAvailable, false);
  });

  it('keep the number of connections of a stat poll if health polls do not report it', () => {
    const { states, state } = watched();
    const stats = { 'proxy.process.http.current_client_connections': 17 };
    states.record(goodPoll({ poller: 'stat' }, sampleOf({ stats })));
    states.record(goodPoll({ poller: 'health' }));
    assert.equal(state().polls.connections, 17);
  });

  it('keep the known capacity while a Traffic Server that has just started has not read it', () => {
    const { states, state } = watched();
    states.record(goodPoll({}, sampleOf({ sent: { eth0: 5n } })));
    states.record(goodPoll({}, sampleOf({ sent: { eth0: 0n }, speedMbps: 0 })));
    assert.equal(state().polls.capacityKbps, 10_000_000);
  });
});

describe('a fault that only a stat poll finds', () => {
  const eth1 = { ...eth0, maxBandwidth: 5000 };
  const sent = (bytes: bigint) => sampleOf({ sent: { eth0: bytes } });
  const faults: readonly (readonly [what: string, polls: readonly ParsedPoll[]])[] = [
    ['no answer in time', [failedPoll({ poller: 'stat' })]],
    ['an answer that takes long', [goodPoll({ poller: 'stat', durationMs: 1500 }, sent(1000n))]],
    [
      'another rate',
      [
        goodPoll({ poller: 'stat', endMs: SECOND }, sent(1000n)),
        goodPoll({ poller: 'stat', endMs: 2 * SECOND }, sent(1_001_000n)),
      ],
    ],
  ];
  const slow: Threshold = { stat: 'queryTime', comparator: '<', value: 1000 };
  for (const [what, polls] of faults) {
    it(`does not make a cache flap if it passes its health polls: ${what}`, () => {
      const { states, events, state } = watched({ computedThresholds: [slow], monitoredInterfaces: [eth1] });
      for (let turn = 0; turn < 3; turn++) {
        states.record(goodPoll({ poller: 'health' }, sent(1000n)));
        for (const poll of polls) states.record(poll);
        assert.equal(statusText(state().verdict), 'REPORTED - available');
      }
      assert.equal(events.length, 1);
    });
  }

  it('asks for a health poll at its start and at its end', () => {
    const { states, state } = watched({ hasIpv6: false });
    const asks = [goodPoll, goodPoll, failedPoll, failedPoll, goodPoll, goodPoll].map((poll) => {
      states.record(goodPoll());
      states.record(poll({ poller: 'stat' }));
      return state().polls.needsHealthPoll;
    });
    assert.deepEqual(asks, [false, false, true, false, true, false]);
  });

  it('does not count between health polls that are a few times rarer', () => {
    const { states, state } = watched({ hasIpv6: false });
    for (let second = 1; second <= 300; second++) {
      if (second % 30 === 1) states.record(goodPoll({ poller: 'health', endMs: second * SECOND }));
      if (second % 6 === 0) states.record(failedPoll({ poller: 'stat', endMs: second * SECOND }));
      assert.equal(state().verdict?.isAvailable, true);
    }
  });

  it('does not take down the only family that health polls reach', () => {
    const { states, events, state } = watched();
    for (let turn = 0; turn < 3; turn++) {
      states.record(goodPoll({ poller: 'health' }));
      states.record(failedPoll({ poller: 'health', family: 'ipv6' }));
      states.record(failedPoll({ poller: 'stat' }));
      assert.deepEqual([state().verdict?.ipv4Available, state().verdict?.ipv6Available], [true, false]);
    }
    assert.equal(events.length, 1);
  });

  it('asks for a health poll if the cache itself asks not to be used', () => {
    const { states, state } = watched();
    states.record(goodPoll({ poller: 'stat' }));
    states.record(goodPoll({ poller: 'stat' }, sampleOf({ notAvailable: true })));
    assert.equal(state().polls.needsHealthPoll, true);
  });
});

describe('a threshold on a statistic of the payload', () => {
  it('is checked by stat polls, and the result stays valid during health polls until the next one (D35)', () => {
    const { states, events, state } = watched({ rawThresholds: [memoryThreshold] });
    states.record(goodPoll({ poller: 'health' }));
    assert.equal(state().verdict?.isAvailable, true);
    states.record(goodPoll({ poller: 'stat' }, withMemory(50)));
    assert.equal(state().polls.needsHealthPoll, true);
    for (let poll = 0; poll < 3; poll++) {
      states.record(goodPoll({ poller: 'health' }));
      assert.equal(statusText(state().verdict), tooLow);
      assert.equal(state().verdict?.isAvailable, false);
    }
    states.record(goodPoll({ poller: 'stat' }, withMemory('150')));
    assert.equal(state().polls.needsHealthPoll, true);
    states.record(goodPoll());
    assert.equal(state().verdict?.isAvailable, true);
    assert.equal(events.length, 3);
  });

  for (const value of [50, '50', '5e1', '+50.0', '.5e2']) {
    it(`is violated by ${JSON.stringify(value)}`, () => {
      const { states, state } = watched({ rawThresholds: [memoryThreshold] });
      states.record(goodPoll({ poller: 'stat' }, withMemory(value)));
      states.record(goodPoll());
      assert.equal(statusText(state().verdict), tooLow);
    });
  }

  for (const value of [true, 'plenty', '', ' 50', '0x10', [50], null, undefined]) {
    it(`passes if the payload has ${JSON.stringify(value)} for it`, () => {
      const { states, state } = watched({ rawThresholds: [memoryThreshold] });
      states.record(goodPoll({ poller: 'stat' }, withMemory(value)));
      states.record(goodPoll());
      assert.equal(state().verdict?.isAvailable, true);
    });
  }

  it('expires if stat polls keep failing while health polls pass', () => {
    const { states, state } = watched({ rawThresholds: [memoryThreshold] });
    states.record(goodPoll({ poller: 'stat' }, withMemory(50)));
    for (let turn = 0; turn < 100; turn++) {
      states.record(failedPoll({ poller: 'stat' }));
      states.record(goodPoll({ poller: 'health' }));
      if (turn === 0) assert.equal(statusText(state().verdict), tooLow, 'a single failure does not clear it');
    }
    assert.equal(statusText(state().verdict), 'REPORTED - available');
  });

  it('stays while the whole cache is away, so that it does not return before its next stat poll', () => {
    const { states, state } = watched({ rawThresholds: [memoryThreshold] });
    let endMs = 0;
    const next = (poller: 'health' | 'stat') => {
      endMs += SECOND;
      return { poller, endMs };
    };
    for (let outage = 0; outage < 5; outage++) {
      states.record(goodPoll(next('stat'), withMemory(50)));
      // The first stat poll fails before a health poll does.
      for (let poll = 0; poll < 10; poll++)
        states.record(failedPoll(next(poll % 2 === 0 ? 'stat' : 'health')));
      states.record(goodPoll(next('health')));
      assert.equal(statusText(state().verdict), tooLow, `outage ${outage}`);
    }
  });

  it('is cleared when polling of the cache stops', () => {
    const { states, state } = watched({ rawThresholds: [memoryThreshold] });
    states.record(goodPoll({ poller: 'stat' }, withMemory(50)));
    states.apply(configOf([monitoredCache({ status: 'ONLINE' })], { gatedBy: 'stat' }), 0);
    states.apply(configOf([monitoredCache()], { gatedBy: 'stat' }), 0);
    states.record(goodPoll({ poller: 'health' }));
    assert.equal(state().verdict?.isAvailable, true);
  });
});

describe('the readiness gate with stat polling', () => {
  it('does not count health polls, good or bad', () => {
    const { states } = watched();
    states.record(goodPoll({ poller: 'health' }));
    states.record(goodPoll({ poller: 'health', endMs: 2 * SECOND }));
    states.record(failedPoll({ poller: 'health' }));
    assert.equal(states.isComplete, false);
  });

  it('counts a cache once its statistics are enough, or its stat poll fails', () => {
    const { states } = watched();
    states.record(goodPoll());
    states.record(goodPoll({ poller: 'stat' }));
    assert.equal(states.isComplete, false);
    states.markPolled(monitoredCache().name);
    assert.equal(states.isComplete, true);
    states.markPolled(monitoredCache().name);
    assert.equal(states.isComplete, true);

    const failing = watched();
    failing.states.record(failedPoll({ poller: 'health', family: 'ipv6' }));
    assert.equal(failing.states.isComplete, false);
    failing.states.record(failedPoll({ poller: 'stat' }));
    assert.equal(failing.states.isComplete, false, 'IPv4 has had no health poll');
    failing.states.record(failedPoll({ poller: 'health' }));
    assert.equal(failing.states.isComplete, true);
  });
});

describe('the last good result of a cache', () => {
  it('stays current after failed polls over the other family, until its own family fails', () => {
    const { states, state } = watched();
    const found: boolean[] = [];
    const poll = (family: 'ipv4' | 'ipv6', isGood: boolean) => {
      states.record(isGood ? goodPoll({ family }) : failedPoll({ family }));
      found.push(state().polls.health.isAnswering);
    };
    for (let turn = 0; turn < 3; turn++) {
      poll('ipv4', true);
      poll('ipv6', false);
    }
    poll('ipv4', false);
    poll('ipv6', false);
    poll('ipv4', true);
    poll('ipv4', false);
    assert.deepEqual(found, [true, true, true, true, true, true, false, false, true, false]);
  });
});

describe('a change in Traffic Ops or in a setting', () => {
  it('clears the violation of a removed threshold, even while stat polls fail', () => {
    const { states, state } = watched({ rawThresholds: [memoryThreshold] });
    states.record(goodPoll({ poller: 'health' }));
    states.record(goodPoll({ poller: 'stat' }, withMemory(50)));
    states.apply(configOf([monitoredCache()], { gatedBy: 'stat' }), 0);
    for (let turn = 0; turn < 100; turn++) {
      states.record(failedPoll({ poller: 'stat' }));
      states.record(goodPoll({ poller: 'health' }));
    }
    assert.equal(statusText(state().verdict), 'REPORTED - available');
  });

  it('marks a family down when polling over it stops', () => {
    const { states, state } = watched();
    for (const family of ['ipv4', 'ipv6'] as const) states.record(goodPoll({ family }));
    states.apply(configOf([monitoredCache()], { protocol: 'ipv4only' }), 0);
    for (let turn = 0; turn < 100; turn++) states.record(goodPoll());
    assert.equal(state().verdict?.ipv6Available, false);
  });
});
