import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LastingProblem, SnapshotHistory } from './feed-state.ts';

test('a failure is reported after a minute, until an attempt succeeds', () => {
  const problem = new LastingProblem();
  const after = (seconds: number, text: string | null): string | null => {
    problem.observe(text, seconds * 1000);
    return problem.text;
  };
  assert.equal(after(0, 'refused'), null);
  assert.equal(after(59, 'refused'), null);
  assert.equal(after(60, 'refused'), 'refused');
  assert.equal(after(65, null), null);
  assert.equal(after(70, 'refused'), null, 'another failure has begun');
});

test('the reported text changes at most once a minute', () => {
  const problem = new LastingProblem();
  const texts = new Set<string | null>();
  for (let seconds = 0; seconds <= 180; seconds += 5) {
    problem.observe(`reason ${seconds}`, seconds * 1000);
    texts.add(problem.text);
  }
  assert.deepEqual([...texts], [null, 'reason 60', 'reason 120', 'reason 180']);
});

const entry = (date: number, address = 'to:443') => ({
  error: null,
  request_address: address,
  request_time: '2026-05-07T04:05:06.242Z',
  stats: { CDN_name: 'a', date },
});
const dates = (history: SnapshotHistory) => history.entries().map(({ stats }) => stats.date);

test('an entry like the newest one is not added, also after the ring is full', () => {
  const history = new SnapshotHistory(3);
  for (const date of [1, 1, 2, 3, 3, 4, 5, 5, 1]) history.add(entry(date));
  assert.deepEqual(dates(history), [4, 5, 1]);
  history.add(entry(1, '127.0.0.1'));
  assert.deepEqual(dates(history), [5, 1, 1]);
});

test('at least one entry is kept', () => {
  for (const size of [0, -3, Number.NaN]) {
    const history = new SnapshotHistory(size);
    history.add(entry(1));
    history.add(entry(2));
    assert.deepEqual(dates(history), [2]);
  }
});

test('the newest entries survive a resize', () => {
  const history = new SnapshotHistory(5);
  for (const date of [1, 2, 3]) history.add(entry(date));
  history.resize(2);
  assert.deepEqual(dates(history), [2, 3]);
});

test('a snapshot that is accepted after it was refused is added', () => {
  const history = new SnapshotHistory(5);
  for (const error of ['held back', 'held back', null, null]) history.add({ ...entry(1), error });
  assert.deepEqual(
    history.entries().map(({ error }) => error),
    ['held back', null],
  );
});
