import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type CacheName, cacheName } from '../../common/ids.ts';
import { IsolationDetector } from './isolation-detector.ts';

// Cuts of the network and deaths of caches are simulated in contact-world.test.ts.

const config = { otherGroups: 1, pollIntervalMs: 1000, peerIntervalMs: 1000 };
const TIMEOUT_MS = 1500;
const caches = Array.from({ length: 10 }, (_, i) => cacheName(`edge-${i}`));
const [ill = cacheName('')] = caches;
const EVERY_MS = config.pollIntervalMs / caches.length;

const contactWith = (
  changes: Partial<typeof config> = {},
  timeoutMs: number | null = TIMEOUT_MS,
): IsolationDetector => {
  const contact = new IsolationDetector();
  contact.configure({ ...config, ...changes }, 0);
  contact.follow(new Set(caches), timeoutMs);
  return contact;
};

const legacyContact = (): IsolationDetector => {
  const contact = new IsolationDetector();
  contact.follow(new Set(caches), TIMEOUT_MS);
  return contact;
};

const answer = (contact: IsolationDetector, cache: CacheName, endMs: number, stalledMs = 0): boolean =>
  contact.polled({ cache, endMs, durationMs: 5 + stalledMs, stalledMs, isSilent: false });

/** All but the first cache answer in their turns, from one time to another. */
function othersAnswer(contact: IsolationDetector, fromMs: number, toMs: number): void {
  for (let turn = Math.ceil(fromMs / EVERY_MS); turn * EVERY_MS <= toMs; turn++) {
    const cache = caches[turn % caches.length];
    if (cache !== undefined && cache !== ill) answer(contact, cache, turn * EVERY_MS);
  }
}

const timedOut = (contact: IsolationDetector, cache: CacheName, endMs: number, stalledMs = 0): boolean =>
  contact.polled({ cache, endMs, durationMs: TIMEOUT_MS + stalledMs, stalledMs, isSilent: true });

const groupAsked = (contact: IsolationDetector, isAnswered = true, durationMs = 5): void =>
  contact.groupAsked({ group: 'apac', durationMs, isAnswered });

const always = (): boolean => true;
const never = (): boolean => false;

describe('without other caches or monitors to compare with', () => {
  const cases: readonly (readonly [what: string, contact: () => IsolationDetector])[] = [
    ['in legacy mode', legacyContact],
    ['while nobody polls any cache over the network', () => contactWith({}, null)],
  ];
  for (const [what, contactOf] of cases) {
    it(`${what}, every timeout counts, and no witness is asked`, () => {
      const contact = contactOf();
      assert.equal(timedOut(contact, ill, 1500), true);
      othersAnswer(contact, 1500, 3000);
      assert.equal(timedOut(contact, ill, 9000), true);
      assert.equal(contact.lostBecause(99_000), null);
      assert.equal(contact.lookEveryMs, null);
      assert.equal(contact.needsWitness(99_000, always), false);
    });
  }
});

describe('a monitor of the only group', () => {
  it('reports nothing until a cache has answered, and ignores failures before that', () => {
    const contact = contactWith({ otherGroups: 0 });
    assert.equal(timedOut(contact, ill, 1500), false);
    assert.match(contact.lostBecause(60_000) ?? '', /none has answered it since the start/);
    othersAnswer(contact, 60_000, 63_000);
    assert.equal(contact.lostBecause(63_000), null);
    assert.equal(timedOut(contact, ill, 63_000), true);
  });

  it('reports nothing after it was cut off from all caches, until it has polled them again', () => {
    const contact = contactWith({ otherGroups: 0 });
    othersAnswer(contact, 0, 3000);
    assert.match(contact.lostBecause(6100) ?? '', /cut off/);
    answer(contact, caches[1] ?? ill, 7000);
    assert.match(contact.lostBecause(7000) ?? '', /not yet asked all/);
    for (const cache of caches) answer(contact, cache, 7500);
    assert.equal(contact.lostBecause(7500), null);
  });
});

describe('a witness is asked', () => {
  it('while a poll waits and no other cache answers', () => {
    const contact = contactWith();
    assert.equal(contact.needsWitness(0, always), true, 'nobody was heard yet');
    contact.witnessHeard(10);
    assert.equal(contact.needsWitness(20, always), false);
    assert.equal(contact.needsWitness(150, always), true);
    assert.equal(contact.needsWitness(150, never), false);
  });

  it('now and then by a monitor that polls nothing, so that it knows that it is not cut off', () => {
    const contact = contactWith();
    contact.follow(new Set(), TIMEOUT_MS);
    contact.witnessHeard(0);
    assert.equal(contact.needsWitness(1400, never), false);
    assert.equal(contact.needsWitness(1600, never), true);
  });
});

/** Checks whether a witness is needed, as `WitnessAsking` does, while a poll waits. */
function wait(contact: IsolationDetector, fromMs: number, toMs: number): void {
  for (let nowMs = fromMs; nowMs < toMs; nowMs += 150) contact.needsWitness(nowMs, always);
}

describe('a failed poll that began just before the first answer after a silence', () => {
  it('is ignored if others waited too: TCP may send again too late for a slow cache', () => {
    const contact = contactWith();
    othersAnswer(contact, 0, 3000);
    wait(contact, 3100, 5000);
    othersAnswer(contact, 5000, 6000);
    assert.equal(timedOut(contact, ill, 4600 + TIMEOUT_MS), false);
    othersAnswer(contact, 6000, 7000);
    assert.equal(timedOut(contact, ill, 5600 + TIMEOUT_MS), true);
  });

  it('counts if no poll waited during the silence', () => {
    const contact = contactWith({ pollIntervalMs: 6000 });
    contact.witnessHeard(0);
    wait(contact, 6100, 6400);
    for (let nowMs = 6400; nowMs < 7600; nowMs += 300) {
      contact.witnessHeard(nowMs);
      wait(contact, nowMs + 100, nowMs + 300);
    }
    assert.equal(timedOut(contact, ill, 6000 + TIMEOUT_MS), true);
  });
});

describe('a failed poll that was shorter than any harmful silence', () => {
  it('counts only if other caches answered during it', () => {
    const contact = contactWith();
    const failed = (endMs: number, durationMs: number): boolean =>
      contact.polled({ cache: ill, endMs, durationMs, stalledMs: 0, isSilent: true });
    contact.witnessHeard(900);
    contact.witnessHeard(1000);
    assert.equal(failed(1100, 50), false);
    assert.equal(failed(1100, 150), true);
  });
});

describe('a monitor in contact', () => {
  it('does not blame the network if this process was held up while a poll waited', () => {
    const contact = contactWith();
    othersAnswer(contact, 0, 3000);
    answer(contact, caches[1] ?? ill, 4100, 1050);
    othersAnswer(contact, 4100, 4800);
    assert.equal(timedOut(contact, ill, 4850, 1050), true);
  });

  it('that hears few caches accepts in the end that one is down', () => {
    const contact = contactWith();
    const believed: number[] = [];
    for (let endMs = 2000; endMs < 12_000; endMs += 1000) {
      contact.witnessHeard(endMs - 800);
      if (timedOut(contact, ill, endMs)) believed.push(endMs);
    }
    assert.deepEqual(believed, [9000, 10_000, 11_000]);
  });
});

describe('a monitor that starts', () => {
  it('reports nothing, and takes no cache down, before any cache has answered', () => {
    const contact = contactWith();
    for (let endMs = 1500; endMs < 60_000; endMs += 1000) {
      assert.equal(timedOut(contact, ill, endMs), false);
      assert.match(contact.lostBecause(endMs) ?? '', /none has answered it since the start/);
    }
    contact.witnessHeard(60_000);
    assert.equal(contact.lostBecause(60_000), null, 'what it knows is new');
    assert.equal(timedOut(contact, ill, 60_100), false, 'begun before');
  });
});

describe('a monitor that was cut off', () => {
  it('reports nothing after two poll intervals and a peer interval without an answer', () => {
    const contact = contactWith();
    contact.witnessHeard(1000);
    assert.equal(contact.lostBecause(4000), null);
    assert.match(contact.lostBecause(4001) ?? '', /cut off from the caches: none has answered it for 3 s/);
  });

  it('reports again when it has asked every cache and every group, whatever they answered', () => {
    const contact = contactWith();
    othersAnswer(contact, 0, 1000);
    othersAnswer(contact, 9000, 10_600);
    assert.match(contact.lostBecause(10_600) ?? '', /has not yet asked all caches and groups again/);
    assert.equal(timedOut(contact, ill, 10_650), true);
    assert.match(contact.lostBecause(10_650) ?? '', /has not yet asked all caches and groups again/);
    groupAsked(contact, false);
    assert.equal(contact.lostBecause(10_650), null);
  });

  it('reports again only when other groups were asked about the caches that it cannot reach', () => {
    const contact = contactWith();
    othersAnswer(contact, 0, 1000);
    othersAnswer(contact, 9000, 10_600);
    groupAsked(contact);
    const poll = { cache: ill, endMs: 10_650, durationMs: TIMEOUT_MS, stalledMs: 0, isSilent: true };
    assert.equal(contact.polled({ ...poll, isUndecided: true }), true);
    assert.match(contact.lostBecause(11_000) ?? '', /has not yet asked all caches and groups again/);
    contact.decided(poll);
    assert.equal(contact.lostBecause(11_000), null);
  });

  it('does not count an answer as new that had waited while its process was stopped', () => {
    const contact = contactWith();
    othersAnswer(contact, 0, 1000);
    answer(contact, ill, 16_000, 15_000);
    groupAsked(contact, true, 15_000);
    othersAnswer(contact, 16_001, 17_000);
    assert.match(contact.lostBecause(17_000) ?? '', /not yet asked all/);
    answer(contact, ill, 17_001);
    assert.match(contact.lostBecause(17_001) ?? '', /not yet asked all/);
    groupAsked(contact);
    assert.equal(contact.lostBecause(17_001), null);
  });

  it('waits for its own caches, not for those that it polled until their group answered', () => {
    const contact = contactWith();
    othersAnswer(contact, 0, 1000);
    const others = caches.map((_, i) => cacheName(`elsewhere-${i}`));
    contact.follow(new Set([...caches, ...others]), TIMEOUT_MS);
    for (const cache of others) answer(contact, cache, 9000);
    groupAsked(contact);
    contact.follow(new Set(caches), TIMEOUT_MS);
    othersAnswer(contact, 9001, 10_000);
    assert.notEqual(contact.lostBecause(10_000), null);
    answer(contact, ill, 10_001);
    assert.equal(contact.lostBecause(10_001), null);
  });

  it('waits no longer than all of them can need to answer', () => {
    const contact = contactWith();
    contact.witnessHeard(1000);
    for (let endMs = 9000; endMs <= 15_000; endMs += 1000) contact.witnessHeard(endMs);
    assert.notEqual(contact.lostBecause(15_000), null);
    assert.equal(contact.lostBecause(15_001), null);
  });

  it('is not cut off because caches are polled more often from now on', () => {
    const contact = contactWith({ pollIntervalMs: 60_000 });
    for (const [turn, cache] of caches.entries()) answer(contact, cache, turn * 6000);
    assert.equal(contact.lostBecause(59_000), null);
    contact.configure(config, 59_000);
    assert.equal(contact.lostBecause(59_000), null);
    answer(contact, ill, 59_500);
    assert.equal(contact.lostBecause(59_500), null);
  });

  it('is not cut off because no cache was REPORTED for a while, so that none was polled', () => {
    const contact = contactWith();
    othersAnswer(contact, 0, 3000);
    contact.follow(new Set(), null);
    assert.equal(contact.lostBecause(99_000), null);
    contact.configure(config, 99_000);
    contact.follow(new Set(caches), TIMEOUT_MS);
    assert.equal(contact.lostBecause(99_000), null);
    answer(contact, ill, 99_500);
    assert.equal(contact.lostBecause(99_500), null);
  });

  it('is not cut off because other monitors are asked more often, if it polls nothing itself', () => {
    const contact = contactWith({ peerIntervalMs: 60_000 });
    contact.witnessHeard(1000);
    assert.equal(contact.needsWitness(30_000, never), false);
    contact.configure(config, 30_000);
    assert.equal(contact.lostBecause(30_000), null);
  });
});
