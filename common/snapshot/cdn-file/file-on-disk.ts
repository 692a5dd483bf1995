import { readFile, stat } from 'node:fs/promises';
import { decodeText } from '../../text-encoding.ts';
import { WatchedFile } from '../../watched-file.ts';
import { type CdnFile, type FileVersion, MAX_FILE_BYTES } from './cdn-file.ts';

/** A CDN file on disk. The feed's reads drive the watcher, so a change counts at the second one. */
export class FileOnDisk implements CdnFile {
  readonly name: string;
  readonly #watched: WatchedFile<FileVersion>;
  #version: FileVersion | null = null;

  constructor(path: string) {
    this.name = path;
    const onContent = (version: FileVersion): void => {
      this.#version = version;
    };
    const onProblem = (reason: string): void => onContent({ problem: `it cannot be read: ${reason}` });
    this.#watched = new WatchedFile({ path, read: readVersion, waitsForWriter: true, onContent, onProblem });
  }

  async read(): Promise<FileVersion | null> {
    await this.#watched.check();
    return this.#version;
  }

  async close(): Promise<void> {}
}

async function readVersion(path: string): Promise<FileVersion> {
  const found = await stat(path);
  if (!found.isFile()) return { problem: 'it is not a regular file' };
  if (found.size > MAX_FILE_BYTES)
    return { problem: `it has ${found.size} bytes, and the limit is ${MAX_FILE_BYTES / 2 ** 20} MiB` };
  // Unlike mtime, this is new for an old file that was restored with `mv` or `cp -p`.
  return { text: decodeText(await readFile(path)), changedMs: found.ctimeMs };
}
