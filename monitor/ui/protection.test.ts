import assert from 'node:assert/strict';
import { it } from 'node:test';
import { NO_PROTECTION } from '../health/protection.ts';
import { CacheTable, countCaches, pick } from './page/cache-table.ts';
import { asIncident, incidentTexts } from './page/incident-texts.ts';
import { loggedChanges } from './page/incidents.ts';
import { initialState } from './page/page-state.ts';
import {
  keptNotice,
  outlierNotice,
  outlierText,
  protectionList,
  protectionNotes,
} from './page/protection.ts';
import type { CacheFilter, MonitorEvent } from './page/types.ts';

const table = new CacheTable();
table.update(
  {
    fields: 'name cachegroup status state own keptBy heldFor errorShare typicalErrorShare'.split(' '),
    disputed: [],
    cachegroups: ['london', 'paris'],
    rows: [
      ['fine', 0, 'REPORTED', 'available', true, null, null, 0.001, null],
      ['full', 0, 'REPORTED', 'available', false, 'cachegroup', null, 0.002, null],
      ['held', 1, 'REPORTED', 'down', false, null, 'overload', null, null],
      ['out', 1, 'REPORTED', 'down', false, null, 'errors', 0.9, 0.001],
      ['worse', 1, 'REPORTED', 'available', true, null, null, 0.42, 0.0001],
    ],
  },
  0,
);
const names = (filter: Partial<CacheFilter>): string =>
  pick(table.all, { ...initialState, ...filter })
    .map(({ name }) => name)
    .join(' ');

it('kept, held and outlier caches can be filtered, and sort before healthy ones', () => {
  assert.equal(names({ condition: 'kept' }), 'full');
  assert.equal(names({ condition: 'held' }), 'held out');
  assert.equal(names({ condition: 'errors' }), 'out worse');
  assert.equal(names({ text: '5xx' }), 'out worse');
  assert.equal(names({}), 'held out full worse fine');
  assert.equal(names({ sort: 'errorShare', descending: true }), 'out worse full fine held');
});

it('a kept cache is not disputed, although this monitor sees it down', () => {
  const { disputed, kept, held, errors } = countCaches(table.all).numbers;
  assert.deepEqual({ disputed, kept, held, errors }, { disputed: 0, kept: 1, held: 2, errors: 2 });
});

it('the notices name the cachegroups and the outliers', () => {
  assert.equal(
    keptNotice(table.all),
    '1 cache is kept available in london. Too few caches there pass their thresholds.',
  );
  assert.match(
    keptNotice(table.all.map((cache) => ({ ...cache, keptBy: 'cdn' }))),
    /^5 .* mistyped threshold or broken exporters\.$/,
  );
  assert.equal(
    outlierNotice(table.all),
    'Far more 5xx than the rest of the cachegroup: out (90 %, ejected), worse (42 %).',
  );
  assert.deepEqual([keptNotice([]), outlierNotice([])], ['', '']);
  assert.deepEqual(table.all.map(outlierText).filter(Boolean), [
    '5xx far above its cachegroup (42 %, cachegroup < 0.1 %)',
  ]);
});

it('the details say what happens next', () => {
  const none = { keptBy: null, hold: null, typicalErrorShare: null, protection: null };
  const hold = { reason: 'overload', untilMs: 45_000, count: 3 } as const;
  assert.deepEqual(protectionNotes(none, 0), []);
  assert.deepEqual(protectionNotes({ ...none, hold }, 5000), [
    'It returns at 00:00:45 UTC, in 40 s, if it passes its thresholds until then.',
  ]);
  assert.deepEqual(protectionNotes({ ...none, hold: { ...hold, reason: 'errors' } }, 46_000), [
    'It gets another try at 00:00:45 UTC.',
  ]);
  assert.deepEqual(protectionNotes({ ...none, typicalErrorShare: 0 }, 0), [
    'It stays in service, because ejection is off: see health.errors.max.percent.',
  ]);
});

it('the details list only the protections that are on', () =>
  assert.deepEqual(protectionList({ ...NO_PROTECTION, minPercent: 75, fall: 3, maxHoldMs: 300_000 }), [
    'minimum of 75 % in the cachegroup',
    'down after 3 bad polls',
    'holds of up to 5 min',
  ]));

it('the event of a kept cache says so once', () => {
  const share = 'only 4 of 8 caches pass their thresholds';
  const event = { time: 1, index: 1, name: 'full', type: 'EDGE', isAvailable: true } as MonitorEvent;
  const changes = loggedChanges(
    [
      {
        ...event,
        description: `REPORTED - kept available: ${share}; loadavg too high`,
        cause: { summary: 'loadavg too high', keptBecause: share },
      },
    ],
    initialState,
    () => null,
  );
  assert.deepEqual(
    changes.map((change) => [change.kind, incidentTexts(asIncident(change)).what]),
    [['kept', `kept available: loadavg too high; ${share}`]],
  );
});
