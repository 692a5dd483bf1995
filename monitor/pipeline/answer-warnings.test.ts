import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { AnswerWarnings } from './answer-warnings.ts';

const edge = cacheName('edge-1');

function watched() {
  const warnings: string[] = [];
  return { warnings, answers: new AnswerWarnings((message) => warnings.push(message)) };
}

describe('warnings about caches', () => {
  it('are repeated once an hour for each topic', () => {
    const { answers, warnings } = watched();
    for (const nowMs of [0, 3_599_999, 3_600_000]) answers.warn(edge, 'size', `at ${nowMs}`, nowMs);
    answers.warn(edge, 'history', 'other', 3_600_000);
    assert.deepEqual(
      warnings.map((line) => line.split(/[:;] /)[1]),
      ['at 0', 'at 3600000', 'other'],
    );
  });

  it('are limited to 100 a minute; the others come later', () => {
    const { answers, warnings } = watched();
    const warnAll = (nowMs: number) => {
      for (let index = 0; index < 150; index++)
        answers.warn(cacheName(`edge-${index}`), 'size', 'big', nowMs);
      return warnings.length;
    };
    assert.deepEqual([warnAll(0), warnAll(60_000)], [100, 150]);
  });
});
