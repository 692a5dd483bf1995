import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { lossIn } from '../../peers/peer-states.ts';
import { badStatus, type FetchFailure } from '../../poll/fetch-failure.ts';
import type { FetchOutcome } from '../../poll/fetch-outcome.ts';
import { parsePeerPoll } from './parse-peer-poll.ts';

const URL = 'http://tm-b.cdn.test:80/publish/CrStates?raw';

const parse = (outcome: FetchOutcome) => parsePeerPoll('tm-b', URL, { endMs: 7, monotonicMs: 5, outcome });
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

  const failed = (failure: FetchFailure): FetchOutcome => ({ kind: 'failure', failure });
  for (const [what, outcome, loss] of [
    ['refuses the connection', failed({ class: 'refused', text: 'connection refused' }), 'silent'],
    ['returns 503', failed(badStatus(503)), 'not-ready'],
    ['returns 500', failed(badStatus(500)), 'unusable'],
    ['sends too much', failed({ class: 'too_large', text: 'too large' }), 'unreadable'],
    ['sends an error page', answer('<html>'), 'unreadable'],
  ] as const)
    it(`has the code ${loss} if the peer ${what}`, () => assert.equal(lossIn(parse(outcome).outcome), loss));
});
