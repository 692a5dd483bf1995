import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import { warningText } from '../../../common/snapshot/warning.ts';
import type { CacheState } from '../../../sim/simulated-cache.ts';
import type { SimulatedCdn } from '../../../sim/simulated-cdn.ts';
import { findingLines } from '../../health/cache-findings.ts';
import { monitoredCache } from '../../health/testing/builders.ts';
import { assertFindings, check, smallCdn } from './testing/checking.ts';
import { trialIntervalMs } from './trial-polls.ts';
import { UncheckedThresholds } from './unchecked-thresholds.ts';

/** Changes the caches in the order of their names. */
async function change(cdn: SimulatedCdn, ...states: readonly Partial<CacheState>[]): Promise<void> {
  const names = cdn.world.caches.map(({ name }) => name).sort();
  for (const [index, name] of names.entries()) await cdn.farm.update(name, states[index] ?? {});
}

/** Serves the monitoring config with every match replaced. */
function edit(cdn: SimulatedCdn, pattern: RegExp, replacement: string): void {
  const monitoring = JSON.parse(JSON.stringify(cdn.world.monitoring).replace(pattern, replacement));
  cdn.trafficOps.replace({ ...cdn.world, monitoring });
}

test('a misspelled format fails the check even without --poll, if no cache is left', async (t) => {
  const { cdn, folder } = await smallCdn(t);
  edit(cdn, /"astats"/g, '"promtheus"');
  assertFindings(await check(folder), 5, [
    /unknown health.polling.format "promtheus": .* one of .*prometheus/,
    /^error: no REPORTED cache can be polled/,
  ]);
});

test('a threshold on a metric with several series is told how to select one', () => {
  const thresholds = new UncheckedThresholds();
  const cache = monitoredCache({ rawThresholds: [{ stat: 'free', comparator: '>', value: 1 }] });
  thresholds.addStatistics(cache, new Map(Object.entries({ 'free{disk="a"}': 1, 'free{disk="b"}': 2 })));
  assert.match(
    thresholds.warnings.map(warningText).join(),
    /selects no single series of 2; name one, such as free\{disk="a"\}$/,
  );
});

describe('the check with --poll', () => {
  test('passes healthy caches, and does not count one that is ADMIN_DOWN', async (t) => {
    const { cdn, folder } = await smallCdn(t);
    await cdn.relay({ statuses: new Map(cdn.world.caches.slice(2).map(({ name }) => [name, 'ADMIN_DOWN'])) });
    const checked = await check(folder, ['--poll']);
    assertFindings(checked, 0, []);
    assert.match(
      checked.lines.join('\n'),
      /ADMIN_DOWN, so out of service and not checked: 1 cache .*^ok: 2 of 2 caches would be available/ms,
    );
  });

  test('says why caches would be down, whatever health.fall is', async (t) => {
    const profile = { thresholds: { loadavg: 25 }, parameters: { 'health.fall': 100, 'health.rise': 100 } };
    const { cdn, folder } = await smallCdn(t, { world: { edges: 4, profile } });
    await change(cdn, { loadAverage: 30 }, { httpStatus: 503 }, { notAvailable: true });
    assertFindings(await check(folder, ['--poll']), 6, [
      /^error: \S+ would be down: REPORTED - loadavg too high \(30.00 > 25.00\)$/,
      /would be down: .*503/,
      /would be down: .*notAvailable/,
    ]);
  });

  test('polls until it knows the bandwidth, and names a threshold that needs an unknown speed', async (t) => {
    const profile = { thresholds: { availableBandwidthInKbps: '>15000000' } };
    const { cdn, folder } = await smallCdn(t, { world: { profile } });
    await change(cdn, { kbps: 19_000_000 }, { speedMbps: 0 });
    const { code, lines } = await check(folder, ['--poll']);
    assert.equal(code, 6);
    assert.match(lines.join('\n'), /has no effect on 1 cache .*speed of a monitored interface is unknown/);
    assert.match(lines.join('\n'), /would be down: REPORTED - availableBandwidthInKbps too low/);
  });

  test('checks thresholds on the payload, and suggests the statistic for a misspelled one', async (t) => {
    const stat = 'proxy.process.http.current_client_connections';
    const profile = { thresholds: { [stat]: 1000, [stat.slice(0, -1)]: 1000, nothing: 1 } };
    const { cdn, folder } = await smallCdn(t, { world: { profile } });
    folder.write({ monitor: { stat_polling: true } });
    await change(cdn, { connections: 2000 });
    assertFindings(await check(folder, ['--poll']), 6, [
      /client_connection has no effect: .*did you mean proxy.\S+_connections\?$/,
      /threshold.nothing has no effect: the payload has no such statistic; correct/,
      /would be down: .*current_client_connections too high/,
    ]);
  });

  test('names the interfaces of a cache that lacks the monitored one', async (t) => {
    const { cdn, folder } = await smallCdn(t, { world: { edges: 1, formats: ['stats_over_http'] } });
    edit(cdn, /bond0/g, 'eth9');
    assertFindings(await check(folder, ['--poll']), 6, [/eth9: not found .*the cache reports .*bond0/]);
  });

  test('warns of a cache that fails over one IP family', async (t) => {
    const { cdn, folder } = await smallCdn(t, { world: { edges: 1 } });
    // The simulated caches do not listen on this address.
    edit(cdn, /(?<="ipAddresses":\[)/, '{"address":"::1","serviceAddress":true},');
    folder.write({ monitor: { cache_polling_protocol: 'both' } });
    assertFindings(await check(folder, ['--poll']), 0, [/would be unavailable over IPv6: .*\[::1\]/]);
  });

  test('spreads the polls of many caches over more time', () => {
    assert.equal(trialIntervalMs('health', 60_000, 100), 2000);
    assert.equal(trialIntervalMs('health', 500, 20_000), 20_000);
    assert.equal(trialIntervalMs('stat', 6000, 20_000), 100_000);
  });
});

describe('the findings on thousands of caches', () => {
  const findings = (count: number, reasonOf: (name: string, index: number) => string) =>
    Array.from({ length: count }, (_, index) => {
      const cache = cacheName(`edge-${1000 + index}`);
      return { cache, reason: reasonOf(cache, index) };
    });

  test('share a line if their reasons differ only in names, addresses and values', () => {
    const many = findings(3000, (name, index) => {
      if (index < 2) return `id ${name} fetch error: bad HTTP status: ${502 + index}`;
      if (index < 1000) return `loadavg too high (${index}.50 > 25.00)`;
      const address = index % 2 === 0 ? `192.0.2.${index % 250}` : `[2001:db8::${index}]`;
      return `id ${name} url http://${address}:80/_astats fetch error: dial tcp ${address}:80: refused`;
    });
    const lines = findingLines(many, 'would be down', false, '--all lists them');
    assert.equal(lines.length, 4);
    assert.match(lines[0] ?? '', /^edge-2000 would be down: .*refused; likewise 1999 caches \(edge-2001, /);
    assert.equal(findingLines(many, 'would be down', true, '--all lists them').length, 3000);
  });

  test('are cut off if the reasons all differ', () => {
    const many = findings(100, (_, index) => `status ${index}`);
    assert.match(
      findingLines(many, 'would be down', false, '--all lists them')[20] ?? '',
      /^80 caches .* for other reasons; --all/,
    );
  });
});
