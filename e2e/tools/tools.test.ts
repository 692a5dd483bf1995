import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, test } from 'node:test';
import { installTools } from './install.ts';
import { kubernetesVersions } from './programs.ts';
import { cacheFolder, toolFolder, withLock } from './tool-cache.ts';
import { findTools, whyMissing } from './tools.ts';

const noPackages = process.platform !== 'linux' || process.arch !== 'x64';

describe('the cache', () => {
  const home = path.join(os.homedir(), '.cache', 'traffic-monitor-operator');
  const table: readonly (readonly [what: string, environment: NodeJS.ProcessEnv, folder: string])[] = [
    ['no variable is set', {}, home],
    ['XDG_CACHE_HOME is set', { XDG_CACHE_HOME: '/xdg' }, '/xdg/traffic-monitor-operator'],
    ['XDG_CACHE_HOME is relative, and so ignored', { XDG_CACHE_HOME: 'xdg' }, home],
    [
      'TRAFFIC_MONITOR_OPERATOR_CACHE overrides XDG_CACHE_HOME',
      { XDG_CACHE_HOME: '/xdg', TRAFFIC_MONITOR_OPERATOR_CACHE: '/own' },
      '/own',
    ],
  ];
  for (const [what, environment, folder] of table) {
    test(`has the right folder when ${what}`, () => assert.equal(cacheFolder(environment), folder));
  }

  test('each version has its own folder', () => {
    assert.equal(new Set(kubernetesVersions.map(toolFolder)).size, kubernetesVersions.length);
  });
});

describe('the programs', () => {
  const variables = ['KUBEBUILDER_ASSETS', 'TRAFFIC_MONITOR_OPERATOR_CACHE', 'PATH'];
  const before = variables.map((name) => [name, process.env[name]] as const);
  let scratch: string;
  const micromamba = (script: string): void =>
    fs.writeFileSync(path.join(scratch, 'micromamba'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  /** Fakes `micromamba create` with empty programs. */
  const creating = `while [ "$1" != --prefix ]; do shift; done; mkdir "$2" "$2/bin"; cd "$2/bin"; touch helm etcd`;

  beforeEach(() => {
    scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-tools-'));
    delete process.env['KUBEBUILDER_ASSETS'];
    process.env['TRAFFIC_MONITOR_OPERATOR_CACHE'] = path.join(scratch, 'cache');
    process.env['PATH'] = `${scratch}:/usr/bin:/bin`;
  });

  afterEach(() => {
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
    fs.rmSync(scratch, { recursive: true, force: true });
  });

  test('in KUBEBUILDER_ASSETS are preferred, for the newest version', () => {
    for (const name of ['etcd', 'kubectl']) fs.writeFileSync(path.join(scratch, name), '');
    process.env['KUBEBUILDER_ASSETS'] = scratch;
    assert.deepEqual(findTools(['etcd', 'kubectl']), {
      missing: null,
      tools: { etcd: path.join(scratch, 'etcd'), kubectl: path.join(scratch, 'kubectl') },
    });
    assert.match(
      whyMissing(['etcd'], '1.31') ?? '',
      /^Kubernetes 1\.31: etcd not found\. Run "npm run tools"$/,
    );
  });

  test('are missing until they are installed', { skip: noPackages }, async () => {
    assert.match(
      whyMissing(['helm']) ?? '',
      /helm not found\. Run "npm run tools", or set KUBEBUILDER_ASSETS/,
    );
    micromamba(creating);
    const folder = await installTools('1.34');
    assert.deepEqual(findTools(['helm']), { missing: null, tools: { helm: path.join(folder, 'bin/helm') } });
    assert.notEqual(whyMissing(['helm'], '1.31'), null);
    micromamba('exit 1');
    assert.equal(await installTools('1.34'), folder, 'installed only once');
  });

  test('are not found after an interrupted installation, and the next one works', {
    skip: noPackages,
  }, async () => {
    micromamba(`${creating}; kill -9 $$`);
    await assert.rejects(installTools('1.34'), /micromamba failed: SIGKILL/);
    assert.notEqual(whyMissing(['helm']), null);
    fs.mkdirSync(`${toolFolder('1.34')}.unfinished/bin`, { recursive: true });
    micromamba(creating);
    await installTools('1.34');
    assert.equal(whyMissing(['helm']), null);
  });

  test('cannot be installed without micromamba, and the error names the alternative', {
    skip: noPackages,
  }, async () => {
    process.env['PATH'] = scratch;
    await assert.rejects(
      installTools('1.34'),
      /micromamba not found\. Install it, or set KUBEBUILDER_ASSETS/,
    );
  });
});

test('two actions with the same name run one after the other', {
  skip: process.platform !== 'linux',
}, async () => {
  const events: string[] = [];
  const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
  const { promise: waited, resolve: wait } = Promise.withResolvers<void>();
  const name = `test-${process.pid}`;
  const first = withLock(name, assert.fail, async () => {
    begin();
    await waited;
    events.push('first');
  });
  await begun;
  const second = withLock(name, wait, async () => {
    events.push('second');
  });
  await Promise.all([first, second]);
  assert.deepEqual(events, ['first', 'second']);
});
