import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { oneStep, type Work } from '../../common/work.ts';
import type { FetchOutcome } from '../poll/exchange.ts';
import { PeerAnswers, polledPeer } from './peer-answers.ts';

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
    await until('all are processed', () => taken.length === 3);
    assert.deepEqual(taken, ['other', 'long', 'newest']);
  });

  it('are still processed after an internal error', async () => {
    const seen: unknown[] = [];
    const answers = new PeerAnswers((error) => seen.push((error as Error).message));
    answers.add(
      'tm-2',
      oneStep(() => assert.fail('fault')),
    );
    answers.add(
      'tm-2',
      oneStep(() => void seen.push('next')),
    );
    await until('both are processed', () => seen.length === 2);
    assert.deepEqual(seen, ['fault', 'next']);
  });
});

const URL = 'http://tm-b.cdn.test:80/publish/CrStates?raw';

const parse = (outcome: FetchOutcome) => polledPeer('tm-b', URL, { endMs: 7, monotonicMs: 5, outcome });
const answer = (body: string): FetchOutcome => ({ kind: 'answer', body: Buffer.from(body), contentType: '' });

describe('a poll of a peer', () => {
  it('has the answer of the peer', () => {
    const { peer, endMs, monotonicMs, outcome } = parse(answer('{"caches":{"edge-1":{"isAvailable":true}}}'));
    assert.deepEqual([peer, endMs, monotonicMs], ['tm-b', 7, 5]);
    assert.ok(outcome.kind === 'answer');
    assert.equal(outcome.answer.caches.size, 1);
  });

  const failures: readonly [outcome: FetchOutcome, reason: string][] = [
    [
      { kind: 'failure', failure: { class: 'status', text: 'bad HTTP status: 503' } },
      `id tm-b url ${URL} fetch error: bad HTTP status: 503`,
    ],
    [answer('Service Unavailable'), `id tm-b url ${URL} its answer cannot be read: invalid JSON`],
    [answer('{"caches":{"edge-1":1}}'), 'caches["edge-1"]: expected an object, got number'],
  ];
  for (const [outcome, reason] of failures) {
    it(`has the reason if it failed: ${reason}`, () => {
      const { outcome: read } = parse(outcome);
      assert.ok(read.kind === 'error' && read.reason.includes(reason), JSON.stringify(read));
    });
  }
});
