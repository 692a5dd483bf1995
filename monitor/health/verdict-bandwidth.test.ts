import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import {
  configOf,
  failedPoll,
  goodPoll,
  monitoredCache,
  networkInterface,
  SECOND,
  sampleOf,
} from './testing/builders.ts';
import { WatchedStates } from './testing/watched-states.ts';

const SPEED_KBPS = 10_000_000;
const FREE_KBPS = 1_750_000;
const computedThresholds = [{ stat: 'availableBandwidthInKbps', comparator: '>', value: FREE_KBPS }] as const;
const START_MS = 100 * SECOND;
const EPOCH_MS = 10 ** 12;

/** A repeating traffic pattern. Each part has a duration and a rate. */
type Pattern = readonly { readonly ms: number; readonly kbps: number }[];

interface Cache {
  readonly historyPolls: number;
  readonly everyMs: number;
  /** The refresh interval of the counters, or 0 if the cache reads them for each request. */
  readonly refreshMs: number;
  /** The offset of the refreshes, as a fraction of their interval. */
  readonly phase: number;
  /** The response times, used in rotation. */
  readonly latenciesMs: readonly number[];
  readonly pattern: Pattern;
  /** The poll before which the machine reboots and resets its counters, or 0 for no reboot. */
  readonly restart: number;
  /** Every nth poll fails, or none if this is 0. */
  readonly failing: number;
  /** Where the cache shows its time, if at all. */
  readonly clock?: 'timestamp' | 'date' | 'none';
  readonly fault?: Fault;
}

/** One impossible step, at the given poll. */
interface Fault {
  readonly poll: number;
  /** A `reading` is wrong once. After a `leap`, a `pause` of the monitor or a `clock` change, the offset stays. */
  readonly kind: 'reading' | 'leap' | 'pause' | 'clock';
  /** The offset: of the clock, or of the counters in time at full speed. */
  readonly ms: number;
}

/** Returns the offsets of the counter and of the cache's clock at a poll. */
function offsetsOf(fault: Fault | undefined, poll: number): { bytes: number; ms: number } {
  if (fault === undefined || poll < fault.poll || (fault.kind === 'reading' && poll > fault.poll))
    return { bytes: 0, ms: 0 };
  const { kind, ms } = fault;
  return {
    bytes: kind === 'clock' ? 0 : (ms * SPEED_KBPS) / 8,
    ms: kind === 'clock' || kind === 'pause' ? ms : 0,
  };
}

/** Returns a function that gives the bytes sent up to a time. */
function sentUntil(pattern: Pattern): (ms: number) => number {
  const lengthMs = pattern.reduce((sum, { ms }) => sum + ms, 0);
  const within = (until: number): number => {
    let bytes = 0;
    let left = until;
    for (const { ms, kbps } of pattern) {
      bytes += (Math.min(ms, left) * kbps) / 8;
      left -= ms;
      if (left <= 0) break;
    }
    return bytes;
  };
  const whole = within(lengthMs);
  return (ms) => Math.floor(ms / lengthMs) * whole + within(ms % lengthMs);
}

const moments = (fromMs: number, toMs: number, steps: number): number[] =>
  Array.from({ length: steps + 1 }, (_, index) => fromMs + ((toMs - fromMs) * index) / steps);

/** Polls the cache, and compares each verdict with what it has really sent. */
function check(cache: Cache): void {
  const { historyPolls, everyMs, refreshMs, phase, latenciesMs, pattern, restart, failing, clock, fault } =
    cache;
  const sent = sentUntil(pattern);
  const states = new WatchedStates();
  const monitoredInterfaces = [networkInterface()];
  states.apply(configOf([monitoredCache({ computedThresholds, monitoredInterfaces, historyPolls })]), 0);
  // The timing error at both ends of a rate. The monitor does not know the refresh interval.
  const seenEveryMs = failing > 0 ? 2 * everyMs : everyMs;
  const errorMs = Math.max(...latenciesMs) + (refreshMs === 0 ? 0 : Math.min(15 * SECOND, seenEveryMs));
  const slackMs = refreshMs + errorMs;
  const windowMs = Math.max(historyPolls * everyMs, 24 * errorMs);
  for (let poll = 0; poll < historyPolls * 4; poll++) {
    const durationMs = latenciesMs[poll % latenciesMs.length] ?? 0;
    const requestedMs = START_MS + poll * everyMs;
    const endMs = requestedMs + durationMs;
    const answered = { endMs, durationMs };
    if (failing > 0 && poll % failing === 1) {
      states.record(failedPoll(answered));
      continue;
    }
    const offMs = phase * refreshMs;
    const refreshedMs = Math.floor((requestedMs - offMs) / refreshMs) * refreshMs + offMs;
    const readMs = refreshMs === 0 ? requestedMs + durationMs / 2 : refreshedMs;
    const restartMs = restart > 0 && poll >= restart ? START_MS + (restart - 1) * everyMs : 0;
    const before = restartMs === 0 ? 10 ** 12 : 1 - sent(restartMs);
    // After a start, Traffic Server reports 0 until it has read the counters.
    const bytes = readMs < restartMs ? 0 : Math.round(before + sent(readMs));
    const offsets = offsetsOf(fault, poll);
    const sample = sampleOf({
      sent: { eth0: BigInt(Math.max(0, bytes + offsets.bytes)) },
      refreshMs: refreshMs === 0 ? 0 : 5000,
      timestampMs: clock === 'timestamp' ? EPOCH_MS + Math.round(readMs) + offsets.ms : null,
    });
    const dateMs =
      clock === 'date' ? Math.floor((EPOCH_MS + endMs + offsets.ms) / SECOND) * SECOND : undefined;
    states.record(goodPoll({ ...answered, dateMs }, sample));
    // Stat polls come at other times, and must not change the verdict.
    if (poll % 3 === 0) states.record(goodPoll({ ...answered, poller: 'stat' }, sample));

    // A fault delays a window that is still filling, but must not affect a full one.
    const isEarly = fault !== undefined && fault.poll * everyMs < windowMs + slackMs;
    const lostMs = isEarly ? 3 * (refreshMs + everyMs) + fault.poll * everyMs : 0;
    const polls = restart > 0 && poll >= restart ? poll - restart : poll;
    const isFull = polls * everyMs >= windowMs + slackMs + lostMs;
    const firstMs = Math.max(START_MS, endMs - historyPolls * everyMs);
    // The age of the first counters is unknown, so the first rate may begin with the next ones.
    const latestMs = firstMs + (isFull ? 0 : refreshMs + everyMs);
    const free = moments(Math.max(START_MS, endMs - windowMs - refreshMs) - slackMs, latestMs, 12).flatMap(
      (from) =>
        moments(endMs - slackMs, endMs, 4)
          .filter((to) => to > from + 1)
          .map((to) => SPEED_KBPS - ((sent(to) - sent(from)) * 8) / (to - from)),
    );
    const {
      verdict,
      polls: { health },
    } = states.of();
    const found = `poll ${poll}: ${health.vitals?.kbpsOut} kbps`;
    if (Math.min(...free) >= FREE_KBPS * 1.2) assert.equal(verdict?.isAvailable, true, found);
    if (isFull && Math.max(...free) <= FREE_KBPS * 0.8) assert.equal(verdict?.isAvailable, false, found);
  }
}

const integer = (min: number, max: number) => fc.integer({ min, max });
const steady = integer(5_000_000, 10_000_000).map((kbps) => [{ ms: 1000, kbps }]);
const bursts = fc.array(fc.record({ ms: integer(500, 40_000), kbps: integer(4_000_000, 10_000_000) }), {
  minLength: 2,
  maxLength: 12,
});
const polls = {
  historyPolls: integer(25, 60),
  everyMs: fc.oneof(integer(1000, 15_000), integer(15_000, 60_000)),
  refreshMs: fc.oneof(fc.constant(0), integer(1000, 15_000)),
  phase: fc.double({ min: 0, max: 1, noNaN: true }),
  latenciesMs: fc.array(integer(1, 900), { minLength: 1, maxLength: 7 }),
};
const none = fc.constant(0);
const faultOf = (kind: Fault['kind'], ms: fc.Arbitrary<number>) =>
  fc.record({ kind: fc.constant(kind), ms, poll: integer(0, 90) });
/** More than the longest step between two polls, so that no link could have sent it. */
const impossibleMs = integer(120_000, 10 ** 9);
const faults = fc.oneof(
  faultOf('reading', fc.oneof(impossibleMs, integer(-(10 ** 6), -90_000))),
  faultOf('leap', impossibleMs),
  faultOf('pause', impossibleMs),
  faultOf('clock', fc.oneof(integer(31_000, 10 ** 9), integer(-(10 ** 9), -31_000))),
);

const numRuns = process.env['FULL'] === 'yes' ? 3000 : 300;

describe('a threshold on free bandwidth', () => {
  it('follows the mean over the last polls, whatever the traffic, the polls and the counters', async () => {
    const cache = fc.record({ ...polls, pattern: bursts, restart: none, failing: none });
    await fc.assert(fc.property(cache, check), { numRuns });
  });

  it('covers all of a long history when only some polls bring new counters', () => {
    const pattern = [
      { ms: 8454, kbps: 4_000_000 },
      { ms: 9261, kbps: 7_947_944 },
      { ms: 37_822, kbps: 8_689_252 },
      { ms: 15_580, kbps: 6_936_061 },
      { ms: 8651, kbps: 4_000_000 },
    ];
    check({
      historyPolls: 56,
      everyMs: 1000,
      refreshMs: 1463,
      phase: 0,
      latenciesMs: [1],
      pattern,
      restart: 0,
      failing: 0,
    });
  });

  it('holds after one bad reading, a leap of the counter, a pause of the monitor or a jump of the clock', async () => {
    const clock = fc.constantFrom('timestamp', 'date', 'none');
    const cache = fc.record({
      ...polls,
      pattern: steady,
      restart: none,
      failing: none,
      clock,
      fault: faults,
    });
    await fc.assert(fc.property(cache, check), { numRuns });
  });

  it('holds when a slow response repeats counters that are almost 15 s old', () => {
    const full = { historyPolls: 25, phase: 0, pattern: [{ ms: 1000, kbps: 8_600_000 }], restart: 0 };
    check({
      ...full,
      everyMs: 2354,
      refreshMs: 14_417,
      latenciesMs: [877, 1, 1, 1],
      failing: 0,
      clock: 'timestamp',
    });
    check({ ...full, everyMs: 1764, refreshMs: 14_214, latenciesMs: [1, 889, 1], failing: 0 });
    check({ ...full, everyMs: 2368, refreshMs: 14_765, latenciesMs: [1, 1, 793, 1], failing: 2 });
  });

  it('does not take the zeros after a restart for an idle cache', () => {
    const full = { phase: 0, latenciesMs: [1], pattern: [{ ms: 1000, kbps: 8_600_000 }] };
    check({ ...full, historyPolls: 29, everyMs: 2385, refreshMs: 10_371, restart: 38, failing: 2 });
  });

  it('holds when the machine restarts, and when polls fail', async () => {
    const cache = fc.record({ ...polls, pattern: steady, restart: integer(0, 90), failing: integer(2, 20) });
    await fc.assert(fc.property(cache, check), { numRuns });
  });
});
