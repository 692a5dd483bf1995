/** One member of a group has a bad path to a cachegroup, and the member with the good path goes away. */
import { it } from 'node:test';
import { assertDown, forbidDown, replace, started } from '../scenarios.ts';
import { SimulatedCdn } from '../simulated-cdn.ts';

const groups = {
  a: { members: 2, cachegroups: { a1: 3, a2: 2 } },
  b: { members: 1, cachegroups: { b1: 1 } },
};

async function withBadPath(path: 'slow' | 'silent' | 'refused', intervalMs: number, calmMs = 0) {
  const cdn = await started(new SimulatedCdn({ groups, intervalMs, queryTimeMs: 1000, roundTripMs: 80 }));
  await cdn.run(calmMs);
  const isBad = (monitor: string, cachegroup: string): boolean => monitor === 'a-1' && cachegroup === 'a1';
  if (path === 'slow') cdn.congestionMs = ({ name }, { cachegroup }) => (isBad(name, cachegroup) ? 1200 : 0);
  else cdn.pathOf = ({ name }, { cachegroup }) => (isBad(name, cachegroup) ? path : 'open');
  forbidDown(cdn);
  return cdn;
}

for (const [intervalMs, afterMs] of [
  [3000, 6000],
  [3000, 20_000],
  [8000, 6000],
  [8000, 12_000],
] as const)
  it(`a restarted member polls at once what is slow for the other, after ${afterMs} ms of polls every ${intervalMs} ms`, async () => {
    const cdn = await (await withBadPath('slow', intervalMs)).run(afterMs);
    replace(cdn, 'a-0', 'distributed');
    assertDown(await cdn.run(20_000), []);
  });

for (const [path, calmMs] of [
  ['slow', 2500],
  ['silent', 4500],
  ['refused', 1000],
] as const)
  it(`a deputy hears of a ${path} path in time, although the member that notifies it has died`, async () => {
    const cdn = await (await withBadPath(path, 3000, calmMs)).run(2000);
    cdn.monitors[0]?.kill();
    assertDown(await cdn.run(15_000), []);
  });
