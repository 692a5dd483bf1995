import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import type { Usage } from '../api/web-ui-routes.ts';
import { ownValues } from '../fleet/values/cache-values.ts';
import type { Cause } from '../health/cause.ts';
import type { ErrorShares } from '../health/hold.ts';
import { heldCause } from '../health/overload.ts';
import { parseStatusText } from '../health/parse-status-text.ts';
import { CdnHistory } from '../history/cdn-history.ts';
import type { Suspect } from '../peers/error-outliers.ts';
import { cacheServer, groupStatesOf, profile } from '../testing/configs.ts';
import { cacheStatusParts } from './cache-statuses.ts';
import { parseQuery } from './http/url.ts';
import { protectionValues } from './metrics/protection.ts';
import { cacheValues } from './metrics/values.ts';
import { type MarksOf, marksOf } from './protection-marks.ts';
import { NOW_MS } from './testing/monitor-state.ts';
import { type CacheTableSource, cacheDetail, cacheTable } from './web-ui/caches.ts';
import { countCaches } from './web-ui/overview.ts';

const FULL = 'loadavg too high (30.00 > 25.00)';
const KEPT = `REPORTED - kept available: only 2 of 4 caches pass their thresholds; ${FULL}`;
const UNTIL_MS = NOW_MS + 30_000;
const held = (errors: ErrorShares | null): Cause =>
  heldCause({ errors, count: 3, firstMs: NOW_MS - 600_000, untilMs: UNTIL_MS }, null, NOW_MS);
const ERRORS = { share: 0.425, limitPercent: 10, typicalShare: 0.001 };
const EJECTED = held(ERRORS);

/** A cachegroup with a minimum of 75 %. Another monitor reports its caches `e0`, `e1`, … with these reasons. */
function cachegroup(reasons: readonly (string | Cause)[], parameters: Readonly<Record<string, number>> = {}) {
  const names = reasons.map((_, index) => cacheName(`e${index}`));
  const protection = {
    'health.min.available.percent': 'health.min.available.percent' in parameters ? 0 : 75,
  };
  const caches = names.map((name) => cacheServer(name));
  const states = groupStatesOf({ caches, profiles: [profile({ protection })], parameters });
  states.setPolledElsewhere(new Set(names));
  const report = (index: number, reason: string | Cause): void => {
    const isAvailable = reason === 'available';
    const cause = typeof reason === 'string' ? parseStatusText(`REPORTED - ${reason}`) : reason;
    const verdict = { isAvailable, ipv4Available: isAvailable, ipv6Available: false, cause };
    const received = { verdict, lastPollMs: NOW_MS, from: 'apac', receivedMs: NOW_MS };
    states.receive(cacheName(`e${index}`), { ...received, errorShare: isAvailable ? 1 / 300 : undefined });
  };
  for (const [index, reason] of reasons.entries()) report(index, reason);
  const found = new Map<string, Suspect>();
  const served = { combined: states.combined, outliers: { get: (name: string) => found.get(name) ?? null } };
  const marks: MarksOf = (state) => marksOf(served, state);
  const source: CacheTableSource = {
    caches: states.sorted,
    isAvailable: ({ monitored }) => states.combined.get(monitored.name)?.isAvailable ?? false,
    marksOf: marks,
    sinceOf: () => null,
    valuesOf: ownValues,
  };
  return { states, report, found, source };
}

type Source = Pick<CacheTableSource, 'caches' | 'marksOf'>;

const series = ({ caches, marksOf }: Source): string[] =>
  Object.entries(protectionValues(caches, marksOf)).flatMap(([name, values]) =>
    values.map(({ labels, value }) => [name, ...Object.values(labels), value].join(' ')),
  );

function cells(source: CacheTableSource, index: number, names: string): unknown[] {
  const { fields, rows } = JSON.parse(cacheTable(source));
  return names.split(' ').map((name) => rows[index][fields.indexOf(name)]);
}

const detail = (source: CacheTableSource, name: string) =>
  JSON.parse(String(cacheDetail(parseQuery(`name=${name}`), source).body));

describe('a kept cache', () => {
  const { source } = cachegroup([FULL, 'connection refused', 'available', 'available']);

  it('is counted with the scope of its minimum', () => {
    assert.deepEqual(series(source), ['tm_cachegroup_caches_kept cg-1 cachegroup 1']);
    const mistyped = cachegroup([FULL, FULL, FULL], { 'health.min.available.percent': 50 });
    assert.deepEqual(series(mistyped.source), ['tm_cachegroup_caches_kept cg-1 cdn 3']);
  });

  it('has the status and the families that routers get in the table', () =>
    assert.deepEqual(cells(source, 0, 'state own ipv4 reason keptBy heldFor'), [
      'available',
      false,
      true,
      KEPT,
      'cachegroup',
      null,
    ]));

  it('says so in /api/cache-statuses', () => {
    const { e0, e1 } = JSON.parse([...cacheStatusParts(source.caches, ownValues, source.marksOf)].join(''));
    assert.deepEqual([e0.status, e1.status], [KEPT, 'REPORTED - connection refused']);
    assert.deepEqual([e0.combined_available, e0.ipv4_available, e1.combined_available], [true, true, false]);
  });

  it('has its protection and its own verdict in its details', () => {
    const { keptBy, protection, own } = detail(source, 'e0');
    assert.deepEqual([keptBy, protection.minPercent, own.reason], ['cachegroup', 75, `REPORTED - ${FULL}`]);
  });

  it('is not held, even if it has a hold', () =>
    assert.deepEqual(series(cachegroup([held(null), 'available']).source), [
      'tm_cachegroup_caches_kept cg-1 cachegroup 1',
    ]));

  it('has the start and the end of that in its history', () => {
    const { states, report } = cachegroup(['available', 'available', 'available', 'available']);
    const history = new CdnHistory();
    const keptSince: unknown[] = [];
    for (const [index, reason] of [
      [0, FULL],
      [1, FULL],
      [1, 'available'],
    ] as const) {
      report(index, reason);
      for (const cache of states.combined.sorted) history.cacheChanged(cache, [], NOW_MS + index);
      keptSince.push(history.keptSince(cacheName('e0'))?.timeMs);
    }
    assert.deepEqual(keptSince, [undefined, NOW_MS + 1, undefined]);
    assert.deepEqual(
      history.log.changes.map(({ name, kind, reason }) => `${name} ${kind}: ${reason}`),
      [
        `e0 down: REPORTED - ${FULL}`,
        `e0 kept: ${KEPT}`,
        `e1 kept: ${KEPT}`,
        `e0 down: REPORTED - no longer kept available; ${FULL}`,
        'e1 up: REPORTED - no longer kept available; it passes its thresholds',
      ],
    );
  });
});

describe('held caches and outliers', () => {
  const { source, found } = cachegroup([held(null), EJECTED, ...Array<string>(6).fill('available')]);
  found.set('e2', { share: 1 / 3, typicalShare: 0.002 } as Suspect);

  it('are counted, and an ejected cache keeps its share', () => {
    assert.deepEqual(series(source), [
      'tm_cachegroup_caches_held cg-1 overload 1',
      'tm_cachegroup_caches_held cg-1 errors 1',
      'tm_cachegroup_error_outliers cg-1 2',
      'tm_outlier_cache_error_ratio e1 cg-1 0.425',
      'tm_outlier_cache_error_ratio e2 cg-1 0.3333',
    ]);
    const others = {
      isDisputed: () => false,
      bandwidthKbps: 0,
      capacityKbps: 0,
      usage: {} as Usage,
      nowMs: NOW_MS,
    };
    assert.deepEqual(countCaches({ ...source, ...others }).protection, { kept: 0, held: 2, outliers: 2 });
  });

  it('have their reason and shares in the table', () =>
    assert.deepEqual(
      [0, 1, 2, 3].map((index) => cells(source, index, 'heldFor errorShare typicalErrorShare')),
      [
        ['overload', null, null],
        ['errors', 0.425, 0.001],
        [null, 0.3333, 0.002],
        [null, 0.0033, null],
      ],
    ));

  it('have the end of the hold in their details', () =>
    assert.deepEqual(detail(source, 'e0').hold, { reason: 'overload', untilMs: UNTIL_MS, count: 3 }));

  it('are all counted, but only 20 are named', () => {
    const all = series(cachegroup(Array<Cause>(30).fill(EJECTED)).source);
    assert.ok(all.includes('tm_cachegroup_error_outliers cg-1 30'));
    assert.equal(all.filter((line) => line.startsWith('tm_outlier_cache_error_ratio')).length, 20);
  });
});

it('only caches with a known share of 5xx have a series of their own', () => {
  const { source } = cachegroup(['connection refused', 'available']);
  const values = [...cacheValues('tm_cache_error_ratio', source.caches, source.isAvailable)];
  assert.deepEqual(values, [{ labels: { cache: 'e1', cachegroup: 'cg-1', type: 'EDGE' }, value: 0.0033 }]);
});
