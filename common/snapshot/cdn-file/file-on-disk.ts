import { readFile, stat } from 'node:fs/promises';
import { fileStamp } from '../../files.ts';
import { messageOf } from '../../log.ts';
import { decodeText } from '../../text-encoding.ts';
import { type CdnFile, type FileVersion, MAX_FILE_BYTES } from './cdn-file.ts';

/** A CDN file on disk. A change counts once two reads in a row find it, so that a writer can finish. */
export class FileOnDisk implements CdnFile {
  readonly name: string;
  #version: FileVersion | null = null;
  /** The stamp at the last read, and that of `#version`, which is null after a problem. */
  #seen: string | null = null;
  #loaded: string | null = null;

  constructor(path: string) {
    this.name = path;
  }

  async read(): Promise<FileVersion | null> {
    const stamp = await fileStamp(this.name);
    const isSettled = stamp === (this.#seen ?? stamp);
    this.#seen = stamp;
    if (!isSettled || stamp === this.#loaded) return this.#version;
    const version = await readVersion(this.name);
    if ((await fileStamp(this.name)) !== stamp) return this.#version;
    this.#version = version;
    this.#loaded = 'text' in version ? stamp : null;
    return version;
  }

  async close(): Promise<void> {}
}

async function readVersion(path: string): Promise<FileVersion> {
  try {
    const found = await stat(path);
    if (!found.isFile()) return { problem: 'it is not a regular file' };
    if (found.size > MAX_FILE_BYTES)
      return { problem: `it has ${found.size} bytes, and the limit is ${MAX_FILE_BYTES / 2 ** 20} MiB` };
    // Unlike mtime, this is new for an old file that was restored with `mv` or `cp -p`.
    return { text: decodeText(await readFile(path)), changedMs: found.ctimeMs };
  } catch (error) {
    return { problem: `it cannot be read: ${messageOf(error)}` };
  }
}
