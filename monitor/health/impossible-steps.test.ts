import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { goodPoll, monitoredCache, networkInterface, SECOND, sampleOf } from './testing/builders.ts';
import { statesOf } from './testing/watched-states.ts';
import { monitoredCapacityKbps } from './vitals.ts';

const GIGABIT = 125_000_000;
const START = 10 ** 13;

/** Polls a cache once a second. Each reading has the gigabits that each interface has sent since the first. */
function polled(
  readings: readonly (readonly number[])[],
  speedsMbps: readonly number[],
  clocksS: number[] = [],
) {
  const names = speedsMbps.map((_, index) => `eth${index}`);
  const states = statesOf(
    monitoredCache({
      monitoredInterfaces: names.map((name) => networkInterface({ name })),
      computedThresholds: [{ stat: 'availableBandwidthInKbps', comparator: '>', value: 1_750_000 }],
      historyPolls: 3,
    }),
  );
  const gbps = readings.map((sent, second) => {
    const counters = (index: number) => ({
      speedMbps: speedsMbps[index] ?? 0,
      bytesIn: 0n,
      bytesOut: BigInt(START + (sent[index] ?? 0) * GIGABIT),
    });
    const sample = {
      ...sampleOf(),
      interfaces: new Map(names.map((name, index) => [name, counters(index)])),
    };
    const dateMs = (clocksS[second] ?? second) * SECOND;
    states.record(goodPoll({ endMs: second * SECOND, durationMs: 0, dateMs }, sample));
    return (states.of().polls.health.vitals?.kbpsOut ?? 0) / 1e6;
  });
  const {
    verdict,
    polls: { health },
  } = states.of();
  return {
    gbps: gbps.slice(1),
    isAvailable: verdict?.isAvailable,
    capacityKbps: monitoredCapacityKbps(health.vitals),
  };
}

const one = (...sent: number[]) => sent.map((gigabits) => [gigabits]);

describe('the rate of a link that sends 1 Gbit/s', () => {
  for (const [what, sent] of [
    ['dips a little', [0, 1, 2, 1.5, 4, 5, 6]],
    ['dips far', [0, 1, 2, -9000, 4, 5, 6]],
    ['dips for two polls', [0, 1, 2, -3, -2, 5, 6]],
    ['is far too high once', [0, 1, 2, 9000, 4, 5, 6]],
    ['leaps by a little more than the link can carry', [0, 1, 2, 14, 15, 16, 17]],
    ['leaps by terabytes, twice', [0, 1, 2, 1e5, 2e5, 2e5 + 1, 2e5 + 2]],
  ] as const) {
    for (const speedMbps of [10_000, -1]) {
      it(`stays if its counter ${what}, at a speed of ${speedMbps}`, () => {
        assert.deepEqual(polled(one(...sent), [speedMbps]).gbps, Array(6).fill(1));
      });
    }
  }

  it('stays if only the Date header shows that this monitor was paused', () => {
    const seconds = [0, 1, 2, 8, 9, 10];
    assert.deepEqual(polled(one(...seconds), [10_000], seconds).gbps, Array(5).fill(1));
  });

  it('stays if its counter dips while another link goes on', () => {
    const readings = [0, 1, 2, -9000, 4, 5].map((sent, second) => [sent, second]);
    assert.deepEqual(polled(readings, [10_000, 10_000]).gbps, Array(5).fill(2));
  });

  it('follows a surge that the link can carry without delay', () => {
    assert.deepEqual(polled(one(0, 1, 2, 3, 13, 23, 33), [10_000]).gbps, [1, 1, 1, 4, 7, 10]);
  });

  for (const speedMbps of [10_000, -1]) {
    it(`follows a lasting surge beyond a speed of ${speedMbps}`, () => {
      assert.deepEqual(polled(one(0, 1, 2, 27, 52, 77, 102), [speedMbps]).gbps.slice(2), [1, 13, 25, 25]);
    });
  }
});

describe('the speed of a link', () => {
  for (const speedMbps of [-1, 0, 1, 65_535, 4_294_967_295]) {
    it(`is unknown if it is ${speedMbps}`, () => {
      for (const readings of [one(0), one(0, 1, 2), one(0, 70, 140), one(...Array(20).fill(0))]) {
        const { isAvailable, capacityKbps } = polled(readings, [speedMbps]);
        assert.deepEqual([isAvailable, capacityKbps], [true, 0]);
      }
      assert.equal(
        polled(
          [
            [0, 0],
            [9, 9],
          ],
          [10_000, speedMbps],
        ).isAvailable,
        true,
      );
    });
  }

  it('is 0 if the link has stopped sending, so that the other link can still be full', () => {
    const { isAvailable, capacityKbps } = polled(
      [
        [0, 0],
        [9, 0],
      ],
      [10_000, 0],
    );
    assert.deepEqual([isAvailable, capacityKbps], [false, 10_000_000]);
  });
});
