import { type FSWatcher, watch } from 'node:fs';
import { stat } from 'node:fs/promises';
import path from 'node:path';
import { FileWatcher } from './file-watcher.ts';

export interface WatchedFileOptions<Content> {
  readonly path: string;
  readonly read: (path: string) => Promise<Content>;
  /** Receives the whole content after each change, and when the file becomes readable again. */
  readonly onContent: (content: Content) => void;
  /** Called once when the file becomes unreadable. */
  readonly onProblem: (reason: string) => void;
  /** The file is also polled at this interval, because not every file system sends events. */
  readonly checkIntervalMs?: number;
}

/** Changes come in bursts: a file is truncated, then written; a ConfigMap is swapped by several renames. */
const SETTLE_MS = 50;

/**
 * Watches a file that is overwritten, renamed into place or, like a ConfigMap, swapped through a symbolic link.
 * To see all of these, it watches the folder and also polls the file.
 */
export class WatchedFile<Content = string> {
  readonly #options: WatchedFileOptions<Content>;
  readonly #watcher: FileWatcher;
  #folder: FSWatcher | null = null;
  #settleTimer: NodeJS.Timeout | undefined;
  #loaded: { readonly stamp: string; readonly content: Content } | null = null;
  /** An event forces a read, because two quick writes can leave the same stamp. */
  #hasEvent = false;
  #isStarted = false;
  #isStopped = false;

  constructor(options: WatchedFileOptions<Content>) {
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
    this.#isStarted = true;
    this.#watcher.start(this.#options.checkIntervalMs);
    return this.check();
  }

  /** Reads the file if it has changed. A caller with its own loop uses this instead of `start`. */
  check(): Promise<void> {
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
      void this.check();
    }, SETTLE_MS);
  }

  async #read(): Promise<void> {
    if (this.#isStopped) return;
    if (this.#isStarted && this.#folder === null) this.#watchFolder();
    const { path: file, read, onContent } = this.#options;
    // Get the stamp before the content, so that the next poll finds a change made in between.
    const stamp = await fileStamp(file);
    if (stamp === this.#loaded?.stamp && !this.#hasEvent) return;
    this.#hasEvent = false;
    const content = await read(file);
    if (content !== this.#loaded?.content && !this.#isStopped) onContent(content);
    this.#loaded = { stamp, content };
  }
}

/** Returns a text that changes whenever the file is replaced, is written to, or gets other permissions. */
export async function fileStamp(file: string): Promise<string> {
  const found = await stat(file, { bigint: true }).catch(() => null);
  return found === null ? 'none' : [found.dev, found.ino, found.size, found.mtimeNs, found.ctimeNs].join(' ');
}
