import { type FSWatcher, watch } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { messageOf } from '../../common/log.ts';
import { decodeText } from '../../common/text-encoding.ts';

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

const CHECK_INTERVAL_MS = 5000;

/** Every file that we read is much smaller. */
const MAX_FILE_BYTES = 64 * 1024 * 1024;

/**
 * Watches a file that is overwritten, renamed into place or, like a ConfigMap, swapped through a symbolic link.
 * To see all of these, it watches the folder and also polls the file.
 */
export class WatchedFile {
  readonly #options: WatchedFileOptions;
  #watcher: FSWatcher | null = null;
  #checkTimer: NodeJS.Timeout | null = null;
  #settleTimer: NodeJS.Timeout | null = null;
  #content: string | null = null;
  #stamp = '';
  #problem: string | null = null;
  /** Reads run one after the other. */
  #reading: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(options: WatchedFileOptions) {
    this.#options = options;
  }

  /** Reads the file now, and again after each change. Never throws: errors go to `onProblem`. */
  async start(): Promise<void> {
    this.#watchFolder();
    const { checkIntervalMs = CHECK_INTERVAL_MS } = this.#options;
    this.#checkTimer = setInterval(() => this.#check(), checkIntervalMs);
    this.#checkTimer.unref();
    await this.#queueRead();
  }

  stop(): void {
    this.#isStopped = true;
    this.#watcher?.close();
    if (this.#checkTimer !== null) clearInterval(this.#checkTimer);
    if (this.#settleTimer !== null) clearTimeout(this.#settleTimer);
  }

  #watchFolder(): void {
    try {
      const watcher = watch(path.dirname(this.#options.path), { persistent: false }, () => this.#settle());
      watcher.on('error', () => this.#stopWatching(watcher));
      this.#watcher = watcher;
    } catch {
      // The folder may appear later; until then the regular checks have to find changes.
      this.#watcher = null;
    }
  }

  #stopWatching(watcher: FSWatcher): void {
    watcher.close();
    if (this.#watcher === watcher) this.#watcher = null;
  }

  #settle(): void {
    if (this.#isStopped) return;
    this.#settleTimer ??= setTimeout(() => {
      this.#settleTimer = null;
      void this.#queueRead();
    }, SETTLE_MS);
  }

  #check(): void {
    if (this.#watcher === null) this.#watchFolder();
    this.#reading = this.#reading.then(async () => {
      if ((await this.#stampNow()) !== this.#stamp) await this.#read();
    });
  }

  #queueRead(): Promise<void> {
    this.#reading = this.#reading.then(() => this.#read());
    return this.#reading;
  }

  async #read(): Promise<void> {
    if (this.#isStopped) return;
    const { path: file, onContent, onProblem } = this.#options;
    try {
      const { size } = await stat(file);
      if (size > MAX_FILE_BYTES) throw new Error(`it has ${size} bytes; the limit is ${MAX_FILE_BYTES}`);
      // Get the stamp before the content, so that the next check finds a change made in between.
      this.#stamp = await this.#stampNow();
      const content = await readText(file);
      this.#problem = null;
      if (content === this.#content || this.#isStopped) return;
      this.#content = content;
      onContent(content);
    } catch (error) {
      const reason = messageOf(error);
      if (reason === this.#problem || this.#isStopped) return;
      this.#problem = reason;
      // After a problem the content is reported again, even if it has not changed.
      this.#content = null;
      onProblem(reason);
    }
  }

  /** Changes whenever the file is replaced or written to. */
  async #stampNow(): Promise<string> {
    try {
      const { ino, dev, size, mtimeNs } = await stat(this.#options.path, { bigint: true });
      return [dev, ino, size, mtimeNs].join(' ');
    } catch {
      return 'none';
    }
  }
}
