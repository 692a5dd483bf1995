/**
 * Builds the programs: `node scripts/build/build.ts [FOLDER]`, by default into `dist`. npm runs it as `prepare`.
 * `dist` goes into the npm package. The other packages are built by the same code, with the programs that they need.
 */
import fs from 'node:fs';
import path from 'node:path';
import { rolldown } from 'rolldown';
import { BUILD_FILE, readBuildInfo } from '../../common/program-info.ts';
import { withoutOutsideLinks } from '../../common/runbook-html.ts';
import { listServedPages } from '../../common/served-pages.ts';
import { SCHEMAS_FOLDER } from '../../monitor/serve/api-description.ts';
import { browserName, browserScript } from '../../monitor/serve/http/browser-script.ts';
import { MAP_FILES, MAP_FOLDER, packageFolderOf, pathOf } from '../../monitor/serve/http/map-files.ts';
import { builtInFiles } from '../../monitor/serve/http/static-pages.ts';
import { projectRoot, readProjectFile } from '../project-files.ts';
import { leanBundle } from './lean-bundle.ts';
import { licencesOf } from './licences.ts';
import { oldestNodeMajor } from './node-versions.ts';
import { commandFile, commands, type ProgramName, programs, workers } from './programs.ts';

/** Code that several programs share. `common/program-info.ts` needs it one folder below the top. */
const SHARED = 'shared';

/**
 * Writes programs and their commands into a folder, and returns the folders of the npm packages that are in them.
 */
export async function build(
  target: string,
  wanted: readonly ProgramName[] = programs,
): Promise<readonly string[]> {
  const file = path.join(target, BUILD_FILE);
  if (fs.existsSync(target) && fs.readdirSync(target).length > 0 && !fs.existsSync(file))
    throw new Error(`${target} is not empty and not from an earlier build; name another folder`);
  fs.rmSync(target, { recursive: true, force: true });
  fs.mkdirSync(target, { recursive: true });
  const info = readBuildInfo();
  const builtAt = info.builtAt ?? new Date().toISOString();
  fs.writeFileSync(file, `${JSON.stringify({ ...info, builtAt }, null, 2)}\n`);
  const bundled = await bundle(target, wanted);
  const packages = [...bundled, ...MAP_FILES.map(packageFolderOf)].sort();
  await writeWebUi(target);
  fs.cpSync(path.join(projectRoot, SCHEMAS_FOLDER), path.join(target, SCHEMAS_FOLDER), { recursive: true });
  const write = (name: string, text: string): void => fs.writeFileSync(path.join(target, name), text);
  for (const page of await listServedPages(projectRoot)) {
    fs.mkdirSync(path.dirname(path.join(target, page)), { recursive: true });
    write(page, withoutOutsideLinks(page, readProjectFile(page)));
  }
  for (const [name, program] of Object.entries(commands))
    if (wanted.includes(program)) write(`${name}.js`, commandFile(name, program));
  write('package.json', `${JSON.stringify({ type: 'module' })}\n`);
  write('LICENSES.packages', licencesOf(packages));
  return packages;
}

async function writeWebUi(target: string): Promise<void> {
  const folder = 'monitor/ui';
  for (const name of await builtInFiles()) {
    const bytes = fs.readFileSync(path.join(projectRoot, folder, name));
    const file = path.join(target, folder, browserName(name));
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, name.endsWith('.ts') ? browserScript(bytes.toString()) : bytes);
  }
  for (const one of MAP_FILES) fs.cpSync(pathOf(one), path.join(target, MAP_FOLDER, one.name));
}

async function bundle(target: string, wanted: readonly ProgramName[]): Promise<readonly string[]> {
  const bundled = await rolldown({
    cwd: projectRoot,
    input: Object.fromEntries([...wanted, ...workers].map((name) => [name, `${name}.ts`])),
    platform: 'node',
    plugins: [leanBundle],
    transform: { target: `node${oldestNodeMajor}` },
  });
  const { output } = await bundled.write({
    dir: target,
    chunkFileNames: `${SHARED}/[name]-[hash].js`,
    comments: false,
  });
  await bundled.close();
  const modules = output.flatMap((chunk) => (chunk.type === 'chunk' ? chunk.moduleIds : []));
  const folders = modules.map((file) => /^.*\/node_modules\/(@[^/]+\/)?[^/]+/.exec(file)?.[0]);
  return [...new Set(folders.filter((folder) => folder !== undefined))];
}

if (import.meta.main) await build(path.resolve(process.argv[2] ?? path.join(projectRoot, 'dist')));
