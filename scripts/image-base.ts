/**
 * Copies the system files that Node.js needs, and their licences, from the Debian packages of the machine that
 * builds the image: `node scripts/image-base.ts FOLDER`. The Dockerfile and the end-to-end tests use it.
 */
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { setFileModes } from './build/file-modes.ts';
import { refusePrograms } from './image-programs.ts';

export const basePackages = ['libatomic1', 'libc6', 'libgcc-s1', 'libstdc++6'];
const places = ['/etc/', '/lib/', '/lib64/', '/usr/lib/', '/usr/lib64/'];

/** Copies the files into a folder. */
export function writeImageBase(target: string): void {
  const listed = execFileSync('dpkg-query', ['--listfiles', ...basePackages], { encoding: 'utf8' });
  const files = [...new Set(listed.split('\n'))];
  for (const file of files) {
    // Node.js has its own character sets.
    if (!places.some((place) => file.startsWith(place)) || file.includes('/gconv/')) continue;
    const found = fs.lstatSync(file, { throwIfNoEntry: false });
    if (found === undefined || found.isDirectory()) continue;
    const copy = path.join(target, file);
    fs.mkdirSync(path.dirname(copy), { recursive: true });
    if (found.isSymbolicLink()) fs.symlinkSync(packagedTarget(file, files), copy);
    else fs.copyFileSync(file, copy);
  }
  for (const name of basePackages) copyLicences(name, target);
  setFileModes(target);
  refusePrograms(target, []);
}

/** `ldconfig` points a library's link at the newest version, even if no package owns it and the image lacks it. */
function packagedTarget(link: string, files: readonly string[]): string {
  const versioned = files.find((file) => file.startsWith(`${link}.`));
  return versioned === undefined ? fs.readlinkSync(link) : path.basename(versioned);
}

/** Copies the copyright file of a package, and the common licences that it refers to. */
function copyLicences(name: string, target: string): void {
  const copyright = `/usr/share/doc/${name}/copyright`;
  const text = fs.readFileSync(fs.existsSync(copyright) ? copyright : copyrightOfSource(name), 'utf8');
  const common = text.match(/\/usr\/share\/common-licenses\/[A-Za-z]+(-\d+(\.\d+)*)?/g) ?? [];
  for (const file of [copyright, ...common])
    fs.mkdirSync(path.dirname(path.join(target, file)), { recursive: true });
  fs.writeFileSync(path.join(target, copyright), text);
  for (const file of common) fs.copyFileSync(file, path.join(target, file));
}

/** Finds the copyright file of a GCC library when the builder's image lacks the symlink to it. */
function copyrightOfSource(name: string): string {
  const format = `--showformat=\${source:Package}`;
  const source = execFileSync('dpkg-query', ['--show', format, name], { encoding: 'utf8' });
  return `/usr/share/doc/${source}-base/copyright`;
}

if (import.meta.main) {
  const [target] = process.argv.slice(2);
  if (target === undefined) throw new Error('usage: node scripts/image-base.ts FOLDER');
  writeImageBase(target);
}
