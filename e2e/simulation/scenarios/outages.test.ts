import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isFullRun } from '../../../common/testing/full-run.ts';
import { assertDown, forbidDown } from '../scenarios.ts';
import { SimulatedCdn } from '../simulated-cdn.ts';
import type { SimulatedMonitor } from '../simulated-monitor.ts';
import type { PathState } from '../world.ts';

const SIZES = isFullRun ? [1, 2, 4, 8, 15, 30, 45, 200] : [1, 4, 200];

/** Usual intervals, each with its usual timeout. */
const TIMINGS = [
  { intervalMs: 1000, timeoutMs: 1500 },
  { intervalMs: 6000, timeoutMs: 2000 },
];

const LAYOUTS = ['one group', 'three groups', 'three groups with firewalls'] as const;

/** The test adds a permanent outage. */
const OUTAGES_MS = [300, 600, 800, 1000, 1300, 1700, 2500, 4000, 10_000, 30_000];

const outagesFor = (caches: number): readonly number[] =>
  isFullRun || caches < 100 ? OUTAGES_MS : [300, 1300, 10_000];

const FAILURES = [
  { path: 'silent', state: 'silent' },
  { path: 'blocked', state: 'refusing' },
] as const;

const ROUND_TRIP_MS = 20;

/** With few caches there are few polls, so it takes more trials to meet every case. */
const seedsFor = (caches: number): readonly number[] =>
  [1, 2, 3, 4, 5, 6, 7, 8].slice(0, caches > 100 ? 1 : isFullRun ? 8 : caches > 1 ? 1 : 2);

/** A CDN in which group `a` has this many caches, and its monitor can lose all egress. */
class Site {
  readonly cdn: SimulatedCdn;
  readonly monitor: SimulatedMonitor;
  egress: PathState = 'open';

  constructor(
    layout: (typeof LAYOUTS)[number],
    caches: number,
    timing: (typeof TIMINGS)[number] & { hasServiceUrl?: true },
    seed: number,
  ) {
    const others = { b: { members: 1, cachegroups: { b1: 2 } }, c: { members: 1, cachegroups: { c1: 2 } } };
    const cdn = new SimulatedCdn({
      groups: { a: { members: 1, cachegroups: { a1: caches } }, ...(layout !== 'one group' && others) },
      ...{ ...timing, peerIntervalMs: timing.intervalMs, roundTripMs: ROUND_TRIP_MS, seed },
    });
    cdn.canConnect = ({ group }) => group !== 'a' || this.egress === 'open';
    cdn.pathOf = ({ group }, { site }) => {
      if (group === 'a' && this.egress !== 'open') return this.egress;
      return layout === 'three groups with firewalls' && group !== site ? 'silent' : 'open';
    };
    this.cdn = cdn.start();
    this.monitor = cdn.monitors[0] as SimulatedMonitor;
  }

  /** Runs until all monitors serve, with every cache available. */
  async settle(): Promise<this> {
    await this.cdn.run(4 * this.cdn.rules.intervalMs);
    assert.ok(this.cdn.monitors.every(({ answers }) => answers));
    assert.deepEqual(this.down, []);
    return this;
  }

  get down(): readonly string[] {
    return this.cdn.caches.map(({ name }) => name).filter((name) => !this.monitor.isAvailable(name));
  }
}

for (const timing of TIMINGS) {
  const { intervalMs, timeoutMs } = timing;
  for (const layout of LAYOUTS) {
    describe(`${layout}, polls every ${intervalMs} ms with a timeout of ${timeoutMs} ms`, () => {
      for (const caches of SIZES.filter((size) => isFullRun || size < 100 || intervalMs > 1000)) {
        const sites = (): readonly Site[] =>
          seedsFor(caches).map((seed) => new Site(layout, caches, timing, seed));

        for (const { path, state } of FAILURES) {
          it(`${caches} caches: none is reported down while a monitor has no egress (${path})`, async () => {
            for (const [trial, site] of sites().entries()) {
              const { cdn, monitor } = await site.settle();
              for (const ms of [...outagesFor(caches), Number.POSITIVE_INFINITY]) {
                const sinceMs = cdn.clock.nowMs;
                cdn.onVerdict = ({ name }, cache, isAvailable) =>
                  assert.ok(
                    isAvailable,
                    `seed ${trial + 1}: ${name} takes ${cache} down ${cdn.clock.nowMs - sinceMs} ms after an outage of ${ms} ms began`,
                  );
                site.egress = path;
                await cdn.run(Number.isFinite(ms) ? ms : 4 * intervalMs);
                if (!Number.isFinite(ms)) break;
                site.egress = 'open';
                // Each outage starts at a different offset in the poll interval.
                await cdn.run(Math.round(2.3 * intervalMs));
              }
              assert.equal(monitor.answers, false);
              assert.match(monitor.refusal ?? '', /cut off/);
              await cdn.run(cdn.rules.groupFailoverMs);
              assert.equal(monitor.answers, false);
            }
          });

          const failsWithinMs = intervalMs + (path === 'silent' ? timeoutMs : timeoutMs / 2) + 20;
          // Other groups get half a timeout, `second_opinion_ms` and a few round trips for their second opinions.
          const downWithinMs =
            failsWithinMs + (layout === 'one group' ? 0 : timeoutMs / 2 + 1000 + 12 * ROUND_TRIP_MS);
          // A monitor that is alone cannot tell the death of its last cache from an outage.
          for (const dead of new Set([1, caches])) {
            if (layout === 'one group' && dead === caches) continue;
            it(`${caches} caches: ${dead} that die are down within ${downWithinMs} ms (${state})`, async () => {
              for (const site of sites()) {
                const { cdn, monitor } = await site.settle();
                const dying = cdn.caches.slice(0, dead);
                for (const cache of dying) cache.state = state;
                await cdn.run(downWithinMs);
                assert.deepEqual(
                  site.down,
                  dying.map(({ name }) => name),
                );
                assert.ok(monitor.answers);
              }
            });
          }
        }

        if (layout === 'one group' && caches === 1) continue;
        it(`${caches} caches: one that is dead when the monitors start is down`, async () => {
          for (const site of sites()) {
            const { cdn, monitor } = site;
            for (const cache of cdn.caches.slice(0, 1)) cache.state = 'refusing';
            cdn.onVerdict = (_, cache, isAvailable) => assert.ok(cache !== 'a1-0' || !isAvailable);
            await cdn.run(2 * intervalMs + timeoutMs);
            // A monitor also waits for the second opinions and reports of the other groups.
            if (layout !== 'one group') await cdn.run(cdn.rules.peerIntervalMs);
            assert.ok(monitor.answers);
            assert.deepEqual(site.down, ['a1-0']);
          }
        });
      }
    });
  }
}

it('takes many late responses after an outage as no proof that the network worked during it', async () => {
  const site = await new Site('one group', 30, { intervalMs: 1000, timeoutMs: 1500 }, 1).settle();
  forbidDown(site.cdn);
  for (let round = 0; round < 10; round++) {
    site.egress = 'silent';
    await site.cdn.run(1700);
    site.egress = 'open';
    await site.cdn.run(2330);
  }
});

describe('a single group, with polls every 3 s and a timeout of 2 s', () => {
  for (const caches of SIZES) {
    for (const { state } of FAILURES) {
      it(`reports a dead cachegroup of ${caches} caches down within 9 s (${state})`, async () => {
        for (const seed of seedsFor(caches)) {
          const groups = { a: { members: 2, cachegroups: { a1: caches, a2: 1 } } };
          const cdn = await new SimulatedCdn({ groups, seed }).start().run(12_000);
          for (const cache of cdn.caches) if (cache.cachegroup === 'a1') cache.state = state;
          for (const monitor of (await cdn.run(9000)).monitors) {
            assert.ok(monitor.answers);
            assert.deepEqual(
              cdn.caches.map(({ name }) => name).filter((name) => monitor.isAvailable(name)),
              ['a2-0'],
            );
          }
        }
      });
    }
  }
});

describe('service URLs that hang while the exporters answer', () => {
  for (const layout of LAYOUTS) {
    for (const timing of TIMINGS) {
      it(`take all caches down, with ${layout} and polls every ${timing.intervalMs} ms`, async () => {
        const site = await new Site(layout, 4, { ...timing, hasServiceUrl: true }, 1).settle();
        for (const cache of site.cdn.caches) cache.state = 'hanging';
        await site.cdn.run(60_000);
        assertDown(
          site.cdn,
          site.cdn.caches.map(({ name }) => name),
        );
      });
    }
  }

  it('take no cache down if the network fails right after a payload', async () => {
    const site = await new Site(
      'one group',
      1,
      { intervalMs: 1000, timeoutMs: 1500, hasServiceUrl: true },
      1,
    ).settle();
    const { cdn } = site;
    forbidDown(cdn);
    for (const cache of cdn.caches) cache.state = 'hanging';
    const { answeredMs } = site.monitor;
    const beforeMs = answeredMs.get('a1');
    while (answeredMs.get('a1') === beforeMs) await cdn.run(10);
    // The payload is still on its way.
    await cdn.run(15);
    site.egress = 'silent';
    await cdn.run(30_000);
    assert.equal(site.monitor.answers, false);
  });
});
