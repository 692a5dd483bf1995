import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cachegroupName, groupName } from '../../../common/ids.ts';
import type { Split } from '../../../common/sites/split.ts';
import { lastingParts, type ReportedSite, type SiteReport } from '../../leases/site-report.ts';
import { well } from '../testing/condition-facts.ts';
import { buildConditions } from './group-conditions.ts';
import { type SiteFacts, siteField } from './site-conditions.ts';

const splitOf = (...names: readonly string[]): Split => ({
  own: groupName('a'),
  isListed: names.includes('a'),
  sites: names.map((name) => ({ name: groupName(name), coordinates: null, urls: [] })),
  placements: new Map(),
  share: [cachegroupName('cg-1')],
  hash: 'abc',
  warnings: [],
});

const reached = { state: 'reachable', error: null, silent: false, disagrees: false } as const;

/** A monitor's report on the sites `b` and `c`. */
const report = (b: Partial<ReportedSite> = {}, c: Partial<ReportedSite> = {}): SiteReport => ({
  expiresMs: Date.UTC(2030, 0),
  certificateProblem: null,
  others: [
    { name: 'b', ...reached, ...b },
    { name: 'c', ...reached, ...c },
  ],
});

const healthy: SiteFacts = { secret: 'cdn/tls', split: splitOf('a', 'b', 'c'), reports: [report()] };
const lost = { state: 'unreachable', error: 'timeout', silent: true } as const;
const refused = { state: 'certificate', error: 'it has expired' } as const;

const cases: readonly (readonly [what: string, Partial<SiteFacts>, expected: string, message: RegExp])[] = [
  ['all is well', {}, 'True AllReachable', /reaches sites b, c, and all agree/],
  ['one monitor of two reaches a site', { reports: [report(lost), report()] }, 'True AllReachable', /b, c/],
  ['no other site', { split: splitOf('a') }, 'True OnlySite', /polls the whole CDN/],
  ['no snapshot', { split: null }, 'Unknown NoSnapshot', /TrafficOpsReachable/],
  ['no monitor reports', { reports: [] }, 'Unknown NotHeardYet', /Secret cdn\/tls has tls\.crt/],
  ['a site is new', { split: splitOf('a', 'b', 'd') }, 'Unknown NotHeardYet', /from site d yet/],
  [
    'a site is lost',
    { reports: [report(lost)] },
    'False Unreachable',
    /site b \(timeout\); the nearest sites poll the caches of site b/,
  ],
  [
    'a site is heard through another',
    { reports: [report({ ...lost, silent: false })] },
    'False Unreachable',
    /nothing is taken over/,
  ],
  [
    'a certificate is refused',
    { reports: [report(refused)] },
    'False CertificateRefused',
    /^the network works, .* site b \(it has expired\)/,
  ],
  [
    'its own certificate is bad',
    { reports: [report(), { ...report(lost, refused), certificateProblem: 'it has expired' }] },
    'False CertificateInvalid',
    /^other sites will refuse .*: it has expired; .* Secret cdn\/tls, [^.]*$/,
  ],
  [
    'two problems',
    { reports: [report(lost, refused)] },
    'False CertificateRefused',
    /site c \(it has expired\).* reaches site b/,
  ],
  ['another split', { reports: [report({ disagrees: true })] }, 'False SplitDiffers', /differs at site b; /],
  [
    'only others are listed',
    { split: splitOf('b', 'c') },
    'False NotListed',
    /no cachegroups.* distributed_polling\.site\.a /,
  ],
  ['no site is listed', { split: splitOf() }, 'False NotListed', /polls the whole CDN/],
];

for (const [what, changes, expected, message] of cases) {
  test(`${what}: SitesReachable is ${expected}, and the group is ready`, () => {
    const {
      SitesReachable: found,
      Ready,
      Degraded,
    } = buildConditions({ ...well, site: { ...healthy, ...changes } });
    assert.equal(`${found?.status} ${found?.reason}`, expected);
    assert.match(found?.message ?? '', message);
    assert.deepEqual([Ready.status, Degraded.status], ['True', 'False']);
  });
}

test('status.site has the earliest expiry, and only sites that the snapshot lists', () => {
  const early = { ...report(lost, { name: 'unlisted' }), expiresMs: Date.UTC(2029, 0) };
  assert.deepEqual(siteField({ ...healthy, reports: [report(lost, { disagrees: true }), early] }).site, {
    name: 'a',
    listed: true,
    split: 'abc',
    cachegroupCount: 1,
    certificateExpiry: '2029-01-01T00:00:00Z',
    others: [
      { name: 'b', state: 'unreachable', silent: true },
      { name: 'c', state: 'reachable', silent: false },
    ],
    disagreeing: ['c'],
  });
});

test('another network error is no reason for a status update, but another certificate error is', () => {
  assert.deepEqual(lastingParts(report(lost)), lastingParts(report({ ...lost, error: 'refused' })));
  assert.notDeepEqual(
    lastingParts(report(refused)),
    lastingParts(report({ ...refused, error: 'untrusted' })),
  );
});

test('FailoverPathsOpen does not deny that other sites may take over', () => {
  const messageWith = (split: Split) =>
    buildConditions({ ...well, withoutBackup: ['cg-1'], site: { ...healthy, split } }).FailoverPathsOpen
      .message;
  assert.match(messageWith(splitOf('a', 'b')), /no other group of this site .* only other sites can check/);
  assert.match(messageWith(splitOf('a')), /no monitor can check/);
});

test('a cachegroup that no site has is still a problem of the spec', () => {
  const problem = {
    kind: 'unknown-cachegroup',
    cachegroup: cachegroupName('typo'),
    group: groupName('a'),
    list: 'exclude',
  } as const;
  assert.equal(
    buildConditions({ ...well, problems: [problem], site: healthy }).Degraded.reason,
    'SpecProblem',
  );
});
