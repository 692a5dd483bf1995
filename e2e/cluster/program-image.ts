import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { BUILD_FILE } from '../../common/program-info.ts';
import { temporaryFolder } from '../../common/testing/folders.ts';
import { writeImageBase } from '../../scripts/image-base.ts';
import { writeImageFiles } from '../../scripts/image-files.ts';
import { cacheFolder } from '../tools/tool-cache.ts';
import { Buildah } from './buildah.ts';

/** The image of the operator and the monitor. */
export const programImage = 'localhost/traffic-monitor-operator:e2e';

const root = path.join(import.meta.dirname, '../..');

/** Returns the archive of the image built from the project's Dockerfile. Rebuilds only after a change. */
export async function programArchive(): Promise<string> {
  using content = temporaryFolder();
  await writeImageFiles(path.join(content.path, 'image'));
  return await archiveOf(content.path);
}

async function archiveOf(content: string): Promise<string> {
  const folder = path.join(cacheFolder(), 'images');
  const prefix = 'programs-';
  const archive = path.join(folder, `${prefix}${hashOf(path.join(content, 'image/app'))}.tar`);
  if (fs.existsSync(archive)) return archive;
  fs.mkdirSync(folder, { recursive: true });
  await build(content, archive);
  // Removes older archives: each is as large as Node.js.
  for (const name of fs.readdirSync(folder)) {
    if (name.startsWith(prefix) && name !== path.basename(archive)) fs.rmSync(path.join(folder, name));
  }
  return archive;
}

/** Hashes the programs and the other inputs of the image. */
function hashOf(app: string): string {
  const hash = createHash('sha256');
  for (const file of ['Dockerfile', 'scripts/image-base.ts', 'scripts/image-files.ts', 'package-lock.json'])
    hash.update(fs.readFileSync(path.join(root, file)));
  for (const name of fs.readdirSync(app, { recursive: true, encoding: 'utf8' }).sort()) {
    // The build file contains a timestamp.
    if (name === BUILD_FILE || fs.statSync(path.join(app, name)).isDirectory()) continue;
    hash.update(`\0${name}\0`).update(fs.readFileSync(path.join(app, name)));
  }
  return hash.digest('hex').slice(0, 16);
}

async function build(content: string, archive: string): Promise<void> {
  console.log('building the image of operator and monitor');
  const buildah = new Buildah();
  try {
    writeImageBase(path.join(content, 'base'));
    const image = { name: programImage, dockerfile: path.join(root, 'Dockerfile'), context: root };
    const buildArguments = { REVISION: 'e2e' };
    await buildah.build({ ...image, buildArguments, readyStages: { files: content } }, archive);
  } finally {
    await buildah.close();
  }
}
