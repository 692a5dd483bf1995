/** Steps that scenarios in a simulated CDN share. */
import assert from 'node:assert/strict';
import type { SimulatedCdn } from './simulated-cdn.ts';

/** Starts all monitors, and runs until they serve. */
export async function started(cdn: SimulatedCdn): Promise<SimulatedCdn> {
  assertDown(await cdn.start().run(20_000), []);
  return cdn;
}

/** Asserts that all running monitors serve, and report exactly these caches down. */
export function assertDown({ alive, caches }: SimulatedCdn, expected: readonly string[]): void {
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

/** Lets each group reach only its own caches. */
export function behindFirewalls(cdn: SimulatedCdn): SimulatedCdn {
  cdn.pathOf = ({ group }, { site }) => (group === site ? 'open' : 'silent');
  return cdn;
}
