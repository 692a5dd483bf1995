import assert from 'node:assert/strict';
import net from 'node:net';
import { it, type TestContext } from 'node:test';
import { cacheName, groupName, monitorName } from '../common/ids.ts';
import { finish } from '../common/work.ts';
import { refused } from './intake/testing/polling.ts';
import { createLogs } from './log/logs.ts';
import { Monitoring } from './monitoring.ts';
import { type Plan, planMonitoring } from './plan.ts';
import { Statistics } from './stats/statistics.ts';
import { cacheServer, settings, snapshotOf } from './testing/configs.ts';

const self = monitorName('tm-1');
const edge1 = cacheName('edge-1');
const ignore = (): void => {};

const used = settings({}, { distributedPolling: true, statPolling: true, shortHostnameOverride: self });

/** A distributed monitor whose connections are all refused. It stops with the test. */
function monitoringFor(t: TestContext): Monitoring {
  t.mock.method(net, 'connect', refused);
  const monitoring = new Monitoring({
    identity: {
      version: '1',
      gitRevision: '',
      buildTimestamp: '',
      program: '',
      directory: '/',
      startedMs: 0,
    },
    settings: () => used,
    secureContext: undefined,
    logs: createLogs(used.monitor.logs, { onDropped: ignore }),
    statistics: new Statistics(self, ignore),
    notReadyReason: () => null,
    trafficOpsProblem: () => null,
    latestSnapshot: () => null,
    onEvent: ignore,
    onNews: ignore,
    onError: ignore,
    onFault: (error) => assert.fail(String(error)),
    onAssignment: ignore,
  });
  t.after(() => monitoring.stop());
  return monitoring;
}

/** Returns the plan of a CDN with these caches, in which this monitor is the only group. */
function planOf(...names: readonly string[]): Plan {
  const snapshot = snapshotOf({ caches: names.map((name) => cacheServer(cacheName(name))) });
  const group = groupName('emea');
  const groups = [{ name: group, cachegroups: [], members: [{ name: self, host: 'tm-1.test', port: 80 }] }];
  const document = {
    ...({ version: 1, revision: 1, cdn: snapshot.cdn, redundancy: 'All' } as const),
    ...{ group, groups, handovers: [], failovers: [] },
  };
  const assignment = {
    isConfigured: true,
    current: { document, source: 'file' },
    waitingReason: null,
  } as const;
  const input = { snapshot, document: null, settings: used.monitor, self, assignment };
  return finish(planMonitoring({ ...input, hostFamilies: new Set(['ipv4']) }));
}

it('a monitor that has not reached any cache gives no second opinion, at any step of its first plan', (t) => {
  const monitoring = monitoringFor(t);
  const opinion = () => monitoring.guests.poll(edge1, 'ipv4', 1000);
  for (const _ of monitoring.apply(planOf(edge1))) assert.equal(typeof opinion(), 'string');
  assert.match(String(opinion()), /cut off from the caches/);
});

it('routers get a new snapshot only after its states and polls are in place', (t) => {
  const monitoring = monitoringFor(t);
  const [first, second] = [planOf(edge1), planOf(edge1, 'edge-2')];
  finish(monitoring.apply(first));
  for (const _ of monitoring.apply(second)) assert.equal(monitoring.applied?.snapshot, first.snapshot);
  assert.equal(monitoring.applied?.snapshot, second.snapshot);
  assert.deepEqual([monitoring.combined.sorted.length, monitoring.polling.size], [2, 2]);
});

it('changes of one kind that wait behind a running one are merged', async (t) => {
  const monitoring = monitoringFor(t);
  let isHeld = true;
  const change = t.mock.fn(function* () {
    while (isHeld) yield;
  });
  const changes = [1, 2, 3, 4].map(() => monitoring.enqueue('plan', change));
  isHeld = false;
  await Promise.all(changes);
  assert.equal(change.mock.callCount(), 2);
});
