import assert from 'node:assert/strict';
import net from 'node:net';
import { it, type TestContext } from 'node:test';
import { cachegroupName, cacheName, monitorName, profileName } from '../common/ids.ts';
import { monotonicNow } from '../common/time.ts';
import type { MonitorContext } from './fleet/context.ts';
import { createLogs } from './log/logs.ts';
import { Monitoring, type ReceivedSnapshot } from './monitoring.ts';
import { FollowedNames } from './pipeline/followed-names.ts';
import { goodPoll, refused } from './pipeline/testing/polling.ts';
import { Statistics } from './stats/statistics.ts';
import { cacheServer, settings, snapshotOf } from './testing/configs.ts';
import { lifetimeOf } from './testing/links.ts';

const self = monitorName('tm-1');
const other = monitorName('tm-2');
const ignore = (): void => {};

const used = settings({}, { distributedPolling: true, statPolling: false, shortHostnameOverride: self });

/** A distributed monitor whose connections are all refused. It stops with the test. */
function monitoringFor(t: TestContext, errors: string[] = [], lifetime = lifetimeOf(t)): Monitoring {
  t.mock.method(net, 'connect', refused);
  const context: MonitorContext = {
    self,
    userAgent: '',
    startedMs: 0,
    settings: () => used,
    secureContext: undefined,
    siteFiles: null,
    lifetime,
    logs: createLogs(used.monitor.logs, { onDropped: ignore }),
    notifyPeers: ignore,
    onEvent: ignore,
    onError: (_component, message) => errors.push(message),
    onFault: (error) => assert.fail(String(error)),
  };
  return new Monitoring(context, {
    version: '1',
    statistics: new Statistics(self, ignore),
    access: {
      names: new FollowedNames({
        log: context.logs.for('poll'),
        backupFile: () => '',
        requests: { passes: assert.fail, ask: assert.fail },
        testerOf: assert.fail,
      }),
      fill: (config) => config,
    },
    host: { families: new Set(['ipv4', 'ipv6']) },
    fetchSnapshot: ignore,
    ownReport: assert.fail,
  });
}

function pollWell({ states, mode: { decider } }: Monitoring): void {
  for (const poll of [1, 2].map(() => goodPoll({ monotonicMs: monotonicNow() }))) {
    states.record(poll);
    states.markPolled(poll.cache);
    decider.polled(poll, 'some');
  }
}

/** A CDN with these caches, and with these monitors in one group. */
function cdnWith(caches: readonly string[], monitors = [self]): ReceivedSnapshot {
  const snapshot = snapshotOf({ caches: caches.map((name) => cacheServer(cacheName(name))) });
  const place = { profile: profileName('TM'), cachegroup: cachegroupName('emea'), status: 'ONLINE' };
  const servers = monitors.map((name) => ({ name, fqdn: '127.0.0.1', port: 1, ip: '', ip6: '', ...place }));
  const monitoring = { ...snapshot.monitoring, monitors: new Map(servers.map((one) => [one.name, one])) };
  return { snapshot: { ...snapshot, monitoring }, crConfigServices: null };
}

it('a monitor that has not reached any cache gives no second opinion', (t) => {
  const monitoring = monitoringFor(t);
  monitoring.receive(cdnWith(['edge-1']));
  assert.match(
    String(monitoring.extraPolls.poll(cacheName('edge-1'), 'ipv4', 1000)),
    /cut off from the caches/,
  );
});

it('a snapshot is in force when `receive` returns, and changes no verdict', (t) => {
  const monitoring = monitoringFor(t);
  monitoring.receive(cdnWith(['edge-1']));
  pollWell(monitoring);
  const next = cdnWith(['edge-1', 'edge-2']);
  monitoring.receive(next);
  assert.equal(monitoring.applied?.snapshot, next.snapshot);
  assert.deepEqual(
    monitoring.combined.sorted.map(({ isAvailable }) => isAvailable),
    [true, false],
  );
  assert.equal(monitoring.polling.size, 2);
});

it('a snapshot that gives the monitor no assignment changes nothing', (t) => {
  const errors: string[] = [];
  const monitoring = monitoringFor(t, errors);
  const first = cdnWith(['edge-1']);
  monitoring.receive(first);
  monitoring.receive(cdnWith(['edge-2', 'edge-3'], [other]));
  assert.match(errors.join(), /the snapshot is not applied: .*keeping the previous state/);
  assert.equal(monitoring.applied?.snapshot, first.snapshot);
  assert.equal(monitoring.polling.size, 1);
});

it('states and polls follow a change of ownership immediately', (t) => {
  const monitoring = monitoringFor(t);
  monitoring.receive(cdnWith(['edge-1', 'edge-2'], [self, other]));
  const { distributed, states, polling } = monitoring;
  assert.ok(distributed !== null);
  t.mock.getter(distributed.ownership, 'polledElsewhere', () => new Set([cacheName('edge-1')]));
  distributed.redistribute();
  assert.deepEqual(
    [states.polledLocally.map(({ monitored }) => monitored.name), polling.size],
    [['edge-2'], 1],
  );
});

it('a snapshot is in the timeline before the changes that it causes, and only once', (t) => {
  const monitoring = monitoringFor(t);
  monitoring.receive(cdnWith(['edge-1']));
  pollWell(monitoring);
  const add = t.mock.method(monitoring.history.log, 'add');
  const { snapshot } = cdnWith(['edge-1']);
  const caches = new Map([[cacheName('edge-1'), cacheServer('edge-1', { status: 'ADMIN_DOWN' })]]);
  monitoring.receive({
    snapshot: { ...snapshot, monitoring: { ...snapshot.monitoring, caches } },
    crConfigServices: null,
  });
  monitoring.applyLatest();
  monitoring.receive(cdnWith(['edge-1'], [other]));
  monitoring.applyLatest();
  assert.deepEqual(
    add.mock.calls.map(({ arguments: [{ subject, kind }] }) => `${subject} ${kind}`),
    ['snapshot applied', 'cache out', 'snapshot refused'],
  );
  const [cause, effect] = add.mock.calls.map(({ arguments: [{ timeMs }] }) => timeMs);
  assert.ok(Number(cause) <= Number(effect));
});

it('a stopped monitor applies no snapshot', async (t) => {
  const lifetime = lifetimeOf(t);
  const monitoring = monitoringFor(t, [], lifetime);
  await lifetime.disposeAsync();
  monitoring.receive(cdnWith(['edge-1']));
  assert.equal(monitoring.applied, null);
});
