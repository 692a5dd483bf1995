import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { projectFolder } from './project.ts';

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
