import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { CacheState } from '../../health/cache-state.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import { statusText } from '../../health/status-text.ts';
import { monitoredCache } from '../../health/testing/builders.ts';
import type { Verdict } from '../../health/verdict.ts';
import { type Address, newAddress } from './address.ts';
import { haveMostDeputiesFailed } from './deputies.ts';
import type { Observation } from './observation.ts';
import { type AddressVerdict, addressVerdict, cacheVerdict } from './published-verdict.ts';
import { NEVER, newObserver, type Observer } from './roster-rows.ts';
import { type Decision, decide, type Facts } from './rule.ts';
import { HOP_MS, measuringMs, REQUEST_MS } from './timing.ts';
import { NO_CONFIG } from './verdicts-config.ts';

const NOW = 100_000;

const observerOf = (name: string): Observer => ({
  ...newObserver({ group: groupName(name.slice(0, 1)), name, sharesPaths: true }),
  ...{ heardMs: NOW, respondedMs: NOW },
});

/** Group `a` owns the cache. */
const [a0, a1, b0, c0] = [observerOf('a-0'), observerOf('a-1'), observerOf('b-0'), observerOf('c-0')];

const TEXTS = {
  healthy: 'REPORTED - available',
  unhealthy: 'REPORTED - loadavg too high (30.00 > 25.00)',
  failed: 'timed out',
};

const verdictOf = (text: string, isAvailable = false): Verdict => ({
  ...{ isAvailable, ipv4Available: isAvailable, ipv6Available: false },
  cause: parseStatusText(text),
});

const poll = (
  observer: Observer,
  result: Observation['result'],
  changes: Partial<Observation> = {},
): Observation => ({
  ...{ observer, result, verdict: verdictOf(TEXTS[result], result === 'healthy') },
  ...{ isScheduled: true, isConfirmed: true, atMs: NOW, sinceMs: result === 'healthy' ? null : NOW },
  ...{ lastPollMs: NOW, sequence: 1, changedMs: NOW, ...changes },
});

const opinion: typeof poll = (observer, result, changes) =>
  poll(observer, result, { isScheduled: false, ...changes });

const LAST = poll(a0, 'healthy', { atMs: NOW - 3000 });

const factsOf = (observations: readonly Observation[], changes: Partial<Facts>): Facts => ({
  ...{ status: 'REPORTED', observations, last: LAST, answeredMs: LAST.atMs, overloadsSinceMs: NEVER },
  ...{ protocol: 'optimistic', usesSecondOpinions: true, isOverdue: false },
  cachegroupFailure: null,
  hasEnded: false,
  hasAnswered: () => true,
  isOwner: ({ group }) => group === 'a',
  normallyReaches: () => true,
  awaited: () => [a0, b0, c0],
  otherFamily: () => null,
  ...changes,
});

function assertRow(
  observations: readonly Observation[],
  changes: Partial<Facts>,
  row: Decision['row'],
  by: Observation | null,
): void {
  for (const order of [observations, observations.toReversed()])
    assert.deepEqual(decide(factsOf(order, changes)), { row, by });
}

const [up, unhealthy, failed] = [poll(a0, 'healthy'), poll(a0, 'unhealthy'), poll(a0, 'failed')];
const deputyUp = opinion(b0, 'healthy');
const OVERDUE = { isOverdue: true };
const PESSIMISTIC = { protocol: 'pessimistic', usesSecondOpinions: false } as const;

describe('row "status"', () => {
  const adminDown = { status: 'ADMIN_DOWN' } as const;
  it('comes first for a cache that is not REPORTED', () => assertRow([up], adminDown, 'status', up));
  it('prefers an answer to a failure', () => assertRow([failed, deputyUp], adminDown, 'status', deputyUp));
  it('prefers a failure to the last state', () => assertRow([failed], adminDown, 'status', failed));
  it('falls back to the last state', () => assertRow([], adminDown, 'status', LAST));
});

describe('row "owner"', () => {
  const memberUp = poll(a1, 'healthy');
  it('outranks other pollers and second opinions', () =>
    assertRow([unhealthy, deputyUp, poll(c0, 'healthy')], {}, 'owner', unhealthy));
  it("outranks another member's failure", () => assertRow([failed, memberUp], {}, 'owner', memberUp));
  it('takes the healthy answer if optimistic', () => assertRow([unhealthy, memberUp], {}, 'owner', memberUp));
  it('takes the unhealthy answer if pessimistic', () =>
    assertRow([unhealthy, memberUp], PESSIMISTIC, 'owner', unhealthy));
  it('takes the newest of equal answers', () => assertRow([LAST, memberUp], {}, 'owner', memberUp));
});

describe('an answer that is followed by bad news', () => {
  const memberFailed = poll(a1, 'failed');
  it('counts during the wait', () => assertRow([LAST, memberFailed], {}, 'owner', LAST));
  it('does not count after the wait', () => assertRow([LAST, memberFailed], OVERDUE, 'down', memberFailed));
  it('yields to an unhealthy answer after the wait, even from a monitor that does not normally reach the cache', () => {
    const news = poll(a1, 'unhealthy');
    assertRow([LAST, news], { ...OVERDUE, normallyReaches: () => false }, 'owner', news);
  });
  it("does not count after the wait if the same monitor's next poll is late", () =>
    assertRow([{ ...LAST, sinceMs: NOW }], OVERDUE, 'unknown', LAST));
  it('counts if the news came at about the same time', () => {
    const times = { sinceMs: LAST.atMs + HOP_MS, atMs: LAST.atMs + REQUEST_MS };
    assertRow([LAST, { ...memberFailed, ...times }], OVERDUE, 'owner', LAST);
  });
  it('does not count if a later poll repeats that news', () => {
    const repeated = { ...memberFailed, sinceMs: LAST.atMs };
    assertRow([LAST, repeated], OVERDUE, 'down', repeated);
  });
  it('counts if the news began before it', () =>
    assertRow([LAST, { ...memberFailed, sinceMs: LAST.atMs - HOP_MS }], OVERDUE, 'owner', LAST));
  it('counts if the news has a lower rank', () =>
    assertRow([LAST, opinion(b0, 'failed')], OVERDUE, 'owner', LAST));
  it('becomes a last state if the failing monitor does not normally reach the cache', () =>
    assertRow([LAST, memberFailed], { ...OVERDUE, normallyReaches: (one) => one !== a1 }, 'unknown', LAST));
});

describe('row "other"', () => {
  it('takes a second opinion if the owner fails', () =>
    assertRow([failed, deputyUp], OVERDUE, 'other', deputyUp));
  it("prefers another group's scheduled poll to a second opinion", () => {
    const scheduled = poll(c0, 'unhealthy');
    assertRow([failed, deputyUp, scheduled], {}, 'other', scheduled);
  });
  it("ranks an owner's second opinion like any other", () => {
    const own = opinion(a1, 'healthy');
    assertRow([own], {}, 'other', own);
  });
  it('ignores deputies if second opinions are off', () =>
    assertRow([failed, deputyUp], { usesSecondOpinions: false }, 'down', failed));
  it('follows a deputy if the cache has no poller, even if second opinions are off', () =>
    assertRow([deputyUp], { usesSecondOpinions: false }, 'other', deputyUp));
});

const OVERLOAD = poll(a0, 'unhealthy', {
  verdict: verdictOf('REPORTED - available; eth0: maximum bandwidth exceeded'),
});

describe('a cache that was overloaded when its owner last reached it', () => {
  const intervalMs = 3000;
  const after = (polls: number, last = OVERLOAD): Partial<Facts> => ({
    last,
    overloadsSinceMs: NOW + polls * intervalMs - measuringMs({ ...NO_CONFIG, intervalMs }),
  });
  it('stays down against a healthy second opinion for 12 polls', () => {
    assertRow([failed, deputyUp], after(11), 'other', OVERLOAD);
    assertRow([failed, deputyUp], after(12), 'other', deputyUp);
  });
  it('also stays down if it broke a threshold on statistics', () => {
    const last = {
      ...OVERLOAD,
      verdict: verdictOf('REPORTED - proxy.process.connections too high (9.00 > 5.00)'),
    };
    assertRow([failed, deputyUp], after(1, last), 'other', last);
  });
  it("follows another group's scheduled poll", () => {
    const scheduled = poll(b0, 'healthy');
    assertRow([failed, scheduled], after(1), 'other', scheduled);
  });
  it('follows an unhealthy second opinion', () => {
    const ofDeputy = opinion(b0, 'unhealthy');
    assertRow([failed, ofDeputy], after(1), 'other', ofDeputy);
  });
  it('follows a second opinion that can see the cause', () =>
    assertRow([failed, deputyUp], after(1, unhealthy), 'other', deputyUp));
  it('follows a second opinion if the overload came from a second opinion', () =>
    assertRow([failed, deputyUp], after(1, { ...OVERLOAD, isScheduled: false }), 'other', deputyUp));
});

describe('row "waiting"', () => {
  const allFailed = [failed, opinion(b0, 'failed'), opinion(c0, 'failed')];
  it('keeps the last state until all monitors have failed', () =>
    assertRow(allFailed.slice(0, 2), {}, 'waiting', LAST));
  it('ends when all monitors have failed', () =>
    assert.deepEqual(decide(factsOf(allFailed, {})), { row: 'down', by: failed }));
  it('ignores failures from before the last answer', () =>
    assertRow(allFailed.with(2, opinion(c0, 'failed', { atMs: LAST.atMs })), {}, 'waiting', LAST));
  it('ends when the time is over', () => assertRow([failed], OVERDUE, 'down', failed));
  it('does not apply without second opinions', () =>
    assertRow([failed], { usesSecondOpinions: false }, 'down', failed));
});

describe('row "down"', () => {
  const answeredMs = NOW + 2 * HOP_MS;
  const memberUp = poll(a1, 'healthy');
  it('needs a confirmed failure', () =>
    assertRow([{ ...failed, isConfirmed: false }], OVERDUE, 'unknown', LAST));
  it('needs a monitor that normally reaches the cache', () =>
    assertRow([failed], { ...OVERDUE, normallyReaches: () => false }, 'unknown', LAST));
  it('accepts the second opinion of such a monitor', () => {
    const ofDeputy = opinion(b0, 'failed');
    assertRow([failed, ofDeputy], { ...OVERDUE, normallyReaches: (one) => one === b0 }, 'down', ofDeputy);
  });
  it('accepts such a monitor of the other IP family, if that takes the cache down', () => {
    const beside = (...observations: Observation[]): Partial<Facts> => ({
      ...{ ...OVERDUE, normallyReaches: () => false },
      otherFamily: () => factsOf(observations, OVERDUE),
    });
    assertRow([failed], beside(failed), 'down', failed);
    assertRow([failed], beside(failed, deputyUp), 'unknown', LAST);
    assertRow([opinion(b0, 'failed')], beside(failed), 'unknown', LAST);
  });
  it('does not apply if any monitor has had an answer since the failure began', () => {
    const repeated = { ...failed, atMs: answeredMs + 3000 };
    assertRow([repeated], { ...OVERDUE, answeredMs }, 'down', repeated);
    assertRow([repeated], { ...OVERDUE, answeredMs: answeredMs + 1 }, 'unknown', LAST);
  });
  it('does not apply if the last failed poll is older than an answer', () => {
    assertRow([failed], { ...OVERDUE, answeredMs: failed.atMs }, 'down', failed);
    assertRow([failed], { ...OVERDUE, answeredMs: failed.atMs + 1 }, 'unknown', LAST);
  });
  it('ignores that answer without second opinions', () =>
    assertRow([failed], { usesSecondOpinions: false, answeredMs: answeredMs + 1 }, 'down', failed));
  it('outranks answers if pessimistic', () => assertRow([failed, memberUp], PESSIMISTIC, 'down', failed));
  it('does not outrank them with a failed second opinion', () =>
    assertRow([opinion(b0, 'failed'), memberUp], PESSIMISTIC, 'owner', memberUp));
  it('outranks them with a failed poll, even beside a failed second opinion', () =>
    assertRow([opinion(b0, 'failed'), failed, memberUp], PESSIMISTIC, 'down', failed));
});

describe('rows "unknown" and "no-state"', () => {
  const stranger = { ...OVERDUE, last: null, normallyReaches: () => false };
  it('keep the last state without observations', () => assertRow([], {}, 'unknown', LAST));
  it('have no verdict without a last state', () => assertRow([], { last: null }, 'no-state', null));
  it('take any confirmed failure without a last state', () =>
    assertRow([failed], stranger, 'no-state', failed));
  const unconfirmed = { ...failed, isConfirmed: false };
  it('ignore an unconfirmed failure', () => assertRow([unconfirmed], stranger, 'no-state', null));
  it('take an unconfirmed failure after the end of a last state, but only from an owner', () => {
    const moved = { ...stranger, hasEnded: true };
    assertRow([unconfirmed], moved, 'no-state', unconfirmed);
    assertRow([unconfirmed], { ...moved, isOwner: () => false }, 'no-state', null);
  });
});

/** Returns what monitor `self` publishes. */
function published(
  observations: readonly Observation[],
  changes: Partial<Facts> = {},
  { self = c0, family = 'ipv4' as Family } = {},
): AddressVerdict | null {
  const facts = factsOf(observations, changes);
  const monitored = monitoredCache({ status: facts.status as 'REPORTED' });
  const cache = {
    ...{ name: monitored.name, cachegroup: cachegroupName('lima'), state: { monitored } as CacheState },
    ...{ timeoutMs: 2000, families: [family], addresses: [], index: 0, block: null },
  };
  const address = {
    ...newAddress(cache, family, NOW),
    observations,
    own: observations.find(({ observer }) => observer === self) ?? null,
    decision: decide(facts),
    lostPaths: observations.filter(({ result, isScheduled }) => result === 'failed' && isScheduled),
  };
  return addressVerdict(address as Address, facts.usesSecondOpinions);
}

describe('the published status', () => {
  const [memberUp, bFailed, cFailed] = [poll(a1, 'healthy'), opinion(b0, 'failed'), opinion(c0, 'failed')];
  const cases: readonly (readonly [
    what: string,
    result: AddressVerdict | null,
    isAvailable: boolean,
    text: string,
  ])[] = [
    ["the owner's answer", published([up]), true, TEXTS.healthy],
    ['an answer beside a failed second opinion', published([up, bFailed]), true, TEXTS.healthy],
    ['a wait', published([failed]), true, TEXTS.healthy],
    ['a lost path', published([failed, deputyUp]), true, 'REPORTED - down from a, up from b: timed out'],
    ["another member's failure", published([failed, memberUp]), true, TEXTS.healthy],
    [
      "this member's failure",
      published([failed, memberUp], {}, { self: a0 }),
      true,
      'REPORTED - down from a-0, up from a-1: timed out',
    ],
    [
      'an unhealthy second opinion',
      published([failed, opinion(b0, 'unhealthy')]),
      false,
      'REPORTED - down from a, unhealthy from b (loadavg too high (30.00 > 25.00)): timed out',
    ],
    [
      'an earlier overload',
      published([failed, deputyUp], { last: OVERLOAD }),
      false,
      'REPORTED - overloaded when it last answered; down from a: timed out',
    ],
    [
      'failures of all groups, the pollers first',
      published([bFailed, opinion(a0, 'failed'), poll(c0, 'failed')]),
      false,
      'REPORTED - down from c, a, b: timed out',
    ],
    ['a failure of one group', published([failed], OVERDUE), false, 'REPORTED - timed out'],
    [
      'failures without second opinions',
      published([failed, bFailed], PESSIMISTIC),
      false,
      'REPORTED - timed out',
    ],
    [
      'a last state',
      published([cFailed, bFailed], { ...OVERDUE, normallyReaches: () => false }),
      true,
      'REPORTED - available; last known state, the cache does not answer b, c',
    ],
  ];
  for (const [what, result, isAvailable, text] of cases) {
    it(`for ${what}`, () =>
      assert.deepEqual([result?.verdict.isAvailable, statusText(result?.verdict)], [isAvailable, text]));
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

  it('is up if either IP family is, with the text of the latest poll', () => {
    const parts = [published([failed], OVERDUE, { family: 'ipv6' }), published([LAST])] as AddressVerdict[];
    for (const order of [parts, parts.toReversed()]) {
      const { cause, ...flags } = cacheVerdict(order).verdict;
      assert.deepEqual(flags, { isAvailable: true, ipv4Available: true, ipv6Available: false });
      assert.equal(statusText({ cause }), 'REPORTED - timed out');
    }
    assert.equal(cacheVerdict([]).verdict.isAvailable, false);
  });
});

describe('the wait for second opinions over the second IP family', () => {
  function deadlineAfter(answer: Observation): number {
    const addresses: Address[] = [];
    const state = { monitored: monitoredCache() } as CacheState;
    const cache = {
      ...{ name: state.monitored.name, cachegroup: cachegroupName('a1'), state, addresses },
      ...{ timeoutMs: 2000, families: [], index: 0, block: null },
    };
    const [ipv4, ipv6] = [newAddress(cache, 'ipv4', 0), newAddress(cache, 'ipv6', 0)];
    addresses.push(ipv4, ipv6);
    ipv4.startDoubt(3000, NOW);
    ipv4.setNeedsDeputies(true, NOW);
    ipv6.add(answer, a0.group, answer.atMs);
    ipv6.startDoubt(3000, NOW + 2000);
    return ipv6.deadlineMs - NOW;
  }

  it('ends with that of the first, if the cache has been silent since that began', () =>
    assert.equal(deadlineAfter(LAST), 3000));

  for (const isUndated of [false, true]) {
    it(`is a whole one after ${isUndated ? 'an undated' : 'a dated'} answer`, () =>
      assert.equal(deadlineAfter(opinion(b0, 'healthy', { isUndated, atMs: NOW + 300 })), 5000));
  }
});

describe('the last deputy gets no extra time', () => {
  const [owners, b1] = [[poll(a0, 'failed'), poll(a1, 'failed')], observerOf('b-1')];
  const isLast = (...others: Observation[]) =>
    haveMostDeputiesFailed({ observations: [...owners, ...others], path: '', answeredMs: NEVER });

  it('after two failed second opinions', () => {
    assert.equal(isLast(opinion(b0, 'failed')), false);
    assert.equal(isLast(opinion(b0, 'failed'), opinion(c0, 'failed')), true);
  });

  it('after two failed polls by a second group, as in a handover', () => {
    assert.equal(isLast(poll(b0, 'failed'), poll(b1, 'healthy')), false);
    assert.equal(isLast(poll(b0, 'failed'), poll(b1, 'failed')), true);
  });

  it('whichever of two unequal groups reported first', () => {
    for (const observations of [
      [poll(b0, 'failed'), ...owners],
      [...owners, poll(b0, 'failed')],
    ])
      assert.equal(haveMostDeputiesFailed({ observations, path: '', answeredMs: NEVER }), false);
  });
});
