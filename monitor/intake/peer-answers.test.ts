import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { oneStep, type Work } from '../../common/work.ts';
import { PeerAnswers } from './peer-answers.ts';

describe('answers of other monitors', () => {
  it('keep their order, only the newest waits, and a long one does not hold up other monitors', async () => {
    const answers = new PeerAnswers(assert.ifError);
    const taken: string[] = [];
    function* long(): Work {
      while (!taken.includes('other')) yield;
      taken.push('long');
    }
    const short = (name: string): Work => oneStep(() => void taken.push(name));
    answers.add('tm-2', long());
    answers.add('tm-2', short('outdated'));
    answers.add('tm-2', short('newest'));
    answers.add('tm-3', short('other'));
    await until('all are taken in', () => taken.length === 3);
    assert.deepEqual(taken, ['other', 'long', 'newest']);
  });

  it('are still taken in after a fault', async () => {
    const told: unknown[] = [];
    const answers = new PeerAnswers((error) => told.push((error as Error).message));
    answers.add(
      'tm-2',
      oneStep(() => assert.fail('fault')),
    );
    answers.add(
      'tm-2',
      oneStep(() => void told.push('next')),
    );
    await until('both are taken in', () => told.length === 2);
    assert.deepEqual(told, ['fault', 'next']);
  });
});
