/**
 * `npm run release -- [options] [FOLDER]`: builds all packages of this version into a folder, by default `release`.
 * CONTRIBUTING.md lists the options.
 */
import path from 'node:path';
import { parseArgs } from 'node:util';
import { projectRoot } from '../project-files.ts';
import { checkTag, imageRepository, LOCAL_IMAGE } from './names.ts';
import { findObstacles } from './obstacles.ts';
import { releaseParts, writeRelease } from './release.ts';
import { projectVersion } from './version.ts';

try {
  const { values, positionals } = parseArgs({
    options: {
      tag: { type: 'string' },
      image: { type: 'string', default: LOCAL_IMAGE },
      chart: { type: 'boolean', default: true },
    },
    allowNegative: true,
    allowPositionals: true,
  });
  const folder = path.resolve(positionals[0] ?? path.join(projectRoot, 'release'));
  if (values.tag !== undefined) checkTag(values.tag, projectVersion());
  const parts = releaseParts(imageRepository(values.image), values.chart);
  const obstacles = await findObstacles(folder, projectRoot, values.chart);
  if (obstacles.length > 0) throw new Error(obstacles.join('\n'));
  console.log(`building version ${projectVersion()} in ${folder}`);
  await writeRelease(folder, parts);
} catch (error) {
  console.error(`no release was built: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
