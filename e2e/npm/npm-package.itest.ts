import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { readBuildInfo } from '../../common/program-info.ts';
import { testFolder } from '../../common/testing/folders.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { commands } from '../../scripts/build/programs.ts';
import { listProjectFiles, projectRoot, readProjectFile } from '../../scripts/project-files.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';
import { oldestNode, oldestNodeFolder } from '../tools/oldest-node.ts';

const world = { edges: 6, cachegroups: 2, intervals: { health: 300, trafficOps: 500 } };

/** The folder of `node`, keyed by version. */
const nodes = new Map([
  [process.versions.node, path.dirname(process.execPath)],
  [oldestNode, oldestNodeFolder],
]);

describe('the npm package', () => {
  const folder = testFolder({ after });
  const commandFile = (name: string): string => path.join(folder, 'user/node_modules/.bin', name);

  /** Runs a program in a folder, with a Node.js, and returns its output. */
  const run = (cwd: string, nodeFolder: string, command: string, ...args: readonly string[]): string => {
    const env = { ...process.env, PATH: `${nodeFolder}:${process.env['PATH']}` };
    const { status, stdout, stderr, error } = spawnSync(command, args, { cwd, env, encoding: 'utf8' });
    assert.equal(status, 0, `${command}: ${error?.message ?? stderr}`);
    return stdout;
  };

  before(() => {
    // Work in a copy, because `npm pack` rebuilds `dist` and other tests may do the same.
    const clone = path.join(folder, 'clone');
    const kept = listProjectFiles().filter((file) => !file.startsWith('e2e/'));
    for (const file of kept) fs.cpSync(path.join(projectRoot, file), path.join(clone, file));
    fs.symlinkSync(path.join(projectRoot, 'node_modules'), path.join(clone, 'node_modules'));
    const here = path.dirname(process.execPath);
    const [tarball = ''] = run(clone, here, 'npm', 'pack', '--silent').trim().split('\n').slice(-1);
    const user = path.join(folder, 'user');
    fs.mkdirSync(user);
    // Works without a registry, because the package needs no others.
    run(user, here, 'npm', 'install', '--offline', '--no-audit', path.join(clone, tarball));
  });

  test('has the programs and their documents, and no sources or tests', () => {
    const installed = path.join(folder, 'user/node_modules/traffic-monitor-operator');
    const files = fs.readdirSync(installed, { recursive: true, encoding: 'utf8' });
    for (const file of [
      'README.md',
      'LICENSE',
      'NOTICE',
      'docs/reference/configuration.md',
      'dist/build.json',
    ])
      assert.ok(files.includes(file), file);
    for (const file of ['openapi.json', 'traffic_monitor.schema.json', 'traffic_ops.schema.json'])
      assert.ok(files.includes(`dist/schemas/${file}`), file);
    assert.deepEqual(
      files.filter((file) => file.endsWith('.ts')),
      [],
    );
    assert.deepEqual(fs.readdirSync(path.join(folder, 'user/node_modules/.bin')).sort(), [
      ...Object.keys(commands).sort(),
    ]);
  });

  test('installs no other package, and leaves the manifest of the clone as it was', () => {
    assert.deepEqual(
      fs.readdirSync(path.join(folder, 'user/node_modules')).filter((name) => name[0] !== '.'),
      ['traffic-monitor-operator'],
    );
    assert.equal(
      fs.readFileSync(path.join(folder, 'clone/package.json'), 'utf8'),
      readProjectFile('package.json'),
    );
  });

  test('bundles only packages that an audit without the development ones sees', () => {
    const file = path.join(folder, 'user/node_modules/traffic-monitor-operator/dist/LICENSES.packages');
    const bundled = [...fs.readFileSync(file, 'utf8').matchAll(/(?:^|-{80}\n)(\S+) \d\S*: /g)];
    const { packages } = JSON.parse(readProjectFile('package-lock.json'));
    assert.ok(bundled.length > 20);
    for (const [, name] of bundled) assert.ok(!packages[`node_modules/${name}`]?.dev, name);
  });

  for (const [version, nodeFolder] of nodes) {
    const missing = fs.existsSync(nodeFolder) ? false : `no Node.js ${version}: run "npm run setup"`;

    describe(`on Node.js ${version}`, { skip: missing }, () => {
      for (const name of Object.keys(commands))
        test(`${name} prints its version`, () => {
          const output = run(folder, nodeFolder, commandFile(name), '--version');
          assert.equal(output.split(' ').slice(0, 2).join(' ').trim(), `${name} ${readBuildInfo().version}`);
        });

      test('the monitor polls a CDN, and serves the web UI and CrStates', async (t) => {
        const cdn = await SimulatedCdn.start({ world });
        t.after(() => cdn.close());
        const files = await MonitorFolder.create(t, cdn);
        const child = files.start(t, [path.join(nodeFolder, 'node'), commandFile('traffic-monitor')]);
        await files.untilOpen(child);
        const states = Object.values(await files.states());
        assert.deepEqual(
          states.map(({ isAvailable }) => isAvailable),
          cdn.world.caches.map(() => true),
        );
        assert.match((await files.get('/')).text, /<title>Traffic Monitor/);
      });
    });
  }

  test('the demo starts monitors from the package', () => {
    const here = path.dirname(process.execPath);
    const output = run(folder, here, commandFile('traffic-monitor-demo'), '--legacy', '--seconds', '1');
    assert.match(output, / counts +66 caches, /);
  });
});
