import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { buildServerPackages } from '../../packages/build.ts';
import { packChart } from './chart.ts';
import { writeChecksums } from './checksums.ts';
import { buildImageArchive } from './image.ts';
import { packNpmPackage } from './npm-package.ts';

/** Writes files of the release into the folder. `scratch` is deleted at the end. */
type Part = (folder: string, scratch: string) => Promise<unknown>;

/**
 * Returns the parts of a release for this machine's architecture.
 * @param image the image's repository, in the archive and in the chart
 */
export function releaseParts(image: string, withChart: boolean): readonly Part[] {
  const chart: Part = (folder, scratch) => packChart(folder, scratch, image);
  const archive: Part = (folder, scratch) => buildImageArchive(folder, scratch, image);
  return [packNpmPackage, ...(withChart ? [chart] : []), buildServerPackages, archive];
}

/** Writes a release into an empty folder. If a part fails, the folder is empty again. */
export async function writeRelease(folder: string, parts: readonly Part[]): Promise<void> {
  // All parts get the same timestamp.
  process.env['BUILD_TIMESTAMP'] ??= new Date().toISOString();
  using scratch = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tmo-release-'));
  fs.mkdirSync(folder, { recursive: true });
  const printed = new Set<string>();
  try {
    for (const write of parts) {
      await write(folder, scratch.path);
      for (const name of fs.readdirSync(folder).filter((file) => !printed.has(file))) {
        printed.add(name);
        const { size } = fs.statSync(path.join(folder, name));
        console.log(`${(size / 1e6).toFixed(1).padStart(6)} MB  ${name}`);
      }
    }
    writeChecksums(folder);
  } catch (error) {
    for (const name of fs.readdirSync(folder)) fs.rmSync(path.join(folder, name), { recursive: true });
    throw error;
  }
}
