/** Commands that a release has offered keep working. Only add to these lists. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { programSets } from '../e2e/tools/programs.ts';
import { phases } from './phases.ts';
import { projectRoot, readProjectFile } from './project-files.ts';

const words = (text: string): string[] => text.split(/\s+/);

const releases = {
  b073774: {
    scripts: words(`test test:quick e2e e2e:full check format test:hand-over demo screenshots dashboards
      generate bench sbom tools api:up cluster:up cluster:down`),
    phases: words('packages check quick programs conformance trafficserver browser api chart cluster'),
  },
  '686c391': {
    scripts:
      words(`build prepare test test:quick setup e2e e2e:full check format test:hand-over test:neighbours
      test:ui demo screenshots generate bench release new-version version packages rpm sbom tools api:up
      cluster:up cluster:down`),
    phases: words(
      'check smoke api chart browser programs conformance trafficserver quick browser-slow cluster',
    ),
  },
};

const { scripts } = JSON.parse(readProjectFile('package.json')) as { scripts: Record<string, string> };

for (const [release, offered] of Object.entries(releases)) {
  test(`the npm scripts of ${release} exist, and so do the files that they run`, () => {
    for (const name of offered.scripts) {
      assert.ok(scripts[name] !== undefined, `npm run ${name}`);
      for (const file of scripts[name].match(/\S+\.ts\b/g) ?? [])
        assert.ok(fs.existsSync(path.join(projectRoot, file)), `npm run ${name}: ${file}`);
    }
  });

  test(`npm test has the parts of ${release}, and each has tests`, () => {
    for (const name of offered.phases) {
      const phase = phases.find((one) => one.name === name);
      assert.ok(phase !== undefined && (name === 'packages' || phase.jobs(false).length > 0), name);
    }
  });
}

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
