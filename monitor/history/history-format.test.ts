import assert from 'node:assert/strict';
import { it } from 'node:test';
import { finish } from '../../common/work.ts';
import { CdnHistory } from './cdn-history.ts';
import { type Reason, withCause } from './change.ts';
import { HistoryReader, historyLines } from './history-format.ts';

function causesAfterRestart(why: Reason) {
  const history = new CdnHistory();
  history.log.add({ timeMs: 1, subject: 'cache', name: 'edge', cachegroup: 'paris', kind: 'down', ...why });
  const data = finish(history.data({ sorted: [], get: () => undefined }, 2));
  const reader = new HistoryReader({ cdn: 'cdn', self: 'tm', latestMs: 2, caches: 1 });
  for (const line of historyLines({ cdn: 'cdn', monitor: 'tm', isComplete: true }, data)) reader.read(line);
  return reader.end().data.changes.map((change) => withCause(change).cause);
}

it('a stored change keeps its cause', () => {
  const cause = { summary: 'gone, seen by emea', sightings: [{ by: 'london (site)', problem: null }] };
  assert.deepEqual(causesAfterRestart({ reason: 'other words', cause }), [cause]);
});

it('a change that an earlier release has stored gets its cause from its text', () => {
  const reason = 'REPORTED - available; eth0:1: maximum bandwidth exceeded';
  assert.deepEqual(causesAfterRestart({ reason }), [
    { summary: 'maximum bandwidth exceeded: interface eth0:1', isProblem: true },
  ]);
});
