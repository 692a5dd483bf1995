import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { PlantedSecrets } from '../../common/testing/planted-secrets.ts';
import { until } from '../../common/testing/waiting.ts';
import { everyAnswer } from '../../monitor/testing/every-answer.ts';
import { type MonitorChild, MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { REPETITIONS } from '../../sim/traffic-ops-http.ts';

/** Collects everything that a monitor exposes, keyed by route or file. */
async function shownBy(folder: MonitorFolder, child: MonitorChild): Promise<Map<string, string>> {
  const shown = new Map([['its output', child.stdout + child.stderr]]);
  for (const [route, { headers, text }] of await everyAnswer(folder))
    shown.set(route, JSON.stringify(headers) + text);
  for (const file of readdirSync(folder.path)) {
    if (file !== 'traffic_ops.cfg') shown.set(file, readFileSync(join(folder.path, file), 'utf8'));
  }
  for (const file of ['cmdline', 'environ']) {
    shown.set(`/proc/PID/${file}`, readFileSync(`/proc/${child.pid}/${file}`, 'utf8'));
  }
  return shown;
}

async function start(t: TestContext) {
  const planted = new PlantedSecrets();
  const cdn = await SimulatedCdn.start({
    world: { edges: 2, cachegroups: 1, intervals: { health: 300, trafficOps: 500 } },
    trafficOps: { password: planted.plant('password'), cookie: planted.plantPlain('cookie') },
  });
  t.after(() => cdn.close());
  const folder = await MonitorFolder.create(t, cdn);
  const url = new URL(cdn.trafficOps.url);
  url.username = 'proxy-user';
  url.password = planted.plant('password in the URL');
  const logs = Object.fromEntries(
    ['access', 'debug', 'event', 'info'].map((log) => [
      `log_location_${log}`,
      join(folder.path, `${log}.log`),
    ]),
  );
  folder.write({ ops: { url: url.href }, monitor: { ...logs, log_location_warning: 'stdout' } });
  return { planted, cdn, folder };
}

test('no secret of Traffic Ops leaks, even if the server echoes it', async (t) => {
  const { planted, cdn, folder } = await start(t);
  cdn.trafficOps.repetition = 'login-refused';
  const child = folder.start(t);
  const leaks: string[] = [];
  const errorOf = async (): Promise<string> => {
    const { trafficOpsError } = JSON.parse((await folder.get('/api/overview')).text);
    return trafficOpsError ?? '';
  };
  const search = async (when: string): Promise<void> => {
    for (const [place, text] of await shownBy(folder, child))
      for (const secret of planted.in(text)) leaks.push(`${when}: the ${secret} is in ${place}`);
  };
  await until('it serves', async () => (await folder.statusOf('/healthz')) === 200);
  for (const repetition of REPETITIONS) {
    // The monitor requests the first document only after a login.
    cdn.trafficOps.repetition = null;
    await until('Traffic Ops works', async () => repetition === 'login-refused' || (await errorOf()) === '');
    cdn.trafficOps.repetition = repetition;
    if (repetition === 'login-page') cdn.trafficOps.expireSessions();
    await until(`an error by ${repetition}`, async () => (await errorOf()) !== '');
    await search(repetition);
  }
  cdn.trafficOps.repetition = null;
  await folder.untilOpen(child);
  await search('after that');
  assert.deepEqual(leaks, []);
});
