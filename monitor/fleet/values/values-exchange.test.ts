import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { NO_VALUES } from './cache-values.ts';
import { ValueMonitors } from './testing/value-monitors.ts';

const [edge, other] = [cacheName('edge-1'), cacheName('edge-2')];
const capacities = { capacityKbps: 20_000_000, fastestKbps: 10_000_000 };
const busy = { loadAverage: 3.25, kbps: 9_500_000, connections: 900, healthMs: 12, ...capacities };

function start(...names: readonly string[]) {
  const monitors = new ValueMonitors(names, () => [edge, other]);
  monitors.measure('emea-0', edge, busy);
  const cut = (...links: readonly string[]): void => {
    for (const link of links) monitors.links.set(link, null);
  };
  return { monitors, cut, seenBy: (name: string) => monitors.exchangeOf(name).of(edge) };
}

it('members and other groups get rounded values, through any member of the group', () => {
  const { monitors, cut, seenBy } = start('emea-0', 'emea-1', 'amer-0');
  monitors.measure('emea-0', edge, { ...busy, loadAverage: 3.2512, kbps: 9_498_765.4 });
  cut('amer-0>emea-0');
  monitors.run(4);
  assert.deepEqual([seenBy('emea-1'), seenBy('amer-0')], [busy, busy]);
  assert.equal(monitors.exchangeOf('amer-0').pollerOf(edge)?.monitor, 'emea-0');
  assert.deepEqual(monitors.exchangeOf('amer-0').of(other), NO_VALUES);
});

it('a third group passes values on, and they expire even if two groups keep asking each other', () => {
  const { monitors, cut, seenBy } = start('emea-0', 'apac-0', 'amer-0');
  const hops = () => monitors.exchangeOf('amer-0').pathsTo(edge, []);
  cut('amer-0>emea-0');
  monitors.run(4);
  assert.deepEqual(seenBy('amer-0'), busy);
  const relayed = hops();
  monitors.links.clear();
  monitors.run(3);
  assert.notDeepEqual(hops(), relayed);
  cut('amer-0>emea-0', 'apac-0>emea-0');
  monitors.run(55);
  for (const name of ['amer-0', 'apac-0']) assert.deepEqual(seenBy(name), { ...NO_VALUES, ...capacities });
});

it('values expire sooner while a client reads them', () => {
  const { monitors, cut, seenBy } = start('emea-0', 'amer-0');
  const watch = (seconds: number): void => {
    monitors.exchangeOf('amer-0').watch();
    monitors.run(seconds);
  };
  watch(20);
  assert.deepEqual(seenBy('amer-0'), busy);
  cut('amer-0>emea-0');
  watch(15);
  assert.deepEqual(seenBy('amer-0'), { ...NO_VALUES, ...capacities });
});

it('the time that a response takes counts as age', () => {
  const { monitors, seenBy } = start('emea-0', 'amer-0');
  monitors.links.set('amer-0>emea-0', (json) => {
    monitors.nowMs += 60_000;
    return json;
  });
  monitors.run(1);
  assert.deepEqual(seenBy('amer-0'), { ...NO_VALUES, ...capacities });
});

it("failed polls leave only the capacity, unless another member's polls succeed", () => {
  const { monitors, cut, seenBy } = start('emea-0', 'emea-1', 'amer-0');
  cut('amer-0>emea-1');
  monitors.measure('emea-0', edge, {});
  monitors.measure('emea-1', edge, busy);
  monitors.run(4);
  assert.deepEqual(seenBy('amer-0'), busy);
  monitors.measure('emea-1', edge, {});
  monitors.run(3);
  assert.deepEqual(seenBy('amer-0'), { ...NO_VALUES, ...capacities });
});

it("another group's second opinions replace failed polls on every monitor, while the cache answers", () => {
  const names = ['emea-0', 'emea-1', 'amer-0', 'amer-1', 'apac-0'];
  const { monitors, cut } = start(...names);
  const substitutes = () => names.map((name) => monitors.exchangeOf(name).substituteOf(edge));
  cut('emea-0>amer-0', 'emea-0>amer-1');
  monitors.measure('emea-0', edge, {});
  monitors.opinions.set(`amer-0 ${edge}`, busy);
  monitors.run(7);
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

it('values follow a cache to another group without a gap', () => {
  const { monitors, seenBy } = start('emea-0', 'apac-0', 'amer-0');
  monitors.run(1);
  monitors.measure('emea-0', edge, null);
  monitors.run(3);
  assert.deepEqual(seenBy('amer-0'), busy);
  monitors.measure('apac-0', edge, { ...busy, kbps: 7 });
  monitors.run(3);
  assert.deepEqual([seenBy('amer-0').kbps, seenBy('emea-0').kbps], [7, 7]);
});

for (const [from, to] of [
  ['[9500000]', '["x"]'],
  ['[9500000]', '[-1]'],
  ['[9500000]', '[]'],
  ['"runs":[0,1]', '"runs":[7,1]'],
  ['"layout":"', '"layout":"other'],
] as const)
  it(`values with ${to} in place of ${from} are ignored`, () => {
    const { monitors, seenBy } = start('emea-0', 'amer-0');
    monitors.links.set('amer-0>emea-0', (json) => json.replace(from, to));
    monitors.run(4);
    assert.deepEqual(seenBy('amer-0'), NO_VALUES);
  });

it('only a monitor with another list of caches gets their names', () => {
  const names = ['emea-0', 'amer-0', 'apac-0'];
  const monitors = new ValueMonitors(names, (name) => (name === 'apac-0' ? [other, edge] : [edge, other]));
  const named = new Set<string>();
  monitors.measure('emea-0', edge, busy);
  for (const reader of names)
    monitors.links.set(`${reader}>emea-0`, (json) => {
      if (json.includes(edge)) named.add(reader);
      return json;
    });
  monitors.run(1);
  assert.deepEqual([...named], ['apac-0']);
  for (const reader of ['amer-0', 'apac-0']) assert.deepEqual(monitors.exchangeOf(reader).of(edge), busy);
});

it('values are requested five times as often while a client reads them, and never have a gap', () => {
  const { monitors, seenBy } = start('emea-0', 'amer-0');
  let requests = 0;
  monitors.links.set('amer-0>emea-0', (json) => {
    requests++;
    return json;
  });
  const requestsPerMinute = (isWatched: boolean): number => {
    requests = 0;
    for (let second = 0; second < 60; second++) {
      if (isWatched) monitors.exchangeOf('amer-0').watch();
      monitors.run(1);
      assert.deepEqual(seenBy('amer-0'), busy);
    }
    return requests;
  };
  const counts: number[] = [];
  for (const isWatched of [false, false, true, false, false]) counts.push(requestsPerMinute(isWatched));
  assert.deepEqual([counts[1], counts[2], counts[4]], [12, 60, 12]);
});
