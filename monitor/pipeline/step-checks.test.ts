import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { needsMorePolls } from '../health/cache-state.ts';
import { goodPoll, monitoredCache, networkInterface, sampleOf } from '../health/testing/builders.ts';
import { statesOf } from '../health/testing/watched-states.ts';
import { StepChecks } from './step-checks.ts';

/** A link of 10 Gbit/s, which is full above 8.25. */
interface Link {
  /** The gigabits sent until a time. */
  readonly sent: (ms: number) => number;
  /** The driver updates the counter this often. */
  readonly stepMs: number;
  readonly intervalMs: number;
  readonly startMs: number;
  readonly historyPolls?: number;
  /** Traffic Server 10 reads the counter every 5 s, and dates it. */
  readonly isStamped?: boolean;
}

const limitedCache = (historyPolls = 1) =>
  monitoredCache({
    computedThresholds: [{ stat: 'availableBandwidthInKbps', comparator: '>', value: 1_750_000 }],
    monitoredInterfaces: [networkInterface({ name: 'eth0' })],
    historyPolls,
  });

const counterAt = (gigabits: number): bigint => BigInt(Math.round(1e13 + gigabits * 125e6));

/** Polls for two minutes. Returns the number of repetitions, and the verdicts from the first that routers get. */
function polled({ sent, stepMs, intervalMs, startMs, historyPolls = 1, isStamped }: Link) {
  const states = statesOf(limitedCache(historyPolls));
  const checks = new StepChecks();
  const verdicts: { ms: number; isUp: boolean }[] = [];
  let repeats = 0;
  const poll = (endMs: number): void => {
    const readMs = isStamped ? endMs - ((endMs + 700) % 5000) : endMs;
    const eth0 = counterAt(sent(readMs - (readMs % stepMs)));
    const sample = sampleOf({ sent: { eth0 }, timestampMs: isStamped ? readMs : null });
    const parsed = goodPoll({ endMs, durationMs: 4 }, sample);
    const checked = checks.review(states.of(), parsed, intervalMs);
    if (checked === null) {
      repeats++;
      poll(endMs + 170);
      return;
    }
    states.record(checked);
    const { verdict } = states.of();
    if (!needsMorePolls(states.of())) verdicts.push({ ms: endMs, isUp: verdict?.isAvailable === true });
  };
  for (let ms = startMs; ms < startMs + 120_000; ms += intervalMs) poll(ms);
  return { verdicts, repeats };
}

const steady = (gbps: number) => (ms: number) => (gbps * ms) / 1000;
const changing = (before: number, after: number, atMs: number) => (ms: number) =>
  steady(before)(Math.min(ms, atMs)) + steady(after)(Math.max(0, ms - atMs));

function* links(isStamped: boolean) {
  for (const intervalMs of [970, 1455, 1940, 2100, 2425, 2910, 3880, 4850, 5820, 9700])
    for (const stepMs of [1000, 1300, 1500, 2000])
      for (const startMs of [100_000, 100_450, 101_250, 101_900, 106_100])
        for (const historyPolls of [1, 5]) yield { intervalMs, stepMs, startMs, historyPolls, isStamped };
}

for (const isStamped of [false, true]) {
  describe(`${isStamped ? 'dated' : 'live'} counters that move in steps`, () => {
    it('never take a cache at 65 % down', () => {
      for (const link of links(isStamped)) {
        const { verdicts } = polled({ ...link, sent: steady(6.5) });
        const isRight = verdicts.length > 5 && verdicts.every(({ isUp }) => isUp);
        assert.ok(isRight, JSON.stringify([link, verdicts.find(({ isUp }) => !isUp)]));
      }
    });

    it('never bring a full cache back', () => {
      for (const link of links(isStamped)) {
        for (const gbps of [isStamped ? 9.5 : 9, 9.8]) {
          const { verdicts } = polled({ ...link, sent: steady(gbps) });
          // Nothing shows the steps in the first dated rates.
          const downAt = verdicts.findIndex(({ isUp }) => !isUp);
          const wrong = verdicts.find(({ isUp }, at) => isUp && (!isStamped || at > downAt));
          assert.ok(downAt >= 0 && wrong === undefined, JSON.stringify([link, gbps, wrong]));
        }
      }
    });

    it('show the start and the end of an overload within 20 s and two polls', () => {
      for (const link of links(isStamped).filter(({ historyPolls }) => historyPolls === 1)) {
        for (const [before, after] of [
          [3, 9.8],
          [6.5, 9.8],
          [9.8, 6.5],
        ] as const) {
          const { verdicts } = polled({ ...link, sent: changing(before, after, 160_000) });
          const late = verdicts.filter(({ ms }) => ms > 180_000 + 2 * link.intervalMs);
          const wrong = late.find(({ isUp }) => isUp !== after < before);
          assert.equal(wrong, undefined, JSON.stringify([link, before, wrong]));
        }
      }
    });
  });
}

describe('smooth counters', () => {
  const link = { stepMs: 1, intervalMs: 3000, startMs: 100_000 };

  for (const [before, atMs, downMs] of [
    [9.5, 0, 103_170],
    [6.5, 130_000, 133_000],
    [1, 130_000, 133_170],
  ] as const) {
    it(`show an overload after ${before} Gbit/s at the next poll, for one repeated poll`, () => {
      const { verdicts, repeats } = polled({ ...link, sent: changing(before, 9.5, atMs) });
      assert.deepEqual([verdicts.find(({ isUp }) => !isUp)?.ms, repeats], [downMs, 1]);
    });
  }

  it('need no repeated poll far from the limit', () => {
    assert.equal(polled({ ...link, sent: steady(4) }).repeats, 0);
  });

  it('show an overload at the next refresh if they are dated', () => {
    const { verdicts } = polled({ ...link, isStamped: true, sent: changing(6.5, 9.5, 129_300) });
    assert.equal(verdicts.find(({ isUp }) => !isUp)?.ms, 136_000);
  });
});

it('a start waits for the health polls of a busy cache if its stat polls have a rate first', () => {
  for (const [gbps, isWaiting] of [
    [1, false],
    [6.5, true],
  ] as const) {
    const states = statesOf(limitedCache());
    for (const [poller, endMs] of [
      ['stat', 1000],
      ['health', 2000],
      ['stat', 4000],
    ] as const)
      states.record(
        goodPoll({ poller, endMs }, sampleOf({ sent: { eth0: counterAt(steady(gbps)(endMs)) } })),
      );
    states.markPolled(states.of().monitored.name);
    assert.equal(needsMorePolls(states.of()), isWaiting);
  }
});
