import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { statusText } from '../../../monitor/health/status-text.ts';
import { assertDown, change, forbidDown, GROUPS, keepsDown, started } from '../scenarios.ts';
import { type CdnOptions, DEFAULT_FAILOVER, SimulatedCdn } from '../simulated-cdn.ts';

/** The responses of cachegroup `a1` take a fifth too long to reach their owner. */
async function congested(options: Partial<CdnOptions> = {}): Promise<SimulatedCdn> {
  const cdn = await started(
    new SimulatedCdn({ groups: GROUPS, queryTimeMs: 1000, ...DEFAULT_FAILOVER, ...options }),
  );
  cdn.congestionMs = ({ group }, { cachegroup }) =>
    group === 'a' && cachegroup === 'a1' ? 1.2 * cdn.rules.queryTimeMs : 0;
  return cdn;
}

const VARIANTS: readonly Partial<CdnOptions>[] = [
  {},
  { groupsPerSite: 1, queryTimeMs: 200 },
  { families: ['ipv4', 'ipv6'], hasStatPolls: true, protection: { fall: 3, rise: 2, maxHoldMs: 60_000 } },
];

for (const options of VARIANTS) {
  it(`a cache stays up until it is slow for all, with ${JSON.stringify(options)}`, async () => {
    const cdn = await congested(options);
    forbidDown(cdn);
    for (const monitor of (await cdn.run(30_000)).alive)
      assert.match(
        statusText(monitor.verdictOn(cacheName('a1-0'))),
        /^REPORTED - available; slow only from (a|group-0)$/,
      );
    cdn.onVerdict = null;
    cdn.congestionMs = (_, { name }) => (name === 'a1-0' ? 1500 : 0);
    await keepsDown(await cdn.run(options.protection ? 20_000 : 10_000), ['a1-0'], 20_000);
  });
}

for (const options of VARIANTS) {
  it(`a slow service URL counts once it is slow for all, with ${JSON.stringify(options)}`, async () => {
    const cdn = await started(
      new SimulatedCdn({
        groups: GROUPS,
        hasServiceUrl: true,
        serviceTimeMs: 500,
        ...DEFAULT_FAILOVER,
        ...options,
      }),
    );
    change(cdn, 'a1-0', { serviceDelayMs: ({ group }) => (group === 'a' ? 800 : 0) });
    forbidDown(cdn);
    for (const monitor of (await cdn.run(30_000)).alive)
      assert.match(
        statusText(monitor.verdictOn(cacheName('a1-0'))),
        /^REPORTED - available; slow only from /,
      );
    cdn.onVerdict = null;
    change(cdn, 'a1-0', { serviceDelayMs: () => 800 });
    await keepsDown(await cdn.run(options.protection ? 20_000 : 10_000), ['a1-0'], 20_000);
    for (const monitor of cdn.alive)
      assert.match(statusText(monitor.verdictOn(cacheName('a1-0'))), /serviceTime too high/);
    // It gets no hold.
    cdn.caches[0]?.recover();
    assertDown(await cdn.run(20_000), []);
  });
}

for (const fault of [{ state: 'full' }, { hasFailedDisk: true }] as const) {
  it(`a slow poll still finds and lifts ${JSON.stringify(fault)}`, async () => {
    const cdn = await congested({ hasStatPolls: true });
    change(cdn, 'a1-0', fault);
    await keepsDown(await cdn.run(20_000), ['a1-0'], 15_000);
    cdn.caches[0]?.recover();
    assertDown(await cdn.run(45_000), []);
  });
}

it('the pessimistic protocol takes the caches behind a slow path down', async () => {
  assertDown(await (await congested({ protocol: 'pessimistic' })).run(9000), ['a1-0', 'a1-1']);
});
