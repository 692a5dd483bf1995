import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { projectRoot } from './project-files.ts';
import { isInterrupted, type ProgramOptions, runProgram } from './run-program.ts';
import {
  closingLine,
  countResults,
  failuresOf,
  readClosingLine,
  type TestResult,
  UNFINISHED,
} from './test-results.ts';

/** The test results and output of a job. */
export interface Outcome {
  readonly results: readonly TestResult[];
  readonly output: string;
}

/** One process of tests. */
export interface Job {
  readonly name: string;
  run(options: ProgramOptions): Promise<Outcome>;
  /** Jobs that repeat what failed. */
  repeat(failures: readonly TestResult[]): readonly Job[];
}

export interface JobRun {
  readonly job: Job;
  readonly seconds: number;
  readonly results: readonly TestResult[];
}

/** Runs `concurrency` jobs at a time, and prints the full output of those that fail. */
export async function runJobs(
  jobs: readonly Job[],
  concurrency: number,
  options: ProgramOptions = {},
): Promise<readonly JobRun[]> {
  const waiting = [...jobs];
  const runs: JobRun[] = [];
  const work = async (): Promise<void> => {
    for (let job = waiting.shift(); job !== undefined && !isInterrupted(); job = waiting.shift()) {
      const started = performance.now();
      const { results, output } = await job.run(options);
      const seconds = Math.round((performance.now() - started) / 100) / 10;
      if (isInterrupted()) return;
      const hasFailed = failuresOf(results).length > 0;
      if (hasFailed && options.isShown !== true) console.log(`\n--- ${job.name} failed:\n${output}`);
      const sign = hasFailed ? '✖' : '✔';
      console.log(
        `${sign} ${seconds.toFixed(1).padStart(6)} s  ${job.name}: ${closingLine(countResults(results))}`,
      );
      runs.push({ job, seconds, results });
    }
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  return runs;
}

/** Much longer than any file takes, because machines may be busy. */
const FILES_LIMIT_MS = 900_000;

/** Runs the tests of these files in one process. */
export function testFiles(name: string, files: readonly string[], limitMs = FILES_LIMIT_MS): Job {
  return {
    name,
    run: (options) => runTestFiles(files, { ...options, limitMs }),
    repeat(failures) {
      const failed = files.filter((file) => failures.some((failure) => failure.file === file));
      // Tests may be defined by a shared function, in a file that is not a test file.
      const isKnown = failures.every(({ file }) => files.includes(file));
      return (isKnown ? failed : files).map((file) =>
        testFiles(path.relative(projectRoot, file), [file], limitMs),
      );
    },
  };
}

async function runTestFiles(
  files: readonly string[],
  options: ProgramOptions & { readonly limitMs: number },
): Promise<Outcome> {
  const scratch = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-tests-'));
  const report = path.join(scratch, 'results');
  try {
    const args = [
      '--test',
      '--test-isolation=none',
      `--test-timeout=${options.limitMs}`,
      '--test-reporter=spec',
      '--test-reporter-destination=stdout',
      `--test-reporter=${pathToFileURL(path.join(import.meta.dirname, 'result-reporter.ts'))}`,
      `--test-reporter-destination=${report}`,
      // Passed as a file, because worker threads would inherit --import.
      path.join(import.meta.dirname, 'end-after-tests.ts'),
      ...files,
    ];
    const ended = path.join(scratch, 'ended');
    const environment = { ...(options.environment ?? process.env), TESTS_ENDED: ended };
    const { succeeded, output } = await runProgram(process.execPath, args, { ...options, environment });
    const lines = fs.existsSync(report) ? fs.readFileSync(report, 'utf8').trim().split('\n') : [];
    const results = lines.filter((line) => line !== '').map((line): TestResult => JSON.parse(line));
    // A process that exits early, fails without a failed test, or runs no tests counts as a failure.
    const isComplete =
      fs.existsSync(ended) && (succeeded ? results.length > 0 : failuresOf(results).length > 0);
    // Any of its files may have ended it, so all of them run again.
    const [file, ...others] = files;
    const unfinished = failed(UNFINISHED, others.length === 0 ? file : '');
    return { results: isComplete ? results : [...results, unfinished], output };
  } finally {
    fs.rmSync(scratch, { recursive: true, force: true });
  }
}

/** Runs a program. It counts as one test, unless its last line gives other counts. */
export function program(name: string, file: string, args: readonly string[]): Job {
  const job: Job = {
    name,
    async run(options) {
      const { succeeded, output } = await runProgram(file, args, options);
      const counts = readClosingLine(output) ?? { passed: succeeded ? 1 : 0, failed: 0, skipped: 0 };
      const { passed, skipped } = counts;
      const hasFailed = !succeeded || counts.failed > 0;
      const results = [
        ...several(passed, { ...failed(name), outcome: 'passed' }),
        ...several(skipped, { ...failed(name), outcome: 'skipped' }),
        ...several(hasFailed ? Math.max(1, counts.failed) : 0, failed(name)),
      ];
      return { results, output };
    },
    repeat: () => [job],
  };
  return job;
}

const several = (count: number, result: TestResult): readonly TestResult[] =>
  Array.from({ length: count }, () => result);

const failed = (name: string, file = ''): TestResult => ({ name, file, outcome: 'failed', reason: '' });
