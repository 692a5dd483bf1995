import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { astats } from '../parse/astats.ts';
import { sampleOf as read } from '../parse/testing/payloads.ts';
import {
  configOf,
  goodPoll,
  networkInterface,
  SECOND,
  sampleOf,
  serverOf,
  subject,
} from './testing/builders.ts';
import { WatchedStates } from './testing/watched-states.ts';

const NOW = 50 * SECOND;
const computedThresholds = [{ stat: 'availableBandwidthInKbps', comparator: '>', value: 1_750_000 }] as const;

describe('the rate of a cache', () => {
  for (const intervalMs of [1000, 6000]) {
    it(`is over the time that has passed, however the wall clock is set: every ${intervalMs} ms`, () => {
      const states = new WatchedStates();
      states.apply(
        configOf([subject({ computedThresholds, monitoredInterfaces: [networkInterface()] })]),
        NOW,
      );
      let offMs = 0;
      for (const [turn, byMs] of [0, 0, -intervalMs / 2, -3_600_000, 3_600_000].entries()) {
        offMs += byMs;
        const monotonicMs = turn * intervalMs;
        // 5 of 10 Gbit/s.
        const sample = sampleOf({ sent: { eth0: BigInt(10 ** 12 + monotonicMs * 625_000) } });
        states.record(goodPoll({ endMs: NOW + monotonicMs + offMs, monotonicMs }, sample));
        assert.equal(states.of().health.vitals?.kbpsOut, turn === 0 ? 0 : 5_000_000);
        assert.equal(states.of().lastPollMs, NOW + monotonicMs + offMs);
      }
      assert.deepEqual(states.told(), ['edge-1: Protocol (IPv4) REPORTED - available (health) ']);
    });
  }

  it('is over the time between polls with astats, although system_stats reports another', () => {
    const states = new WatchedStates();
    states.apply(configOf([subject({ monitoredInterfaces: [networkInterface()] })]), NOW);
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
      assert.equal(states.of().health.vitals?.kbpsOut, ms === 0 ? 0 : 1000, `after ${ms} ms`);
    }
  });

  it('starts again when another machine has its name: a rate between their counters means nothing', () => {
    const at = (address: string) => {
      const eth0 = networkInterface({ addresses: [{ address, gateway: null, serviceAddress: true }] });
      const server = serverOf({ interfaces: [eth0] });
      return configOf([subject({ computedThresholds, hasIpv6: false, server, monitoredInterfaces: [eth0] })]);
    };
    const states = new WatchedStates();
    const poll = (second: number, sent: bigint): void => {
      states.record(goodPoll({ endMs: second * SECOND }, sampleOf({ sent: { eth0: sent } })));
    };
    states.apply(at('192.0.2.1'), NOW);
    poll(1, 1000n);
    poll(2, 126_000n);
    states.told();
    states.apply(at('192.0.2.1'), NOW);
    assert.equal(states.of().health.vitals?.kbpsOut, 1000, 'the same machine');
    states.apply(at('192.0.2.99'), NOW);
    poll(3, 50_000_000_000_000n);
    poll(4, 50_000_000_125_000n);
    assert.equal(states.of().health.vitals?.kbpsOut, 1000);
    assert.deepEqual(states.told(), []);
  });
});
