import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { testFolder } from '../common/testing/folders.ts';
import { until } from '../common/testing/waiting.ts';
import { BackgroundProgram } from '../e2e/api/background-program.ts';
import { singleCommands } from '../e2e/documents/document-commands.ts';
import { commandsOf } from '../e2e/documents/runners.ts';
import { freePort } from '../sim/listening.ts';
import { basePackages, writeImageBase } from './image-base.ts';
import { writeImageFiles } from './image-files.ts';
import { listPrograms } from './image-programs.ts';
import { readProjectFile } from './project-files.ts';

describe('the image', () => {
  const image = testFolder({ after });
  let files: readonly string[] = [];

  before(async () => {
    // The builder's umask may forbid others to read files.
    const umask = process.umask(0o077);
    writeImageBase(image);
    await writeImageFiles(image);
    process.umask(umask);
    files = fs.readdirSync(image, { recursive: true, encoding: 'utf8' });
  });

  /** Starts Node.js like a container: only with what is in the image. */
  const start = (...args: readonly string[]): string => {
    const node = path.join(image, 'usr/local/bin/node');
    const options = { cwd: path.join(image, 'app'), env: {}, encoding: 'utf8', timeout: 60_000 } as const;
    const { stdout, stderr } = spawnSync(node, args, options);
    return stdout + stderr;
  };
  const read = (file: string): string => fs.readFileSync(path.join(image, file), 'utf8');

  // The programs report these errors only after all their imports are loaded.
  for (const [program, error] of [
    ['monitor/main.ts', /^Error starting service: The --opsCfg argument is required\b/],
    ['monitor/compare.ts', /^the argument --ours is required/],
    ['operator/main.ts', /^Error starting operator: kubeconfig not usable/],
    ['operator/release/main.ts', /^usage: /],
  ] as const)
    test(`is enough for ${program} to start`, () => assert.match(start(program), error));

  test('has no sources, no tests and no types', () => {
    assert.deepEqual(
      files.filter((file) => /\.ts$|\.map$|\/testing\//.test(file) && !isLink(file)),
      [],
    );
  });
  const isLink = (file: string): boolean => fs.lstatSync(path.join(image, file)).isSymbolicLink();

  test('has the runbooks that monitors and operator serve', () => {
    assert.match(read('app/docs/runbooks/TrafficMonitorsDown.md'), /^## What to do$/m);
  });

  test('has no program except Node.js and the script that starts the monitor with it', () => {
    assert.deepEqual(listPrograms(image), ['usr/local/bin/node', 'usr/local/bin/traffic-monitor']);
    assert.match(read('usr/local/bin/traffic-monitor'), /^#!\/usr\/local\/bin\/node /);
    const help = start(path.join(image, 'usr/local/bin/traffic-monitor'), 'status', '--help');
    assert.match(help, /^usage: traffic-monitor status /);
  });

  test('has the licence of each of its parts', () => {
    assert.match(read('app/LICENSE'), /Apache License/);
    assert.match(read('app/NOTICE'), /traffic-monitor-operator/);
    assert.match(read('app/LICENSE.nodejs'), /^- OpenSSL, located at deps\/openssl/m);
    assert.match(read('app/LICENSES.packages'), /^undici \S+: MIT$/m);
    for (const name of basePackages) {
      const named = read(`usr/share/doc/${name}/copyright`).match(
        /\/usr\/share\/common-licenses\/[\w.-]*\w/g,
      );
      assert.ok(named !== null, name);
      for (const file of named) assert.notEqual(read(file), '', file);
    }
  });

  test('can be read by every user, and changed only by root', () => {
    const modes = files
      .filter((file) => !isLink(file))
      .map((file) => (fs.statSync(path.join(image, file)).mode & 0o777).toString(8));
    assert.deepEqual(new Set(modes), new Set(['755', '644']));
  });

  // No Docker engine runs here. So the image is the root of a process, which also has none of the machine's libraries.
  const skip = process.getuid?.() !== 0 && 'needs root';
  test("runs a monitor and `status` with the arguments of the manual's `docker run`", { skip }, async (t) => {
    const port = await freePort();
    const [prepare = '', run = '', exec = ''] = singleCommands(
      commandsOf('scripts/image-files.itest.ts')[0]?.text ?? '',
    );
    const mounted = (folder: string) => `${image}${new RegExp(`--volume ${folder}:(/\\w+)`).exec(run)?.[1]}`;
    const data = prepare.split(' ').at(-1) ?? '';
    assert.equal(spawnSync('install', [...prepare.split(' ').slice(2, -1), mounted(data)]).status, 0);
    fs.mkdirSync(mounted('/etc/cdn-monitor'));
    fs.writeFileSync(
      `${mounted('/etc/cdn-monitor')}/cdn.yaml`,
      `name: my-cdn
profiles: { default: { health.service.url: "http://\${hostname}:${port}/healthz" } }
cachegroups: { london: { caches: { edge-1: { ip: 127.0.0.1 } } } }`,
    );
    const dockerfile = readProjectFile('Dockerfile');
    const inImage = [`--userspec=${/^USER (.*)/m.exec(dockerfile)?.[1]}`, image];
    const [node = '', ...flags]: string[] = JSON.parse(/^ENTRYPOINT (.*)/m.exec(dockerfile)?.[1] ?? '');
    const [script, ...args] = run
      .replace(/^.*operator:\S+ /, '')
      .replace(':8080', `127.0.0.1:${port}`)
      .split(' ');
    const monitor = new BackgroundProgram(
      'monitor',
      'chroot',
      [...inImage, node, ...flags, `/app/${script}`, ...args],
      image,
    );
    monitor.start();
    t.after(() => monitor.stop(0));
    const status = [...inImage, ...exec.split(' ').slice(3), '--url', `http://127.0.0.1:${port}`];
    await until('`status` to find all well', () => {
      assert.ok(monitor.running, monitor.logTail);
      return spawnSync('chroot', status).status === 0;
    });
    await monitor.stop(60_000);
    assert.ok(fs.readdirSync(mounted(data)).some((name) => name.endsWith('.history')));
  });
});
