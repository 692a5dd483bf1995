import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cacheName, groupName } from '../../../common/ids.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { HEALTHY } from '../../health/cause.ts';
import { described } from '../../health/findings.ts';
import { sharedVerdict } from '../../health/verdict.ts';
import { cacheReach } from './cache-reach.ts';
import type { Summarized } from './messages.ts';
import type { PlainObservation } from './observation.ts';
import { pathKey } from './paths.ts';
import type { MonitorId } from './roster-rows.ts';
import { toRuns } from './runs.ts';
import type { FleetOptions } from './testing/script.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';
import type { ScriptedMonitor } from './testing/scripted-monitor.ts';
import { NEVER } from './timing.ts';

const A1 = ['a1-0', 'a1-1', 'a1-2'];
const B1 = ['b1-0', 'b1-1'];

const UP = sharedVerdict({ isAvailable: true, ipv4Available: true, ipv6Available: false, cause: HEALTHY });
const DOWN = { ...UP, isAvailable: false, ipv4Available: false, cause: described('connection refused') };

const idOf = (name: string): MonitorId => ({ group: groupName(name.slice(0, 1)), name, sharesPaths: true });

/** The monitor `c-0`, which learns of other groups' caches only what a test reports. */
class Reader {
  readonly fleet: ScriptedFleet;
  readonly monitor: ScriptedMonitor;

  constructor(options?: FleetOptions) {
    this.fleet = new ScriptedFleet(options);
    for (const name of ['a-0', 'b-0']) this.fleet.kill(name);
    this.monitor = this.fleet.monitor('c-0');
  }

  summary(by: string, caches: readonly string[], changes = {}, family: Family = 'ipv4'): Summarized {
    const { known } = this.monitor.verdicts;
    const runs = toRuns(caches.map((name) => known.caches.get(cacheName(name))?.index ?? assert.fail()));
    return { runs, family, observation: this.#poll(by, changes) };
  }

  /** Takes a report, and lets an interval pass. */
  read(...summaries: readonly Summarized[]): void {
    const { nowMs } = this.fleet;
    const path = { answeredMs: nowMs, failingMs: null, probeMs: 0 };
    const news = summaries.map(({ family, observation }) => ({
      ...{ monitor: observation.observer, heardMs: nowMs, respondedMs: nowMs, busyMs: NEVER },
      ...{
        isStarting: false,
        takesOver: true,
        paths: [[pathKey(family, cachegroupName('a1')), path] as const],
      },
    }));
    this.monitor.verdicts.run({ kind: 'monitors', news });
    this.monitor.verdicts.run({ kind: 'reported', observations: [], summaries });
    this.fleet.pass(INTERVAL_MS);
  }

  readFailure(by: string, cache: string): void {
    const failure = {
      result: 'failed',
      verdict: DOWN,
      isConfirmed: true,
      sinceMs: this.fleet.nowMs,
    } as const;
    const row = { caches: [cacheName(cache)], family: 'ipv4', observation: this.#poll(by, failure) } as const;
    this.monitor.verdicts.run({ kind: 'reported', observations: [row], summaries: [] });
  }

  stateOf(cache: string) {
    return this.monitor.states.get(cacheName(cache)) ?? assert.fail();
  }

  #poll(by: string, changes: Partial<PlainObservation>): PlainObservation {
    const { nowMs } = this.fleet;
    return {
      ...{ observer: idOf(by), result: 'healthy', verdict: UP, isScheduled: true, isConfirmed: false },
      ...{ atMs: nowMs, sinceMs: null, lastPollMs: nowMs, sequence: nowMs, ...changes },
    };
  }
}

it('a summary of a healthy cachegroup publishes no verdict, and gives all its caches a new time', () => {
  const reader = new Reader();
  reader.read(reader.summary('a-0', A1));
  const sinceMs = reader.fleet.nowMs;
  reader.read(reader.summary('a-0', A1));
  const published = reader.monitor
    .effects('publish', sinceMs)
    .flatMap(({ verdicts }) => [...verdicts.keys()]);
  assert.equal(published.filter((name) => A1.includes(name)).length, 0);
  for (const cache of A1) assert.equal(reader.stateOf(cache).lastPollMs, sinceMs);
});

it('every cache of a summary shows its new share of 5xx', () => {
  const reader = new Reader();
  for (const errorShare of [0, 0.02]) reader.read(reader.summary('a-0', A1, { errorShare }));
  for (const cache of A1) assert.equal(reader.stateOf(cache).errorShare, 0.02);
});

it('a relay passes a changed summary on early for all its caches', () => {
  const reader = new Reader();
  const { reports, verdicts } = reader.monitor;
  reader.read(reader.summary('a-0', A1));
  const cursor = reader.fleet.nowMs;
  reader.read(reader.summary('a-0', A1, { verdict: { ...UP, ipv6Available: true } }));
  const request = reports.request(verdicts.known.self.group, { isWhole: false, cursor, relay: ['a'] });
  const report = reports.answer({ ...request, group: 'b', monitor: 'b-0' }, 'site port');
  assert.deepEqual(
    report?.caches.map(([name]) => name).filter((name) => A1.includes(name)),
    A1,
  );
});

it('a cache whose poll is late keeps its lastPoll, wherever it is in its cachegroup', () => {
  const reader = new Reader({
    groups: {
      a: { members: 1, cachegroups: { a1: 3, a2: 2 } },
      b: { members: 1, cachegroups: { b1: 2 } },
      c: { members: 1, cachegroups: { c1: 2 } },
    },
  });
  const all = [...A1, 'a2-0', 'a2-1'];
  // Reports may follow each other without a review in between.
  reader.monitor.does.tick = false;
  const polledMs = new Map<string, number>();
  for (const late of [null, 'a1-0', null, 'a1-2', null, 'a1-1', 'a1-2']) {
    const polled = all.filter((name) => name !== late);
    for (const name of polled) polledMs.set(name, reader.fleet.nowMs);
    reader.read(reader.summary('a-0', polled));
    assert.deepEqual(new Map(all.map((name) => [name, reader.stateOf(name).lastPollMs])), polledMs);
  }
});

describe('if members share the caches of a cachegroup, and second opinions are off,', () => {
  function isDownAfter(
    secondPollers: Readonly<Record<string, string[]>>,
    failing: readonly string[],
  ): boolean {
    const reader = new Reader({ settings: { secondOpinionMs: 0 } });
    const earlier = { atMs: reader.fleet.nowMs - 1000 };
    const others = Object.entries(secondPollers).map(([by, caches]) => reader.summary(by, caches, earlier));
    reader.read(reader.summary('a-0', A1), ...others);
    for (const member of failing) reader.readFailure(member, 'a1-1');
    return reader.monitor.down.includes('a1-1');
  }

  it('a cache stays up while its second poller has an answer', () =>
    assert.equal(isDownAfter({ 'a-1': ['a1-1'] }, ['a-0']), false));

  it("a cache goes down once its own pollers fail, whatever its neighbour's pollers say", () =>
    assert.equal(isDownAfter({ 'a-1': ['a1-0'], 'a-2': ['a1-1'] }, ['a-0', 'a-2']), true));
});

it("each cachegroup gets its owner's verdict while two groups poll both", () => {
  const reader = new Reader();
  const all = [...A1, ...B1];
  reader.read(reader.summary('a-0', all, { lastPollMs: 1 }), reader.summary('b-0', all, { lastPollMs: 2 }));
  assert.deepEqual([reader.stateOf('a1-2').lastPollMs, reader.stateOf('b1-0').lastPollMs], [1, 2]);
});

it("a monitor without IPv6 serves a cachegroup while its owner's first IPv6 polls are under way", () => {
  const reader = new Reader({ families: ['ipv4', 'ipv6'], settings: { cachePollingProtocol: 'ipv4only' } });
  const both = { pollsBoth: true, verdict: { ...UP, ipv6Available: true } };
  reader.read(reader.summary('a-0', A1, { pollsBoth: true }), reader.summary('a-0', ['a1-1'], both, 'ipv6'));
  assert.deepEqual(
    A1.map((cache) => reader.stateOf(cache).verdict?.ipv6Available),
    [false, true, false],
  );
});

it("a cache that its owner stops reporting gets second opinions in time, despite its neighbour's long timeout", () => {
  const reader = new Reader();
  const { fleet, monitor } = reader;
  const { config, caches } = monitor.verdicts.known;
  const polling = new Map(
    Array.from(caches.all, ({ name, families }) => [
      name,
      { families, timeoutMs: name === 'a1-0' ? 10_000 : 2000 },
    ]),
  );
  monitor.verdicts.configure({ config, polling });
  reader.read(reader.summary('a-0', A1));
  // Its last result expires after a poll, a timeout and three reports.
  for (let round = 0; round < 5; round++) reader.read(reader.summary('a-0', []));
  const polled = fleet.requests.flatMap(({ kind, cache }) =>
    kind === 'opinion' && A1.includes(cache) ? cache : [],
  );
  assert.deepEqual(new Set(polled), new Set(['a1-1', 'a1-2']));
});

const awakeOf = ({ verdicts }: ScriptedMonitor): string[] =>
  Array.from(verdicts.known.caches.awake, ({ name }) => name);

it('a summary of a few caches, as in an early report, leaves the others at rest', () => {
  const reader = new Reader();
  reader.read(reader.summary('a-0', A1));
  reader.read(reader.summary('a-0', ['a1-1']));
  assert.deepEqual(
    A1.filter((name) => awakeOf(reader.monitor).includes(name)),
    ['a1-1'],
  );
});

it('a newer summary beside a larger one leaves the caches of that one at rest', () => {
  const reader = new Reader({
    groups: {
      a: { members: 1, cachegroups: { a1: 5 } },
      b: { members: 1, cachegroups: { b1: 1 } },
      c: { members: 1, cachegroups: { c1: 1 } },
    },
  });
  reader.read(reader.summary('a-0', A1));
  const older = { sequence: reader.fleet.nowMs - 1 };
  reader.read(reader.summary('a-0', ['a1-3', 'a1-4']), reader.summary('a-0', A1, older));
  assert.ok(!A1.some((name) => awakeOf(reader.monitor).includes(name)));
});

it('a cache that wakes has the latest time of its summary, and no later one', () => {
  const reader = new Reader();
  reader.read(reader.summary('a-0', A1));
  const renewedMs = reader.fleet.nowMs;
  reader.read(reader.summary('a-0', A1));
  reader.readFailure('b-0', 'a1-1');
  reader.read(reader.summary('a-0', ['a1-0', 'a1-2']));
  const { answeredMs, last } = reader.monitor.verdicts.known.caches.find(cacheName('a1-1'), 'ipv4') ?? {};
  assert.deepEqual([answeredMs, last?.atMs], [renewedMs, renewedMs]);
  assert.equal(reader.monitor.verdicts.known.caches.find(cacheName('a1-0'), 'ipv4')?.observations.length, 1);
});

describe("the caches of a monitor's own group", () => {
  const groups = { a: { members: 2, cachegroups: { a1: 6 } }, b: { members: 1, cachegroups: { b1: 1 } } };

  function calm(options: FleetOptions = {}) {
    const fleet = ScriptedFleet.settled({ groups, ...options }).pass(30_000);
    const [monitor, member] = [fleet.monitor('a-0'), fleet.monitor('a-1')];
    const reportFor = (reader: ScriptedMonitor) =>
      monitor.reports.answer(
        reader.reports.request(monitor.group, { isWhole: true, cursor: fleet.nowMs, relay: [] }),
      ) ?? assert.fail();
    return { fleet, monitor, member, reportFor };
  }

  for (const families of [['ipv4'], ['ipv4', 'ipv6']] as const)
    it(`rest, and reach the other member as summaries, over ${families.join(' and ')}`, () => {
      const { monitor, member, reportFor } = calm({ families });
      const { caches, summaries } = reportFor(member);
      assert.deepEqual([awakeOf(monitor), caches, summaries?.length], [[], [], families.length]);
    });

  it('reach a monitor with another layout as rows', () => {
    const { fleet, monitor, member } = calm();
    const request = member.reports.request(monitor.group, { isWhole: true, cursor: fleet.nowMs, relay: [] });
    assert.equal(monitor.reports.answer({ ...request, layout: 'other' })?.caches.length, 6);
  });

  it('are dated no later than the oldest of their polls', () => {
    const { fleet, monitor, member, reportFor } = calm();
    for (let step = 0; step < 12; step++) {
      fleet.pass(330);
      const [[, [, , , ageMs = 0] = []] = []] = reportFor(member).summaries ?? [];
      const ages = monitor.verdicts.known.caches
        .inCachegroup(cachegroupName('a1'))
        .map(({ addresses }) => fleet.nowMs - (addresses[0]?.own?.atMs ?? 0));
      assert.equal(ageMs, Math.round(Math.max(...ages)));
    }
  });

  it('need no review for a poll that repeats the last one', (t) => {
    const { fleet, monitor } = calm();
    const { mock } = t.mock.method(monitor.verdicts.known.resting, 'rest');
    fleet.pass(2 * INTERVAL_MS);
    assert.equal(mock.callCount(), 0);
  });

  it('wake when their polls stop, which then expire', () => {
    const { fleet, monitor } = calm();
    monitor.does.poll = false;
    assert.equal(awakeOf(fleet.pass(2 * INTERVAL_MS).monitor('a-0')).length, 6);
    const { caches, self } = fleet.pass(4 * INTERVAL_MS).monitor('a-0').verdicts.known;
    assert.ok(
      !caches.find(cacheName('a1-0'), 'ipv4')?.observations.some(({ observer }) => observer === self),
    );
  });

  it('rest again after a new plan, without waiting for their polls', () => {
    const fleet = ScriptedFleet.settled().pass(30_000);
    fleet.replan({});
    assert.ok(!awakeOf(fleet.pass(600).monitor('a-0')).some((name) => name.startsWith('a1')));
  });

  it('are counted for the operator while they rest, until they are handed over', () => {
    const { fleet, monitor } = calm();
    const answering = (): number => cacheReach(monitor.verdicts.known, monitor.states.tracked).answering;
    assert.equal(answering(), 6);
    monitor.pollOnly('a1-0', 'a1-1');
    fleet.pass(200);
    assert.equal(answering(), 2);
  });
});
