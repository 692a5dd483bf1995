import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isFullRun } from '../../../common/testing/full-run.ts';
import { NetworkSimulation, type SimulationOptions } from './testing/network-simulation.ts';

const SIZES = [1, 2, 4, 8, 15, 30, 45, 200, ...(isFullRun ? [2000, 6000] : [])];

/** Usual intervals, each with its usual timeout. */
const TIMINGS = [
  { intervalMs: 1000, timeoutMs: 1500 },
  { intervalMs: 6000, timeoutMs: 2000 },
];

/** Outage lengths, from ones that TCP recovers from to long ones. The test adds a permanent one. */
const OUTAGES_MS = [300, 600, 800, 1000, 1300, 1700, 2500, 4000, 10_000, 30_000];

/** With few caches there are few polls, so it takes more trials to meet every case. */
const seedsFor = (caches: number): readonly string[] => 'abcdefgh'.slice(0, caches < 100 ? 8 : 1).split('');

/** The ways in which polls of a dead or unreachable cache fail. */
const FAILURES = ['silence', 'refusal'] as const;

for (const timing of TIMINGS) {
  const { intervalMs, timeoutMs } = timing;
  describe(`polls every ${intervalMs} ms with a timeout of ${timeoutMs} ms`, () => {
    for (const caches of SIZES) {
      const simulations = (changes: Partial<SimulationOptions>): readonly NetworkSimulation[] =>
        seedsFor(caches).map((seed) => new NetworkSimulation({ caches, ...timing, seed, ...changes }));

      const outages = [
        ['briefly, for a while or permanently', OUTAGES_MS, 0],
        ['even if some are busy', OUTAGES_MS.filter((ms) => ms >= 1000), timeoutMs / 3],
      ] as const;
      for (const failure of FAILURES) {
        for (const [what, lengthsMs, busyMs] of outages) {
          it(`${caches} caches: none is reported as down if this monitor is cut off (${failure}), ${what}`, () => {
            const outagesMs: [number, number][] = [];
            let fromMs = 3 * intervalMs;
            for (const ms of [...lengthsMs, Number.POSITIVE_INFINITY]) {
              outagesMs.push([fromMs, fromMs + ms]);
              // Each outage starts at a different offset in the poll interval.
              if (Number.isFinite(ms)) fromMs += ms + Math.round(2.3 * intervalMs);
            }
            for (const simulation of simulations({ outagesMs, busyMs, failure })) {
              simulation.run(fromMs + 4 * intervalMs, () =>
                assert.equal(simulation.downMs.size, 0, `at ${simulation.nowMs} ms`),
              );
              assert.ok(simulation.unanswered > 0);
              assert.match(simulation.detector.isolationReason(simulation.nowMs) ?? '', /cut off/);
            }
          });
        }

        const [lasts, lastsMs] =
          failure === 'silence' ? ['a timeout', timeoutMs] : ['half a timeout', timeoutMs / 2];
        const deaths = [
          ['one that dies is', (cache: number) => cache === 0, 1],
          ['all that die together are', () => true, caches],
        ] as const;
        for (const [what, which, count] of deaths) {
          it(`${caches} caches: ${what} reported as down after ${lasts} (${failure})`, () => {
            const atMs = 3 * intervalMs;
            for (const simulation of simulations({ dies: { atMs, which }, failure })) {
              simulation.run(atMs + intervalMs + lastsMs + 20);
              assert.equal(simulation.downMs.size, count);
              assert.equal(simulation.detector.isolationReason(simulation.nowMs), null);
            }
          });
        }
      }

      it(`${caches} caches: one that is dead when this monitor starts is down after its second poll`, () => {
        for (const simulation of simulations({
          dies: { atMs: 0, which: (cache) => cache === 0 },
          failure: 'refusal',
        })) {
          simulation.run(2 * intervalMs + timeoutMs);
          assert.equal(simulation.downMs.size, 1);
        }
      });

      it(`${caches} caches: none is reported as down because a firewall forgets all connections`, () => {
        const forgetsMs = 3 * intervalMs;
        for (const simulation of simulations({ forgetsMs })) {
          simulation.run(forgetsMs + 3 * intervalMs, () => assert.equal(simulation.downMs.size, 0));
          assert.equal(simulation.unanswered, 0);
          assert.equal(simulation.detector.isolationReason(simulation.nowMs), null);
        }
      });
    }
  });
}
