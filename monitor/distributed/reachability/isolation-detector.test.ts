import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CacheName, cacheName } from '../../../common/ids.ts';
import { IsolationDetector } from './isolation-detector.ts';

// Network outages and cache failures are simulated in isolation-detector-simulation.test.ts.

const config = { otherGroups: 1, pollIntervalMs: 1000, peerIntervalMs: 1000 };
const TIMEOUT_MS = 1500;
const caches = Array.from({ length: 10 }, (_, i) => cacheName(`edge-${i}`));
const [failing = cacheName('')] = caches;
const EVERY_MS = config.pollIntervalMs / caches.length;

const detectorWith = (
  changes: Partial<typeof config> = {},
  timeoutMs: number | null = TIMEOUT_MS,
): IsolationDetector => {
  const detector = new IsolationDetector();
  detector.configure({ ...config, ...changes }, 0);
  detector.setCaches(new Set(caches), timeoutMs);
  return detector;
};

const legacyDetector = (): IsolationDetector => {
  const detector = new IsolationDetector();
  detector.setCaches(new Set(caches), TIMEOUT_MS);
  return detector;
};

const answer = (detector: IsolationDetector, cache: CacheName, endMs: number, stalledMs = 0): boolean =>
  detector.recordPoll({ cache, endMs, durationMs: 5 + stalledMs, stalledMs, isSilent: false });

/** Lets all caches but the first respond in turn during the given period. */
function othersAnswer(detector: IsolationDetector, fromMs: number, toMs: number): void {
  for (let turn = Math.ceil(fromMs / EVERY_MS); turn * EVERY_MS <= toMs; turn++) {
    const cache = caches[turn % caches.length];
    if (cache !== undefined && cache !== failing) answer(detector, cache, turn * EVERY_MS);
  }
}

const timedOut = (detector: IsolationDetector, cache: CacheName, endMs: number, stalledMs = 0): boolean =>
  detector.recordPoll({ cache, endMs, durationMs: TIMEOUT_MS + stalledMs, stalledMs, isSilent: true });

const groupAsked = (detector: IsolationDetector, isAnswered = true, durationMs = 5): void =>
  detector.recordGroupRequest({ group: 'apac', durationMs, isAnswered });

const always = (): boolean => true;
const never = (): boolean => false;

describe('without other caches or monitors to compare with', () => {
  const cases: readonly (readonly [what: string, detector: () => IsolationDetector])[] = [
    ['in legacy mode', legacyDetector],
    ['while no cache is polled over the network', () => detectorWith({}, null)],
  ];
  for (const [what, detectorOf] of cases) {
    it(`${what}, every timeout counts, and no reference cache is probed`, () => {
      const detector = detectorOf();
      assert.equal(timedOut(detector, failing, 1500), true);
      othersAnswer(detector, 1500, 3000);
      assert.equal(timedOut(detector, failing, 9000), true);
      assert.equal(detector.isolationReason(99_000), null);
      assert.equal(detector.probeCheckIntervalMs, null);
      assert.equal(detector.checkSilence(99_000, always), false);
    });
  }
});

describe('a monitor of the only group', () => {
  it('reports nothing until a cache has answered, and ignores failures before that', () => {
    const detector = detectorWith({ otherGroups: 0 });
    assert.equal(timedOut(detector, failing, 1500), false);
    assert.match(detector.isolationReason(60_000) ?? '', /none has answered it since the start/);
    othersAnswer(detector, 60_000, 63_000);
    assert.equal(detector.isolationReason(63_000), null);
    assert.equal(timedOut(detector, failing, 63_000), true);
  });

  it('reports nothing after it was cut off from all caches, until it has polled them again', () => {
    const detector = detectorWith({ otherGroups: 0 });
    othersAnswer(detector, 0, 3000);
    assert.match(detector.isolationReason(6100) ?? '', /cut off/);
    answer(detector, caches[1] ?? failing, 7000);
    assert.match(detector.isolationReason(7000) ?? '', /not yet asked all/);
    for (const cache of caches) answer(detector, cache, 7500);
    assert.equal(detector.isolationReason(7500), null);
  });
});

describe('a reference cache is probed', () => {
  it('while a poll waits and no other cache answers', () => {
    const detector = detectorWith();
    assert.equal(detector.checkSilence(0, always), true, 'no cache has responded yet');
    detector.recordProbeResponse(10);
    assert.equal(detector.checkSilence(20, always), false);
    assert.equal(detector.checkSilence(150, always), true);
    assert.equal(detector.checkSilence(150, never), false);
  });

  it('occasionally by a monitor that polls nothing, to check that it is not isolated', () => {
    const detector = detectorWith();
    detector.setCaches(new Set(), TIMEOUT_MS);
    detector.recordProbeResponse(0);
    assert.equal(detector.checkSilence(1400, never), false);
    assert.equal(detector.checkSilence(1600, never), true);
  });
});

/** Runs the periodic probe checks while a poll is waiting. */
function wait(detector: IsolationDetector, fromMs: number, toMs: number): void {
  for (let nowMs = fromMs; nowMs < toMs; nowMs += 150) detector.checkSilence(nowMs, always);
}

describe('a failed poll that began just before the first answer after a silence', () => {
  it('is ignored if others waited too: TCP may retransmit too late for a slow cache', () => {
    const detector = detectorWith();
    othersAnswer(detector, 0, 3000);
    wait(detector, 3100, 5000);
    othersAnswer(detector, 5000, 6000);
    assert.equal(timedOut(detector, failing, 4600 + TIMEOUT_MS), false);
    othersAnswer(detector, 6000, 7000);
    assert.equal(timedOut(detector, failing, 5600 + TIMEOUT_MS), true);
  });

  it('counts if no poll waited during the silence', () => {
    const detector = detectorWith({ pollIntervalMs: 6000 });
    detector.recordProbeResponse(0);
    wait(detector, 6100, 6400);
    for (let nowMs = 6400; nowMs < 7600; nowMs += 300) {
      detector.recordProbeResponse(nowMs);
      wait(detector, nowMs + 100, nowMs + 300);
    }
    assert.equal(timedOut(detector, failing, 6000 + TIMEOUT_MS), true);
  });
});

describe('a failed poll that was shorter than any harmful silence', () => {
  it('counts only if other caches answered during it', () => {
    const detector = detectorWith();
    const failed = (endMs: number, durationMs: number): boolean =>
      detector.recordPoll({ cache: failing, endMs, durationMs, stalledMs: 0, isSilent: true });
    detector.recordProbeResponse(900);
    detector.recordProbeResponse(1000);
    assert.equal(failed(1100, 50), false);
    assert.equal(failed(1100, 150), true);
  });
});

describe('a monitor that is not isolated', () => {
  it('does not blame the network if this process was stalled while a poll waited', () => {
    const detector = detectorWith();
    othersAnswer(detector, 0, 3000);
    answer(detector, caches[1] ?? failing, 4100, 1050);
    othersAnswer(detector, 4100, 4800);
    assert.equal(timedOut(detector, failing, 4850, 1050), true);
  });

  it('eventually counts failures, even if other caches respond rarely', () => {
    const detector = detectorWith();
    const counted: number[] = [];
    for (let endMs = 2000; endMs < 12_000; endMs += 1000) {
      detector.recordProbeResponse(endMs - 800);
      if (timedOut(detector, failing, endMs)) counted.push(endMs);
    }
    assert.deepEqual(counted, [9000, 10_000, 11_000]);
  });
});

describe('a monitor that starts', () => {
  it('reports nothing, and takes no cache down, before any cache has answered', () => {
    const detector = detectorWith();
    for (let endMs = 1500; endMs < 60_000; endMs += 1000) {
      assert.equal(timedOut(detector, failing, endMs), false);
      assert.match(detector.isolationReason(endMs) ?? '', /none has answered it since the start/);
    }
    detector.recordProbeResponse(60_000);
    assert.equal(detector.isolationReason(60_000), null, 'there is nothing to catch up on');
    assert.equal(timedOut(detector, failing, 60_100), false, 'the poll started before the first response');
  });
});

describe('a monitor that was cut off', () => {
  it('reports nothing after two poll intervals and a peer interval without an answer', () => {
    const detector = detectorWith();
    detector.recordProbeResponse(1000);
    assert.equal(detector.isolationReason(4000), null);
    assert.match(
      detector.isolationReason(4001) ?? '',
      /cut off from the caches: none has answered it for 3 s/,
    );
  });

  it('reports again when it has asked every cache and every group, whatever they answered', () => {
    const detector = detectorWith();
    othersAnswer(detector, 0, 1000);
    othersAnswer(detector, 9000, 10_600);
    assert.match(detector.isolationReason(10_600) ?? '', /has not yet asked all caches and groups again/);
    assert.equal(timedOut(detector, failing, 10_650), true);
    assert.match(detector.isolationReason(10_650) ?? '', /has not yet asked all caches and groups again/);
    groupAsked(detector, false);
    assert.equal(detector.isolationReason(10_650), null);
  });

  it('reports again only when other groups were asked about the caches that it cannot reach', () => {
    const detector = detectorWith();
    othersAnswer(detector, 0, 1000);
    othersAnswer(detector, 9000, 10_600);
    groupAsked(detector);
    const poll = { cache: failing, endMs: 10_650, durationMs: TIMEOUT_MS, stalledMs: 0, isSilent: true };
    assert.equal(detector.recordPoll({ ...poll, isUndecided: true }), true);
    assert.match(detector.isolationReason(11_000) ?? '', /has not yet asked all caches and groups again/);
    detector.recordVerdict(poll);
    assert.equal(detector.isolationReason(11_000), null);
  });

  it('does not count a response as fresh if it was queued while the process was suspended', () => {
    const detector = detectorWith();
    othersAnswer(detector, 0, 1000);
    answer(detector, failing, 16_000, 15_000);
    groupAsked(detector, true, 15_000);
    othersAnswer(detector, 16_001, 17_000);
    assert.match(detector.isolationReason(17_000) ?? '', /not yet asked all/);
    answer(detector, failing, 17_001);
    assert.match(detector.isolationReason(17_001) ?? '', /not yet asked all/);
    groupAsked(detector);
    assert.equal(detector.isolationReason(17_001), null);
  });

  it('waits for its own caches, not for those that it polled until their group answered', () => {
    const detector = detectorWith();
    othersAnswer(detector, 0, 1000);
    const others = caches.map((_, i) => cacheName(`elsewhere-${i}`));
    detector.setCaches(new Set([...caches, ...others]), TIMEOUT_MS);
    for (const cache of others) answer(detector, cache, 9000);
    groupAsked(detector);
    detector.setCaches(new Set(caches), TIMEOUT_MS);
    othersAnswer(detector, 9001, 10_000);
    assert.notEqual(detector.isolationReason(10_000), null);
    answer(detector, failing, 10_001);
    assert.equal(detector.isolationReason(10_001), null);
  });

  it('ends the catch-up after the longest time that it can take', () => {
    const detector = detectorWith();
    detector.recordProbeResponse(1000);
    for (let endMs = 9000; endMs <= 15_000; endMs += 1000) detector.recordProbeResponse(endMs);
    assert.notEqual(detector.isolationReason(15_000), null);
    assert.equal(detector.isolationReason(15_001), null);
  });

  it('is not cut off because caches are polled more often from now on', () => {
    const detector = detectorWith({ pollIntervalMs: 60_000 });
    for (const [turn, cache] of caches.entries()) answer(detector, cache, turn * 6000);
    assert.equal(detector.isolationReason(59_000), null);
    detector.configure(config, 59_000);
    assert.equal(detector.isolationReason(59_000), null);
    answer(detector, failing, 59_500);
    assert.equal(detector.isolationReason(59_500), null);
  });

  it('is not cut off because no cache was REPORTED for a while, so that none was polled', () => {
    const detector = detectorWith();
    othersAnswer(detector, 0, 3000);
    detector.setCaches(new Set(), null);
    assert.equal(detector.isolationReason(99_000), null);
    detector.configure(config, 99_000);
    detector.setCaches(new Set(caches), TIMEOUT_MS);
    assert.equal(detector.isolationReason(99_000), null);
    answer(detector, failing, 99_500);
    assert.equal(detector.isolationReason(99_500), null);
  });

  it('is not cut off because other monitors are asked more often, if it polls nothing itself', () => {
    const detector = detectorWith({ peerIntervalMs: 60_000 });
    detector.recordProbeResponse(1000);
    assert.equal(detector.checkSilence(30_000, never), false);
    detector.configure(config, 30_000);
    assert.equal(detector.isolationReason(30_000), null);
  });
});

it('a response that took long to parse does not make the monitor think that it is cut off', () => {
  const detector = detectorWith();
  othersAnswer(detector, 0, 10_000);
  answer(detector, failing, 2000);
  assert.equal(detector.isolationReason(10_000), null);
  othersAnswer(detector, 10_001, 10_200);
  assert.equal(detector.isolationReason(10_200), null);
  assert.equal(timedOut(detector, failing, 10_200), true, 'failed polls still count');
});

it('a slowly parsed response from before a silence does not end the suspicion of an outage', () => {
  const detector = detectorWith();
  othersAnswer(detector, 0, 10_000);
  assert.equal(detector.checkSilence(10_500, always), true);
  answer(detector, failing, 10_050);
  assert.equal(detector.suspectsOutage, true);
  detector.recordProbeResponse(10_510);
  assert.equal(detector.suspectsOutage, false);
});
