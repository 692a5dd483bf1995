import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Unreadable } from '../../parse/unreadable.ts';
import { isReport, readReport, readReportRequest } from './report-format.ts';

const monitor = ['apac', 'apac-0', false, false, 0, null, [['ipv4 cg-1', 10, null, 5]]];
const observation = [0, 0, 0, 10, null, -10, -10];
const cache = ['edge-1', 'ipv4', [observation]];
const report = {
  version: 1,
  cdn: 'cdn-1',
  timeMs: 1000,
  cursor: 1000,
  monitors: [monitor],
  caches: [cache],
  verdicts: [[true, true, false, 'REPORTED - available']],
  snapshot: { date: 5, statuses: [['REPORTED', ['edge-1']]] },
};

/** Adds a cache with this observation after the valid one. */
const withObservation = (row: unknown) => ({ caches: [cache, ['edge-2', 'ipv4', [observation, row]]] });

const refusal = (message: string) => (error: unknown) =>
  error instanceof Unreadable && error.message === message;

describe('a report', () => {
  it('is recognized by its version and its monitors', () => {
    const others = [null, '<html>', [], { version: 1 }, { ...report, version: 2 }];
    assert.deepEqual([report, ...others].filter(isReport), [report]);
  });

  it('may lack the snapshot, and have additional members and row elements', () => {
    const { snapshot: _, ...short } = report;
    const extended = { ...report, future: 1, ...withObservation([...observation, 1, 'future']) };
    for (const one of [report, short, extended]) assert.deepEqual(readReport(one), one);
  });

  const bad: readonly [what: string, changes: Record<string, unknown>][] = [
    ['no CDN', { cdn: undefined }],
    ['a fractional time', { timeMs: 1.5 }],
    ['no sender', { monitors: [] }],
    ['monitors that are no list', { monitors: null }],
    ['a short monitor row', { monitors: [monitor, monitor.slice(0, -1)] }],
    ['a bad path', { monitors: [monitor.with(6, [['ipv4 cg-1', -1, null, 5]])] }],
    ['a verdict without a status', { verdicts: [[true, true, false]] }],
    ['verdicts that are no list', { verdicts: null }],
    ['an unknown IP family', { caches: [cache, cache.with(1, 'ipv5')] }],
    ['a monitor index out of range', withObservation(observation.with(0, 1))],
    ['a verdict index out of range', withObservation(observation.with(1, 1))],
    ['a negative index', withObservation(observation.with(0, -1))],
    ['a negative age', withObservation(observation.with(3, -1))],
    ['an unsafe sequence', withObservation(observation.with(6, 2 ** 53))],
    ['a short observation', withObservation(observation.slice(0, -1))],
    ['a null snapshot', { snapshot: null }],
    ['a status without caches', { snapshot: { date: 5, statuses: [['REPORTED']] } }],
  ];
  for (const [what, changes] of bad) {
    it(`is refused whole if it has ${what}`, () => {
      assert.throws(
        () => readReport({ ...report, ...changes }),
        refusal(`invalid ${Object.keys(changes)[0]}`),
      );
    });
  }
});

describe('a request for a report', () => {
  const read = (request: unknown) => readReportRequest(JSON.stringify(request));

  it("asks for the group's own observations by default", () => {
    const { isWhole, relay } = readReportRequest();
    assert.deepEqual([isWhole, relay], [true, []]);
  });

  it('may have the checks of a monitor of 0.5.0, which are ignored', () => {
    assert.equal(read({ checks: [['edge-1', 'ipv6', 0, 1000]], group: 'a' }).group, 'a');
  });

  it('must be a JSON object', () => {
    assert.throws(() => readReportRequest('{'), SyntaxError);
    for (const value of [null, [], 1]) assert.throws(() => read(value), refusal('expected an object'));
  });

  const bad: readonly [what: string, request: Record<string, unknown>][] = [
    ['a numeric group', { group: 1 }],
    ['a null monitor', { monitor: null }],
    ['a string for a boolean', { isWhole: 'true' }],
    ['a fractional cursor', { cursor: 1.5 }],
    ['a bad group to relay', { relay: ['apac', 1] }],
    ['a fractional date', { snapshotDate: 0.5 }],
  ];
  for (const [what, request] of bad) {
    it(`is refused whole if it has ${what}`, () => {
      assert.throws(() => read(request), refusal(`invalid ${Object.keys(request)[0]}`));
    });
  }
});
