import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { readProjectFile } from '../project-files.ts';
import { gatherAssets } from './assets.ts';
import { withDefaultImage } from './chart.ts';
import { writeChecksums } from './checksums.ts';
import { checkTag, imageArchiveName, imageRepository } from './names.ts';
import { publishCommands } from './publish.ts';

test('a repository is converted to lower case, and refused if it is invalid', () => {
  assert.equal(imageRepository('ghcr.io/My-CDN/Traffic.Monitor'), 'ghcr.io/my-cdn/traffic.monitor');
  assert.equal(imageRepository('127.0.0.1:5000/monitor'), '127.0.0.1:5000/monitor');
  for (const name of ['', 'ghcr.io/', 'ghcr.io/cdn/monitor:1.0.0', 'ghcr.io/cdn/monitor-', 'a b'])
    assert.throws(() => imageRepository(name), /is not a valid repository/, name);
});

test('a tag must be the version after a v', () => {
  checkTag('v1.2.3-rc.1', '1.2.3-rc.1');
  for (const tag of ['1.2.3', 'v1.2.4', 'v1.2.3-rc.1', ''])
    assert.throws(() => checkTag(tag, '1.2.3'), /does not match version 1\.2\.3/, tag);
});

test('the packaged chart defaults to the published image wherever it states the default', () => {
  for (const file of ['values.yaml', 'files/default-values.json', 'README.md']) {
    const before = readProjectFile(`helm/traffic-monitor/${file}`);
    const after = withDefaultImage(before, 'ghcr.io/cdn/monitor');
    const changed = after.split('\n').filter((line) => !before.split('\n').includes(line));
    assert.equal(changed.length, 1, file);
    assert.match(changed[0] ?? '', /repository.*ghcr\.io\/cdn\/monitor/, file);
  }
});

test('only a prerelease is marked as one, and the GitHub release comes last', () => {
  const last = (version: string): readonly string[] =>
    publishCommands({ version, image: 'ghcr.io/a/b', assets: '/a', files: ['x'], store: '/s' }).at(-1) ?? [];
  assert.deepEqual(last('1.0.0').slice(0, 4), ['gh', 'release', 'create', 'v1.0.0']);
  assert.ok(!last('1.0.0').includes('--prerelease'));
  assert.ok(last('1.0.0-rc.1').includes('--prerelease'));
});

describe('the assets of a release', () => {
  const version = '1.0.0-rc.1';
  const chart = `traffic-monitor-${version}.tgz`;
  let scratch: string;
  let target: string;
  const build = (architecture: string, ...more: readonly string[]): string => {
    const folder = fs.mkdtempSync(path.join(scratch, architecture));
    const own = [imageArchiveName(version, architecture), `ts_1.0.0~rc.1_${architecture}.deb`];
    for (const name of [...own, 'sbom.json', 'npm.tgz', ...more])
      fs.writeFileSync(path.join(folder, name), architecture);
    writeChecksums(folder);
    return folder;
  };

  beforeEach(() => {
    scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-assets-'));
    target = fs.mkdtempSync(path.join(scratch, 'target'));
  });
  afterEach(() => fs.rmSync(scratch, { recursive: true }));

  test('cover both architectures, with names that GitHub keeps and valid checksums', () => {
    gatherAssets([build('arm64'), build('amd64', chart)], version, target);
    const checked = execFileSync('sha256sum', ['--check', 'SHA256SUMS'], { cwd: target, encoding: 'utf8' });
    assert.deepEqual(checked.trim().replaceAll(': OK', '').split('\n'), [
      'npm.tgz',
      'sbom-amd64.json',
      'sbom-arm64.json',
      chart,
      'traffic-monitor-operator-image-1.0.0-rc.1-amd64.tar',
      'traffic-monitor-operator-image-1.0.0-rc.1-arm64.tar',
      'ts_1.0.0.rc.1_amd64.deb',
      'ts_1.0.0.rc.1_arm64.deb',
    ]);
    assert.equal(fs.readFileSync(path.join(target, 'sbom-arm64.json'), 'utf8'), 'arm64');
  });

  test('are refused if an architecture or the chart is missing, or a file is damaged', () => {
    const [amd64, arm64] = [build('amd64'), build('arm64')];
    assert.throws(() => gatherAssets([amd64], version, target), /run "npm run release" on arm64/);
    assert.throws(() => gatherAssets([amd64, arm64], version, target), /no build has the chart/);
    fs.appendFileSync(path.join(arm64, 'npm.tgz'), '!');
    assert.throws(() => gatherAssets([amd64, arm64], version, target), /do not match their SHA256SUMS/);
  });
});
