/**
 * Prints the SBOM of the programs as CycloneDX: the npm packages that the build puts into them, and Node.js.
 * `npm run --silent sbom`
 */
import { createHash, randomUUID } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { build } from './build/build.ts';
import { nodePackage } from './build/platform.ts';
import { readProjectFile } from './project-files.ts';

interface LockedPackage {
  readonly version: string;
  readonly license: string;
  /** `sha512-` and the hash in base64. */
  readonly integrity: string;
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license: string;
}

/** @param bundled the folders of the packages, as `build` returns them */
export function createSbom(bundled: readonly string[]): object {
  const { name, version, license } = JSON.parse(readProjectFile('package.json')) as Manifest;
  const components = [...bundled.map(readPackage), readNode()];
  const ref = `${name}@${version}`;
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    serialNumber: `urn:uuid:${randomUUID()}`,
    version: 1,
    metadata: {
      timestamp: new Date().toISOString(),
      component: { 'bom-ref': ref, type: 'application', name, version, licenses: [{ expression: license }] },
    },
    components,
    dependencies: [{ ref, dependsOn: components.map((component) => component['bom-ref']) }],
  };
}

const { packages } = JSON.parse(readProjectFile('package-lock.json')) as {
  readonly packages: Readonly<Record<string, LockedPackage>>;
};

function readPackage(folder: string) {
  const place = folder.slice(folder.indexOf('node_modules/'));
  const locked = packages[place];
  if (locked === undefined) throw new Error(`package-lock.json has no ${place}: run "npm ci"`);
  const { version, license, integrity } = locked;
  const name = place.replace(/^.*node_modules\//, '');
  return {
    'bom-ref': `${name}@${version}`,
    type: 'library',
    name,
    version,
    licenses: [{ expression: license }],
    purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
    hashes: [
      { alg: 'SHA-512', content: Buffer.from(integrity.replace('sha512-', ''), 'base64').toString('hex') },
    ],
  };
}

function readNode() {
  const manifest = fs.readFileSync(path.join(nodePackage, 'package.json'), 'utf8');
  const { version, license } = JSON.parse(manifest) as Manifest;
  const program = fs.readFileSync(path.join(nodePackage, 'bin/node'));
  return {
    'bom-ref': `node@${version}`,
    type: 'platform',
    name: 'node',
    version,
    licenses: [{ expression: license }],
    purl: `pkg:generic/nodejs@${version}`,
    // The whole text also has the licences of the libraries in Node.js.
    externalReferences: [
      { type: 'license', url: `https://raw.githubusercontent.com/nodejs/node/v${version}/LICENSE` },
    ],
    cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:-:*:*:*`,
    hashes: [{ alg: 'SHA-256', content: createHash('sha256').update(program).digest('hex') }],
  };
}

if (import.meta.main) {
  using folder = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tmo-sbom-'));
  console.log(JSON.stringify(createSbom(await build(folder.path)), null, 2));
}
