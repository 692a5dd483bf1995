import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { assertDown, forbidDown, kill, started } from '../scenarios.ts';
import { type CdnOptions, SimulatedCdn } from '../simulated-cdn.ts';

const SITES = {
  a: { members: 2, cachegroups: { a1: 2, a2: 1 } },
  b: { members: 2, cachegroups: { b1: 2, b2: 1 } },
  c: { members: 2, cachegroups: { c1: 2 } },
};
const TWO_SITES = { groups: { a: SITES.a, b: SITES.b } };
const A_CACHES = ['a1-0', 'a1-1', 'a2-0'];

/** Each site has two groups. The nearest site to `a` is `b`. */
function cdnOf(options: Partial<CdnOptions> = {}): SimulatedCdn {
  const cdn = new SimulatedCdn({ groups: SITES, groupsPerSite: 2, groupFailoverMs: 15_000, ...options });
  cdn.roundTripMs = (one, other) => (one === other ? 2 : one === 'c' || other === 'c' ? 300 : 150);
  return cdn;
}

/** Returns the site of each monitor that polls a cache. */
const pollersOf = ({ alive }: SimulatedCdn, cache: string): readonly string[] =>
  alive.filter((monitor) => monitor.polls(cacheName(cache))).map(({ group }) => group);

/** Runs the CDN, and asserts all along that every cache has a poller. */
async function runPolled(cdn: SimulatedCdn, ms: number): Promise<void> {
  for (let passedMs = 0; passedMs < ms; passedMs += 100)
    for (const { name } of (await cdn.run(100)).caches) assert.notDeepEqual(pollersOf(cdn, name), [], name);
}

function isolate(cdn: SimulatedCdn, site: string): void {
  cdn.canConnect = (from, to) => (from.group === site) === (to.group === site);
  cdn.pathOf = (from, to) => ((from.group === site) === (to.site === site) ? 'open' : 'silent');
}

function setCaches(
  cdn: SimulatedCdn,
  prefix: string,
  state: 'healthy' | 'silent' | 'full' | 'withdrawn',
): void {
  for (const cache of cdn.caches) if (cache.name.startsWith(prefix)) cache.state = state;
}

describe('when a site dies', () => {
  it('one group of the nearest site takes over, sees overloads, and gives the caches back without a gap', async () => {
    const cdn = await started(cdnOf());
    kill(cdn, 'a');
    assert.deepEqual(pollersOf(await cdn.run(10_000), 'a1-0'), []);
    setCaches(cdn, 'a1-0', 'full');
    await cdn.run(8000);
    for (const cache of A_CACHES) assert.deepEqual(pollersOf(cdn, cache), ['b']);
    assertDown(await cdn.run(12_000), ['a1-0']);
    setCaches(cdn, 'a1-0', 'healthy');
    forbidDown(await cdn.run(9000));
    await runPolled(cdn.start(), 20_000);
    for (const cache of A_CACHES) assert.deepEqual(pollersOf(cdn, cache), ['a']);
  });

  it('a farther site takes the cachegroups that the nearest cannot reach', async () => {
    const cdn = cdnOf();
    cdn.pathOf = ({ group }, { cachegroup }) => (group === 'b' && cachegroup === 'a1' ? 'silent' : 'open');
    forbidDown(await started(cdn));
    kill(cdn, 'a');
    await cdn.run(18_000);
    assert.deepEqual([pollersOf(cdn, 'a1-0'), pollersOf(cdn, 'a2-0')], [['c'], ['b']]);
  });

  it('its caches keep their states if no other site ever reached them', async () => {
    const cdn = cdnOf();
    cdn.pathOf = ({ group }, { site }) => (group === site ? 'open' : 'silent');
    forbidDown(await started(cdn));
    kill(cdn, 'a');
    assertDown(await cdn.run(120_000), []);
  });

  it('caches that die with it are down within 30 s', async () => {
    for (const options of [{}, TWO_SITES]) {
      const cdn = await started(cdnOf(options));
      kill(cdn, 'a');
      setCaches(cdn, 'a', 'silent');
      assertDown(await cdn.run(30_000), A_CACHES);
    }
  });

  it('the last site polls everything after the second dies too, and hands over when that returns', async () => {
    const cdn = await started(cdnOf());
    forbidDown(cdn);
    kill(cdn, 'a');
    kill(await cdn.run(20_000), 'b');
    assert.deepEqual(pollersOf(await cdn.run(18_000), 'a1-0'), ['c']);
    cdn.start((_, site) => site === 'b');
    await runPolled(cdn, 25_000);
    assert.deepEqual(pollersOf(cdn, 'a1-0'), ['b']);
  });

  it('a restarted monitor does not wait for the failover time again', async () => {
    const cdn = await started(cdnOf());
    kill(cdn, 'a');
    kill(await cdn.run(30_000), 'b');
    await cdn.start((_, site) => site === 'b').run(5000);
    assert.deepEqual(pollersOf(cdn, 'a1-0'), ['b']);
  });
});

describe('in a partition', () => {
  it('the groups of an isolated site do not vouch for each other', async () => {
    const cdn = await started(cdnOf());
    cdn.onVerdict = ({ group, name }, cache, isAvailable) =>
      assert.ok(isAvailable || (group !== 'a' && A_CACHES.includes(cache)), `${name} takes ${cache} down`);
    isolate(cdn, 'a');
    await cdn.run(120_000);
    for (const monitor of cdn.alive)
      assert.equal(monitor.isAvailable(cacheName('a1-0')), monitor.group === 'a');
  });

  it('nothing is taken over while a third site passes the news on', async () => {
    const cdn = await started(cdnOf());
    cdn.canConnect = (from, to) => !['ab', 'ba'].includes(from.group + to.group);
    assert.deepEqual(pollersOf(await cdn.run(60_000), 'a1-0'), ['a']);
    setCaches(cdn, 'a1-0', 'withdrawn');
    assertDown(await cdn.run(9000), ['a1-0']);
  });

  it('one of two sites that cannot connect out knows it, though only one of its monitors gets requests', async () => {
    for (let seed = 1; seed <= 6; seed++) {
      const cdn = await started(
        cdnOf({ groups: { a: { ...SITES.a, members: 4 }, b: { ...SITES.b, members: 1 } }, seed }),
      );
      forbidDown(cdn);
      cdn.canConnect = (from, to) => from.group === 'b' || to.group === 'a';
      cdn.pathOf = ({ group }, { site }) => (group === 'a' && site === 'b' ? 'silent' : 'open');
      const { alive, caches } = await cdn.run(90_000);
      assertDown({ alive: alive.slice(4), caches }, []);
      for (const { refusal } of alive.slice(0, 4)) assert.match(refusal ?? '', /hears no other site/);
    }
  });
});

describe('sites that are listed but not running', () => {
  it('take nothing away, and do not make the first site a minority', async () => {
    const cdn = cdnOf().start((_, site) => site === 'a');
    assert.deepEqual(pollersOf(await cdn.run(5000), 'c1-0'), ['a']);
    assertDown(await cdn.run(15_000), []);
    setCaches(cdn, 'b1', 'silent');
    assertDown(await cdn.run(9000), ['b1-0', 'b1-1']);
  });

  it('look different from a partition to a site that starts in one', async () => {
    const cdn = cdnOf();
    isolate(cdn, 'a');
    await cdn.start((_, site) => site === 'a').run(60_000);
    assert.deepEqual(
      cdn.alive.map(({ answers }) => answers),
      [false, false],
    );
  });
});

it("a verdict reaches every monitor of every site within 2 s of the owner's", async () => {
  for (let seed = 1; seed <= 10; seed++) {
    const cdn = await started(cdnOf({ seed }));
    for (const state of ['withdrawn', 'healthy'] as const) {
      const times: number[] = [];
      cdn.onVerdict = (_, cache, isAvailable) => {
        if (cache === 'a2-0' && isAvailable === (state === 'healthy')) times.push(cdn.clock.nowMs);
      };
      setCaches(cdn, 'a2', state);
      await cdn.run(10_000);
      assert.equal(times.length, 6);
      assert.ok(Math.max(...times) - Math.min(...times) < 2000, `seed ${seed}: ${times}`);
    }
  }
});

it('another site gets no row for a healthy cache, but all polls once one of them fails', async () => {
  const cdn = await started(cdnOf({ groupsPerSite: 1 }));
  const [first, second, reader] = cdn.monitors;
  assert.ok(first !== undefined && second !== undefined && reader !== undefined);
  const pollsOf = (cache: string, changes = {}): number | undefined => {
    const wanted = { isWhole: true, cursor: first.machine.nowMs, relay: [] };
    const request = reader.read(({ reports }) => reports.request(first.group, wanted, 'group-0/a-0'));
    const report = first.read((mode) => mode.report({ ...request, ...changes }));
    return report?.caches.find(([name]) => name === cache)?.[2].length;
  };
  cdn.pathOf = (from, { name }) => (from === second && name === 'a1-0' ? 'silent' : 'open');
  await cdn.run(30_000);
  assert.deepEqual([pollsOf('a1-0'), pollsOf('a1-1')], [2, undefined]);
  assert.equal(pollsOf('a1-1', { layout: 'of another snapshot' }), 1);
});

it("no change is lost when a site's balancer switches to a monitor whose clock is behind", async () => {
  const cdn = await started(cdnOf({ groupsPerSite: 1 }));
  const [behind, ahead] = cdn.monitors.slice(0, 2).sort((a, b) => a.machine.nowMs - b.machine.nowMs);
  const reader = cdn.monitors[2];
  assert.ok(behind && ahead && reader && ahead.machine.nowMs - behind.machine.nowMs > 60_000);
  const wanted = { isWhole: false, cursor: ahead.machine.nowMs, relay: [] };
  setCaches(cdn, 'a1-0', 'withdrawn');
  await cdn.run(9000);
  const request = reader.read(({ reports }) => reports.request(ahead.group, wanted, `group-0/${ahead.name}`));
  assert.ok(behind.read((mode) => mode.report(request))?.caches.some(([name]) => name === 'a1-0'));
});
