import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { RejectedSnapshot } from '../../../common/snapshot/feed/feed.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { cacheServer, snapshotOf } from '../../testing/configs.ts';
import type { NewChange } from '../change.ts';
import { type Application, SnapshotCauses } from './snapshot-causes.ts';

const ADMIN_DOWN = 'status: REPORTED → ADMIN_DOWN for cache edge';

function snapshotAt(date: number, status = 'REPORTED'): Snapshot {
  const snapshot = snapshotOf({ caches: [cacheServer('edge', { status })] });
  return { ...snapshot, crConfig: { ...snapshot.crConfig, stats: { date, tm_user: 'ann' } } };
}

function timeline() {
  const entries: NewChange[] = [];
  const causes = new SnapshotCauses((entry) => entries.push(entry));
  const apply = (snapshot: Snapshot, rest: Partial<Application> = {}, timeMs = 0): void =>
    causes.applying({ snapshot, inForce: snapshot.monitoring, newer: null, isAlone: false, ...rest }, timeMs);
  const lines = () =>
    entries.map(({ kind, name, reason }) => `${kind} ${name.replace('1970-01-01 00:00:', '')}: ${reason}`);
  return { entries, causes, apply, lines };
}

const held: RejectedSnapshot = {
  kind: 'held',
  dateMs: 2000,
  reason: 'it lacks caches',
  sinceMs: 0,
  untilMs: 300_000,
};

it('logs every new date and every change, but neither the first snapshot nor a repeat', () => {
  const { entries, apply, lines } = timeline();
  const first = snapshotAt(1);
  for (const one of [first, first, snapshotAt(1), snapshotAt(2)]) apply(one);
  apply(snapshotAt(2, 'ADMIN_DOWN'), {}, 60_000);
  assert.deepEqual(lines(), [
    'applied 02 UTC: no change that affects monitoring',
    `applied 02 UTC: ${ADMIN_DOWN}`,
  ]);
  assert.deepEqual(
    entries.map(({ details }) => details),
    [['taken by ann'], [ADMIN_DOWN, 'changed without a new date']],
  );
});

it('times changes that follow their date by one poll at that date: other groups have them already', () => {
  const { entries, apply } = timeline();
  apply(snapshotAt(1));
  apply(snapshotAt(2), {}, 1000);
  apply(snapshotAt(2, 'ADMIN_DOWN'), {}, 6000);
  assert.deepEqual([entries[1]?.timeMs, entries[1]?.details], [1000, [ADMIN_DOWN, 'taken by ann']]);
});

it('logs what changed while a monitor was stopped only if it is alone', () => {
  for (const isAlone of [true, false]) {
    const { entries, causes, apply } = timeline();
    causes.feedEvent({ kind: 'found', timeMs: 0, snapshot: snapshotAt(1) });
    apply(snapshotAt(2, 'ADMIN_DOWN'), { isAlone });
    assert.deepEqual(
      entries[0]?.details,
      isAlone ? [ADMIN_DOWN, 'taken by ann', 'taken while this monitor was stopped'] : undefined,
    );
  }
});

it('logs a drain in a shared CDN file once, even if another monitor reads it first', () => {
  const file = (date: number, status?: string): Snapshot => {
    const snapshot = snapshotAt(date, status);
    return { ...snapshot, monitoring: { ...snapshot.monitoring, isFromFile: true } };
  };
  const { entries, apply } = timeline();
  const [plain, drained] = [file(1), file(2, 'ADMIN_DOWN')];
  apply(plain);
  apply(plain, { inForce: drained.monitoring });
  apply(drained);
  apply(file(3));
  assert.deepEqual(
    entries.map(({ reason }) => reason),
    [`${ADMIN_DOWN}; from another monitor's CDN file`, 'status: ADMIN_DOWN → REPORTED for cache edge'],
  );
});

it('follows a held snapshot through its statuses to its release', () => {
  const { entries, causes, apply, lines } = timeline();
  apply(snapshotAt(1));
  causes.feedEvent({ kind: 'rejected', timeMs: 0, snapshot: held });
  apply(snapshotAt(1, 'ADMIN_DOWN'));
  causes.feedEvent({ kind: 'released', timeMs: 300_000, snapshot: held });
  apply({ ...snapshotAt(2), monitoring: snapshotOf({}).monitoring }, {}, 300_000);
  assert.deepEqual(lines(), [
    'held 02 UTC: it lacks caches; it waits until 1970-01-01 00:05:00 UTC',
    `applied 02 UTC: ${ADMIN_DOWN}; only its statuses; the rest is held back`,
    'applied 02 UTC: 1 cache removed or set OFFLINE: edge',
  ]);
  assert.equal(entries.at(-1)?.details?.at(-1), 'held back for 5 min');
});

it('puts the cause of an outage or a refusal first, and gives the duration at its end', () => {
  const { causes, lines } = timeline();
  causes.feedEvent({ kind: 'down', timeMs: 0, reason: 'GET https://to/api/5.0/x: status 503' });
  causes.feedEvent({ kind: 'up', timeMs: 7_500_000, sinceMs: 0 });
  const refused = { ...held, kind: 'refused', dateMs: 1e20, reason: 'GET cdns/a: bad\nthreshold' } as const;
  causes.feedEvent({ kind: 'rejected', timeMs: 0, snapshot: refused });
  causes.feedEvent({ kind: 'withdrawn', timeMs: 9000, snapshot: refused });
  assert.deepEqual(lines(), [
    'down Traffic Ops: status 503 (GET https://to/api/5.0/x)',
    'up Traffic Ops: down for 2 h 5 min',
    'refused (date unknown): bad threshold (GET cdns/a)',
    'withdrawn (date unknown): another snapshot has replaced it; refused for 9 s',
  ]);
});

const [old, next] = [snapshotAt(1), snapshotAt(2, 'ADMIN_DOWN')];
const adopted = { inForce: next.monitoring, newer: { dateMs: 2000, group: 'amer' } };

it('explains statuses from a monitor that does not report what its snapshot changed', () => {
  const { causes, apply, lines } = timeline();
  apply(old);
  for (const entry of [undefined, 5, { changes: 'x', user: '' }, { changes: [null], user: '' }])
    causes.reported(entry, 2000, 'amer', 0);
  apply(old, adopted);
  apply(old, adopted);
  assert.deepEqual(lines(), [
    `applied 02 UTC: ${ADMIN_DOWN}; only its statuses, from group amer, until this monitor has it too`,
  ]);
});

it("logs another group's snapshot immediately, and again only if it arrives here much later", () => {
  const amer = timeline();
  amer.apply(old);
  amer.apply(next);
  for (const [arrivesMs, count] of [
    [5000, 1],
    [60_000, 2],
  ] as const) {
    const { entries, causes, apply, lines } = timeline();
    apply(old);
    causes.reported(JSON.parse(JSON.stringify(amer.causes.entryOf(2000))), 2000, 'amer', 0);
    assert.deepEqual(entries[0]?.details, [
      ADMIN_DOWN,
      'taken by ann',
      'group amer had it before this monitor',
    ]);
    assert.deepEqual(causes.entryOf(2000), amer.causes.entryOf(2000), 'it is passed on');
    apply(old, adopted);
    apply(next, {}, arrivesMs);
    assert.deepEqual(lines(), Array(count).fill(`applied 02 UTC: ${ADMIN_DOWN}`));
  }
});

it('limits what another monitor reports', () => {
  const { entries, causes } = timeline();
  causes.reported({ changes: Array(500).fill('x'.repeat(999)), user: 'y'.repeat(999) }, 2000, 'amer', 0);
  const { reason = '', details = [] } = entries[0] ?? {};
  assert.equal(details.length, 20);
  assert.ok([reason, ...details].every(({ length }) => length <= 250));
});

it('logs a removed cache once and as removed, although the statuses of another group make it OFFLINE', () => {
  const removed = '1 cache removed or set OFFLINE: edge';
  for (const isReported of [true, false]) {
    const { entries, causes, apply } = timeline();
    apply(old);
    if (isReported) causes.reported({ changes: [removed], user: '' }, 2000, 'amer', 0);
    apply(old, { ...adopted, inForce: snapshotAt(1, 'OFFLINE').monitoring });
    if (isReported) apply({ ...next, monitoring: snapshotOf({}).monitoring }, {}, 5000);
    assert.deepEqual(
      entries.map(({ details }) => details?.[0]),
      [removed],
    );
  }
});
