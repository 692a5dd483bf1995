/** The protections that need no parameter, as a router sees them. The monitors' clocks are wrong by up to an hour. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { inLegacyMode } from '../random-outage.ts';
import { askAll, type CrStates } from '../router.ts';
import { cachesOf, change, cutOwnersPath, forbidDown, kill, replace, started } from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulated-cdn.ts';
import { NO_DEFAULTS } from '../world.ts';

const groups = {
  a: { members: 2, cachegroups: { a1: 2 } },
  b: { members: 1, cachegroups: { b1: 4 } },
};

const BOTH = { families: ['ipv4', 'ipv6'] } as const;
const LEGACY = { ...inLegacyMode({ groups }), quorum: 0 };

const SETUPS: Readonly<Record<string, Partial<CdnOptions>>> = {
  'legacy mode and both IP families': { ...LEGACY, ...BOTH },
  'groups and both IP families': BOTH,
  sites: { groupsPerSite: 1 },
};

const start = (options: Partial<CdnOptions>): Promise<SimulatedCdn> =>
  started(new SimulatedCdn({ groups, ...DEFAULT_FAILOVER, roundTripMs: 40, ...options }));

/** Runs the CDN, and fails if any answer to a router has other caches down than these, over any IP family. */
async function routersAvoid(cdn: SimulatedCdn, expected: readonly string[], ms: number): Promise<void> {
  let hasAnswer = false;
  for (let leftMs = ms; leftMs > 0; leftMs -= 500) {
    const { alive } = cdn;
    for (const [index, answer] of (await askAll(cdn, alive, '/publish/CrStates', 500)).entries()) {
      if (answer?.status !== 200) continue;
      const { caches }: CrStates = JSON.parse(answer.body);
      for (const family of cdn.rules.families) {
        const down = Object.keys(caches).filter((name) => !caches[name]?.[`${family}Available`]);
        assert.deepEqual(
          down,
          expected,
          `${alive[index]?.name} has ${down} down over ${family}, ${leftMs} ms early`,
        );
      }
      hasAnswer = true;
    }
  }
  assert.ok(hasAnswer);
}

function restart(cdn: SimulatedCdn, name: string): SimulatedCdn {
  replace(cdn, name, cdn.modeOf(name));
  return cdn;
}

for (const [setup, options] of Object.entries(SETUPS)) {
  describe(`the default protections with ${setup}`, () => {
    it('keep all caches through a peak and a restart of a monitor, but not one that dies', async () => {
      const cdn = await start(options);
      change(cdn, '', { load: 26 });
      await routersAvoid(await cdn.run(9000), [], 6000);
      await routersAvoid(restart(cdn, 'b-0'), [], 15_000);
      assert.ok(cdn.monitors.every(({ answers }) => answers));
      change(cdn, 'a1-0', { state: 'refusing' });
      await routersAvoid(await cdn.run(9000), ['a1-0'], 3000);
    });

    it('let a full cachegroup spill to a neighbour, and keep it once that has no room', async () => {
      const cdn = await start(options);
      change(cdn, 'a1', { usage: 0.55 });
      await routersAvoid(await cdn.run(20_000), cachesOf(cdn, 'a1'), 6000);
      change(cdn, 'b1', { usage: 0.3 });
      await routersAvoid(await cdn.run(15_000), [], 12_000);
      await routersAvoid(restart(cdn, 'b-0'), [], 15_000);
    });

    it('take no cache down while its exporter restarts, but one whose exporter stays down', async () => {
      const cdn = await start({ ...options, hasServiceUrl: true });
      for (const exporterFault of ['refusing', 'erroring', 'hanging'] as const) {
        change(cdn, '', { exporterFault, lacksPayload: () => true });
        await routersAvoid(cdn, [], 8000);
        change(cdn, '', { lacksPayload: () => false });
        await routersAvoid(cdn, [], 9000);
      }
      change(cdn, 'a1-0', { lacksPayload: () => true });
      await routersAvoid(await cdn.run(30_000), ['a1-0'], 3000);
      change(cdn, '', { lacksPayload: () => true });
      await routersAvoid(await cdn.run(30_000), [], 6000);
    });

    it('eject a cache that serves mostly errors, also through a restart of a monitor', async () => {
      const cdn = await start({ ...options, format: 'stats_over_http' });
      cdn.keepsDisks = true;
      change(cdn, 'b1-0', { errorShare: 0.8 });
      change(cdn, 'a1-0', { errorShare: 0.4 });
      await routersAvoid(await cdn.run(30_000), ['b1-0'], 3000);
      await routersAvoid(restart(cdn, 'b-0'), ['b1-0'], 12_000);
    });
  });
}

it('a cache that only deputies reach outlasts a restart of its exporter', async () => {
  const cdn = await start({ ...BOTH, hasServiceUrl: true });
  forbidDown(cdn);
  cutOwnersPath(cdn);
  for (const exporterFault of ['refusing', 'erroring', 'hanging'] as const) {
    change(await cdn.run(15_000), 'a1-0', { exporterFault, lacksPayload: () => true });
    await routersAvoid(cdn, [], 6000);
    change(cdn, 'a1-0', { lacksPayload: () => false });
  }
  await routersAvoid(cdn, [], 9000);
});

it('a monitor whose clock is wrong follows the lack of room that only another one measures', async () => {
  for (const seed of [1, 2]) {
    const cdn = await start({
      groups: { a: { ...groups.b, cachegroups: { a1: 3 } }, b: { ...groups.b, cachegroups: { b1: 1 } } },
      seed,
    });
    change(cdn, 'a1', { usage: 0.45 });
    change(cdn, 'a1-0', { state: 'full' });
    change(cdn, 'a1-1', { state: 'full' });
    await routersAvoid(await cdn.run(15_000), [], 15_000);
    change(cdn, 'a1', { state: 'healthy', usage: 0.1 });
    change(await cdn.run(25_000), 'a1-0', { load: 26 });
    await routersAvoid(await cdn.run(9000), ['a1-0'], 3000);
  }
});

it('an explicit 0 lets a peak take all caches down', async () => {
  const cdn = await start({ protection: NO_DEFAULTS });
  change(cdn, '', { load: 26 });
  await routersAvoid(await cdn.run(9000), cachesOf(cdn, ''), 3000);
});

const GO_FLEETS: readonly (readonly [fleet: string, go: string, options: Partial<CdnOptions>])[] = [
  ['in legacy mode', 'a-0', { ...LEGACY, ...BOTH, isGoInLegacyMode: true }],
  ['that is a group of its own', 'b-0', BOTH],
  ['that is the first member of a group', 'a-0', {}],
  ['that is the second member of a group', 'a-1', {}],
];

for (const [fleet, go, options] of GO_FLEETS) {
  it(`the defaults wait for a Go monitor ${fleet}, until it is replaced`, async () => {
    const cdn = await start({ ...options, modes: { ...options.modes, [go]: 'go' } });
    const all = cachesOf(cdn, '');
    for (const { name, log } of cdn.monitors.filter(({ mode }) => mode !== 'go'))
      assert.match(log.join('\n'), new RegExp(`wait for the last Go monitor.*${go}`), `${name} logs no wait`);
    change(cdn, '', { load: 26 });
    await routersAvoid(await cdn.run(12_000), all, 12_000);
    replace(cdn, go, options.isGoInLegacyMode ? 'legacy' : 'distributed');
    await routersAvoid(await cdn.run(25_000), [], 6000);
    replace(cdn, go, 'go');
    await routersAvoid(await cdn.run(25_000), all, 6000);
  });
}

it('all groups wait again as soon as a Go monitor returns from a long outage', async () => {
  const cdn = await start({ modes: { 'a-0': 'go' } });
  change(cdn, '', { load: 26 });
  kill(cdn, 'a');
  (await cdn.run(30_000)).start((name) => name === 'a-1');
  await routersAvoid(await cdn.run(25_000), [], 3000);
  await routersAvoid(await cdn.start().run(15_000), cachesOf(cdn, ''), 3000);
});

it('monitors that start together serve no full cache over the IP family of their first poll', async () => {
  for (const options of [BOTH, { ...LEGACY, ...BOTH }]) {
    const cdn = new SimulatedCdn({ groups, roundTripMs: 40, ...options });
    change(cdn, 'a1-0', { state: 'full' });
    await routersAvoid(cdn.start(), ['a1-0'], 15_000);
  }
});
