import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';
import { temporaryFolder } from '../../common/testing/folders.ts';
import { cacheFolder } from '../tools/tool-cache.ts';
import { Buildah } from './buildah.ts';
import { run } from './host-command.ts';
import { pauseImage } from './node-machine.ts';

const source = path.join(import.meta.dirname, 'pause');

/** Returns the archive of the pod sandbox image, and builds it if it is not cached. */
export async function pauseArchive(): Promise<string> {
  const hash = createHash('sha256');
  for (const file of ['pause.c', 'Dockerfile']) hash.update(fs.readFileSync(path.join(source, file)));
  const archive = path.join(cacheFolder(), 'images', `pause-${hash.digest('hex').slice(0, 16)}.tar`);
  if (!fs.existsSync(archive)) await build(archive);
  return archive;
}

async function build(archive: string): Promise<void> {
  using temporary = temporaryFolder();
  const context = temporary.path;
  const buildah = new Buildah();
  try {
    const program = path.join(context, 'pause');
    await run('cc', '-Os', '-static', '-s', '-o', program, path.join(source, 'pause.c'));
    fs.mkdirSync(path.dirname(archive), { recursive: true });
    await buildah.build({ name: pauseImage, dockerfile: path.join(source, 'Dockerfile'), context }, archive);
  } finally {
    await buildah.close();
  }
}
