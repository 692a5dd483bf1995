import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName } from '../../common/ids.ts';
import { verdictsOf } from '../testing/group-verdicts.ts';
import { reachMatrix } from './reach-matrix.ts';
import { OtherSites } from './reports/other-sites.ts';
import { readReportRequest } from './reports/report-format.ts';
import { Paths, pathKey } from './verdicts/paths.ts';
import type { Observer, Path } from './verdicts/roster-rows.ts';
import { newObserver } from './verdicts/roster-rows.ts';
import { NO_CONFIG } from './verdicts/verdicts-config.ts';

const NOW_MS = 1_000_000;
const london = cachegroupName('london');
const [answered, failing] = [{ answeredMs: NOW_MS - 1000 }, { failingMs: NOW_MS - 1000 }];

interface Member {
  readonly group?: string;
  readonly ipv4?: Partial<Path>;
  readonly ipv6?: Partial<Path>;
  readonly unreached?: readonly string[];
}

/** Returns the matrix of the groups emea and amer and the site tokyo. Members are in emea by default. */
function matrixOf(...members: Member[]) {
  const paths = new Paths();
  const monitors = new Map<Observer, Member>(
    members.map((member, index) => {
      const monitor = newObserver({
        group: groupName(member.group ?? 'emea'),
        name: `tm-${index}`,
        sharesPaths: true,
      });
      monitor.heardMs = NOW_MS;
      for (const family of ['ipv4', 'ipv6'] as const)
        if (member[family]) paths.mergePath(monitor, pathKey(family, london), member[family]);
      return [monitor, member];
    }),
  );
  return reachMatrix(
    [{ name: groupName('emea') }, { name: groupName('amer') }, { name: groupName('tokyo'), isSite: true }],
    { caches: { byCachegroup: new Map([[london, []]]) }, roster: { heard: () => [...monitors.keys()] } },
    (monitor) => monitors.get(monitor)?.unreached ?? null,
  ).groups;
}

describe('a group reaches a cachegroup', () => {
  for (const [reach, what, members] of [
    ['yes', 'if all its paths answer', [{ ipv4: answered, ipv6: answered }, { ipv4: answered }]],
    ['no', 'if all fail', [{ ipv4: failing }, { ipv4: failing }, {}]],
    ['partly', 'if one member fails', [{ ipv4: answered }, { ipv4: failing }]],
    ['partly', 'if one IP family fails', [{ ipv4: answered, ipv6: failing }]],
    ['unknown', 'if its last answer is old', [{ ipv4: { answeredMs: NOW_MS - 300_000 } }]],
    ['unknown', 'if its monitors report no paths', [{}]],
    ['unknown', 'if it is silent', []],
  ] as const)
    it(`${reach}, ${what}`, () => {
      const [emea] = matrixOf(...members);
      assert.deepEqual([emea?.cachegroups, emea?.isHeard], [[reach], members.length > 0]);
    });
});

describe('the reach between groups', () => {
  it('has a direction, and is unknown for older monitors', () => {
    const rows = matrixOf(
      { unreached: ['amer'] },
      { unreached: ['amer', 'tokyo'] },
      { group: 'amer', unreached: [] },
      { group: 'tokyo' },
    );
    assert.deepEqual(
      rows.map(({ groups }) => groups.join()),
      ['yes,no,partly', 'yes,yes,yes', 'unknown,unknown,unknown'],
    );
  });

  it('is lost to all groups of a site that another site does not reach', () => {
    assert.deepEqual(matrixOf({ group: 'tokyo', unreached: [''] })[2]?.groups, ['no', 'no', 'yes']);
  });

  it('travels through a relay, and expires if only an older relay passes the monitor on', () => {
    const { verdicts, reports, clock } = verdictsOf('emea');
    const monitor = { group: groupName('apac'), name: 'apac-0', sharesPaths: true };
    const startMs = clock.now();
    const hear = (afterMs: number, unreached?: readonly string[]) => {
      const news = { ...newObserver(monitor), monitor, heardMs: startMs + afterMs, paths: [], unreached };
      verdicts.run({ kind: 'monitors', news: [news] });
      return reports.answer({ ...readReportRequest(), relay: ['apac'] })?.unreached?.[1];
    };
    assert.deepEqual(hear(1000), null);
    assert.deepEqual(hear(3000, ['emea']), ['emea']);
    assert.deepEqual(hear(2000, []), ['emea'], 'older news does not count');
    assert.deepEqual(hear(4000), ['emea']);
    assert.deepEqual(hear(1e9), null);
  });

  it('names only sites outside a site, even if a group has the name of one', () => {
    const { verdicts, reports } = verdictsOf('emea');
    const { self } = verdicts.known;
    const siteOf = (own: string, localGroups: string[], others: string[]) =>
      new OtherSites({
        config: {
          ...NO_CONFIG,
          sites: {
            ...{ own: groupName(own), hash: '', share: [], localGroups: localGroups.map(groupName) },
            others: new Map(others.map((name) => [groupName(name), []])),
          },
        },
      });
    const report = reports.answer(readReportRequest());
    assert.ok(report !== null);
    const sent = siteOf('london', ['emea', 'paris'], ['tokyo', 'paris (site)']).reportOut(
      { ...report, unreached: [['paris', 'tokyo'], ['paris (site)'], [''], null] },
      readReportRequest('{"site":{"split":"","cursorOf":""}}'),
      self,
    );
    assert.deepEqual(sent.unreached, [['tokyo'], ['paris'], ['london'], null]);
    const received = siteOf('tokyo', ['paris'], ['london', 'paris (site)']).receive(
      groupName('london'),
      sent,
      0,
    );
    assert.deepEqual(received.unreached, [[''], ['paris (site)'], ['london'], null]);
  });
});
