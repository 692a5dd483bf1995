import assert from 'node:assert/strict';
import net from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import {
  type CacheName,
  cacheName,
  deliveryServiceId,
  groupName,
  monitorName,
  profileName,
} from '../../common/ids.ts';
import { monotonicNow } from '../../common/monotonic-clock.ts';
import { until } from '../../common/testing/waiting.ts';
import type { CacheServer } from '../../common/traffic-ops/monitoring.ts';
import type { ParsedPoll } from '../health/cache-state.ts';
import { CacheStates } from '../health/cache-states.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import { IsolationDetector } from '../health/isolation-detector.ts';
import { CachePoller } from '../poll/cache-poller.ts';
import { pollingParameters } from '../poll/polling-parameters.ts';
import { readReportLine } from '../stats/report-lines.ts';
import { Statistics } from '../stats/statistics.ts';
import { measuring } from '../stats/testing/measured.ts';
import { cacheServer, networkInterface, sample, settings, snapshotOf } from '../testing/configs.ts';
import { httpServer } from '../testing/servers.ts';
import { CachePolling } from './cache-polling.ts';
import { healthConfigOf } from './health-config.ts';
import { SecondOpinions } from './second-opinions.ts';

const edge1 = cacheName('edge-1');

const ASTATS = JSON.stringify({
  ats: {},
  system: {
    'inf.name': 'bond0',
    'inf.speed': 10_000,
    'proc.net.dev': 'bond0: 1 0',
    'proc.loadavg': '0.1 0 0',
  },
});
const demo = deliveryServiceId('demo');

const at = (...addresses: string[]) => ({ interfaces: [networkInterface(addresses)] });

/** For `net.connect`. */
function failing(code: string): net.Socket {
  const socket = new net.Socket();
  const error = Object.assign(new Error(`connect ${code}`), { code });
  process.nextTick(() => socket.destroy(error));
  return socket;
}
const refused = (): net.Socket => failing('ECONNREFUSED');
const noSocket = (): net.Socket => failing('EMFILE');

/** A good answer of the cache. */
const goodPoll = (changes: Partial<ParsedPoll>): ParsedPoll => ({
  ...{ cache: edge1, poller: 'health', family: 'ipv4', endMs: 0, monotonicMs: 0, durationMs: 5 },
  outcome: { kind: 'sample', sample: sample() },
  ...changes,
});

/** Polls one cache, and keeps the results and errors; stops with the test. */
function pollingOf(t: TestContext, opinions: SecondOpinions | null = null) {
  const ignore = (): void => {};
  const statistics = new Statistics(monitorName('tm-1'), ignore);
  const events: AvailabilityEvent[] = [];
  const states = new CacheStates((event) => events.push(event), ignore);
  const contact = new IsolationDetector();
  const errors: string[] = [];
  const polling = new CachePolling({
    userAgent: 'traffic_monitor/1.2.3',
    seed: 'tm-1',
    states,
    contact,
    opinions,
    statistics,
    onNews: ignore,
    onError: (message) => errors.push(message),
    onFault: (error) => errors.push(String(error)),
  });
  t.after(() => polling.stop());
  const { monitor } = settings({}, { statPolling: true });
  /** Takes over a snapshot with this cache. */
  const apply = (
    changes: Partial<CacheServer>,
    elsewhere: ReadonlySet<CacheName> = new Set(),
    intervalMs = 10,
  ): void => {
    const deliveryServices = [demo];
    const cache = cacheServer(edge1, { deliveryServices, ...changes });
    const snapshot = snapshotOf({ caches: [cache], deliveryServices });
    const { monitoring } = snapshot;
    const config = healthConfigOf(snapshot, monitor);
    const parameters = {
      ...pollingParameters(monitoring),
      healthIntervalMs: intervalMs,
      statIntervalMs: intervalMs,
    };
    polling.prepare({ config, monitoring, parameters, settings: monitor }, elsewhere, 0);
    states.apply(config.health, 0);
    statistics.services.apply(deliveryServices, config.health.subjects, 0);
  };
  return { polling, states, contact, statistics, errors, events, apply };
}

it('no traffic is computed between the counters of two machines that have the same name in turn', (t) => {
  const { statistics, apply } = pollingOf(t);
  let measure = measuring();
  const poll = (second: number, bytes: number): void => {
    const stats = new Map([['plugin.remap_stats.edge-1.demo.test.out_bytes', bytes]]);
    const outcome = { kind: 'sample', sample: sample({ stats }, BigInt(bytes)) } as const;
    const endMs = second * 1000;
    const times = { endMs, polledMs: endMs, durationMs: 5 };
    statistics.record(measure({ cache: edge1, format: 'astats', outcome, ...times }));
  };
  const rates = () => [
    statistics.traffic.outBytesPerSecond(edge1),
    statistics.services.contributionOf(edge1)?.rates[0],
  ];
  apply(at('192.0.2.1'));
  poll(1, 1000);
  poll(2, 2000);
  apply(at('192.0.2.1'));
  assert.deepEqual(rates(), [1000, 1000]);
  apply(at('192.0.2.1/25', '2001:db8::1/64'));
  apply(at('2001:db8::1/64', '192.0.2.1/25'));
  apply(at('192.0.2.1'));
  assert.deepEqual(rates(), [1000, 1000], 'a machine that keeps an address is the same');
  apply(at('192.0.2.99'));
  measure = measuring();
  poll(3, 50_000_000_000_000);
  assert.deepEqual(rates(), [0, 0]);
  poll(4, 50_000_000_001_000);
  assert.deepEqual(rates(), [1000, 1000]);
});

it('polls that fail because this process has too many files open are an error of the monitor, logged once', async (t) => {
  const { polling, states, errors, apply } = pollingOf(t);
  t.mock.method(net, 'connect', noSocket);
  apply(at('192.0.2.1'));
  const ended = t.mock.method(polling.tallies.health, 'ended');
  polling.poll();
  await until('the cache was polled often', () => ended.mock.callCount() >= 10);
  assert.match(states.get(edge1)?.verdict?.status ?? '', /socket: too many open files/);
  assert.equal(errors.length, 1);
  assert.match(errors[0] ?? '', /limit of open files/);
});

it('a cache that was well is not taken down because this process has too many files open for a while', async (t) => {
  const { polling, states, apply } = pollingOf(t);
  t.mock.method(net, 'connect', noSocket);
  apply(at('192.0.2.1'));
  // In the future, so that ten intervals do not pass during the test.
  const endMs = Date.now() + 3_600_000;
  for (const poller of ['health', 'stat'] as const) states.record(goodPoll({ poller, endMs }));
  const ended = t.mock.method(polling.tallies.health, 'ended');
  polling.poll();
  await until('it was polled often', () => ended.mock.callCount() >= 10);
  assert.equal(ended.mock.calls[0]?.arguments[2], 'out_of_files');
  assert.equal(states.get(edge1)?.verdict?.status, 'REPORTED - available');
});

it('a cache is down if it could not be polled over either family for longer than ten intervals', async (t) => {
  const { polling, states, apply } = pollingOf(t);
  t.mock.method(net, 'connect', noSocket);
  apply(at('192.0.2.1', '2001:db8::1'));
  const endMs = Date.now() - 60_000;
  for (const poller of ['health', 'stat'] as const)
    for (const family of ['ipv4', 'ipv6'] as const) states.record(goodPoll({ poller, family, endMs }));
  assert.equal(states.get(edge1)?.verdict?.isAvailable, true);
  polling.poll();
  await until('it is down', () => states.get(edge1)?.verdict?.isAvailable === false);
});

it('a cache that fails over one family is polled over the other at once: it may be dead', async (t) => {
  t.mock.method(net, 'connect', refused);
  const { polling, states, apply } = pollingOf(t);
  const hasten = t.mock.method(CachePoller.prototype, 'hasten');
  apply(at('192.0.2.1', '2001:db8::1'), new Set(), 500);
  for (const family of ['ipv4', 'ipv6'] as const) states.record(goodPoll({ family }));
  polling.poll();
  await until('it was polled twice', () => polling.recent.of(edge1).length === 2);
  const [first, second] = polling.recent.of(edge1);
  assert.deepEqual([first?.isAvailable, second?.isAvailable], [true, false]);
  assert.deepEqual(hasten.mock.calls[0]?.arguments, [edge1]);
});

it('a refused connection counts at once, in distributed mode only while other caches answer', async (t) => {
  t.mock.method(net, 'connect', refused);
  const legacy = pollingOf(t);
  legacy.apply(at('192.0.2.1'));
  legacy.polling.poll();
  await until('the cache was polled', () => legacy.states.polls > 0);
  assert.match(legacy.states.get(edge1)?.verdict?.status ?? '', /connection refused/);

  const { polling, states, contact, apply } = pollingOf(t);
  contact.configure({ otherGroups: 1, pollIntervalMs: 60_000, peerIntervalMs: 1000 }, 0);
  const polled = t.mock.method(contact, 'polled');
  apply(at('192.0.2.1'));
  polling.poll();
  await until('a poll has ended', () => polled.mock.callCount() > 0);
  assert.equal(states.polls, 0);
  assert.match(contact.lostBecause(monotonicNow()) ?? '', /cut off from the caches/);
  await until('the cache is told of', () => {
    contact.witnessHeard(monotonicNow());
    return states.polls > 0;
  });
});

describe('a report of other monitors on a cache', () => {
  const cases: readonly [what: string, changes: Partial<CacheServer>, capacityKbps: number][] = [
    ['stays while they poll it', {}, 20_000],
    ['is forgotten when it is set ONLINE', { status: 'ONLINE' }, 0],
    ['is forgotten when it cannot be polled', { profile: profileName('GONE') }, 0],
  ];
  for (const [what, changes, capacityKbps] of cases) {
    it(what, (t) => {
      const { statistics, apply } = pollingOf(t);
      const elsewhere = new Set([edge1]);
      apply({}, elsewhere);
      const report = '["edge-1","tm-2",1,true,0,20000,{}]';
      statistics.receive(readReportLine(report, 1, 1000), 0);
      apply(changes, elsewhere);
      // The other monitor may have the new snapshot a little later.
      statistics.receive(readReportLine(report, 1, 2000), 0);
      assert.equal(statistics.traffic.totalCapacityKbps, capacityKbps);
      assert.equal(statistics.report(edge1) === null, capacityKbps === 0);
    });
  }
});

describe('a cache that refuses connections from here', () => {
  const upFromAmer = { isReached: true, isHealthy: true, reason: 'available' };

  /** Another group answers when the test says so. */
  function askingAmer(t: TestContext) {
    t.mock.method(net, 'connect', refused);
    const answers: ((sighting: typeof upFromAmer | null) => void)[] = [];
    const opinions = new SecondOpinions({ ask: () => new Promise((resolve) => answers.push(resolve)) });
    opinions.apply({
      own: groupName('emea'),
      others: [groupName('amer')],
      waitMs: 60_000,
      pollIntervalMs: 60_000,
    });
    t.after(() => opinions.stop());
    return { ...pollingOf(t, opinions), answers };
  }

  it('stays up if another group reaches it; events say when the path was lost and restored', async (t) => {
    const { polling, states, events, answers, apply } = askingAmer(t);
    apply(at('192.0.2.1'), new Set(), 100);
    states.record(goodPoll({}));
    polling.poll();
    await until('the other group is asked', () => answers.length > 0);
    polling.stop();
    assert.equal(states.get(edge1)?.verdict?.status, 'REPORTED - available');
    answers[0]?.(upFromAmer);
    const lost = /^REPORTED - down from emea, up from amer: .*connection refused$/;
    await until('the poll counts', () => lost.test(states.get(edge1)?.verdict?.status ?? ''));
    assert.equal(states.get(edge1)?.verdict?.isAvailable, true);
    states.record(goodPoll({ endMs: 1, monotonicMs: monotonicNow() }));
    assert.deepEqual(
      events.map(({ description, isAvailable }) => [description.slice(0, 58), isAvailable]),
      [
        ['Protocol (IPv4) REPORTED - available (health) ', true],
        ['Protocol (IPv4) REPORTED - down from emea, up from amer: i', true],
        ['Protocol (IPv4) REPORTED - available (health) ', true],
      ],
    );
  });

  it('is down if only its health polls fail, though stat polls are good in the meantime', async (t) => {
    const { port } = await httpServer(t, (request, response) => {
      const isHealthPoll = request.url?.includes('application=system') === true;
      if (isHealthPoll) request.socket.resetAndDestroy();
      else response.end(ASTATS);
    });
    const opinions = new SecondOpinions({ ask: () => new Promise(() => {}) });
    const groups = { own: groupName('emea'), others: [groupName('amer')] };
    opinions.apply({ ...groups, waitMs: 500, pollIntervalMs: 100 });
    t.after(() => opinions.stop());
    const { polling, states, apply } = pollingOf(t, opinions);
    apply({ port, ...at('127.0.0.1') }, new Set(), 100);
    for (const poller of ['health', 'stat'] as const) states.record(goodPoll({ poller }));
    polling.poll();
    await until('it is down', () => states.get(edge1)?.verdict?.isAvailable === false);
  });

  it('is not judged by a poll from before a new snapshot or another assignment', async (t) => {
    const { polling, states, answers, apply } = askingAmer(t);
    for (const change of [() => apply(at('192.0.2.2')), () => states.setPolledElsewhere(new Set([edge1]))]) {
      apply(at('192.0.2.1'), new Set(), 100);
      states.record(goodPoll({}));
      polling.poll();
      const asked = answers.length;
      await until('the other group is asked', () => answers.length > asked);
      polling.stop();
      change();
      answers.at(-1)?.(null);
      await new Promise(setImmediate);
      assert.equal(states.get(edge1)?.verdict?.status, 'REPORTED - available');
    }
  });

  it('keeps what a poll over the other family found in the meantime', async (t) => {
    const { polling, states, answers, apply } = askingAmer(t);
    apply(at('192.0.2.1', '2001:db8::1'), new Set(), 100);
    for (const family of ['ipv4', 'ipv6'] as const) states.record(goodPoll({ family }));
    polling.poll();
    await until('the other group is asked', () => answers.length > 0);
    polling.stop();
    const endMs = Date.now() + 60_000;
    states.record(goodPoll({ family: 'ipv6', endMs, monotonicMs: monotonicNow() }));
    answers[0]?.(null);
    await until('the poll counts', () => states.get(edge1)?.verdict?.ipv4Available === false);
    const { lastPollMs, health } = states.get(edge1) ?? assert.fail();
    assert.deepEqual([lastPollMs, health.failures, health.isAnswering], [endMs, 0, true]);
  });
});
