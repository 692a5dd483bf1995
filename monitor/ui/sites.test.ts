import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { othersOf, pollersOf } from './page/groups.ts';
import { describeOtherSite, describeSite, isPolledBySite, otherSiteOf, siteProblems } from './page/sites.ts';
import type { MonitorGroup, MonitorGroups, OtherSite, Site } from './page/types.ts';

const NOW_MS = Date.UTC(2026, 4, 1);

const tokyo: OtherSite = {
  name: 'tokyo',
  urls: [],
  state: 'reachable',
  error: null,
  split: 'one',
  silent: false,
};
const london: Site = {
  name: 'london',
  listed: true,
  split: 'one',
  certificate: { expires: '2026-05-15T00:00:00Z', problem: null },
  takenOver: [],
  others: [tokyo],
};

const contact = { since: { timeMs: 0, isLonger: false }, error: null };
const group = (name: string, member: string, cachegroups: string[]): MonitorGroup => ({
  name,
  own: false,
  cachegroups,
  members: [
    { name: member, host: '192.0.2.1', port: 80, self: false, live: true, lastSeenMs: 0, ...contact },
  ],
  reachable: true,
  ageMs: 0,
  unreachableCachegroups: [],
  ...contact,
});
const localGroup = group('tokyo', 'tm-1', ['paris', 'cairo']);
const siteGroup: MonitorGroup = {
  ...group('tokyo (site)', 'https://192.0.2.1', ['seoul', 'cairo']),
  site: true,
};
const document: MonitorGroups = {
  cdn: 'cdn',
  mode: 'distributed',
  group: 'emea',
  revision: 1,
  source: 'file',
  redundancy: 'All',
  cachegroupsWithoutBackup: [],
  caches: {},
  groups: [localGroup, siteGroup],
  site: london,
  refused: null,
  handovers: [],
  failovers: [],
};

describe('another site', () => {
  it('is not confused with a local group of its name', () =>
    assert.deepEqual([otherSiteOf(document, localGroup), otherSiteOf(document, siteGroup)], [null, tokyo]));

  it('is never offered as a monitor to open', () => {
    assert.deepEqual(othersOf({ ...document, source: 'snapshot' }, ''), localGroup.members);
    assert.deepEqual(
      ['seoul', 'cairo', 'paris', 'nowhere'].filter((name) => isPolledBySite(document, name)),
      ['seoul'],
    );
  });

  it('is no longer named as the poller of what has been taken over', () => {
    const failovers = [{ cachegroup: 'seoul', home: siteGroup.name, standIn: 'london' }];
    assert.equal(pollersOf({ ...document, failovers }).get('seoul'), 'london');
  });

  const rows: readonly [changes: Partial<OtherSite>, shown: string][] = [
    [{}, 'live | reachable'],
    [{ state: 'unknown', split: null }, 'partly | not asked yet'],
    [{ split: 'another' }, 'partly | reachable | It splits the CDN differently.'],
    [
      { state: 'unreachable', split: null, error: 'timeout' },
      'dead | unreachable | timeout | Its cachegroups have not been taken over.',
    ],
    [
      { state: 'certificate', split: null, error: 'it has expired', silent: true },
      'dead | certificate rejected | it has expired | emea has taken over seoul, sydney.',
    ],
  ];
  for (const [changes, shown] of rows) {
    it(`is shown as: ${shown}`, () => {
      const failovers = (changes.silent ? ['seoul', 'sydney'] : []).map((cachegroup) => ({
        cachegroup,
        home: siteGroup.name,
        standIn: 'emea',
      }));
      const other = { ...tokyo, ...changes };
      const { health, badge, notes } = describeOtherSite({ ...document, failovers }, siteGroup, other);
      assert.equal([health, badge, ...notes].join(' | '), shown);
    });
  }
});

describe('this site', () => {
  it('is described with its certificate and what it has taken over', () =>
    assert.equal(
      describeSite({ ...london, takenOver: ['seoul'] }),
      'Its site is london · listed in the snapshot · certificate expires 2026-05-15 00:00:00 UTC · has taken over seoul',
    ));

  const rejected: OtherSite = { ...tokyo, state: 'certificate', split: null };
  const expired = { expires: '2026-04-01T00:00:00Z', problem: 'it has expired' };
  const rows: readonly [changes: Partial<Site>, titles: readonly string[]][] = [
    [{ others: [{ ...tokyo, state: 'unreachable', split: null }] }, []],
    [{ certificate: { expires: '2026-05-14T23:00:00Z', problem: null } }, ['certificate expiring']],
    [{ certificate: expired, others: [rejected] }, ['certificate not valid']],
    [{ others: [rejected] }, ['certificate rejected']],
    [{ listed: false, split: 'another' }, ['site not listed', 'sites disagree']],
  ];
  for (const [changes, titles] of rows) {
    it(`has the problems: ${titles.join(', ') || 'none'}`, () =>
      assert.deepEqual(
        siteProblems({ ...london, ...changes }, NOW_MS).map(({ title }) => title),
        titles,
      ));
  }
});
