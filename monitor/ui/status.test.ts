import assert from 'node:assert/strict';
import { it } from 'node:test';
import { summarizeStatus } from './page/status.ts';
import type { Overview } from './page/types.ts';

const caches = { all: 9, available: 9, up: 9, down: 0, outOfService: 0, unpolled: 0 };
const healthy = {
  cdn: 'cdn',
  caches,
  disputed: 0,
  protection: { kept: 0, held: 0, outliers: 0 },
  snapshot: { source: 'traffic-ops', dateMs: 0, acceptedMs: 0 },
  refusal: null,
  othersFailing: [],
  usingDummyTO: false,
  trafficOpsError: null,
  lastResultAgeMs: 1000,
  healthIntervalMs: 6000,
  pollTimeoutMs: 2000,
} as unknown as Overview;

const usageAt = (use: number) =>
  ({ full: { count: 1, first: [{ name: 'london', use }] } }) as unknown as NonNullable<Overview['usage']>;

const cases: [
  changes: Partial<Overview>,
  others: Partial<Parameters<typeof summarizeStatus>[0]>,
  status: string,
][] = [
  [{}, {}, 'good cdn'],
  [{ caches: { ...caches, down: 2 }, disputed: 1 }, {}, 'bad 2 down · 1 disputed · cdn'],
  [{ protection: { kept: 4, held: 0, outliers: 1 } }, {}, 'warn 4 kept · 1 with 5xx · cdn'],
  [{ caches: { ...caches, up: 3 } }, {}, 'warn 6 unconfirmed · cdn'],
  [{}, { servicesDown: 1 }, 'bad 1 service down · cdn'],
  [{ refusal: { code: 'no-quorum', reason: 'too few' } }, {}, 'bad no verdicts · 9 unconfirmed · cdn'],
  [{ uplinkProblem: 'nothing answers' }, {}, 'bad cut off · cdn'],
  [{ caches: { ...caches, all: 0 } }, {}, 'warn no caches · cdn'],
  [{ usingDummyTO: true }, {}, 'warn old snapshot · cdn'],
  [{ caches: { ...caches, available: 0, up: 0, outOfService: 9 } }, {}, 'bad none available · cdn'],
  [{ usage: usageAt(0.85) }, {}, 'warn london at 85 % · cdn'],
  [{ usage: usageAt(0.95) }, {}, 'bad london at 95 % · cdn'],
  [{ heldSnapshot: { dateMs: 0, sinceMs: 0, untilMs: null, reason: '' } }, {}, 'warn snapshot held · cdn'],
  [{ refusedSnapshot: { sinceMs: 0, reason: '' } }, {}, 'warn snapshot refused · cdn'],
  [{ snapshot: null }, {}, 'unknown no configuration · cdn'],
  [{ refusal: { code: 'not-ready', reason: 'cut off' } }, {}, 'bad not ready · cdn'],
  [{ refusal: { code: 'cut-off', reason: '' } }, {}, 'bad no verdicts · 9 unconfirmed · cdn'],
  [
    { refusal: { code: 'not-ready', reason: 'no cache' }, failedPolls: 'refused' },
    {},
    'bad all polls fail · cdn',
  ],
  [
    { refusal: { code: 'not-ready', reason: 'no cache' }, failedPolls: 'refused', othersFailing: ['amer'] },
    {},
    'bad total outage · cdn',
  ],
  [{}, { atMs: Date.UTC(2026, 11, 29, 3) }, 'past Past: 29 Dec 03:00:00 UTC · cdn'],
  [{ lastResultAgeMs: 30_000 }, {}, 'unknown no new polls · cdn'],
  [{}, { silence: 'not answering' }, 'unknown not answering · cdn'],
];
for (const [changes, others, status] of cases) {
  it(`the tab shows: ${status}`, () => {
    const overview = { ...healthy, ...changes };
    const { level, title } = summarizeStatus({
      overview,
      silence: null,
      servicesDown: 0,
      groups: null,
      ...others,
    });
    assert.equal(`${level} ${title}`, `${status} · Traffic Monitor`);
  });
}
