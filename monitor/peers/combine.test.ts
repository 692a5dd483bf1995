import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { HealthProtocol } from '../config/settings.ts';
import { parseStatusText } from '../health/parse-status-text.ts';
import { statusText } from '../health/status-text.ts';
import type { Verdict } from '../health/verdict.ts';
import { combine } from './combine.ts';
import type { PeerVerdict } from './peer-answer.ts';
import { opinion } from './testing/answers.ts';

const verdict = (flags: string): Verdict => {
  const { isAvailable, ipv4Available, ipv6Available } = opinion(flags);
  return { isAvailable, ipv4Available, ipv6Available, cause: parseStatusText('as seen here') };
};

const opinionsOf = (peers: readonly string[]): PeerVerdict[] => peers.map((flags) => opinion(flags));

const flagsOf = (verdict: Verdict | null): string => {
  if (verdict === null) return 'unknown';
  const { isAvailable, ipv4Available, ipv6Available } = verdict;
  return `${isAvailable ? 'up' : 'down'}${ipv4Available ? ' 4' : ''}${ipv6Available ? ' 6' : ''}`;
};

type Row = readonly [local: string, peers: readonly string[], combined: string, why: string];

const optimistic: readonly Row[] = [
  ['up 4', [], 'up 4', 'no peers'],
  ['down', [], 'down', 'no peers'],
  ['unknown', [], 'unknown', 'no peers'],
  ['up 4', ['down', 'down'], 'up 4', 'up here is enough'],
  ['down', ['up 4'], 'up 4', 'a peer sees it'],
  ['down', ['down', 'up 6', 'down'], 'up 6', 'one of three sees it'],
  ['unknown', ['up 4'], 'up 4', 'not polled here yet'],
  ['down', ['down', 'down'], 'down', 'all agree'],
  ['up 4', ['up 4 6'], 'up 4 6', 'the family that is cut off here'],
  ['up 4 6', ['up 6'], 'up 4 6', 'the peer is cut off from IPv4'],
  ['up 4 6', ['up 4'], 'up 4 6', 'the peer is cut off from IPv6'],
  ['down', ['up 4', 'up 6'], 'up 4 6', 'each family from a different peer'],
  ['down', ['up'], 'up', 'a peer that names no family (D50)'],
  ['down', ['down 4'], 'down', 'a family alone does not make it available'],
];

const pessimistic: readonly Row[] = [
  ['up 4', [], 'up 4', 'no peers'],
  ['unknown', [], 'unknown', 'no peers'],
  ['up 4', ['up 4', 'up 4'], 'up 4', 'all agree'],
  ['up 4', ['up 4', 'down'], 'down', 'one of three does not see it'],
  ['down', ['up 4', 'up 4'], 'down', 'down here is enough'],
  ['unknown', ['up 4'], 'unknown', 'not polled here yet'],
  ['up 4 6', ['up 4'], 'up 4', 'a family that a peer is cut off from'],
  ['up 4', ['up 4 6'], 'up 4', 'this monitor is cut off from IPv6'],
  ['up 4 6', ['up 4 6', 'up 4'], 'up 4', 'one of two peers is cut off from IPv6'],
  ['up 4 6', ['up 6', 'up 4 6'], 'up 6', 'one of two peers is cut off from IPv4'],
];

function check(protocol: HealthProtocol, rows: readonly Row[]): void {
  for (const [local, peers, combined, why] of rows) {
    it(`${local}, peers [${peers.join(', ')}]: ${combined} (${why})`, () => {
      const known = local === 'unknown' ? null : verdict(local);
      const made = combine(known, opinionsOf(peers), protocol);
      assert.equal(flagsOf(made), combined);
      if (local === combined) assert.equal(made, known, 'the same object, so that nothing is rendered again');
      else if (protocol === 'optimistic')
        assert.equal(statusText(made), statusText(known), 'the local text (D50)');
    });
  }
}

describe('combined optimistically', () => check('optimistic', optimistic));
describe('combined pessimistically', () => check('pessimistic', pessimistic));

describe('the status of a pessimistic verdict', () => {
  const cases: readonly (readonly [what: string, local: string, peers: readonly string[], status: string])[] =
    [
      [
        'is the reason of the first peer that sees the cache down',
        'up 4',
        ['up 4', 'down: REPORTED - loadavg too high (30.50 > 25.00)', 'down: REPORTED - gone'],
        'REPORTED - loadavg too high (30.50 > 25.00); reported by tm-2',
      ],
      [
        'is "unavailable" if that peer gives no reason',
        'up 4',
        ['down: '],
        'REPORTED - unavailable; reported by tm-1',
      ],
      [
        'is never "available", which a Go monitor reports after its first poll',
        'up 4',
        ['down: REPORTED - available'],
        'REPORTED - unavailable; reported by tm-1',
      ],
      ['is the local one if the cache is down here too', 'down', ['down: REPORTED - gone'], 'as seen here'],
      ['is the local one if peers only lack a family', 'up 4 6', ['up 4'], 'as seen here'],
    ];
  for (const [what, local, peers, status] of cases) {
    it(what, () => {
      const opinions = opinionsOf(peers);
      const reporterOf = (opinion: PeerVerdict): string => `tm-${opinions.indexOf(opinion) + 1}`;
      assert.equal(statusText(combine(verdict(local), opinions, 'pessimistic', reporterOf)), status);
    });
  }

  it('names no peer if the caller does not know the names', () => {
    const combined = combine(verdict('up 4'), opinionsOf(['down: REPORTED - gone']), 'pessimistic');
    assert.equal(statusText(combined), 'REPORTED - gone');
  });
});
