import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName } from '../../../common/ids.ts';
import { decodeLeaseReport, type LeaseReport } from '../../leases/lease-report.ts';
import type { ReportedSite } from '../../leases/site-report.ts';
import { refusedReport, reportWith, WITHOUT_REACH } from '../testing/lease-reports.ts';
import { LASTING_MS, ReachGaps } from './reach-gaps.ts';

const find = (gaps: ReachGaps, report: LeaseReport | null, old: LeaseReport, nowMs = 0, isServing = true) => {
  gaps.update(
    [{ name: 'tm-a-1', uid: '1', isServing, report }],
    [{ group: groupName('a'), name: 'tm-a-0', report: old }],
    nowMs,
  );
  return gaps.first;
};

const good = reportWith();
const noLogin = reportWith({ trafficOpsProblem: 'wrong password' });
const rejecting = reportWith({ trafficOpsProblem: 'held back', isSnapshotRejected: true });
const blind = reportWith({ caches: { answering: 0, unanswered: 6, isBlind: true } });
const lostLondon = reportWith({
  caches: { unanswered: 3, missed: 3, missedBy: ['b/tm-b-0'], missedCachegroups: ['london'] },
});
const withSite = (state: ReportedSite['state'], certificateProblem: string | null = null) =>
  reportWith(
    {},
    {
      site: {
        expiresMs: 0,
        certificateProblem,
        others: [{ name: 'tokyo', state, error: 'timeout', silent: false, disagrees: false }],
      },
    },
  );

describe('a new monitor has a gap', () => {
  const cases: [what: string, next: LeaseReport | null, old: LeaseReport, gap: RegExp | null][] = [
    ['not if it reaches everything', good, good, null],
    ['if caches refuse only it', refusedReport('a/tm-a-0'), good, /^tm-a-1 cannot poll 2 caches \(edge-1/],
    ['not if only another group reaches these caches', refusedReport('b/tm-b-0'), good, null],
    ['not if only a namesake at another site does', refusedReport('tokyo/tm-a-0'), good, null],
    ['not if caches are dead', reportWith({ caches: { unanswered: 2 } }), good, null],
    ['if it has lost a cachegroup that the old one has not', lostLondon, good, /3 caches/],
    [
      'not if the old one has lost it too',
      lostLondon,
      reportWith({}, { unreachable: [cachegroupName('london')] }),
      null,
    ],
    ['not if the old one has never reached it', lostLondon, lostLondon, null],
    [
      'not if the old one does not report its paths',
      lostLondon,
      { ...WITHOUT_REACH, unreachable: null },
      null,
    ],
    ['if it reaches neither caches nor monitors', blind, good, /6 caches/],
    ['not if no cache answers the old one either', blind, blind, null],
    ['if it cannot log in', noLogin, good, /cannot use Traffic Ops \(wrong password\)/],
    ['also while the old one holds a snapshot back', noLogin, rejecting, /wrong password/],
    ['not if the old one cannot either', noLogin, noLogin, null],
    ['if only it rejects its snapshot', rejecting, good, /held back/],
    ['if it loses a site', withSite('unreachable'), withSite('reachable'), /site tokyo \(timeout\)/],
    ['not if that site is down', withSite('unreachable'), withSite('unreachable'), null],
    ['not if it is no site any more', good, withSite('reachable'), null],
    ['if sites will refuse it', withSite('reachable', 'it expired'), withSite('reachable'), /it expired/],
    ['if it does not renew its Lease', null, good, /Lease/],
  ];
  for (const [what, next, old, expected] of cases)
    it(what, () => {
      const gap = find(new ReachGaps(), next, old);
      if (expected === null) assert.equal(gap, null);
      else assert.match(gap?.text ?? '', expected);
    });
});

describe('a gap', () => {
  it('ends without a trace if the old monitor soon fails too', () => {
    const gaps = new ReachGaps();
    assert.equal(find(gaps, noLogin, good)?.isLasting, false);
    assert.equal(find(gaps, noLogin, noLogin, LASTING_MS), null);
  });

  it('that has lasted outlives an outage, and ends when the new monitor reaches more', () => {
    for (const [next, inOutage] of [
      [noLogin, noLogin],
      [refusedReport('a/tm-a-0'), refusedReport()],
    ] as const) {
      const gaps = new ReachGaps();
      find(gaps, next, good);
      assert.equal(find(gaps, next, good, LASTING_MS)?.isLasting, true);
      assert.equal(find(gaps, null, noLogin, 2 * LASTING_MS, false)?.isLasting, true);
      assert.equal(find(gaps, inOutage, noLogin, 3 * LASTING_MS)?.isLasting, true);
      assert.equal(find(gaps, good, noLogin, 4 * LASTING_MS), null);
    }
  });

  it('that has lasted ends when the new monitor rejects the same snapshot as the old one', () => {
    const gaps = new ReachGaps();
    find(gaps, noLogin, rejecting);
    assert.equal(find(gaps, noLogin, rejecting, LASTING_MS)?.isLasting, true);
    assert.equal(find(gaps, rejecting, good, 2 * LASTING_MS)?.isLasting, true);
    assert.equal(find(gaps, noLogin, rejecting, 3 * LASTING_MS)?.isLasting, true);
    assert.equal(find(gaps, rejecting, rejecting, 4 * LASTING_MS), null);
  });

  it('does not begin while the monitor starts', () =>
    assert.equal(find(new ReachGaps(), refusedReport('a/tm-a-0'), good, 0, false), null));
});

it('the reach in a Lease counts only if it is valid and from the holder', () => {
  const reachIn = (text: string) =>
    decodeLeaseReport({
      metadata: { annotations: { 'trafficcontrol.cdn/reach': text } },
      spec: { renewTime: '1', holderIdentity: 'now' },
    })?.reach;
  const textOf = (more: object): string => JSON.stringify({ ...good.reach, holder: 'now', ...more });
  assert.partialDeepStrictEqual(reachIn(textOf({})), good.reach);
  for (const text of [textOf({ holder: 'before' }), textOf({ caches: 1 }), '{', ''])
    assert.equal(reachIn(text), undefined);
});
