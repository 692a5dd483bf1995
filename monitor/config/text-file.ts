import { type FSWatcher, watch } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { fileStamp } from '../../common/files.ts';
import { decodeText } from '../../common/text-encoding.ts';
import { FileWatcher } from './file-watcher.ts';

/**
 * Reads a text file in UTF-8 or UTF-16, with or without a byte order mark. Windows editors and shells save
 * UTF-16.
 */
export const readText = async (file: string): Promise<string> => decodeText(await readFile(file));

export interface WatchedFileOptions {
  readonly path: string;
  /** Receives the whole content after each change, and when the file becomes readable again. */
  readonly onContent: (content: string) => void;
  /** Called once when the file becomes unreadable. */
  readonly onProblem: (reason: string) => void;
  /** The file is also polled at this interval, because not every file system sends events. */
  readonly checkIntervalMs?: number;
}

/** Changes come in bursts: a file is truncated, then written; a ConfigMap is swapped by several renames. */
const SETTLE_MS = 50;

/** Every file that we read is much smaller. */
const MAX_FILE_BYTES = 64 * 1024 * 1024;

/**
 * Watches a file that is overwritten, renamed into place or, like a ConfigMap, swapped through a symbolic link.
 * To see all of these, it watches the folder and also polls the file.
 */
export class WatchedFile {
  readonly #options: WatchedFileOptions;
  readonly #watcher: FileWatcher;
  #folder: FSWatcher | null = null;
  #settleTimer: NodeJS.Timeout | undefined;
  #loaded: { readonly stamp: string; readonly content: string } | null = null;
  /** An event forces a read, because two quick writes can leave the same stamp. */
  #hasEvent = false;
  #isStopped = false;

  constructor(options: WatchedFileOptions) {
    this.#options = options;
    const onProblem = (reason: string): void => {
      // After a problem the content is reported again, even if it has not changed.
      this.#loaded = null;
      if (!this.#isStopped) options.onProblem(reason);
    };
    this.#watcher = new FileWatcher({ reload: () => this.#read(), onProblem, repeatMs: Infinity });
  }

  /** Reads the file now, and again after each change. Never throws: errors go to `onProblem`. */
  start(): Promise<void> {
    this.#watcher.start(this.#options.checkIntervalMs);
    return this.#watcher.reload();
  }

  stop(): void {
    this.#isStopped = true;
    this.#folder?.close();
    this.#watcher.stop();
    clearTimeout(this.#settleTimer);
  }

  #watchFolder(): void {
    try {
      this.#folder = watch(path.dirname(this.#options.path), { persistent: false }, () => this.#settle());
      this.#folder.on('error', () => {
        this.#folder?.close();
        this.#folder = null;
      });
    } catch {
      // The folder may appear later; until then polling has to find changes.
    }
  }

  #settle(): void {
    this.#settleTimer ??= setTimeout(() => {
      this.#settleTimer = undefined;
      this.#hasEvent = true;
      void this.#watcher.reload();
    }, SETTLE_MS);
  }

  async #read(): Promise<void> {
    if (this.#isStopped) return;
    if (this.#folder === null) this.#watchFolder();
    const { path: file, onContent } = this.#options;
    // Get the stamp before the content, so that the next poll finds a change made in between.
    const stamp = await fileStamp(file);
    if (stamp === this.#loaded?.stamp && !this.#hasEvent) return;
    this.#hasEvent = false;
    const { size } = await stat(file);
    if (size > MAX_FILE_BYTES) throw new Error(`it has ${size} bytes; the limit is ${MAX_FILE_BYTES}`);
    const content = await readText(file);
    if (content !== this.#loaded?.content && !this.#isStopped) onContent(content);
    this.#loaded = { stamp, content };
  }
}
