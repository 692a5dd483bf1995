// npm run generate: writes the files that are generated from the sources.
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { findTools } from '../e2e/tools/tools.ts';
import { INSTALL_MANIFEST, installManifest } from './chart/install-manifest.ts';
import { generatedFiles } from './generated-files.ts';

const root = path.join(import.meta.dirname, '..');

function write(file: string, text: string): void {
  mkdirSync(path.join(root, path.dirname(file)), { recursive: true });
  writeFileSync(path.join(root, file), text);
  console.log(file);
}

for (const [file, text] of generatedFiles()) write(file, text);

// Helm renders the files above, so this comes last.
const { tools, missing } = findTools(['helm']);
if (tools === null) console.error(`${INSTALL_MANIFEST} was not generated, and may be outdated: ${missing}`);
else write(INSTALL_MANIFEST, installManifest(tools.helm));
