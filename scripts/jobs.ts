import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import type { TestResult } from './result-reporter.ts';
import { type ProgramOptions, runProgram } from './run-program.ts';

/** One process of tests. */
export interface Job {
  readonly name: string;
  /** The test files that it runs. */
  readonly files: readonly string[];
  run(options: ProgramOptions): Promise<{ readonly results: readonly TestResult[]; readonly output: string }>;
}

export interface FileOptions {
  readonly limitMs?: number;
  /** Tests whose titles match one of these patterns are left out. */
  readonly without?: readonly string[];
}

/** Runs `node --test` on these files, in one process. The working directory must be the project's. */
export function testFiles(
  name: string,
  files: readonly string[],
  { limitMs, without }: FileOptions = {},
): Job {
  return {
    name,
    files,
    async run(options) {
      using scratch = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tm-tests-'));
      const [report, ended] = [path.join(scratch.path, 'results'), path.join(scratch.path, 'ended')];
      const args = [
        '--test',
        '--test-isolation=none',
        '--test-global-setup=./scripts/test-setup.ts',
        '--test-reporter=spec',
        '--test-reporter-destination=stdout',
        `--test-reporter=${import.meta.resolve('./result-reporter.ts')}`,
        `--test-reporter-destination=${report}`,
        ...(without ?? []).map((title) => `--test-skip-pattern=${title}`),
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
      const lines = fs.existsSync(report) ? fs.readFileSync(report, 'utf8').split('\n').slice(0, -1) : [];
      const results = lines.map((line): TestResult => JSON.parse(line));
      const isExplained = succeeded
        ? results.length > 0
        : results.some(({ outcome }) => outcome === 'failed');
      if (!isExplained || !fs.existsSync(ended))
        results.push({ name: 'the process crashed, hung or ran no tests', file: '', outcome: 'failed' });
      return { results, output };
    },
  };
}

/** Returns the job with these environment variables, which also appear in its name. */
export function withVariables(variables: Readonly<Record<string, string>>, job: Job): Job {
  return {
    ...job,
    name: [...Object.entries(variables).map((pair) => pair.join('=')), job.name].join(' '),
    run: (options) => job.run({ ...options, environment: { ...options.environment, ...variables } }),
  };
}

/** Runs a program. It counts as one test, unless it ends with `N passed, N failed, N skipped`. */
export function program(name: string, file: string, args: readonly string[]): Job {
  return {
    name,
    files: [],
    async run(options) {
      const { succeeded, output } = await runProgram(file, args, options);
      const [, passed = succeeded ? 1 : 0, failed = 0, skipped = 0] =
        /(\d+) passed, (\d+) failed(?:, (\d+) skipped)?\s*$/.exec(output) ?? [];
      const several = (count: number, outcome: TestResult['outcome']): TestResult[] =>
        Array.from({ length: count }, () => ({ name, file: '', outcome, reason: `see ${name}` }));
      const results = [
        ...several(Number(passed), 'passed'),
        ...several(Math.max(Number(failed), succeeded ? 0 : 1), 'failed'),
        ...several(Number(skipped), 'skipped'),
      ];
      return { results, output };
    },
  };
}
