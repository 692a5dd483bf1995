/** What real monitors say of a past moment equals what routers got from them then. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import type { Moment } from '../../monitor/api/moment-route.ts';
import type { PastReport } from '../../monitor/commands/status/past-report.ts';
import { askStatus } from '../../monitor/commands/status/status.ts';
import { healthy } from '../../sim/simulated-cache.ts';
import { startTwoGroups } from './testing/two-groups.ts';

it('a moment has what CrStates said then, also after a restart', async (t) => {
  const { cdn, fleet, monitorOf, cachesOf } = await startTwoGroups(t);
  const emea = monitorOf('emea');
  const { folder } = emea;
  const momentAt = async (atMs: number): Promise<Moment> =>
    JSON.parse((await folder.get(`/api/moment?at=${atMs}`)).text);
  const clockMs = async (): Promise<number> => JSON.parse((await folder.get('/api/overview')).text).nowMs;
  const status = (atMs: number, ...args: string[]) =>
    askStatus(['--opsCfg', folder.opsCfg, '--timeout', '600', '--at', String(atMs), ...args]);
  const routersGet = async (): Promise<string> => {
    const { status, text } = await folder.get('/publish/CrStates');
    if (status !== 200) return 'refused';
    const caches = Object.entries<{ isAvailable: boolean }>(JSON.parse(text).caches);
    return caches
      .flatMap(([name, { isAvailable }]) => (isAvailable ? [] : name))
      .sort()
      .join();
  };
  const moments: { atMs: number; down: string }[] = [];
  /** Notes a moment at which routers get these caches as down. */
  const note = (expected: readonly string[] | 'refused') => {
    const down = expected === 'refused' ? expected : expected.toSorted().join();
    return until(`routers to get "${down}"`, async () => {
      if ((await routersGet()) !== down) return false;
      const atMs = await clockMs();
      // The recorder learns of a refusal, and of its end, at its next tick.
      const isRecorded =
        (await momentAt(atMs)).coverage === (down === 'refused' ? 'no-verdicts' : 'recorded');
      return isRecorded && (await routersGet()) === down && moments.push({ atMs, down }) > 0;
    });
  };
  const compare = async (): Promise<void> => {
    for (const { atMs, down } of moments) {
      const { exitCode, stdout, stderr } = await status(atMs, '--all', '--json');
      const { refusal, caches }: PastReport = JSON.parse(stdout || assert.fail(stderr));
      const notUp = caches.filter(({ state }) => state !== 'available').map(({ name }) => name);
      assert.equal(refusal === null ? notUp.sort().join() : 'refused', down, stdout);
      if (refusal === null) assert.equal(caches.length, cdn.world.caches.length);
      assert.equal(exitCode, refusal === null ? Number(down !== '') : 4);
    }
  };

  const [[own = assert.fail()], [far = assert.fail()]] = [cachesOf('emea'), cachesOf('amer')];
  await note([]);
  await cdn.farm.update(own, { httpStatus: 500 });
  await note([own]);
  await cdn.farm.update(far, { httpStatus: 500 });
  await note([own, far]);
  await cdn.farm.update(own, { httpStatus: 200 });
  await note([far]);
  await cdn.farm.update(far, { httpStatus: 200 });
  await note([]);
  for (const { name } of cdn.world.caches) await cdn.farm.update(name, { behaviour: { kind: 'close' } });
  await note('refused');
  const outage = await askStatus(['--opsCfg', folder.opsCfg, '--timeout', '600']);
  assert.match(
    `${outage.exitCode} ${outage.stdout}`,
    /^4 NOT READY.*: 0 of 12 caches available, \d+ unconfirmed/s,
  );
  for (const { name } of cdn.world.caches) await cdn.farm.update(name, { behaviour: healthy });
  await note([]);
  await compare();

  emea.child.signal('SIGTERM');
  await emea.child.ended;
  await cdn.farm.update(own, { httpStatus: 500 });
  fleet.restart(emea);
  await fleet.untilOpen();
  const firstMs = moments[0]?.atMs ?? 0;
  await until('the history to be read', async () => (await momentAt(firstMs)).coverage === 'recorded');
  await compare();

  const { exitCode, stderr } = await status(firstMs - 86_400_000);
  assert.match(`${exitCode} ${stderr}`, /^3 emea-0 has no record of .* The history starts later/);
});
