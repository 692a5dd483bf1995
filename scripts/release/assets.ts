import fs from 'node:fs';
import path from 'node:path';
import { CHECKSUM_FILE, checksums, writeChecksums } from './checksums.ts';
import { CHART_NAME, imageArchiveName } from './names.ts';

/** The architectures of a published release. */
export const architectures = ['amd64', 'arm64'] as const;

/**
 * Copies the output of `npm run release` for all architectures into an empty folder, with one file of checksums.
 * If several builds have a file, such as the npm package, the first architecture's is used.
 * @throws {Error} if a build is missing or damaged, or if none has the chart
 */
export function gatherAssets(builds: readonly string[], version: string, target: string): void {
  for (const architecture of architectures) {
    const archive = imageArchiveName(version, architecture);
    const build = builds.find((folder) => fs.existsSync(path.join(folder, archive)));
    if (build === undefined)
      throw new Error(
        `${archive} is not in ${builds.join(' or ')}; run "npm run release" on ${architecture}`,
      );
    if (fs.readFileSync(path.join(build, CHECKSUM_FILE), 'utf8') !== checksums(build))
      throw new Error(`the files in ${build} do not match their ${CHECKSUM_FILE}; build them again`);
    for (const name of fs.readdirSync(build)) {
      const copy = path.join(target, assetName(name, architecture));
      if (!fs.existsSync(copy)) fs.copyFileSync(path.join(build, name), copy);
    }
  }
  if (!fs.existsSync(chartPackage(target, version)))
    throw new Error('no build has the chart; run "npm run release" once without --no-chart');
  writeChecksums(target);
}

export const chartPackage = (folder: string, version: string): string =>
  path.join(folder, `${CHART_NAME}-${version}.tgz`);

function assetName(name: string, architecture: string): string {
  // The SBOM has the hash of Node.js, which differs between architectures.
  if (name === 'sbom.json') return `sbom-${architecture}.json`;
  // Packages of a prerelease have `~` in their names. GitHub would rename them, and the checksums would not match.
  return name.replaceAll('~', '.');
}
