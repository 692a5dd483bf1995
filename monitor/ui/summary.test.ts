import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachesTile } from './page/caches-tile.ts';
import { failedPollsText, refusalText } from './page/overview.ts';
import type { MonitorGroups, Overview } from './page/types.ts';
import { type CdnFacts, shownParts } from './page/unused-parts.ts';

const caches = { all: 3, available: 3, up: 3, down: 0, outOfService: 0, unpolled: 0 };
const none = { count: 0, first: [] };
const usage = {
  kbps: 0,
  capacityKbps: 0,
  demandKbps: 0,
  usableKbps: 0,
  unmeasured: 3,
  full: none,
  failed: none,
};
const healthy = {
  ...{ caches, usage, disputed: 0, protection: { kept: 0, held: 0, outliers: 0 }, snapshot: {} },
  ...{
    refusal: null,
    othersFailing: [],
    lastResultAgeMs: 0,
    healthIntervalMs: 6000,
    pollTimeoutMs: 2000,
  },
} as unknown as Overview;

describe('the first tile', () => {
  const cases: [what: string, changes: Partial<Overview>, shown: string][] = [
    ['a healthy CDN', {}, 'good 3 of 3 none down'],
    [
      'a total outage',
      {
        refusal: { code: 'not-ready', reason: 'no cache has answered' },
        failedPolls: 'refused',
        unconfirmed: 3,
      },
      'bad ? of 3 no verdicts',
    ],
    ['a lost quorum', { refusal: { code: 'no-quorum', reason: 'too few peers' } }, 'bad ? of 3 no verdicts'],
    ['stalled polls', { lastResultAgeMs: 60_000 }, 'bad ? of 3 no verdicts'],
    [
      'the time of catching up',
      { refusal: { code: 'not-ready', reason: 'caches answer again' } },
      'warn ? of 3 no verdicts',
    ],
    [
      'a start',
      {
        refusal: { code: 'not-ready', reason: 'starting' },
        caches: { ...caches, available: 1, up: 1, unpolled: 2 },
      },
      'warn ? of 3 no verdicts',
    ],
    [
      'new caches',
      { caches: { ...caches, available: 1, up: 1, unpolled: 2 } },
      'warn 1 of 3 none known down',
    ],
    ['last states', { caches: { ...caches, up: 2 } }, 'warn 2 of 3 none known down'],
    ['a cut-off monitor', { refusal: { code: 'cut-off', reason: '' } }, 'bad ? of 3 no verdicts'],
    ['no snapshot', { snapshot: null }, 'bad – of – no configuration'],
  ];
  for (const [what, changes, shown] of cases)
    it(`shows ${what} as "${shown}"`, () => {
      const { level, available, all, headline } = cachesTile({ ...healthy, ...changes });
      assert.equal(`${level} ${available} of ${all} ${headline}`, shown);
    });
});

it('the notices suspect this monitor only while no other one is known to fail too', () => {
  const alone = {
    ...healthy,
    refusal: { code: 'not-ready', reason: 'its own network may be down' } as const,
    failedPolls: 'refused',
  };
  const textOf = (overview: Overview) => `${failedPollsText(overview)} ${refusalText(overview)}`;
  assert.match(textOf(alone), /this monitor cannot reach them.*its own network/);
  const together = textOf({ ...alone, othersFailing: ['amer', 'apac'] });
  assert.match(together, /^Total outage: .*amer.*apac/);
  assert.doesNotMatch(together, /cannot reach them|another host|own network/);
});

describe('a lone monitor with a CDN file of liveness checks', () => {
  const groupsOf = (mode: string, members: number) =>
    ({ mode, groups: [{ members: Array.from({ length: members }) }] }) as unknown as MonitorGroups;
  const overview = { ...healthy, cdnFile: 'cdn.yaml' };
  const bare: CdnFacts = { overview, groups: groupsOf('legacy', 1), services: 0, types: 1, disputed: 0 };
  const failed = { count: 1, first: ['london'] };
  const cases: [what: string, changes: Partial<CdnFacts>, shown: string][] = [
    ['nothing else', {}, ''],
    ['delivery services', { services: 2 }, 'tile-services tab-services'],
    ['mids', { types: 2 }, 'filter-type'],
    ['a dispute', { disputed: 1 }, 'tile-disputed show-disputed'],
    ['a peer', { groups: groupsOf('legacy', 2) }, 'tile-disputed show-disputed tab-groups'],
    [
      'groups',
      { groups: groupsOf('distributed', 1) },
      'tile-disputed show-disputed tile-groups tab-groups tab-reach',
    ],
    [
      'traffic',
      { overview: { ...overview, usage: { ...usage, kbps: 5 } } as unknown as Overview },
      'tile-bandwidth',
    ],
    [
      'a dead cachegroup',
      { overview: { ...overview, usage: { ...usage, failed } } as unknown as Overview },
      '',
    ],
    [
      'a router that has stopped',
      { overview: { ...overview, routers: { ageMs: 1e6 } } as Overview },
      'tile-routers',
    ],
    ['Traffic Ops instead', { overview: healthy }, 'tile-routers'],
  ];
  for (const [what, changes, shown] of cases)
    it(`with ${what} shows of the optional parts: ${shown || 'none'}`, () => {
      const parts = Object.entries(shownParts({ ...bare, ...changes }));
      assert.equal(parts.flatMap(([id, isShown]) => (isShown ? id : [])).join(' '), shown);
    });
});
