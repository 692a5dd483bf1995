import path from 'node:path';
import { readBuildInfo } from './build-info.ts';

/** A command-line program. */
export interface Program {
  /** The command name, such as `traffic-monitor`. */
  readonly command: string;
  /** The module, such as `monitor/main`. Shown when the program is started with `node`. */
  readonly module: string;
  /** Returns the `--help` text, starting with the usage line. */
  readonly help: (command: string) => string;
}

/**
 * Handles `--help`, `-h` and `--version`, with one dash or two. Returns false, and prints nothing, if none of
 * them is given.
 */
export function answersArguments(program: Program, args: readonly string[]): boolean {
  const isGiven = (pattern: RegExp): boolean => args.some((argument) => pattern.test(argument));
  if (isGiven(/^--?h(elp)?$/)) console.log(program.help(startedAs(program)).trimEnd());
  else if (isGiven(/^--?version$/)) console.log(versionLine(program));
  else return false;
  return true;
}

/** Returns the command for a usage line: `traffic-monitor`, or `node monitor/main.ts`. */
export function startedAs(
  { command, module }: Pick<Program, 'command' | 'module'>,
  file: string = process.argv[1] ?? '',
): string {
  const extension = path.extname(file);
  return file.endsWith(`/${module}${extension}`) ? `node ${module}${extension}` : command;
}

function versionLine({ command }: Program): string {
  const { version, revision } = readBuildInfo();
  return `${command} ${version}${revision === null ? '' : ` (revision ${revision})`}`;
}
