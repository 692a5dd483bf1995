import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { cachegroupsOf, pickCachegroups } from './page/cachegroups.ts';
import {
  cdnLoadOf,
  FULL,
  loadOf,
  type MeasuredCache,
  NEARLY_FULL,
  sendingOf,
  useOfCache,
} from './page/capacity.ts';
import { capacityTile, remarksOn, survivalText, useText } from './page/capacity-texts.ts';
import { percent } from './page/format.ts';
import { initialState } from './page/page-state.ts';

const GBPS = 1_000_000;

/** An available edge of london with a link of 10 Gbps. */
const cache = (gbps: number | null, other: Partial<MeasuredCache> = {}): MeasuredCache => ({
  cachegroup: 'london',
  type: 'EDGE',
  condition: 'available',
  kbps: gbps === null ? null : gbps * GBPS,
  capacityKbps: 10 * GBPS,
  ...other,
});
const down = { condition: 'down' } as const;
const out = { condition: 'out' } as const;
const paris = { cachegroup: 'paris', capacityKbps: 90 * GBPS };
const mid = { cachegroup: 'mids', type: 'MID' };

it('the thresholds are those of the capacity alerts', () => {
  const rules = readFileSync(
    new URL('../../helm/traffic-monitor/rules/capacity.yaml', import.meta.url),
    'utf8',
  );
  assert.deepEqual(
    [...rules.matchAll(/>= ([\d.]+)/g)].map(([, value]) => Number(value)),
    [NEARLY_FULL, FULL],
  );
});

it('a percentage never looks as if it had reached a threshold that it has not', () => {
  assert.deepEqual([0.05, 0.199, 0.799, 0.8, 1.5].map(percent), ['5.0 %', '20 %', '79 %', '80 %', '150 %']);
});

describe('the capacity tile', () => {
  const cases: [title: string, caches: MeasuredCache[], expected: string][] = [
    ['counts only available capacity', [cache(2), cache(null, down)], 'good|20 % of 10.0 Gbps|'],
    ['counts the traffic of down caches', [cache(2), cache(3, down)], 'good|50 % of 10.0 Gbps|'],
    [
      'ignores caches that are out of service',
      [cache(2), cache(9, out)],
      'good|20 % (2.00 Gbps) of 10.0 Gbps|',
    ],
    ['has no percentage with none up', [cache(2, down), cache(0, out)], 'bad||no cache available'],
    ['does not let mids replace edges', [cache(2, out), cache(1, mid)], 'bad||no edge available'],
    ['shows a full cachegroup', [cache(9.5), cache(0.5, paris)], 'bad|10 % of 100 Gbps|95 % in london'],
    [
      'shows nearly full cachegroups, the fullest first',
      [cache(8), cache(8.5, mid), cache(0, { ...paris, capacityKbps: 80 * GBPS })],
      'warn|17 % of 100 Gbps|85 % in mids and 1 more',
    ],
    [
      'shows a failed cachegroup',
      [cache(9, down), cache(0, paris)],
      'bad|10 % of 90.0 Gbps|none up in london',
    ],
    [
      'is partial without the traffic of a cache',
      [cache(2), cache(null, paris)],
      'unknown|20 % of 10.0 Gbps|partial: 1 cache not measured',
    ],
    [
      'does not compare traffic with an unknown speed',
      [cache(2), cache(50, { capacityKbps: 0 })],
      'unknown|20 % (2.00 Gbps) of 10.0 Gbps|partial: 1 cache not measured',
    ],
    [
      'divides by a limit below the link speed',
      [cache(3.68, { limitKbps: 4 * GBPS })],
      'bad|92 % of 4.00 Gbps|92 % in london',
    ],
    ['ignores a limit above the link speed', [cache(2, { limitKbps: 40 * GBPS })], 'good|20 % of 10.0 Gbps|'],
    [
      'needs no link speed if there is a limit',
      [cache(3.4, { capacityKbps: 0, limitKbps: 4 * GBPS })],
      'warn|85 % of 4.00 Gbps|85 % in london',
    ],
    ['raises an alarm even if partial', [cache(9), cache(null)], 'bad|90 % of 10.0 Gbps|90 % in london'],
    [
      'keeps the words in which long names differ',
      ['london', 'paris'].map((city) =>
        cache(9, { cachegroup: `production-edge-region-one-${city}-primary-hall` }),
      ),
      'bad|90 % of 20.0 Gbps|90 % in …london-primary-hall and 1 more',
    ],
    ['knows nothing without values', [cache(null)], 'unknown|use unknown|partial: 1 cache not measured'],
  ];
  for (const [title, caches, expected] of cases) {
    it(title, () => {
      const { level, total, problem } = capacityTile({
        usage: {
          ...cdnLoadOf(caches),
          kbps: loadOf(caches).kbps ?? 0,
          capacityKbps: 0,
          availableCapacityKbps: 0,
        },
        caches: { ...loadOf(caches), all: caches.length, up: 0, outOfService: 0, unpolled: 0 },
      });
      assert.equal(`${level}|${total}|${problem}`, expected);
    });
  }
});

describe('a cachegroup that loses its largest available cache', () => {
  const cases: [expected: string, caches: MeasuredCache[]][] = [
    ['Yes: 40 %', [cache(2), cache(2), cache(null, { ...down, capacityKbps: 99 * GBPS })]],
    ['Barely: 100 %', [cache(5), cache(5)]],
    ['No: 103 %', [4.7, 4.7].map((gbps) => cache(gbps, { limitKbps: 9.1 * GBPS }))],
    ['Barely: 96 %', [cache(2.4), cache(2.4, { limitKbps: 5 * GBPS })]],
    ['No: 110 %', [5.5, 5.5].map((gbps) => cache(gbps, { limitKbps: 99 * GBPS }))],
    ['No: 120 %', [cache(2), cache(10, { capacityKbps: 100 * GBPS })]],
    ['No: 110 %', [cache(1), cache(1), cache(9, down)]],
    ['No: only 1 up', [cache(null), cache(0, out)]],
    ['No: none up', [cache(0, down)]],
    ['Unknown', [cache(1), cache(1), cache(null)]],
    ['Unknown', [cache(1), cache(null, { condition: 'waiting' })]],
  ];
  for (const [expected, caches] of cases)
    it(expected, () => assert.equal(survivalText(loadOf(caches)), expected));
});

it('the use of a cache is measured against its lowest limit', () => {
  const limited = { limitKbps: 4 * GBPS };
  const caches = [cache(2), cache(5, limited), cache(2, { ...limited, capacityKbps: 0 })];
  assert.deepEqual(caches.map(useOfCache), [0.2, 1.25, 0.5]);
  assert.deepEqual([cache(null), cache(2, { capacityKbps: 0 })].map(useOfCache), [null, null]);
});

it('the use of a cachegroup says when it is partial', () => {
  assert.equal(useText(loadOf([cache(9), cache(6, down)])), '150 % of 10.0 Gbps used');
  assert.equal(
    useText(loadOf([cache(1), cache(null)])),
    '10 % of 10.0 Gbps used (partial: 1 cache not measured)',
  );
});

it("a cachegroup's traffic is the one that its use counts, and the rest is a remark", () => {
  const shown = (...caches: MeasuredCache[]) => [sendingOf(loadOf(caches)), remarksOn(loadOf(caches))];
  assert.deepEqual(shown(cache(2), cache(0.8, out)), [2 * GBPS, 'plus 800 Mbps out of service']);
  assert.deepEqual(shown(cache(2, { capacityKbps: 0 })), [2 * GBPS, 'partial: 1 cache not measured']);
});

describe('the table of cachegroups', () => {
  const members = {
    failed: [cache(null, down)],
    full: [cache(9.5), cache(9.5)],
    'nearly-full': [cache(8)],
    'at-risk': [cache(6), cache(6)],
    single: [cache(0)],
    barely: [cache(4.6), cache(4.6)],
    unknown: [cache(null), cache(null)],
    busy: [cache(3), cache(3)],
    idle: [cache(0), cache(0)],
    drained: [cache(0, out)],
  };
  const caches = Object.entries(members).flatMap(([cachegroup, own]) =>
    own.map((each) => ({ ...each, cachegroup })),
  );
  const all = cachegroupsOf(caches.toReversed(), (name) => (name === 'idle' ? 'amer' : 'emea'));
  const names = (state: Partial<typeof initialState>) =>
    pickCachegroups(all, { ...initialState, ...state }).map(({ name }) => name);

  it('has the worst first', () => assert.deepEqual(names({}), Object.keys(members)));

  it('is searched by name and by polling group', () => {
    assert.deepEqual(names({ cachegroupText: 'FULL emea' }), ['full', 'nearly-full']);
    assert.deepEqual(names({ cachegroupText: 'amer' }), ['idle']);
  });

  it('sorts an unknown capacity last, and not as zero', () => {
    assert.equal(names({ cachegroupSort: 'capacity' }).at(-1), 'unknown');
  });
});
