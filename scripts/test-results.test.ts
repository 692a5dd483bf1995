import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  closingLine,
  countResults,
  mergeRerun,
  readClosingLine,
  type TestResult,
  UNFINISHED,
} from './test-results.ts';

const result = (name: string, outcome: TestResult['outcome']): TestResult => ({
  name,
  outcome,
  file: 'a.test.ts',
  reason: '',
});

test('the closing line reads back as it was written', () => {
  for (const counts of [
    { passed: 12, failed: 0, skipped: 0 },
    { passed: 3, failed: 1, skipped: 2 },
  ]) {
    assert.deepEqual(readClosingLine(`talk\n${closingLine(counts)}\n`), counts);
  }
});

test('only a closing line alone at the end counts', () => {
  assert.equal(readClosingLine('3 passed, 0 failed\nthen more'), null);
  assert.equal(readClosingLine('so 3 passed, 0 failed'), null);
  assert.equal(readClosingLine(''), null);
});

test('a test that fails once is named, and passes', () => {
  const first = [result('a', 'passed'), result('b', 'failed'), result('c', 'skipped')];
  const { results, unstable } = mergeRerun(first, [result('a', 'passed'), result('b', 'passed')]);
  assert.deepEqual(countResults(results), { passed: 2, failed: 0, skipped: 1 });
  assert.deepEqual(unstable, [result('b', 'failed')]);
});

test('a test that fails twice fails', () => {
  const first = [result('a', 'failed'), result('b', 'failed')];
  const { results, unstable } = mergeRerun(first, [result('a', 'failed'), result('b', 'passed')]);
  assert.deepEqual(countResults(results), { passed: 1, failed: 1, skipped: 0 });
  assert.deepEqual(unstable, [result('b', 'failed')]);
});

test('tests of a table with the same name are distinguished', () => {
  const first = [result('row', 'passed'), result('row', 'failed')];
  assert.equal(
    countResults(mergeRerun(first, [result('row', 'failed'), result('row', 'passed')]).results).failed,
    0,
  );
  assert.equal(
    countResults(mergeRerun(first, [result('row', 'passed'), result('row', 'failed')]).results).failed,
    1,
  );
});

test('tests that only the second run reaches count too', () => {
  const first = [result('a', 'passed'), result(UNFINISHED, 'failed')];
  const second = [result('a', 'passed'), result('b', 'failed'), result('c', 'passed')];
  assert.deepEqual(countResults(mergeRerun(first, second).results), { passed: 3, failed: 1, skipped: 0 });
});

test('a second run that ends early is a failure', () => {
  const { results } = mergeRerun([result('a', 'failed')], [result(UNFINISHED, 'failed')]);
  assert.deepEqual(countResults(results), { passed: 1, failed: 1, skipped: 0 });
});
