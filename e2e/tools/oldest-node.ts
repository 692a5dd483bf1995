import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { oldestNodeMajor } from '../../scripts/build/node-versions.ts';
import { cacheFolder, withLock } from './tool-cache.ts';

/** The oldest Node.js that `engines` in `package.json` allows. */
export const oldestNode = `${oldestNodeMajor}.0.0`;

const folder = path.join(cacheFolder(), 'tools', `node-${oldestNode}`);
const platform = `node-${process.platform}-${process.arch}`;

/** The folder of the program `node`. It need not exist: `installOldestNode` makes it. */
export const oldestNodeFolder = path.join(folder, 'node_modules', platform, 'bin');

/**
 * Installs it, unless it is there already.
 * @throws {Error} if npm fails
 */
export function installOldestNode(): Promise<string> {
  return withLock(
    'install-oldest-node',
    () => {},
    async () => {
      if (fs.existsSync(oldestNodeFolder)) return oldestNodeFolder;
      fs.mkdirSync(folder, { recursive: true });
      const args = [
        'install',
        '--ignore-scripts',
        '--no-audit',
        '--prefix',
        folder,
        `${platform}@${oldestNode}`,
      ];
      const { error, status, stderr } = spawnSync('npm', args, { encoding: 'utf8' });
      if (error !== undefined || status !== 0)
        throw new Error(`npm install failed: ${error?.message ?? stderr}`);
      return oldestNodeFolder;
    },
  );
}
