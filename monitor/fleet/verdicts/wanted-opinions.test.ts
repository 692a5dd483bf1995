import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type FleetOptions, REPLIES, type Request } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import { HOP_MS } from './timing.ts';
import { wantedOpinions } from './wanted-opinions.ts';

const TIMEOUT_MS = 2000;

const LONG_WAIT = { settings: { secondOpinionMs: 20_000 } };

const BOTH = { families: ['ipv4', 'ipv6'] } as const;

/** A group has a member for each time that it is named. Group e is the farthest, so it is no deputy. */
function fleetOf(names: string, options: FleetOptions = {}): ScriptedFleet {
  const groups = [...names].map((name) => [
    name,
    { members: names.split(name).length - 1, cachegroups: { [`${name}1`]: name === 'a' ? 3 : 1 } },
  ]);
  const fleet = new ScriptedFleet({ groups: Object.fromEntries(groups), ...options });
  fleet.roundTripMs = (one, other) => (one === other ? 1 : [one, other].includes('e') ? 220 : 100);
  return fleet.pass(3 * INTERVAL_MS);
}

/** Makes the caches whose names begin with `prefix` fail for these groups, or for all. */
function fail(fleet: ScriptedFleet, prefix: string, reply: keyof typeof REPLIES, groups = 'abcde') {
  fleet.replyTo = ({ cache, group }) =>
    cache.startsWith(prefix) && groups.includes(group) ? reply : 'healthy';
  return fleet;
}

/** Lets time pass, and returns the requests of one kind to cachegroup a1 in that time. */
function sent(fleet: ScriptedFleet, kind: Request['kind'], ms: number): Request[] {
  const count = fleet.requests.length;
  return fleet
    .pass(ms)
    .requests.filter((one, index) => index >= count && one.kind === kind && one.cachegroup === 'a1');
}

const senders = (requests: readonly Request[]): string[] => requests.map(({ monitor }) => monitor).sort();

function makeBusy(fleet: ScriptedFleet, ...names: string[]): ScriptedFleet {
  for (const name of names) fleet.monitor(name).stalls.stretch = 2;
  return fleet;
}

describe('the polls of a failing cache', () => {
  it('are one per interval from its owner and from each of three deputies', () => {
    const fleet = fail(fleetOf('abcde'), 'a1-0', 'erroring').pass(INTERVAL_MS);
    assert.deepEqual(senders(sent(fleet, 'opinion', INTERVAL_MS)), ['b-0', 'c-0', 'd-0']);
    assert.equal(sent(fleet, 'scheduled', INTERVAL_MS).filter(({ cache }) => cache === 'a1-0').length, 1);
  });

  it('do not start again each time another monitor fails', () => {
    const fleet = fleetOf('abc');
    fleet.replyTo = ({ cache, group }) =>
      cache === 'a1-0' ? { ...REPLIES.erroring, delayMs: group === 'c' ? 900 : 1 } : 'healthy';
    fleet.pass(HOP_MS * 3);
    assert.deepEqual(sent(fleet, 'opinion', HOP_MS * 2), []);
  });

  it('come from the next monitor if the deputies hang, and it goes on while only it has answers', () => {
    const fleet = fail(fleetOf('abcde'), 'a1-0', 'erroring', 'abcd');
    const deputies = ['b-0', 'c-0', 'd-0'].map((name) => fleet.monitor(name));
    for (const { does } of deputies) does.tick = false;
    assert.deepEqual(fleet.pass(3 * INTERVAL_MS).monitor('a-0').down, []);
    for (const { does } of deputies) does.tick = true;
    assert.equal(
      fleet.until(() => fleet.monitor('a-0').down.length > 0, 20_000),
      Infinity,
    );
  });

  it('cover both IP families if only one has failed so far', () => {
    const fleet = fleetOf('ab', BOTH);
    fleet.replyTo = ({ cache, family }) => (cache === 'a1-0' && family === 'ipv6' ? 'silent' : 'healthy');
    assert.ok(sent(fleet, 'opinion', 3 * INTERVAL_MS).some(({ family }) => family === 'ipv4'));
  });

  for (const [title, plan] of [
    ['has no address', { hostFamilies: new Set(['ipv4'] as const) }],
    ['does not poll', { settings: { cachePollingProtocol: 'ipv4only' } }],
  ] as const) {
    it(`leave out an IP family in which the deputy ${title}`, () => {
      const fleet = fail(fleetOf('ab', { ...BOTH, monitors: { 'b-0': plan } }), 'a1-0', 'silent');
      const families = sent(fleet, 'opinion', 2 * INTERVAL_MS).map(({ family }) => family);
      assert.deepEqual(new Set(families), new Set(['ipv4']));
    });
  }

  it('are not repeated by a deputy that has lost its path, until no other is left to take the cache down', () => {
    const fleet = fleetOf('abc');
    fleet.kill('a-0');
    fail(fleet.pass(3 * INTERVAL_MS), 'a1', 'erroring', 'b').pass(3 * INTERVAL_MS);
    assert.deepEqual(new Set(senders(sent(fleet, 'opinion', 2 * INTERVAL_MS))), new Set(['c-0']));
    fleet.kill('c-0');
    assert.deepEqual(fleet.pass(4 * INTERVAL_MS).monitor('b-0').down, ['a1-0', 'a1-1', 'a1-2']);
  });
});

describe('a member whose healthy answer another member contradicts', () => {
  /** Returns the polls that a-1 sends ahead of its schedule. */
  function earlyPolls(fleet: ScriptedFleet): number {
    fleet.monitor('a-0').poll('a1-0');
    const polls = sent(fleet, 'scheduled', 4 * HOP_MS);
    return polls.filter(({ monitor, cache }) => monitor === 'a-1' && cache === 'a1-0').length;
  }

  for (const reply of ['overloaded', 'erroring'] as const) {
    it(`polls a cache that is ${reply} early, so that routers need not wait for its schedule`, () => {
      const fleet = fail(fleetOf('aab').pass(HOP_MS + 200), 'a1-0', reply);
      assert.equal(earlyPolls(fleet), 1);
      assert.deepEqual(fleet.monitor('b-0').down, ['a1-0']);
    });
  }

  it('polls early even if it is busy and the whole cachegroup fails', () => {
    const fleet = makeBusy(fleetOf('aab').pass(HOP_MS + 200), 'a-1');
    fail(fleet, 'a1', 'erroring').monitor('a-0').poll('a1-0');
    const polls = sent(fleet, 'scheduled', HOP_MS);
    assert.ok(polls.some(({ monitor, cache }) => monitor === 'a-1' && cache === 'a1-0'));
  });
});

describe('a silent cachegroup', () => {
  it('gets a probe from every monitor, and then only probes from one member of each group', () => {
    const fleet = fail(fleetOf('abcdee'), 'a1', 'silent');
    const first = senders(sent(fleet, 'probe', 4 * HOP_MS));
    for (const name of ['b-0', 'e-0', 'e-1']) assert.ok(first.includes(name), name);
    fleet.pass(4 * INTERVAL_MS);
    const later = senders(sent(fleet, 'probe', INTERVAL_MS + HOP_MS));
    assert.deepEqual(
      [...new Set(later)].map((name) => name[0]),
      ['b', 'c', 'd', 'e'],
    );
    assert.deepEqual(sent(fleet, 'opinion', INTERVAL_MS), []);
  });

  it('gets no more probes from a monitor that it answers', () => {
    const fleet = fail(fleetOf('abc'), 'a1', 'erroring', 'a').pass(2 * INTERVAL_MS);
    assert.deepEqual(sent(fleet, 'probe', 2 * INTERVAL_MS), []);
  });

  it('gets second opinions without a wait for the probes', () => {
    const fleet = fail(fleetOf('abc'), 'a1', 'silent');
    assert.deepEqual(senders(sent(fleet, 'opinion', 3 * HOP_MS)), ['b-0', 'c-0']);
  });

  it('gets only probes from busy deputies if it is dead', () => {
    const fleet = fail(makeBusy(fleetOf('abc'), 'b-0', 'c-0'), 'a1', 'silent');
    assert.deepEqual(sent(fleet, 'opinion', 3 * INTERVAL_MS), []);
    assert.equal(fleet.monitor('b-0').down.length, 3);
  });

  it('gets second opinions from a busy deputy as soon as its probe is answered', () => {
    const fleet = fail(makeBusy(fleetOf('ab'), 'b-0'), 'a1', 'silent', 'a');
    assert.notDeepEqual(sent(fleet, 'opinion', 4 * HOP_MS), []);
  });
});

describe('a busy deputy does not let its probe stand for a dead cachegroup', () => {
  it('if the owner had lost its path, so that its failures do not count', () => {
    const fleet = fail(makeBusy(fleetOf('ab', LONG_WAIT), 'b-0'), 'a1', 'erroring', 'a').pass(
      3 * INTERVAL_MS,
    );
    assert.equal(
      fail(fleet, 'a1', 'silent')
        .pass(INTERVAL_MS + 3 * TIMEOUT_MS)
        .monitor('b-0').down.length,
      3,
    );
  });

  it('if the owner has died too', () => {
    const fleet = fail(makeBusy(fleetOf('abc', LONG_WAIT), 'b-0'), 'a1', 'silent');
    fleet.kill('a-0');
    fleet.monitor('c-0').does.tick = false;
    const polls = sent(fleet, 'opinion', 5 * INTERVAL_MS).filter(({ cache }) => cache === 'a1-0');
    assert.ok(polls.length > 2, 'a failure from afar needs a second poll, after the first and its retry');
  });

  it('if the caches have no state yet, and the owner cannot confirm its failures', () => {
    const fleet = makeBusy(new ScriptedFleet(), 'b-0', 'c-0');
    fleet.canConnect = (from) => from.name !== 'a-0';
    fleet.replyTo = ({ group, cachegroup }) => (group === 'a' || cachegroup === 'a1' ? 'silent' : 'healthy');
    assert.match(
      fleet
        .pass(5 * INTERVAL_MS)
        .monitor('b-0')
        .statusOf('a1-0'),
      /timed out/,
    );
  });
});

describe('a single failing cache', () => {
  it('causes no probes by deputies that reach its cachegroup, or by other monitors that do not', () => {
    const fleet = fleetOf('abcde');
    fleet.replyTo = ({ cache, cachegroup, group }) =>
      cache === 'a1-2' || (cachegroup === 'a1' && group === 'e') ? 'erroring' : 'healthy';
    assert.deepEqual(sent(fleet.pass(12 * INTERVAL_MS), 'probe', 2 * INTERVAL_MS), []);
  });

  it("comes back soon after the deputy's path to its cachegroup", () => {
    const fleet = fleetOf('ab');
    fleet.replyTo = ({ cache, cachegroup, group }) =>
      cache === 'a1-0' || (cachegroup === 'a1' && group === 'b') ? 'erroring' : 'healthy';
    assert.deepEqual(fleet.pass(5 * INTERVAL_MS).monitor('a-0').down, ['a1-0']);
    assert.deepEqual(
      fail(fleet, 'a1-0', 'erroring', 'a')
        .pass(2 * INTERVAL_MS)
        .monitor('a-0').down,
      [],
    );
  });
});

describe("if a deputy's polls have to queue, those of a silent cachegroup", () => {
  /** Lets so many polls of b-0 time out. Returns true if its next poll of a1-0 would come last. */
  function comesLast(fleet: ScriptedFleet, polls: number): boolean | undefined {
    const { known } = fleet.monitor('b-0').verdicts;
    fleet.pass(3 * HOP_MS + polls * TIMEOUT_MS);
    const { own } = wantedOpinions(known, [...known.caches.doubts]);
    return own.find(({ address }) => address.cache.name === 'a1-0')?.isFutile;
  }

  for (const [title, polls, failing, expected] of [
    ['come first until one has failed', 0, 'abc', false],
    ['come first if they confirm a failure that the verdict waits for', 1, 'abc', false],
    ['come last once the failure is confirmed', 2, 'abc', true],
    ['come last if another deputy has an answer', 1, 'ab', true],
  ] as const) {
    it(title, () => {
      const fleet = fail(fleetOf('abc', LONG_WAIT), 'a1', 'silent', failing);
      // Its silence keeps the wait going.
      if (failing.includes('c')) fleet.monitor('c-0').does.tick = false;
      assert.equal(comesLast(fleet, polls), expected);
    });
  }
});

describe('while a verdict waits, a monitor asks early', () => {
  /** Lets time pass, and returns the groups that each monitor has asked in that time. */
  function asked(fleet: ScriptedFleet, ms: number, ...names: string[]): string[] {
    const sinceMs = fleet.nowMs;
    fleet.pass(ms);
    return names.map((name) => {
      const groups = fleet
        .monitor(name)
        .effects('ask', sinceMs)
        .flatMap(({ groups }) => [...(groups ?? ['all'])]);
      return groups.includes('all') ? 'all' : [...new Set(groups)].sort().join('');
    });
  }

  it('only the groups of the owner and the deputies', () => {
    const fleet = fail(fleetOf('abcde'), 'a1-0', 'silent').pass(1600);
    assert.deepEqual(asked(fleet, 200, 'a-0', 'e-0'), ['abcd', 'abcd']);
  });

  it('all groups if it owns a silent cachegroup, and none once that is down', () => {
    const fleet = fail(fleetOf('abcde'), 'a1', 'silent').pass(1600);
    assert.deepEqual(asked(fleet, 200, 'a-0', 'b-0'), ['all', 'abcd']);
    assert.deepEqual(asked(fleet.pass(3 * INTERVAL_MS), INTERVAL_MS, 'a-0', 'b-0'), ['', '']);
  });
});
