import { createHash } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { buildServerPackages } from '../../packages/build.ts';
import { packChart } from './chart.ts';
import { buildImageArchive } from './image.ts';
import { packNpmPackage } from './npm-package.ts';

/** Writes files of the release into the folder. `scratch` is deleted at the end. */
type Part = (folder: string, scratch: string) => Promise<unknown>;

const allParts: readonly Part[] = [packNpmPackage, packChart, buildServerPackages, buildImageArchive];

/** Writes a release into an empty folder. If a part fails, the folder is empty again. */
export async function writeRelease(folder: string, parts = allParts): Promise<void> {
  // All parts get the same timestamp.
  process.env['BUILD_TIMESTAMP'] ??= new Date().toISOString();
  const scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-release-'));
  fs.mkdirSync(folder, { recursive: true });
  const sums = new Map<string, string>();
  try {
    for (const write of parts) {
      await write(folder, scratch);
      for (const name of fs.readdirSync(folder).filter((file) => !sums.has(file))) {
        const content = fs.readFileSync(path.join(folder, name));
        sums.set(name, createHash('sha256').update(content).digest('hex'));
        console.log(`${(content.length / 1e6).toFixed(1).padStart(6)} MB  ${name}`);
      }
    }
    const lines = [...sums].map(([name, sum]) => `${sum}  ${name}\n`);
    fs.writeFileSync(path.join(folder, 'SHA256SUMS'), lines.join(''));
  } catch (error) {
    for (const name of fs.readdirSync(folder)) fs.rmSync(path.join(folder, name), { recursive: true });
    throw error;
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}
