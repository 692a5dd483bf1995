import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { findObstacles } from './obstacles.ts';

describe('findObstacles', () => {
  const variables = ['PATH', 'KUBEBUILDER_ASSETS', 'TRAFFIC_MONITOR_OPERATOR_CACHE'] as const;
  const before = variables.map((name) => [name, process.env[name]] as const);
  let scratch: string;
  let clone: string;
  let release: string;

  beforeEach(() => {
    scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-obstacles-'));
    clone = path.join(scratch, 'clone');
    release = path.join(scratch, 'release');
    execFileSync('git', ['init', '--quiet', clone]);
    const bin = path.join(scratch, 'bin');
    fs.mkdirSync(bin);
    for (const name of ['git', 'sh']) {
      const real = execFileSync('sh', ['-c', 'command -v "$1"', 'sh', name], { encoding: 'utf8' });
      fs.symlinkSync(real.trim(), path.join(bin, name));
    }
    for (const name of ['buildah', 'dpkg-deb', 'rpmbuild', 'helm'])
      fs.writeFileSync(path.join(bin, name), '', { mode: 0o755 });
    process.env['PATH'] = bin;
    process.env['KUBEBUILDER_ASSETS'] = bin;
  });

  afterEach(() => {
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
    fs.rmSync(scratch, { recursive: true, force: true });
  });

  test('reports nothing for a clean clone and a new or empty folder', async () => {
    assert.deepEqual(await findObstacles(release, clone), []);
    fs.mkdirSync(release);
    assert.deepEqual(await findObstacles(release, clone), []);
  });

  test('reports no missing Helm for a release without the chart', async () => {
    fs.rmSync(path.join(scratch, 'bin/helm'));
    process.env['TRAFFIC_MONITOR_OPERATOR_CACHE'] = scratch;
    assert.match((await findObstacles(release, clone)).join(), /helm not found/);
    assert.deepEqual(await findObstacles(release, clone, false), []);
  });

  test('reports uncommitted changes, a non-empty folder and missing programs, with what to do', async () => {
    fs.writeFileSync(path.join(clone, 'changed.ts'), '');
    fs.mkdirSync(release);
    fs.writeFileSync(path.join(release, 'old.tgz'), '');
    fs.rmSync(path.join(scratch, 'bin/rpmbuild'));
    assert.deepEqual(await findObstacles(release, clone), [
      'uncommitted changes; commit or remove them:\n?? changed.ts',
      `${release} is not empty; delete it, or name another folder: npm run release -- FOLDER`,
      'rpmbuild not found; on Debian, "npm run setup" as root installs what is missing',
    ]);
  });
});
