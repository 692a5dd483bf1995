import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TimeWithoutVerdicts } from './without-verdicts.ts';

type Step = readonly [second: number, problem: string | null, failedPolls?: string];

const cases: readonly [title: string, steps: readonly Step[], entries: readonly string[]][] = [
  [
    'a normal start has no entry',
    [
      [0, 'starting'],
      [14, 'starting'],
      [15, null],
    ],
    [],
  ],
  [
    'a start during an outage has one',
    [
      [0, 'cut off'],
      [15, 'cut off', 'refused'],
      [16, 'cut off', 'refused'],
    ],
    ['15 no-verdicts: refused; cut off'],
  ],
  [
    'the entry waits for the timeouts of the polls, and keeps its time',
    [
      [0, null],
      [1, 'cut off'],
      [5, 'cut off', 'timeout'],
      [71, null],
    ],
    ['1 no-verdicts: timeout; cut off', '71 resumed: after 70 s without verdicts'],
  ],
  [
    'it does not wait for long',
    [
      [0, null],
      [1, 'no quorum'],
      [16, 'no quorum'],
    ],
    ['1 no-verdicts: no quorum'],
  ],
  [
    'a short time has both entries',
    [
      [0, null],
      [1, 'no quorum'],
      [2, null],
    ],
    ['1 no-verdicts: no quorum', '2 resumed: after 1 s without verdicts'],
  ],
];

for (const [title, steps, expected] of cases)
  it(title, () => {
    const entries: string[] = [];
    let polls: string | null = null;
    const time = new TimeWithoutVerdicts(
      ({ timeMs, kind, reason }) => entries.push(`${timeMs / 1000} ${kind}: ${reason}`),
      () => polls,
    );
    for (const [second, problem, failed = null] of steps) {
      polls = failed;
      time.record(problem, second * 1000, second * 1000);
    }
    assert.deepEqual(entries, expected);
  });
