import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName } from '../../../common/ids.ts';
import { described } from '../../health/findings.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import { monitoredCache } from '../../health/testing/builders.ts';
import type { Verdict } from '../../health/verdict.ts';
import type { LocalState } from './address.ts';
import { type Address, newAddress } from './address.ts';
import { haveMostDeputiesFailed } from './deputies.ts';
import type { Observation } from './observation.ts';
import { newObserver, type Observer } from './roster-rows.ts';
import { type Decision, decide, type Facts } from './rule.ts';
import { usualFacts } from './testing/facts.ts';
import { HOP_MS, measuringMs, NEVER, REQUEST_MS } from './timing.ts';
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
  ...usualFacts(observations, LAST, [a0, b0, c0]),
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
const NO_OPINIONS = { usesSecondOpinions: false };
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
  it('takes an overload before a withdrawal if optimistic, so that a minimum may keep the cache', () => {
    const withdrawn = poll(a1, 'unhealthy', { verdict: verdictOf('REPORTED - system.notAvailable == true') });
    assertRow([{ ...unhealthy, atMs: NOW - 1 }, withdrawn], {}, 'owner', { ...unhealthy, atMs: NOW - 1 });
  });
  it('ends an overload by the member that has exact rates, beside one that has just started', () =>
    assertRow([LAST, { ...memberUp, lacks: ['rates'] }], { last: OVERLOAD }, 'owner', LAST));
  it("takes a poll before an older member's verdict, which only seems newer", () =>
    assertRow([LAST, { ...memberUp, isUndated: true }], {}, 'owner', LAST));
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
  it('does not count either if that poll began right after it', () =>
    assertRow([{ ...LAST, sinceMs: LAST.atMs + 1 }], OVERDUE, 'unknown', LAST));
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
  it('stays down for longer if the deputy can take over, and will measure it', () =>
    assertRow([failed, opinion({ ...b0, takesOver: true }, 'healthy')], after(12), 'other', OVERLOAD));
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
  it('applies to the first failed deputy of a silent owner', () =>
    assertRow([opinion(b0, 'failed')], {}, 'waiting', LAST));
  it('does not apply in a dead cachegroup', () =>
    assertRow([failed], { cachegroupFailure: { ...failed, atMs: LAST.atMs } }, 'down', failed));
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
  it('does not outrank a healthy second opinion with a failed one', () =>
    assertRow([opinion(c0, 'failed'), deputyUp], PESSIMISTIC, 'other', deputyUp));
  it('does not outrank them with the failure of a stand-in that polls on', () =>
    assertRow([poll(b0, 'failed'), memberUp], PESSIMISTIC, 'owner', memberUp));
  it('names the deputy, and not a poller whose network may be at fault', () => {
    const ofDeputy = opinion(b0, 'failed');
    assertRow([{ ...failed, isConfirmed: false }, ofDeputy], PESSIMISTIC, 'down', ofDeputy);
  });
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
    const moved = { ...stranger, awaitsOwner: () => true };
    assertRow([unconfirmed], moved, 'no-state', unconfirmed);
    assertRow([unconfirmed], { ...moved, isOwner: () => false }, 'no-state', null);
    assertRow([{ ...LAST, observer: a1 }, unconfirmed], moved, 'no-state', unconfirmed);
  });
});

describe('a slow answer', () => {
  const cause = described('REPORTED - queryTime too high', { overload: 'limit', isOnlySlow: true });
  const slow = { ...unhealthy, verdict: { ...unhealthy.verdict, cause } };
  const slowDeputy = (observer: Observer): Observation => ({ ...slow, observer, isScheduled: false });
  it('waits for the deputies', () => assertRow([slow, slowDeputy(b0)], {}, 'waiting', LAST));
  it("yields to a deputy's fast answer", () => assertRow([slow, deputyUp], {}, 'other', deputyUp));
  it('decides once all deputies have polled', () =>
    assertRow([slow, slowDeputy(b0), opinion(c0, 'failed')], {}, 'owner', slow));
  it('decides when the time is over', () => assertRow([slow], OVERDUE, 'owner', slow));
  it('decides immediately without second opinions', () => assertRow([slow], NO_OPINIONS, 'owner', slow));
  it('shows that an overload is over, unless it is a second opinion', () => {
    assertRow([slow, deputyUp], { last: OVERLOAD }, 'other', deputyUp);
    assertRow([failed, slowDeputy(c0), deputyUp], { last: OVERLOAD }, 'other', OVERLOAD);
  });
});

describe('a cache whose exporter fails for only some monitors, while its service URL passes', () => {
  const cause = described('no usable payload', { overload: 'unmeasured' });
  const serving = (one: Observation): Observation => ({ ...one, verdict: { ...one.verdict, cause } });
  const [ofMember, ofDeputy] = [serving(poll(a1, 'failed')), serving(opinion(b0, 'failed'))];
  it('is up if a member has an answer', () => assertRow([up, ofMember], {}, 'owner', up));
  it('may be kept by a minimum if optimistic', () => {
    assertRow([failed, ofMember], NO_OPINIONS, 'down', ofMember);
    assertRow([failed, ofDeputy], OVERDUE, 'down', ofDeputy);
  });
  it('is not kept if pessimistic', () => assertRow([failed, ofMember], PESSIMISTIC, 'down', failed));
  it('is not kept for a deputy if second opinions are off', () =>
    assertRow([failed, ofDeputy], NO_OPINIONS, 'down', failed));
  it("follows the owner's poll if the deputies agree", () =>
    assertRow([ofMember, ofDeputy], OVERDUE, 'down', ofMember));
});

describe("an older owner's failure", () => {
  const older = { ...failed, isUndated: true };
  it('counts immediately, because it is late already', () => {
    assertRow([older], {}, 'down', older);
    assertRow([older, opinion(b0, 'failed')], {}, 'down', older);
  });
  it('waits for the deputies if a current member polls the cache too', () =>
    assertRow([older, poll(a1, 'failed')], {}, 'waiting', LAST));
});

describe('a 403', () => {
  const cause = described('bad HTTP status: 403', { isDenied: true });
  const denied = opinion(b0, 'failed', { verdict: { ...failed.verdict, cause } });
  it('takes no cache down that has never answered that group', () =>
    assertRow([denied], { ...OVERDUE, hasAnswered: (group) => group === 'a' }, 'unknown', LAST));
  it('counts if the cache has answered that group before', () =>
    assertRow([denied], OVERDUE, 'down', denied));
});

describe("a deputy's answer while the owner is silent", () => {
  const [earlier, cFailed] = [{ ...deputyUp, atMs: LAST.atMs }, opinion(c0, 'failed')];
  const cIsBlocked = { ...OVERDUE, normallyReaches: (one: Observer) => one !== c0 };
  it("ends with another deputy's failure", () => assertRow([earlier, cFailed], OVERDUE, 'down', cFailed));
  it('outlasts the failure of a deputy behind a firewall', () =>
    assertRow([earlier, cFailed], cIsBlocked, 'other', earlier));
  it("ends with that deputy's unhealthy answer", () => {
    const news = opinion(c0, 'unhealthy');
    assertRow([earlier, news], cIsBlocked, 'other', news);
  });
});

describe('without second opinions, a deputy', () => {
  it('decides if the failing owner cannot tell whether its network works', () =>
    assertRow([{ ...failed, isConfirmed: false }, deputyUp], NO_OPINIONS, 'other', deputyUp));
  it('decides if a firewall has always blocked the owner', () =>
    assertRow(
      [failed, deputyUp],
      { ...NO_OPINIONS, normallyReaches: (one) => one !== a0 },
      'other',
      deputyUp,
    ));
  it("brings no unhealthy cache back while its owner's next poll is only late", () => {
    const last = { ...unhealthy, isConfirmed: false, atMs: LAST.atMs };
    assertRow([last, deputyUp], { ...NO_OPINIONS, ...OVERDUE, last }, 'unknown', last);
  });
});

describe('the wait for second opinions over the second IP family', () => {
  function deadlineAfter(answer: Observation): number {
    const addresses: Address[] = [];
    const state = { monitored: monitoredCache() } as LocalState;
    const cache = {
      ...{ name: state.monitored.name, cachegroup: cachegroupName('a1'), state, addresses },
      ...{ timeoutMs: 2000, families: [], index: 0, isResting: false },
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
