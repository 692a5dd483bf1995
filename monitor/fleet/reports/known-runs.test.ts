import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MAX_KNOWN_RUNS } from '../../api/observations-route.ts';
import { KnownRuns, summaryRow } from './known-runs.ts';
import type { Report, SummaryRow } from './report-format.ts';

const longRuns = (seed = 1): number[] => Array.from({ length: 40 }, () => seed);
const rowOf = (runs: readonly number[]): SummaryRow => ['ipv4', [0, 0, 0, 0, null, 0, 0], runs];

/** Returns the runs of a report as they are sent, and as its reader then has them. */
function exchange(known: KnownRuns, monitor: string, ...lists: readonly (readonly number[])[]) {
  const named = known.of(monitor);
  const summaries = lists.map((runs) => summaryRow(rowOf(runs), [...named.keys()]));
  const report: Report = JSON.parse(JSON.stringify({ summaries }));
  const restored = known.restore(monitor, report, named).summaries ?? [];
  return { sent: summaries.map(([, , runs]) => runs), read: restored.map(([, , runs]) => runs) };
}

it('long runs travel once, and again when they have changed', () => {
  const known = new KnownRuns();
  assert.deepEqual(exchange(known, 'a', longRuns(), [1, 2]).sent, [longRuns(), [1, 2]]);
  assert.deepEqual(exchange(known, 'a', longRuns(), [1, 2]), {
    sent: [[], [1, 2]],
    read: [longRuns(), [1, 2]],
  });
  assert.deepEqual(exchange(known, 'a', longRuns(2)), { sent: [longRuns(2)], read: [longRuns(2)] });
  assert.equal(known.of('a').size, 1);
});

it('equal runs from two monitors are one object', () => {
  const known = new KnownRuns();
  assert.equal(exchange(known, 'a', longRuns()).read[0], exchange(known, 'b', longRuns()).read[0]);
});

it('a request that names no runs gets them all and no hash', () => {
  assert.deepEqual(summaryRow(rowOf(longRuns())), rowOf(longRuns()));
});

it('runs under a wrong hash are not kept', () => {
  const known = new KnownRuns();
  const [, , , hash] = summaryRow(rowOf(longRuns()), []);
  const report = { summaries: [[...rowOf(longRuns(2)), hash]] } as unknown as Report;
  known.restore('a', report, known.of('a'));
  assert.deepEqual(exchange(known, 'b', longRuns()).read, [longRuns()]);
});

it('a request names no more runs than its reader accepts', () => {
  const known = new KnownRuns();
  const lists = Array.from({ length: MAX_KNOWN_RUNS + 1 }, (_, at) => longRuns(at + 1));
  for (let round = 0; round < 2; round++) assert.deepEqual(exchange(known, 'a', ...lists).read, lists);
  assert.equal(known.of('a').size, MAX_KNOWN_RUNS);
});
