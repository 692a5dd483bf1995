import fs from 'node:fs';
import path from 'node:path';
import { projectRoot } from '../project-files.ts';
import { build } from './build.ts';
import { nodePackage } from './platform.ts';
import type { ProgramName } from './programs.ts';

/** Builds programs into a folder with all licences, and copies Node.js to the path `node`. */
export async function buildWithNode(
  folder: string,
  wanted: readonly ProgramName[],
  node: string,
): Promise<void> {
  await build(folder, wanted);
  const copies = [
    [path.join(projectRoot, 'LICENSE'), path.join(folder, 'LICENSE')],
    [path.join(projectRoot, 'NOTICE'), path.join(folder, 'NOTICE')],
    [path.join(nodePackage, 'LICENSE'), path.join(folder, 'LICENSE.nodejs')],
    [path.join(nodePackage, 'bin/node'), node],
  ] as const;
  for (const [from, to] of copies) {
    fs.mkdirSync(path.dirname(to), { recursive: true });
    fs.copyFileSync(from, to);
  }
}
