/** Draws faults that close the connections to caches. */
import { integerBetween, type Random } from '../../sim/seeded-random.ts';
import { pick } from './random-cdn.ts';
import { change, crash, reload } from './scenarios.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { Step } from './timeline.ts';

/** @param outage the steps that block an uplink, and that open it again */
export function crashes(
  cdn: SimulatedCdn,
  random: Random,
  outage: Readonly<Record<'start' | 'end', Step>>,
): readonly (() => readonly Step[])[] {
  const { name, cachegroup } = pick(random, cdn.caches);
  const prefix = pick(random, [name, name, cachegroup, '']);
  const subject = prefix || 'every cache';
  const crashing = (thenMs?: number): Step => [`${subject} crashes`, () => crash(cdn, prefix), thenMs];
  const restart = (thenMs?: number): Step[] => [
    crashing(2500 * random()),
    [`${subject} is back`, () => change(cdn, prefix, { state: 'healthy' }), thenMs],
  ];
  const firewallRestart = (thenMs?: number): Step[] => [
    [outage.start[0], outage.start[1], 0],
    ['all idle connections close', () => reload(cdn, ''), thenMs],
  ];
  const keepAliveMs = pick(random, [0, 1000, 2900, 5000]);
  const closeSoon = (): void => {
    for (const one of cdn.caches) if (one.name.startsWith(prefix)) one.connections.keepAliveMs = keepAliveMs;
  };
  return [
    () => [crashing()],
    () => [crashing()],
    () => restart(),
    () => Array.from({ length: integerBetween(random, 2, 8) }, () => restart(8000 * random())).flat(),
    () => [[`${subject} reloads`, () => reload(cdn, prefix)]],
    () => [[`${subject} closes connections after ${keepAliveMs} ms`, closeSoon]],
    () => firewallRestart(),
    () => [...firewallRestart(3000 * random() ** 2), outage.end],
  ];
}
