import fs from 'node:fs';
import path from 'node:path';
import { run } from '../../e2e/cluster/host-command.ts';
import { build } from '../build/build.ts';
import { listProjectFiles, projectRoot, readProjectFile } from '../project-files.ts';
import { createSbom } from '../sbom.ts';
import { withPackagedLinks } from './packaged-links.ts';

/** Writes the npm package, and the SBOM of the programs in it, which are those of every other package. */
export async function packNpmPackage(folder: string, scratch: string): Promise<void> {
  // Build outside the clone, whose `dist` may be in use.
  const staged = path.join(scratch, 'npm');
  const bundled = await build(path.join(staged, 'dist'));
  // The programs have their packages bundled, and npm would warn users about the scripts.
  const { scripts, dependencies, devDependencies, ...manifest } = JSON.parse(
    readProjectFile('package.json'),
  ) as {
    readonly files: readonly string[];
    readonly scripts: object;
    readonly dependencies: object;
    readonly devDependencies: object;
  };
  fs.writeFileSync(path.join(staged, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  const names = ['README.md', 'LICENSE', ...manifest.files.filter((file) => file !== 'dist')];
  const isPackaged = (file: string): boolean =>
    names.some((name) => file === name || file.startsWith(`${name}/`));
  for (const file of listProjectFiles().filter(isPackaged)) {
    const copy = path.join(staged, file);
    fs.mkdirSync(path.dirname(copy), { recursive: true });
    if (file.endsWith('.md'))
      fs.writeFileSync(
        copy,
        withPackagedLinks(file, readProjectFile(file), (target) => (isPackaged(target) ? target : null)),
      );
    else fs.copyFileSync(path.join(projectRoot, file), copy);
  }
  await run('npm', 'pack', staged, '--ignore-scripts', '--pack-destination', folder);
  fs.writeFileSync(path.join(folder, 'sbom.json'), `${JSON.stringify(createSbom(bundled), null, 2)}\n`);
}
