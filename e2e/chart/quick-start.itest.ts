import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { readProjectFile } from '../../scripts/project-files.ts';
import { isCommand, singleCommands } from '../documents/document-commands.ts';
import { codeIn } from '../documents/markdown.ts';
import { commandsOf } from '../documents/runners.ts';
import { DocumentGround, whyNoDocumentGround } from './document-ground.ts';

const missing = whyNoDocumentGround();
if (missing !== null) console.log(`SKIPPED: quick starts: ${missing}`);

const chartPage = 'helm/traffic-monitor/README.md';
const namespace = 'traffic-control';
const blocks = commandsOf('e2e/chart/quick-start.itest.ts');

/** The commands in the notes of `helm install`. */
function notesIn(printed: string): readonly string[] {
  const notes = printed.slice(printed.indexOf('\nNOTES:'));
  return singleCommands(notes).filter(isCommand);
}

describe('the shortest way to a monitored CDN works', { skip: missing ?? false }, () => {
  let ground: DocumentGround;
  let notes: readonly string[] = [];

  before(async () => {
    ground = await DocumentGround.open();
  });

  after(() => ground?.close());

  test('with the README', async () => {
    ground.attend(namespace);
    for (const { text } of blocks.filter(({ document }) => document === 'README.md')) {
      const printed = await ground.run(text);
      assert.match(printed, /^first /m, 'one line a group');
      notes = notesIn(printed);
    }
  });

  test('and with the notes of helm install', async () => {
    // Without credentials, and for routers outside of the cluster, the notes are longer.
    const more = await ground.run(
      `helm install my-cdn helm/traffic-monitor --namespace ${namespace} --dry-run=client --set cdn=my-cdn ` +
        '--set trafficOps.url=https://traffic-ops.example.net --set routerService.type=NodePort',
    );
    const commands = [...new Set([...notes, ...notesIn(more)])];
    const isLast = (command: string): boolean => command.startsWith('kubectl delete crd');
    assert.ok(commands.length >= 5 && commands.some(isLast), `${commands}`);
    await ground.plane.until('the Service of the routers', async () => {
      return (
        (await ground.plane.admin.get(`/api/v1/namespaces/${namespace}/services/traffic-monitor-my-cdn`)) !==
        null
      );
    });
    for (const command of commands.filter((one) => !isLast(one)))
      assert.notEqual(await ground.run(command), '', command);
    await ground.run(`helm uninstall my-cdn --namespace ${namespace}`);
    for (const command of commands.filter(isLast)) await ground.run(command);
  });

  test('with the page of the chart', async () => {
    const [values] = codeIn(chartPage, readProjectFile(chartPage)).fences.filter(
      ({ language }) => language === 'yaml',
    );
    fs.writeFileSync(path.join(ground.shell.folder, 'my-cdn.yaml'), ground.here(values?.text ?? ''));
    // The page creates its namespace, and deleting the README's would take long.
    const other = 'chart-page';
    ground.attend(other);
    for (const { text } of blocks.filter(({ document }) => document === chartPage))
      await ground.run(text.replaceAll(namespace, other));
  });

  test('with a CDN file instead of Traffic Ops, whose mistakes fail the release', async () => {
    const [page, other] = ['docs/guides/cdn-file.md', 'cdn-file'];
    const example = codeIn(page, readProjectFile(page)).fences[0]?.text ?? '';
    const command = blocks.find(({ document }) => document === page)?.text.replaceAll(namespace, other) ?? '';
    const release = (text: string): Promise<string> => {
      fs.writeFileSync(path.join(ground.shell.folder, 'cdn.yaml'), text);
      // The release of the chart's page owns the CRD.
      return ground.run(`${command} --set crds.enabled=false`);
    };
    ground.attend(other);
    assert.doesNotMatch(await release(example), /Traffic Ops|WARNING/);
    const polled = `kubectl get tmg uk fr --namespace ${other} --output 'jsonpath={.items[*].status.cachegroups[*]}'`;
    await ground.plane.until(
      'both groups to poll',
      async () => (await ground.run(polled)) === 'london paris',
    );
    await assert.rejects(release(example.replace('48.9', 'north')), /line 16: latitude of cachegroup/);
  });
});

test('the examples name an image, and install into the namespace that they create', () => {
  for (const page of ['README.md', chartPage]) {
    const code = codeIn(page, readProjectFile(page)).fences.map(({ text }) => text);
    assert.match(code.join('\n'), /image\.repository=|^image:\n +repository: /m, page);
    const [first, ...others] = blocks
      .filter(({ document }) => document === page)
      .flatMap(({ text }) => singleCommands(text));
    assert.equal(first, `kubectl create namespace ${namespace}`, page);
    for (const command of others) assert.ok(command.includes(`--namespace ${namespace}`), command);
  }
});
