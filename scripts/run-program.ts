import { spawn } from 'node:child_process';

export interface ProgramRun {
  /** True if it exited with status 0. */
  readonly succeeded: boolean;
  /** Its stdout and stderr. */
  readonly output: string;
}

export interface ProgramOptions {
  readonly environment?: NodeJS.ProcessEnv;
  /** A program that takes longer is killed, with all processes that it started. */
  readonly limitMs?: number | undefined;
  /** Prints its output as it arrives. */
  readonly isShown?: boolean;
}

const defaultLimitMs = 900_000;

/** Exit status of this process after Ctrl-C. */
const INTERRUPTED = 130;

/** Returns true after Ctrl-C. Running programs are then stopped, and no new ones start. */
export const isInterrupted = (): boolean => process.exitCode === INTERRUPTED;

/** Ends the process groups of all running programs. */
const running = new Set<(signal: NodeJS.Signals) => void>();

/** Makes Ctrl-C stop all running programs and their children first. */
export function endProgramsOnInterrupt(): void {
  const interrupt = (): void => {
    process.exitCode = INTERRUPTED;
    for (const endGroup of running) endGroup('SIGTERM');
  };
  process.on('SIGTERM', interrupt).on('SIGINT', interrupt);
}

/** Runs a program until it ends, without standard input. */
export function runProgram(
  program: string,
  args: readonly string[],
  { environment = process.env, limitMs = defaultLimitMs, isShown = false }: ProgramOptions = {},
): Promise<ProgramRun> {
  if (isInterrupted()) return Promise.resolve({ succeeded: false, output: '' });
  const { promise, resolve, reject } = Promise.withResolvers<ProgramRun>();
  // A separate process group lets us kill its children with it.
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], env: environment, detached: true });
  const endGroup = (signal: NodeJS.Signals): void => {
    if (child.pid === undefined) return;
    try {
      process.kill(-child.pid, signal);
    } catch {
      // The group has ended already.
    }
  };
  running.add(endGroup);
  const chunks: Buffer[] = [];
  const collect = (chunk: Buffer): void => {
    chunks.push(chunk);
    if (isShown) process.stdout.write(chunk);
  };
  const limit = setTimeout(() => {
    collect(Buffer.from(`ENDED: ${program} was still running after ${limitMs / 1000} s\n`));
    endGroup('SIGKILL');
  }, limitMs);
  child.stdout.on('data', collect);
  child.stderr.on('data', collect);
  child.on('error', reject);
  child.on('exit', () => endGroup('SIGKILL'));
  child.on('close', (code) => {
    clearTimeout(limit);
    running.delete(endGroup);
    resolve({ succeeded: code === 0, output: Buffer.concat(chunks).toString() });
  });
  return promise;
}
