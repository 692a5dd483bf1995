import { readFile, realpath, stat } from 'node:fs/promises';
import { messageOf } from '../../log.ts';
import { decodeText } from '../../text-encoding.ts';
import { fileStamp } from '../../watched-file.ts';
import { type CdnFile, type FileVersion, MAX_FILE_BYTES } from './cdn-file.ts';

/** A file that differs at this many reads in a row is a problem. */
const MAX_UNSETTLED_READS = 5;

const KEEPS_CHANGING: FileVersion = {
  problem: 'it changes every second, so it may be half written; let its writer save it only after an edit',
};

const REPLACED_OUTSIDE: FileVersion = {
  problem:
    'it is mounted alone and was replaced outside, so edits do not arrive; restart the container, and mount the folder instead',
};

/** A CDN file on disk. A change counts once two reads in a row find it, so that a slow writer can finish. */
export class FileOnDisk implements CdnFile {
  readonly name: string;
  #version: FileVersion | null = null;
  /** The last read. If it `isFinal`, the file is read again only when its stamp changes. */
  #last: { readonly stamp: string; readonly version: FileVersion; readonly isFinal: boolean } | null = null;
  #unsettledReads = 0;

  constructor(path: string) {
    this.name = path;
  }

  async read(): Promise<FileVersion | null> {
    const [last, stamp] = [this.#last, await fileStamp(this.name)];
    if (last?.isFinal && stamp === last.stamp) return this.#version;
    const version = await readVersion(this.name, this.#version !== null).catch(
      (error: unknown): FileVersion => ({ problem: `it cannot be read: ${messageOf(error)}` }),
    );
    const isUntouched = stamp === (last?.stamp ?? stamp) && stamp === (await fileStamp(this.name));
    const isSettled = last === null ? isUntouched : isAlike(version, last.version);
    const isFinal = isSettled && isUntouched && 'text' in version;
    this.#last = { stamp, version, isFinal };
    this.#unsettledReads = isSettled ? 0 : this.#unsettledReads + 1;
    if (this.#unsettledReads >= MAX_UNSETTLED_READS) this.#version = KEEPS_CHANGING;
    else if (isFinal || (isSettled && !isAlike(version, this.#version))) this.#version = version;
    return this.#version;
  }

  async close(): Promise<void> {}
}

/** A generator may rewrite the file all the time, with only a new time in a comment. */
const isAlike = (one: FileVersion, other: FileVersion | null): boolean =>
  other !== null && contentOf(one) === contentOf(other);

const contentOf = (version: FileVersion): string =>
  'text' in version ? version.text.replace(/^[ \t]*#.*/gm, '') : version.problem;

/** @param hasVersion false at a start, which prefers an outdated file to none */
async function readVersion(path: string, hasVersion: boolean): Promise<FileVersion> {
  const found = await stat(path);
  if (!found.isFile()) return { problem: 'it is not a regular file' };
  if (found.size > MAX_FILE_BYTES)
    return { problem: `it has ${found.size} bytes, and the limit is ${MAX_FILE_BYTES / 2 ** 20} MiB` };
  if (hasVersion && found.nlink === 0 && (await isMountedAlone(path))) return REPLACED_OUTSIDE;
  // Unlike mtime, this is new for an old file that was restored with `mv` or `cp -p`.
  return { text: decodeText(await readFile(path)), changedMs: found.ctimeMs };
}

/** Returns true if the file itself is a mount point, as with `docker run -v FILE:FILE` or a `subPath`. */
export async function isMountedAlone(path: string): Promise<boolean> {
  try {
    const escaped = (await realpath(path)).replace(
      /[ \t\n\\]/g,
      (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`,
    );
    const mounts = (await readFile('/proc/self/mountinfo', 'utf8')).split('\n');
    return mounts.some((mount) => mount.split(' ')[4] === escaped);
  } catch {
    // Only Linux lists its mounts there.
    return false;
  }
}
