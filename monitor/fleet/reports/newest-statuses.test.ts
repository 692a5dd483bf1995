import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { cacheServer, snapshotOf } from '../../testing/configs.ts';
import { NewestStatuses } from './newest-statuses.ts';
import type { SnapshotStatuses } from './report-format.ts';

const NOW_MS = 1_000_000;
const FUTURE = NOW_MS / 1000 + 3600;

/** A snapshot in which these caches are REPORTED. */
function snapshotAt(date: number, names: readonly string[] = ['a', 'b']): Snapshot {
  const snapshot = snapshotOf({ caches: names.map((name) => cacheServer(name)) });
  return { ...snapshot, crConfig: { ...snapshot.crConfig, stats: { date } } };
}

const offerOf = (date: number, statuses: Record<string, readonly string[]>): SnapshotStatuses => ({
  date,
  statuses: Object.entries(statuses),
});
const adminDown = (date: number) => offerOf(date, { REPORTED: ['a'], ADMIN_DOWN: ['b'] });

function monitorWith(own = snapshotAt(100)) {
  const newest = new NewestStatuses();
  newest.apply(own);
  const statuses = (snapshot = own): string[] =>
    [...newest.apply(snapshot).monitoring.caches.values()].map(({ status }) => status);
  return { newest, own, statuses };
}

describe("another monitor's statuses", () => {
  it('apply if they are newer, without changing the own snapshot', () => {
    const { newest, own, statuses } = monitorWith();
    assert.equal(newest.offer({ snapshot: adminDown(101) }, NOW_MS), true);
    assert.deepEqual([statuses(), newest.date, newest.size], [['REPORTED', 'ADMIN_DOWN'], 101, 1]);
    assert.deepEqual(own, snapshotAt(100));
  });

  for (const [what, date] of [
    ['older', 99],
    ['of the same date', 100],
    ['dated in the future', FUTURE],
  ] as const) {
    it(`are ignored if they are ${what}`, () => {
      const { newest, own } = monitorWith();
      assert.equal(newest.offer({ snapshot: adminDown(date) }, NOW_MS), false);
      assert.equal(newest.apply(own), own);
      assert.equal(newest.date, 100);
    });
  }

  it('need the snapshot to be applied again only if a status changes', () => {
    const { newest, statuses } = monitorWith();
    const offers = [
      adminDown(101),
      adminDown(102),
      offerOf(103, { REPORTED: ['a'], ONLINE: ['b'] }),
      offerOf(104, { REPORTED: ['a', 'b', 'new'] }),
    ];
    assert.deepEqual(
      offers.map((snapshot) => newest.offer({ snapshot }, NOW_MS)),
      [true, false, true, true],
    );
    assert.deepEqual(statuses(), ['REPORTED', 'REPORTED']);
  });

  it('apply until the own snapshot is as new', () => {
    const { newest, statuses } = monitorWith();
    newest.offer({ snapshot: adminDown(102) }, NOW_MS);
    assert.deepEqual(statuses(snapshotAt(101)), ['REPORTED', 'ADMIN_DOWN']);
    assert.deepEqual([statuses(snapshotAt(102)), newest.size], [['REPORTED', 'REPORTED'], 0]);
  });

  for (const [missing, status] of [
    [9, 'OFFLINE'],
    [10, 'REPORTED'],
  ] as const) {
    it(`make ${missing} missing caches of 20 ${status}`, () => {
      const names = Array.from({ length: 20 }, (_, index) => `edge-${index}`);
      const { newest, statuses } = monitorWith(snapshotAt(100, names));
      newest.offer({ snapshot: offerOf(101, { ADMIN_DOWN: names.slice(missing) }) }, NOW_MS);
      assert.deepEqual(
        statuses(),
        names.map((_, index) => (index < missing ? status : 'ADMIN_DOWN')),
      );
    });
  }
});

describe('the statuses in force', () => {
  it('are sent only to monitors with an older snapshot', () => {
    const { newest } = monitorWith();
    assert.deepEqual(
      newest.newsFor({ snapshotDate: 99 }, NOW_MS).snapshot,
      offerOf(100, { REPORTED: ['a', 'b'] }),
    );
    assert.equal(newest.newsFor({ snapshotDate: 100 }, NOW_MS).snapshot, undefined);
  });

  it('are passed on if they came from another monitor', () => {
    const { newest } = monitorWith();
    newest.offer({ snapshot: adminDown(101) }, NOW_MS);
    assert.deepEqual(newest.newsFor({ snapshotDate: 100 }, NOW_MS).snapshot, adminDown(101));
  });

  it('are not sent if they are dated in the future', () => {
    assert.equal(
      monitorWith(snapshotAt(FUTURE)).newest.newsFor({ snapshotDate: 100 }, NOW_MS).snapshot,
      undefined,
    );
  });
});
