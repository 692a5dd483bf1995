/** Steps that scenarios in a simulated CDN share. */

import assert from 'node:assert/strict';
import type { CacheName } from '../../common/ids.ts';
import type { SimulatedCache } from './simulated-cache.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import type { Mode } from './world.ts';

/** Starts all monitors, and runs until they serve. */
export async function started(cdn: SimulatedCdn): Promise<SimulatedCdn> {
  assertDown(await cdn.start().run(20_000), []);
  return cdn;
}

/** Asserts that all running monitors serve, and report exactly these caches down. */
export function assertDown(
  { alive, caches }: Pick<SimulatedCdn, 'alive' | 'caches'>,
  expected: readonly string[],
): void {
  for (const monitor of alive) {
    assert.ok(monitor.answers, `${monitor.name} serves`);
    const down = caches.map(({ name }) => name).filter((name) => !monitor.isAvailable(name));
    assert.deepEqual({ [monitor.name]: down }, { [monitor.name]: expected });
  }
}

/** Fails from now on if a monitor that serves takes any cache down. */
export function forbidDown(cdn: SimulatedCdn): void {
  cdn.onVerdict = ({ name, answers }, cache, isAvailable) =>
    assert.ok(isAvailable || !answers, `${name} takes ${cache} down`);
}

/** Kills all monitors of a group or a site. */
export function kill(cdn: SimulatedCdn, group: string): void {
  for (const monitor of cdn.monitors) if (monitor.group === group) monitor.kill();
}

/** Kills a monitor, and starts one in this mode in its place. */
export function replace(cdn: SimulatedCdn, name: string, mode: Mode): void {
  cdn.monitors.find((one) => one.name === name)?.kill();
  cdn.newModes.set(name, mode);
  cdn.start((one) => one === name);
}

/** Lets each group reach only its own caches. */
export function behindFirewalls(cdn: SimulatedCdn): SimulatedCdn {
  cdn.pathOf = ({ group }, { site }) => (group === site ? 'open' : 'silent');
  return cdn;
}

/** Returns the names that begin with `prefix`. */
export const cachesOf = ({ caches }: SimulatedCdn, prefix: string): CacheName[] =>
  caches.map(({ name }) => name).filter((name) => name.startsWith(prefix));

/** Changes the caches whose names begin with `prefix`. */
export function change({ caches }: SimulatedCdn, prefix: string, values: Partial<SimulatedCache>): void {
  for (const cache of caches) if (cache.name.startsWith(prefix)) Object.assign(cache, values);
}

/** Kills the processes of the caches whose names begin with `prefix`. */
export function crash(cdn: SimulatedCdn, prefix: string): void {
  change(cdn, prefix, { state: 'refusing' });
  for (const cache of cdn.caches) if (cache.name.startsWith(prefix)) cache.connections.closeAll();
}

/** Makes the caches whose names begin with `prefix` close their idle connections. */
export function reload({ caches }: SimulatedCdn, prefix: string): void {
  for (const cache of caches) if (cache.name.startsWith(prefix)) cache.connections.closeIdle();
}

/** Runs the CDN, and fails if a monitor that serves has any other caches down than these. */
export async function keepsDown(cdn: SimulatedCdn, expected: readonly string[], ms: number): Promise<void> {
  for (let leftMs = ms; leftMs > 0; leftMs -= 200) {
    const { alive, caches } = await cdn.run(200);
    assertDown({ alive: alive.filter(({ answers }) => answers), caches }, expected);
  }
}

/** Three groups of one monitor. */
export const GROUPS = {
  a: { members: 1, cachegroups: { a1: 2, a2: 1 } },
  b: { members: 1, cachegroups: { b1: 2 } },
  c: { members: 1, cachegroups: { c1: 2 } },
};

export function cutOwnersPath(cdn: SimulatedCdn): void {
  cdn.pathOf = ({ group }, { cachegroup }) => (group === 'a' && cachegroup === 'a1' ? 'silent' : 'open');
}

/** Lets a monitor work for only a moment in every `gapMs`. */
export function starve(cdn: SimulatedCdn, monitor: SimulatedMonitor, gapMs: number, forMs = Infinity): void {
  if (forMs <= 0) return;
  monitor.machine.stalledUntilMs = cdn.clock.nowMs + gapMs - 5;
  cdn.clock.after(gapMs, () => starve(cdn, monitor, gapMs, forMs - gapMs));
}

/** Keeps a monitor reporting, but lets it start no probes and second opinions. */
export function stopTicks(monitor: SimulatedMonitor): void {
  const verdicts = monitor.read((mode) => mode.decider);
  const run = verdicts.run.bind(verdicts);
  verdicts.run = (input) => input.kind !== 'tick' && run(input);
}
