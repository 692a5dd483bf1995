import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import type { Sample } from '../parse/sample.ts';
import type { Reading } from './reading.ts';
import { SECOND, sampleOf } from './testing/builders.ts';
import { type Averaging, TrafficWindow } from './traffic-window.ts';
import { computeVitals, interfaceVitals, type Vitals } from './vitals.ts';

const eth0 = [{ name: 'eth0' }];
const bonds = [{ name: 'bond0' }, { name: 'bond1' }];

/** Rates are over the last two samples, unless the history is longer. */
const next = (
  sample: Sample,
  timeMs: number,
  monitored: readonly { readonly name: string }[],
  last: Vitals | null,
  historyPolls = 1,
): Vitals =>
  computeVitals(sample, { timeMs, monotonicMs: timeMs, durationMs: 0, missedPolls: 0 }, monitored, last, {
    polls: historyPolls,
    error: 1 / 24,
  });

/** The vitals after the last of these samples, which are a second apart. */
function after(monitored: readonly { readonly name: string }[], ...samples: Sample[]): Vitals {
  let last: Vitals | null = null;
  for (const [at, sample] of samples.entries()) last = next(sample, at * SECOND, monitored, last);
  if (last === null) throw new Error('no samples');
  return last;
}

const counted = (bytes: bigint) => sampleOf({ sent: { eth0: bytes } });
/** Bytes on top of what was sent before. */
const sent = (bytes: bigint) => counted(10n ** 12n + bytes);
const kbpsBetween = (before: bigint, now: bigint, elapsedMs: number): number =>
  next(counted(now), elapsedMs, eth0, next(counted(before), 0, eth0, null)).kbpsOut;

describe('the vitals of a cache', () => {
  it('have no rate after the first sample', () => {
    const { traffic: _, ...metrics } = after(eth0, counted(5_000_000n));
    assert.deepEqual(metrics, {
      timeMs: 0,
      existing: undefined,
      loadAverage: 1,
      loadAverage5: 2,
      loadAverage15: 3,
      kbpsOut: 0,
      maxKbps: 10_000_000,
      interfaces: [{ name: 'eth0', kbpsOut: 0, maxKbps: 10_000_000, missedSpeeds: 0, hasSent: true }],
    });
  });

  const rates: readonly [before: bigint, now: bigint, elapsedMs: number, kbps: number, why: string][] = [
    [1000n, 126_000n, 1000, 1000, '125,000 bytes a second'],
    [1000n, 126_000n, 500, 2000, 'twice as fast'],
    [0n, 125_000n, 1000, 0, 'a counter that was 0, which means not read yet'],
    [1000n, 1249n, 1000, 1, 'whole kilobits only'],
    [1000n, 1249n, 500, 2, 'truncated before the division by the time'],
    [1000n, 2250n, 3000, 3, 'and after it'],
    [7n, 7n, 1000, 0, 'nothing sent'],
    [126_000n, 1000n, 1000, 0, 'a counter that went back'],
    [2n ** 64n - 1n, 10n, 1000, 0, 'a counter that wrapped'],
    [2n ** 64n - 125_001n, 2n ** 64n - 1n, 1000, 1000, 'counters beyond 2^53'],
    [2n ** 53n, 2n ** 53n + 125n, 1000, 1, 'differences too small for a double'],
  ];
  for (const [before, now, elapsedMs, kbps, why] of rates) {
    it(`have ${kbps} kbps from ${before} to ${now} in ${elapsedMs} ms: ${why}`, () => {
      assert.equal(kbpsBetween(before, now, elapsedMs), kbps);
    });
  }

  it('have rates over the last two samples, not over more', () => {
    assert.equal(after(eth0, sent(0n), sent(125_000_000n), sent(125_125_000n)).kbpsOut, 1000);
  });

  it('count again from the sample after a reset', () => {
    assert.equal(after(eth0, sent(9_000_000n), sent(100n), sent(125_100n)).kbpsOut, 1000);
  });

  for (const elapsedMs of [0, -1, -3_600_000]) {
    it(`keep the last rates if the sample is ${-elapsedMs} ms older, and use it as the new base`, () => {
      const moving = after(eth0, sent(0n), sent(125_000n));
      const still = next(sent(900_000n), moving.timeMs + elapsedMs, eth0, moving);
      assert.equal(still.kbpsOut, 1000);
      assert.equal(interfaceVitals(still, 'eth0')?.kbpsOut, 1000);
      assert.equal(next(sent(1_150_000n), still.timeMs + SECOND, eth0, still).kbpsOut, 2000);
    });
  }

  it('keep the last rates while no counter moves', () => {
    const moving = after(eth0, sent(0n), sent(125_000n));
    const still = next(sent(125_000n), 2 * SECOND, eth0, moving);
    assert.equal(still.kbpsOut, 1000);
    assert.equal(interfaceVitals(still, 'eth0')?.kbpsOut, 1000);
    const stillStanding = next(sent(125_000n), 5 * SECOND, eth0, still);
    assert.equal(stillStanding.kbpsOut, 1000);
  });

  it('have no rate once no counter has moved for 15 s', () => {
    let last = after(eth0, sent(0n), sent(125_000n));
    for (let second = 2; second <= 15; second++) last = next(sent(125_000n), second * SECOND, eth0, last);
    assert.equal(last.kbpsOut, 1000);
    assert.equal(next(sent(125_000n), 16 * SECOND, eth0, last).kbpsOut, 0);
  });

  it('ignore the counters of a Traffic Server that has just started: it reports 0 in its first seconds', () => {
    const samples = [sent(0n), sent(125_000n), counted(0n), counted(0n), sent(500_000n), sent(625_000n)];
    const rates = samples.map((_, last) => after(eth0, ...samples.slice(0, last + 1)).kbpsOut);
    assert.deepEqual(rates, [0, 1000, 1000, 1000, 1000, 1000]);
  });

  it('keep the known speed while a starting Traffic Server reports 0', () => {
    const unread = sampleOf({ sent: { eth0: 0n }, speedMbps: 0 });
    assert.equal(after(eth0, sent(0n), unread, unread).maxKbps, 10_000_000);
    assert.equal(after(eth0, unread).maxKbps, 0);
  });

  it('count monitored interfaces only', () => {
    const before = sampleOf({ sent: { bond0: 1000n, bond1: 1000n, eth9: 1000n } });
    const now = sampleOf({ sent: { bond0: 126_000n, bond1: 251_000n, eth9: 125_000_000n } });
    const { kbpsOut, maxKbps, interfaces } = after(bonds, before, now);
    assert.equal(kbpsOut, 3000);
    assert.equal(maxKbps, 20_000_000);
    assert.deepEqual(
      interfaces.map(({ name }) => name),
      ['bond0', 'bond1'],
    );
  });

  it('stay when the config names the interfaces in another order, and when it has more', () => {
    const both = (bytes: bigint) => sampleOf({ sent: { bond0: bytes, bond1: 2n * bytes } });
    let last = after(bonds, both(125_000n), both(250_000n));
    assert.equal(last.kbpsOut, 3000);
    last = next(both(375_000n), 2 * SECOND, [...bonds].reverse(), last);
    assert.deepEqual([last.kbpsOut, interfaceVitals(last, 'bond0')?.kbpsOut], [3000, 1000]);
    last = next(both(500_000n), 3 * SECOND, [{ name: 'eth7' }, ...bonds], last);
    assert.equal(last.kbpsOut, 3000);
    assert.equal(next(both(625_000n), 4 * SECOND, [{ name: 'bond1' }], last).kbpsOut, 2000);
  });

  it('count an interface that is configured twice once', () => {
    const { kbpsOut, maxKbps } = after([...eth0, ...eth0], sent(0n), sent(125_000n));
    assert.deepEqual({ kbpsOut, maxKbps }, { kbpsOut: 1000, maxKbps: 10_000_000 });
  });

  it('leave out an interface that the answer does not name, and start it again when it is back', () => {
    const both = (bytes: bigint) => sampleOf({ sent: { bond0: bytes, bond1: bytes } });
    const one = sampleOf({ sent: { bond0: 250_000n } });
    const without = after(bonds, both(125_000n), one);
    assert.equal(without.kbpsOut, 1000);
    assert.equal(without.maxKbps, 10_000_000);
    assert.equal(interfaceVitals(without, 'bond1'), undefined);
    assert.equal(after(bonds, both(125_000n), one, both(375_000n)).kbpsOut, 1000);
  });

  it('do not let the reset of one interface affect another', () => {
    const now = sampleOf({ sent: { bond0: 126_000n, bond1: 5n } });
    assert.equal(after(bonds, sampleOf({ sent: { bond0: 1000n, bond1: 10n ** 15n } }), now).kbpsOut, 1000);
  });

  it('are only the load if no interface is monitored', () => {
    for (const [vitals, existing] of [
      [after([], sent(0n), sent(125_000n)), undefined],
      [after(eth0, sampleOf(), sampleOf()), 'no interface'],
    ] as const) {
      const { traffic: _, ...metrics } = vitals;
      const loads = { loadAverage: 1, loadAverage5: 2, loadAverage15: 3 };
      assert.deepEqual(metrics, {
        timeMs: SECOND,
        ...loads,
        kbpsOut: 0,
        maxKbps: 0,
        interfaces: [],
        existing,
      });
    }
  });

  for (const load of [Number.NaN, Infinity, -Infinity, -1]) {
    it(`have a load average of ${load} if the cache reports that`, () => {
      assert.equal(after(eth0, sampleOf({ loadAverages: [load, 0, 0] })).loadAverage, load);
    });
  }

  it('never have a rate that is negative or NaN, for any input', async () => {
    const counter = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
    const polls = fc.array(fc.record({ timeMs: fc.nat(), bond0: counter, bond1: fc.option(counter) }));
    await fc.assert(
      fc.property(polls, (list) => {
        let last: Vitals | null = null;
        for (const { timeMs, bond0, bond1 } of list) {
          const sample = sampleOf({ sent: bond1 === null ? { bond0 } : { bond0, bond1 } });
          last = next(sample, timeMs, bonds, last);
          for (const { kbpsOut } of [last, ...last.interfaces]) {
            assert.ok(Number.isInteger(kbpsOut) && kbpsOut >= 0, `${kbpsOut}`);
          }
        }
      }),
    );
  });
});

/** One kilobyte per ms, in kbps. */
const KBPS = 8000;

/** Polls of one interface, one second apart by default. */
class Polled {
  #window: TrafficWindow | null = null;
  #ms = 0;
  readonly #averaging: Averaging;

  constructor(polls = 5) {
    this.#averaging = { polls, error: 1 / 24 };
  }

  /** Adds a reading and returns the resulting rate. */
  poll(kilobytes: number, changes: Partial<Reading> & { readonly afterMs?: number } = {}): number {
    const { afterMs = SECOND, ...rest } = changes;
    this.#ms += afterMs;
    const reading: Reading = {
      bytesOut: [BigInt(10 ** 12 + kilobytes * 1000)],
      requestedMs: this.#ms,
      arrivedMs: this.#ms,
      stampMs: null,
      isLive: true,
      missedPolls: 0,
      ...rest,
    };
    if (this.#window === null) this.#window = new TrafficWindow(['eth0'], reading, this.#averaging);
    else this.#window.add(reading, this.#averaging);
    return this.#window.totalKbps;
  }
}

describe('the rate of an interface', () => {
  it('is the mean over the last polls of the history', () => {
    const polled = new Polled();
    const sent = [0, 1000, 2000, 3000, 4000, 5000, 15_000, 16_000, 17_000, 18_000, 19_000, 20_000];
    const rates = sent.map((bytes) => polled.poll(bytes) / KBPS);
    assert.deepEqual(rates, [0, 1, 1, 1, 1, 1, 2.8, 2.8, 2.8, 2.8, 2.8, 1]);
  });

  it('is the same after a restart of the machine, with new counters', () => {
    const polled = new Polled();
    const rates = [0, 1000, 2000, -(10 ** 9) + 7, -(10 ** 9) + 1007].map((bytes) => polled.poll(bytes));
    assert.deepEqual(rates, [0, KBPS, KBPS, KBPS, KBPS]);
  });

  it('does not begin with the first counters of a cache that refreshes them, because their age is unknown', () => {
    const polled = new Polled();
    // Read every 15 s, the first time 14 s before the first poll.
    const rates = Array.from({ length: 40 }, (_, second) =>
      polled.poll(Math.floor((second + 14) / 15) * 15_000, { isLive: false }),
    );
    assert.deepEqual([...new Set(rates.slice(0, 16))], [0]);
    for (const rate of rates.slice(16)) assert.ok(rate > 0.9 * KBPS && rate <= KBPS, `${rate}`);
  });

  it('uses the timestamps of the counters if the cache provides them', () => {
    const polled = new Polled();
    const rates = [0, 5, 5, 10, 15].map((second, poll) =>
      polled.poll(second * 1000, { stampMs: 10 ** 12 + second * SECOND, afterMs: poll === 2 ? 1000 : 5500 }),
    );
    assert.deepEqual(rates, [0, KBPS, KBPS, KBPS, KBPS]);
  });

  for (const byMs of [-3_600_000, -900, 3_600_000]) {
    it(`is the same after the clock of the cache was set by ${byMs} ms`, () => {
      const polled = new Polled();
      const rates = [0, 1, 2, 3, 4, 5].map((second) =>
        polled.poll(second * 1000, { stampMs: 10 ** 12 + second * SECOND + (second > 2 ? byMs : 0) }),
      );
      assert.deepEqual(rates, [0, KBPS, KBPS, KBPS, KBPS, KBPS]);
    });
  }

  it('is the same if the timestamp of the payload is frozen', () => {
    const polled = new Polled();
    const rates = [0, 1, 2, 3].map((second) => polled.poll(second * 1000, { stampMs: 1 }));
    assert.deepEqual(rates, [0, KBPS, KBPS, KBPS]);
  });

  it('is reset after an outage', () => {
    const polled = new Polled();
    for (const bytes of [0, 1000, 2000]) polled.poll(bytes);
    assert.equal(polled.poll(3000, { afterMs: 90 * SECOND, missedPolls: 89 }), 0);
    assert.equal(polled.poll(12_000), 9 * KBPS);
  });

  it('hardly depends on how late an answer is', () => {
    const polled = new Polled(30);
    for (let second = 0; second < 100; second++) {
      const lateMs = (second * 377) % 900;
      const arrivedMs = (second + 1) * SECOND + lateMs;
      const requestedMs = (second + 1) * SECOND;
      // The cache reads its counters first, and then responds slowly.
      const rate = polled.poll(second * 1000, { requestedMs, arrivedMs });
      if (second > 30) assert.ok(Math.abs(rate - KBPS) <= 0.05 * KBPS, `${rate} after ${second} s`);
      assert.ok(rate <= 1.05 * KBPS, `${rate} after ${second} s`);
    }
  });

  it('is the mean over a very long history too, although not every reading is kept', () => {
    const polled = new Polled(1000);
    let rate = 0;
    for (let second = 0; second <= 3000; second++)
      rate = polled.poll(second < 2500 ? 0 : (second - 2500) * 1000);
    assert.ok(Math.abs(rate - KBPS / 2) <= 0.04 * KBPS, `${rate}`);
  });
});
