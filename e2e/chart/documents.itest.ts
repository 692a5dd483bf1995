import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { ControlPlane } from '../api/control-plane.ts';
import type { DocumentCommand } from '../documents/document-commands.ts';
import { commandsOf } from '../documents/runners.ts';
import { DocumentGround, whyNoDocumentGround } from './document-ground.ts';

const missing = whyNoDocumentGround();
if (missing !== null) console.log(`SKIPPED: commands of the documents: ${missing}`);

const namespace = 'traffic-control';
const commands = commandsOf('e2e/chart/documents.itest.ts');
const isLast = ({ title }: DocumentCommand): boolean => title === 'Uninstall';
/** Sorted in the order in which a reader of all documents would run them. */
const blocks = [...commands.filter((block) => !isLast(block)), ...commands.filter(isLast)];

describe('the commands in the documents work', { skip: missing ?? false }, () => {
  let ground: DocumentGround;

  before(async () => {
    ground = await DocumentGround.open();
    ground.attend(namespace);
    await ground.run(
      'kubectl create namespace argocd; kubectl create configmap argocd-cm --namespace argocd',
    );
  });

  after(() => ground?.close());

  for (const { document, title, text } of blocks) {
    test(`${document}: ${title}: ${text.split('\n')[0]}`, async () => {
      const printed = await ground.run(text);
      if (text.startsWith('kubectl auth can-i')) assertNarrow(printed);
      if (title === 'Change') await assertPlaced(ground.plane);
    });
  }

  test('and leave nothing in the cluster', async () => {
    const { admin } = ground.plane;
    const names = (await admin.list('/api/v1/namespaces')).map(({ metadata }) => metadata.name);
    assert.ok(!names.includes(namespace));
    const crds = await admin.list('/apis/apiextensions.k8s.io/v1/customresourcedefinitions');
    assert.deepEqual(crds, []);
  });
});

/** The added group runs in its own zone, not on any node. */
async function assertPlaced(plane: ControlPlane): Promise<void> {
  const sets = await plane.admin.list(`/apis/apps/v1/namespaces/${namespace}/statefulsets`);
  const places = sets.map(({ metadata, spec }) => {
    const { template } = spec as { template: { spec: { nodeSelector?: Record<string, string> } } };
    return [metadata.name, template.spec.nodeSelector];
  });
  assert.deepEqual(places.sort(), [
    ['tm-central', { 'topology.kubernetes.io/zone': 'frankfurt' }],
    ['tm-emea', undefined],
  ]);
}

/** Checks the output of `kubectl auth can-i --list` for monitors, then for the operator. */
function assertNarrow(printed: string): void {
  const [monitor = '', operator = ''] = printed.split(/(?=^Resources )/m);
  const rights = (text: string): string[] =>
    text
      .split('\n')
      .slice(1)
      // Rights that every user has: to list their own rights, and to read the version of the API server.
      .filter((line) => line !== '' && !line.startsWith('self') && !/\[\/[^\]]*\]/.test(line))
      .map((line) => line.replace(/ +/g, ' ').trim());
  assert.deepEqual(rights(monitor).sort(), [
    'configmaps [] [tm-emea] [get list watch]',
    ...[0, 1, 2].map((member) => `leases.coordination.k8s.io [] [tm-emea-${member}] [get update patch]`),
  ]);
  assert.ok(!/\*/.test(rights(operator).join('')), operator);
  assert.ok(rights(operator).includes('secrets [] [traffic-ops] [get]'), operator);
}
