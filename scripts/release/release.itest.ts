import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { load } from 'js-yaml';
import { testFolder } from '../../common/testing/folders.ts';
import { hasProgram } from '../../e2e/cluster/host-command.ts';
import { whyMissing } from '../../e2e/tools/tools.ts';
import { architecture } from '../build/platform.ts';
import { packChart } from './chart.ts';
import { buildImageArchive } from './image.ts';
import { packNpmPackage } from './npm-package.ts';
import { writeRelease } from './release.ts';
import { projectVersion } from './version.ts';

/** Helm stores a chart in a Secret of at most 1 MiB, where its size doubles. */
const maxChartBytes = 300_000;

const missing = whyMissing(['helm']) ?? (hasProgram('buildah') ? null : 'buildah not found');

/** Links in documents, and runbooks of alert rules, that lead to no file in the folder. */
function deadLinks(folder: string): readonly string[] {
  return fs.readdirSync(folder, { recursive: true, encoding: 'utf8' }).flatMap((file) => {
    if (!/\.md$|^rules\//.test(file)) return [];
    const text = fs.readFileSync(path.join(folder, file), 'utf8');
    const links = [...text.matchAll(/\]\(([^)\s#]+)[^)\s]*\)/g)]
      .map(([, link = '']) => link)
      .filter((link) => !/^[a-z]+:/.test(link))
      .map((link) => path.join(path.dirname(file), link));
    const runbooks = [...text.matchAll(/^ +runbook: (.+)$/gm)].map(([, runbook = '']) => runbook);
    return [...links, ...runbooks]
      .filter((target) => !fs.existsSync(path.join(folder, target)))
      .map((target) => `${file}: ${target}`);
  });
}

describe('a release', { skip: missing ?? false }, () => {
  const version = projectVersion();
  const scratch = testFolder({ after });
  const folder = path.join(scratch, 'release');
  const chart = path.join(scratch, 'traffic-monitor');
  const archive = `traffic-monitor-operator-image-${version}-${architecture}.tar`;
  const chartPackage = `traffic-monitor-${version}.tgz`;
  const npmPackage = `traffic-monitor-operator-${version}.tgz`;
  const run = (program: string, ...args: readonly string[]): string =>
    execFileSync(program, args, { cwd: folder, encoding: 'utf8', maxBuffer: 2 ** 26 });

  before(async () => {
    // The tests of the Debian and RPM packages build these.
    await writeRelease(folder, [packNpmPackage, packChart, buildImageArchive]);
    run('tar', '--extract', `--file=${chartPackage}`, `--directory=${scratch}`);
  });

  test('has all files, with their checksums', () => {
    const files = [chartPackage, npmPackage, archive, 'sbom.json'].sort();
    assert.deepEqual(fs.readdirSync(folder).sort(), ['SHA256SUMS', ...files].sort());
    const checked = run('sha256sum', '--check', '--strict', 'SHA256SUMS').trim().split('\n').sort();
    assert.deepEqual(
      checked,
      files.map((name) => `${name}: OK`),
    );
  });

  test('has the same version everywhere', () => {
    const read = (file: string): string => fs.readFileSync(file, 'utf8');
    const inPackage = (file: string): string =>
      run('tar', '--extract', '--to-stdout', `--file=${npmPackage}`, `package/${file}`);
    const documents = {
      chart: load(read(path.join(chart, 'Chart.yaml'))),
      package: JSON.parse(inPackage('package.json')),
      build: JSON.parse(inPackage('dist/build.json')),
      sbom: JSON.parse(read(path.join(folder, 'sbom.json'))).metadata.component,
    } as Readonly<Record<string, { readonly version: string; readonly appVersion?: string }>>;
    for (const [name, document] of Object.entries(documents)) assert.equal(document.version, version, name);
    assert.equal(documents['chart']?.appVersion, version);
  });

  test('has docs and alerts whose links stay within their package', () => {
    run('tar', '--extract', `--file=${npmPackage}`, `--directory=${scratch}`);
    assert.deepEqual([deadLinks(chart), deadLinks(path.join(scratch, 'package'))], [[], []]);
    assert.ok(fs.existsSync(path.join(chart, 'docs/runbooks/TrafficMonitorCachegroupDown.md')));
    for (const unpacked of [chart, path.join(scratch, 'package')])
      assert.ok(fs.existsSync(path.join(unpacked, 'CHANGELOG.md')), unpacked);
    for (const file of ['rules/availability.yaml', 'dashboards/cdn-overview.json'])
      assert.ok(fs.existsSync(path.join(scratch, 'package/helm/traffic-monitor', file)), file);
  });

  test('has a chart that Helm can store', () => {
    const { size } = fs.statSync(path.join(folder, chartPackage));
    assert.ok(size < maxChartBytes, `${size} bytes`);
  });

  test('has an image that can be loaded, with the name in the values of the chart', () => {
    const { image } = load(fs.readFileSync(path.join(chart, 'values.yaml'), 'utf8')) as {
      readonly image: { readonly repository: string };
    };
    const policy = path.join(scratch, 'policy.json');
    fs.writeFileSync(policy, JSON.stringify({ default: [{ type: 'insecureAcceptAnything' }] }));
    const store = ['--storage-driver=vfs', `--root=${scratch}/store`, `--runroot=${scratch}/run`];
    run('buildah', ...store, 'pull', `--signature-policy=${policy}`, `docker-archive:${archive}`);
    const name = `docker.io/library/${image.repository}:${version}`;
    const inspected = JSON.parse(run('buildah', ...store, 'inspect', '--type=image', name)) as {
      readonly Docker: { readonly config: { readonly Labels: Readonly<Record<string, string>> } };
    };
    assert.equal(inspected.Docker.config.Labels['org.opencontainers.image.version'], version);
  });
});
