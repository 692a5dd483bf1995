import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import type { Request, Result } from './test-process.ts';

/** Keeps a process for the tests, and replaces it if a test does not end. */
export class Runner {
  readonly #arguments: readonly string[];
  #child: ChildProcess | null = null;

  constructor(folder: string, testFiles: readonly string[]) {
    this.#arguments = [folder, ...testFiles];
    process.on('exit', () => this.stop());
  }

  /** Starts a new process. Returns the names of the tests. */
  async start(): Promise<readonly string[]> {
    this.stop();
    this.#child = fork(new URL('test-process.ts', import.meta.url), this.#arguments);
    const [names] = await once(this.#child, 'message');
    return names;
  }

  async run(request: Request, limitMs: number): Promise<Result> {
    const child = this.#child as ChildProcess;
    try {
      child.send(request);
      const [result] = await once(child, 'message', { signal: AbortSignal.timeout(Math.ceil(limitMs)) });
      return result;
    } catch {
      // It hangs or has crashed, and both count as a failure.
      await this.start();
      return { hasPassed: false, reached: [], durationMs: limitMs };
    }
  }

  stop(): void {
    this.#child?.kill('SIGKILL');
  }
}
