import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type CacheName, cacheName, profileName } from '../../ids.ts';
import { goMonitoringBackup, monitoringWithCaches } from '../../traffic-ops/testing/fixtures.ts';
import { decodeMonitoring, decodeMonitoringBytes } from '../decode-monitoring.ts';
import { replaceStatuses } from '../edit-monitoring.ts';
import type { CacheServer, Profile } from '../monitoring.ts';
import {
  type CountAnswering,
  changedStatuses,
  countAll,
  type GuardedSnapshot,
  ShrinkGuard,
} from './shrink-guard.ts';

const conditions = { holdBackMs: 60_000, intervalMs: 10_000, nowMs: 0, pollingProtocol: 'both' } as const;

const profile = profileName('EDGE1');

interface Changes {
  readonly status?: string;
  readonly addresses?: readonly string[];
  readonly profile?: Partial<Profile> | null;
  /** The number of caches in the CDN snapshot. Defaults to all. */
  readonly forRouters?: number;
  /** Status in the CDN snapshot. */
  readonly statusForRouters?: string;
}

/** Builds a snapshot with the caches numbered `from` up to, but not including, `to`. */
function caches(from: number, to: number, changes: Changes = {}): GuardedSnapshot {
  const { status = 'REPORTED', addresses = ['192.0.2.1/24'], statusForRouters = '' } = changes;
  const all = new Map<CacheName, CacheServer>();
  for (let number = from; number < to; number++) {
    const name = cacheName(`edge-${number}`);
    const server = {
      name,
      status,
      profile,
      port: 80,
      interfaces: [
        { name: 'eth0', addresses: addresses.map((address) => ({ address, serviceAddress: true })) },
      ],
    };
    all.set(name, server as unknown as CacheServer);
  }
  const forRouters = [...all.keys()].slice(0, changes.forRouters);
  const settings = { name: profile, pollingUrl: 'http://${hostname}/', pollingType: '', pollingFormat: '' };
  const profiles = new Map(
    changes.profile === null ? [] : [[profile, { ...settings, ...changes.profile } as Profile]],
  );
  return {
    monitoring: { caches: all, profiles },
    crConfig: { caches: new Map(forRouters.map((name) => [name, statusForRouters])) },
  };
}

/** Merges the caches of several snapshots. */
const together = (...parts: readonly GuardedSnapshot[]): GuardedSnapshot => ({
  monitoring: {
    caches: new Map(parts.flatMap(({ monitoring }) => [...monitoring.caches])),
    profiles: new Map(parts.flatMap(({ monitoring }) => [...monitoring.profiles])),
  },
  crConfig: { caches: new Map(parts.flatMap(({ crConfig }) => [...crConfig.caches])) },
});

const noUrl: Changes = { profile: { pollingUrl: '' } };
const off: Changes = { status: 'ADMIN_DOWN' };

describe('a snapshot is compared with the one in force', () => {
  const rows: readonly [
    what: string,
    before: GuardedSnapshot,
    after: GuardedSnapshot,
    isHeldBack: boolean,
  ][] = [
    ['half of the caches are gone', caches(0, 100), caches(0, 50), true],
    ['half are missing from the CDN snapshot', caches(0, 100), caches(0, 100, { forRouters: 50 }), true],
    [
      'routers know half of them, as before',
      caches(0, 100, { forRouters: 50 }),
      caches(0, 100, { forRouters: 50 }),
      false,
    ],
    ['just more than a quarter are gone', caches(0, 100), caches(0, 74), true],
    ['a quarter is gone', caches(0, 100), caches(0, 75), false],
    ['all are replaced by others', caches(0, 100), caches(100, 200), true],
    ['all of a few are replaced by others', caches(0, 9), caches(9, 18), true],
    ['five of nine are gone', caches(0, 9), caches(0, 4), true],
    ['half of a few are gone', caches(0, 18), caches(0, 9), false],
    ['two of three are gone', caches(0, 3), caches(0, 1), true],
    ['the only one is replaced', caches(0, 1), caches(1, 2), false],
    ['the drained ones of a few are gone', together(caches(0, 1), caches(1, 4, off)), caches(0, 1), false],
    [
      'two of three are gone, and many drained ones stay',
      together(caches(0, 3), caches(3, 9, off)),
      together(caches(0, 1), caches(3, 9, off)),
      true,
    ],
    ['there are more', caches(0, 100), caches(0, 200), false],
    ['their statuses are gone', caches(0, 100), caches(0, 100, { status: '' }), true],

    ['the polling URL is gone', caches(0, 4), caches(0, 4, noUrl), true],
    ['the profile is gone', caches(0, 4), caches(0, 4, { profile: null }), true],
    ['the format is unknown', caches(0, 4), caches(0, 4, { profile: { pollingFormat: 'astat' } }), true],
    ['the URL is invalid', caches(0, 4), caches(0, 4, { profile: { pollingUrl: '${hostname}/' } }), true],
    ['the addresses are gone', caches(0, 4), caches(0, 4, { addresses: [] }), true],
    [
      'the addresses of one in four are gone',
      caches(0, 4),
      together(caches(0, 3), caches(3, 4, { addresses: [] })),
      false,
    ],
    [
      'the addresses of two in four are gone',
      caches(0, 4),
      together(caches(0, 2), caches(2, 4, { addresses: [] })),
      true,
    ],
    [
      'the addresses of one in three are gone',
      caches(0, 3),
      together(caches(0, 2), caches(2, 3, { addresses: [] })),
      false,
    ],
    ['the addresses of the only one are gone', caches(0, 1), caches(0, 1, { addresses: [] }), true],
    ['the URL was missing before', caches(0, 100, noUrl), caches(0, 100, noUrl), false],
    [
      'the URL is gone, but nobody needs it',
      caches(0, 100),
      caches(0, 100, { profile: { pollingUrl: '', pollingType: 'noop' } }),
      false,
    ],

    ['all are switched off', caches(0, 100), caches(0, 100, off), false],
    ['all are switched on', caches(0, 100, off), caches(0, 100), false],
    ['all are ONLINE and have no URL', caches(0, 100), caches(0, 100, { ...noUrl, status: 'ONLINE' }), false],
    [
      'caches without URL that were ONLINE are polled now',
      caches(0, 100, { ...noUrl, status: 'ONLINE' }),
      caches(0, 100, noUrl),
      false,
    ],
    [
      'half are OFFLINE, and only the CDN snapshot has that status',
      caches(0, 100),
      {
        monitoring: caches(0, 50).monitoring,
        crConfig: caches(0, 100, { statusForRouters: 'OFFLINE' }).crConfig,
      },
      false,
    ],
    [
      'the polling URL is gone, and all are switched off',
      caches(0, 4),
      caches(0, 4, { ...noUrl, ...off }),
      true,
    ],
    [
      'those that have long been switched off become unpollable',
      together(caches(0, 2), caches(2, 3, { ...off, statusForRouters: 'ADMIN_DOWN' })),
      together(caches(0, 2), caches(2, 3, { ...off, addresses: [] })),
      false,
    ],
    [
      'all that are polled have lost their addresses, but most are ONLINE',
      together(caches(0, 80, { status: 'ONLINE' }), caches(80, 100)),
      together(caches(0, 80, { status: 'ONLINE' }), caches(80, 100, { addresses: [] })),
      true,
    ],
    [
      'those that were switched off are gone',
      together(caches(0, 50), caches(50, 100, off)),
      caches(0, 50),
      false,
    ],
    [
      'half are switched off, and half of the others are gone',
      caches(0, 100),
      together(caches(0, 50, off), caches(50, 75)),
      true,
    ],
  ];
  for (const [what, before, after, isHeldBack] of rows) {
    test(`${what}: ${isHeldBack ? 'it is held back' : 'it is accepted at once'}`, () => {
      assert.equal(problemAfter(new ShrinkGuard(), before, after, conditions) !== undefined, isHeldBack);
    });
  }
});

describe('a small CDN is guarded by the caches that answer', () => {
  const guardAfter = (fresh: GuardedSnapshot, countAnswering: CountAnswering): ShrinkGuard => {
    const guard = new ShrinkGuard();
    guard.record(caches(0, 9), fresh, { ...conditions, countAnswering });
    return guard;
  };
  const deadFrom =
    (first: number): CountAnswering =>
    ({ missing, kept }) => {
      const answers = (name: CacheName): boolean => Number(name.slice('edge-'.length)) < first;
      return countAll({ missing: missing.filter(answers), kept: kept.filter(answers) });
    };

  test('dead caches may go', () => assert.equal(guardAfter(caches(0, 2), deadFrom(3)).heldBack, null));

  test('dead caches that stay do not make up for healthy ones', () =>
    assert.match(
      guardAfter(caches(3, 9), deadFrom(5)).heldBack?.reason ?? '',
      /lacks 3 of the 9 caches .*, and 3 of the 5 that answer$/,
    ));

  test('while that is unknown, the loss of most caches is held back, and that of one applies', () => {
    assert.equal(guardAfter(caches(0, 4), () => null).heldBack?.lost, 5);
    const { heldBack, isUndecided } = guardAfter(caches(0, 8), () => null);
    assert.deepEqual([heldBack, isUndecided], [null, false]);
  });

  test('while that is unknown, any other loss waits without a problem, but no longer than a hold', () => {
    const guard = guardAfter(caches(0, 7), () => null);
    for (const nowMs of [30_000, 60_000]) {
      assert.deepEqual([guard.heldBack, guard.isUndecided], [null, true]);
      guard.record(caches(0, 9), caches(0, 7), { ...conditions, nowMs, countAnswering: () => null });
    }
    assert.equal(guard.isUndecided, false);
  });
});

test('caches that have lost the only address family that is polled cannot be polled', () => {
  const before = caches(0, 4, { addresses: ['192.0.2.1/24', '2001:db8::1/64'] });
  const after = caches(0, 4, { addresses: ['2001:db8::1/64'] });
  assert.equal(problemAfter(new ShrinkGuard(), before, after, conditions), undefined);
  const ipv4Only = { ...conditions, pollingProtocol: 'ipv4only' } as const;
  assert.match(
    problemAfter(new ShrinkGuard(), before, after, ipv4Only) ?? '',
    /^with the new snapshot, monitors could not poll 4 of 4 caches \(edge-0: it has no IPv4 service address, .*\): held back until/,
  );
});

test('while monitors could not poll the caches, it is held back indefinitely', () => {
  const guard = new ShrinkGuard();
  const check = (nowMs: number, changes: Changes) =>
    problemAfter(guard, caches(0, 4), caches(0, 4, changes), { ...conditions, nowMs });
  for (let nowMs = 0; nowMs < 10 * conditions.holdBackMs; nowMs += conditions.intervalMs)
    assert.match(check(nowMs, noUrl) ?? '', /held back until Traffic Ops is corrected; .* must be ONLINE/);
  assert.equal(check(10 * conditions.holdBackMs, { ...noUrl, status: 'ONLINE' }), undefined);
});

test('the time in which caches could not be polled does not count when they are missing', () => {
  const guard = new ShrinkGuard();
  const check = (nowMs: number, after: GuardedSnapshot) =>
    problemAfter(guard, caches(0, 100), after, { ...conditions, nowMs });
  const { holdBackMs, intervalMs } = conditions;
  let nowMs = 0;
  for (; nowMs < 2 * holdBackMs; nowMs += intervalMs) check(nowMs, caches(0, 100, noUrl));
  for (; nowMs < 3 * holdBackMs - intervalMs; nowMs += intervalMs)
    assert.match(check(nowMs, caches(0, 50)) ?? '', /lacks 50 of the 100 caches/);
  assert.equal(check(nowMs, caches(0, 50)), undefined);
});

test('the first snapshot is always accepted', () => {
  assert.equal(problemAfter(new ShrinkGuard(), undefined, caches(0, 1), conditions), undefined);
});

test('with snapshot_shrink_hold_ms 0, all are accepted at once', () => {
  const never = { ...conditions, holdBackMs: 0 };
  for (const after of [caches(0, 1), caches(0, 100, noUrl)])
    assert.equal(problemAfter(new ShrinkGuard(), caches(0, 100), after, never), undefined);
});

/** Returns a guard for 100 caches, and a function that checks a snapshot with the first `to` of them. */
function guarded() {
  const guard = new ShrinkGuard();
  const check = (nowMs: number, to = 50) =>
    problemAfter(guard, caches(0, 100), caches(0, to), { ...conditions, nowMs });
  return { guard, check };
}

test('it is accepted when Traffic Ops has repeated it for long enough', () => {
  const { guard, check } = guarded();
  for (let nowMs = 1000; nowMs < 61_000; nowMs += conditions.intervalMs)
    assert.match(check(nowMs) ?? '', /lacks 50 of the 100 caches .* until 1970-01-01T00:01:01\.000Z/);
  assert.equal(guard.heldBack?.lost, 50);
  assert.equal(check(61_000), undefined);
  assert.equal(guard.heldBack?.lost ?? 0, 0);
});

test('one good response restarts the timer', () => {
  const { guard, check } = guarded();
  for (let nowMs = 0; nowMs < 50_000; nowMs += conditions.intervalMs) check(nowMs);
  assert.equal(check(50_000, 100), undefined);
  assert.equal(guard.heldBack?.lost ?? 0, 0);
  assert.notEqual(check(60_000), undefined);
});

test('a time without answers, or a step of the clock, counts only as much as a slow answer', () => {
  const { check } = guarded();
  check(0);
  assert.match(check(600_000) ?? '', /until 1970-01-01T00:10:30\.000Z/);
  assert.match(check(300_000) ?? '', /until 1970-01-01T00:05:30\.000Z/);
  for (const nowMs of [310_000, 320_000]) assert.notEqual(check(nowMs), undefined);
  assert.equal(check(330_000), undefined);
});

const bytesOf = (document: object): Buffer => Buffer.from(JSON.stringify(document));

test('the monitoring config counts first, then the CDN snapshot; without both, the old status stays', () => {
  const inForce = decodeMonitoring(monitoringWithCaches(5));
  const fresh = decodeMonitoringBytes(
    replaceStatuses(bytesOf(monitoringWithCaches(2)), new Map([[cacheName('edge-1'), 'ADMIN_DOWN']])),
  );
  const forRouters = {
    'edge-1': 'ONLINE',
    'edge-2': '',
    'edge-3': 'OFFLINE',
    'edge-4': '',
    'edge-9': 'ONLINE',
  };
  const caches = new Map(Object.entries(forRouters).map(([name, status]) => [cacheName(name), status]));
  assert.deepEqual(
    changedStatuses(inForce, { monitoring: fresh, crConfig: { caches } }, 'both'),
    new Map([
      ['edge-1', 'ADMIN_DOWN'],
      ['edge-3', 'OFFLINE'],
    ]),
  );
});

test('only the statuses in a document change, also in one of the Go Traffic Monitor', () => {
  for (const document of [monitoringWithCaches(2), goMonitoringBackup()]) {
    const before = decodeMonitoring(document);
    const name = cacheName('edge-1');
    const after = decodeMonitoringBytes(replaceStatuses(bytesOf(document), new Map([[name, 'OFFLINE']])));
    assert.equal(after.caches.get(name)?.status, 'OFFLINE');
    const caches = new Map([...after.caches].map(([key, cache]) => [key, { ...cache, status: 'REPORTED' }]));
    assert.deepEqual({ ...after, caches }, before);
  }
});

test('a cache that could not be polled with the old snapshot is not switched on', () => {
  const inForce = decodeMonitoring(monitoringWithCaches(2));
  const withoutUrl = new Map(
    [...inForce.profiles].map(([name, profile]) => [name, { ...profile, pollingUrl: '' }]),
  );
  const old = new Map([...inForce.caches].map(([name, cache]) => [name, { ...cache, status: 'ONLINE' }]));
  const fresh = { monitoring: inForce, crConfig: { caches: new Map() } };
  assert.equal(changedStatuses({ caches: old, profiles: inForce.profiles }, fresh, 'both').size, 2);
  assert.equal(changedStatuses({ caches: old, profiles: withoutUrl }, fresh, 'both').size, 0);
});

function problemAfter(guard: ShrinkGuard, ...input: Parameters<ShrinkGuard['record']>): string | undefined {
  guard.record(...input);
  return guard.heldBack?.problem;
}
