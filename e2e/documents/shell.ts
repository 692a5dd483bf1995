import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { BackgroundProgram } from '../api/background-program.ts';

const timeoutMs = 180_000;

/** The working directory and environment for the documents' commands. */
export interface Shell {
  readonly folder: string;
  readonly environment: Readonly<Record<string, string>>;
}

/** Runs commands in bash, and returns their output. @throws {Error} when one of them fails */
export async function runCommands(commands: string, { folder, environment }: Shell): Promise<string> {
  const { stdout } = await promisify(execFile)('bash', ['--norc', '-euo', 'pipefail', '-c', commands], {
    cwd: folder,
    timeout: timeoutMs,
    maxBuffer: 2 ** 26,
    env: environment,
  });
  return stdout;
}

/** Starts a command that runs until it is stopped. */
export function startCommand(
  name: string,
  command: string,
  { folder, environment }: Shell,
): BackgroundProgram {
  const settings = Object.entries(environment).map(([key, value]) => `${key}=${value}`);
  const typed = ['bash', '--norc', '-c', `cd "$0" && exec ${command}`, folder];
  const program = new BackgroundProgram(name, 'env', [...settings, ...typed], folder);
  program.start();
  return program;
}
