import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { NO_VALUES } from './cache-values.ts';
import { ValueMonitors } from './testing/value-monitors.ts';

const [edge, other] = [cacheName('edge-1'), cacheName('edge-2')];
const capacities = { capacityKbps: 20_000_000, fastestKbps: 10_000_000 };
const busy = { loadAverage: 3.25, kbps: 9_500_000, connections: 900, healthMs: 12, ...capacities };

async function start(t: TestContext, ...names: readonly string[]) {
  const monitors = await ValueMonitors.start(names, [edge, other]);
  t.after(() => monitors.stop());
  monitors.measure('emea-0', edge, busy);
  const cut = (...links: readonly string[]): void => {
    for (const link of links) monitors.links.set(link, (request) => request.socket.destroy());
  };
  return { monitors, cut, seenBy: (name: string) => monitors.exchangeOf(name).of(edge) };
}

it('members and other groups get rounded values, through any member of the group', async (t) => {
  const { monitors, cut, seenBy } = await start(t, 'emea-0', 'emea-1', 'amer-0');
  monitors.measure('emea-0', edge, { ...busy, loadAverage: 3.2512, kbps: 9_498_765.4 });
  cut('amer-0>emea-0');
  await monitors.run(4);
  assert.deepEqual([seenBy('emea-1'), seenBy('amer-0')], [busy, busy]);
  assert.equal(monitors.exchangeOf('amer-0').pollerOf(edge)?.monitor, 'emea-0');
  assert.deepEqual([monitors.exchangeOf('amer-0').of(other), monitors.warnings], [NO_VALUES, []]);
});

it('names are sent only when they change', async (t) => {
  const { monitors } = await start(t, 'emea-0');
  const ask = (hash: string) => JSON.parse(`${monitors.exchangeOf('emea-0').write({ kind: 'own' }, hash)}`);
  const { hash, caches } = ask('');
  assert.deepEqual([caches, ask(hash).caches], [[edge], null]);
  monitors.measure('emea-0', other, busy);
  assert.deepEqual(ask(hash).caches, [edge, other]);
});

it('a third group passes values on, and they expire even if two groups keep asking each other', async (t) => {
  const { monitors, cut, seenBy } = await start(t, 'emea-0', 'apac-0', 'amer-0');
  const hops = () => monitors.exchangeOf('amer-0').pathsTo(edge, []);
  cut('amer-0>emea-0');
  await monitors.run(4);
  assert.deepEqual(seenBy('amer-0'), busy);
  const relayed = hops();
  monitors.links.clear();
  await monitors.run(3);
  assert.notDeepEqual(hops(), relayed);
  cut('amer-0>emea-0', 'apac-0>emea-0');
  await monitors.run(55);
  for (const name of ['amer-0', 'apac-0']) assert.deepEqual(seenBy(name), { ...NO_VALUES, ...capacities });
  assert.deepEqual(monitors.warnings, []);
});

it('values expire sooner while a client reads them', async (t) => {
  const { monitors, cut, seenBy } = await start(t, 'emea-0', 'amer-0');
  const watch = async (seconds: number): Promise<void> => {
    monitors.exchangeOf('amer-0').watch();
    await monitors.run(seconds);
  };
  await watch(20);
  assert.deepEqual(seenBy('amer-0'), busy);
  cut('amer-0>emea-0');
  await watch(15);
  assert.deepEqual(seenBy('amer-0'), { ...NO_VALUES, ...capacities });
});

it('the time that a response takes counts as age', async (t) => {
  const { monitors, seenBy } = await start(t, 'emea-0', 'amer-0');
  monitors.links.set('amer-0>emea-0', (_request, _response, pass) => {
    monitors.nowMs += 60_000;
    pass();
  });
  await monitors.run(1);
  assert.deepEqual(seenBy('amer-0'), { ...NO_VALUES, ...capacities });
});

it("failed polls leave only the capacity, unless another member's polls succeed", async (t) => {
  const { monitors, cut, seenBy } = await start(t, 'emea-0', 'emea-1', 'amer-0');
  cut('amer-0>emea-1');
  monitors.measure('emea-0', edge, {});
  monitors.measure('emea-1', edge, busy);
  await monitors.run(4);
  assert.deepEqual(seenBy('amer-0'), busy);
  monitors.measure('emea-1', edge, {});
  await monitors.run(3);
  assert.deepEqual(seenBy('amer-0'), { ...NO_VALUES, ...capacities });
});

it("another group's second opinions replace failed polls on every monitor, while the cache answers", async (t) => {
  const names = ['emea-0', 'emea-1', 'amer-0', 'amer-1', 'apac-0'];
  const { monitors, cut } = await start(t, ...names);
  const substitutes = () => names.map((name) => monitors.exchangeOf(name).substituteOf(edge));
  cut('emea-0>amer-0', 'emea-0>amer-1');
  monitors.measure('emea-0', edge, {});
  monitors.opinions.set(`amer-0 ${edge}`, busy);
  await monitors.run(7);
  assert.deepEqual(
    substitutes(),
    names.map(() => ({ values: busy, monitor: 'amer-0' })),
  );
  assert.equal(monitors.exchangeOf('apac-0').pollerOf(edge)?.monitor, 'emea-0');
  monitors.dead.add(edge);
  assert.deepEqual(
    substitutes(),
    names.map(() => null),
  );
});

it('values follow a cache to another group without a gap', async (t) => {
  const { monitors, seenBy } = await start(t, 'emea-0', 'apac-0', 'amer-0');
  await monitors.run(1);
  monitors.measure('emea-0', edge, null);
  await monitors.run(3);
  assert.deepEqual(seenBy('amer-0'), busy);
  monitors.measure('apac-0', edge, { ...busy, kbps: 7 });
  await monitors.run(3);
  assert.deepEqual([seenBy('amer-0').kbps, seenBy('emea-0').kbps], [7, 7]);
});

for (const [status, body] of [
  [404, '404 page not found'],
  [200, '<html>'],
] as const)
  it(`a monitor that responds "${body}" is rarely asked, and causes no warning`, async (t) => {
    const { monitors, seenBy } = await start(t, 'emea-0', 'amer-0');
    let requests = 0;
    monitors.links.set('amer-0>emea-0', (_request, response) => {
      requests++;
      response.writeHead(status).end(body);
    });
    await monitors.run(10);
    assert.deepEqual([requests, seenBy('amer-0'), monitors.warnings], [1, NO_VALUES, []]);
    monitors.links.clear();
    monitors.nowMs += 30_000;
    await monitors.run(1);
    assert.deepEqual(seenBy('amer-0'), busy);
  });

for (const [from, to, problem] of [
  ['"cdn":"cdn"', '"cdn":"other"', /it monitors CDN "other"/],
  ['[9500000]', '["x"]', /kbps is not a number/],
  ['[9500000]', '[-1]', /kbps is not at least 0/],
  ['[9500000]', '[]', /one value per cache/],
  ['"origin":[0]', '"origin":[7]', /no origin/],
  ['["edge-1"]', 'null', /lacks the names/],
] as const)
  it(`a response with ${to} in place of ${from} is refused, with one warning`, async (t) => {
    const { monitors, seenBy } = await start(t, 'emea-0', 'amer-0');
    const body = monitors.exchangeOf('emea-0').write({ kind: 'own' }, '')?.replace(from, to);
    monitors.links.set('amer-0>emea-0', (_request, response) => response.end(body));
    await monitors.run(4);
    assert.deepEqual([seenBy('amer-0'), monitors.warnings.length], [NO_VALUES, 1]);
    assert.match(monitors.warnings.join(), problem);
  });

it('values are requested five times as often while a client reads them, and never have a gap', async (t) => {
  const { monitors, seenBy } = await start(t, 'emea-0', 'amer-0');
  let requests = 0;
  monitors.links.set('amer-0>emea-0', (_request, _response, pass) => {
    requests++;
    pass();
  });
  const requestsPerMinute = async (isWatched: boolean): Promise<number> => {
    requests = 0;
    for (let second = 0; second < 60; second++) {
      if (isWatched) monitors.exchangeOf('amer-0').watch();
      await monitors.run(1);
      assert.deepEqual(seenBy('amer-0'), busy);
    }
    return requests;
  };
  const counts: number[] = [];
  for (const isWatched of [false, false, true, false, false]) counts.push(await requestsPerMinute(isWatched));
  assert.deepEqual([counts[1], counts[2], counts[4]], [4, 20, 4]);
});
