import fs from 'node:fs';
import path from 'node:path';

/** Makes a folder tree world-readable and writable only by its owner, whatever the builder's umask. */
export function setFileModes(folder: string): void {
  fs.chmodSync(folder, 0o755);
  for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
    const name = path.join(folder, entry.name);
    if (entry.isDirectory()) setFileModes(name);
    else if (entry.isFile()) fs.chmodSync(name, (fs.statSync(name).mode & 0o100) === 0 ? 0o644 : 0o755);
  }
}
