import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readProjectFile } from './project-files.ts';

interface Manifest {
  readonly dependencies: Readonly<Record<string, string>>;
  readonly devDependencies: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

interface LockedPackage {
  readonly integrity?: string;
  readonly optional?: boolean;
  readonly hasInstallScript?: boolean;
}

const manifest = JSON.parse(readProjectFile('package.json')) as Manifest;
const { packages } = JSON.parse(readProjectFile('package-lock.json')) as {
  readonly packages: Readonly<Record<string, LockedPackage>>;
};
const page = readProjectFile('CONTRIBUTING.md');

/** The packages in the first column of the table below a title. */
function packagesBelow(title: string): string[] {
  const [, section = ''] = page.split(`\n## ${title}\n`);
  const rows = (section.split('\n## ')[0] ?? '').split('\n').filter((line) => line.startsWith('| `'));
  return rows.flatMap((row) =>
    [...(row.split('|')[1] ?? '').matchAll(/`([^`]+)`/g)].map(([, name = '']) => name),
  );
}

test('CONTRIBUTING.md has every package, and no other', () => {
  assert.deepEqual(packagesBelow('Runtime packages').sort(), Object.keys(manifest.dependencies).sort());
  assert.deepEqual(
    packagesBelow('Development packages').sort(),
    Object.keys(manifest.devDependencies).sort(),
  );
});

test('every package is pinned to one version', () => {
  const { node, ...others }: Manifest['dependencies'] = {
    ...manifest.dependencies,
    ...manifest.devDependencies,
  };
  assert.equal(node, 'file:scripts/node');
  const platforms = JSON.parse(readProjectFile('scripts/node/package.json')) as Manifest;
  const all = { ...others, ...platforms.optionalDependencies };
  for (const [name, version] of Object.entries(all)) assert.match(version, /^\d+\.\d+\.\d+$/, name);
});

test('the lock file has the hash of every package', () => {
  const ours = ['', 'node_modules/node', 'scripts/node'];
  for (const [name, { integrity }] of Object.entries(packages)) {
    if (ours.includes(name)) continue;
    assert.match(integrity ?? '', /^sha512-/, name);
  }
});

test('no package has an install script', () => {
  const withScript = Object.entries(packages).filter(([, { hasInstallScript }]) => hasInstallScript === true);
  assert.deepEqual(withScript, []);
});

test('Node.js is installed within scripts/node', () => {
  // Elsewhere, npm removes node_modules/.bin/node with the packages of the other platforms.
  const places = Object.keys(packages).filter((name) => /\/node-\w+-\w+$/.test(name));
  assert.equal(places.length, 2);
  for (const place of places) assert.match(place, /^scripts\/node\/node_modules\//);
});
