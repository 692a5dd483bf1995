import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { astats } from '../parse/astats.ts';
import { sampleOf as read } from '../parse/testing/payloads.ts';
import { clientConnections, fastestInterfaceKbps, resultTimeMs } from './sample-values.ts';
import {
  configOf,
  goodPoll,
  monitoredCache,
  networkInterface,
  SECOND,
  sampleOf,
  serverOf,
} from './testing/builders.ts';
import { WatchedStates } from './testing/watched-states.ts';

describe('client connections', () => {
  const table: readonly [json: string, connections: number][] = [
    ['17', 17],
    ['"17"', 17],
    ['0', 0],
    ['""', 0],
    ['" 17"', 0],
    ['"0x11"', 0],
    ['"many"', 0],
    ['true', 0],
    ['null', 0],
    ['[17]', 0],
    ['1e999', 0],
    ['1.5', 1],
    ['-1', 0],
    ['18446744073709551615', 0],
    ['"18446744073709551614"', 0],
    ['{"toString":1,"valueOf":1}', 0],
  ];
  for (const [json, connections] of table) {
    it(`are ${connections} for ${json}`, () => {
      const stats = { 'proxy.process.http.current_client_connections': JSON.parse(json) };
      assert.equal(clientConnections(sampleOf({ stats })), connections);
    });
  }

  it('are unknown if the response lacks them', () => assert.equal(clientConnections(sampleOf()), null));
});

describe('the time of a result', () => {
  const endMs = 1_700_000_000_000;
  const lastMs = Date.UTC(9999, 11, 31, 23, 59, 59, 999);
  const table: readonly [claimed: number | null, timeMs: number][] = [
    [null, endMs],
    [5, 5],
    [0, endMs],
    [1, 1],
    [lastMs, lastMs],
    [lastMs + 1, endMs],
    [-1, endMs],
    [Number.NaN, endMs],
  ];
  for (const [claimed, timeMs] of table) {
    it(`is ${timeMs} if the cache claims ${claimed}`, () => {
      assert.equal(resultTimeMs(sampleOf({ timestampMs: claimed }), endMs), timeMs);
    });
  }
});

describe('the capacity of a cache', () => {
  it('is that of its fastest interface, never below 0', () => {
    assert.equal(
      fastestInterfaceKbps(sampleOf({ sent: { eth0: 0n, eth1: 0n }, speedMbps: 40_000 })),
      40_000_000,
    );
    assert.equal(fastestInterfaceKbps(sampleOf({ sent: { eth0: 0n }, speedMbps: -1 })), 0);
    assert.equal(fastestInterfaceKbps(sampleOf()), 0);
  });

  it('is unknown while a starting Traffic Server reports only zeros', () => {
    assert.equal(fastestInterfaceKbps(sampleOf({ sent: { eth0: 0n, eth1: 0n }, speedMbps: 0 })), null);
    assert.equal(fastestInterfaceKbps(sampleOf({ sent: { eth0: 0n, eth1: 7n }, speedMbps: 0 })), 0);
  });
});

const NOW = 50 * SECOND;
const computedThresholds = [{ stat: 'availableBandwidthInKbps', comparator: '>', value: 1_750_000 }] as const;

describe('the rate of a cache', () => {
  for (const intervalMs of [1000, 6000]) {
    it(`uses elapsed time, even if the wall clock is adjusted: polls every ${intervalMs} ms`, () => {
      const states = new WatchedStates();
      states.apply(
        configOf([monitoredCache({ computedThresholds, monitoredInterfaces: [networkInterface()] })]),
        NOW,
      );
      let offMs = 0;
      for (const [turn, byMs] of [0, 0, -intervalMs / 2, -3_600_000, 3_600_000].entries()) {
        offMs += byMs;
        const monotonicMs = turn * intervalMs;
        // 5 of 10 Gbit/s.
        const sample = sampleOf({ sent: { eth0: BigInt(10 ** 12 + monotonicMs * 625_000) } });
        states.record(goodPoll({ endMs: NOW + monotonicMs + offMs, monotonicMs }, sample));
        assert.equal(states.of().polls.health.vitals?.kbpsOut, turn === 0 ? 0 : 5_000_000);
        assert.equal(states.of().lastPollMs, NOW + monotonicMs + offMs);
      }
      assert.deepEqual(states.drainEvents(), ['edge-1: Protocol (IPv4) REPORTED - available (health) ']);
    });
  }

  it('uses the time between polls with astats, ignoring the system_stats timestamp', () => {
    const states = new WatchedStates();
    states.apply(configOf([monitoredCache({ monitoredInterfaces: [networkInterface()] })]), NOW);
    for (let ms = 0; ms <= 30 * SECOND; ms += 3 * SECOND) {
      const endMs = Date.UTC(2026, 0) + ms;
      const system = {
        'inf.name': 'eth0',
        'inf.speed': 10_000,
        'proc.net.dev': `eth0:1 0 0 0 0 0 0 0 ${10 ** 12 + ms * 125} 0`,
        'proc.loadavg': '0.30 0.12 0.21 8/863 1421',
      };
      // The plugin reads the clock only every 5 s.
      const ats = { 'plugin.system_stats.timestamp_ms': endMs - (ms % (5 * SECOND)) };
      states.record(goodPoll({ endMs }, read(astats, { ats, system })));
      assert.equal(states.of().polls.health.vitals?.kbpsOut, ms === 0 ? 0 : 1000, `after ${ms} ms`);
    }
  });

  it('is reset when another machine takes over its name', () => {
    const at = (address: string) => {
      const eth0 = networkInterface({ addresses: [{ address, gateway: null, serviceAddress: true }] });
      const server = serverOf({ interfaces: [eth0] });
      return configOf([
        monitoredCache({ computedThresholds, hasIpv6: false, server, monitoredInterfaces: [eth0] }),
      ]);
    };
    const states = new WatchedStates();
    const poll = (second: number, sent: bigint): void => {
      states.record(goodPoll({ endMs: second * SECOND }, sampleOf({ sent: { eth0: sent } })));
    };
    states.apply(at('192.0.2.1'), NOW);
    poll(1, 1000n);
    poll(2, 126_000n);
    states.drainEvents();
    states.apply(at('192.0.2.1'), NOW);
    assert.equal(states.of().polls.health.vitals?.kbpsOut, 1000, 'the same machine');
    states.apply(at('192.0.2.99'), NOW);
    poll(3, 50_000_000_000_000n);
    poll(4, 50_000_000_125_000n);
    assert.equal(states.of().polls.health.vitals?.kbpsOut, 1000);
    assert.deepEqual(states.drainEvents(), []);
  });
});
