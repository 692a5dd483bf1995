import { cacheName } from '../common/ids.ts';
import { ValueMonitors } from '../monitor/fleet/values/testing/value-monitors.ts';

const GROUPS = ['amer', 'emea', 'apac'];
const WARMUP_SECONDS = 120;
const MEASURED_SECONDS = 250;

const between = (low: number, high: number): number => low + Math.random() * (high - low);

/**
 * Prints the bytes that `/api/cache-values` adds between three groups of two monitors. The requests are real,
 * and the clock is simulated. Every value is random, which compresses worse than those of a real CDN.
 */
export async function valueTraffic(): Promise<void> {
  console.log('| caches | KB/s between groups, all monitors together |\n| --- | --- |');
  for (const count of [100, 1000, 5000, 10_000]) {
    const caches = Array.from({ length: count }, (_, at) =>
      cacheName(`edge-${at}-${between(0, 1e9).toString(36)}`),
    );
    const speeds = caches.map(() => [10, 25, 40, 100][Math.floor(between(0, 4))] ?? 0);
    const monitors = await ValueMonitors.start(
      GROUPS.flatMap((group) => [`${group}-0`, `${group}-1`]),
      caches,
    );
    for (const [at, cache] of caches.entries()) {
      const fastestKbps = 1e6 * (speeds[at] ?? 0);
      const capacityKbps = fastestKbps * (Math.random() < 0.5 ? 1 : 2);
      for (const member of [0, 1])
        monitors.measure(`${GROUPS[at % GROUPS.length]}-${member}`, cache, {
          ...{ loadAverage: between(0, 20), kbps: between(0, capacityKbps), capacityKbps, fastestKbps },
          ...{ connections: Math.round(between(0, 50_000)), healthMs: Math.round(between(2, 60)) },
        });
    }
    await monitors.run(WARMUP_SECONDS);
    const before = monitors.bytesBetweenGroups;
    await monitors.run(MEASURED_SECONDS);
    console.log(
      `| ${count} | ${((monitors.bytesBetweenGroups - before) / MEASURED_SECONDS / 1000).toFixed(1)} |`,
    );
    await monitors.stop();
  }
}
