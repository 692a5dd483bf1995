import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

/** A command-line program. */
export interface Program {
  /** The command name, such as `traffic-monitor`. */
  readonly command: string;
  /** The module, such as `monitor/main`. Shown when the program is started with `node`. */
  readonly module: string;
  /** Returns the `--help` text, starting with the usage line. */
  readonly help: (command: string) => string;
}

/**
 * Handles `--help`, `-h` and `--version`, with one dash or two. Returns false, and prints nothing, if none of
 * them is given.
 */
export function handleHelpAndVersion(program: Program, args: readonly string[]): boolean {
  const isGiven = (pattern: RegExp): boolean => args.some((argument) => pattern.test(argument));
  if (isGiven(/^--?h(elp)?$/)) console.log(program.help(startedAs(program)).trimEnd());
  else if (isGiven(/^--?version$/)) console.log(versionLine(program));
  else return false;
  return true;
}

/** Returns the command for a usage line: `traffic-monitor`, or `node monitor/main.ts`. */
export function startedAs(
  { command, module }: Pick<Program, 'command' | 'module'>,
  file: string = process.argv[1] ?? '',
): string {
  const extension = path.extname(file);
  return file.endsWith(`/${module}${extension}`) ? `node ${module}${extension}` : command;
}

function versionLine({ command }: Program): string {
  const { version, revision } = readBuildInfo();
  return `${command} ${version}${revision === null ? '' : ` (revision ${revision})`}`;
}

/** Identifies a build of the project. */
export interface BuildInfo {
  readonly version: string;
  /** The Git commit, or null if unknown. */
  readonly revision: string | null;
  /** Build time in ISO 8601, or null when running from a clone. */
  readonly builtAt: string | null;
}

/** The build writes this file into `dist`. */
export const BUILD_FILE = 'build.json';

/** Reads the build info. The variables `GIT_REVISION` and `BUILD_TIMESTAMP` override the recorded values. */
export function readBuildInfo(environment: NodeJS.ProcessEnv = process.env): BuildInfo {
  const file = path.join(projectFolder, BUILD_FILE);
  const known = existsSync(file)
    ? (JSON.parse(readFileSync(file, 'utf8')) as BuildInfo)
    : describeClone(projectFolder);
  return {
    version: known.version,
    revision: environment['GIT_REVISION'] || known.revision,
    builtAt: environment['BUILD_TIMESTAMP'] || known.builtAt,
  };
}

/** `git archive` writes the revision into this file, because source archives have no repository. */
const ARCHIVED = 'common/archived-revision.txt';

/** Reads the version from `package.json`, and the revision from the source archive or the Git repository. */
function describeClone(folder: string): BuildInfo {
  const manifest = readFileSync(path.join(folder, 'package.json'), 'utf8');
  const { version } = JSON.parse(manifest) as { readonly version: string };
  const candidates = [
    readFileSync(path.join(folder, ARCHIVED), 'utf8'),
    // Only use a repository rooted in this folder: an unpacked archive may be inside an unrelated one.
    existsSync(path.join(folder, '.git'))
      ? spawnSync('git', ['rev-parse', 'HEAD'], { cwd: folder, encoding: 'utf8' }).stdout
      : null,
  ];
  const revision = candidates.map((text) => text?.trim() ?? '').find((text) => /^[\da-f]{40,}$/.test(text));
  return { version, revision: revision ?? null, builtAt: null };
}

/** The folder that contains `monitor`, `operator` and so on: the clone, or `dist` after a build. */
export const projectFolder = path.join(import.meta.dirname, '..');

/** Returns the path of a module such as `monitor/main`: `.ts` in a clone, `.js` after a build. */
export const moduleFile = (name: string): string =>
  path.join(projectFolder, `${name}${path.extname(import.meta.filename)}`);
