/** Builds the packages for servers: `npm run packages [FOLDER]`. */
import fs from 'node:fs';
import { buildDeb } from './deb.ts';
import { buildRpm } from './rpm.ts';
import { withStagedFiles } from './staged-files.ts';

/**
 * Writes the `.rpm` and the `.deb` into a folder, for the processor type of this machine, and returns their
 * paths. Throws an error that says what to install if rpmbuild or dpkg-deb is missing.
 */
export async function buildServerPackages(folder: string): Promise<readonly string[]> {
  fs.mkdirSync(folder, { recursive: true });
  return withStagedFiles((staged) => [buildDeb(staged, folder), buildRpm(staged, folder)]);
}

if (import.meta.main) for (const file of await buildServerPackages(process.argv[2] ?? '.')) console.log(file);
