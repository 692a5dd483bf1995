import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import type { TestResult } from './result-reporter.ts';
import { type ProgramOptions, runProgram } from './run-program.ts';
import { startsPrograms } from './suites.ts';

/** One process of tests. */
export interface Job {
  readonly name: string;
  /** The test files that it runs. */
  readonly files: readonly string[];
  /** Such tests can fail on a busy machine, so only they get a second run. */
  readonly startsPrograms: boolean;
  /** Returns the command that repeats the tests of this file, or the whole job if it has no such file. */
  commandFor(file: string): string;
  /** Reports each result as soon as it is known, and returns the output of the process. */
  run(options: ProgramOptions, onResult: (result: TestResult) => void): Promise<string>;
}

export interface FileOptions {
  readonly limitMs?: number;
  /** Tests whose titles match one of these patterns are left out. */
  readonly without?: readonly string[];
  readonly nodeFlags?: readonly string[];
}

const READ_RESULTS_EVERY_MS = 500;

/** Runs `node --test` on these files, in one process. The working directory must be the project's. */
export function testFiles(
  name: string,
  files: readonly string[],
  { limitMs, without = [], nodeFlags = [] }: FileOptions = {},
): Job {
  return {
    name,
    files,
    startsPrograms: files.every(startsPrograms),
    commandFor: (file) => `npm test -- ${files.find((one) => path.resolve(one) === file) ?? files.join(' ')}`,
    async run(options, onResult) {
      using scratch = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tm-tests-'));
      const [report, ended] = [path.join(scratch.path, 'results'), path.join(scratch.path, 'ended')];
      const outcomes: TestResult['outcome'][] = [];
      const readNewResults = (): void => {
        if (!fs.existsSync(report)) return;
        for (const line of fs.readFileSync(report, 'utf8').split('\n').slice(outcomes.length, -1)) {
          const result: TestResult = JSON.parse(line);
          outcomes.push(result.outcome);
          onResult(result);
        }
      };
      using _reading = setInterval(readNewResults, READ_RESULTS_EVERY_MS);
      const args = [
        ...nodeFlags,
        '--test',
        '--test-isolation=none',
        '--test-global-setup=./scripts/test-setup.ts',
        '--test-reporter=spec',
        '--test-reporter-destination=stdout',
        `--test-reporter=${import.meta.resolve('./result-reporter.ts')}`,
        `--test-reporter-destination=${report}`,
        ...without.map((title) => `--test-skip-pattern=${title}`),
        // Passed as a file, because worker threads would inherit --import.
        'scripts/end-after-tests.ts',
        ...files,
      ];
      const environment = { ...options.environment, TESTS_ENDED: ended };
      const { succeeded, output } = await runProgram(process.execPath, args, {
        ...options,
        environment,
        limitMs,
      });
      readNewResults();
      const isExplained = succeeded ? outcomes.length > 0 : outcomes.includes('failed');
      if (!isExplained || !fs.existsSync(ended))
        onResult({ name: 'the process crashed, hung or ran no tests', file: '', outcome: 'failed' });
      return output;
    },
  };
}

/** Returns the job with these environment variables, which also appear in its name and its command. */
export function withVariables(variables: Readonly<Record<string, string>>, job: Job): Job {
  const prefix = Object.entries(variables)
    .map((pair) => pair.join('='))
    .join(' ');
  return {
    ...job,
    name: `${prefix} ${job.name}`,
    commandFor: (file) => `${prefix} ${job.commandFor(file)}`,
    run: (options, onResult) =>
      job.run({ ...options, environment: { ...options.environment, ...variables } }, onResult),
  };
}

/**
 * Runs a program of `node_modules/.bin`. It counts as one test, unless it ends with `N passed, N failed, N skipped`.
 */
export function program(
  name: string,
  [command, ...args]: readonly [string, ...string[]],
  { startsPrograms = false } = {},
): Job {
  return {
    name,
    files: [],
    startsPrograms,
    commandFor: () => ['npx', command, ...args].join(' '),
    async run(options, onResult) {
      const { succeeded, output } = await runProgram(
        path.resolve('node_modules/.bin', command),
        args,
        options,
      );
      const [, passed = succeeded ? 1 : 0, failed = 0, skipped = 0] =
        /(\d+) passed, (\d+) failed(?:, (\d+) skipped)?\s*$/.exec(output) ?? [];
      const report = (count: number, outcome: TestResult['outcome']): void => {
        for (let left = count; left > 0; left--)
          onResult({ name: 'see its output', file: '', outcome, reason: `see ${name}` });
      };
      report(Number(passed), 'passed');
      report(Math.max(Number(failed), succeeded ? 0 : 1), 'failed');
      report(Number(skipped), 'skipped');
      return output;
    },
  };
}
