import assert from 'node:assert/strict';
import { it } from 'node:test';
import { LocalPolls } from './local-polls.ts';

it('the share of 5xx outlasts five health polls without response counters', () => {
  const polls = new LocalPolls();
  polls.countResponses('health', { all: 0, errors: 0 }, 0);
  polls.countResponses('health', { all: 1000, errors: 500 }, 1000);
  const shares = [2, 3, 4, 5, 6, 7].map((second) => {
    polls.countResponses('health', null, second * 1000);
    return polls.errors?.share;
  });
  assert.deepEqual(shares, [0.5, 0.5, 0.5, 0.5, 0.5, undefined]);
});
