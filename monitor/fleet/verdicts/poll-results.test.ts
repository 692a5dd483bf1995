import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { findingsOf } from '../../health/findings.ts';
import type { Hold } from '../../health/hold.ts';
import { LocalPolls } from '../../health/local-polls.ts';
import type { ParsedPoll, PollerName } from '../../health/parsed-poll.ts';
import { statusText, UNMEASURED } from '../../health/status-text.ts';
import { DOWN } from '../../health/verdict.ts';
import { opinionResult, scheduledPoll } from './poll-results.ts';
import { type FleetOptions, REPLIES, type Reply } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import type { ResultRules } from './verdicts-config.ts';

const cache = cacheName('a1-0');
const BOTH = ['ipv4', 'ipv6'] as const;
const PROTECTED = { protection: { 'health.min.available.percent': 50, 'health.hold.max.ms': 120_000 } };

const pollOf = ({ outcome }: Reply, endMs: number, poller: PollerName = 'health'): ParsedPoll => ({
  ...{ cache, family: 'ipv4', poller, outcome },
  ...{ endMs, monotonicMs: endMs, durationMs: 5 },
});

describe("the owner's report", () => {
  type Step = readonly [poller: PollerName, reply: keyof typeof REPLIES];
  const GOOD: Step = ['health', 'healthy'];

  /** Returns what the state machine learns from the last of these polls. */
  function after(steps: readonly Step[], options: FleetOptions = {}, rules: Partial<ResultRules> = {}) {
    const { states, verdicts } = new ScriptedFleet(options).monitor('a-0');
    const results = steps.map(([poller, reply], index) => {
      const poll = pollOf(REPLIES[reply], index * INTERVAL_MS, poller);
      states.tracked.record(poll);
      const state = states.tracked.get(cache) ?? assert.fail();
      return scheduledPoll(state, poll, REPLIES[reply].response, null, {
        ...verdicts.known.config,
        ...rules,
      });
    });
    return results.at(-1) ?? assert.fail();
  }

  it('does not count an error page as proof that a new monitor reaches the cache', () => {
    assert.equal(after([['health', 'forbidden']]).showsReach, false);
    assert.equal(after([GOOD]).showsReach, true);
  });

  it('leaves out a large stat poll that times out on a healthy cache', () => {
    assert.equal(after([GOOD, ['stat', 'silent']]).finding, null);
  });

  it('has no failure for a family that its host lacks, so that no other group takes over', () => {
    assert.equal(after([['health', 'refusing']]).finding?.result, 'failed');
    assert.equal(after([['health', 'refusing']], {}, { missingFamily: 'ipv4' }).finding?.result, 'unhealthy');
  });

  it('keeps a cache down while it is held after an overload', () => {
    const { finding } = after([GOOD, ['health', 'overloaded'], GOOD], { profile: PROTECTED });
    assert.match(statusText(finding?.verdict), /held until/);
  });

  describe('on a drained cache, for monitors that have it in service again,', () => {
    const drained = { servers: { [cache]: { status: 'ADMIN_DOWN' } } } as const;

    it('says whether it is healthy', () => {
      assert.equal(after([GOOD], drained).finding?.result, 'healthy');
      assert.equal(after([['health', 'withdrawn']], drained).finding?.result, 'unhealthy');
    });

    it('waits for a health poll', () => {
      assert.equal(after([['stat', 'healthy']], drained).finding, null);
    });
  });

  describe('says that it cannot rule out the violation of a threshold on a statistic', () => {
    const thresholds = [
      { stat: 'proxy.process.http.current_client_connections', comparator: '<', value: 9 },
    ] as const;
    const LOST: Step = ['stat', 'silent'];
    for (const [title, steps, profile, hasStatPolls, expected] of [
      ['before the first stat poll', [], { thresholds }, true, ['statistics']],
      ['but not after it', [['stat', 'healthy']], { thresholds }, true, undefined],
      ['but not if stat polls keep failing', [GOOD, LOST, LOST, LOST], { thresholds }, true, undefined],
      ['but not if stat polls are off', [], { thresholds }, false, undefined],
      ['but not without such a threshold', [], {}, true, undefined],
    ] as const) {
      it(title, () => {
        const { finding } = after([...steps, GOOD], { profile }, { hasStatPolls });
        assert.deepEqual([finding?.result, finding?.lacks], ['healthy', expected]);
      });
    }
  });
});

describe("a deputy's report over IPv4", () => {
  const UP = { ...DOWN, isAvailable: true, ipv4Available: true, ipv6Available: true };
  const HOLD: Hold = { errors: null, count: 1, firstMs: 0, untilMs: 15_000 };
  const EJECTION: Hold = { ...HOLD, errors: { share: 0.5, typicalShare: 0, limitPercent: 10 } };
  const NO_EXPORTER: Reply = {
    response: 'some',
    outcome: { kind: 'error', reason: `${UNMEASURED}bad HTTP status: 404`, isServing: true },
  };

  /** Returns the result for a cache that has been up over both families. */
  function opinion(reply: Reply, profile: FleetOptions['profile'] = {}, hold: Hold | null = null) {
    const { caches } = new ScriptedFleet({ families: BOTH, profile }).monitor('b-0').verdicts.known;
    const address = caches.find(cache, 'ipv4') ?? assert.fail();
    const { state } = address.cache;
    caches.update(address.cache, { ...state, decided: UP, hold });
    const evaluation = new LocalPolls().record(state.monitored, pollOf(reply, 0));
    const { result, verdict } = opinionResult(address, evaluation, 'both', 0);
    return { result, verdict, text: statusText(verdict), overload: findingsOf(verdict.cause).overload };
  }

  it('leaves a healthy cache up over IPv6', () => {
    assert.equal(opinion(REPLIES.healthy).verdict.ipv6Available, true);
  });

  it('does not leave an overloaded cache up over IPv6', () => {
    assert.equal(opinion(REPLIES.overloaded).verdict.isAvailable, false);
  });

  it("does not cut the owner's hold short", () => {
    const { result, verdict, text } = opinion(REPLIES.healthy, PROTECTED, HOLD);
    assert.deepEqual([result, verdict.isAvailable], ['unhealthy', false]);
    assert.match(text, /held until/);
  });

  it('lets a minimum keep a cache whose exporter is broken', () => {
    const { text, overload } = opinion(NO_EXPORTER, PROTECTED);
    assert.deepEqual([text, overload], [`${UNMEASURED}bad HTTP status: 404; serving on IPv4`, 'unmeasured']);
  });

  it('names no family for a broken exporter if the profile has no protections', () => {
    assert.equal(
      opinion(NO_EXPORTER, { protection: { 'health.min.available.percent': 0 } }).text,
      `${UNMEASURED}bad HTTP status: 404`,
    );
  });

  it('does not let a minimum keep an ejected cache because its exporter breaks too', () => {
    const { text, overload } = opinion(NO_EXPORTER, PROTECTED, EJECTION);
    assert.deepEqual([text, overload], ['bad HTTP status: 404', undefined]);
  });

  it('does not let a minimum keep a dead cache', () => {
    const { text, overload } = opinion(REPLIES.refusing, PROTECTED);
    assert.deepEqual([text, overload], ['connection refused', undefined]);
  });
});
