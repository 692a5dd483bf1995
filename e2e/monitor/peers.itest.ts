import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type CacheName, monitorName } from '../../common/ids.ts';
import { sleep, until } from '../../common/testing/waiting.ts';
import { PeerConnection } from '../../monitor/fleet/peering/peer-connection.ts';
import type { FetchOutcome } from '../../monitor/poll/fetch-outcome.ts';
import { type MonitorChild, MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import type { WorldMonitor } from '../../sim/world-parts.ts';
import { SiteNetwork } from '../distributed/testing/site-network.ts';

interface Monitor {
  readonly name: string;
  readonly folder: MonitorFolder;
  child: MonitorChild;
}

/** Three monitors of one CDN. The test can cut the paths of the first one to the caches. */
async function threeMonitors(t: TestContext, settings: Record<string, unknown>, peersMs = 300) {
  const cdn = await SimulatedCdn.start({
    world: {
      edges: 6,
      cachegroups: 2,
      intervals: { health: 300, peers: peersMs, trafficOps: 500 },
      // Long enough for simulated caches on a busy host. A refused connection counts after half of it.
      profile: { connectionTimeoutMs: 6000 },
    },
  });
  t.after(() => cdn.close());
  const names = ['tm-01', 'tm-02', 'tm-03'];
  const folders = await Promise.all(names.map(() => MonitorFolder.create(t, cdn)));
  const monitors = folders.map(({ port }, at): WorldMonitor => {
    const cachegroup = cdn.world.cachegroups[0]?.cachegroup;
    assert.ok(cachegroup !== undefined);
    const name = monitorName(names[at] ?? '');
    return { name, fqdn: '127.0.0.1', ip: '127.0.0.1', port, cachegroup, status: 'ONLINE' };
  });
  await cdn.relay({ monitors });
  const network = await SiteNetwork.start(t, cdn);
  const started = folders.map((folder, at): Monitor => {
    const name = names[at] ?? '';
    folder.write({ monitor: { short_hostname_override: name, http_timeout_ms: 10_000, ...settings } });
    if (at === 0) folder.write({ ops: { url: network.trafficOps.url } });
    return { name, folder, child: folder.start(t) };
  });
  await Promise.all(started.map(({ folder, child }) => folder.untilOpen(child)));
  const [first, second, third] = started;
  assert.ok(first !== undefined && second !== undefined && third !== undefined);
  for (const { folder } of started) await until('all peers answer', () => hasPeers(folder, 2));
  const cutPathTo = (cache: CacheName): void =>
    network.set(cdn.world.caches.find(({ name }) => name === cache)?.cachegroup ?? assert.fail(), 'reset');
  return { cdn, cutPathTo, first, second, third };
}

/** Returns true if this many peers report caches. */
async function hasPeers(folder: MonitorFolder, count: number): Promise<boolean> {
  const { peers } = JSON.parse((await folder.get('/publish/PeerStates')).text) as {
    peers: Record<string, object>;
  };
  return Object.values(peers).filter((caches) => Object.keys(caches).length > 0).length === count;
}

/**
 * Reads CrStates like routers, until it is stopped. Returns how many were read, and which caches were down in
 * them.
 */
function routersOf(monitors: readonly Monitor[]) {
  let isGoing = true;
  let samples = 0;
  const down = new Set<string>();
  const loops = monitors.map(async ({ name, folder }) => {
    while (isGoing) {
      const answer = await folder.get('/publish/CrStates').catch(() => null);
      if (answer?.status === 200) {
        samples++;
        const { caches } = JSON.parse(answer.text) as { caches: Record<string, { isAvailable: boolean }> };
        for (const [cache, { isAvailable }] of Object.entries(caches))
          if (!isAvailable) down.add(`${cache} by ${name}`);
      }
      await sleep(20);
    }
  });
  return {
    get samples() {
      return samples;
    },
    async stop() {
      isGoing = false;
      await Promise.all(loops);
      return { samples, down: [...down] };
    },
  };
}

async function isUp({ folder }: Monitor, cache: CacheName, view = ''): Promise<boolean | null> {
  const { status, text } = await folder.get(`/publish/CrStates${view}`);
  return status === 200 ? JSON.parse(text).caches[cache].isAvailable : null;
}

async function descriptions({ folder }: Monitor, name: string): Promise<string[]> {
  const { events } = JSON.parse((await folder.get('/publish/EventLog')).text) as {
    events: { name: string; description: string }[];
  };
  return events.filter((event) => event.name === name).map(({ description }) => description);
}

test('a cache that one of three monitors cannot reach stays up; one that no monitor reaches goes down', async (t) => {
  const { cdn, cutPathTo, first, second, third } = await threeMonitors(t, {});
  const [cut, failing] = cdn.world.caches.map(({ name }) => name);
  assert.ok(cut !== undefined && failing !== undefined);
  const routers = routersOf([first, second, third]);
  cutPathTo(cut);
  await until('the first sees it down', async () => (await isUp(first, cut, '?raw')) === false);
  const enough = routers.samples + 100;
  await until('routers have sent more requests', () => routers.samples > enough);
  assert.equal(await isUp(first, cut), true);
  assert.match(
    String(await descriptions(first, cut)),
    /Health protocol override condition detected; healthy on \(at least\) tm-0[23]/,
  );

  // If a peer dies, the cache stays up: the other peer still reaches it.
  second.child.signal('SIGKILL');
  await second.child.ended;
  const goneOf = async (monitor: Monitor): Promise<boolean> =>
    (await descriptions(monitor, 'tm-02')).some((text) => text.includes('connection refused'));
  await until('both miss it', async () => (await goneOf(first)) && (await goneOf(third)));
  assert.equal(await isUp(first, cut), true);
  const { samples, down } = await routers.stop();
  assert.ok(samples > 100);
  t.diagnostic(`${samples} answers read`);
  assert.deepEqual(down, [], 'no monitor may report a healthy cache down');

  await cdn.farm.update(failing, { httpStatus: 500 });
  for (const monitor of [first, third])
    await until('it is down', async () => (await isUp(monitor, failing)) === false);
  await cdn.farm.update(failing, { httpStatus: 200 });
  for (const monitor of [first, third])
    await until('it is up again', async () => (await isUp(monitor, failing)) === true);
});

test('a monitor that has lost all its peers gives routers no verdicts, instead of only its own', async (t) => {
  const { cdn, cutPathTo, first, second, third } = await threeMonitors(t, {
    peer_optimistic_quorum_min: 1,
  });
  const [cut] = cdn.world.caches.map(({ name }) => name);
  assert.ok(cut !== undefined);
  const routers = routersOf([first]);
  cutPathTo(cut);
  await until('the first sees it down', async () => (await isUp(first, cut, '?raw')) === false);
  for (const { child } of [second, third]) {
    child.signal('SIGKILL');
    await child.ended;
  }
  const status = (): Promise<number> => first.folder.statusOf('/publish/CrStates');
  await until('the quorum is lost', async () => (await status()) === 503);
  const { status: readiness, text: why } = await first.folder.get('/readyz');
  assert.equal(readiness, 503, 'a Service sends routers to others');
  assert.match(why, /^not ready: number of peers available \(0\/2\)/);
  assert.equal(await isUp(first, cut, '?raw'), false, 'peers still get its local states');
  const logged =
    /number of peers available \(0\/2\) is less than the minimum number of 1 required for optimistic peer quorum/;
  await until('the log says why', () => logged.test(first.child.stderr));
  const restartMs = Date.now();
  third.child = third.folder.start(t);
  await third.folder.untilOpen(third.child);
  await until('the quorum is back', async () => (await status()) === 200);
  assert.equal(await first.folder.statusOf('/readyz'), 200);
  const { changes } = JSON.parse(
    (await first.folder.get(`/api/changes?q=started&from=${restartMs - 1000}`)).text,
  );
  const { startedMs } = JSON.parse((await third.folder.get('/api/overview')).text);
  assert.deepEqual(
    [changes[0]?.name, changes[0]?.timeMs],
    [third.name, startedMs],
    'the timeline has the restart',
  );
  const { samples, down } = await routers.stop();
  assert.ok(samples > 0);
  t.diagnostic(`${samples} answers read`);
  assert.deepEqual(down, [], 'every response must be correct');
});

test('peers get a new verdict immediately, even with long peer intervals', async (t) => {
  const { cdn, first, second, third } = await threeMonitors(t, {}, 600_000);
  const [failing] = cdn.world.caches.map(({ name }) => name);
  assert.ok(failing !== undefined);
  for (const httpStatus of [500, 200]) {
    await cdn.farm.update(failing, { httpStatus });
    for (const monitor of [first, second, third])
      await until('all know', async () => (await isUp(monitor, failing)) === (httpStatus === 200));
  }
});

test('the timeline calls a peer lost after a crash, but not after a clean stop', async (t) => {
  const { first, second, third } = await threeMonitors(t, { drain_ms: 8000 });
  const kinds = async ({ name }: Monitor): Promise<string[]> => {
    const { changes } = JSON.parse((await first.folder.get(`/api/changes?q=${name}`)).text) as {
      changes: { name: string; kind: string }[];
    };
    return changes.filter((change) => change.name === name).map(({ kind }) => kind);
  };
  second.child.signal('SIGTERM');
  await second.child.ended;
  await until('the first misses the second', () => hasPeers(first.folder, 1));
  third.child.signal('SIGKILL');
  await until('the third is lost', async () => (await kinds(third))[0] === 'down');
  assert.equal((await kinds(second))[0], 'stopped');
});

test('a peer gets the cause of a failure as fields, and other clients get the entry of the Go monitor', async (t) => {
  const { cdn, first } = await threeMonitors(t, {});
  const { name } = cdn.world.caches[0] ?? assert.fail();
  await cdn.farm.update(name, { behaviour: { kind: 'reset' } });
  await until('it is down', async () => (await isUp(first, name, '?raw')) === false);
  const options = { intervalMs: 1000, timeoutMs: 60_000, keepAlive: false, accept: '*/*', maxBodyBytes: 1e6 };
  for (const path of ['/publish/CrStates?raw', '/publish/CrStates?local']) {
    const peer = new PeerConnection(`http://127.0.0.1:${first.folder.port}${path}`, 'tm', options, 2);
    t.after(() => peer.close());
    await until(`the peer has the cause from ${path}`, async () => {
      const outcome = await new Promise<FetchOutcome>((resolve) => peer.fetch(resolve));
      assert.ok(outcome.kind === 'answer');
      return /^connection (reset|closed)/.test(
        JSON.parse(String(outcome.body)).caches[name].findings?.cause.summary,
      );
    });
    assert.doesNotMatch((await first.folder.get(path)).text, /findings/);
  }
});
