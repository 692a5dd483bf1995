/**
 * `node scripts/release/publish.ts --image REGISTRY/NAME FOLDER…`: pushes the image and the chart, and creates the
 * GitHub release. Each folder has the output of `npm run release` for one architecture. It needs buildah, helm and gh,
 * all logged in. It imports no npm package, because it runs with the right to publish.
 */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { architectures, chartPackage, gatherAssets } from './assets.ts';
import { CHART_NAME, gitTag, imageArchiveName, imageRepository, isPrerelease } from './names.ts';
import { projectVersion } from './version.ts';

const commandTimeoutMs = 600_000;

type Command = readonly [program: string, ...args: string[]];

interface Publication {
  readonly version: string;
  /** The image's repository, with its registry. */
  readonly image: string;
  /** The folder that `gatherAssets` has filled. */
  readonly assets: string;
  /** The names of the files in that folder. */
  readonly files: readonly string[];
  /** A folder for buildah's store. */
  readonly store: string;
}

/** Returns the commands that publish a release. The GitHub release is last, because it announces the others. */
export function publishCommands({ version, image, assets, files, store }: Publication): readonly Command[] {
  const storage = ['--storage-driver=vfs', `--root=${store}/root`, `--runroot=${store}/run`];
  const manifest = (...args: readonly string[]): Command => ['buildah', ...storage, 'manifest', ...args];
  const archives = architectures.map((one) => path.join(assets, imageArchiveName(version, one)));
  const charts = `oci://${image}/charts`;
  const notes = [
    `- Image for ${architectures.join(' and ')}: \`${image}:${version}\``,
    `- Chart: \`${charts}/${CHART_NAME}\`, version \`${version}\``,
    '- `CHANGELOG.md` lists what is new. Before you upgrade, read `helm/traffic-monitor/UPGRADE.md`.',
  ].join('\n');
  const release = ['--verify-tag', `--title=${version}`, `--notes=${notes}`, '--generate-notes'];
  if (isPrerelease(version)) release.push('--prerelease');
  return [
    manifest('create', 'release'),
    ...archives.map((archive) => manifest('add', 'release', `docker-archive:${archive}`)),
    manifest('push', '--all', '--format=oci', 'release', `docker://${image}:${version}`),
    ['helm', 'push', chartPackage(assets, version), charts],
    ['gh', 'release', 'create', gitTag(version), ...release, ...files.map((one) => path.join(assets, one))],
  ];
}

function publish(): void {
  const { values, positionals } = parseArgs({
    options: { image: { type: 'string' } },
    allowPositionals: true,
  });
  if (values.image === undefined || positionals.length === 0)
    throw new Error('usage: node scripts/release/publish.ts --image REGISTRY/NAME FOLDER…');
  const image = imageRepository(values.image);
  const version = projectVersion();
  using assets = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tmo-assets-'));
  using store = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tmo-store-'));
  gatherAssets(positionals, version, assets.path);
  const files = fs.readdirSync(assets.path);
  const commands = publishCommands({ version, image, assets: assets.path, files, store: store.path });
  for (const [program, ...args] of commands) {
    console.log(`--- ${program} ${args.join(' ')}`);
    execFileSync(program, args, { stdio: 'inherit', timeout: commandTimeoutMs });
  }
}

if (import.meta.main) {
  try {
    publish();
  } catch (error) {
    console.error(`publishing failed: ${error instanceof Error ? error.message : error}`);
    console.error('Anything already pushed stays in the registry. Fix the cause, and run this again.');
    process.exitCode = 1;
  }
}
