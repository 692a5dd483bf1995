import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { DocumentGround, whyNoDocumentGround } from './document-ground.ts';

const missing = whyNoDocumentGround();
if (missing !== null) console.log(`SKIPPED: releases that wait for their groups: ${missing}`);

const upgrade = `helm upgrade --install my-cdn helm/traffic-monitor --disable-openapi-validation --set cdn=my-cdn \
  --set trafficOps.url=https://traffic-ops.example.net --set trafficOps.username=USER --set trafficOps.password=PASSWORD \
  --set groups.emea.location=cg-london`;
const waiting = `${upgrade} --set wait.enabled=true`;

describe('a release that waits for its groups, on a real API server,', { skip: missing ?? false }, () => {
  let ground: DocumentGround;

  const images = async (): Promise<string> =>
    ground.run(
      `kubectl get pods --selector app.kubernetes.io/component=monitor --output jsonpath='{..containers[*].image}'`,
    );

  before(async () => {
    ground = await DocumentGround.open();
    ground.attend('default');
  });

  after(() => ground?.close());

  test('is installed when they are ready', async () => {
    await ground.run(`${waiting} --set image.tag=v1`);
    await ground.run('kubectl wait tmg emea --for=condition=Ready --timeout=0');
  });

  test('is upgraded when all monitors have the new image, although no group has changed', async () => {
    await ground.run(`${waiting} --set image.tag=v2`);
    assert.equal(await images(), 'traffic-monitor-operator:v2 traffic-monitor-operator:v2');
  });
});
