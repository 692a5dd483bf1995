import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { cacheName } from '../../../common/ids.ts';
import { finish } from '../../../common/work.ts';
import { canonicalInteger } from '../../parse/payload-stats.ts';
import { sampleOf } from '../testing/samples.ts';
import { CacheHistory, MAX_STATS } from './cache-history.ts';
import { detached, type HistoryEntry } from './entries.ts';
import { StatHistory } from './stat-history.ts';
import { interned, StatLayouts } from './stat-layout.ts';

function entriesOf(history: CacheHistory, name: string): HistoryEntry[] {
  const entries: HistoryEntry[] = [];
  const slot = history.slotOf(name);
  if (slot >= 0) history.visit(slot, (value, timeMs, span) => entries.push({ value, timeMs, span }) > 0);
  return entries;
}

/** The simplest possible implementation of a history, as a model. */
class NaiveHistory {
  lists = new Map<string, { value: unknown; timeMs: number; span: number }[]>();
  limit: number;
  constructor(limit: number) {
    this.limit = limit;
  }
  add(stats: Record<string, unknown>, timeMs: number): void {
    const lists = new Map<string, { value: unknown; timeMs: number; span: number }[]>();
    for (const [name, value] of Object.entries(stats)) {
      const list = this.lists.get(name) ?? [];
      const newest = list[0];
      if (newest !== undefined && Object.is(newest.value, value)) {
        newest.timeMs = timeMs;
        newest.span++;
      } else list.unshift({ value, timeMs, span: 1 });
      lists.set(name, list.slice(0, this.limit));
    }
    this.lists = lists;
  }
}

describe('the history of a cache', () => {
  it('equals that of a simple implementation, whatever happens', async () => {
    const value = fc.oneof(
      fc.integer({ min: 0, max: 3 }),
      fc.integer({ min: 0, max: 3 }).map(String),
      fc.constantFrom<unknown>('', 'a', '007', true, false, null, 0.5, 1e300, Number.NaN, '9'.repeat(20)),
      // Steps on both sides of what fits into 32 bits.
      fc.constantFrom(2 ** 31 - 1, 2 ** 31, 2 ** 31 + 3, -(2 ** 31), 2 ** 53 - 1, 2 ** 53 - 2),
    );
    const name = fc.constantFrom('a', 'b', 'c', '__proto__', 'constructor', '7');
    const stats = fc
      .uniqueArray(fc.tuple(name, value), { selector: ([key]) => key, maxLength: 6 })
      .map((pairs) => Object.fromEntries(pairs));
    const step = fc.oneof(
      { weight: 9, arbitrary: stats },
      { weight: 1, arbitrary: fc.integer({ min: 1, max: 5 }) },
    );
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 4 }), fc.array(step, { maxLength: 40 }), (limit, steps) => {
        const history = new CacheHistory(limit, new StatLayouts());
        const naive = new NaiveHistory(limit);
        let timeMs = 1000;
        for (const next of steps) {
          if (typeof next === 'number') {
            history.setLimit(next);
            naive.limit = next;
            for (const list of naive.lists.values()) list.length = Math.min(list.length, next);
          } else {
            timeMs += 7;
            finish(history.add(sampleOf(next), timeMs));
            naive.add(next, timeMs);
          }
          assert.deepEqual([...history.layout.names].sort(), [...naive.lists.keys()].sort());
          for (const [key, list] of naive.lists) assert.deepEqual(entriesOf(history, key), list, key);
        }
      }),
      { numRuns: 300 },
    );
  });

  it('keeps the times of very old values', () => {
    const history = new CacheHistory(3, new StatLayouts());
    for (let poll = 1; poll <= 1000; poll++) {
      finish(history.add(sampleOf({ often: poll, once: poll < 10 ? 1 : 2, never: 5 }), poll * 1000));
    }
    assert.deepEqual(entriesOf(history, 'once'), [
      { value: 2, timeMs: 1_000_000, span: 991 },
      { value: 1, timeMs: 9000, span: 9 },
    ]);
    assert.deepEqual(
      entriesOf(history, 'often').map(({ timeMs }) => timeMs),
      [1_000_000, 999_000, 998_000],
    );
    assert.deepEqual(entriesOf(history, 'never'), [{ value: 5, timeMs: 1_000_000, span: 1000 }]);
  });

  it('ignores arrays and objects, and keeps null', () => {
    const history = new CacheHistory(2, new StatLayouts());
    finish(history.add(sampleOf({ list: [1], object: { a: 1 }, nothing: null, number: 1 }), 1));
    assert.deepEqual(history.layout.names, ['nothing', 'number']);
    assert.deepEqual(entriesOf(history, 'nothing'), [{ value: null, timeMs: 1, span: 1 }]);
  });

  it('forgets names if a cache invents new ones each time', () => {
    const history = new CacheHistory(5, new StatLayouts());
    for (let poll = 0; poll < 200; poll++) {
      const names = Array.from({ length: 50 }, (_, index) => [`made.up.${poll}.${index}`, index]);
      finish(history.add(sampleOf(Object.fromEntries(names)), poll));
    }
    assert.equal(history.layout.names.length, 50);
    assert.equal(history.slotOf('made.up.0.0'), -1);
  });

  it('keeps no more names than a real payload can have', () => {
    const history = new CacheHistory(1, new StatLayouts());
    const stats = new Map(Array.from({ length: MAX_STATS + 5 }, (_, index) => [`n${index}`, index]));
    finish(history.add({ ...sampleOf({}), stats }, 1));
    assert.equal(history.layout.names.length, MAX_STATS);
  });

  it('shares names between caches with the same statistics', () => {
    const layouts = new StatLayouts();
    const [one, other] = [new CacheHistory(1, layouts), new CacheHistory(1, layouts)];
    finish(one.add(sampleOf({ a: 1, b: 2 }), 1));
    finish(other.add(sampleOf({ a: 3, b: 4 }), 1));
    assert.equal(one.layout, other.layout);
    finish(other.add(sampleOf({ a: 3, c: 4, b: 1 }), 2));
    assert.notEqual(one.layout, other.layout);
    assert.deepEqual(entriesOf(one, 'b'), [{ value: 2, timeMs: 1, span: 1 }]);
  });
});

describe('the history of interfaces', () => {
  const counted = (bytes: bigint) => ({ eth0: { speedMbps: 10, bytesIn: bytes, bytesOut: 2n ** 64n - 1n } });

  it('keeps 64-bit counters exact, newest first, and counts repetitions', () => {
    const history = new CacheHistory(2, new StatLayouts());
    [1n, 2n, 2n, 2n ** 63n + 1n].forEach((bytes, index) => {
      finish(history.add(sampleOf({}, counted(bytes)), index));
    });
    assert.deepEqual(history.interfaces.entries('eth0', 'inBytes'), [
      { value: 2n ** 63n + 1n, timeMs: 3, span: 1 },
      { value: 2n, timeMs: 2, span: 2 },
    ]);
    assert.deepEqual(history.interfaces.entries('eth0', 'outBytes'), [
      { value: 2n ** 64n - 1n, timeMs: 3, span: 4 },
    ]);
  });

  it('forgets interfaces that are gone, and keeps no more than a machine can have', () => {
    const history = new CacheHistory(2, new StatLayouts());
    const many = Array.from({ length: 5000 }, (_, index) => [
      `if${index}`,
      { speedMbps: 1, bytesIn: 1n, bytesOut: 1n },
    ]);
    finish(history.add(sampleOf({}, Object.fromEntries(many)), 1));
    assert.equal(history.interfaces.names.length, 256);
    finish(history.add(sampleOf({}, { ...Object.fromEntries(many), ...counted(1n) }), 2));
    assert.ok(history.interfaces.has('eth0'), 'the busiest interface is kept, although it is the last');
    finish(history.add(sampleOf({}, counted(1n)), 3));
    assert.deepEqual(history.interfaces.names, ['eth0']);
  });
});

describe('the memory of a history', () => {
  const many = (count: number, value: (index: number) => unknown, prefix = 'stat') =>
    sampleOf(
      Object.fromEntries(Array.from({ length: count }, (_, index) => [`${prefix}.${index}`, value(index)])),
    );

  it('holds 1,024 characters of a text', () => {
    const history = new CacheHistory(30, new StatLayouts());
    finish(history.add(sampleOf({ text: 'x'.repeat(100_000) }), 1000));
    assert.equal(entriesOf(history, 'text')[0]?.value, `${'x'.repeat(1024)}…`);
    assert.match(history.truncationWarning ?? '', /strings of more than 1024 characters/);
  });

  it('holds 4 MiB of texts, and drops earlier values before new ones', () => {
    const history = new CacheHistory(30, new StatLayouts());
    const text = (poll: number) => String(poll).padEnd(500);
    for (let poll = 0; poll < 10; poll++)
      finish(
        history.add(
          many(2000, () => text(poll)),
          poll,
        ),
      );
    assert.ok(history.textBytes <= 4 * 2 ** 20);
    assert.equal(entriesOf(history, 'stat.1999')[0]?.value, text(9));
    assert.match(history.truncationWarning ?? '', /too many strings/);
  });

  it('holds 24 MiB of earlier numbers; the remaining statistics keep only their newest value', () => {
    const history = new CacheHistory(1000, new StatLayouts());
    for (const poll of [1, 2])
      finish(
        history.add(
          many(5000, () => poll),
          poll,
        ),
      );
    const values = (name: string) => entriesOf(history, name).map(({ value }) => value);
    assert.deepEqual([values('stat.0'), values('stat.4999')], [[2, 1], [2]]);
    assert.match(history.truncationWarning ?? '', /too many changing statistics/);
  });

  it('is divided fairly: caches with many unique names leave room for a normal one', () => {
    const histories = new StatHistory(4 * 2 ** 20);
    const caches = ['a', 'b', 'c', 'usual'].map(cacheName);
    histories.apply(new Map(caches.map((name) => [name, 30])));
    const omissions = caches.map(
      (name) =>
        finish(histories.record(name, many(name === 'usual' ? 2000 : 90_000, Number, name), 1000))
          ?.truncationWarning,
    );
    assert.equal(omissions.pop(), null);
    for (const omission of omissions) assert.match(omission ?? '', /too many statistics; only the first/);
  });

  it('shows each statistic before or after a sample while that is added', () => {
    const history = new CacheHistory(3, new StatLayouts());
    finish(
      history.add(
        many(3000, () => 1),
        1000,
      ),
    );
    const before = [{ value: 1, timeMs: 1000, span: 1 }];
    const after = [{ value: 2, timeMs: 2000, span: 1 }, ...before];
    let halfDone = 0;
    for (const _ of history.add(
      many(3000, () => 2),
      2000,
    )) {
      assert.deepEqual(entriesOf(history, 'stat.2999'), before);
      const first = entriesOf(history, 'stat.0');
      assert.deepEqual(first, first.length === 2 ? after : before);
      if (first.length === 2) halfDone++;
    }
    assert.ok(halfDone > 0);
    assert.deepEqual(entriesOf(history, 'stat.2999'), after);
  });
});

describe('strings in histories', () => {
  it('of digits are stored as numbers if these print as exactly the same text', async () => {
    await fc.assert(
      fc.property(
        fc.oneof(fc.string({ unit: fc.constantFrom(...'0123456789-.e ') }), fc.nat().map(String)),
        (text) => {
          const number = canonicalInteger(text);
          const isCanonical = /^(0|[1-9]\d{0,14})$/.test(text);
          return isCanonical ? String(number) === text : number === -1;
        },
      ),
    );
  });

  it('are copied without change, names too', async () => {
    await fc.assert(fc.property(fc.string(), (text) => detached(text) === text));
    await fc.assert(
      fc.property(fc.array(fc.oneof(fc.string(), fc.constantFrom('__proto__', '7', '\ud800'))), (names) => {
        assert.deepEqual(interned(names), names);
      }),
    );
  });
});
