import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { type CacheName, monitorName } from '../../common/ids.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { httpServer } from '../../monitor/testing/servers.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';

/** Fakes a Go monitor: it serves `/publish/CrStates` and none of our extra routes. */
async function runningMonitor(t: TestContext, names: readonly CacheName[], down: CacheName) {
  const asked = new Set<string>();
  const monitor = { port: 0, answers: 0, isDead: false, asked };
  const { port } = await httpServer(t, ({ url = '' }, response) => {
    asked.add(url);
    response.statusCode = monitor.isDead ? 503 : url === '/publish/CrStates' ? 200 : 404;
    monitor.answers++;
    const caches = names.map((name) => {
      const isAvailable = name !== down;
      const status = `REPORTED - ${isAvailable ? 'available' : 'loadavg too high'}`;
      return [name, { isAvailable, ipv4Available: isAvailable, ipv6Available: false, status }];
    });
    response.end(JSON.stringify({ caches: Object.fromEntries(caches), deliveryServices: {} }));
  });
  monitor.port = port;
  return monitor;
}

for (const statPolling of [false, true]) {
  it(`a developer's monitor polls only the chosen caches, with stat_polling ${statPolling}`, async (t) => {
    const cdn = await SimulatedCdn.start({
      world: {
        edges: 8,
        cachegroups: 2,
        intervals: { health: 200, stat: 200, peers: 200, trafficOps: 500 },
        profile: { connectionTimeoutMs: 1000 },
      },
    });
    t.after(() => cdn.close());
    const names = cdn.world.caches.map(({ name }) => name);
    const [up, broken, busy, ...others] = names;
    assert.ok(up !== undefined && broken !== undefined && busy !== undefined);
    const running = await runningMonitor(t, names, busy);
    const cachegroup = cdn.world.cachegroups[0]?.cachegroup;
    assert.ok(cachegroup !== undefined);
    await cdn.relay({
      monitors: [
        {
          name: monitorName('tm-01'),
          fqdn: '127.0.0.1',
          ip: '127.0.0.1',
          port: running.port,
          cachegroup,
          status: 'ONLINE',
        },
      ],
    });
    await cdn.farm.update(broken, { httpStatus: 500 });

    const laptop = await MonitorFolder.create(t, cdn);
    laptop.write({
      ops: { cdnName: cdn.world.cdn },
      monitor: {
        short_hostname_override: 'laptop',
        developer_caches: `${up}, ${broken.toUpperCase()}, edge-nowhere`,
        stat_polling: statPolling,
        // Must have no effect: a normal monitor would take over the other caches after this time.
        group_failover_ms: 1,
        http_timeout_ms: 10_000,
        log_location_warning: 'stdout',
      },
    });
    const child = laptop.start(t);
    await laptop.untilOpen(child);
    const downNow = async (): Promise<readonly string[]> => {
      const states = await laptop.states();
      assert.deepEqual(Object.keys(states).sort(), [...names].sort());
      return Object.keys(states).filter((name) => states[name]?.isAvailable === false);
    };
    const areDown = (expected: readonly CacheName[]) => async (): Promise<boolean> =>
      String((await downNow()).toSorted()) === String([...expected].sort());
    // The running monitor reports `broken` up and `busy` down. Only `broken` is polled here.
    await until(
      'local verdicts for the chosen caches, and relayed ones for the rest',
      areDown([broken, busy]),
    );
    assert.match(
      child.stdout,
      /developer_caches names caches that CDN "demo-cdn" does not have: "edge-nowhere"; they are ignored, 2 others are polled/,
    );

    if (statPolling)
      await until('statistics of the chosen caches', async () => {
        const { text } = await laptop.get('/api/bandwidth-kbps');
        return Number(text) > 0;
      });

    // It must not poll other caches, even if the running monitor and all chosen caches die.
    running.isDead = true;
    await cdn.farm.update(up, { behaviour: { kind: 'hang' } });
    await cdn.farm.update(broken, { behaviour: { kind: 'hang' } });
    await until('all chosen caches are down', areDown([up, broken, busy]));
    const polls = (name: CacheName): number => {
      const { healthPolls, fullPolls } = cdn.farm.cache(name);
      return healthPolls + fullPolls;
    };
    const [before, answers] = [polls(up), running.answers];
    await until('more polls and requests', () => polls(up) > before + 3 && running.answers > answers + 3);
    assert.ok(await areDown([up, broken, busy])());
    assert.equal(await laptop.statusOf('/readyz'), 200);
    for (const name of [busy, ...others]) assert.equal(polls(name), 0, `${name} was polled`);
    assert.deepEqual(
      [...running.asked].filter((url) => !url.startsWith('/api/history?')),
      ['/publish/CrStates'],
    );
    assert.equal(cdn.trafficOps.counts.servers, 0, 'it does not look for its record in Traffic Ops');
  });
}
