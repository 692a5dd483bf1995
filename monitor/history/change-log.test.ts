import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ChangeKind } from '../api/web-ui-routes.ts';
import type { NewChange } from './change.ts';
import { ChangeLog, MAX_CHANGES, MAX_CHANGES_PER_CACHE, MAX_DISPUTES } from './change-log.ts';
import { type ChangeFilter, findChanges, groupIntoIncidents, hasWords, NO_FILTER } from './incidents.ts';

const change = (name: string, kind: ChangeKind, timeMs: number, reason = 'refused'): NewChange => ({
  timeMs,
  subject: 'cache',
  name,
  cachegroup: name.split('-')[0] ?? '',
  kind,
  reason,
});

function logOf(...changes: readonly NewChange[]): ChangeLog {
  const log = new ChangeLog();
  for (const each of changes) log.add(each);
  return log;
}

const find = (log: ChangeLog, filter: Partial<ChangeFilter> = {}) =>
  findChanges(log, { ...NO_FILTER, ...filter });
const incidents = (log: ChangeLog, limit = 100) =>
  groupIntoIncidents(find(log), limit, (id) => log.omittedOf(id));
const refused = (name: string) => `id ${name} url http://${name}/ fetch error: dial tcp ${name}:80: refused`;

describe('incidents', () => {
  it('sixty caches that fail in the same second form one incident, whatever their reasons', () => {
    const sixty = Array.from({ length: 60 }, (_, at) =>
      change(`cg${at % 7}-${at}`, 'down', at * 16, 'x'.repeat(at)),
    );
    const [incident, ...others] = incidents(logOf(...sixty)).incidents;
    assert.deepEqual(others, []);
    assert.deepEqual([incident?.count, incident?.timeMs, incident?.lastMs], [60, 0, 944]);
    assert.deepEqual(incident?.cachegroups, { count: 7, first: ['cg0', 'cg1', 'cg2', 'cg3', 'cg4'] });
    assert.deepEqual(
      incident?.first.map(({ name }) => name),
      ['cg0-0', 'cg1-1', 'cg2-2', 'cg3-3', 'cg4-4'],
    );
  });

  const cases: [what: string, changes: NewChange[], sizes: number[]][] = [
    [
      'the same cause within a poll interval',
      [change('a', 'down', 0, refused('a')), change('b', 'down', 6000, refused('b'))],
      [2],
    ],
    [
      'another cause some seconds later',
      [change('a', 'down', 0), change('b', 'down', 6000, 'loadavg too high')],
      [1, 1],
    ],
    ['the same cause much later', [change('a', 'down', 0), change('b', 'down', 11_000)], [1, 1]],
    ['a cache that flaps', [change('a', 'down', 0), change('a', 'up', 1), change('a', 'down', 2)], [1, 1, 1]],
    [
      'a recovery that would be listed before its outage',
      [change('a', 'up', 0), change('b', 'down', 1), change('b', 'up', 2)],
      [1, 1, 1],
    ],
    [
      'a recovery from one incident',
      [change('a', 'down', 0), change('b', 'down', 1), change('a', 'up', 50_000), change('b', 'up', 55_000)],
      [2, 2],
    ],
    [
      'failures that go on for minutes',
      Array.from({ length: 10 }, (_, at) => change(`c${at}`, 'down', at * 9000)),
      [3, 7],
    ],
  ];
  for (const [what, changes, sizes] of cases) {
    it(`${what}: ${sizes.join(' and ')}`, () =>
      assert.deepEqual(
        incidents(logOf(...changes)).incidents.map(({ count }) => count),
        sizes,
      ));
  }

  it('are limited to the latest, but all are counted', () => {
    const { count, incidents: latest } = incidents(logOf(change('a', 'down', 0), change('a', 'up', 1)), 1);
    assert.deepEqual([count, latest.map(({ kind }) => kind)], [2, ['up']]);
  });
});

describe('filters', () => {
  const log = logOf(
    change('london-1', 'already-down', 1),
    change('london-2', 'disputed', 2),
    change('paris-1', 'down', 3, 'Load too high'),
    change('paris-1', 'up', 4),
    { ...change('paris-1', 'down', 5), subject: 'service', cachegroup: null },
  );
  const cases: [filter: Partial<ChangeFilter>, times: number[]][] = [
    [{}, [5, 4, 3, 1]],
    [{ only: 'all' }, [5, 4, 3, 2, 1]],
    [{ only: 'down' }, [5, 3, 1]],
    [{ only: 'disputes' }, [2]],
    [{ cache: 'paris-1' }, [4, 3]],
    [{ cache: 'london-2' }, []],
    [{ cachegroup: 'london' }, [1]],
    [{ fromMs: 3, toMs: 4 }, [4, 3]],
    [{ only: 'causes' }, []],
    [{ incident: log.changes[0]?.incident ?? '' }, [1]],
  ];
  it('a lost path is a change and a dispute', () => {
    const lost = logOf(change('a', 'path-lost', 1));
    assert.deepEqual([find(lost).length, find(lost, { only: 'disputes' }).length], [1, 1]);
  });
  it('words may occur in different fields', () => {
    const found = find(log).filter((each) => hasWords(each, ['load', 'paris']));
    assert.deepEqual(
      found.map(({ timeMs }) => timeMs),
      [3],
    );
  });
  for (const [filter, times] of cases)
    it(JSON.stringify(filter), () =>
      assert.deepEqual(
        find(log, filter).map(({ timeMs }) => timeMs),
        times,
      ),
    );
});

describe('causes', () => {
  const snapshot = (name: string, timeMs: number): NewChange => ({
    ...change(name, 'applied', timeMs, '2 changes'),
    ...{ subject: 'snapshot', cachegroup: null, details: ['loadavg: 25 to 0.1'] },
  });
  const log = logOf(snapshot('first', 1), snapshot('second', 50), change('a', 'down', 2));

  it('are incidents of their own, and come before what they cause, even if that poll ended earlier', () =>
    assert.deepEqual(
      incidents(log).incidents.map(({ first }) => first.map(({ name }) => name)),
      [['a'], ['second'], ['first']],
    ));

  it('can be selected, and searched by their details', () => {
    assert.equal(find(log, { only: 'causes' }).length, 2);
    assert.equal(find(log).filter((each) => hasWords(each, ['loadavg'])).length, 2);
  });
});

describe('limits', () => {
  it('outages of the whole CDN and a cache that flaps do not push out other incidents', () => {
    const log = logOf(change('quiet', 'down', 0));
    let timeMs = 0;
    for (const kind of ['down', 'up', 'down', 'up'] as const) {
      timeMs += 100_000;
      for (let at = 0; at < MAX_CHANGES / 4; at++) log.add(change(`edge-${at}`, kind, timeMs));
    }
    for (let at = 0; at < MAX_CHANGES; at++)
      log.add(change('busy', at % 2 ? 'up' : 'down', timeMs + 1e5 + at));
    const oldest = groupIntoIncidents(find(log, { toMs: timeMs }), 9, (id) => log.omittedOf(id)).incidents;
    const all = MAX_CHANGES / 4;
    assert.deepEqual(
      oldest.map(({ count, omitted }) => [count, count - omitted]),
      [...Array(4).fill([all, 20]), [1, 1]],
    );
    assert.ok(log.changes.length <= MAX_CHANGES);
  });

  it('the oldest changes give way if nothing else can, and the log says from when it is complete', () => {
    const log = new ChangeLog();
    for (let at = 0; at <= MAX_CHANGES; at++) log.add(change(`edge-${at}`, 'down', at * 11_000));
    assert.equal(log.changes.length, 0.9 * MAX_CHANGES);
    assert.equal(log.fullFromMs, (MAX_CHANGES / 10 + 1) * 11_000);
  });

  it('disputes do not push out other changes', () => {
    const log = logOf(change('a', 'down', 0));
    for (let at = 1; at < 2 * MAX_DISPUTES; at++) log.add(change('a', at % 2 ? 'disputed' : 'agreed', at));
    assert.ok(log.disputes.length <= MAX_DISPUTES);
    assert.deepEqual([log.changes.length, log.ofCache('a')[0]?.kind], [1, 'down']);
  });

  it('a cache keeps its last changes, whatever the others do, until it leaves the CDN', () => {
    const log = logOf(change('quiet', 'down', 0));
    for (let at = 1; at <= MAX_CHANGES; at++) log.add(change('busy', at % 2 ? 'down' : 'up', at));
    assert.ok(log.changes.length <= MAX_CHANGES);
    log.keepWithin([1, Number.POSITIVE_INFINITY]);
    assert.equal(log.changes[0]?.name, 'busy');
    assert.equal(log.ofCache('busy').length, MAX_CHANGES_PER_CACHE);
    assert.equal(find(log, { cache: 'quiet' }).length, 1);
    log.keepOnly(new Set(['busy']));
    assert.deepEqual(find(log, { cache: 'quiet' }), []);
  });

  it('a long URL does not push the cause out of a reason', () => {
    const url = `http://a/${'x'.repeat(300)}`;
    const reason = `REPORTED - id a url ${url} fetch error: Get "${url}": dial tcp a:80: connect: refused`;
    assert.equal(logOf(change('a', 'down', 0, reason)).changes[0]?.reason, 'REPORTED - refused');
  });

  it('a long reason is truncated', () => {
    assert.equal(logOf(change('a', 'down', 0, 'x'.repeat(9999))).changes[0]?.reason, `${'x'.repeat(250)}...`);
  });
});
