import { close as closeFile, write } from 'node:fs';
import { promisify } from 'node:util';

export interface SinkOptions {
  /** Open for appending. A function opens the file, and is retried like a write if it throws. */
  readonly fd: number | (() => number);
  /** False for the process's own stdout and stderr. */
  readonly closesFd: boolean;
  /** The buffer size. Lines are dropped when it is full. */
  readonly limitBytes?: number;
  /** The delay before a failed write is retried. */
  readonly retryMs?: number;
  /** Called when lines are lost. */
  readonly onDropped: (lines: number) => void;
  /** Called on the first failed write, and again only after a write has succeeded. */
  readonly onFailure: (error: Error) => void;
  /** Called after `lost` lines were dropped, as soon as half of the buffer is free again. */
  readonly onDrained: (lost: number) => void;
}

const LIMIT_BYTES = 8 * 1024 * 1024;
const RETRY_MS = 1000;
/** The retry delay for a full pipe. */
const FULL_RETRY_MS = 20;

/**
 * Appends lines to an open file in order, and never blocks or throws. Lines that cannot be written (a full
 * disk, a pipe without a reader) are buffered and retried. If the buffer is full, new lines are dropped and
 * counted.
 *
 * A stream would not do: `process.stdout` blocks the event loop while a pipe is full, and an `fs.WriteStream`
 * closes on its first error.
 */
export class Sink {
  readonly #options: SinkOptions;
  readonly #limitBytes: number;
  #fd: SinkOptions['fd'];
  #lines: string[] = [];
  /** The bytes being written; empty while idle. */
  #batch: Buffer = Buffer.alloc(0);
  /** The size of `#batch` and `#lines` together. */
  #waitingBytes = 0;
  #lost = 0;
  #isFailing = false;
  #isWriting = false;
  #retry: NodeJS.Timeout | undefined;
  #whenIdle: (() => void) | undefined;
  #isClosing = false;
  #isClosed = false;

  constructor(options: SinkOptions) {
    this.#options = options;
    this.#fd = options.fd;
    this.#limitBytes = options.limitBytes ?? LIMIT_BYTES;
  }

  /** Appends the line and a line break. */
  write(line: string): void {
    const bytes = Buffer.byteLength(line) + 1;
    if (this.#isClosed || this.#waitingBytes + bytes > this.#limitBytes) {
      this.#lost++;
      this.#options.onDropped(1);
      return;
    }
    this.#waitingBytes += bytes;
    this.#lines.push(line);
    if (this.#batch.length === 0) this.#nextBatch();
  }

  /** Keeps writing for up to `deadlineMs`, then drops and counts the rest and all later lines. */
  async close(deadlineMs: number): Promise<void> {
    if (this.#isClosing) return;
    this.#isClosing = true;
    const isWritten = this.#batch.length === 0 || (await this.#waitUntilIdle(deadlineMs));
    this.#isClosed = true;
    if (!isWritten) {
      clearTimeout(this.#retry);
      this.#options.onDropped(this.#lines.length + linesIn(this.#batch));
      this.#lines = [];
    }
    // Closing the file during a write could send that data to another file. The write callback closes it
    // instead.
    if (!this.#isWriting) await this.#closeFile();
  }

  /** A removed file uses disk space until it is closed. */
  async #closeFile(): Promise<void> {
    // A network file system may report only now that it is full.
    if (this.#options.closesFd && typeof this.#fd === 'number')
      await promisify(closeFile)(this.#fd).catch(this.#options.onFailure);
  }

  #waitUntilIdle(deadlineMs: number): Promise<boolean> {
    return new Promise((resolve) => {
      const deadline = setTimeout(resolve, deadlineMs, false);
      this.#whenIdle = () => {
        clearTimeout(deadline);
        resolve(true);
      };
    });
  }

  #nextBatch(): void {
    if (this.#lines.length === 0) {
      this.#whenIdle?.();
      return;
    }
    this.#batch = Buffer.from(`${this.#lines.join('\n')}\n`);
    this.#lines = [];
    this.#writeBatch();
  }

  #writeBatch(): void {
    try {
      if (typeof this.#fd !== 'number') this.#fd = this.#fd();
    } catch (error) {
      this.#failed(error as Error);
      return;
    }
    this.#isWriting = true;
    write(this.#fd, this.#batch, 0, this.#batch.length, null, (error, written) => {
      this.#isWriting = false;
      if (this.#isClosed) void this.#closeFile();
      else if (error !== null) this.#failed(error);
      else this.#wrote(written);
    });
  }

  #failed(error: NodeJS.ErrnoException): void {
    const isFull = error.code === 'EAGAIN';
    const pause = isFull ? FULL_RETRY_MS : (this.#options.retryMs ?? RETRY_MS);
    this.#retry = setTimeout(() => this.#writeBatch(), pause);
    // A retry does not keep the process alive; `close` does while it waits.
    this.#retry.unref();
    if (isFull || this.#isFailing) return;
    this.#isFailing = true;
    this.#options.onFailure(error);
  }

  #wrote(bytes: number): void {
    this.#isFailing = false;
    this.#waitingBytes -= bytes;
    this.#batch = this.#batch.subarray(bytes);
    if (this.#batch.length > 0) {
      this.#writeBatch();
      return;
    }
    if (this.#lost > 0 && this.#waitingBytes <= this.#limitBytes / 2) {
      const lost = this.#lost;
      this.#lost = 0;
      this.#options.onDrained(lost);
    }
    // `onDrained` may have logged a line, which starts the next batch.
    if (this.#batch.length === 0) this.#nextBatch();
  }
}

function linesIn(bytes: Buffer): number {
  let lines = 0;
  for (let at = bytes.indexOf(10); at >= 0; at = bytes.indexOf(10, at + 1)) lines++;
  return lines;
}
