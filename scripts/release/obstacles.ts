import fs from 'node:fs';
import { hasProgram, run } from '../../e2e/cluster/host-command.ts';
import { whyMissing } from '../../e2e/tools/tools.ts';

const programs = ['buildah', 'dpkg-deb', 'rpmbuild'];

/** Lists the problems that prevent a release into this folder, each with its fix. */
export async function findObstacles(
  folder: string,
  clone: string,
  needsHelm = true,
): Promise<readonly string[]> {
  const changed = await run('git', '-C', clone, 'status', '--porcelain');
  const missing = programs.filter((name) => !hasProgram(name));
  const helm = needsHelm ? whyMissing(['helm']) : null;
  return [
    ...(changed === '' ? [] : [`uncommitted changes; commit or remove them:\n${changed.trimEnd()}`]),
    ...(fs.existsSync(folder) && fs.readdirSync(folder).length > 0
      ? [`${folder} is not empty; delete it, or name another folder: npm run release -- FOLDER`]
      : []),
    ...(missing.length === 0
      ? []
      : [`${missing.join(', ')} not found; on Debian, "npm run setup" as root installs what is missing`]),
    ...(helm === null ? [] : [helm]),
  ];
}
