/**
 * Writes what the container image adds to its base image: Node.js and the built programs.
 * `node scripts/image-files.ts FOLDER`; the Dockerfile and the end-to-end tests use it.
 */
import fs from 'node:fs';
import path from 'node:path';
import { setFileModes } from './build/file-modes.ts';
import { buildWithNode } from './build/with-node.ts';
import { refusePrograms } from './image-programs.ts';

const nodeInImage = 'usr/local/bin/node';
const commandInImage = 'usr/local/bin/traffic-monitor';

/** Makes `kubectl exec POD -- traffic-monitor status` work. The image has neither a shell nor `env`. */
const command = `#!/${nodeInImage} --disable-sigusr1
import('../../../app/monitor/main.js');
`;

/** The programs that pods start. Symlinks keep the `.ts` names of the sources working. */
export const podPrograms = [
  'monitor/main',
  'monitor/compare',
  'operator/main',
  'operator/release/main',
] as const;

/** Writes the files into a folder. */
export async function writeImageFiles(target: string): Promise<void> {
  const app = path.join(target, 'app');
  await buildWithNode(app, podPrograms, path.join(target, nodeInImage));
  for (const name of podPrograms) fs.symlinkSync(`${path.basename(name)}.js`, path.join(app, `${name}.ts`));
  fs.writeFileSync(path.join(target, commandInImage), command, { mode: 0o755 });
  setFileModes(target);
  refusePrograms(target, [nodeInImage, commandInImage]);
}

if (import.meta.main) {
  const [target] = process.argv.slice(2);
  if (target === undefined) throw new Error('usage: node scripts/image-files.ts FOLDER');
  await writeImageFiles(target);
}
