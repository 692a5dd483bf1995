import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName } from '../../common/ids.ts';
import { type Cause, HEALTHY, NO_CAUSE, type PollCause } from './cause.ts';
import { explain, receivedCause, sentFindings } from './explain.ts';
import { findingsOf, reachedFrom } from './findings.ts';
import { fetchErrorIn, parseStatusText } from './parse-status-text.ts';
import { statusText } from './status-text.ts';

const tooHigh = (stat: string): PollCause => ({
  kind: 'threshold',
  violation: { stat, comparator: '<', value: 10, actual: 12.5 },
  interfaces: [],
});

const failed = (reason: string, upFrom: string | null = null): PollCause => ({
  kind: 'poll-failed',
  reason,
  second:
    upFrom === null
      ? null
      : { upFrom: groupName(upFrom), failing: ['emea'], answer: { by: upFrom, cause: HEALTHY } },
  interfaces: upFrom === null ? [{ name: 'eth0', kind: 'missing' }] : [],
});

const overLimit = [{ name: 'eth0', kind: 'max-bandwidth' }] as const;

const atPeer = (cause: Cause): Cause =>
  receivedCause(statusText({ cause }), JSON.parse(JSON.stringify(sentFindings(cause))));

describe('a cause means the same here, at a peer, and in the text of a Go monitor', () => {
  const cases: readonly [cause: Cause, text: string, isOverload: boolean, upFrom?: string][] = [
    [NO_CAUSE, '', false],
    [HEALTHY, 'REPORTED - available', false],
    [tooHigh('kbps'), 'REPORTED - kbps too high (12.50 > 10.00)', true],
    [
      tooHigh('availableBandwidthInMbps'),
      'REPORTED - availableBandwidthInMbps too high (12.50 > 10.00)',
      true,
    ],
    [tooHigh('loadavg'), 'REPORTED - loadavg too high (12.50 > 10.00)', false],
    [tooHigh('plugin.origin.kbps'), 'REPORTED - plugin.origin.kbps too high (12.50 > 10.00)', false],
    [{ ...HEALTHY, interfaces: overLimit }, 'REPORTED - available; eth0: maximum bandwidth exceeded', true],
    [
      failed('id edge-100gbps-1 url http://bandwidth.test/ fetch error: refused'),
      'REPORTED - id edge-100gbps-1 url http://bandwidth.test/ fetch error: refused; eth0: not found in polled data',
      false,
    ],
    [
      failed('dial tcp: refused', 'amer'),
      'REPORTED - down from emea, up from amer: dial tcp: refused',
      false,
      'amer',
    ],
    [
      { kind: 'overruled', by: 'tm-kbps', cause: tooHigh('loadavg') },
      'REPORTED - loadavg too high (12.50 > 10.00); reported by tm-kbps',
      false,
    ],
    [
      { kind: 'overruled', by: null, cause: tooHigh('gbps') },
      'REPORTED - gbps too high (12.50 > 10.00)',
      true,
    ],
  ];
  for (const [cause, text, isOverload, upFrom = null] of cases) {
    it(`"${text}"`, () => {
      const hasGoText = upFrom === null && !text.includes('reported by');
      for (const each of [cause, atPeer(cause), ...(hasGoText ? [parseStatusText(text)] : [])]) {
        const facts = [statusText({ cause: each }), findingsOf(each).needs === 'rates', reachedFrom(each)];
        assert.deepEqual(facts, [text, isOverload, upFrom]);
        assert.equal(JSON.stringify(explain(each)), JSON.stringify(explain(cause)));
      }
    });
  }
});

it('a threshold on a Prometheus series needs more than one health poll', () => {
  for (const stat of ['free{mount="/ kbps"}', 'job:kbps']) assert.ok(findingsOf(tooHigh(stat)).needs, stat);
  assert.equal(findingsOf(tooHigh('loadavg')).needs, undefined);
});

describe('names with punctuation', () => {
  const seenFrom = (by: string, name: string): Cause => {
    const cause: Cause = { ...HEALTHY, interfaces: [{ name, kind: 'max-bandwidth' }] };
    const second = { upFrom: null, failing: ['paris (site)'], answer: { by, cause } };
    return { kind: 'poll-failed', reason: 'gone', second, interfaces: [{ name, kind: 'missing' }] };
  };

  it('are explained alike here and at a peer', () => {
    const cause = seenFrom('london (site)', 'eth0:1');
    const problem = 'maximum bandwidth exceeded: interface eth0:1';
    for (const each of [cause, atPeer(cause)])
      assert.deepEqual(explain(each), {
        summary: `${problem}, seen by london (site); gone, seen by paris (site)`,
        isProblem: true,
        sightings: [
          { by: 'paris (site)', problem: 'gone' },
          { by: 'london (site)', problem },
        ],
      });
  });

  it('do not hide the error of a failed poll', () => {
    const error = 'id a url b fetch error: refused';
    assert.equal(fetchErrorIn(`REPORTED - down from emea, london (site): ${error}`), error);
  });

  it('reach another monitor even if the text is ambiguous', () => {
    const cause = seenFrom('a: (b), c', 'd; e');
    const received = atPeer(cause);
    assert.deepEqual(explain(received).sightings?.[1], {
      by: 'a: (b), c',
      problem: 'maximum bandwidth exceeded: interface d; e',
    });
  });
});
