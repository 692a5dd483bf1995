/** A clone must work on macOS, and in WSL with the Git settings of Windows. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { oldestNodeMajor } from './build/node-versions.ts';
import { projectRoot, readProjectFile } from './project-files.ts';

/** One line per tracked file: mode, hash, stage, line endings and attributes, and the path after a tab. */
const tracked = execFileSync('git', ['ls-files', '-z', '--stage', '--eol'], {
  cwd: projectRoot,
  encoding: 'utf8',
  maxBuffer: 2 ** 26,
})
  .split('\0')
  .filter((line) => line !== '');
const paths = tracked.map((line) => line.slice(line.lastIndexOf('\t') + 1));

test('core.autocrlf changes no file, and none is a symbolic link', () => {
  const unsafe = tracked.filter((line) => !/^100.* attr\/(text=auto eol=lf|-text)\s/.test(line));
  assert.deepEqual(unsafe, []);
});

test('no two files or folders differ only by case', () => {
  const all = paths.flatMap((file) =>
    file.split('/').map((_, at, parts) => parts.slice(0, at + 1).join('/')),
  );
  const spellings = Map.groupBy(new Set(all), (name) => name.normalize().toLowerCase());
  const clashes = [...spellings.values()].filter((names) => names.length > 1);
  assert.deepEqual(clashes, []);
});

test('every path is allowed on a Windows drive', () => {
  const forbidden = /[<>:"\\|?*]|[. ](\/|$)|(^|\/)(con|prn|aux|nul|com\d|lpt\d)(\.|\/|$)/i;
  const refused = paths.filter((file) => forbidden.test(file));
  assert.deepEqual(refused, []);
});

test('the lock file has the native packages for macOS and Alpine', () => {
  const locked = Object.keys(JSON.parse(readProjectFile('package-lock.json')).packages);
  const needed = ['darwin-arm64', 'darwin-x64', 'linux-x64-musl'].map((name) => `@rolldown/binding-${name}`);
  for (const name of needed)
    assert.ok(
      locked.some((folder) => folder.endsWith(name)),
      name,
    );
});

test('with the oldest supported Node.js on Linux, npm installs the native packages', () => {
  // npm silently skips an optional package whose `engines` exclude the Node.js that runs npm.
  const locked: Record<string, { engines?: { node?: string } }> = JSON.parse(
    readProjectFile('package-lock.json'),
  ).packages;
  for (const [folder, { engines }] of Object.entries(locked)) {
    if (!/-linux-(x64|arm64)(-gnu)?$/.test(folder)) continue;
    const oldest = Number(/\d+/.exec(engines?.node ?? '0')?.[0]);
    assert.ok(oldest <= oldestNodeMajor, `delete "engines" of ${folder} in package-lock.json`);
  }
  assert.match(readProjectFile('.npmrc'), /^install-links=false$/m);
});
