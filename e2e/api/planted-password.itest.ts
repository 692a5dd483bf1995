import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { PlantedSecrets } from '../../common/testing/planted-secrets.ts';
import { SimulatedTrafficOps } from '../../sim/traffic-ops.ts';
import { REPETITIONS } from '../../sim/traffic-ops-http.ts';
import { describeOnGround, type Ground } from './on-ground.ts';
import type { OperatorProcess } from './operator-process.ts';
import type { KubeObject } from './rest.ts';

const SERVED = ['/metrics', '/healthz', '/readyz', '/none'];

/** Every object in the namespace but the Secrets, as text, by its kind and name. */
async function objectsIn({ plane, ground }: Ground): Promise<Map<string, string>> {
  const { body } = await plane.admin.ask('GET', '/apis');
  const { groups } = body as { groups: { preferredVersion: { groupVersion: string } }[] };
  const texts = new Map<string, string>();
  for (const version of ['v1', ...groups.map((group) => group.preferredVersion.groupVersion)]) {
    const where = version === 'v1' ? '/api/v1' : `/apis/${version}`;
    const found = (await plane.admin.ask('GET', where)).body as { resources: Resource[] };
    for (const { name, namespaced, verbs } of found.resources) {
      if (!namespaced || !verbs.includes('list') || name === 'secrets') continue;
      for (const object of await ground.list(version, name))
        texts.set(`${name} ${object.metadata.name}`, textOf(object));
    }
  }
  return texts;
}

interface Resource {
  readonly name: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
}

/** An object as text, including its decompressed data. */
function textOf(object: KubeObject): string {
  const data = Object.values((object['binaryData'] ?? {}) as Readonly<Record<string, string>>);
  const gunzipped = data.map((gzipped) => gunzipSync(Buffer.from(gzipped, 'base64')).toString());
  return [JSON.stringify(object), ...gunzipped].join('\n');
}

/** Everything that the operator exposes outside its Secret. */
async function shownBy(at: Ground, operator: OperatorProcess): Promise<Map<string, string>> {
  const shown = await objectsIn(at);
  for (const route of SERVED) shown.set(route, await (await fetch(`${operator.url}${route}`)).text());
  for (const file of ['cmdline', 'environ'])
    shown.set(`/proc/PID/${file}`, readFileSync(`/proc/${operator.pid}/${file}`, 'utf8'));
  const { logFolder } = at.ground;
  for (const file of readdirSync(logFolder).filter((name) => name.endsWith('.log')))
    shown.set(file, readFileSync(path.join(logFolder, file), 'utf8'));
  return shown;
}

describeOnGround('the operator and a Traffic Ops that repeats requests', (at) => {
  const planted = new PlantedSecrets();
  let operator: OperatorProcess;
  let trafficOps: SimulatedTrafficOps;

  before(async () => {
    const { ground } = at();
    trafficOps = await SimulatedTrafficOps.start(ground.world, {
      password: planted.plant('password'),
      cookie: planted.plantPlain('cookie'),
    });
    const { username, password, url } = trafficOps;
    await ground.addSecret('planted', { username, password, url });
    operator = await ground.startOperator();
    await ground.applyGroup('emea', { trafficOps: { url, secretRef: { name: 'planted' } } });
    await ground.untilStatus('emea', 'TrafficOpsReachable', 'True');
  });
  after(() => trafficOps.close());

  for (const repetition of REPETITIONS) {
    test(`no secret is shown anywhere after ${repetition}`, async () => {
      const { ground } = at();
      trafficOps.repetition = repetition;
      if (repetition.startsWith('login-')) trafficOps.expireSessions();
      await ground.untilStatus('emea', 'TrafficOpsReachable', 'False');
      const leaks: string[] = [];
      for (const [place, text] of await shownBy(at(), operator))
        for (const secret of planted.in(text)) leaks.push(`the ${secret} is in ${place}`);
      trafficOps.repetition = null;
      await ground.untilStatus('emea', 'TrafficOpsReachable', 'True');
      assert.deepEqual(leaks, []);
    });
  }
});
