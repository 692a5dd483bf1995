/** Counts every call and every turn of a loop in the monitors' code, with V8's block coverage. */

import assert from 'node:assert/strict';
import { Session } from 'node:inspector/promises';
import { after, it } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import type { CdnOptions } from '../simulated-cdn.ts';

// V8 leaves optimized functions out of the counts.
setFlagsFromString('--no-turbofan --no-maglev');
// Only code that is compiled after this has counters.
const inspector = new Session();
inspector.connect();
after(() => inspector.disconnect());
await inspector.post('Profiler.enable');
await inspector.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
const { askAll } = await import('../router.ts');
const { assertDown } = await import('../scenarios.ts');
const { SimulatedCdn } = await import('../simulated-cdn.ts');

const POLLS_PER_SECOND = 50;
const SCRAPE_MS = 15_000;
const MONITORS = 3;

/** Per function, target and monitor. The history, the metrics and the values go through the targets once per round. */
const MAX_STEPS = 8;

/** Returns the steps of each function since the last call. A function counts as often as its busiest block. */
async function takeSteps(): Promise<ReadonlyMap<string, number>> {
  const { result } = await inspector.post('Profiler.takePreciseCoverage');
  const { functions = [] } = result.find(({ url }) => url === 'simulated-monitor.js') ?? {};
  return new Map(
    functions.map(({ functionName, ranges }) => [
      `${functionName || 'a function'} at ${ranges[0]?.startOffset}`,
      Math.max(...ranges.map(({ count }) => count)),
    ]),
  );
}

type Fleet = (cachegroupSize: number) => CdnOptions;

/** Prometheus asks too. Routers do not, because their document has a line for each cache. */
async function stepsOfCalmMinute(fleet: Fleet, targets: number): Promise<ReadonlyMap<string, number>> {
  const intervalMs = (1000 * targets) / POLLS_PER_SECOND;
  const cdn = new SimulatedCdn({ ...fleet(targets / 2), intervalMs, sharesHistory: true, roundTripMs: 2 });
  cdn.onVerdict = null;
  assertDown(await cdn.start().run(4 * intervalMs + 30_000), []);
  const scrape = async (): Promise<void> => {
    for (const answer of await askAll(cdn, cdn.monitors, '/metrics', SCRAPE_MS))
      assert.equal(answer?.status, 200);
  };
  for (let ms = 0; ms < 30_000; ms += SCRAPE_MS) await scrape();
  await takeSteps();
  for (let ms = 0; ms < 60_000; ms += SCRAPE_MS) await scrape();
  return takeSteps();
}

const sum = (steps: ReadonlyMap<string, number>): number => [...steps.values()].reduce((a, b) => a + b, 0);

for (const [name, fleet] of Object.entries<Fleet>({
  'three members that share the targets': (size) => ({
    groups: { a: { members: 3, cachegroups: { a1: size, a2: size } } },
    redundancy: 1,
  }),
  'two groups whose members poll all their targets': (size) => ({
    groups: { a: { members: 2, cachegroups: { a1: size } }, b: { members: 1, cachegroups: { b1: size } } },
  }),
}))
  it(`a calm minute takes about as much work with 3,000 targets as with 300, for ${name}`, async () => {
    const few = await stepsOfCalmMinute(fleet, 300);
    const many = await stepsOfCalmMinute(fleet, 3000);
    const scans = [...many].filter(
      ([one, steps]) => steps - (few.get(one) ?? 0) > MAX_STEPS * MONITORS * 3000,
    );
    assert.deepEqual(scans, [], 'these functions visit targets that have not changed');
    assert.ok(sum(few) > 0 && sum(many) < 1.15 * sum(few), `${sum(few)} and ${sum(many)} steps`);
  });
