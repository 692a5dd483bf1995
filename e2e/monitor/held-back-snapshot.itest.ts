import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { type MonitorChild, MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { httpServer } from '../../monitor/testing/servers.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';

test('a new snapshot without polling URL takes no cache down, but an operator can still switch one off', async (t) => {
  const cdn = await SimulatedCdn.start({
    world: { edges: 4, cachegroups: 2, intervals: { health: 300, peers: 300, trafficOps: 500 } },
  });
  t.after(() => cdn.close());
  const folder = await MonitorFolder.create(t, cdn);
  folder.write();
  const child = folder.start(t);
  await folder.untilOpen(child);
  const { monitoring, snapshot } = cdn.trafficOps.content;
  const routersDocument = (await folder.get('/publish/CrConfig')).text;

  const [off] = monitoring.trafficServers.map(({ hostname }) => hostname);
  assert.ok(off !== undefined);
  const profiles = monitoring.profiles.map((profile) => {
    const { 'health.polling.url': _lost, ...parameters } = profile.parameters ?? {};
    return { ...profile, parameters };
  });
  const trafficServers = monitoring.trafficServers.map((server) =>
    server.hostname === off ? { ...server, status: 'ADMIN_DOWN' } : server,
  );
  // Otherwise the monitor might get one of the two documents before the change, and the other one after it.
  const { failures, counts } = cdn.trafficOps;
  failures.set('monitoring', 503);
  const before = counts.monitoring;
  await until('the monitor has no complete snapshot', () => counts.monitoring > before);
  cdn.trafficOps.replace({
    ...cdn.trafficOps.content,
    snapshot,
    monitoring: { ...monitoring, profiles, trafficServers },
  });
  failures.clear();

  await until('it is down', async () => (await folder.states())[off]?.isAvailable === false);
  const { [off]: switchedOff, ...others } = await folder.states();
  assert.match(switchedOff?.status ?? '', /^ADMIN_DOWN - /);
  assert.deepEqual(
    Object.values(others).filter(({ isAvailable }) => !isAvailable),
    [],
  );
  assert.equal(Object.keys(others).length, monitoring.trafficServers.length - 1);
  assert.match((await folder.get('/metrics')).text, /^tm_snapshot_held_back_caches\S* [1-9]/m);
  const config = JSON.parse((await folder.get('/api/monitor-config')).text);
  assert.equal(config.TrafficServer[off].status, 'ADMIN_DOWN');
  assert.equal((await folder.get('/publish/CrConfig')).text, routersDocument);
});

test('a snapshot whose service URL the caches refuse is held back, also after a restart, until they answer it', async (t) => {
  const cdn = await SimulatedCdn.start({
    world: {
      edges: 4,
      cachegroups: 2,
      intervals: { health: 300, trafficOps: 500 },
      profile: { connectionTimeoutMs: 60_000 },
    },
  });
  t.after(() => cdn.close());
  let status = 404;
  const { port } = await httpServer(t, (_, response) => void response.writeHead(status).end());
  const folder = await MonitorFolder.create(t, cdn);
  folder.write({ monitor: { log_location_warning: 'stdout' } });
  const first = folder.start(t);
  await folder.untilOpen(first);
  const { content } = cdn.trafficOps;
  const service = { 'health.service.url': `http://127.0.0.1:${port}/cache_health` };
  const profiles = content.monitoring.profiles.map((one) => ({
    ...one,
    parameters: { ...one.parameters, ...service },
  }));
  cdn.trafficOps.replace({ ...content, monitoring: { ...content.monitoring, profiles } });
  const isApplied = async () =>
    (await folder.get('/metrics')).text.includes('\ntm_snapshot_held_back_caches 0');

  const expectHold = async (child: MonitorChild): Promise<void> => {
    await until('the hold', () =>
      /changes health.service.url, and then 4 of 4 .*404.*held back/.test(child.stdout),
    );
    await folder.untilOpen(child);
    assert.deepEqual(
      Object.values(await folder.states()).filter(({ isAvailable }) => !isAvailable),
      [],
    );
    assert.equal(await isApplied(), false);
  };
  await expectHold(first);
  first.signal('SIGTERM');
  await first.ended;
  await expectHold(folder.start(t));
  status = 204;
  await until('the snapshot applies', isApplied);
});
