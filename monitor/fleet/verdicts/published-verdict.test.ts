import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { Findings } from '../../health/cause.ts';
import { described, isEjection } from '../../health/findings.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import { NO_PROTECTION } from '../../health/protection.ts';
import { statusText, UNMEASURED } from '../../health/status-text.ts';
import { monitoredCache } from '../../health/testing/builders.ts';
import { DOWN } from '../../health/verdict.ts';
import type { LocalState } from './address.ts';
import { type Address, newAddress } from './address.ts';
import { isAnswer, type Observation } from './observation.ts';
import { type AddressVerdict, addressVerdict, cacheVerdict } from './published-verdict.ts';
import { newObserver, type Observer } from './roster-rows.ts';
import { decide, type Facts } from './rule.ts';
import { usualFacts } from './testing/facts.ts';
import { NEVER } from './timing.ts';

const NOW = 100_000;

const observerOf = (group: string, name: string): Observer =>
  newObserver({ group: groupName(group), name, sharesPaths: name !== '' });

/** Group `a` owns the cache. Its older monitors have no name. */
const [a0, a1, older] = [observerOf('a', 'a-0'), observerOf('a', 'a-1'), observerOf('a', '')];
const [b0, c0] = [observerOf('b', 'b-0'), observerOf('c', 'c-0')];

const LOAD = 'loadavg too high (30.00 > 25.00)';
const FULL = 'REPORTED - available; eth0: maximum bandwidth exceeded';
const TEXTS = { healthy: 'REPORTED - available', unhealthy: `REPORTED - ${LOAD}`, failed: 'timed out' };

function poll(
  observer: Observer,
  result: Observation['result'],
  text = TEXTS[result],
  findings?: Findings,
): Observation {
  const isAvailable = result === 'healthy';
  const cause = findings ? described(text, findings) : parseStatusText(text);
  return {
    ...{ observer, result, verdict: { ...DOWN, isAvailable, ipv4Available: isAvailable, cause } },
    ...{ isScheduled: true, isConfirmed: true, atMs: NOW, sinceMs: isAvailable ? null : NOW },
    ...{ lastPollMs: NOW, sequence: 1, changedMs: NOW },
    ...(observer === older && { isUndated: true, isVerdict: true }),
  };
}

const opinion: typeof poll = (...rest) => ({ ...poll(...rest), isScheduled: false });
const earlier = (one: Observation): Observation => ({
  ...one,
  atMs: NOW - 3000,
  sinceMs: one.sinceMs && NOW - 3000,
});

const [up, failed, deputyUp] = [poll(a0, 'healthy'), poll(a0, 'failed'), opinion(b0, 'healthy')];
const OVERDUE = { isOverdue: true };

type Changes = Partial<Facts & { self: Observer; family: Family; monitored: MonitoredCache }>;

/** Returns what monitor `self` publishes. */
function published(observations: readonly Observation[], changes: Changes = {}): AddressVerdict | null {
  const { self = c0, family = 'ipv4', status = 'REPORTED', monitored = monitoredCache({ status }) } = changes;
  const facts: Facts = {
    ...usualFacts(observations, earlier(up), [a0, b0, c0]),
    ...changes,
  };
  const cache = {
    ...{ name: monitored.name, cachegroup: cachegroupName('lima'), state: { monitored } as LocalState },
    ...{ timeoutMs: 2000, families: [family], addresses: [], index: 0, isResting: false },
  };
  const address = {
    ...newAddress(cache, family, NOW),
    observations,
    own: observations.find(({ observer }) => observer === self) ?? null,
    decision: decide(facts),
    lostPaths: observations.filter((one) => !isAnswer(one) && one.isScheduled),
  };
  return addressVerdict(address as Address, facts.usesSecondOpinions);
}

describe('the published status', () => {
  const [memberUp, bFailed, cFailed] = [poll(a1, 'healthy'), opinion(b0, 'failed'), opinion(c0, 'failed')];
  const slowCause = described('REPORTED - queryTime too high', { overload: 'limit', isOnlySlow: true });
  const slow = { ...poll(a0, 'unhealthy'), verdict: { ...DOWN, cause: slowCause } };
  const late = { ...earlier(up), sinceMs: NOW };
  const olderText = 'REPORTED - down from a, b: id edge-1 url http://192.0.2.1/ fetch error: EOF';
  const cases: readonly (readonly [
    what: string,
    observations: readonly Observation[],
    changes: Changes,
    isAvailable: boolean,
    text: string,
  ])[] = [
    ["the owner's answer", [up], {}, true, TEXTS.healthy],
    ['an answer beside a failed second opinion', [up, bFailed], {}, true, TEXTS.healthy],
    ['a wait', [failed], {}, true, TEXTS.healthy],
    ['a lost path', [failed, deputyUp], {}, true, 'REPORTED - down from a, up from b: timed out'],
    ["another member's failure", [failed, memberUp], {}, true, TEXTS.healthy],
    [
      "this member's failure",
      [failed, memberUp],
      { self: a0 },
      true,
      'REPORTED - down from a-0, up from a-1: timed out',
    ],
    [
      "this member's failure beside an older member's answer",
      [failed, poll(older, 'healthy')],
      { self: a0 },
      true,
      'REPORTED - down from a-0, up from a: timed out',
    ],
    [
      "an older member's failure beside a current member's second opinion",
      [poll(older, 'failed'), opinion(a1, 'healthy')],
      {},
      true,
      'REPORTED - down from a, up from a-1: timed out',
    ],
    ['a slow path', [slow, deputyUp], {}, true, `${TEXTS.healthy}; slow only from a`],
    ['a slow deputy', [{ ...slow, observer: c0, isScheduled: false }, deputyUp], {}, true, TEXTS.healthy],
    ['a late poll beside a second opinion', [late, deputyUp], OVERDUE, true, TEXTS.healthy],
    ['a slow path to an overloaded cache', [slow, opinion(b0, 'unhealthy')], {}, false, TEXTS.unhealthy],
    [
      'an unhealthy second opinion',
      [failed, opinion(b0, 'unhealthy')],
      {},
      false,
      `REPORTED - down from a, unhealthy from b (${LOAD}): timed out`,
    ],
    [
      'an overload that a stand-in measures',
      [failed, poll(b0, 'unhealthy')],
      {},
      false,
      `REPORTED - down from a, unhealthy from b (${LOAD}): timed out`,
    ],
    [
      'an earlier overload',
      [failed, deputyUp],
      { last: poll(a0, 'unhealthy', FULL) },
      false,
      'REPORTED - overloaded when it last answered; down from a: timed out',
    ],
    [
      'an overload that another group found before its handover',
      [failed, opinion({ ...b0, takesOver: true }, 'healthy')],
      { last: opinion(c0, 'unhealthy', FULL) },
      false,
      'REPORTED - down from a, unhealthy from c (available; eth0: maximum bandwidth exceeded): timed out',
    ],
    [
      'failures of all groups, the pollers first',
      [bFailed, opinion(a0, 'failed'), poll(c0, 'failed')],
      {},
      false,
      'REPORTED - down from c, a, b: timed out',
    ],
    [
      "different errors, with the owner's",
      [bFailed, poll(a0, 'failed', 'bad HTTP status: 503')],
      OVERDUE,
      false,
      'REPORTED - down from a, b: bad HTTP status: 503',
    ],
    [
      'a failing exporter, with the error for which a minimum may keep the cache',
      [failed, opinion(b0, 'failed', `${UNMEASURED}EOF`, { overload: 'unmeasured' })],
      OVERDUE,
      false,
      `REPORTED - down from a, b: ${UNMEASURED}EOF`,
    ],
    ['a failure of one group', [failed], OVERDUE, false, 'REPORTED - timed out'],
    ["an older owner's failure", [poll(older, 'failed', olderText)], {}, false, olderText],
    [
      'failures without second opinions',
      [failed, bFailed],
      { usesSecondOpinions: false },
      false,
      'REPORTED - timed out',
    ],
    [
      'a late poll in a dead cachegroup',
      [late],
      { cachegroupFailure: poll(a0, 'failed', 'no cache of cachegroup lima answers') },
      false,
      'REPORTED - no cache of cachegroup lima answers',
    ],
    [
      'a last state',
      [cFailed, bFailed],
      { ...OVERDUE, normallyReaches: () => false },
      true,
      'REPORTED - available; last known state, the cache does not answer b, c',
    ],
    ['a last state that no monitor has tested', [], {}, true, TEXTS.healthy],
    [
      'a drained cache that an older member does not reach',
      [poll(older, 'unhealthy', 'ADMIN_DOWN - unavailable')],
      { status: 'ADMIN_DOWN' },
      false,
      'ADMIN_DOWN - unavailable',
    ],
    [
      'a drained cache that only an older member reaches',
      [failed, poll(older, 'unhealthy', 'ADMIN_DOWN - available')],
      { status: 'ADMIN_DOWN' },
      false,
      'ADMIN_DOWN - available',
    ],
  ];
  for (const [what, observations, changes, isAvailable, text] of cases) {
    it(`for ${what}`, () => {
      const { verdict } = published(observations, changes) ?? assert.fail();
      assert.deepEqual([verdict.isAvailable, statusText(verdict)], [isAvailable, text]);
    });
  }

  it('is missing without a state', () => assert.equal(published([], { last: null }), null));

  it('names the group that reaches the cache only if the cache is healthy', () => {
    assert.equal(published([failed, deputyUp])?.upFrom, 'b');
    assert.equal(published([failed, opinion(b0, 'unhealthy')])?.upFrom, null);
  });

  it('shows whether a cache that is out of service answers', () => {
    const results = [up, failed].map((one) => published([one], { status: 'ADMIN_DOWN' })?.verdict);
    assert.deepEqual(
      results.map((verdict) => verdict?.isAvailable),
      [true, false],
    );
    for (const verdict of results) assert.match(statusText(verdict), /^ADMIN_DOWN - /);
  });
});

describe('a cache with both IP families', () => {
  /** Returns the families over which it is up, and its verdict. The order of its addresses must not matter. */
  function over(ipv4: Observation, ipv6: Observation, changes: Changes = {}) {
    const part = (one: Observation, family: Family): AddressVerdict =>
      published([one], { ...OVERDUE, ...changes, family, answeredMs: NEVER }) ?? assert.fail();
    const parts = [part(ipv4, 'ipv4'), part(ipv6, 'ipv6')];
    const { verdict } = cacheVerdict(parts);
    assert.deepEqual(cacheVerdict(parts.toReversed()).verdict, verdict);
    return { ...verdict, text: statusText(verdict) };
  }
  const withMinimum = { monitored: monitoredCache({ protection: { ...NO_PROTECTION, minPercent: 50 } }) };
  const overloaded = poll(a0, 'unhealthy');
  const ejection =
    'share of 5xx too high (30 % > 10 %, cachegroup 1 %); held until 10:00:00 UTC, first ejection';
  const errors = { share: 0.3, limitPercent: 10, typicalShare: 0.01 };
  const ejected = poll(a0, 'unhealthy', `REPORTED - ${ejection}`, {
    hold: { errors, count: 1, firstMs: NOW, untilMs: NOW },
  });
  const overloadedOn = (family: Family): Findings => ({ overload: 'limit', overloadedOn: [family] });

  it('is up if either is, with the text of the latest poll', () => {
    const flags = [over(earlier(up), failed), over(failed, earlier(up))].map(({ cause, ...rest }) => rest);
    assert.deepEqual(flags, [
      { isAvailable: true, ipv4Available: true, ipv6Available: false, text: 'REPORTED - timed out' },
      { isAvailable: true, ipv4Available: false, ipv6Available: true, text: 'REPORTED - timed out' },
    ]);
    assert.equal(cacheVerdict([]).verdict.isAvailable, false);
  });

  it('counts as answering while it is drained, if either has even an unhealthy answer', () =>
    assert.equal(over(earlier(overloaded), failed, { status: 'ADMIN_DOWN' }).isAvailable, true));

  it('stays overloaded for a minimum after a failed poll over the other', () =>
    assert.equal(
      over(earlier(overloaded), failed, withMinimum).text,
      `${TEXTS.unhealthy}; overloaded on IPv4`,
    ));

  it('shows the newer of two overloads', () => {
    const newer = poll(
      a0,
      'unhealthy',
      'REPORTED - loadavg too high (40.00 > 25.00); overloaded on IPv6',
      overloadedOn('ipv6'),
    );
    assert.match(over(earlier(overloaded), newer, withMinimum).text, /\(40\.00 > 25\.00\)$/);
  });

  it('names no overload that has ended since the latest poll saw it', () => {
    const text = `${TEXTS.unhealthy}; overloaded on IPv4`;
    const [passed, dead] = [
      poll(a1, 'healthy', text, overloadedOn('ipv4')),
      poll(a1, 'unhealthy', text, overloadedOn('ipv4')),
    ];
    assert.equal(over(earlier(up), passed, withMinimum).text, TEXTS.healthy);
    assert.doesNotMatch(over(earlier(failed), dead, withMinimum).text, /overloaded|available/);
  });

  it('stays ejected after a failed poll over the other, but not after a healthy one', () => {
    assert.equal(isEjection(over(earlier(ejected), failed, withMinimum).cause), true);
    assert.equal(over(earlier(ejected), up, withMinimum).text, TEXTS.healthy);
  });
});
