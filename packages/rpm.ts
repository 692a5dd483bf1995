/** Builds only the `.rpm`: `npm run rpm [FOLDER]`. */
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { PACKAGE, readVersion, withStagedFiles } from './staged-files.ts';

/**
 * Writes the `.rpm` into a folder, for the processor type of this machine, and returns its path.
 *
 * @param staged folder with the files as on a server
 * @param defined macros of rpmbuild that replace the usual ones
 */
export function buildRpm(
  staged: string,
  folder: string,
  defined: Readonly<Record<string, string>> = {},
): string {
  const spec = path.join(import.meta.dirname, `${PACKAGE}.spec`);
  const scripts = path.join(import.meta.dirname, 'scripts');
  return runRpmbuild(spec, folder, { staged, scripts, project_version: readVersion(), ...defined });
}

/**
 * Runs rpmbuild, which writes the package into a folder, and returns its path. Throws an error with its
 * output if it fails.
 */
export function runRpmbuild(spec: string, folder: string, defined: Readonly<Record<string, string>>): string {
  using temporary = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tmo-rpmbuild-'));
  const work = temporary.path;
  const macros = {
    _topdir: work,
    _rpmdir: path.resolve(folder),
    _build_name_fmt: '%{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}.rpm',
    // The smallest format that every version since RHEL 8 can unpack.
    _binary_payload: 'w2T0.xzdio',
    ...defined,
  };
  const options = Object.entries(macros).flatMap(([name, value]) => ['--define', `${name} ${value}`]);
  const { error, status, stdout, stderr } = spawnSync('rpmbuild', ['-bb', ...options, spec], {
    encoding: 'utf8',
    // The code below parses the English output.
    env: { ...process.env, LC_ALL: 'C' },
  });
  if (error !== undefined)
    throw new Error(`rpmbuild: ${error.message}; install the package rpm-build, on Debian rpm`);
  const written = /^Wrote: (.+)$/m.exec(stdout)?.[1];
  if (status !== 0 || written === undefined) throw new Error(`rpmbuild failed:\n${stderr}`);
  return written;
}

if (import.meta.main) {
  const folder = process.argv[2] ?? '.';
  fs.mkdirSync(folder, { recursive: true });
  console.log(await withStagedFiles((staged) => buildRpm(staged, folder)));
}
