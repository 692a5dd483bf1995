import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { parseStatusText } from '../../health/parse-status-text.ts';
import { statusText } from '../../health/status-text.ts';
import { monitoredCache } from '../../health/testing/builders.ts';
import type { Verdict } from '../../health/verdict.ts';
import type { Address, ObservedCache } from './address.ts';
import { decidingParts, FAMILIES, isUnpolled } from './families.ts';
import type { Observation } from './observation.ts';
import { cacheVerdict } from './published-verdict.ts';
import { newObserver, type Observer } from './roster-rows.ts';
import type { Decision } from './rule.ts';

const monitorOf = (group: string): Observer =>
  newObserver({ group: groupName(group), name: `${group}-0`, sharesPaths: true });
const [a, b, c] = [monitorOf('a'), monitorOf('b'), monitorOf('c')];

const TEXTS = {
  healthy: 'REPORTED - available',
  unhealthy: 'REPORTED - loadavg too high (30.00 > 25.00)',
  failed: 'timed out',
};

/** Without `pollsBoth`, its monitor polls over one family, and copies the result to the other. */
function poll(
  observer: Observer,
  result: Observation['result'],
  ...changes: Partial<Observation>[]
): Observation {
  const isUp = result === 'healthy';
  const verdict = { isAvailable: isUp, ipv4Available: isUp, ipv6Available: isUp };
  const usual: Observation = {
    ...{ observer, result, verdict: { ...verdict, cause: parseStatusText(TEXTS[result]) } },
    ...{ isScheduled: true, isConfirmed: true, atMs: 1000, sinceMs: isUp ? null : 1000 },
    ...{ lastPollMs: 1000, sequence: 1, changedMs: 1000 },
  };
  return Object.assign(usual, ...changes);
}

const BOTH = { pollsBoth: true };
const OPINION = { isScheduled: false };
const VERDICT = { isVerdict: true, isUndated: true };
const LATER = { atMs: 2000 };

type Known = Pick<Address, 'observations' | 'last'> & Partial<Pick<Address, 'decision'>>;

function addressesOf(known: Readonly<Record<Family, Known>>): readonly Address[] {
  const addresses: Address[] = [];
  const cache = { state: { monitored: monitoredCache() }, addresses } as unknown as ObservedCache;
  for (const family of FAMILIES) addresses.push({ cache, family, ...known[family] } as Address);
  return addresses;
}

type Polls = readonly Observation[];

describe('IPv6 needs no polls of its own, and no deputies,', () => {
  const cases: readonly (readonly [what: string, ipv4: Polls, ipv6: Polls, hasState: boolean])[] = [
    ['if the owner polls only IPv4 now', [poll(a, 'healthy')], [], true],
    ['if that owner fails, and IPv6 has never had a state', [poll(a, 'failed')], [], false],
    [
      "if that owner is back, beside a deputy's last poll",
      [poll(a, 'healthy')],
      [poll(b, 'failed', OPINION)],
      true,
    ],
    [
      'if only an older monitor fails over it, perhaps at a firewall',
      [poll(a, 'healthy')],
      [poll(b, 'failed', VERDICT)],
      true,
    ],
  ];
  for (const [what, ...known] of cases) it(what, () => assert.equal(isIpv6Unpolled(...known), true));
});

describe('IPv6 keeps a verdict of its own', () => {
  const cases: readonly (readonly [what: string, ipv4: Polls, ipv6: Polls])[] = [
    ['if the owner polls both families, and has not reported it yet', [poll(a, 'healthy', BOTH)], []],
    ['if only a deputy leaves it out', [poll(b, 'healthy', OPINION)], []],
    [
      'if one poller leaves it out, and another fails over it',
      [poll(a, 'healthy')],
      [poll(b, 'failed', BOTH)],
    ],
    [
      'if one poller leaves it out, and an older monitor has it up',
      [poll(a, 'healthy')],
      [poll(b, 'healthy', VERDICT)],
    ],
    [
      'if an older owner has the cache up over IPv4 alone',
      [poll(a, 'healthy', VERDICT)],
      [poll(a, 'failed', VERDICT)],
    ],
    [
      'if an older monitor fails over it, and the poller of IPv4 fails too',
      [poll(a, 'failed')],
      [poll(b, 'failed', VERDICT)],
    ],
  ];
  for (const [what, ...known] of cases) it(what, () => assert.equal(isIpv6Unpolled(...known, true), false));
});

function isIpv6Unpolled(ipv4: Polls, ipv6: Polls, hasState: boolean): boolean {
  const last = hasState ? poll(a, 'healthy', BOTH) : null;
  const addresses = addressesOf({ ipv4: { observations: ipv4, last }, ipv6: { observations: ipv6, last } });
  return isUnpolled(addresses[1] as Address);
}

/** The poll that has decided a family, and the other polls over it. */
const decided = (row: Decision['row'], by: Observation, ...others: Polls): Known => ({
  decision: { row, by },
  observations: row === 'unknown' || row === 'waiting' ? others : [by, ...others],
  last: row === 'no-state' ? null : by,
});

function verdictOf(ipv4: Known, ipv6: Known): Verdict {
  const parts = addressesOf({ ipv4, ipv6 }).map((address) => {
    const by = address.decision.by ?? assert.fail();
    return { address, by, verdict: by.verdict, upFrom: null };
  });
  return cacheVerdict(decidingParts(parts)).verdict;
}

describe('routers use a cache', () => {
  const [bUp, bDown] = [poll(b, 'healthy', OPINION), poll(b, 'failed', OPINION)];
  const [cUp, cDown] = [poll(c, 'healthy', OPINION, BOTH), poll(c, 'failed', OPINION, BOTH, LATER)];
  const [wasUp, wasDown] = [poll(a, 'healthy', BOTH), poll(a, 'unhealthy', BOTH)];
  const cases: readonly (readonly [over: string, what: string, ipv4: Known, ipv6: Known])[] = [
    ['ipv4 and ipv6', 'if its only deputy copies IPv4', decided('other', bUp), decided('unknown', wasDown)],
    ['ipv4 and ipv6', 'if its only deputy copies IPv6', decided('unknown', wasDown), decided('other', bUp)],
    [
      'ipv4 and ipv6',
      'if a deputy copies IPv4, and another reaches it over neither family',
      decided('other', bUp, cDown),
      decided('down', cDown),
    ],
    [
      'ipv4',
      'if a deputy copies IPv4, and another reaches it over IPv4 alone',
      decided('other', bUp, cUp),
      decided('down', cDown),
    ],
    [
      'ipv4',
      'if a deputy copies IPv4, and another finds it unhealthy over IPv6',
      decided('other', bUp),
      decided('other', poll(c, 'unhealthy', OPINION, BOTH)),
    ],
    [
      'ipv6',
      'until a deputy that polls both families has failed over the second',
      decided('down', cDown),
      decided('unknown', wasUp),
    ],
    [
      'ipv6',
      'during the wait for that family, if an older monitor fails over both',
      decided('down', poll(a, 'failed', VERDICT)),
      decided('waiting', wasUp, poll(a, 'failed', VERDICT)),
    ],
    [
      'ipv4',
      'if its first poll over IPv6 fails',
      decided('owner', wasUp),
      decided('no-state', poll(b, 'failed', BOTH)),
    ],
    [
      'ipv4 and ipv6',
      'if a last state has both up, and a deputy only guesses about IPv6',
      decided('unknown', wasUp),
      decided('no-state', cDown),
    ],
    [
      'ipv4 and ipv6',
      'if a last state has both up, and a deputy that copies IPv4 only guesses',
      decided('no-state', bDown),
      decided('unknown', wasUp),
    ],
    [
      'ipv4',
      'if IPv6 was down when it last answered',
      decided('unknown', wasUp),
      decided('unknown', wasDown),
    ],
    [
      'ipv4 and ipv6',
      'if the later of two last states copies IPv4',
      decided('unknown', poll(b, 'healthy', LATER)),
      decided('unknown', wasDown),
    ],
    [
      'ipv4',
      'if the earlier of two last states copies IPv4',
      decided('unknown', bUp),
      decided('unknown', { ...wasDown, ...LATER }),
    ],
  ];
  for (const [over, what, ipv4, ipv6] of cases) {
    it(`over ${over} ${what}`, () => {
      const verdict = verdictOf(ipv4, ipv6);
      assert.equal(FAMILIES.filter((family) => verdict[`${family}Available`]).join(' and '), over);
    });
  }
});

it('an overload in a last state that copies IPv4 is not hidden by a guess about IPv6', () => {
  const guess = poll(c, 'failed', OPINION, BOTH, LATER);
  const verdict = verdictOf(decided('unknown', poll(a, 'unhealthy')), decided('no-state', guess));
  assert.equal(statusText(verdict), TEXTS.unhealthy);
});
