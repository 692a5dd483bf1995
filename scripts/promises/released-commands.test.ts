/** Commands that a release has offered keep working. `public-names.test.ts` checks that none is missing. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { programSets } from '../../e2e/tools/programs.ts';
import { projectRoot, readProjectFile } from '../project-files.ts';

const words = (text: string): string[] => text.split(/\s+/);

test('the files that the npm scripts run exist', () => {
  const { scripts } = JSON.parse(readProjectFile('package.json')) as { scripts: Record<string, string> };
  for (const [name, command] of Object.entries(scripts)) {
    for (const file of command.match(/\S+\.ts\b/g) ?? [])
      assert.ok(fs.existsSync(path.join(projectRoot, file)), `npm run ${name}: ${file}`);
  }
});

test('npm run tools takes the sets and programs of b073774, and prints where the programs are', (t) => {
  const assets = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-assets-'));
  t.after(() => fs.rmSync(assets, { recursive: true }));
  for (const name of programSets.cluster) fs.writeFileSync(path.join(assets, name), '');
  const names = words(`api chart found cluster etcd kube-apiserver kube-controller-manager kubectl
    kube-scheduler kubelet kube-proxy kubeconform coredns helm`);
  const output = execFileSync(process.execPath, [path.join(projectRoot, 'e2e/tools/main.ts'), ...names], {
    env: { KUBEBUILDER_ASSETS: assets },
    encoding: 'utf8',
    stdio: 'pipe',
  });
  assert.deepEqual(words(output.trim()).slice(0, 2), ['etcd', path.join(assets, 'etcd')]);
});
