/** Builds the last release from the Git history, with its own packages. */

import type fs from 'node:fs';
import path from 'node:path';
import { temporaryFolder } from '../../common/testing/folders.ts';
import { projectRoot } from '../../scripts/project-files.ts';
import { lastRelease } from '../../scripts/promises/last-release.ts';
import { run } from '../cluster/host-command.ts';

export interface ReleasedChart {
  readonly chart: string;
  /** The archive of its image. */
  readonly archive: string;
  remove(): void;
}

/** Returns a temporary folder with its sources and its `dist`. */
export async function checkOutLastRelease(): Promise<fs.DisposableTempDir> {
  const folder = temporaryFolder();
  await run('git', 'clone', '--quiet', '--shared', '--no-checkout', projectRoot, folder.path);
  await run('git', '-C', folder.path, 'checkout', '--quiet', '--detach', lastRelease);
  await run('npm', 'ci', '--prefix', folder.path);
  return folder;
}

/** Builds its image too. */
export async function buildLastRelease(): Promise<ReleasedChart> {
  const { path: sources, remove } = await checkOutLastRelease();
  const program = `
    import { programArchive } from '${sources}/e2e/cluster/program-image.ts';
    console.log(await programArchive());`;
  // Use a separate cache, or its image would replace the current one.
  const cache = `TRAFFIC_MONITOR_OPERATOR_CACHE=${sources}/cache`;
  const output = await run('env', cache, process.execPath, '--input-type=module', '--eval', program);
  const archive = output.trim().split('\n').at(-1) ?? '';
  return { chart: path.join(sources, 'helm/traffic-monitor'), archive, remove };
}
