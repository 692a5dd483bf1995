/** Compares the statistics of distributed monitors with those of one that polls the whole CDN. */
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { until } from '../../../common/testing/waiting.ts';
import type { MonitorFolder } from '../../../monitor/testing/monitor-child.ts';

/** The size of the CDN that the tolerances are for. */
export const EDGES = 12;
/** Traffic is constant, but polls happen at different times and values are rounded. */
const TOLERANCE = 0.05;
/** Each cache's count may be off by one response per poll, which matters for rare status codes. */
const ANSWERS_TOLERANCE = 1.2 * EDGES;

type StatValues = Readonly<Record<string, string>>;

/** Returns the published values by delivery service and name, except counters, which keep growing. */
async function ratesOf(monitor: MonitorFolder): Promise<StatValues> {
  const values: Record<string, string> = {};
  const { text } = await monitor.get('/publish/DsStats');
  const services: Record<string, Record<string, [{ value: unknown }]>> = JSON.parse(text).deliveryService;
  for (const [id, stats] of Object.entries(services)) {
    for (const [name, [{ value }]] of Object.entries(stats)) {
      if (!/bytes|status_/.test(name)) values[`${id} ${name}`] = String(value);
    }
  }
  for (const route of ['/api/bandwidth-kbps', '/api/bandwidth-capacity-kbps'])
    values[route] = (await monitor.get(route)).text;
  return values;
}

/** Sums `out_bytes` over all delivery services. */
export async function outBytesOf(monitor: MonitorFolder): Promise<number> {
  const { text } = await monitor.get('/publish/DsStats?stats=out_bytes');
  const services: Record<string, Record<string, [{ value: string }]>> = JSON.parse(text).deliveryService;
  return Object.values(services).reduce(
    (sum, { 'total.out_bytes': total }) => sum + Number(total?.[0].value),
    0,
  );
}

/** Lists the values that differ by more than the tolerance. */
function differences(ours: StatValues, theirs: StatValues): string[] {
  const found: string[] = [];
  for (const name of new Set([...Object.keys(ours), ...Object.keys(theirs)])) {
    const [one, other] = [ours[name], theirs[name]];
    const [a, b] = [Number(one), Number(other)];
    const isClose =
      Number.isNaN(a) || one === ''
        ? one === other
        : Math.abs(a - b) <=
          TOLERANCE * Math.max(Math.abs(a), Math.abs(b)) + (name.includes('tps') ? ANSWERS_TOLERANCE : 0);
    if (!isClose) found.push(`${name}: ${one}, should be ${other}`);
  }
  return found;
}

interface CachesBody {
  readonly caches: Readonly<Record<string, unknown>>;
  readonly incomplete?: Readonly<Record<string, string>>;
}

export async function cachesOf(monitor: MonitorFolder, path: string): Promise<CachesBody> {
  const { status, text } = await monitor.get(path);
  assert.equal(status, 200, `${path}: ${text.slice(0, 200)}`);
  return JSON.parse(text);
}

/**
 * Retries while the response is incomplete. On a busy host a group may reassign its caches, and the new owner
 * needs time to collect statistics.
 */
async function wholeCachesOf(monitor: MonitorFolder, path: string): Promise<CachesBody> {
  let answer = await cachesOf(monitor, path);
  const isWhole = async (): Promise<boolean> => {
    if (answer.incomplete !== undefined) answer = await cachesOf(monitor, path);
    return answer.incomplete === undefined;
  };
  await until(`all of ${path}`, isWhole);
  return answer;
}

/** Asserts that every monitor publishes the same statistics as one that polls the whole CDN. */
export async function assertAgreement(
  t: TestContext,
  monitors: readonly { readonly name: string; readonly folder: MonitorFolder }[],
  legacy: MonitorFolder,
): Promise<void> {
  let last: string[] = [];
  for (const { name, folder } of monitors) {
    const agrees = async (): Promise<boolean> => {
      last = differences(await ratesOf(folder), await ratesOf(legacy));
      return last.length === 0;
    };
    await until(`${name} agrees`, agrees).catch((error: Error) =>
      assert.fail(`${error.message}: ${last.slice(0, 10).join('; ')}`),
    );
    const [ours, theirs] = [await outBytesOf(folder), await outBytesOf(legacy)];
    assert.ok(Math.abs(ours - theirs) < TOLERANCE * theirs, `${ours} bytes, should be ${theirs}`);
  }
  t.diagnostic(`${Object.keys(await ratesOf(legacy)).length} values of ${monitors.length} monitors agree`);

  const paths = [
    '/publish/CacheStats?stats=kbps,ats.server',
    '/publish/CacheStatsNew?stats=kbps&hc=3',
    '/publish/StatSummary',
    '/publish/CacheStats?hosts=absent',
  ];
  for (const { name, folder } of monitors) {
    for (const path of paths) {
      const [ours, theirs] = [await wholeCachesOf(folder, path), await cachesOf(legacy, path)];
      assert.deepEqual(Object.keys(ours.caches).sort(), Object.keys(theirs.caches).sort(), `${name} ${path}`);
      for (const [cache, stats] of Object.entries(ours.caches)) {
        const names = Object.keys(Object(stats));
        assert.deepEqual(names, Object.keys(Object(theirs.caches[cache])), `${name} ${path} ${cache}`);
      }
    }
    const some = await wholeCachesOf(
      folder,
      `/publish/CacheStatsNew/${Object.keys(await legacy.states())[7]}`,
    );
    assert.equal(Object.keys(some.caches).length, 1);
  }
}
