import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';

/** Generous, because the host may be busy. */
const timeoutMs = 300_000;

/** Runs a program on the host and returns its stdout. On failure, the error includes its stderr. */
export async function run(command: string, ...args: readonly string[]): Promise<string> {
  try {
    const { stdout } = await promisify(execFile)(command, args, { timeout: timeoutMs, maxBuffer: 2 ** 26 });
    return stdout;
  } catch (error) {
    const { stderr = '', message } = error as { stderr?: string; message: string };
    throw new Error(`${command} ${args.join(' ')}: ${stderr.trim() || message}`, { cause: error });
  }
}

/** Runs a cleanup command and ignores failure, because its target may not exist. */
export async function attempt(command: string, ...args: readonly string[]): Promise<void> {
  try {
    await run(command, ...args);
  } catch {
    // Ignored, see above.
  }
}

/** Returns true if the program is on the PATH. */
export function hasProgram(name: string): boolean {
  return spawnSync('sh', ['-c', 'command -v "$1"', 'sh', name]).status === 0;
}
