import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { run } from '../host-command.ts';

const root = path.join(import.meta.dirname, '../../..');

/** An earlier version of this project: its chart, and an archive of its image. */
export interface EarlierRelease {
  readonly chart: string;
  readonly archive: string;
  remove(): Promise<void>;
}

/** Installs the sources of a commit in a temporary folder. Needs the history of the repository, and npm. */
export async function checkOutRelease(
  commit: string,
): Promise<{ folder: string; sources: string; remove(): Promise<void> }> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-earlier-'));
  const sources = path.join(folder, 'sources');
  await run('git', '-C', root, 'worktree', 'add', '--detach', sources, commit);
  await run('npm', 'ci', '--prefix', sources, '--no-audit', '--no-fund');
  const remove = async (): Promise<void> => {
    await run('git', '-C', root, 'worktree', 'remove', '--force', sources);
    fs.rmSync(folder, { recursive: true, force: true });
  };
  return { folder, sources, remove };
}

/** Builds the release of a commit with its own sources. */
export async function buildEarlierRelease(commit: string): Promise<EarlierRelease> {
  const { folder, sources, remove } = await checkOutRelease(commit);
  const program = `
    import { programArchive } from '${sources}/e2e/cluster/program-image.ts';
    console.log(await programArchive());`;
  // Use a separate cache, or its image would replace the current one.
  const cache = `TRAFFIC_MONITOR_OPERATOR_CACHE=${folder}/cache`;
  const output = await run('env', cache, process.execPath, '--input-type=module', '--eval', program);
  return {
    chart: path.join(sources, 'helm/traffic-monitor'),
    archive: output.trim().split('\n').at(-1) ?? '',
    remove,
  };
}
