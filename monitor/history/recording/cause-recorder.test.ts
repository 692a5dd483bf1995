import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Report } from '../../fleet/reports/report-format.ts';
import { CauseRecorder } from './cause-recorder.ts';

const T = 1_800_000_000_000;

it('dates a start in a slow report between the request and the answer', () => {
  const times: number[] = [];
  const recorder = new CauseRecorder({
    own: { name: 'a', startedMs: T, version: '', site: '' },
    add: ({ timeMs }) => times.push(timeMs - T),
    distributed: null,
    onFault: assert.ifError,
  });
  const starts = [
    ['same-clock', T + 1000, 1000, '', ''],
    ['slow-clock', T - 60_000, 1000, '', ''],
  ];
  recorder.readReport({ starts } as unknown as Report, 'east', T + 5000, 3500);
  assert.deepEqual(times, [1000, 500]);
});
