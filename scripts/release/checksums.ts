import { createHash } from 'node:crypto';
import fs from 'node:fs';
import path from 'node:path';

export const CHECKSUM_FILE = 'SHA256SUMS';

/** Returns the checksums of a folder's files, in the format of `sha256sum`. */
export function checksums(folder: string): string {
  const sumOf = (name: string): string =>
    createHash('sha256')
      .update(fs.readFileSync(path.join(folder, name)))
      .digest('hex');
  return fs
    .readdirSync(folder)
    .filter((name) => name !== CHECKSUM_FILE)
    .sort()
    .map((name) => `${sumOf(name)}  ${name}\n`)
    .join('');
}

export function writeChecksums(folder: string): void {
  fs.writeFileSync(path.join(folder, CHECKSUM_FILE), checksums(folder));
}
