import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { NetworkInterface, ServerStatus } from '../../common/snapshot/monitoring.ts';
import type { Family, PollingProtocol } from '../../common/snapshot/polling-protocols.ts';
import { HEALTHY, NO_CAUSE } from './cause.ts';
import type { MonitoredCache } from './monitored-cache.ts';
import { statusText } from './status-text.ts';
import { monitoredCache, networkInterface, vitals } from './testing/builders.ts';
import { DOWN, judge, onlineVerdict, type PollEvaluation, type Verdict } from './verdict.ts';

const good: PollEvaluation = {
  kind: 'vitals',
  vitals: vitals(),
  notAvailable: false,
  rawViolation: null,
  queryTimeMs: 12,
};
const failed: PollEvaluation = { kind: 'error', reason: 'timed out' };
const unwilling: PollEvaluation = { ...good, notAvailable: true };
const loaded: PollEvaluation = { ...good, vitals: vitals({ loadAverage: 30.5 }) };
const sending = (kbpsOut: number, ...names: string[]): PollEvaluation => ({
  ...good,
  vitals: vitals({
    interfaces: names.map((name) => ({ name, kbpsOut, maxKbps: 0, hasSent: true })),
  }),
});

const load25 = [{ stat: 'loadavg', comparator: '<', value: 25 }] as const;
const upAlready: Verdict = {
  isAvailable: true,
  ipv4Available: true,
  ipv6Available: true,
  cause: HEALTHY,
};

function judged(of: MonitoredCache, evaluation: PollEvaluation) {
  const verdict = judge(of, 'ipv4', evaluation, null, 'both');
  return { ...verdict, status: statusText(verdict) };
}

describe('the status of a cache', () => {
  const noProfile = 'ERROR - server profile missing in Traffic Ops monitor config';
  const load = 'REPORTED - loadavg too high (30.50 > 25.00)';
  const table: readonly [
    changes: Parameters<typeof monitoredCache>[0],
    evaluation: PollEvaluation,
    ok: boolean,
    text: string,
  ][] = [
    [{ status: 'ONLINE', pollingUrl: null }, failed, true, 'ONLINE - available'],
    [{ status: 'REPORTED', pollingUrl: null }, good, false, noProfile],
    [{ status: 'ADMIN_DOWN', pollingUrl: null }, failed, false, noProfile],
    [{ status: 'invalid', pollingUrl: null }, good, false, noProfile],
    [{ status: 'invalid' }, good, false, 'INVALIDCACHESTATUS - available; invalid status'],
    [{ status: 'invalid' }, failed, false, 'INVALIDCACHESTATUS - unavailable; invalid status'],
    [{ status: 'ADMIN_DOWN' }, good, false, 'ADMIN_DOWN - available'],
    [{ status: 'ADMIN_DOWN' }, failed, false, 'ADMIN_DOWN - unavailable'],
    [{ status: 'ADMIN_DOWN', computedThresholds: load25 }, loaded, false, 'ADMIN_DOWN - available'],
    [{ status: 'OFFLINE' }, unwilling, false, 'OFFLINE - available'],
    [{ status: 'OFFLINE' }, failed, false, 'OFFLINE - unavailable'],
    [{ computedThresholds: load25 }, failed, false, 'REPORTED - timed out'],
    [
      { computedThresholds: load25 },
      { ...loaded, notAvailable: true },
      false,
      'REPORTED - system.notAvailable == true',
    ],
    [{ computedThresholds: load25 }, loaded, false, load],
    [{ computedThresholds: load25 }, good, true, 'REPORTED - available'],
    [{}, loaded, true, 'REPORTED - available'],
  ];
  for (const [changes, evaluation, ok, text] of table) {
    it(text, () => {
      const { isAvailable, status } = judged(monitoredCache(changes), evaluation);
      assert.deepEqual({ isAvailable, status }, { isAvailable: ok, status: text });
    });
  }

  it('is down if the load average is NaN', () => {
    const evaluation: PollEvaluation = { ...good, vitals: vitals({ loadAverage: Number.NaN }) };
    const { isAvailable, status } = judged(monitoredCache({ computedThresholds: load25 }), evaluation);
    assert.equal(isAvailable, false);
    assert.equal(status, 'REPORTED - loadavg too high (NaN > 25.00)');
  });

  it('of an ONLINE cache is as configured', () => {
    assert.deepEqual(onlineVerdict(monitoredCache({ status: 'ONLINE', hasIpv6: false })), {
      isAvailable: true,
      ipv4Available: true,
      ipv6Available: false,
      cause: NO_CAUSE,
    });
    assert.equal(onlineVerdict(monitoredCache({ hasIpv4: false, hasIpv6: false })).isAvailable, true);
  });
});

describe('a monitored interface', () => {
  const limited = (name: string, maxBandwidth: number | null): NetworkInterface =>
    networkInterface({ name, maxBandwidth });
  const table: readonly [
    interfaces: NetworkInterface[],
    evaluation: PollEvaluation,
    ok: boolean,
    text: string,
  ][] = [
    [[limited('eth0', null)], sending(9e12, 'eth0'), true, 'REPORTED - available'],
    [[limited('eth0', 1000)], sending(1000, 'eth0'), true, 'REPORTED - available'],
    [
      [limited('eth0', 1000)],
      sending(1001, 'eth0'),
      false,
      'REPORTED - available; eth0: maximum bandwidth exceeded',
    ],
    [[limited('eth0', 0)], sending(0, 'eth0'), true, 'REPORTED - available'],
    [
      [limited('eth0', 0)],
      sending(1, 'eth0'),
      false,
      'REPORTED - available; eth0: maximum bandwidth exceeded',
    ],
    [
      [limited('eth0', null)],
      sending(0, 'eth1'),
      false,
      'REPORTED - available; eth0: not found in polled data',
    ],
    [[limited('eth0', null)], failed, false, 'REPORTED - timed out; eth0: not found in polled data'],
    [
      [limited('eth1', 5), limited('eth0', null), limited('bond0', null)],
      sending(9, 'eth1', 'bond0'),
      false,
      'REPORTED - available; eth1: maximum bandwidth exceeded; eth0: not found in polled data',
    ],
  ];
  for (const [monitoredInterfaces, evaluation, ok, text] of table) {
    it(`${ok ? 'is fine' : 'takes its cache down'}: ${text}`, () => {
      const { isAvailable, status } = judged(monitoredCache({ monitoredInterfaces }), evaluation);
      assert.deepEqual({ isAvailable, status }, { isAvailable: ok, status: text });
    });
  }

  it('is mentioned after the problems of the cache itself', () => {
    const monitoredInterfaces = [limited('eth0', null)];
    const admin = monitoredCache({ status: 'ADMIN_DOWN', monitoredInterfaces });
    assert.equal(judged(admin, failed).status, 'ADMIN_DOWN - unavailable; eth0: not found in polled data');
    const stat = 'availableBandwidthInKbps';
    const full = monitoredCache({
      monitoredInterfaces,
      computedThresholds: [{ stat, comparator: '>', value: 1_750_000 }],
    });
    assert.equal(
      judged(full, good).status,
      'REPORTED - availableBandwidthInKbps too low (0.00 < 1750000.00); eth0: not found in polled data',
    );
  });
});

describe('the families of a cache', () => {
  const families = ['ipv4', 'ipv6'] as const;
  const flags = fc.boolean();
  const cases = fc.record({
    hasIpv4: flags,
    hasIpv6: flags,
    family: fc.constantFrom(...families),
    isGood: flags,
    previous: fc.option(fc.record({ ipv4Available: flags, ipv6Available: flags })),
    protocol: fc.constantFrom('both', 'ipv4only', 'ipv6only'),
  });

  it('follow the poll of one and the last verdict on the other, and are combined according to the protocol', async () => {
    await fc.assert(
      fc.property(cases, ({ hasIpv4, hasIpv6, family, isGood, previous, protocol }) => {
        const before = previous === null ? null : { ...upAlready, ...previous };
        const after = judge(
          monitoredCache({ hasIpv4, hasIpv6 }),
          family,
          isGood ? good : failed,
          before,
          protocol,
        );
        const takesTurns = protocol === 'both';
        const ipv4 = family === 'ipv4' ? isGood : takesTurns && hasIpv4 && previous?.ipv4Available === true;
        const ipv6 = family === 'ipv6' ? isGood : takesTurns && hasIpv6 && previous?.ipv6Available === true;
        const both = !hasIpv4 ? ipv6 : !hasIpv6 ? ipv4 : ipv4 || ipv6;
        assert.equal(after.ipv4Available, ipv4);
        assert.equal(after.ipv6Available, ipv6);
        assert.equal(after.isAvailable, { both, ipv4only: ipv4, ipv6only: ipv6 }[protocol]);
      }),
      { numRuns: 500 },
    );
  });

  const forBoth: readonly [protocol: PollingProtocol, polled: Family][] = [
    ['ipv4forboth', 'ipv4'],
    ['ipv6forboth', 'ipv6'],
  ];
  for (const [protocol, polled] of forBoth) {
    it(`are judged by ${polled} alone with ${protocol}, if the cache has them`, () => {
      for (const [isGood, before] of [
        [true, null],
        [true, DOWN],
        [false, upAlready],
      ] as const) {
        const verdictOn = (changes: Partial<MonitoredCache>) => {
          const { isAvailable, ipv4Available, ipv6Available } = judge(
            monitoredCache(changes),
            polled,
            isGood ? good : failed,
            before,
            protocol,
          );
          return { isAvailable, ipv4Available, ipv6Available };
        };
        const all = { isAvailable: isGood, ipv4Available: isGood, ipv6Available: isGood };
        assert.deepEqual(verdictOn({}), all);
        const [lacks, lacking] =
          polled === 'ipv4' ? ['hasIpv6', 'ipv6Available'] : ['hasIpv4', 'ipv4Available'];
        assert.deepEqual(verdictOn({ [lacks]: false }), { ...all, [lacking]: false });
      }
    });
  }

  type Row = [
    polls: [Family, PollEvaluation][],
    changes: Partial<Omit<MonitoredCache, 'name'>>,
    available: boolean,
    why: string,
  ];
  const rows: readonly Row[] = [
    [[['ipv4', good]], {}, true, 'the first result counts'],
    [[['ipv6', good]], {}, true, 'over either family'],
    [[['ipv4', failed]], {}, false, 'a first failure counts, the other family is not known'],
    [
      [
        ['ipv4', good],
        ['ipv6', failed],
      ],
      {},
      true,
      'one family is enough',
    ],
    [
      [
        ['ipv4', good],
        ['ipv6', good],
        ['ipv4', failed],
      ],
      {},
      true,
      'the other keeps its last verdict',
    ],
    [
      [
        ['ipv4', good],
        ['ipv6', good],
        ['ipv4', failed],
        ['ipv6', failed],
      ],
      {},
      false,
      'until both have failed',
    ],
    [
      [
        ['ipv4', failed],
        ['ipv6', failed],
        ['ipv4', good],
      ],
      {},
      true,
      'either brings it back',
    ],
    [
      [
        ['ipv4', good],
        ['ipv4', failed],
      ],
      { hasIpv6: false },
      false,
      'a single family decides alone',
    ],
    [
      [
        ['ipv6', good],
        ['ipv6', failed],
      ],
      { hasIpv4: false },
      false,
      'also if it is IPv6',
    ],
  ];
  for (const [polls, changes, available, why] of rows) {
    it(`${available ? 'up' : 'down'}: ${why}`, () => {
      let verdict: Verdict | null = null;
      for (const [family, evaluation] of polls)
        verdict = judge(monitoredCache(changes), family, evaluation, verdict, 'both');
      assert.equal(verdict?.isAvailable, available);
    });
  }

  for (const status of ['ADMIN_DOWN', 'OFFLINE', 'invalid'] satisfies ServerStatus[]) {
    for (const family of families) {
      it(`are both down for ${status}, whichever is polled (${family})`, () => {
        const verdict = judge(monitoredCache({ status }), family, good, upAlready, 'both');
        const { isAvailable, ipv4Available, ipv6Available } = verdict;
        assert.deepEqual([isAvailable, ipv4Available, ipv6Available], [false, false, false]);
      });
    }
  }
});
