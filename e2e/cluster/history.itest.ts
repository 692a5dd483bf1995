import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CacheName, cachegroupName } from '../../common/ids.ts';
import type { Change } from '../../monitor/api/web-ui-routes.ts';
import { whyNoCluster } from './requirements.ts';
import { CdnFixture, isReady } from './testing/cdn-fixture.ts';

const missing = whyNoCluster();
if (missing !== null) console.log(`SKIPPED: the history on a cluster: ${missing}`);

const groups = { amer: 'new-york', emea: 'london' };
const ROLLOUT_MS = 600_000;

test('a rolling restart of all monitors loses no incident', { skip: missing ?? false }, async (t) => {
  const fixture = await CdnFixture.open({ edges: 80, cachegroups: 4 });
  t.after(() => fixture.close());
  const { cluster, cdn } = fixture;
  const readyPods = () => fixture.pods.filter(isReady).map(({ metadata }) => metadata.name);
  const read = async (pod: string, route: string) => JSON.parse((await fixture.askPod(pod, route)).text);
  const changesOf = async (pod: string): Promise<Change[]> => (await read(pod, '/api/changes')).changes;
  const kindsOf = (changes: readonly Change[], cache: CacheName): string =>
    changes
      .filter(({ name }) => name === cache)
      .map(({ kind }) => kind)
      .reverse()
      .join();
  const untilAll = (what: string, holds: (pod: string) => Promise<boolean>): Promise<void> =>
    cluster.until(
      what,
      async () => {
        // A pod may end at any moment.
        const results = await Promise.all(readyPods().map((pod) => holds(pod).catch(() => false)));
        return results.length > 0 && results.every(Boolean);
      },
      120_000,
    );
  const failed: CacheName[] = [];
  const outage = async (): Promise<void> => {
    const cache = cdn.world.caches[failed.length]?.name;
    assert.ok(cache !== undefined, 'every cache has had its outage, and the rollout has not ended');
    failed.push(cache);
    for (const [state, isAvailable] of [
      [{ loadAverage: 500 }, false],
      [{ loadAverage: 0.5 }, true],
    ] as const) {
      await cdn.farm.update(cache, state);
      await untilAll(
        `${cache} to be ${isAvailable ? 'up' : 'down'}`,
        async (pod) => (await read(pod, `/api/cache?name=${cache}`)).isAvailable === isAvailable,
      );
    }
  };

  for (const [group, location] of Object.entries(groups))
    await fixture.applyGroup(group, null, cachegroupName(location));
  await cluster.until('four ready monitors', async () => readyPods().length === 4, ROLLOUT_MS);
  await outage();
  const [first] = failed;
  const sinceOf = async (pod: string) => (await read(pod, `/api/cache?name=${first}`)).since;
  const sinces = await Promise.all(readyPods().map(sinceOf));

  const restartMs = Date.now();
  await cluster.kubectl('rollout', 'restart', 'statefulset', '--namespace', fixture.namespace);
  const isNew = async (pod: string) => (await read(pod, '/api/overview')).startedMs > restartMs;
  const hasEnded = async (): Promise<boolean> =>
    (await Promise.all(readyPods().map((pod) => isNew(pod).catch(() => false)))).filter(Boolean).length === 4;
  while (!(await hasEnded())) await outage();
  console.log(
    `${failed.length - 1} outages in a rollout of ${Math.round((Date.now() - restartMs) / 1000)} s`,
  );

  // A new monitor fetches the history twice, because the first copy lacks the seconds around its start.
  await untilAll('the end of each outage', async (pod) => {
    const changes = await changesOf(pod);
    return failed.every((cache) => kindsOf(changes, cache).endsWith('up'));
  });
  for (const pod of readyPods()) {
    const changes = await changesOf(pod);
    // A verdict may change twice more while a new monitor gets the first answers of the others.
    for (const cache of failed)
      assert.match(kindsOf(changes, cache), /^down,up(,down,up)?$/, `${cache} on ${pod}`);
    const since = await sinceOf(pod);
    assert.ok(sinces.some(({ timeMs }) => timeMs === since.timeMs) && !since.isLonger, pod);
    assert.equal((await read(pod, `/api/cache-history?cache=${first}`)).availability.week.outages, 1, pod);
  }
  await untilAll('all four restarts in each timeline', async (pod) => {
    const starts = (await changesOf(pod)).filter(
      ({ kind, timeMs }) => kind === 'started' && timeMs > restartMs,
    );
    return starts.length === 4;
  });
});
