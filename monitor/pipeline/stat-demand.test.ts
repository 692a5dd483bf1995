import assert from 'node:assert/strict';
import net from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { cacheName, deliveryServiceId, profileName } from '../../common/ids.ts';
import type { MonitoringConfig, Profile } from '../../common/snapshot/monitoring.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { createLogs } from '../log/logs.ts';
import { cacheServer, profile, sample, settings, snapshotOf } from '../testing/configs.ts';
import { TrafficMonitor } from '../traffic-monitor.ts';
import { limitNeedingStatPolls } from './stat-demand.ts';
import { edge1, goodPoll, refused } from './testing/polling.ts';

const OFF = { to: 'null' } as const;
const demo = deliveryServiceId('demo');
const over = (stat: string): Partial<Profile> => ({ thresholds: [{ stat, comparator: '>', value: 10 }] });
const errors = (value: unknown, pollingFormat = '') =>
  ({ pollingFormat, protection: { 'health.errors.max.percent': value } }) as Partial<Profile>;

function snapshotWith(changes: Partial<Profile>, limits = {}) {
  const caches = [cacheServer(cacheName('edge-1'), { deliveryServices: [demo] })];
  const snapshot = snapshotOf({ caches, profiles: [profile(changes)], deliveryServices: [demo] });
  const services = [...snapshot.monitoring.deliveryServices].map(
    ([id, one]) => [id, { ...one, ...limits }] as const,
  );
  const monitoring: MonitoringConfig = { ...snapshot.monitoring, deliveryServices: new Map(services) };
  return { ...snapshot, monitoring };
}

describe('the need for stat polls', () => {
  for (const [what, changes, limits, expected] of [
    ['no limit', {}, {}, null],
    ['a threshold on the load', over('loadavg'), {}, null],
    ['a threshold on the payload', over('disk'), {}, 'health.threshold.disk of profile "EDGE1"'],
    ['the same in a profile without caches', { ...over('disk'), name: profileName('OLD') }, {}, null],
    ['the same without a payload', { ...over('disk'), pollingFormat: 'none' }, {}, null],
    ['a limit of requests', {}, { totalTpsThreshold: 1 }, 'the limit of delivery service demo'],
    ['a limit of bandwidth', {}, { totalKbpsThreshold: 1 }, 'the limit of delivery service demo'],
    ['a limit of 5xx with astats', errors('2.5 %'), {}, 'health.errors.max.percent of profile "EDGE1"'],
    ['a limit of 5xx that is off', errors(0), {}, null],
    ['a limit of 5xx that health polls check', errors(5, 'stats_over_http'), {}, null],
    ['a limit of 5xx that no poll can check', errors(5, 'prometheus'), {}, null],
  ] as const)
    it(`${expected === null ? 'does not come' : 'comes'} from ${what}`, () =>
      assert.equal(limitNeedingStatPolls(snapshotWith(changes, limits).monitoring), expected));
});

describe('a monitor with stat polls on demand', () => {
  /** Its cache is available. The test records the polls itself. */
  function start(t: TestContext, changes: Partial<MonitorSettings> = {}) {
    t.mock.method(net, 'connect', refused);
    t.mock.timers.enable({ apis: ['setInterval'] });
    t.mock.method(process, 'constrainedMemory', () => 2 ** 30);
    const rss = t.mock.method(process.memoryUsage, 'rss', () => 2 ** 29);
    const own = { statPolling: false, statPollingOnDemand: true, cachePollingProtocol: 'ipv4only' } as const;
    const used = settings({}, { ...own, tmConfigBackupFile: '', ...changes });
    const identity = {
      version: '1',
      gitRevision: '',
      buildTimestamp: '',
      program: '',
      directory: '/',
      startedMs: 0,
    };
    const monitor = new TrafficMonitor(
      used,
      identity,
      createLogs({ ...used.monitor.logs, error: OFF, warning: OFF, event: OFF }, { onDropped: () => {} }),
    );
    t.after(() => monitor.stop(0));
    const { monitoring } = monitor;
    const events = t.mock.method(monitoring, 'recordEvent');
    let timeMs = 0;
    const poll = (poller: 'health' | 'stat'): void => {
      timeMs += 1000;
      const outcome = { kind: 'sample', sample: { ...sample(), stats: new Map([['disk', 0]]) } } as const;
      monitoring.states.record(goodPoll({ poller, outcome, endMs: timeMs, monotonicMs: timeMs }));
    };
    const receive = (changes: Partial<Profile>, limits = {}): void =>
      monitoring.receive({ snapshot: snapshotWith(changes, limits), crConfigServices: null });
    receive({});
    poll('health');
    poll('health');
    return {
      monitoring,
      receive,
      poll,
      isOn: () => monitoring.applied?.caches.settings.statPolling,
      isUp: () => monitoring.states.get(edge1)?.own?.isAvailable,
      serviceEvents: () => events.mock.calls.filter(({ arguments: [{ name }] }) => name === demo).length,
      fillMemory(): void {
        rss.mock.mockImplementation(() => 1000 * 2 ** 20);
        t.mock.timers.tick(1000);
      },
    };
  }

  it('follows the snapshots, without a change or an event for a delivery service', (t) => {
    const { monitoring, receive, isOn, serviceEvents } = start(t);
    for (const totalTpsThreshold of [0, 5, 5, 0, 5, 0]) {
      receive({}, { totalTpsThreshold });
      assert.equal(isOn(), totalTpsThreshold > 0);
      assert.equal(monitoring.statistics.services.get(demo) !== undefined, isOn());
      assert.equal(monitoring.combined.deliveryServices.isAvailable(demo), true);
      assert.equal(monitoring.gateClosedReason(), null);
    }
    assert.equal(serviceEvents(), 1);
  });

  it('stops them near its memory limit, leaves no cache down, and says so until the need ends', (t) => {
    const { monitoring, receive, poll, isOn, isUp, fillMemory } = start(t);
    receive(over('disk'));
    poll('stat');
    poll('health');
    t.mock.timers.tick(1000);
    assert.deepEqual([isOn(), isUp(), monitoring.statDemand.memoryProblem], [true, false, null]);
    fillMemory();
    receive(over('disk'));
    poll('health');
    assert.deepEqual([isOn(), isUp()], [false, true]);
    assert.match(
      `${monitoring.statDemand.memoryProblem}`,
      /1000 of 1024 MiB .*threshold.disk .* is not checked/,
    );
    receive({});
    assert.equal(monitoring.statDemand.memoryProblem, null);
  });

  for (const statPolling of [true, false])
    it(`differs from one with stat_polling ${statPolling}, which neither a limit nor its memory changes`, (t) => {
      const { receive, isOn, fillMemory } = start(t, { statPolling, statPollingOnDemand: statPolling });
      assert.equal(isOn(), statPolling);
      receive(over('disk'));
      fillMemory();
      assert.equal(isOn(), statPolling);
    });
});
