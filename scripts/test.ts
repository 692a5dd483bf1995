/**
 * Runs the tests: `node scripts/test.ts [phase or file…]`. What fails runs a second time, alone. The exit
 * status is 1 if it fails again, or if a test was skipped while `ALL_MUST_RUN=yes`.
 */
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { isFullRun, seed } from '../common/testing/full-run.ts';
import { startSharedControlPlane } from '../e2e/api/shared-control-plane.ts';
import { canInstallPackages, installMissingPackages, printMissingPackages } from './debian-packages.ts';
import { type Job, testFiles } from './jobs.ts';
import { phases } from './phases.ts';
import { projectRoot } from './project-files.ts';
import type { TestResult } from './result-reporter.ts';
import { endProgramsOnInterrupt, isInterrupted, type ProgramOptions } from './run-program.ts';

/** Many tests wait most of their time. */
const JOBS_PER_PROCESSOR = 2;

interface JobRun {
  readonly job: Job;
  readonly seconds: number;
  readonly results: readonly TestResult[];
}

const having = (results: readonly TestResult[], wanted: TestResult['outcome']): readonly TestResult[] =>
  results.filter(({ outcome }) => outcome === wanted);

const runsAlone = ({ files }: Job): boolean =>
  files.some((file) => fs.readFileSync(file, 'utf8').startsWith('// Runs alone: '));

/** The last line of a run: `3 passed, 1 failed, 2 skipped`. CI reads it. */
function closingLine(results: readonly TestResult[]): string {
  const line = `${having(results, 'passed').length} passed, ${having(results, 'failed').length} failed`;
  const skipped = having(results, 'skipped').length;
  return skipped > 0 ? `${line}, ${skipped} skipped` : line;
}

/** Runs `concurrency` jobs at a time, and prints the full output of those that fail. */
async function runJobs(
  jobs: readonly Job[],
  concurrency: number,
  options: ProgramOptions,
): Promise<JobRun[]> {
  const waiting = jobs.values();
  const runs: JobRun[] = [];
  const work = async (): Promise<void> => {
    for (const job of waiting) {
      const started = performance.now();
      const { results, output } = await job.run(options);
      if (isInterrupted()) return;
      const seconds = Math.round((performance.now() - started) / 100) / 10;
      const hasFailed = having(results, 'failed').length > 0;
      if (hasFailed && options.isShown !== true) console.log(`\n--- ${job.name} failed:\n${output}`);
      const sign = hasFailed ? '✖' : '✔';
      console.log(`${sign} ${seconds.toFixed(1).padStart(6)} s  ${job.name}: ${closingLine(results)}`);
      runs.push({ job, seconds, results });
    }
  };
  await Promise.all(Array.from({ length: concurrency }, work));
  return runs;
}

/**
 * Repeats the failed jobs, prints the summary and returns the exit status. `--test-rerun-failures` cannot
 * repeat them: it leaves out passed tests, whose steps later tests need.
 */
async function retryAndReport(runs: readonly JobRun[], options: ProgramOptions): Promise<number> {
  const failed = runs.filter(({ results }) => having(results, 'failed').length > 0);
  if (failed.length > 0) console.log('\n=== repeating what failed');
  const repeated = await runJobs(
    failed.map(({ job }) => job),
    1,
    options,
  );
  const final = runs.map((first) => {
    const second = repeated.find(({ job }) => job === first.job);
    return second === undefined ? first : { ...first, results: merge(first.results, second.results) };
  });
  const results = final.flatMap((run) => run.results);
  const skipped = having(results, 'skipped');
  console.log('');
  for (const [reason, tests] of Map.groupBy(skipped, ({ reason }) => reason))
    console.log(`SKIPPED: ${tests.length} tests: ${reason}`);
  printFailures('NEEDED A SECOND RUN', failed);
  printFailures('FAILED TWICE', final);
  const mustNotSkip = skipped.length > 0 && process.env['ALL_MUST_RUN'] === 'yes';
  if (mustNotSkip) console.log('tests were skipped although ALL_MUST_RUN is set');
  console.log(closingLine(results));
  return mustNotSkip || having(results, 'failed').length > 0 ? 1 : 0;
}

/** Returns the results of the second run, in which a test that passed the first run counts as passed. */
function merge(first: readonly TestResult[], second: readonly TestResult[]): readonly TestResult[] {
  return second.map((result) => {
    // Table tests may share a name.
    const earlier = first.filter(({ name, file }) => name === result.name && file === result.file);
    const hasPassed = earlier.length > 0 && earlier.every(({ outcome }) => outcome === 'passed');
    return hasPassed ? { ...result, outcome: 'passed' } : result;
  });
}

function printFailures(label: string, runs: readonly JobRun[]): void {
  for (const { job, results } of runs) {
    for (const { name, file } of having(results, 'failed'))
      console.log(`${label}: ${file === '' ? job.name : path.relative(projectRoot, file)}: ${name}`);
  }
}

function writeTimings(runs: readonly JobRun[], file: string): void {
  const lines = fs.existsSync(file) ? fs.readFileSync(file, 'utf8').trim().split('\n') : [];
  const times: unknown[] = lines.map((line) => JSON.parse(line));
  const jobs = runs.map(({ job, seconds }) => ({ name: job.name, seconds }));
  fs.writeFileSync('timings.json', `${JSON.stringify({ jobs, times }, null, 1)}\n`);
}

async function main(names: readonly string[]): Promise<number> {
  // Tests use paths relative to the project's folder, wherever this was started.
  process.chdir(projectRoot);
  const files = names.filter((name) => /\.i?test\.ts$/.test(name) && fs.existsSync(name));
  const unknown = names.filter((name) => !files.includes(name) && !phases.some((one) => one.name === name));
  if (unknown.length > 0) {
    const known = phases.map((phase) => `  ${phase.name.padEnd(15)} ${phase.about}`).join('\n');
    console.error(`no such phase or test file: ${unknown.join(', ')}; the phases are\n${known}`);
    return 2;
  }
  const chosen = phases.filter((one) => (names.length === 0 ? !one.isOnRequest : names.includes(one.name)));
  console.log(`node ${process.version}, SEED=${seed}`);
  if (names.includes('packages')) {
    console.log('"npm test -- packages" is deprecated; use "npm run setup"');
    if (canInstallPackages()) await installMissingPackages();
  }
  printMissingPackages();
  const jobs = [
    ...chosen.flatMap((phase) => phase.jobs(isFullRun || names.length > 0)),
    ...files.map((file) => testFiles(file, [file])),
  ];
  using scratch = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tm-timings-'));
  const timings = path.join(scratch.path, 'times');
  // Kubernetes and Helm then collect garbage less often, which saves a quarter of their CPU time.
  process.env['GOGC'] ??= '400';
  const needsApiServer = chosen.some(({ name }) => name === 'api' || name === 'chart');
  const server = needsApiServer ? await startSharedControlPlane() : null;
  const environment = {
    ...process.env,
    ...server?.environment,
    // A retry gets the same cases, so that it cannot hide a counterexample.
    SEED: String(seed),
    TEST_TIMINGS: timings,
    // Tests start hundreds of programs. With this they compile the same sources once.
    NODE_COMPILE_CACHE: path.join(scratch.path, 'compiled'),
  };
  try {
    const isOnRequest = chosen.some((phase) => phase.isOnRequest);
    const concurrency = isOnRequest ? 1 : os.availableParallelism() * JOBS_PER_PROCESSOR;
    const options = { environment, isShown: isOnRequest };
    const { alone = [], together = [] } = Object.groupBy(jobs, (job) =>
      runsAlone(job) ? 'alone' : 'together',
    );
    const runs = [...(await runJobs(alone, 1, options)), ...(await runJobs(together, concurrency, options))];
    if (files.length === 0 && !isInterrupted()) writeTimings(runs, timings);
    return await retryAndReport(runs, { environment });
  } finally {
    await server?.stop();
  }
}

endProgramsOnInterrupt();
const status = await main(process.argv.slice(2));
if (!isInterrupted()) process.exitCode = status;
